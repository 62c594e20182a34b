import { expect, test } from "vitest";
import { RecordBatchView } from "../../model/index.ts";
import { TestTransactions } from "./test-support/test-transactions.ts";

function withIds(count: number, idBytes: number) {
  const coordinator = TestTransactions.empty({ idExpirationMs: 1000, idExpirationIntervalMs: 1000 });
  const fields = { timeoutMs: 100, expected: null, isTwoPhaseCommit: false, keepsPrepared: false };
  const ids = Array.from({ length: count }, (_, index) => `${index}`.padEnd(idBytes, "-"));
  const init = (transactionalId: string, freshProducerId: bigint | null) =>
    coordinator.decide((shard, nowMs) => shard.initProducer({ ...fields, transactionalId, freshProducerId }, nowMs));
  for (const [index, id] of ids.entries()) init(id, BigInt(index));
  return { coordinator, ids, init };
}

test("transactional ids expire in one check although one batch has no room for their tombstones", () => {
  const { coordinator, ids, init } = withIds(60, 30_000);
  expect(coordinator.batches).toHaveLength(ids.length);
  coordinator.pass(1500);
  for (const id of ids) expect(init(id, null)).toEqual({ kind: "needs-producer-id" });
});

test.each([
  { idBytes: 4, stepCount: 500 },
  { idBytes: 16_384, stepCount: 16 },
])("one step removes $stepCount ids of $idBytes bytes, and the next follows at once", ({ idBytes, stepCount }) => {
  const { coordinator } = withIds(stepCount + 1, idBytes);
  coordinator.pass(1001);
  const steps = coordinator.batches.slice(stepCount + 1);
  expect(steps.map((bytes) => new RecordBatchView(bytes).recordCount)).toEqual([stepCount, 1]);
});

test("transactional ids expire by the time of expiry, not by a wall clock that has leapt", () => {
  const { nowMs, shard } = withIds(1, 4).coordinator;
  expect(shard.onTimer({ kind: "id-expiry" }, nowMs + 5000, nowMs).records).toEqual([]);
});

test("a transaction that began under a fast clock still times out", () => {
  const { coordinator, ids } = withIds(1, 4);
  const ask = {
    ...coordinator.shard.transaction(ids[0]!)!,
    partitions: new Map([["orders", [0]]]),
    clientVersion: 2,
  };
  coordinator.decide((shard, nowMs) => shard.addPartitions(ask, nowMs + 7_200_000));
  coordinator.pass(201);
  expect(coordinator.sending).toEqual([]);
  coordinator.pass(1);
  expect(coordinator.sending).toMatchObject([{ state: "PrepareAbort" }]);
});
