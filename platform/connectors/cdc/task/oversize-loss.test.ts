import { changeBytesMax, MemoryNoticeBoard, type Oversize, type SourceRecord } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { startChangeTask } from "./change-task.ts";

async function noticeAfter(value: unknown, oversize: Partial<Oversize> = {}, mode = "auto") {
  const notices = new MemoryNoticeBoard();
  const task = startChangeTask({
    reader: { run: async () => {} },
    config: { "blumfeld.resync.mode": mode },
    from: null,
    signal: new AbortController().signal,
    connector: "shop",
    notices,
    destinations: { topicOf: ({ topic }) => topic, isCompacted: async () => false },
  });
  const usual = { topic: "pages", bytes: changeBytesMax, setting: "max.message.bytes", bytesMax: 9 } as const;
  const isSkipped = await task.skipOversized!({ value } as SourceRecord, { ...usual, ...oversize });
  expect(isSkipped).toBe(notices.list().length === 1);
  return notices.list()[0];
}

const source = { schema: "public", table: "pages" };

test("in the mode manual no change is skipped", async () => {
  expect(await noticeAfter({ op: "c", source }, {}, "manual")).toBeUndefined();
});

test("the repair of a large row raises the topic's limit first", async () => {
  expect(await noticeAfter({ op: "c", source })).toMatchObject({
    subject: 'rows of "public.pages": size',
    text: "A change of public.pages was skipped: its record has 100663296 bytes, and pages takes 9 (max.message.bytes).",
    repair: "blum topic alter pages --set max.message.bytes=100663296 && blum resync shop public.pages",
  });
});

test("the notice says what no command can do", async () => {
  const ofProducer = await noticeAfter({ op: "u", source }, { setting: "buffer.memory" });
  expect(ofProducer?.text).toContain("producer.override.buffer.memory=100663296");
  expect(await noticeAfter({ op: "d", source }, { bytes: changeBytesMax + 1 })).toMatchObject({
    subject: 'truncate of "public.pages": size',
    text: expect.stringContaining("make the row smaller"),
    repair: "blum resync shop public.pages",
  });
});

test.each([{ source }, { op: "m", source }, { op: "c", source: {} }])("no resync repairs %j", async (value) => {
  expect(await noticeAfter(value)).toBeUndefined();
});
