// The partitions of this broker. Applies metadata: opens and deletes logs, takes on and gives up leadership, passes on topic settings. Makes no decisions about
// metadata. Where a log cannot be opened because a disk fails, requests get KAFKA_STORAGE_ERROR.
import {
  type Clock,
  type Disk,
  DiskError,
  type Logger,
  type TimerHandle,
  type Timers,
  type Uuid,
} from "@blumfeld/core/base";
import type { MetadataDelta, MetadataImage, TopicImage } from "@blumfeld/core/controller";
import { FolderTaken, type LogManager, type PartitionLog } from "@blumfeld/core/log";
import { partitionIndexOf } from "@blumfeld/core/model";
import { LogRemovals } from "./log-removals.ts";
import { Partition, type PartitionContext } from "./partition.ts";
import type { PartitionRemote } from "./partition-remote.ts";
import { noReplication, type PartitionReplication } from "./partition-replication.ts";
import { TopicTraffic } from "./topic-traffic.ts";
import { WriteTurn } from "./write-turn.ts";

/** Is notified about one topic's partitions on this broker. Coordinators use it to learn which partitions of their internal topics this broker leads. */
export interface PartitionObserver {
  /** Called when this broker has become the partition's leader, or leads the partition in a new epoch. The log is open. */
  onLeader(partition: Partition): void;
  /** Called when this broker no longer leads the partition. Also called when the partition was deleted. */
  onResigned(partition: Partition): void;
  /** Called when the partition's high watermark or last stable offset has moved: after the logs are written, and before the appends are answered. */
  onHighWatermark(partition: Partition): void;
}

/**
 * How long one round of the event loop may spend on opening the logs of a large metadata change. The rest waits for later rounds. Until a partition's log is
 * open, clients are told to retry their requests for it. An Apache Kafka broker answers in the same way while it has not caught up with the metadata.
 */
export const openingMsMax = 25;
/** The time between two attempts to create a log. */
const logRetryMs = 1000;

