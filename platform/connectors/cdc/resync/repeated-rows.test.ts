// A new table is read without a truncate record, so a reading that gives way sends some of its rows twice.
import type { SourceRecord } from "@blumfeld/connect";
import { MemoryNoticeBoard } from "@blumfeld/service";
import { expect, test } from "vitest";
import { type ReaderRun, startChangeTask } from "../task/change-task.ts";
import type { TableReading } from "./table-reading.ts";

const id = { namespace: "public", name: "visits" };
const place = { topic: "visits", partition: null, timestamp: null, sourcePartition: {}, sourceOffset: { at: 0 } };
const notice = { text: expect.stringContaining("twice"), repair: "blum resync shop public.visits" };

test.each([
  [null, [notice]],
  [1, []],
])("repeated rows are a notice only if they have no key: %s", async (key, expected) => {
  const row: SourceRecord = { ...place, headers: [], keySchema: null, key, valueSchema: null, value: { op: "r" } };
  const board = new MemoryNoticeBoard();
  const stop = new AbortController();
  let attemptCount = 0;
  let run!: ReaderRun;
  const read = async (_: unknown, reading: TableReading): Promise<void> => {
    reading.hold();
    await reading.begin(row, 1);
    await reading.add(row, 1);
    if (++attemptCount === 1) reading.lockHolder.giveWay();
  };
  const task = startChangeTask({
    destinations: { topicOf: ({ topic }) => topic, isCompacted: async () => false },
    reader: {
      async run(given) {
        run = given;
        run.resyncs.open({ partition: {}, topicOf: ({ name }) => name, sampleTruncate: () => row });
        const known = { tables: new Map([["public.visits", { id, shape: 1 }]]), facts: {} };
        await run.resyncs.report({ known, joined: [id] });
        run.resyncs.attach({ read, fail: expect.unreachable });
        run.connected();
        run.queue.add([{ ...row, isOffsetOnly: true }], 0);
        await new Promise((resolve) => run.signal.addEventListener("abort", resolve));
      },
    },
    config: {},
    from: { at: 0 },
    connector: "shop",
    notices: board,
    signal: stop.signal,
  });
  do {
    await task.poll();
    await new Promise(setImmediate);
    run.queue.push([{ ...row, isOffsetOnly: true }], 0);
  } while (task.resyncs!.list()[0]?.state !== "done");
  stop.abort();
  await task.close?.();
  expect(attemptCount).toBe(2);
  expect(board.list()).toMatchObject(expected);
});
