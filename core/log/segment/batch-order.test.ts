import { plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { BatchOrder } from "./batch-order.ts";

/** A batch of ten records whose first one has this offset. */
function batchAt(offset: number): Buffer {
  const batch = plainBatch(10);
  batch.writeBigInt64BE(BigInt(offset), 0);
  return batch;
}

/**
 * Checks batches of ten records that begin at these offsets, in this order. `belong` tells for each batch whether it fits behind the batches before it.
 * `isGapWrong` is true if a later batch has offsets that were missing before: then the batch directly after the gap is in the wrong place.
 */
function orderOf(...offsets: number[]): { readonly belong: boolean[]; readonly isGapWrong: boolean } {
  const order = new BatchOrder(0, "doubtful");
  const belong = offsets.map((offset, index) => order.belongs(batchAt(offset), 0, index * 100));
  return { belong, isGapWrong: order.isGapWrong };
}

test("a batch with missing offsets shows that the batch after the gap is in the wrong place", () => {
  expect(orderOf(0, 20, 10)).toEqual({ belong: [true, true, false], isGapWrong: true });
});

test("a misplaced batch with offsets after the gap says nothing about the gap, and the records between them stay", () => {
  expect(orderOf(0, 20, 30, 20)).toEqual({ belong: [true, true, true, false], isGapWrong: false });
  expect(orderOf(0, 20, 0)).toEqual({ belong: [true, true, false], isGapWrong: false });
});
