// What a reader has to check when it connects again while it repeats the changes of a killed task.
import type { SourceRecord } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { type ReaderRun, startChangeTask } from "./change-task.ts";

test("each run gets the sent mark until the reader has reached it", async () => {
  const mark = { offset: { at: 3 }, isExact: true };
  const marks: unknown[] = [];
  async function run({ from, queue, sent }: ReaderRun): Promise<void> {
    marks.push(sent);
    const record = { sourcePartition: {}, sourceOffset: { at: Number(from!.at) + 1 }, isOffsetOnly: true };
    await queue.add([record as unknown as SourceRecord], 1);
    throw new Error("away");
  }
  const task = startChangeTask({
    reader: { run },
    config: {},
    from: { at: 1 },
    signal: new AbortController().signal,
    sentMark: () => mark,
    isBefore: (offset, sent) => Number(offset.at) < Number(sent.at),
  });
  for (let count = 0; count < 2; count++) {
    await task.poll();
    await expect(task.poll()).rejects.toThrow("away");
  }
  await task.poll();
  await task.close!();
  expect(marks).toEqual([mark, mark, null]);
});
