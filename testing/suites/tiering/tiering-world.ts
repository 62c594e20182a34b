// One broker's tiered storage in a simulated world, for tests. The code that copies segments, removes them and reads `__remote_log_metadata` is the real one,
// like the log and the partition, and runs in virtual time. Random numbers from a seed decide when the remote storage and `__remote_log_metadata` are slow,
// late or fail.

import type { Partition } from "@blumfeld/broker/partition/partition.ts";
import { PartitionManager } from "@blumfeld/broker/partition/partition-manager.ts";
import type { Peers } from "@blumfeld/broker/peers/peers.ts";
import { noMeter } from "@blumfeld/broker/test-support/broker-fixture.ts";
import { TieredStorage } from "@blumfeld/broker/tiering/tiered-storage.ts";
import { type Random, randomUuid, type Uuid } from "@blumfeld/core/base";
import { readBatchRecords } from "@blumfeld/core/compression";
import { MetadataDelta, MetadataImage } from "@blumfeld/core/controller";
import { type LogConfig, LogManager, logConfigDefaults } from "@blumfeld/core/log";
import { batchLastOffsetDelta, batchStamp, iterateBatches } from "@blumfeld/core/model";
import { parseBrokerSettings } from "@blumfeld/core/model/settings";
import {
  ApiKey,
  decodeMetadataRecord,
  decodeRemoteLogRecord,
  ErrorCode,
  encodeMetadataRecord,
  type MetadataRecordInit,
} from "@blumfeld/core/protocol";
import {
  RemoteLogStore,
  type RemoteSource,
  type RemoteStorage,
  RemoteStorageError,
  remoteLogMetadataTopic,
} from "@blumfeld/core/tiering";
import { drawnDisk, FaultyDisk } from "@blumfeld/host/simulated";
import type { SimProcess, SimWorld } from "../../commands/sim/world.ts";

export const topic = "t";
const nodeId = 1;
const metadataLeaderId = 9;
const startTurnsMax = 10_000;

/** How often the simulated remote storage and metadata topic fail at the moment, and how slow they are. */
export interface Mood {
  errorChance: number;
  delayMsMax: number;
}

/** A simulated partition of `__remote_log_metadata` that another broker leads. Its records arrive late. */
class SlowMetadata implements Peers {
  /** The segments in remote storage, as the committed records of this partition of `__remote_log_metadata` describe them. */
  readonly store = new RemoteLogStore();
  /**
   * Until this time, the partition has a new leader that does not know the high watermark yet. This leader answers ListOffsets requests with an error. Its
   * responses to fetches contain no records.
   */
  behindUntilMs = 0;
  private readonly batches: { readonly bytes: Buffer; readonly visibleMs: number }[] = [];
  private readonly world: SimWorld;
  private readonly mood: Mood;

  constructor(world: SimWorld, mood: Mood) {
    this.world = world;
    this.mood = mood;
  }

  get recordCount(): number {
    return this.batches.length;
  }

  request: Peers["request"] = async (_to, key, request) => {
    const { mood, world } = this;
    await pause(world, mood.delayMsMax);
    if (world.chance(mood.errorChance)) throw new Error("no answer");
    const answer = this.answer(key, request as never);
    await pause(world, mood.delayMsMax);
    // Report the error only after the request has been processed: the request has taken effect, but its response is lost.
    if (world.chance(mood.errorChance)) throw new Error("the answer was lost");
    return answer as never;
  };

  /** The promises of a killed broker still settle here, but it must not send another request. */
  usedBy(process: { readonly isAlive: boolean }): Peers {
    return {
      request: (...words) => (process.isAlive ? this.request(...words) : new Promise(() => {})),
      forget: this.forget,
      close: this.close,
    };
  }

  forget(): void {}
  close = (): Promise<void> => Promise.resolve();

  private answer(key: ApiKey, request: never): object {
    const { batches, world } = this;
    if (key === ApiKey.Produce) return this.append(request);
    const isBehind = world.nowMs < this.behindUntilMs;
    if (key === ApiKey.ListOffsets) {
      const errorCode = isBehind ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.NONE;
      return { topics: [{ partitions: [{ partitionIndex: 0, errorCode, offset: batches.length }] }] };
    }
    const { fetchOffset } = (request as { topics: { partitions: { fetchOffset: number }[] }[] }).topics[0]!
      .partitions[0]!;
    const firstLate = batches.findIndex(({ visibleMs }) => visibleMs > world.nowMs);
    const highWatermark = isBehind ? Math.min(fetchOffset, 0) : firstLate < 0 ? batches.length : firstLate;
    const records = Buffer.concat(batches.slice(fetchOffset, highWatermark).map(({ bytes }) => bytes));
    return { responses: [{ partitions: [{ partitionIndex: 0, errorCode: 0, highWatermark, records }] }] };
  }

