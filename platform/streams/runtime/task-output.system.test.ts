import { setImmediate } from "node:timers/promises";
import { type ProducerRecord, type RecordMetadata, string } from "@blumfeld/client";
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import { StreamsBuilder } from "../index.ts";
import { LeftOutRecords } from "../task/left-out-records.ts";
import { Task } from "../task/task.ts";
import { TaskOutput, taskPartitioner } from "./task-output.ts";

const onePartition = { countOf: async () => 1, onNone: () => [] };

/** An output whose lists of records are acknowledged or refused by the test. */
function newOutput() {
  const sent: { resolve: (written: RecordMetadata[]) => void; reject: (error: Error) => void }[] = [];
  const output = new TaskOutput(() => new Promise((resolve, reject) => sent.push({ resolve, reject })), onePartition);
  const { send } = output.collector(0, new Map());
  return { sent, output, write: (value: Buffer) => send("out", "k", value, 0, [], null) };
}

test("after a refused record nothing can be committed until the tasks begin again", async () => {
  const { output, sent, write } = newOutput();
  write(Buffer.from("lost"));
  output.flush();
  sent[0]!.reject(new Error("refused"));
  await expect(output.written()).rejects.toThrow("refused");
  expect(output.isEmpty).toBe(false);
  await expect(output.written()).rejects.toThrow("refused");
  await output.discard();
  await output.written();
  expect(output.isEmpty).toBe(true);
});

test("tasks wait while the cluster is too slow for what they write", async () => {
  const { output, sent, write } = newOutput();
  await output.room();
  for (let count = 0; count < 40; count++) write(Buffer.alloc(1024 * 1024));
  output.flush();
  let hasRoom = false;
  const room = output.room().then(() => {
    hasRoom = true;
  });
  await Promise.resolve();
  expect(hasRoom).toBe(false);
  sent[0]!.resolve([]);
  await room;
  expect(hasRoom).toBe(true);
});

/** Writes very many records of every kind at once, as the flush of a cache does. Returns what each record must be when the producer gets it. */
function writeBurst(output: TaskOutput, offsets: Map<string, number>): unknown[][] {
  const { log, send } = output.collector(3, offsets);
  const expected: unknown[][] = [];
  for (let number = 0; number < 15_000; number++) {
    const key = Buffer.from(`key ${number}`);
    const value = [null, Buffer.alloc(0), Buffer.alloc(number % 100, number)][number % 3]!;
    const headers = number % 7 === 0 ? [{ key: "n", value: key }] : [];
    const partition = number % 5 === 0 ? number % 2 : null;
    log("changes", { key, value, timestamp: number, headers: [] });
    send("out", `text ${number}`, value, number, headers, number % 11 === 0 ? () => 0 : partition);
    expected.push(
      ["changes", 3, key.toString(), value?.toString("hex"), number, undefined],
      [
        "out",
        number % 11 === 0 ? 0 : (partition ?? undefined),
        `text ${number}`,
        value?.toString("hex"),
        number,
        headers[0],
      ],
    );
  }
  return expected;
}

test("very many records that are written at once reach the producer unchanged and in order, a few lists at a time", async () => {
  const written: unknown[][] = [];
  let openCount = 0;
  let openCountMax = 0;
  const output = new TaskOutput(async (records) => {
    const results = records.map(({ headers, key, partition, timestamp, topic, value }) => {
      const header = (headers as readonly unknown[] | undefined)?.[0];
      const count = written.push([
        topic,
        partition,
        String(key),
        (value as Buffer | null)?.toString("hex"),
        timestamp,
        header,
      ]);
      return { topic, partition: 0, offset: count - 1, timestamp: 0 };
    });
    openCountMax = Math.max(openCountMax, ++openCount);
    await setImmediate();
    openCount--;
    return results;
  }, onePartition);
  const offsets = new Map<string, number>();
  const expected = writeBurst(output, offsets);
  expect(output.isEmpty).toBe(false);
  output.flush();
  await output.written();
  expect(JSON.stringify(written)).toBe(JSON.stringify(expected));
  expect(offsets.get("changes")).toBe(expected.length - 1);
  expect(openCountMax).toBeLessThanOrEqual(5);
});

