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