  private append(request: { topicData: { partitionData: { records: Buffer }[] }[] }): object {
    const { batches, mood, store, world } = this;
    const bytes = Buffer.from(request.topicData[0]!.partitionData[0]!.records);
    const baseOffset = batches.length;
    batchStamp(bytes, 0, baseOffset as never, 0 as never);
    batches.push({ bytes, visibleMs: world.nowMs + world.below(mood.delayMsMax * 4 + 1) });
    for (const batch of iterateBatches(bytes))
      for (const { value } of readBatchRecords(batch, { outputBytesMax: 100_000 }) as { value: Buffer }[])
        store.replay(decodeRemoteLogRecord(value), baseOffset);
    return { responses: [{ partitionResponses: [{ index: 0, errorCode: 0, baseOffset }] }] };
  }
}

class SlowStorage implements RemoteStorage {
  readonly place = "simulated";
  readonly objects = new Map<string, Buffer>();
  private readonly world: SimWorld;
  private readonly mood: Mood;

  constructor(world: SimWorld, mood: Mood) {
    this.world = world;
    this.mood = mood;
  }

  private async attempt<T>(work: () => T | Promise<T>): Promise<T> {
    const { mood, world } = this;
    await pause(world, mood.delayMsMax);
    if (world.chance(mood.errorChance)) throw new RemoteStorageError("refused");
    const done = await work();
    if (world.chance(mood.errorChance)) throw new RemoteStorageError("done, and nobody hears of it");
    return done;
  }

  put = (key: string, source: RemoteSource): Promise<void> =>
    this.attempt(async () => {
      const bytes = Buffer.alloc(source.sizeBytes);
      const count = await source.readAsync(bytes, 0);
      if (count < bytes.length) throw new RemoteStorageError("the source is cut");
      this.objects.set(key, bytes);
    });
  read = (key: string, target: Buffer, position: number): Promise<number> =>
    this.attempt(() => this.find(key).copy(target, 0, position));
  readWhole = (key: string): Promise<Buffer> => this.attempt(() => this.find(key));
  remove = (keys: readonly string[]): Promise<void> =>
    this.attempt(() => {
      for (const key of keys) this.objects.delete(key);
    });
  async *list(folder: string): ReturnType<RemoteStorage["list"]> {
    const keys = await this.attempt(() => [...this.objects.keys()]);
    for (const key of keys) if (key.startsWith(folder)) yield { key, modifiedMs: 0 };
  }
  close(): void {}

  private find(key: string): Buffer {
    const found = this.objects.get(key);
    if (found === undefined) throw new RemoteStorageError(`no ${key}`, { isMissing: true });
    return found;
  }
}

function pause(world: SimWorld, delayMsMax: number, owner: SimProcess | null = null): Promise<void> {
  return new Promise((resolve) => world.at(world.below(delayMsMax + 1), owner, resolve));
}

const properties = {
  "process.roles": "broker,controller",
  "node.id": String(nodeId),
  listeners: "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
  "controller.listener.names": "CONTROLLER",
  "controller.quorum.voters": `${nodeId}@127.0.0.1:9093`,
  "log.dirs": "/data",
  "remote.log.manager.task.interval.ms": "300",
  "remote.log.manager.task.retry.backoff.ms": "50",
  "remote.log.manager.task.retry.backoff.max.ms": "400",
};

interface Running {
  readonly logManager: LogManager;
  readonly partitions: PartitionManager;
  readonly tiered: TieredStorage;
}

/** A simulated broker with tiered storage. It can be killed and started again on its disk. */
export class TieringWorld {
  readonly mood: Mood = { errorChance: 0, delayMsMax: 5 };
  readonly metadata: SlowMetadata;
  readonly storage: SlowStorage;
  readonly disk: FaultyDisk;
  config: LogConfig;
  diskMsMax = 1;
  running: Running | null = null;
  private process: (SimProcess & { isAlive: boolean }) | null = null;
  private readonly world: SimWorld;
  private readonly topicId: Uuid;
  private readonly random: Random;
  private lives = 0;

