import { ReplicaRepair } from "@blumfeld/core/balance";
import { TableWriter } from "@blumfeld/service/topic-table";
import { expect, test, vi } from "vitest";
import { stateTopic } from "../base/index.ts";
import { withFakes } from "../test-support/fake-cluster.ts";
import { StateWriter } from "./state-writer.ts";

test.each([
  [1, 1],
  [4, 3],
])("the first write to %i brokers creates the topic with %i replicas", (brokerCount, replicationFactor) =>
  withFakes(async ({ target }) => {
    // The fakes replace the way in which a state writer stores, which is the subject here.
    vi.restoreAllMocks();
    for (let nodeId = 1; nodeId < brokerCount; nodeId++) target.nodes.push({ ...target.nodes[0]!, nodeId });
    const write = vi.spyOn(TableWriter.prototype, "write").mockResolvedValue(undefined as never);
    const closings = [vi.spyOn(TableWriter.prototype, "close"), vi.spyOn(ReplicaRepair.prototype, "close")];
    const state = new StateWriter(target);
    await state.write("restored", []);
    expect(target.stored.size).toBe(0);
    await state.write("restored", [["east", { atMs: 1 }]]);
    expect(target.stored.get(stateTopic)).toMatchObject({
      replicationFactor,
      configs: { "cleanup.policy": "compact" },
    });
    expect(state.tables.restored.size).toBe(1);
    await state.write("restored", [["east", null]]);
    expect(state.tables.restored.size).toBe(0);
    expect(write.mock.calls.flat(2)).toEqual([
      { key: "restored/east", value: '{"atMs":1}' },
      { key: "restored/east", value: null },
    ]);
    await state.close();
    for (const close of closings) expect(close).toHaveBeenCalledOnce();
  })(),
);
