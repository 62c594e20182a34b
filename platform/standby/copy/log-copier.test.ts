import type { KafkaError } from "@blumfeld/client";
import { mebibyte, type Uuid, uuidZero } from "@blumfeld/core/base";
import { RecordBatchView } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { type Cluster, errorWithCode, type FetchPosition, fingerprintOf } from "../base/index.ts";
import { batchAt } from "../test-support/batches.ts";
import { batchOf } from "../test-support/written-backup.ts";
import { Cursor } from "./cursor.ts";
import { type CopySink, contiguousBuffers, LogCopier, type Slice, wholeBatches } from "./log-copier.ts";

/** All partitions have the same log. A fetch takes a millisecond, and has two batches for its first partition only. */
function copying(batches: RecordBatchView[], partitionCount = 1) {
  const log = {
    batches,
    start: 0,
    end: Number(batches.at(-1)!.nextOffset),
    epoch: 0,
    nowMs: 0,
    error: null as KafkaError | null,
  };
  const events: string[] = [];
  const slices: Slice[] = [];
  const fetched = ({ offset }: FetchPosition, index: number) => {
    const found = log.batches.filter(({ nextOffset }) => index === 0 && nextOffset > offset).slice(0, 2);
    return log.error ?? { leaderEpoch: log.epoch, records: Buffer.concat(found.map(({ buffer }) => buffer)) };
  };
  const source = {
    clock: { wallMs: () => 1_000 + log.nowMs, monotonicMs: () => log.nowMs },
    topics: new Map([["t", { id: uuidZero }]]),
    leaderOf: () => ({ leaderId: 1, leaderEpoch: log.epoch }),
    offsets: async (items: Cursor[], spec: "start" | "end") => new Map(items.map((item) => [item, log[spec]])),
    async fetch(items: FetchPosition[]) {
      log.nowMs++;
      events.push(`fetch ${items[0]!.offset}`);
      return new Map(items.map((item, index) => [item, fetched(item, index)]));
    },
  };
  const sink: CopySink = {
    onGap: async ({ endOffset }) => void events.push(`gap ${endOffset}`),
    async append(added) {
      slices.push(...added);
      for (const { cursor, endOffset, lastBatch } of added) Object.assign(cursor, { endOffset, lastBatch });
    },
  };
  const copier = new LogCopier(source as unknown as Cluster, sink);
  const cursors = Array.from({ length: partitionCount }, (_, partition) =>
    Object.assign(new Cursor("t", uuidZero, partition), { endOffset: 0, isNew: true }),
  );
  const round = async (changes: Partial<typeof log> = {}, budgetMs = 100): Promise<string[]> => {
    Object.assign(log, changes);
    events.length = 0;
    await copier.copy(await copier.readEnds(cursors, true), log.nowMs + budgetMs);
    return [...events];
  };
  return { copier, cursor: cursors[0]!, cursors, log, round, sink, slices, source };
}

const plain = (...offsets: number[]) => offsets.map((offset) => batchAt(offset));

test("a copy ends at the end that was read, and notes transactions and counted producer ids", async () => {
  const batches = [
    batchAt(0),
    batchAt(1, { producerId: 7 }),
    batchAt(2, { producerId: 2 ** 48 }),
    batchAt(3, { producerId: 6, marker: "commit" }),
    ...plain(4, 5),
  ];
  const { copier, cursor, round, slices } = copying(batches);
  expect(await round({ end: 5 })).toEqual(["fetch 0", "fetch 2", "fetch 4"]);
  expect(slices.map((one) => `${one.endOffset} ${one.hasTransactions} ${one.hasCommits}`)).toEqual([
    "2 true false",
    "4 true true",
    "5 false false",
  ]);
  expect(cursor).toMatchObject({ completeMs: 1_000, isNew: false });
  expect(copier).toMatchObject({
    producerIdMax: 7,
    copiedBytes: Buffer.concat(slices.flatMap((one) => one.batches)).length,
  });
  expect([await round(), await round({ end: 6 }), cursor.compactedSinceMs]).toEqual([[], ["fetch 5"], null]);
});

