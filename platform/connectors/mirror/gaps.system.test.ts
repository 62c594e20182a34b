// Tests that the mirror's source says when records of its topics are gone before it has copied them.
import { Admin, Producer } from "@blumfeld/client";
import type { Position } from "@blumfeld/connect";
import { readPluginSettings } from "@blumfeld/connect/plugins/plugin-settings.ts";
import { NoticeStore } from "@blumfeld/service/notices";
import { startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { silentLogger as logger } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, onTestFinished, test } from "vitest";
import { partitionsText } from "./assignment.ts";
import { sourceSettings } from "./settings.ts";
import { assignedPartitions, MirrorSourceTask } from "./source-task.ts";

test("deleted records and a recreated topic get notices, and the new topic is copied from its beginning", {
  timeout: 3 * startMsMax,
}, async () => {
  const broker = await startSubject({});
  onTestFinished(() => broker.close());
  const place = { topic: "orders", partition: 0 };
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  const send = async (count: number): Promise<void> => {
    await using producer = new Producer({ bootstrapServers: broker.bootstrap });
    await producer.send(Array.from({ length: count }, () => ({ ...place, value: "x" })));
  };
  const config = {
    "source.cluster.alias": "east",
    "target.cluster.alias": "west",
    "source.cluster.bootstrap.servers": broker.bootstrap,
    "target.cluster.bootstrap.servers": broker.bootstrap,
    "emit.offset-syncs.enabled": "false",
    [assignedPartitions]: partitionsText([place]),
  };
  const store = NoticeStore.inDocument(null, { clock: { wallMs: () => 0 }, logger });
  let stored: Position | null = null;
  /** Runs the task until it has copied this many records, and returns their offsets. */
  const copy = async (count: number): Promise<unknown[]> => {
    const task = new MirrorSourceTask({
      connector: "mirror",
      task: 0,
      settings: readPluginSettings(sourceSettings, config),
      config,
      logger,
      signal: new AbortController().signal,
      offsets: async () => [stored],
      notices: store.boardOf("mirror"),
      inputMarks: store.marksOf("mirror"),
    });
    const offsets: Position[] = [];
    while (offsets.length < count) offsets.push(...(await task.poll()).map(({ sourceOffset }) => sourceOffset));
    for (const nowMs = Date.now(); (task.completeUpToMs() ?? 0) < nowMs;) expect(await task.poll()).toEqual([]);
    await task.close();
    stored = offsets.at(-1)!;
    return offsets.map(({ offset }) => offset);
  };
  await admin.createTopic({ name: "orders", partitions: 1 });
  await send(3);
  await admin.deleteRecords([{ ...place, beforeOffset: 1 }]);
  expect([await copy(2), store.of("mirror")]).toEqual([[1, 2], []]);
  await send(3);
  await admin.deleteRecords([{ ...place, beforeOffset: 5 }]);
  expect(await copy(1)).toEqual([5]);
  expect(store.of("mirror")).toMatchObject([{ text: expect.stringContaining("offsets 3 to 4 of partition 0") }]);
  await admin.deleteTopic("orders");
  await admin.createTopic({ name: "orders", partitions: 1 });
  await send(7);
  expect(await copy(7)).toEqual([0, 1, 2, 3, 4, 5, 6]);
  expect(store.of("mirror").map(({ subject }) => subject)).toEqual(["gap:orders-0", "recreated:orders-0"]);
});
