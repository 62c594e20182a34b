// A consumer of partitions with a damaged closed segment gets the records before the damage, then an error that names the place, and can seek past it. It must
// never skip the damage by itself.
import { mkdtempSync, rmSync, truncateSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, type Message, Producer } from "@blumfeld/client";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

const directory = mkdtempSync(join(tmpdir(), "blumfeld-damaged-segment-"));
const topic = "damaged";
let broker: RunningBroker;

async function overwriteLength(path: string, length: number): Promise<void> {
  const file = await open(path, "r+");
  const field = Buffer.alloc(4);
  field.writeInt32BE(length);
  await file.write(field, 0, 4, 8);
  await file.close();
}

/** For each partition: how the test damages the segment that starts at offset 1. */
const damages: readonly (readonly [what: string, damage: (path: string) => unknown])[] = [
  ["a batch length of 0", (path) => overwriteLength(path, 0)],
  ["a batch length of -1", (path) => overwriteLength(path, -1)],
  ["a file cut to nothing", (path) => truncateSync(path, 0)],
  ["a file cut in the middle", (path) => truncateSync(path, 300_000)],
];

beforeAll(async () => {
  const first = await startBroker({ dataDirectory: directory, port: 0 });
  const admin = new Admin({ bootstrapServers: first.bootstrap });
  const configs = { "segment.bytes": String(1024 * 1024) };
  await admin.createTopics([{ name: topic, partitions: damages.length, configs }]);
  await admin.close();
  const producer = new Producer({ bootstrapServers: first.bootstrap });
  // Each record is so large that two of them do not fit into one segment.
  const value = Buffer.alloc(600_000, "x");
  for (const partition of damages.keys())
    for (let offset = 0; offset < 4; offset++) await producer.send({ topic, partition, value });
  await producer.close();
  await first.close();
  for (const [partition, [, damage]] of damages.entries())
    await damage(join(directory, `${topic}-${partition}`, "00000000000000000001.log"));
  broker = await startBroker({ dataDirectory: directory, port: 0 });
});
afterAll(async () => {
  await broker.close();
  rmSync(directory, { recursive: true, force: true });
});

test.each(damages.map(([what], partition) => [what, partition] as const))(
  "%s",
  { timeout: 30_000 },
  async (_, partition) => {
    await using consumer = new Consumer({ bootstrapServers: broker.bootstrap });
    consumer.assign([{ topic, partition, startAt: "beginning" }]);
    const offsets: number[] = [];
    const readTo = async (end: number): Promise<void> => {
      while ((offsets.at(-1) ?? -1) < end)
        offsets.push(...(await consumer.poll(5000)).map((message: Message) => message.offset));
    };
    await expect(readTo(3)).rejects.toMatchObject({
      code: "CORRUPT_MESSAGE",
      message: expect.stringContaining(`${topic}-${partition} at offset 1`),
    });
    expect(offsets).toEqual([0]);
    consumer.seek({ topic, partition }, 2);
    await readTo(3);
    expect(offsets).toEqual([0, 2, 3]);
  },
);
