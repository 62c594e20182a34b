import { mebibyte } from "@blumfeld/core/base";
import { positionBefore, type RemoteSegment, remotePieceBytes, thinnedIndex } from "@blumfeld/core/tiering";
import { expect, test } from "vitest";
import { RemoteReadQueue } from "./remote-cache.ts";
import { RemoteRecords, remoteRecordBytesMax, remoteRecordBytesUsual } from "./remote-records.ts";

const memory = Buffer.alloc(4 * mebibyte);
const segmentOf = (id: number, mebibytes: number) =>
  ({ id: String(id), sizeBytes: mebibytes * mebibyte }) as RemoteSegment;

function start() {
  const lab = { nowMs: 0, lengths: [] as number[], isAway: false };
  const records = new RemoteRecords({
    queue: new RemoteReadQueue({ countMax: () => 1000, waitingMax: () => 1000 }),
    clock: { monotonicMs: () => lab.nowMs, wallMs: () => lab.nowMs },
    retryMs: () => 500,
    async download(_segment, _position, length) {
      if (lab.isAway) throw new Error("away");
      lab.lengths.push(length);
      return memory.subarray(0, length);
    },
  });
  return { lab, records };
}

test.each([1, 12, 100])("%i partitions that are read in turn download each byte once", async (count) => {
  const { lab, records } = start();
  const segments = Array.from({ length: count }, (_, id) => segmentOf(id, 24));
  const piecesInFetch = mebibyte / remotePieceBytes;
  let heldBytesMax = 0;
  for (let fetch = 0; fetch < 24; fetch++)
    for (const segment of segments) {
      records.pass(segment, fetch * mebibyte);
      for (let at = 0; at < piecesInFetch; at++) await records.load(segment, fetch * piecesInFetch + at, true);
      records.readAhead(segment, (fetch + 1) * piecesInFetch - 1, 2);
      heldBytesMax = Math.max(heldBytesMax, records.sizeBytes);
    }
  expect(lab.lengths.reduce((sum, length) => sum + length)).toBe(count * 24 * mebibyte);
  expect(heldBytesMax).toBeLessThan(remoteRecordBytesMax);
  if (count === 1) expect(lab.lengths).toEqual(Array(6).fill(4 * mebibyte));
});

test("the records of consumers that have left are bounded, and soon give way", async () => {
  const { lab, records } = start();
  for (let id = 0; id < 600; id++) await records.load(segmentOf(id, 24), 0, true);
  expect(records.sizeBytes).toBeLessThanOrEqual(remoteRecordBytesMax);
  expect(lab.lengths.at(-1)).toBe(2 * remotePieceBytes);
  lab.nowMs += 31_000;
  await records.load(segmentOf(600, 24), 0, true);
  expect([lab.lengths.at(-1), records.sizeBytes > remoteRecordBytesUsual]).toEqual([4 * mebibyte, true]);
  lab.nowMs += 300_000;
  await records.load(segmentOf(601, 24), 0, true);
  expect(records.sizeBytes).toBeLessThanOrEqual(remoteRecordBytesUsual);
});

test("a failed download is tried again after a pause", async () => {
  const { lab, records } = start();
  const segment = segmentOf(0, 1);
  lab.isAway = true;
  await expect(records.load(segment, 0, true)).rejects.toThrow("away");
  lab.isAway = false;
  expect(records.peek(segment, 1, true)).toBe("failed");
  lab.nowMs += 500;
  expect([records.peek(segment, 1, true), records.readAhead(segment, -1, 2)]).toEqual([null, 1]);
  expect((await records.load(segment, 3, true)).length).toBe(remotePieceBytes);
  expect(lab.lengths).toEqual([mebibyte]);
});

test("a thinned index leads to a position shortly before the offset", () => {
  const index = Buffer.alloc(8 * 100);
  for (let at = 0; at < 100; at++) {
    index.writeInt32BE(at + 1, 8 * at);
    index.writeInt32BE(10 * (at + 1), 8 * at + 4);
  }
  const thinned = thinnedIndex(index, 100);
  expect([thinned.length, ...[9, 10, 59, 200].map((offset) => positionBefore(thinned, 0, offset))]).toEqual([
    80, 0, 100, 500, 1000,
  ]);
});
