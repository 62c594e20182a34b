// A recovery fences all earlier producers, because the coordinator may have lost their latest epochs.
import { expect, test } from "vitest";
import { ErrorCode } from "../../protocol/index.ts";
import { TestTransactions } from "./test-support/test-transactions.ts";
import type { InitProducerInput } from "./transaction-shard.ts";

const old = { transactionalId: "a", producerId: 99n, producerEpoch: 0 };
const fenced = { kind: "refused", errorCode: ErrorCode.PRODUCER_FENCED };
const partitions = new Map([["orders", [0]]]);

function recovered(isOngoing: boolean) {
  const coordinator = TestTransactions.empty({ isTwoPhaseCommitEnabled: true });
  const fields = { timeoutMs: 100, expected: null, isTwoPhaseCommit: false, keepsPrepared: false };
  const init = (ask: Partial<InitProducerInput> = {}) =>
    coordinator.decide((shard, nowMs) =>
      shard.initProducer({ ...fields, transactionalId: "a", freshProducerId: 100n, ...ask }, nowMs),
    );
  const add = (producerId = old.producerId) =>
    coordinator.decide((shard, nowMs) =>
      shard.addPartitions({ ...old, producerId, partitions, clientVersion: 2 }, nowMs),
    );
  init({ freshProducerId: old.producerId });
  if (isOngoing) add();
  Object.assign(coordinator.config, { producerIdMin: 100 });
  return { add, coordinator, init };
}

test("an earlier producer can neither write, commit nor get a new epoch", () => {
  const { add, coordinator, init } = recovered(true);
  const commit = { ...old, isCommit: true, clientVersion: 2, freshProducerId: null };
  expect([add(), add(0n), coordinator.shard.verify(old)]).toEqual(Array(3).fill(fenced.errorCode));
  expect(coordinator.shard.endTransaction(commit, 0).answer).toEqual(fenced);
  expect(init({ expected: old })).toEqual(fenced);
  expect(init({ expected: old, transactionalId: "lost" })).toEqual(fenced);
  expect(add(-1n)).toBe(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
});

test("its successor gets a new producer id, which then stays", () => {
  const { init } = recovered(false);
  expect(init()).toMatchObject({ producerId: 100n, producerEpoch: 0 });
  expect(init({ freshProducerId: 101n })).toMatchObject({ producerId: 100n, producerEpoch: 1 });
});

test("a successor commits a prepared transaction under its new id", () => {
  const { coordinator, init } = recovered(true);
  expect(init({ keepsPrepared: true })).toMatchObject({ producerId: 100n, kept: { producerId: 99n } });
  const commit = { ...old, producerId: 100n, isCommit: true, clientVersion: 2, freshProducerId: null };
  expect(coordinator.shard.endTransaction(commit, 0).answer).toMatchObject({ producerId: 100n });
});
