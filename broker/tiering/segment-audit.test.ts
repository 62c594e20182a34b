// Tests up to which offset a full disk may evict local segments, which depends on what the bucket really has.
import { type RemoteSegment, RemoteStorageError, remoteKey } from "@blumfeld/core/tiering";
import { expect, test } from "vitest";
import type { Partition } from "../partition/partition.ts";
import { SegmentAudit, type SegmentAuditParts } from "./segment-audit.ts";

const of = { topic: "t", topicId: "AAAAAAAAAAAAAAAAAAAAAQ", partition: 0 };
const partition = { name: "t-0", isLeader: false, log: {} } as Partition;

/** Three segments of 10 records and 100 bytes each. */
function segmentsWith(second: Partial<RemoteSegment> = {}): RemoteSegment[] {
  return [{}, second, {}].map(
    (more, index) =>
      ({ id: `id-${index}`, of, startOffset: 10 * index, sizeBytes: 100, hasAborted: false, ...more }) as RemoteSegment,
  );
}

/** `error` is the store's response to a read of the second segment's file with this suffix. */
async function confirmed(segments: RemoteSegment[], bytes: number, suffix: ".log" | ".txnindex", error: Error) {
  const failed: unknown[] = [];
  const parts = {
    metadata: { segmentsOf: () => ({ chain: () => ({ endOffset: 30, segments }) }) },
    storage: { read: async (key: string) => (key === remoteKey(segments[1]!, suffix) ? Promise.reject(error) : 1) },
    failures: { add: (_task: string, _partition: string, cause: unknown) => failed.push(cause) },
  };
  const endOffset = await new SegmentAudit(parts as unknown as SegmentAuditParts).confirmedEnd(partition, bytes);
  return { endOffset, failed };
}

const missing = new RemoteStorageError("no such object", { isMissing: true });

test("eviction ends before a segment that lacks its records or its aborted transactions", async () => {
  expect((await confirmed(segmentsWith(), 1000, ".log", missing)).endOffset).toBe(10);
  expect((await confirmed(segmentsWith({ hasAborted: true }), 1000, ".txnindex", missing)).endOffset).toBe(10);
});

test("a segment that the operator has given up does not hold eviction back", async () => {
  expect((await confirmed(segmentsWith({ isSkipped: true }), 1000, ".log", missing)).endOffset).toBe(30);
});

test("only as many segments are confirmed as the disk needs", async () => {
  expect((await confirmed(segmentsWith(), 200, ".txnindex", missing)).endOffset).toBe(20);
});

test("a store that fails is believed to have the segments, and its failure is reported", async () => {
  const outage = new RemoteStorageError("no response");
  expect(await confirmed(segmentsWith(), 1000, ".log", outage)).toEqual({ endOffset: 30, failed: [outage] });
});
