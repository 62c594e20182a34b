// Which segments count as missing, the gaps that they form, and how the metadata marks them as skipped.
import { expect, test } from "vitest";
import type { Uuid } from "../base/index.ts";
import { type LeaderEpoch, offsetOf } from "../model/index.ts";
import { decodeRemoteLogRecord, encodeRemoteLogRecord, type RemoteLogRecordInit } from "../protocol/index.ts";
import { gapsOf, missingSegments, skippedEnd } from "./remote-gaps.ts";
import { RemoteLogStore } from "./remote-log-store.ts";
import { type RemoteSegment, segmentRecord, skippedMark, updateRecord } from "./remote-segment.ts";
import { remoteKey } from "./remote-storage.ts";

const idOf = (byte: number) => Buffer.alloc(16, byte).toString("base64url") as Uuid;
const of = { topic: "t", topicId: idOf(99), partition: 3 };
const epoch = 0 as LeaderEpoch;
const segment = (at: number, hasAborted = false): RemoteSegment => ({
  id: idOf(at + 1),
  of,
  startOffset: offsetOf(10 * at),
  endOffset: offsetOf(10 * at + 10),
  sizeBytes: 100,
  maxTimestampMs: 0,
  epochs: [{ epoch, startOffset: offsetOf(10 * at) }],
  hasAborted,
  brokerId: 1,
  state: "copied",
});

test("a segment needs its records, and its aborted transactions if it has any", () => {
  const segments = [segment(0), segment(1), segment(2), segment(3, true), segment(4, true)];
  const keys = new Set([2, 3, 4].map((at) => remoteKey(segment(at), ".log"))).add(remoteKey(segment(4), ".txnindex"));
  const place = { topic: "t", partition: 3 };
  expect(gapsOf(missingSegments(segments, keys))).toEqual([
    { ...place, startOffset: 0, endOffset: 20, segmentCount: 2, object: remoteKey(segment(0), ".log") },
    { ...place, startOffset: 30, endOffset: 40, segmentCount: 1, object: remoteKey(segment(3), ".txnindex") },
  ]);
});

test("skipped segments stay in the log until they are deleted", () => {
  const store = new RemoteLogStore();
  const replay = (record: RemoteLogRecordInit) => store.replay(decodeRemoteLogRecord(encodeRemoteLogRecord(record)));
  for (const at of [0, 1, 2, 3]) replay(segmentRecord(segment(at), 0));
  for (const at of [1, 2, 7]) replay(updateRecord(segment(at), "copied", 1, 0, skippedMark));
  replay(updateRecord(segment(3), "copied", 1, 0, Buffer.from("of another storage manager")));
  const { segments } = store.log(of.topicId, 3)!;
  const epochs = segment(0).epochs;
  expect([5, 10, 25, 30].map((from) => skippedEnd(segments, from, epochs))).toEqual([5, 30, 30, 30]);
  expect(segments.chain(0, epochs).endOffset).toBe(40);
  replay(updateRecord(segment(2), "deleting", 1, 0));
  replay(updateRecord(segment(2), "copied", 1, 0, skippedMark));
  expect(segments.chain(0, epochs).endOffset).toBe(20);
});
