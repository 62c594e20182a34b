// Tests which batches of a response are trusted, with gaps from compaction and with wrong offsets.
import { expect, test } from "vitest";
import { fetchedOrder } from "./fetched-order.ts";
import { RecordBatchBuilder } from "./record-batch-builder.ts";

function batch(baseOffset: number): Buffer {
  const builder = new RecordBatchBuilder();
  for (const value of ["a", "b"]) builder.append(1000, null, value);
  const bytes = Buffer.from(builder.build());
  bytes.writeBigInt64BE(BigInt(baseOffset));
  return bytes;
}

test.each([
  ["no gaps, beyond an outdated high watermark", [0, 2, 4], 0, 4, 3, false],
  ["a gap that the next batch confirms", [0, 4, 6], 0, 20, 3, false],
  ["a gap that the high watermark confirms", [0, 4], 0, 6, 2, false],
  ["a gap that a partial batch confirms", [0, 4, 8], 1, 20, 2, false],
  ["a gap that nothing confirms yet", [0, 4], 0, 20, 1, false],
  ["a gap before less than a header", [0, 4, 8], 17, 20, 1, false],
  ["a gap before the only batch", [4], 0, 20, 1, false],
  ["a gap behind an outdated high watermark", [0, 4], 0, 2, 1, false],
  ["the only batch, behind a gap and an outdated high watermark", [4], 0, 1, 1, false],
  ["a gap without a high watermark", [0, 4], 0, -1, 2, false],
  ["an offset beyond the high watermark", [0, 3], 0, 4, 1, true],
  ["an offset that is too high", [0, 3, 4], 0, 20, 1, true],
  ["an offset that is too low, in a partial batch", [0, 2, 3], 16, 20, 2, true],
])("%s", (_, offsets, cutBytes, highWatermark, count, isMisplaced) => {
  const records = Buffer.concat(offsets.map(batch));
  const order = fetchedOrder(records.subarray(0, records.length - cutBytes), 1, highWatermark);
  expect(order).toEqual({ sizeBytes: count * batch(0).length, isMisplaced });
});

test.each([2, 3, 4])("batches before the fetch offset %i do not hold back the only new one", (from) => {
  const records = Buffer.concat([batch(0), batch(4)]);
  expect(fetchedOrder(records, from, 20)).toEqual({ sizeBytes: records.length, isMisplaced: false });
});
