// Tests when the connector lets the worker store its position although no table has changed.
import { expect, test } from "vitest";
import { ChangeRecords, RecordQueue } from "../../cdc/index.ts";
import { LogPosition } from "../position/log-position.ts";
import { positions } from "./heartbeats.ts";
import { SourceFields } from "./source-fields.ts";

test("the end of the last transaction is stored once, after five idle seconds, and never before a stored offset", async () => {
  const position = new LogPosition({ file: "bin.000001", position: 4, gtids: null, eventsDone: 0, rowsDone: 0 }, false);
  const reader = { position, hasCaughtUp: false, lastOffset: null };
  const queue = new RecordQueue({ batchMax: 9, recordsMax: 9, bytesMax: 1e6, batchBytesMax: 1e6 });
  const source = new SourceFields("mysql", "my").block;
  const records = new ChangeRecords({ config: {}, source, task: 0, partition: {}, nowNs: () => 0n });
  let nowMs = 0;
  const place = positions({ reader, records, queue, nowMs: () => nowMs });
  const placedAt = async (timeMs: number) => {
    nowMs = timeMs;
    await place();
    const taken = await queue.take(0, AbortSignal.abort());
    return taken.map(({ isOffsetOnly, sourceOffset }) => isOffsetOnly && sourceOffset.pos);
  };
  position.endTransaction(100);
  expect(await placedAt(5000)).toEqual([]);
  reader.hasCaughtUp = true;
  expect(await placedAt(5000)).toEqual([100]);
  position.endTransaction(200);
  expect([await placedAt(9999), await placedAt(10_000), await placedAt(20_000)]).toEqual([[], [200], []]);
  position.endTransaction(300);
  queue.lastOffset = { file: "bin.000001", pos: 200, event: 2, row: 1 };
  expect([await placedAt(30_000), await placedAt(35_000)]).toEqual([[], [300]]);
});
