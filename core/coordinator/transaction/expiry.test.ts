import { expect, test } from "vitest";
import { TestTransactions } from "./test-support/test-transactions.ts";

test("transactional ids expire in one check although one batch has no room for their tombstones", () => {
  const coordinator = TestTransactions.empty({ idExpirationMs: 1000, idExpirationIntervalMs: 1000 });
  const fields = { timeoutMs: 100, expected: null, isTwoPhaseCommit: false, keepsPrepared: false };
  const ids = Array.from({ length: 60 }, (_, index) => `${index}`.padEnd(30_000, "-"));
  const init = (transactionalId: string, freshProducerId: bigint | null) =>
    coordinator.decide((shard, nowMs) => shard.initProducer({ ...fields, transactionalId, freshProducerId }, nowMs));
  for (const [index, id] of ids.entries()) init(id, BigInt(index));
  expect(coordinator.batches).toHaveLength(ids.length);
  coordinator.pass(1500);
  for (const id of ids) expect(init(id, null)).toEqual({ kind: "needs-producer-id" });
});