  constructor(world: SimWorld, config: Partial<LogConfig>) {
    this.world = world;
    this.random = world.random;
    this.topicId = randomUuid(world.random);
    this.config = { ...logConfigDefaults, ...config };
    this.metadata = new SlowMetadata(world, this.mood);
    this.storage = new SlowStorage(world, this.mood);
    this.disk = new FaultyDisk({
      ...drawnDisk(world.random.uint32()),
      wallMs: () => Math.floor(world.nowMs),
      // Disk operations of a killed process never complete.
      later: () => pause(world, this.diskMsMax, this.process),
    });
  }

  get partition(): Partition {
    return this.running!.partitions.get(topic, 0)!;
  }

  async start(): Promise<void> {
    const { disk, world } = this;
    const process = { name: `life ${++this.lives}`, isAlive: true, pausedUntilMs: 0, wallSkewMs: 0 };
    this.process = process;
    const ports = { clock: world.clockOf(process), timers: world.timersOf(process), logger: world.loggerOf(process) };
    const opening = LogManager.open({
      ...ports,
      disk,
      random: this.random,
      directories: ["/data"],
      configOf: () => this.config,
      intervals: { retentionMs: 200, checkpointMs: 2_000, highWatermarkMs: 1_000, removalMs: 100, flushMs: 500 },
    }).then((logManager) => {
      const outcome = parseBrokerSettings(properties);
      if (!("settings" in outcome)) throw new Error(JSON.stringify(outcome));
      const partitions = new PartitionManager({ ...ports, disk, nodeId, logManager });
      const image = this.image();
      const tiered = new TieredStorage({
        ...ports,
        nodeId,
        partitions,
        random: this.random,
        meter: noMeter,
        settings: outcome.settings,
        storage: this.storage,
        ownership: { isReadOnly: false, mayWrite: () => Promise.resolve(true) },
        peers: this.metadata.usedBy(process),
        image: () => image,
        addressOf: (id) => ({ id, host: "metadata", port: 1 }),
        channel: { request: () => Promise.reject(new Error("the topic is there")) },
      });
      partitions.loadImage(image);
      tiered.start();
      logManager.startTimers();
      this.running = { logManager, partitions, tiered };
    });
    let failure: unknown = null;
    opening.catch((error: unknown) => {
      failure = error;
    });
    const isOver = (): boolean => this.running !== null || failure !== null;
    // Some steps of the start need only rounds of the event loop, others need a simulated event, such as the end of a disk operation. So this loop alternates
    // between the two.
    for (let turn = 0; turn < startTurnsMax && !isOver(); turn++) {
      await new Promise<void>((resolve) => void setImmediate(resolve));
      await world.runUntil(world.nowMs + 10, isOver);
    }
    if (this.running === null) throw failure ?? new Error("the broker does not start");
  }

  /** Kills the process. What it has written stays on the disk. */
  kill(): void {
    this.process!.isAlive = false;
    this.running = null;
    this.disk.crash();
  }

  private image(): MetadataImage {
    const image = new MetadataImage();
    const metadataId = Buffer.alloc(16, 7).toString("base64url") as Uuid;
    const partition = (topicId: Uuid, leader: number): MetadataRecordInit => ({
      type: "PartitionRecord",
      version: 0,
      value: {
        partitionId: 0,
        topicId,
        replicas: [leader],
        isr: [leader],
        removingReplicas: [],
        addingReplicas: [],
        leader,
        leaderEpoch: this.lives,
        partitionEpoch: this.lives,
      },
    });
    for (const record of [
      { type: "TopicRecord", version: 0, value: { name: topic, topicId: this.topicId } },
      partition(this.topicId, nodeId),
      { type: "TopicRecord", version: 0, value: { name: remoteLogMetadataTopic, topicId: metadataId } },
      partition(metadataId, metadataLeaderId),
    ] satisfies MetadataRecordInit[])
      image.replay(decodeMetadataRecord(encodeMetadataRecord(record)), new MetadataDelta());
    return image;
  }

  get segments() {
    return this.metadata.store.log(this.topicId, 0)?.segments ?? null;
  }
}

export const recordCountOf = (batch: Buffer): number => batchLastOffsetDelta(batch, 0) + 1;
