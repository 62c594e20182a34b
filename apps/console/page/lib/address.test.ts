import fc from "fast-check";
import { expect, test } from "vitest";
import { formatAddress, parseAddress } from "./address.ts";

test("an address keeps its parts and its query", () => {
  expect(parseAddress("#/topics/orders?from=2026-12-23T14:03:08Z&back&open=7@1204098")).toEqual({
    path: ["topics", "orders"],
    query: { from: "2026-12-23T14:03:08Z", back: "", open: "7@1204098" },
  });
  expect(formatAddress(["topics", "orders"], { from: "2026-12-23T14:03:08Z", back: true, open: "7@1204098" })).toBe(
    "#/topics/orders?from=2026-12-23T14:03:08Z&back&open=7@1204098",
  );
  expect(parseAddress("")).toEqual({ path: [], query: {} });
});

test("names with slashes, dots, spaces and script survive", () => {
  fc.assert(
    fc.property(fc.string({ minLength: 1, unit: "grapheme" }), fc.string({ minLength: 1 }), (name, value) => {
      const address = parseAddress(formatAddress(["group", name], { id: value }));
      expect(address).toEqual({ path: ["group", name], query: { id: value } });
    }),
    { numRuns: 200 },
  );
});

test("a broken percent sign is text", () => {
  expect(parseAddress("#/topics/100%").path).toEqual(["topics", "100%"]);
});