test.each([
  [500, 4],
  [501, 2],
])("%i ms after the copy was complete, one fetch asks for %i of four partitions", async (nowMs, count) => {
  const { round, source } = copying(plain(0, 1), 4);
  const fetch = vi.spyOn(source, "fetch");
  await round({ end: 1 });
  expect(fetch.mock.calls[0]![0]).toHaveLength(2);
  fetch.mockClear();
  await round({ end: 2, nowMs });
  expect(fetch.mock.calls[0]![0]).toHaveLength(count);
});

test("each new leader epoch begins with a comparison, and other records stop the copy", async () => {
  const { cursor, round } = copying(plain(0, 1));
  await round();
  expect([await round({ epoch: 1 }, 0), cursor.completeMs]).toEqual([[], 1_000]);
  expect([await round(), cursor.agreedEpoch]).toEqual([["fetch 1"], 1]);
  await round({ epoch: 2, end: 3, batches: [batchAt(1, { value: "other" }), batchAt(2)] });
  expect([await round(), cursor.state, cursor.endOffset]).toEqual([[], "diverged", 2]);
});

test("deleted records are a gap once the copy has begun, and compacted ones are only noted", async () => {
  const { cursor, round, slices } = copying(plain(2));
  expect(await round({ start: 2 })).toEqual(["fetch 2"]);
  expect([await round({ end: 5, batches: plain(4) }), cursor.compactedSinceMs]).toEqual([["fetch 3"], 1_000]);
  cursor.compactedSinceMs = null;
  expect([await round({ end: 6, batches: plain(6) }), cursor.compactedSinceMs]).toEqual([["fetch 5"], 1_001]);
  expect(await round({ start: 7, end: 8, batches: plain(7), epoch: 1 })).toEqual(["fetch 7", "gap 6"]);
  expect([await round({ start: 10, end: 9 }), await round()]).toEqual([["gap 8"], []]);
  expect(slices.slice(4)).toMatchObject([{ batches: [], endOffset: 9, hasTransactions: false, hasCommits: false }]);
});

test("errors and damage stay in the cursor, and a failure of the sink is thrown", async () => {
  const { copier, cursor, log, round, sink, source } = copying(plain(0));
  await round({ error: errorWithCode(ErrorCode.OFFSET_OUT_OF_RANGE, "test") });
  expect(cursor).toMatchObject({ state: "uncompared", failure: null });
  const error = errorWithCode(ErrorCode.REQUEST_TIMED_OUT, "test");
  await round({ error });
  expect(cursor.failure?.error).toBe(error);
  log.batches[0]!.buffer[65]!++;
  await round({ error: null });
  expect(cursor).toMatchObject({ isStopped: true, failure: { error: { code: "CORRUPT_MESSAGE" } } });
  expect(await round({ batches: [] })).toEqual(["fetch 0"]);
  sink.append = () => Promise.reject(error);
  await expect(round({ batches: plain(0) })).rejects.toBe(error);
  source.topics.set("t", { id: "another" as Uuid });
  expect(await round()).toEqual([]);
  Object.assign(log, { start: error });
  expect([await copier.readEnds([cursor], false), await copier.readEnds([cursor], true)]).toEqual([[cursor], []]);
  expect([cursor.failure?.error, await copier.readEnds([cursor], false)]).toEqual([error, []]);
});

test("partitions take turns, so that a backlog starves none", async () => {
  const { cursors, round } = copying(plain(0, 1, 2, 3, 4), 3);
  const ends: string[] = [];
  for (const budgetMs of [1, 1, 1, 1, 1, 100]) {
    await round({}, budgetMs);
    ends.push(cursors.map(({ endOffset }) => endOffset).join(""));
  }
  expect(ends).toEqual(["200", "220", "222", "422", "442", "555"]);
});

test("batches that lie side by side share one buffer, and an incomplete one is omitted", () => {
  const bytes = Buffer.concat(plain(0, 1, 2, 3, 4).map(({ buffer }) => buffer));
  const { batches, damage } = wholeBatches(bytes.subarray(0, -1));
  expect([contiguousBuffers(batches.toSpliced(2, 1)), damage]).toEqual([
    [bytes.subarray(0, 138), bytes.subarray(207, 276)],
    null,
  ]);
});

