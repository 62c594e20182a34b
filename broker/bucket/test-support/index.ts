// A bucket in memory, real logs behind stand-ins for partitions, and a clock that only the test advances.
import type { MetadataImage } from "@blumfeld/core/controller";
import type { PartitionLog } from "@blumfeld/core/log";
import { controlKey, endTxnMarkerValue, RecordBatchBuilder } from "@blumfeld/core/model";
import { parseBrokerSettings } from "@blumfeld/core/model/settings";
import type { Pointer } from "@blumfeld/core/replication";
import { type RemoteSource, type RemoteStorage, RemoteStorageError } from "@blumfeld/core/tiering";
import { MetricRegistry } from "@blumfeld/host/metrics";
import { VirtualTime } from "@blumfeld/host/simulated";
import { batchOf, logWorld, quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import type { Partition } from "../../partition/partition.ts";
import type { BucketUploads } from "../../partition/partition-replication.ts";
import { type BucketOptions, bucketParts } from "../parts.ts";

/** How the store treats a request: it responds after so many milliseconds, refuses at once, or never responds. */
export type Response = number | "refusal" | "silence" | { readonly refusalAfterMs: number };

const denial = (key: string) => new RemoteStorageError(`access to ${key} is denied`, { isDenied: true });

export class MemoryBucket implements RemoteStorage {
  readonly place = "memory";
  readonly objects = new Map<string, { readonly bytes: Buffer; readonly modifiedMs: number }>();
  /** The keys of all uploads and reads that were begun. */
  readonly puts: string[] = [];
  readonly gets: string[] = [];
  readonly removals: (readonly string[])[] = [];
  /** The responses to the next uploads and reads. `usual` applies after them. */
  readonly next: Response[] = [];
  usual: Response = 0;
  runningCount = 0;
  listCount = 0;
  refusesRemovals = false;
  /** What the keys may not do. As S3 does, the store denies the read of a missing object unless they may list it all. */
  denies: "nothing" | "listing elsewhere" | "listing" | "reading" | "listing and reading" = "nothing";
  private readonly time: VirtualTime;

  constructor(time: VirtualTime) {
    this.time = time;
  }

  async put(key: string, source: RemoteSource, signal?: AbortSignal): Promise<void> {
    this.puts.push(key);
    await this.respond(signal);
    const bytes = Buffer.alloc(source.sizeBytes);
    await source.readAsync(bytes, 0);
    this.objects.set(key, { bytes, modifiedMs: this.time.wallMs() });
  }

  async read(key: string, target: Buffer, position: number, signal?: AbortSignal): Promise<number> {
    this.gets.push(key);
    await this.respond(signal);
    return (await this.readWhole(key)).copy(target, 0, position);
  }

  async readWhole(key: string): Promise<Buffer> {
    const object = this.objects.get(key);
    if (this.denies.endsWith("reading") || (object === undefined && this.denies !== "nothing")) throw denial(key);
    if (object === undefined) throw new RemoteStorageError(`${key} does not exist`, { isMissing: true });
    return object.bytes;
  }

  async remove(keys: readonly string[]): Promise<void> {
    this.removals.push(keys);
    if (this.refusesRemovals) throw new RemoteStorageError("refused");
    for (const key of keys) this.objects.delete(key);
  }

  async *list(folder: string) {
    this.listCount++;
    if (this.denies === "listing" || this.denies === "listing and reading") throw denial(folder);
    for (const [key, { modifiedMs }] of this.objects) if (key.startsWith(folder)) yield { key, modifiedMs };
  }

  async modifiedMsOf(key: string): Promise<number> {
    await this.readWhole(key);
    return this.objects.get(key)!.modifiedMs;
  }

  close(): void {}

  private respond(signal: AbortSignal | undefined): Promise<void> {
    const response = this.next.shift() ?? this.usual;
    this.runningCount++;
    return new Promise<void>((resolve, reject) => {
      const refuse = () => reject(new RemoteStorageError("refused"));
      signal?.addEventListener("abort", () => reject(signal.reason));
      if (response === 0) resolve();
      else if (response === "refusal") refuse();
      else if (typeof response === "number") this.time.after(response, resolve);
      else if (response !== "silence") this.time.after(response.refusalAfterMs, refuse);
    }).finally(() => this.runningCount--);
  }
}

/** The surroundings of broker 2 in its epoch 7. `settings` are named without `blumfeld.replication.bucket.`. */
export function bucketWorld(settings: Readonly<Record<string, number>> = {}) {
  const parsed = parseBrokerSettings({
    "process.roles": "broker",
    "node.id": 2,
    "controller.quorum.voters": "1@127.0.0.1:9093",
    "controller.listener.names": "CONTROLLER",
    listeners: "PLAINTEXT://127.0.0.1:9092",
    ...Object.fromEntries(
      Object.entries(settings).map(([name, value]) => [`blumfeld.replication.bucket.${name}`, value]),
    ),
  });
  if (!parsed.ok) throw new Error(parsed.problems.map(({ message }) => message).join("\n"));
  const time = new VirtualTime();
  const bucket = new MemoryBucket(time);
  const meter = new MetricRegistry();
  const brokers = new Map<number, { readonly fenced: boolean; readonly rack: string | null }>();
  const topicSettings = new Map<string, ReadonlyMap<string, string>>();
  const image = { brokers, configs: { topic: (name: string) => topicSettings.get(name) ?? new Map() } };
  const logged: string[] = [];
  const log = (_: object, message: string) => void logged.push(message);
  const ownership = { isReadOnly: false };
  const options: BucketOptions = {
    nodeId: 2,
    clusterId: "c",
    brokerEpoch: () => 7,
    image: () => image as unknown as MetadataImage,
    storage: bucket,
    ownership,
    settings: parsed.settings,
    clock: time,
    timers: time,
    logger: { ...quietLogger, info: log, warn: log },
    meter,
  };
  const metric = (name: string): number =>
    Number(new RegExp(`^blumfeld_bucket_${name} (.*)$`, "m").exec(meter.renderKept())?.[1]);
  return { time, bucket, ownership, brokers, topicSettings, logged, metric, options, parts: bucketParts(options) };
}

/** What the shipper uses of a partition that this broker leads, around a real log. */
export class LedPartition {
  readonly leaderLog: PartitionLog = logWorld().create();
  log: PartitionLog | null = this.leaderLog;
  uploads: BucketUploads | null = null;
  readonly leaderEpoch = 5;
  replicas = [2, 3, 4];
  isr = [2, 3, 4];
  followerEnds = [0, 0];
  readonly leaderReplicas = { allFollowers: () => this.followerEnds.map((logEndOffset) => ({ logEndOffset })) };
  wakeCount = 0;
  /** Every batch as it is in the log, by its offset. */
  readonly batches = new Map<number, Buffer>();

  get asPartition(): Partition {
    return this as unknown as Partition;
  }

  wakePointerTakers(): void {
    this.wakeCount++;
  }

  /** Queues a batch of one record. An offset beyond the log's end leaves a gap, as compaction does. */
  append(valueBytes: number, baseOffset: number = this.leaderLog.logEndOffset): void {
    const value = Buffer.alloc(valueBytes, baseOffset + 1);
    this.appendBatch(batchOf([{ value }], { baseOffset, leaderEpoch: this.leaderEpoch }));
  }

  appendMarker(): void {
    const builder = new RecordBatchBuilder({ bytesInitial: 128 });
    builder.append(1000, controlKey("commit"), endTxnMarkerValue(0));
    const place = { baseOffset: this.leaderLog.logEndOffset, leaderEpoch: this.leaderEpoch };
    this.appendBatch(builder.build({ ...place, control: true, transactional: true, producerId: 1, producerEpoch: 0 }));
  }

  /** Writes what is queued, and tells the shipper. */
  flush(): void {
    this.leaderLog.writePending();
    this.uploads?.onWritten();
  }

  write(...valueBytes: number[]): void {
    for (const bytes of valueBytes) this.append(bytes);
    this.flush();
  }

  /** The bytes of the batches between two offsets. */
  bytesOf({ firstOffset, nextOffset }: Pick<Pointer, "firstOffset" | "nextOffset">): Buffer {
    const inside = [...this.batches].filter(([offset]) => offset >= firstOffset && offset < nextOffset);
    return Buffer.concat(inside.map(([, batch]) => batch));
  }

  private appendBatch(batch: Buffer): void {
    const outcome = this.leaderLog.append(batch, { origin: "replication", leaderEpoch: -1, nowMs: 1000 });
    if (outcome.kind !== "appended") throw new Error(`the batch was not appended: ${JSON.stringify(outcome)}`);
    this.batches.set(outcome.lastOffset, batch);
    this.uploads?.onAppend(batch);
  }
}
