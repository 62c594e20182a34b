// Compares the matching of subnets with Node's BlockList.
import { BlockList } from "node:net";
import { expect, test } from "vitest";
import { isInSubnet, parseSubnet } from "./ip-address.ts";

test.each([
  ["ipv4", 32, ["10.1.2.3", "10.1.2.0", "10.1.2.255", "10.129.0.0", "192.0.2.1"]],
  ["ipv6", 128, ["2001:db8::5", "2001:db8::", "2001:db8:0:1:0:0:0:5", "::1"]],
] as const)("%s, with every prefix length", (family, bitsMax, addresses) => {
  for (let bits = 0; bits <= bitsMax; bits++) {
    const list = new BlockList();
    list.addSubnet(addresses[0], bits, family);
    for (const address of addresses)
      expect(isInSubnet(address, `${addresses[0]}/${bits}`)).toBe(list.check(address, family));
  }
});

test("invalid subnets, and addresses of the other family", () => {
  for (const text of ["10.0.0.0/33", "10.0.0/8", "::/129", "10.0.0.0/", "*"]) expect(parseSubnet(text)).toBeNull();
  expect(isInSubnet("::1", "0.0.0.0/0")).toBe(false);
});
