// Tests delayed delivery with an ordinary producer, an ordinary consumer and a broker that runs with the machine's clock.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type RunningBroker, startBroker } from "./index.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-delay-"));
let broker: RunningBroker;
let bootstrapServers: string;

async function start(): Promise<void> {
  broker = await startBroker({ dataDirectory: folder, host: "127.0.0.1", port: 0 });
  bootstrapServers = broker.bootstrap;
}

beforeAll(start);
afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

async function createTopic(name: string, configs: Record<string, string> = {}): Promise<void> {
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopic({ name, partitions: 1, configs: { "blumfeld.delivery.delay.enable": "true", ...configs } });
}

interface Seen {
  readonly value: string | null;
  readonly key: string | null;
  readonly headers: readonly string[];
  readonly seenMs: number;
}

/** Reads the topic from its start until `count` records have arrived. */
async function see(topic: string, count: number): Promise<Seen[]> {
  await using consumer = new Consumer({ bootstrapServers, autoOffsetReset: "earliest" });
  await consumer.assignTopics([topic]);
  const seen: Seen[] = [];
  for await (const batch of consumer.batches()) {
    for (const message of batch) {
      const headers = message.headers.map(({ key, value }) => `${key}=${value}`);
      seen.push({ value: message.valueText(), key: message.keyText(), headers, seenMs: Date.now() });
    }
    if (seen.length >= count) return seen;
  }
  return seen;
}

/** How far ahead records are due. */
const delayMs = 200;

/** Stops the wall clock of this process, and so the broker's, until the test ends. Returns the time at which records are due. */
function stopClock(): number {
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  return Date.now() + delayMs;
}

/** Like `see`, but sets the clock to `dueMs`: only after a pause, in which a record that comes too early would be seen. */
async function seeAt(dueMs: number, topic: string, count: number): Promise<Seen[]> {
  const seeing = see(topic, count);
  await letTimePass(2 * delayMs, "the broker's timer fires while the wall clock is stopped");
  vi.setSystemTime(dueMs);
  return seeing;
}

test("a record is seen when it is due and not before, whole and once; others at once", async () => {
  await createTopic("due");
  await using producer = new Producer({ bootstrapServers, compression: "lz4" });
  const dueMs = stopClock();
  const headers = [
    ["deliver-at", String(dueMs)],
    ["trace", "7"],
  ] as const;
  const sent = await producer.send([
    { topic: "due", key: "a", value: "now" },
    { topic: "due", key: "b", value: "later", headers },
    { topic: "due", key: "c", value: "also now", headers: [["deliver-at", "1"]] },
  ]);
  expect(sent[2]!.offset - sent[0]!.offset).toBe(2);
  expect((await see("due", 2)).map(({ value }) => value)).toEqual(["now", "also now"]);
  const seen = await seeAt(dueMs, "due", 3);
  expect(seen.map(({ value }) => value)).toEqual(["now", "also now", "later"]);
  expect(seen[2]).toMatchObject({ key: "b", headers: [`deliver-at=${dueMs}`, "trace=7"] });
  expect(seen[2]!.seenMs).toBeGreaterThanOrEqual(dueMs);
});

test("a time that is none, or too far ahead, is refused by name", async () => {
  await createTopic("refusing", { "blumfeld.delivery.delay.max.ms": "60000" });
  await using producer = new Producer({ bootstrapServers });
  const send = (time: string) => producer.send({ topic: "refusing", value: "x", headers: [["deliver-at", time]] });
  await expect(send("tomorrow")).rejects.toThrow(/deliver-at is "tomorrow"/);
  await expect(send(String(Date.now() + 3_600_000))).rejects.toThrow(/blumfeld.delivery.delay.max.ms=60000/);
});

test("what waits outlives a restart and a deletion of all records", async () => {
  await createTopic("lasting");
  const dueMs = stopClock();
  {
    await using producer = new Producer({ bootstrapServers });
    await producer.send([
      { topic: "lasting", value: "old" },
      { topic: "lasting", value: "kept", headers: [["deliver-at", String(dueMs)]] },
    ]);
    await using admin = new Admin({ bootstrapServers });
    await admin.deleteRecords([{ topic: "lasting", partition: 0, beforeOffset: -1 }]);
  }
  await broker.close();
  await start();
  const seen = await seeAt(dueMs, "lasting", 1);
  expect(seen.map(({ value }) => value)).toEqual(["kept"]);
  expect(seen[0]!.seenMs).toBeGreaterThanOrEqual(dueMs);
});
