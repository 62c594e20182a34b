// A small part of `npm run check -- sim` that runs with the system tests: simulated runs pass, the same seed gives the same
// run, and bugs that were put into the code on purpose are found.
import { describe, expect, test } from "vitest";
import { runClusterSeed } from "./cluster/cluster-sim.ts";
import { runConnectSeed } from "./connect/workers-sim.ts";
import { quorumBugs } from "./planted/quorum-bugs.ts";
import { suites } from "./planted/runs.ts";
import { runQuorumSeed } from "./quorum/quorum-sim.ts";

test("every planted bug still has its place in the code", () => {
  for (const { name, plant } of Object.values(suites).flatMap(({ bugs }) => [...bugs]))
    expect.soft(() => plant()(), name).not.toThrow();
});

describe("a simulated quorum", () => {
  test("holds what it promises", async () => {
    for (let seed = 1; seed <= 12; seed++) {
      const { failure, trace } = await runQuorumSeed(seed);
      expect(failure, trace).toBeNull();
    }
  });

  test("has one history for a seed, and another for the next", async () => {
    const first = await runQuorumSeed(7);
    const again = await runQuorumSeed(7, true);
    const other = await runQuorumSeed(8);
    expect(again.hash).toBe(first.hash);
    expect(other.hash).not.toBe(first.hash);
  });

  test.each(["vote-not-on-disk", "acknowledged-at-write", "old-epoch-committed"])(
    "finds the fault %s",
    async (name) => {
      const takeOut = quorumBugs.find((bug) => bug.name === name)!.plant();
      try {
        let failure: string | null = null;
        for (let seed = 1; seed <= 10 && failure === null; seed++) failure = (await runQuorumSeed(seed)).failure;
        expect(failure).not.toBeNull();
      } finally {
        takeOut();
      }
    },
  );
});

describe("a simulated cluster", () => {
  test("loses nothing that it acknowledged, and has one history for a seed", async () => {
    const first = await runClusterSeed(2);
    const again = await runClusterSeed(2, true);
    expect(first.failure, first.trace).toBeNull();
    expect(first.committedCount).toBeGreaterThan(100);
    expect(again.hash).toBe(first.hash);
  });

  test("ends balanced, and with only the operator's throttles", async () => {
    const { failure, trace } = await runClusterSeed(6);
    expect(failure, trace).toBeNull();
  }, 60_000);
});

describe("a simulated group of Connect's workers", () => {
  test("runs every connector and task exactly once", () => {
    for (let seed = 1; seed <= 300; seed++) {
      const { failure, trace } = runConnectSeed(seed);
      expect(failure, trace).toBeNull();
    }
  });
});
