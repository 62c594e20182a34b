// Tests which batches are decompressed on the event loop, with a clock by which each batch takes a given time.
import type { Clock, Timers } from "@blumfeld/core/base";
import { codecByName } from "@blumfeld/core/compression";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { BatchDecompressor, decompressTurnMsMax, handOverMs } from "./compressed-records.ts";

test.each([
  { batchMs: handOverMs / 2, atOnceCount: 1000 },
  { batchMs: decompressTurnMsMax * 0.4, atOnceCount: 3 },
])("of 1,000 batches that take $batchMs ms each, a turn decompresses $atOnceCount", ({ atOnceCount, batchMs }) => {
  let nowMs = 0;
  const turnEnds: (() => void)[] = [];
  const decompressor = new BatchDecompressor({
    clock: { monotonicMs: () => (nowMs += batchMs) } as Clock,
    timers: { atTurnEnd: (act: () => void) => void turnEnds.push(act) } as Timers,
  });
  const builder = new RecordBatchBuilder();
  builder.append(0, null, "value");
  const batch = builder.build({ compressor: codecByName("snappy")! });
  for (let turn = 0; turn < 2; turn++) {
    const outcomes = Array.from({ length: 1000 }, () => decompressor.decompressAtOnce(batch));
    expect(outcomes.filter(Buffer.isBuffer)).toHaveLength(atOnceCount);
    for (const act of turnEnds.splice(0)) act();
  }
});
