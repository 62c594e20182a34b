import { expect, test } from "vitest";
import { outage, withFakes } from "../test-support/fake-cluster.ts";
import { signAtAddresses } from "./original.ts";

test(
  "an address is a sign unless it leads nowhere, to the target or to another cluster",
  withFakes(async ({ source, target }) => {
    const signOf = (clusterId: string) =>
      signAtAddresses(
        { clusterId, sourceAddresses: ["gone:1", "west:1", "[::1]:1", "east:1"] },
        target,
        async (address) => (address === "gone:1" ? null : address),
      );
    expect([await signOf("east"), await signOf("west"), source.closedCount]).toEqual([
      "its original still runs at east:1",
      null,
      2,
    ]);
    source.faults.connect = outage;
    expect(await signOf("north")).toBe("a server that may be its original listens at east:1");
    source.stub({ request: () => Promise.reject(new Error("broken")) });
    await expect(signOf("east")).rejects.toThrow("broken");
  }),
);
