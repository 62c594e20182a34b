// Measures how fast a consumer reads records that are only in remote storage. For comparison, a plain program reads the same objects directly from the S3
// server, with as many requests at the same time as the broker. The S3 server is moto, which is slow and so limits both. If the consumer is nearly as fast as
// the plain program, the broker keeps the server busy.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { decodeRemoteLogRecord } from "@blumfeld/core/protocol";
import { RemoteLogStore, remoteKey, remoteLogMetadataTopic, remoteRangeBytesMax } from "@blumfeld/core/tiering";
import { S3Storage } from "@blumfeld/host/remote";
import { ourCommand, startByCommand } from "../compat/runner/broker.ts";
import { makeBucket, s3Properties, startMoto } from "../compat/tier/moto.ts";

const topic = "cold";
const bucket = "bench";
const bytesWritten = 96 * 1024 * 1024;
const segmentBytes = 16 * 1024 * 1024;
/** The number of ranges that are read at the same time: the one that is needed now, and those that are read ahead. */
const readsAtOnce = 3;
const waitMsMax = 120_000;

/**
 * Measures how fast a consumer reads records that are only in remote storage. Returns its rate divided by that of a program that reads the same objects
 * directly from the S3 server.
 */
export async function measureRemoteReads(): Promise<number> {
  const root = mkdtempSync(join(tmpdir(), "blumfeld-bench-tier-"));
  const s3 = await startMoto(join(root, "moto.log"));
  try {
    await makeBucket(s3.endpoint, bucket);
    const broker = await startByCommand(ourCommand, {
      dataDir: join(root, "data"),
      properties: s3Properties(s3.endpoint, bucket),
    });
    try {
      const localStart = await fill(broker.bootstrap);
      const keys = await objectsOf(broker.bootstrap);
      const before = await plainRate(s3.endpoint, keys);
      const consumer = await consumerRate(broker.bootstrap, localStart);
      // The S3 server gets faster as it warms up. So the program that reads the objects directly runs before and after the consumer, and its higher rate is
      // used for the comparison.
      return consumer / Math.max(before, await plainRate(s3.endpoint, keys));
    } finally {
      await broker.stop();
    }
  } finally {
    await s3.service.stop();
    rmSync(root, { recursive: true, force: true });
  }
}

/** Writes records and waits until all closed segments are only in remote storage. Returns the first offset that the broker still has on disk. */
async function fill(bootstrapServers: string): Promise<number> {
  await using admin = new Admin({ bootstrapServers });
  const configs = { "remote.storage.enable": "true", "local.retention.bytes": "1", "segment.bytes": `${segmentBytes}` };
  await admin.createTopics([{ name: topic, partitions: 1, replicationFactor: 1, configs }]);
  const value = seededRandom(3).bytes(8_000);
  const count = Math.floor(bytesWritten / value.length);
  {
    await using producer = new Producer({ bootstrapServers });
    const sent: Promise<unknown>[] = [];
    for (let index = 0; index < count; index++) sent.push(producer.send({ topic, value }));
    await Promise.all(sent);
  }
  const wanted = count * (1 - (1.5 * segmentBytes) / bytesWritten);
  for (const startedMs = performance.now(); ;) {
    const [local] = await admin.listOffsets([{ topic, partition: 0, spec: "earliest-local" }]);
    if (local!.offset > wanted) return local!.offset;
    if (performance.now() - startedMs > waitMsMax) throw new Error(`the broker still has offset ${local!.offset}`);
    await new Promise((wake) => setTimeout(wake, 200));
  }
}

async function objectsOf(bootstrapServers: string): Promise<{ key: string; sizeBytes: number }[]> {
  const store = new RemoteLogStore();
  await using consumer = new Consumer({ bootstrapServers, autoOffsetReset: "earliest" });
  const partitions = await consumer.partitionsFor(remoteLogMetadataTopic);
  consumer.assign(
    partitions.map(({ partition }) => ({ topic: remoteLogMetadataTopic, partition, startAt: "beginning" })),
  );
  for await (const { value } of consumer.messages({ until: "end" }))
    if (value !== null) store.replay(decodeRemoteLogRecord(value));
  return [...store.all()].flatMap(({ segments }) =>
    [...segments.all()].map((segment) => ({ key: remoteKey(segment, ".log"), sizeBytes: segment.sizeBytes })),
  );
}

async function plainRate(endpoint: string, objects: readonly { key: string; sizeBytes: number }[]): Promise<number> {
  const storage = new S3Storage({
    bucket,
    endpoint,
    prefix: "",
    region: null,
    isPathStyle: true,
    credentials: { accessKeyId: "test", secretAccessKey: "test" },
  });
  const ranges = objects.flatMap(({ key, sizeBytes }) =>
    Array.from({ length: Math.ceil(sizeBytes / remoteRangeBytesMax) }, (_, piece) => {
      const position = piece * remoteRangeBytesMax;
      return { key, position, length: Math.min(remoteRangeBytesMax, sizeBytes - position) };
    }),
  );
  let bytes = 0;
  const read = async (): Promise<void> => {
    for (let range = ranges.shift(); range !== undefined; range = ranges.shift())
      bytes += await storage.read(range.key, Buffer.allocUnsafeSlow(range.length), range.position);
  };
  // Reads a first byte, so that the storage's library is loaded and its connections are open before the measurement starts.
  await storage.read(ranges[0]!.key, Buffer.alloc(1), 0);
  const startedMs = performance.now();
  await Promise.all(Array.from({ length: readsAtOnce }, read));
  storage.close();
  return bytes / (performance.now() - startedMs);
}

async function consumerRate(bootstrapServers: string, end: number): Promise<number> {
  await using consumer = new Consumer({ bootstrapServers, autoOffsetReset: "earliest" });
  consumer.assign([{ topic, partition: 0, startAt: "beginning" }]);
  let bytes = 0;
  const startedMs = performance.now();
  for await (const batch of consumer.batches({ until: [{ topic, partition: 0, offset: end }] }))
    bytes += batch.records.length;
  return bytes / (performance.now() - startedMs);
}