test("two fetches run at once, each with at most 500 partitions, and a mere comparison asks for little", async () => {
  const { cursors, round, source } = copying(plain(0), 1_002);
  Object.assign(cursors[1]!, { endOffset: 1, lastBatch: fingerprintOf(batchAt(0)) });
  const fetch = vi.spyOn(source, "fetch").mockResolvedValue(new Map());
  await round();
  expect(fetch.mock.calls.slice(0, 3).map(([items]) => items.length)).toEqual([500, 251, 126]);
  expect(fetch.mock.calls[0]![0].slice(0, 3)).toMatchObject(
    [4 * mebibyte, 16_384, 4 * mebibyte].map((bytesMax, partition) => ({ partition, bytesMax, offset: 0 })),
  );
});

test("a copy without anything to compare is complete without a fetch", async () => {
  const { copier, cursor, round } = copying(plain(0));
  expect([await round({ end: 0 }), cursor.isNew, cursor.completeMs, copier.producerIdMax]).toEqual([
    [],
    false,
    1_000,
    -1,
  ]);
  await round({ end: 1 });
  expect([await round({ start: 1, epoch: 1 }), cursor.completeMs]).toEqual([[], 1_001]);
  cursor.lastBatch = null;
  expect(await round({ start: 0, epoch: 2 })).toEqual([]);
  cursor.isNew = true;
  await round({ start: 2, end: 3 }, 0);
  expect(cursor.isNew).toBe(true);
  await round({ end: 0 }, 0);
  await round({}, 30_000);
  expect(cursor.state).toBe("shorter");
});

test("a compared batch does not count again, and one across the copy's end is a divergence", async () => {
  const marker = batchAt(0, { producerId: 1, marker: "commit" });
  const { cursor, round, slices } = copying([marker]);
  await round();
  expect([await round({ epoch: 1, end: 3 }), slices.length, cursor.compactedSinceMs]).toEqual([
    ["fetch 0", "fetch 1"],
    1,
    null,
  ]);
  await round({ epoch: 2, batches: [marker, batchAt(2, { producerId: 1 })] });
  expect([slices[1], cursor.compactedSinceMs]).toMatchObject([{ hasCommits: false }, 1_000]);
  await round({ epoch: 3, end: 4, batches: [batchAt(2, { producerId: 1 }), batchAt(3)] });
  expect(slices[2]).toMatchObject({ hasTransactions: false });
  const wide = (offset: number) => [new RecordBatchView(batchOf(offset, 0, { lastOffsetDelta: 1 }), 0)];
  expect(await round({ start: 5, end: 6, batches: wide(4) })).toEqual(["fetch 5"]);
  await round({ end: 7, batches: wide(5) });
  expect(cursor.state).toBe("diverged");
});

test("a partition whose end cannot be read is not reached, and keeps its start", async () => {
  const { copier, cursor, log, round } = copying(plain(0, 1));
  await round();
  await copier.readEnds([cursor], false);
  const error = errorWithCode(ErrorCode.REQUEST_TIMED_OUT, "test");
  Object.assign(log, { end: error });
  expect(await copier.readEnds([cursor], true)).toEqual([]);
  expect(cursor).toMatchObject({ sourceStart: 0, failure: { error } });
});

test("a comparison that also fetches younger batches finds no compaction", async () => {
  const { cursor, round, slices } = copying(plain(0, 1));
  await round({ end: 1 });
  await round({ epoch: 1 });
  expect([slices.length, cursor.compactedSinceMs]).toEqual([1, null]);
});

test("an empty copy can miss no tombstones, and is no longer new after its first batch", async () => {
  const empty = copying(plain(1));
  await empty.round({ end: 0 });
  await empty.round({ end: 2 });
  expect(empty.cursor).toMatchObject({ endOffset: 2, compactedSinceMs: null });
  const begun = copying(plain(0, 1, 2));
  await begun.round({}, 1);
  expect(begun.cursor).toMatchObject({ endOffset: 2, isNew: false });
});

test("damage is reported at the offset where the copy ends", async () => {
  const { cursor, log, round } = copying(plain(0, 1));
  log.batches[1]!.buffer[65]!++;
  await round();
  expect(cursor.failure?.error.message).toContain("t-0 has a damaged batch at offset 1 in");
});
