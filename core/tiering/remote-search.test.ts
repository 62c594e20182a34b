// Tests searches in segments in remote storage: messages of magic 0 and 1 are found like batches, and damaged bytes cause an error instead of being taken for
// the segment's end.

import { plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { oldMessages } from "@blumfeld/testing/support/log/old-messages.ts";
import { describe, expect, test } from "vitest";
import type { Uuid } from "../base/index.ts";
import { DamagedSegment } from "../log/index.ts";
import type { Offset } from "../model/index.ts";
import { findBatch, findTimestamp, type RemoteSearch } from "./remote-search.ts";
import type { RemoteSegment } from "./remote-segment.ts";

/** Runs a search in one segment without index entries. */
function found<Found>(
  log: Buffer,
  startOffset: number,
  search: (segment: RemoteSegment) => RemoteSearch<Found>,
): Found {
  const id = "AAAAAAAAAAAAAAAAAAAAAg" as Uuid;
  const segment: RemoteSegment = {
    id,
    of: { topic: "t", topicId: id, partition: 0 },
    startOffset: startOffset as Offset,
    endOffset: (startOffset + 1000) as Offset,
    sizeBytes: log.length,
    maxTimestampMs: 0,
    epochs: [],
    hasAborted: false,
    brokerId: 1,
    state: "copied",
  };
  const running = search(segment);
  for (let step = running.next(); ;) {
    if (step.done === true) return step.value;
    step = running.next(step.value.suffix === ".log" ? log : Buffer.alloc(0));
  }
}

describe.each(oldMessages.map((messages) => [messages.name, messages] as const))("%s", (_name, { bytes, records }) => {
  test("each record is found by its offset and its time", () => {
    for (const { offset, timestamp } of records) {
      const batch = found(bytes, 100, (segment) => findBatch(segment, offset));
      expect(batch!.lastOffset).toBeGreaterThanOrEqual(offset);
      if (timestamp < 0) continue;
      const first = records.find((record) => record.timestamp >= timestamp)!;
      expect(found(bytes, 100, (segment) => findTimestamp(segment, timestamp, 100))?.offset).toBe(first.offset);
    }
    expect(found(bytes, 100, (segment) => findBatch(segment, 105))).toBeNull();
  });
});

test.each([0, -1, 1 << 20])("a batch length of %i is damage", (length) => {
  const batches = [0, 1, 2].map((baseOffset) => plainBatch(1, 1000 + baseOffset, { baseOffset }));
  batches[1]!.writeInt32BE(length, 8);
  const bytes = Buffer.concat(batches);
  expect(found(bytes, 0, (segment) => findBatch(segment, 0))).toMatchObject({ baseOffset: 0 });
  expect(() => found(bytes, 0, (segment) => findBatch(segment, 1))).toThrow(DamagedSegment);
  expect(() => found(bytes, 0, (segment) => findTimestamp(segment, 1001, 0))).toThrow(DamagedSegment);
});
