// Tests how a log finds its records in remote storage. In random histories, several leaders copy segments of their logs. Their logs differ in places, so a
// segment may have other records at the same offsets. The expected results come from a plain list with the epoch of each offset.
import { expect, test } from "vitest";
import { seededRandom, type Uuid } from "../base/index.ts";
import type { LeaderEpochEntry } from "../log/index.ts";
import type { Offset } from "../model/index.ts";
import { RemoteLogStore } from "./remote-log-store.ts";
import { remoteDeletions } from "./remote-retention.ts";
import { type RemoteSegment, segmentRecord, updateRecord } from "./remote-segment.ts";
import { RemoteSegments } from "./remote-segments.ts";

const of = { topic: "t", topicId: "AAAAAAAAAAAAAAAAAAAAAg" as Uuid, partition: 0 };

function entriesOf(epochs: readonly number[], from = 0): LeaderEpochEntry[] {
  const entries: { epoch: number; startOffset: number }[] = [];
  epochs.forEach((epoch, offset) => {
    if (offset >= from && entries.at(-1)?.epoch !== epoch) entries.push({ epoch, startOffset: offset });
  });
  return entries as unknown as LeaderEpochEntry[];
}

let count = 0;
function segment(epochs: readonly number[], startOffset: number, endOffset: number): RemoteSegment {
  return {
    id: String(count++).padStart(22, "A") as Uuid,
    of,
    sizeBytes: 10,
    maxTimestampMs: endOffset,
    startOffset: startOffset as Offset,
    endOffset: endOffset as Offset,
    hasAborted: false,
    brokerId: 1,
    epochs: entriesOf(epochs.slice(0, endOffset), startOffset),
    state: "copied",
  };
}

test("a log finds a segment exactly where one has its record of its epoch", () => {
  const { below } = seededRandom(3);
  for (let round = 0; round < 300; round++) {
    const remote = new RemoteSegments();
    const copied: { epochs: number[]; from: number; to: number }[] = [];
    // The logs diverge: each later leader continues from somewhere within the previous one's log.
    let epochs: number[] = [];
    for (let epoch = 0; epoch < 1 + below(5); epoch++) {
      epochs = [...epochs.slice(0, epochs.length - below(4)), ...Array.from({ length: below(8) }, () => epoch)];
      for (let from = below(3); from < epochs.length;) {
        const to = Math.min(epochs.length, from + 1 + below(5));
        if (below(3) > 0) {
          remote.add(segment(epochs, from, to));
          copied.push({ epochs, from, to });
        }
        from = to;
      }
    }
    const log = entriesOf(epochs);
    const isThere = (offset: number): boolean =>
      copied.some((one) => one.from <= offset && offset < one.to && one.epochs[offset] === epochs[offset]);
    for (let offset = 0; offset < epochs.length; offset++) {
      const found = remote.find(offset, log);
      expect(found !== null).toBe(isThere(offset));
      let end = offset;
      while (end < epochs.length && isThere(end)) end++;
      // A copied segment may have records after this log's end, where there is nothing to compare. So only the offsets within this log count.
      expect(Math.min(remote.chain(offset, log).endOffset, epochs.length)).toBe(end);
      const first = epochs.findIndex((_epoch, at) => at >= offset && isThere(at));
      const reported = remote.firstOffset(offset, log);
      expect(reported === null || reported >= epochs.length ? -1 : reported).toBe(first);
    }
  }
});

const plain = {
  logStartOffset: 0 as Offset,
  epochs: entriesOf([0]),
  retentionMs: -1,
  retentionBytes: -1,
  localOnlyBytes: () => 5,
  isCopying: () => false,
};
const three = (): RemoteSegments => {
  const remote = new RemoteSegments();
  for (const from of [0, 10, 20]) remote.add(segment(Array(30).fill(0), from, from + 10));
  return remote;
};
const startsOf = (segments: readonly RemoteSegment[]): number[] => segments.map(({ startOffset }) => startOffset);

