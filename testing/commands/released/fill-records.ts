// Writes records of every kind that a topic can store: codecs, nulls, headers, compaction, several segments, tiered segments, delays, encryption, transactions.
import type * as Client from "@blumfeld/client";

export interface Filling {
  readonly client: typeof Client;
  readonly bootstrapServers: string;
  readonly admin: Client.Admin;
  /** Whether the directory is kept for years and opened by later versions. Such a directory gets no record that waits long for its delivery. */
  readonly isLasting: boolean;
}

export const codecs = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
export const recordsPerCodec = 200;
/** The records' timestamp. It is the same in every run, so that what is read can be compared between runs. */
const timeMs = Date.UTC(2026, 0, 1);
const segmentBytes = "1048576";
const encryptionKeys = `first=${Buffer.alloc(32, 1).toString("base64")},second=${Buffer.alloc(32, 2).toString("base64")}`;

const topics: readonly Client.NewTopic[] = [
  ...codecs.map((codec) => ({ name: `codec-${codec}`, partitions: 2 })),
  { name: "compacted", partitions: 1, configs: { "cleanup.policy": "compact", "segment.bytes": segmentBytes } },
  { name: "segments", partitions: 1, configs: { "segment.bytes": segmentBytes } },
  {
    name: "tiered",
    partitions: 1,
    configs: { "remote.storage.enable": "true", "segment.bytes": segmentBytes, "local.retention.ms": "1000" },
  },
  { name: "delayed", partitions: 1, configs: { "blumfeld.delivery.delay.enable": "true" } },
  { name: "append-time", partitions: 1, configs: { "message.timestamp.type": "LogAppendTime" } },
  { name: "transactional", partitions: 2 },
  { name: "encrypted", partitions: 1 },
  { name: "typed", partitions: 1 },
  { name: "deleted", partitions: 1 },
];

export async function fillRecords(filling: Filling): Promise<void> {
  const { admin, bootstrapServers, client } = filling;
  for (const { error, name } of await admin.createTopics(topics))
    if (error !== null) throw new Error(`${name}: ${error.message}`);
  await admin.deleteTopic("deleted");
  for (const codec of codecs) await fillCodec(filling, codec);
  const producer = new client.Producer({ bootstrapServers });
  await fillSegments(filling, producer);
  await producer.send([{ topic: "append-time", value: "the broker's time", timestamp: timeMs }]);
  await fillDelayed(filling, producer);
  await fillTyped(filling, producer);
  await producer.close();
  await fillTransactions(filling);
}

/** Returns in turn null, an empty value, bytes that are no text, text in several scripts, and a long text. */
function sample(number: number): string | Buffer | null {
  return [null, "", Buffer.from([0, 255, 128, number]), `${number} ä€😀`, "x".repeat(200 + number)][number % 5]!;
}

async function fillCodec({ bootstrapServers, client }: Filling, codec: (typeof codecs)[number]): Promise<void> {
  const producer = new client.Producer({ bootstrapServers, compression: codec });
  const headers: [string, string | Buffer | null][] = [
    ["repeated", "1"],
    ["repeated", "2"],
    ["null", null],
    ["bytes", Buffer.from([1, 2, 3])],
  ];
  await producer.send(
    Array.from({ length: recordsPerCodec }, (_, number) => ({
      topic: `codec-${codec}`,
      partition: number % 2,
      key: sample(number + 1),
      value: sample(number),
      timestamp: timeMs + number,
      headers: number % 3 === 0 ? headers : [],
    })),
  );
  await producer.close();
}

async function fillSegments({ admin }: Filling, producer: Client.Producer): Promise<void> {
  for (let round = 0; round < 5; round++) {
    const valueIn = (number: number): string | null =>
      round === 4 && number % 3 === 0 ? null : `round ${round} ${"v".repeat(6000)}`;
    await producer.send(
      Array.from({ length: 60 }, (_, number) => ({
        topic: "compacted",
        key: `key ${number}`,
        value: valueIn(number),
        timestamp: timeMs + round,
      })),
    );
  }
  for (const topic of ["segments", "tiered"])
    for (let batch = 0; batch < 30; batch++)
      await producer.send(
        Array.from({ length: 100 }, (_, number) => ({
          topic,
          value: `${batch} ${number} ${"s".repeat(1100)}`,
          timestamp: timeMs + batch * 1000,
        })),
      );
  await admin.deleteRecords([{ topic: "segments", partition: 0, beforeOffset: 150 }]);
}

/**
 * Writes two records with delayed delivery. One is due in a second, the other one in 29 days, long after the end of the check. A data directory that is kept
 * for years gets only the first one, because the second would become due in that time.
 */
async function fillDelayed({ isLasting }: Filling, producer: Client.Producer): Promise<void> {
  const nowMs = Date.now();
  const at = (delayMs: number): [string, string][] => [["deliver-at", `${nowMs + delayMs}`]];
  await producer.send([{ topic: "delayed", value: "soon", headers: at(1000) }]);
  if (!isLasting) await producer.send([{ topic: "delayed", value: "in 29 days", headers: at(29 * 86_400_000) }]);
}

async function fillTyped({ client }: Filling, producer: Client.Producer): Promise<void> {
  const encryption = encryptionOf(client);
  const secret = client.topic("encrypted", encryption.value(client.json()));
  await producer.send({ topic: secret, key: "42", value: { id: 42, card: "4111" }, timestamp: timeMs });
  encryption.rotate();
  await producer.send({ topic: secret, key: "43", value: { id: 43, card: "5500" }, timestamp: timeMs });
  const typed = client.topic("typed", { key: client.int64(), value: client.nullable(client.string()) });
  await producer.send({ topic: typed, key: 9_007_199_254_740_993n, value: "a long", timestamp: timeMs });
  await producer.send({ topic: typed, key: -1n, value: null, timestamp: timeMs });
}

export function encryptionOf(client: typeof Client): Client.Encryption {
  process.env.BLUMFELD_RELEASED_KEYS = encryptionKeys;
  return new client.Encryption({ keys: client.keysFromEnvironment("BLUMFELD_RELEASED_KEYS") });
}

async function fillTransactions({ bootstrapServers, client }: Filling): Promise<void> {
  const producer = new client.Producer({ bootstrapServers, transactionalId: "complete" });
  const consumer = new client.Consumer({
    bootstrapServers,
    groupId: "exactly-once",
    autoOffsetReset: "earliest",
    autoCommit: false,
  });
  consumer.subscribe(["codec-gzip"]);
  while ((await consumer.poll(500)).length === 0);
  await producer.transaction(async (transaction) => {
    for (let number = 0; number < 10; number++)
      transaction.send({ topic: "transactional", partition: number % 2, value: `${number}`, timestamp: timeMs });
    await transaction.sendOffsets(consumer.positions(), consumer.groupMetadata());
  });
  await consumer.close();
  const onPurpose = new Error("aborted on purpose");
  const aborted = producer.transaction(async (transaction) => {
    await transaction.send({ topic: "transactional", partition: 0, value: "never", timestamp: timeMs });
    throw onPurpose;
  });
  await aborted.catch((error: unknown) => {
    if (error !== onPurpose) throw error;
  });
  await producer.close();
}