test("records that still wait for the producer are not sent after the tasks have begun again", async () => {
  const { output, sent } = newOutput();
  writeBurst(output, new Map());
  output.flush();
  await setImmediate();
  const sentCount = sent.length;
  const discarded = output.discard();
  for (const { resolve } of sent) resolve([]);
  await discarded;
  expect(sent).toHaveLength(sentCount);
  expect(output.isEmpty).toBe(true);
  await output.room();
});

test("the partitioner of a sink gets the record and chooses one partition, several or none, or leaves that to the key", async () => {
  const text = { key: string(), value: string() };
  const builder = new StreamsBuilder();
  const answers: Readonly<Record<string, number | readonly number[]>> = { 4: 4, some: [1, 5], none: [] };
  const calls: unknown[] = [];
  const partitioner = (...call: [string, string | null, string, number]) => {
    calls.push(call);
    return answers[call[2]] ?? null;
  };
  builder.stream("orders", text).to("letters", { ...text, partitioner });
  const { definition } = builder.build();
  const written: unknown[] = [];
  const unwritten: unknown[] = [];
  const onNone = ({ value }: ProducerRecord) => {
    unwritten.push(String(value));
    return [];
  };
  const chosen = { countOf: async () => 6, onNone };
  const output = new TaskOutput(async (records) => {
    for (const record of records) written.push([String(record.value), record.partition ?? taskPartitioner(record, 6)]);
    return [];
  }, chosen);
  const task = new Task(definition, definition.nodes.values(), {
    taskId: "0_0",
    streams: { applicationId: "app" },
    collector: output.collector(0, new Map()),
    openBytes: () => new MemoryStore(),
    cache: null,
    globalStores: new Map(),
  });
  const values = ["4", "any", "some", "none"];
  const records = values.map((value, offset) => {
    const key = Buffer.from("k");
    const bytes = Buffer.from(value);
    const place = { topic: "orders", partition: 0, offset, timestamp: 0 };
    return { ...place, key, value: bytes, headers: [], header: () => undefined };
  });
  task.add("orders", records);
  while (task.isReady(0)) task.processNext();
  output.flush();
  // A record that is flushed while partitions are chosen comes after the others.
  output.collector(0, new Map()).send("letters", "k", "last", 0, [], 2);
  output.flush();
  await output.written();
  expect(written).toEqual([
    ["4", 4],
    ["any", null],
    ["some", 1],
    ["some", 5],
    ["last", 2],
  ]);
  expect(unwritten).toEqual(["none"]);
  expect(calls).toEqual(values.map((value) => ["letters", "k", value, 6]));
});

test("an error of the partitioner reaches the producer, which refuses only this record", async () => {
  const errors: unknown[] = [];
  const output = new TaskOutput(async (records) => {
    for (const record of records) {
      try {
        taskPartitioner(record, 6);
      } catch (error) {
        errors.push((error as Error).message);
      }
    }
    return [];
  }, onePartition);
  const fail = () => {
    throw new Error("no idea");
  };
  output.collector(0, new Map()).send("letters", "k", "v", 0, [], fail);
  output.flush();
  await output.written();
  expect(errors).toEqual(["no idea"]);
});

test("a dead letter leaves its timestamp to the producer, and has its own time in a header", () => {
  const sent: ProducerRecord[] = [];
  const output = new TaskOutput(async (records) => {
    sent.push(...records);
    return [];
  }, onePartition);
  const leftOut = new LeftOutRecords({ applicationId: "app", deadLetterTopic: "dead" }, output.collector(0, new Map()));
  leftOut.addDeadLetter("no", { topic: "in", partition: 0, offset: 3, timestamp: 7, headers: [] }, null);
  output.flush();
  expect(sent).toMatchObject([{ topic: "dead", timestamp: undefined }]);
  expect(sent[0]!.headers).toContainEqual({ key: "__dlq.errors.timestamp", value: Buffer.from("7") });
});

test("the topics of the records at the beginning of a partition are reported", async () => {
  const send = async (records: readonly ProducerRecord[]) =>
    records.map(({ topic }) => ({ offset: Number(topic) }) as RecordMetadata);
  const output = new TaskOutput(send, onePartition);
  const reported: string[] = [];
  output.onFirstRecord = (topic) => void reported.push(topic);
  for (const topic of ["-1", "0", "1", "2"]) output.collector(0, new Map()).sendLeftOut!(topic, null, null, 1, []);
  output.flush();
  await output.written();
  expect(reported).toEqual(["0", "1"]);
});
