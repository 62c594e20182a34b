import type { RecordBatchView } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { Contents, type FileHeader } from "../backup/index.ts";
import { exactTimesOf, gapProblems, Holes, missingMoment } from "./missing-moment.ts";
import type { PlannedTopic } from "./plan.ts";

type Range = readonly [startOffset: number, endOffset: number];

/** A checkpoint that has this range of the only partition of topic 5. */
function checkpointWith([startOffset, endOffset]: Range, header: Partial<FileHeader> = {}): Contents {
  const contents = new Contents();
  contents.header = { atMs: 900, completeMs: 800, isCheckpoint: true, ...header } as FileHeader;
  contents.partitions.set("5-0", { topic: 5, partition: 0, startOffset, endOffset, lastBatch: null });
  return contents;
}

function planned([startOffset, endOffset]: Range, number = 5, policy = "delete"): PlannedTopic {
  const topic: Partial<PlannedTopic> = {
    number,
    name: `topic${number}`,
    settings: { own: { "cleanup.policy": policy }, inherited: {} },
    partitions: [{ startOffset, endOffset, stableEnd: startOffset, abortedOffsets: new Set() }],
  };
  return topic as PlannedTopic;
}

const around = (atMs: number, before: Contents, after: Contents) => ({
  atMs,
  before,
  after,
  newest: after.header!,
  holes: new Holes(before, after),
});

test("the ends from the first hole up to the next checkpoint's end are affected", () => {
  const affectedEnds = (before: Contents, ...batches: [baseOffset: number, nextOffset: number, count: number][]) => {
    const holes = new Holes(before, checkpointWith([2, 8]));
    for (const [baseOffset, nextOffset, recordCount] of batches)
      holes.read("5-0", { baseOffset, nextOffset, lastOffset: nextOffset - 1, recordCount } as RecordBatchView);
    return [1, 2, 3, 4, 5, 6, 7, 8].filter((end) => holes.affect(planned([0, end], 5, "compact")));
  };
  const before = checkpointWith([0, 3]);
  expect(affectedEnds(new Contents())).toEqual([2, 3, 4, 5, 6, 7]);
  expect(affectedEnds(before, [3, 6, 3], [7, 8, 1])).toEqual([6, 7]);
  expect(affectedEnds(before, [3, 6, 2], [6, 8, 2])).toEqual([4, 5, 6, 7]);
  expect(affectedEnds(before, [3, 4, 0], [4, 8, 4])).toEqual([4, 5, 6, 7]);
});

test("before the first checkpoint, a topic that was written must have a record that is old enough", () => {
  const topics = [planned([0, 0]), planned([0, 2], 6)];
  const reasonAt = (atMs: number, after: Contents, before = new Contents()) =>
    missingMoment(topics, around(atMs, before, after));
  const written = checkpointWith([0, 1]);
  expect(reasonAt(799, written)).toBe(
    "it begins at 1970-01-01T00:00:00.900Z, and has no record of topic5 that is old enough",
  );
  expect(reasonAt(800, written)).toBeNull();
  expect(reasonAt(799, checkpointWith([0, 0]))).toBeNull();
  expect(reasonAt(799, checkpointWith([0, 1], { isCheckpoint: false }))).toBeNull();
  expect(reasonAt(799, written, checkpointWith([0, 0], { atMs: 100 }))).toBeNull();
  expect(missingMoment([planned([0, 1]), planned([0, 0], 6)], around(799, new Contents(), written))).toBeNull();
});

test("only the topics with a hole or a new gap are named, and only checkpoints are offered instead", () => {
  const topics = [planned([0, 1], 5, "compact"), planned([0, 0], 6, "compact")];
  const between = around(500, checkpointWith([0, 1], { atMs: 100 }), checkpointWith([0, 3], { isCheckpoint: false }));
  between.after.notices.set("gap:topic6-0", { subject: "gap:topic6-0", kind: "missing", text: "Lost." });
  expect(missingMoment(topics, between)).toMatch(/^topic5 had been compacted/);
  expect(gapProblems(topics, between)).toEqual([
    { subject: "gap", kind: "missing", text: expect.stringContaining("of topic6 from") },
  ]);
  expect(exactTimesOf(between)).toEqual(["1970-01-01T00:00:00.100Z"]);
});
