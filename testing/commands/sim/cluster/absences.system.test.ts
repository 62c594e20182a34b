// Histories in which a replica of a compacted topic is absent for longer than delete.retention.ms.
import { CleanedOffsets } from "@blumfeld/broker/replication";
import { describe, expect, onTestFinished, test } from "vitest";
import { replaceMethod } from "../planted/plant.ts";
import { type ClusterScenario, runClusterSeed } from "./cluster-sim.ts";
import { Absence, type Cancellation } from "./load/absence.ts";

function absenceDuring(cancellation: Cancellation): ClusterScenario {
  let load: Absence;
  return {
    nodeCount: 3,
    isDynamic: false,
    lengthMs: 1_000,
    properties: { "log.cleaner.backoff.ms": 300 },
    loads: (clients) => {
      load = new Absence(clients, cancellation);
      return [load];
    },
    plan: ({ nodes }) => {
      load.nodes = nodes;
    },
  };
}

describe.each(["deleted key", "aborted transaction"] as const)("a replica misses the %s", (cancellation) => {
  test("and does not bring it back, although the other replicas have restarted and changed roles", async () => {
    const { failure, trace } = await runClusterSeed(1, false, absenceDuring(cancellation));
    expect(failure, trace).toBeNull();
  }, 120_000);

  test("and brings it back if compaction does not wait for other replicas", async () => {
    onTestFinished(replaceMethod(CleanedOffsets, "floorOf", () => () => Number.POSITIVE_INFINITY));
    const { failure } = await runClusterSeed(1, false, absenceDuring(cancellation));
    expect(failure).toBe(`the ${cancellation} is back`);
  }, 120_000);
});
