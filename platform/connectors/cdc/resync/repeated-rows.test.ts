// A new table is read without a truncate record, so a reading that begins again sends some of its rows twice.
import type { Position, SourceRecord } from "@blumfeld/connect";
import { MemoryNoticeBoard } from "@blumfeld/service";
import { expect, test } from "vitest";
import { type ReaderRun, startChangeTask } from "../task/change-task.ts";
import type { TableReading } from "./table-reading.ts";

const id = { namespace: "public", name: "visits" };
const place = { topic: "visits", partition: null, timestamp: null, sourcePartition: {}, sourceOffset: { at: 0 } };
const notice = { kind: "repeated", text: expect.stringContaining("twice"), repair: "blum resync shop public.visits" };

type Interruption = "migration" | "lost connection" | "crash" | "early crash" | null;

/** Runs a task until the table is read or it crashes. Returns its last offset and its number of attempts. */
async function runTask(board: MemoryNoticeBoard, key: number | null, interruption: Interruption, stored?: Position) {
  const row: SourceRecord = { ...place, headers: [], keySchema: null, key, valueSchema: null, value: { op: "r" } };
  let hasCrashed = false;
  const crash = () =>
    new Promise<void>(() => {
      hasCrashed = true;
    });
  let offset = stored ?? { at: 0 };
  const stop = new AbortController();
  let attemptCount = 0;
  let run!: ReaderRun;
  const read = async (_: unknown, reading: TableReading): Promise<void> => {
    attemptCount++;
    if (interruption === "early crash") return crash();
    reading.hold();
    await reading.begin(row, 1);
    await reading.add(row, 1);
    if (attemptCount > 1) return;
    if (interruption === "crash") return crash();
    if (interruption === "migration") reading.lockHolder.giveWay();
    if (interruption === "lost connection") run.resyncs.attach({ read, fail: expect.unreachable });
  };
  const task = startChangeTask({
    destinations: { topicOf: ({ topic }) => topic, isCompacted: async () => false },
    reader: {
      async run(given) {
        run = given;
        run.resyncs.open({ partition: {}, topicOf: ({ name }) => name, sampleTruncate: () => row });
        const known = { tables: new Map([["public.visits", { id, shape: 1 }]]), facts: {} };
        await run.resyncs.report({ known, joined: stored ? [] : [id] });
        run.resyncs.attach({ read, fail: expect.unreachable });
        run.connected();
        run.queue.add([{ ...row, isOffsetOnly: true }], 0);
        await new Promise((resolve) => run.signal.addEventListener("abort", resolve));
      },
    },
    config: {},
    from: offset,
    connector: "shop",
    notices: board,
    signal: stop.signal,
  });
  let isLastPoll: boolean;
  do {
    isLastPoll = hasCrashed;
    offset = (await task.poll()).at(-1)?.sourceOffset ?? offset;
    await new Promise(setImmediate);
    run.queue.push([{ ...row, isOffsetOnly: true }], 0);
  } while (!isLastPoll && task.resyncs!.list()[0]?.state !== "done");
  stop.abort();
  await task.close?.();
  return { offset, attemptCount };
}

test.each([
  ["migration", null, [notice]],
  ["migration", 1, []],
  ["lost connection", null, [notice]],
  ["crash", null, [notice]],
  ["crash", 1, []],
  ["early crash", null, []],
] as const)(
  "after a %s, repeated rows are a notice only if they have no key: %s",
  async (interruption, key, expected) => {
    const board = new MemoryNoticeBoard();
    let { attemptCount, offset } = await runTask(board, key, interruption);
    if (interruption.endsWith("crash")) attemptCount += (await runTask(board, key, null, offset)).attemptCount;
    expect(attemptCount).toBe(2);
    expect(board.list()).toMatchObject(expected);
  },
);
