// Tests a share partition whose state the share coordinator no longer accepts: it closes, and leaves nothing behind on the partition or in the timers.
import type { TimerHandle } from "@blumfeld/core/base";
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import type { Partition } from "../partition/partition.ts";
import type { WaitingFetch } from "../partition/waiting.ts";
import { silentLogger } from "../test-support/broker-fixture.ts";
import { type HostedParts, HostedSharePartition } from "./hosted-partition.ts";

test.each([
  { name: "FENCED_STATE_EPOCH", errorCode: ErrorCode.FENCED_STATE_EPOCH },
  { name: "FENCED_LEADER_EPOCH", errorCode: ErrorCode.FENCED_LEADER_EPOCH },
])("a share partition closes completely when a write is refused with $name", async ({ errorCode }) => {
  const parked = new Set<WaitingFetch>();
  const partition = {
    topic: "t",
    name: "t-0",
    leaderEpoch: 1,
    isLeader: true,
    log: { logStartOffset: 0 },
    park: (fetch: WaitingFetch) => parked.add(fetch),
    unpark: (fetch: WaitingFetch) => parked.delete(fetch),
  };
  const limits = { recordLockCountMax: 100, recordLockMs: 1000, deliveryCountMax: 5, hasDeadLetters: true };
  const target = { topic: "dlq.t", isCopied: false, isMissing: false, batchBytesMax: 1_000_000, problem: null };
  const shares = {
    config: { limits: () => limits, deadLetters: () => target },
    persistently: (ask: () => unknown) => ask(),
    anywhere: {
      // The state has a record whose dead letter is not written yet (delivery state 3), so the dead-letter writer has work from the start.
      read: async () => ({
        errorCode: ErrorCode.NONE,
        state: {
          stateEpoch: 1,
          startOffset: 0,
          batches: [{ firstOffset: 0, lastOffset: 0, deliveryState: 3, deliveryCount: 1 }],
        },
      }),
      write: async () => ({ errorCode }),
    },
  };
  const timers = new Set<() => void>();
  const after = (_delayMs: number, callback: () => void): TimerHandle => {
    timers.add(callback);
    return { cancel: () => timers.delete(callback) };
  };
  const parts = {
    shares,
    timers: { after },
    clock: { wallMs: () => 0, monotonicMs: () => 0 },
    logger: silentLogger,
    deadLetterTopics: { write: async () => ErrorCode.NOT_LEADER_OR_FOLLOWER },
  };
  const key = { groupId: "g", topicId: "AAAAAAAAAAAAAAAAAAAAAQ" as never, partition: 0 };
  const hosted = new HostedSharePartition(key, partition as unknown as Partition, parts as unknown as HostedParts);
  await hosted.loaded;
  const ask = { memberId: "m", fetchOffset: 1, recordCountMax: 10, batchRecordCount: 10, isStrict: false };
  hosted.state!.acquire({ ...ask, batches: [{ first: 1, last: 3 }] }, limits, 0);
  hosted.timeLocks();
  await new Promise(setImmediate);
  // The timers of the record locks and of the dead-letter writer, which tries again later.
  expect([parked.size, timers.size]).toEqual([1, 2]);
  let wokenCount = 0;
  hosted.waiting.add({ onReadable: () => wokenCount++ });

  const answer = await hosted.acknowledge("m", [{ firstOffset: 1, lastOffset: 1, types: [1] }]);

  expect(answer).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  expect(hosted.isClosed).toBe(true);
  expect([parked.size, timers.size]).toEqual([0, 0]);
  expect(wokenCount).toBeGreaterThan(0);
});

test.each([
  { kind: "latest", startOffset: -1, errorCode: ErrorCode.NONE, stored: [7] },
  { kind: "latest", startOffset: -1, errorCode: ErrorCode.FENCED_LEADER_EPOCH, stored: [7] },
  { kind: "latest", startOffset: 0, errorCode: ErrorCode.NONE, stored: [] },
  { kind: "earliest", startOffset: -1, errorCode: ErrorCode.NONE, stored: [] },
])("a beginning that a restart would change is stored before any delivery: %j", async (row) => {
  const { errorCode, kind, startOffset } = row;
  const partition = { leaderEpoch: 4, isLeader: true, log: { logStartOffset: 0, highWatermark: 7 }, park() {} };
  const stored: object[] = [];
  const shares = {
    config: { limits: () => ({}), offsetReset: () => ({ kind }) },
    persistently: (ask: () => unknown) => ask(),
    anywhere: {
      read: async () => ({ errorCode: ErrorCode.NONE, state: { stateEpoch: 1, startOffset, batches: [] } }),
      write: async (_key: unknown, write: object) => {
        stored.push(write);
        return { errorCode };
      },
    },
  };
  const key = { groupId: "g", topicId: "AAAAAAAAAAAAAAAAAAAAAQ" as never, partition: 0 };
  const hosted = new HostedSharePartition(key, partition as unknown as Partition, { shares } as unknown as HostedParts);
  await hosted.loaded;
  const untouched = { stateEpoch: 1, leaderEpoch: 4, deliveryCompleteCount: 0, stateBatches: [] };
  expect(stored).toEqual(row.stored.map((offset) => ({ ...untouched, startOffset: offset })));
  expect(hosted.state === null).toBe(errorCode !== ErrorCode.NONE);
  if (errorCode !== ErrorCode.NONE) expect(hosted.errorCode).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

test.each([false, true])(
  "records at their delivery limit are a loss, unless they have dead letters: %s",
  async (has) => {
    const partition = { name: "t-0", isLeader: true, log: { logStartOffset: 0 }, park() {} };
    const limits = { recordLockCountMax: 100, recordLockMs: 1000, deliveryCountMax: 1, hasDeadLetters: has };
    const read = async () => ({ errorCode: ErrorCode.NONE, state: { startOffset: 4, batches: [] } });
    const write = vi.fn().mockResolvedValue({ errorCode: ErrorCode.NONE });
    const losses = { add: vi.fn() };
    const logger = { warn: vi.fn() };
    const persistently = (ask: () => unknown) => ask();
    const shares = { config: { limits: () => limits }, anywhere: { read, write }, losses, persistently };
    const parts = { shares, logger, clock: { monotonicMs: () => 0 }, timers: { after() {} } };
    const hosted = new HostedSharePartition({ groupId: "g" } as never, partition as never, parts as never);
    await hosted.loaded;
    vi.spyOn(hosted.deadLetters, "add").mockReturnValue();
    const ask = { memberId: "m", fetchOffset: 4, recordCountMax: 10, batchRecordCount: 10, isStrict: false };
    hosted.state!.acquire({ ...ask, batches: [{ first: 4, last: 6 }] }, limits, 0);

    await hosted.persist(hosted.state!.expireLocks(limits, 1000)!);

    expect(write.mock.lastCall![1].stateBatches).toMatchObject([{ deliveryCount: 1 }]);
    expect(losses.add.mock.calls).toEqual(has ? [] : [["g", "t-0", 3, [{ first: 4, last: 6 }]]]);
    const warning = [{ firstOffset: 4, lastOffset: 6 }, expect.stringContaining("share.delivery.count.limit=1")];
    expect(logger.warn.mock.calls).toMatchObject(has ? [] : [warning]);
  },
);
