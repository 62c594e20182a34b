// Tests a data directory whose partitions begin with messages of magic 0 and 1. A broker that starts on it must serve them to all kinds of readers and append
// new records after them. `blum fsck` and `blum dump` must understand them.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, type Message, Producer, ShareConsumer } from "@blumfeld/client";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { keepsOldRecords } from "../../support/eager-housekeeping.ts";
import { oldMessages } from "../../support/log/old-messages.ts";
import { runBlumWith } from "../../support/run-blum.ts";

const topic = "old";
const groupId = "readers";
const directory = mkdtempSync(join(tmpdir(), "blumfeld-old-segments-"));
const folderOf = (partition: number): string => join(directory, `${topic}-${partition}`);
const newRecord = { key: "new", value: "record" };
/** The records that each partition must have: the old messages, and a new record at offset 105. */
const expected = oldMessages.map(({ records }) => [
  ...records.map(({ key, offset, value }) => ({ offset, key, value })),
  { offset: 105, ...newRecord },
]);
let broker: RunningBroker;
let bootstrapServers: string;

beforeAll(async () => {
  const first = await startBroker({ dataDirectory: directory, port: 0, properties: keepsOldRecords });
  await using admin = new Admin({ bootstrapServers: first.bootstrap });
  await admin.createTopics([{ name: topic, partitions: oldMessages.length, configs: { "retention.ms": "-1" } }]);
  await admin.close();
  await first.close();
  for (const [partition, { bytes }] of oldMessages.entries()) {
    const folder = folderOf(partition);
    for (const name of readdirSync(folder)) if (/^\d{20}\./.test(name)) rmSync(join(folder, name));
    writeFileSync(join(folder, "00000000000000000100.log"), bytes);
  }
  broker = await startBroker({
    dataDirectory: directory,
    port: 0,
    properties: {
      ...keepsOldRecords,
      "group.share.min.heartbeat.interval.ms": 50,
      "group.share.heartbeat.interval.ms": 100,
    },
  });
  bootstrapServers = broker.bootstrap;
  await using producer = new Producer({ bootstrapServers });
  await producer.send(oldMessages.map((_, partition) => ({ topic, partition, ...newRecord })));
});
afterAll(async () => {
  await broker.close();
  rmSync(directory, { recursive: true, force: true });
});

function byPartition(messages: readonly Message[]) {
  const found: { offset: number; key: string | null; value: string | null }[][] = oldMessages.map(() => []);
  for (const message of messages)
    found[message.partition]!.push({ offset: message.offset, key: message.keyText(), value: message.valueText() });
  return found;
}

test("a consumer reads all records, and finds them by time", async () => {
  await using consumer = new Consumer({ bootstrapServers, groupId });
  await consumer.assignTopics([topic], "beginning");
  const messages: Message[] = [];
  for await (const message of consumer.messages({ until: "end" })) messages.push(message);
  expect(byPartition(messages)).toEqual(expected);
  const partitions = oldMessages.map((_, partition) => ({ topic, partition, timestamp: 1_500_000_000_001 }));
  const found = await consumer.offsetsForTimes(partitions);
  // Messages of magic 0 have no timestamp. In a partition that begins with them, the search by time finds only the new record, at offset 105.
  const wanted = oldMessages.map(
    ({ records }) => records.find(({ timestamp }) => timestamp >= 1_500_000_000_001)?.offset ?? 105,
  );
  expect(partitions.map((_, at) => found[at]?.offset)).toEqual(wanted);
});

test("a share group gets each record", async () => {
  await using admin = new Admin({ bootstrapServers });
  const changes = [{ name: "share.auto.offset.reset", operation: "set", value: "earliest" }] as const;
  await admin.alterConfigs([{ type: "group", name: "sharers", changes }]);
  await using consumer = new ShareConsumer({ bootstrapServers, groupId: "sharers", fetchWaitMsMax: 100 });
  consumer.subscribe([topic]);
  const messages: Message[] = [];
  const count = expected.flat().length;
  while (messages.length < count) messages.push(...(await consumer.poll(1000)));
  expect(byPartition(messages).map((some) => some.sort((one, other) => one.offset - other.offset))).toEqual(expected);
});

test("after a stop the files are as they were, fsck finds them sound, and dump shows their records", async () => {
  await broker.close();
  expect((await runBlumWith({}, "fsck", directory)).out).toContain("sound");
  for (const [partition, { bytes }] of oldMessages.entries()) {
    const path = join(folderOf(partition), "00000000000000000100.log");
    expect(readFileSync(path).subarray(0, bytes.length).equals(bytes)).toBe(true);
    const { out } = await runBlumWith({}, "dump", path, "--json");
    const rows = out.trim().split("\n");
    const records = rows.map((row) => JSON.parse(row)).filter(({ kind }) => kind === "record");
    // Compare only the old records, because the new one may be in the next segment.
    const old = records.filter(({ offset }) => offset < 105);
    expect(old.map(({ key, offset, value }) => ({ offset, key, value }))).toEqual(expected[partition]!.slice(0, -1));
  }
}, 60_000);
