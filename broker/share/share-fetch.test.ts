// Tests share fetches that fail with an unexpected error. The request gets the error, and the fetch leaves nothing behind: no timer, no buffer, no place among
// the waiting fetches of its partition.
import { SharePartition } from "@blumfeld/core/coordinator";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { ResponseBuffers } from "../fetch/response-buffers.ts";
import type { BrokerParts } from "../parts.ts";
import { silentLogger } from "../test-support/broker-fixture.ts";
import type { HostedSharePartition } from "./hosted-partition.ts";
import { ShareFetch, type ShareFetchInput, ShareFetchItem } from "./share-fetch.ts";

const broken = new TypeError("not a disk error");
const fail = (): never => {
  throw broken;
};
const batch = new RecordBatchBuilder();
batch.append(1, null, "record", []);
const bytes = batch.build();
const readNow = (target: Buffer): number => bytes.copy(target);
const limits = { recordLockCountMax: 100, recordLockMs: 1000, deliveryCountMax: 5 };

interface Case {
  readonly what: string;
  readonly isRecent?: boolean;
  readonly file?: object;
  readonly plan?: () => void;
  readonly timeLocks?: () => void;
}

const cases: readonly Case[] = [
  { what: "the log is searched", plan: fail },
  { what: "records are read synchronously", isRecent: true, file: { read: fail } },
  { what: "records are read asynchronously", file: { readAsync: async () => fail() } },
  { what: "records are acquired", isRecent: true, file: { read: readNow }, timeLocks: fail },
  {
    what: "records are acquired after an asynchronous read",
    file: { readAsync: async (target: Buffer) => readNow(target) },
    timeLocks: fail,
  },
];

test.each(cases)("a share fetch ends with the error that occurs when $what", async (how) => {
  const parked = new Set<unknown>();
  const timers = new Set<unknown>();
  const closeListeners = new Set<unknown>();
  const responseBuffers = new ResponseBuffers();
  const slice = { kind: "slice", isFirstBatchWhole: true, firstBatchOffset: 0, position: 0, sizeBytes: bytes.length };
  let isReadable = false;
  const log = {
    logStartOffset: 0,
    logEndOffset: 1,
    forCleaner: { segments: [] },
    get highWatermark(): number {
      return isReadable ? 1 : 0;
    },
    read: () => {
      how.plan?.();
      return { ...slice, file: how.file, isRecent: how.isRecent === true };
    },
  };
  const partition = {
    log,
    leaderProblem: () => ErrorCode.NONE,
    fetchProblem: () => ErrorCode.NONE,
    park: (fetch: unknown) => parked.add(fetch),
    unpark: (fetch: unknown) => parked.delete(fetch),
  };
  const hosted = {
    partition,
    limits,
    state: new SharePartition(null, 0),
    isBusy: false,
    isClosed: false,
    waiting: new Set(),
    followLogStart() {},
    timeLocks: () => how.timeLocks?.(),
  };
  const parts = {
    responseBuffers,
    requestWheel: { set: (fetch: unknown) => timers.add(fetch), cancel: (fetch: unknown) => timers.delete(fetch) },
    readPace: { takeTurnBytes: (count: number) => count, mayTry: () => false },
    clock: { monotonicMs: () => 0 },
    logger: silentLogger,
  };
  const whenClosed = (callback: unknown) => {
    closeListeners.add(callback);
    return () => closeListeners.delete(callback);
  };
  const ask = {
    memberId: "m",
    request: { maxWaitMs: 500, minBytes: 1, maxBytes: 1000, maxRecords: 10, batchSize: 10, shareAcquireMode: 0 },
    isReadCommitted: false,
    connection: { whenClosed },
    onSent: () => {},
  };
  const found = { topic: "t", hosted: hosted as unknown as HostedSharePartition };
  const item = new ShareFetchItem({ topicId: "AAAAAAAAAAAAAAAAAAAAAQ" as never, partition: 0 }, found);
  const outcome = ShareFetch.run(parts as unknown as BrokerParts, ask as unknown as ShareFetchInput, [item]).catch(
    (error: unknown) => error,
  );
  expect([parked.size, hosted.waiting.size, timers.size, closeListeners.size]).toEqual([1, 1, 1, 1]);

  // The partition has a record now, so the waiting fetch is woken. The error must end only this fetch. `onReadable` must not throw it, because other requests
  // call this method, such as the one that produces the record.
  isReadable = true;
  for (const fetch of [...parked] as ShareFetch[]) fetch.onReadable();

  expect(await outcome).toBe(broken);
  expect([parked.size, hosted.waiting.size, timers.size, closeListeners.size]).toEqual([0, 0, 0, 0]);
  expect(responseBuffers.givenBytes).toBe(0);
  expect(hosted.isBusy).toBe(false);
});
