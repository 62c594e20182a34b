import { batchDamage, RecordBatchBuilder, RecordBatchView } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { checksumOf } from "../backup/index.ts";
import { batchAt } from "../test-support/batches.ts";
import { contradicts, type Fingerprint, fillerBatch, fingerprintOf, markerOf, turnIntoAbort } from "./batches.ts";

test("a fingerprint tells batches apart by their records and times, and a filler has none", () => {
  expect(fingerprintOf(batchAt(4, { producerId: 7 }))?.slice(0, 5)).toEqual([4, 5, 7, 0, 1]);
  const shapes = [{}, { producerId: 7 }, { atMs: 1 }, { value: "w" }];
  expect(new Set(shapes.map((shape) => fingerprintOf(batchAt(4, shape))?.[5])).size).toBe(3);
  const filler = new RecordBatchView(fillerBatch(9), 0);
  expect([filler.baseOffset, filler.nextOffset, fingerprintOf(filler)]).toEqual([8, 9, null]);
});

test("only differences that compaction cannot explain contradict a copy", () => {
  const copied: Fingerprint = [4, 8, 1, 0, 4, 0];
  const changed = (index: number, value: number) => copied.with(index, value) as unknown as Fingerprint;
  const verdicts = (mayBeCompacted: boolean) =>
    copied.map((_, index) => contradicts(copied, changed(index, 7), mayBeCompacted));
  expect(verdicts(true)).toEqual([true, true, true, true, false, true]);
  expect(verdicts(false)).not.toContain(false);
  for (const found of [null, copied, changed(0, 8), changed(5, -1)])
    expect(contradicts(copied, found, false)).toBe(false);
  expect([-1, 1].map((checksum) => contradicts(changed(5, checksum), copied, false))).toEqual([false, true]);
});

test("a commit marker becomes a valid abort marker", () => {
  const marker = batchAt(0, { producerId: 1, marker: "commit" });
  expect([marker, batchAt(0, { producerId: 1 }), batchAt(0, { marker: "commit" })].map(markerOf)).toEqual([
    "commit",
    null,
    null,
  ]);
  turnIntoAbort(marker);
  expect([markerOf(marker), batchDamage(marker.buffer, 0)]).toEqual(["abort", null]);
});

test("a stored fingerprint stays the same, and an emptied batch of a producer keeps one", () => {
  const emptied = (control: boolean) =>
    new RecordBatchView(
      new RecordBatchBuilder().build({
        baseOffset: 1,
        lastOffsetDelta: 0,
        producerId: 0,
        producerEpoch: 0,
        baseSequence: 5,
        transactional: true,
        control,
      }),
      0,
    );
  expect([fingerprintOf(emptied(false))?.slice(0, 5), markerOf(emptied(true))]).toEqual([[1, 2, 0, 5, 0], null]);
  const { buffer } = batchAt(4, { atMs: 9 });
  expect(fingerprintOf(new RecordBatchView(Buffer.concat([buffer, buffer]), buffer.length))?.[5]).toBe(
    checksumOf([buffer.subarray(27, 43), buffer.subarray(61)]),
  );
});