test("retention takes from the front, by age and by what local and remote segments have together", () => {
  const byAge = remoteDeletions(three(), { ...plain, retentionMs: 5 }, 26);
  expect([byAge.logStartOffset, startsOf(byAge.segments)]).toEqual([20, [0, 10]]);
  const bySize = remoteDeletions(three(), { ...plain, retentionBytes: 25 }, 0);
  expect([bySize.logStartOffset, startsOf(bySize.segments)]).toEqual([10, [0]]);
  const byStart = remoteDeletions(three(), { ...plain, logStartOffset: 15 as Offset }, 0);
  expect([byStart.logStartOffset, startsOf(byStart.segments)]).toEqual([15, [0]]);
  expect(remoteDeletions(three(), plain, 1_000_000).segments).toEqual([]);
});

test.each([
  [26, 3],
  [25, 10],
  [15, 20],
])("with retention.bytes=%i, a log that starts inside a segment starts at %i", (retentionBytes, start) => {
  const log = { ...plain, logStartOffset: 3 as Offset, retentionBytes };
  expect(remoteDeletions(three(), log, 0).logStartOffset).toBe(start);
});

test("doubles and broken copies go; the history of another leader stays until it is old", () => {
  const remote = three();
  remote.add(segment(Array(30).fill(0), 10, 20));
  remote.add({ ...segment(Array(40).fill(0), 30, 40), state: "copying" });
  const other = segment(Array(20).fill(7), 10, 20);
  remote.add(other);
  const { logStartOffset, segments } = remoteDeletions(remote, plain, 0);
  expect([logStartOffset, startsOf(segments)]).toEqual([0, [10, 30]]);
  expect(segments).not.toContain(other);
  const atTime = (nowMs: number) => remoteDeletions(remote, { ...plain, retentionMs: 1_000 }, nowMs).segments;
  expect(atTime(other.maxTimestampMs + 1_000)).not.toContain(other);
  expect(atTime(other.maxTimestampMs + 1_001)).toContain(other);
});

test("the records of a copy add up to it; what comes out of turn changes nothing", () => {
  const store = new RemoteLogStore();
  const copying: RemoteSegment = { ...segment([1, 1, 2, 2], 1, 4), state: "copying" };
  const report = (record: ReturnType<typeof updateRecord>): void => store.replay(record as never);
  report(segmentRecord(copying, 5));
  const { segments } = store.log(of.topicId, 0)!;
  expect(segments.get(copying.id)).toEqual(copying);
  report(updateRecord(copying, "deleted", 1, 6));
  expect(segments.get(copying.id)).toEqual(copying);
  report(updateRecord(copying, "copied", 1, 7));
  expect(segments.get(copying.id)).toEqual({ ...copying, state: "copied" });
  report(updateRecord(copying, "deleting", 2, 8));
  report(updateRecord(copying, "copied", 1, 9));
  expect(segments.get(copying.id)!.state).toBe("deleting");
  report(updateRecord(copying, "deleted", 2, 10));
  expect(segments.size).toBe(0);
});

test.each([
  { times: [0, 5, 6], starts: [0, 0, 30] },
  { times: [-100, 28], starts: [0, 20] },
])("segments from the future age from when they are first seen, at the times $times", ({ starts, times }) => {
  const remote = three();
  const log = { ...plain, retentionMs: 5, aheadMsMax: 2 };
  expect(times.map((nowMs) => remoteDeletions(remote, log, nowMs).logStartOffset)).toEqual(starts);
});

test("a clock that was far behind and is partly corrected makes no remote segment old", () => {
  const remote = three();
  const log = { ...plain, retentionMs: 5, aheadMsMax: 0 };
  const countAt = (wallMs: number, monotonicMs: number) =>
    remoteDeletions(remote, log, wallMs, wallMs, monotonicMs).segments.length;
  expect([countAt(-2000, 1), countAt(-1000, 6), countAt(-999, 7)]).toEqual([0, 0, 3]);
});