export interface PartitionManagerParts {
  readonly nodeId: number;
  readonly logManager: LogManager;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class PartitionManager implements PartitionContext {
  readonly nodeId: number;
  readonly writeTurn: WriteTurn;
  /** Gives partitions access to the other brokers and to the controller. A broker with peers sets this field before it loads the first metadata image. */
  replication: PartitionReplication = noReplication;
  /** Gives partitions access to remote storage. Null on a broker without tiered storage. */
  remote: PartitionRemote | null = null;
  /** An observer that is notified about the partitions of all topics. */
  everyTopic: PartitionObserver | null = null;
  /** Is called when a partition has got new metadata or its log. */
  onApplied: (partition: Partition) => void = () => {};
  /** The traffic counters by topic, for topics that have a replica on this broker. */
  readonly traffic = new Map<string, TopicTraffic>();
  private readonly parts: PartitionManagerParts;
  private readonly byTopic = new Map<string, (Partition | undefined)[]>();
  private readonly byTopicId = new Map<Uuid, (Partition | undefined)[]>();
  private readonly observers = new Map<string, PartitionObserver[]>();
  /** Partitions whose logs are not open yet, in the order of the metadata. Each is looked up again when it is opened: its topic may have been deleted. */
  private unopened: { topicId: Uuid; index: number }[] = [];
  /** The partitions that wait for their log, as when its folder is taken or the disk is full. */
  private readonly blocked = new Map<Partition, { readonly error: DiskError; readonly isNew: boolean }>();
  private retryTimer: TimerHandle | null = null;
  private readonly removals: LogRemovals;
  private image: MetadataImage | null = null;
  /** True once the broker is stopping: then it leads no partition any more. */
  isClosed = false;
  /**
   * True while the broker applies a complete metadata image, and not just changes. Such an image does not tell which of its partitions are new, so their logs
   * may already be on disk.
   */
  private isLoadingImage = false;

  constructor(parts: PartitionManagerParts) {
    this.parts = parts;
    this.nodeId = parts.nodeId;
    this.removals = new LogRemovals(parts);
    this.writeTurn = new WriteTurn({
      clock: parts.clock,
      disk: parts.disk,
      timers: parts.timers,
      logger: parts.logger,
      onHighWatermark: (partition) => this.onHighWatermark(partition),
    });
  }

  /** Returns the partition; null if this broker has no replica of it. */
  get(topic: string, index: number): Partition | null {
    return this.byTopic.get(topic)?.[index] ?? null;
  }

  getById(topicId: Uuid, index: number): Partition | null {
    return this.byTopicId.get(topicId)?.[index] ?? null;
  }

  *all(): IterableIterator<Partition> {
    for (const partitions of this.byTopic.values()) {
      for (const partition of partitions) if (partition !== undefined) yield partition;
    }
  }

  /**
   * Tells `observer` from now on when this broker begins or stops leading a partition of the topic, and when a high watermark moves. Calls `onLeader` at once
   * for the partitions that this broker already leads.
   */
  observe(topic: string, observer: PartitionObserver): void {
    const observers = this.observers.get(topic) ?? [];
    observers.push(observer);
    this.observers.set(topic, observers);
    for (const partition of this.byTopic.get(topic) ?? []) if (partition?.isLeader) observer.onLeader(partition);
  }

  onAppend(partition: Partition): void {
    this.writeTurn.onAppend(partition);
  }

  markDirty(partition: Partition): void {
    this.writeTurn.markDirty(partition);
  }

  nowMs(): number {
    return this.parts.clock.monotonicMs();
  }

  private onHighWatermark(partition: Partition): void {
    this.everyTopic?.onHighWatermark(partition);
    const observers = this.observers.get(partition.topic);
    if (observers !== undefined) for (const observer of observers) observer.onHighWatermark(partition);
  }

  private observersOf(topic: string): readonly PartitionObserver[] {
    const observers = this.observers.get(topic) ?? [];
    return this.everyTopic === null ? observers : [...observers, this.everyTopic];
  }

  // --- metadata --------------------------------------------------------------------------------

  onImage(delta: MetadataDelta, image: MetadataImage): void {
    this.image = image;
    if (delta.isWhole) {
      this.applyWhole(image);
      return;
    }
    for (const topic of delta.removedTopics) this.removeTopic(topic.name, topic.id);
    const wasQueued = this.unopened.length > 0;
    const untilMs = this.parts.clock.monotonicMs() + openingMsMax;
    for (const change of delta.changedTopics.values()) {
      for (const index of change.partitions) {
        if (!wasQueued && this.parts.clock.monotonicMs() < untilMs) this.applyPartition(change.topic, index);
        else this.unopened.push({ topicId: change.topic.id, index });
      }
    }
    if (!wasQueued && this.unopened.length > 0) this.parts.timers.after(0, this.openMore);
  }

  private readonly openMore = (): void => {
    const untilMs = this.parts.clock.monotonicMs() + openingMsMax;
    let opened = 0;
    for (; opened < this.unopened.length && !this.isClosed; opened++) {
      if (this.parts.clock.monotonicMs() >= untilMs) break;
      const { topicId, index } = this.unopened[opened]!;
      // Undefined if the topic was deleted while this partition waited to be opened.
      const topic = this.image?.topics.byId.get(topicId);
      if (topic !== undefined) this.applyPartition(topic, index);
    }
    if (this.isClosed) return;
    this.unopened.splice(0, opened);
    if (this.unopened.length > 0) this.parts.timers.after(0, this.openMore);
  };

  /** Applies everything that the metadata image has for this broker. Called at start. */
  loadImage(image: MetadataImage): void {
    this.image = image;
    this.applyWhole(image);
  }

  private applyWhole(image: MetadataImage): void {
    for (const [name, partitions] of [...this.byTopic]) {
      const id = partitions.find((partition) => partition !== undefined)?.topicId;
      if (id !== undefined && image.topics.get(name)?.id !== id) this.removeTopic(name, id);
    }
    this.isLoadingImage = true;
    for (const topic of image.topics.byName.values()) {
      for (let index = 0; index < topic.partitions.length; index++) this.applyPartition(topic, index);
    }
    this.isLoadingImage = false;
  }

  trafficOf(topic: string): TopicTraffic {
    let traffic = this.traffic.get(topic);
    if (traffic === undefined) {
      traffic = new TopicTraffic();
      this.traffic.set(topic, traffic);
    }
    return traffic;
  }

  private applyPartition(topic: TopicImage, index: number): void {
    const image = topic.partitions[index];
    if (image === undefined) return;
    let partition = this.byTopicId.get(topic.id)?.[index];
    if (!image.replicas.includes(this.nodeId)) {
      if (partition !== undefined) this.removePartition(partition, true);
      return;
    }
    const directoryId = image.directories[image.replicas.indexOf(this.nodeId)];
    if (partition === undefined) partition = this.addPartition(topic, index, directoryId);
    const change = partition.apply(image);
    this.replication.onPartition(partition, directoryId);
    this.onApplied(partition);
    if (change === "same") return;
    this.remote?.onLeadership(partition);
    for (const observer of this.observersOf(topic.name)) {
      if (change === "leader") observer.onLeader(partition);
      else observer.onResigned(partition);
    }
  }

  /** Called when a replica has moved to another log directory of this broker. */
  onReplicaMoved(partition: Partition): void {
    const image = this.image?.topics.byId.get(partition.topicId)?.partitions[partition.index];
    if (image === undefined) return;
    this.replication.onPartition(partition, image.directories[image.replicas.indexOf(this.nodeId)]);
    this.onApplied(partition);
  }

  private addPartition(topic: TopicImage, index: number, directoryId: Uuid | undefined): Partition {
    const isNew = !this.isLoadingImage;
    const log = this.openLog(topic, index, directoryId, isNew);
    const partition = new Partition(this, topic.name, topic.id, index, log instanceof DiskError ? null : log);
    if (log instanceof DiskError) {
      const fields = { topic: topic.name, partition: index, code: log.code };
      this.parts.logger.error(fields, `the log cannot be opened: ${log.message}`);
    }
    if (log instanceof DiskError && !this.isOffline(log)) {
      this.blocked.set(partition, { error: log, isNew });
      this.retryTimer ??= this.parts.timers.after(logRetryMs, this.retryBlocked);
    }
    let partitions = this.byTopicId.get(topic.id);
    if (partitions === undefined) {
      partitions = [];
      this.byTopicId.set(topic.id, partitions);
      this.byTopic.set(topic.name, partitions);
    }
    partitions[index] = partition;
    return partition;
  }

  /** Opens the log in the directory that the metadata names, if this broker has that directory. Otherwise `LogManager` chooses one. */
  private openLog(
    topic: TopicImage,
    index: number,
    directoryId: Uuid | undefined,
    isNew: boolean,
  ): PartitionLog | DiskError {
    const topicPartition = { topic: topic.name, partition: partitionIndexOf(index) };
    const directory = directoryId === undefined ? null : this.replication.directoryOf(directoryId);
    const isOnlyReplica = topic.partitions[index]?.replicas.length === 1;
    const options = { topicId: topic.id, isNew, isOnlyReplica, ...(directory === null ? {} : { directory }) };
    this.removals.finish(topicPartition);
    try {
      return this.parts.logManager.getOrCreate(topicPartition, options);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return error;
    }
  }

  /** Whether the error stems from an offline log directory, which stays offline until the broker restarts. */
  private isOffline(error: DiskError): boolean {
    return this.parts.logManager.directories.some(({ isOffline, path }) => isOffline && path === error.path);
  }

  /** Why the partition has no log although its disk works; otherwise null. */
  folderProblemOf(partition: Partition): string | null {
    const error = this.blocked.get(partition)?.error;
    return error instanceof FolderTaken ? error.reason : null;
  }

  private readonly retryBlocked = (): void => {
    for (const [partition, { isNew }] of [...this.blocked]) {
      const { index, topicId } = partition;
      const topic = this.image?.topics.byId.get(topicId);
      const image = topic?.partitions[index];
      if (topic === undefined || !image?.replicas.includes(this.nodeId)) continue;
      const directoryId = image.directories[image.replicas.indexOf(this.nodeId)];
      if (this.openLog(topic, index, directoryId, isNew) instanceof DiskError) continue;
      // A partition takes on its role when it is added, so it is added again with its log.
      this.removePartition(partition, false);
      this.applyPartition(topic, index);
    }
    this.retryTimer = this.blocked.size === 0 ? null : this.parts.timers.after(logRetryMs, this.retryBlocked);
  };

  private removeTopic(name: string, id: Uuid): void {
    for (const partition of this.byTopicId.get(id) ?? [])
      if (partition !== undefined) this.removePartition(partition, true);
    this.byTopicId.delete(id);
    if (this.byTopic.get(name)?.every((partition) => partition === undefined) ?? false) {
      this.byTopic.delete(name);
      this.traffic.delete(name);
    }
  }

  private removePartition(partition: Partition, deleteLog: boolean): void {
    const wasLeader = partition.isLeader;
    const partitions = this.byTopicId.get(partition.topicId);
    if (partitions !== undefined) partitions[partition.index] = undefined;
    this.blocked.delete(partition);
    partition.retire();
    this.replication.onRemoved(partition);
    if (wasLeader) for (const observer of this.observersOf(partition.topic)) observer.onResigned(partition);
    if (!deleteLog || partition.log === null) return;
    partition.log = null;
    this.remote?.onLeadership(partition);
    this.removals.add({ topic: partition.topic, partition: partitionIndexOf(partition.index) });
  }

  /** Call this before the logs are closed: writes all that was appended, and answers all waiting requests. */
  async close(): Promise<void> {
    this.isClosed = true;
    this.retryTimer?.cancel();
    this.removals.finishAll();
    await this.writeTurn.drain();
    for (const partition of this.all()) {
      const wasLeader = partition.isLeader;
      partition.retire();
      if (wasLeader) for (const observer of this.observersOf(partition.topic)) observer.onResigned(partition);
    }
  }
}
