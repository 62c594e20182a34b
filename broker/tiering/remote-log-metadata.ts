// Keeps track of which segments remote storage has. The topic `__remote_log_metadata` stores this (KIP-405), and this class creates the topic when it is first
// needed. Each change is sent as a record to the leader of one of the topic's partitions. It takes effect here only when the record is read back. Never decides
// which segments to copy or delete.
import { withMissingReplicas } from "@blumfeld/core/balance";
import { type Clock, type Logger, type Timers, timedOut, type Uuid, within } from "@blumfeld/core/base";
import type { MetadataImage } from "@blumfeld/core/controller";
import { type LogRecord, RecordBatchBuilder } from "@blumfeld/core/model";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import {
  ApiKey,
  decodeRemoteLogRecord,
  ErrorCode,
  encodeRemoteLogRecord,
  errorOf,
  type RemoteLogRecordInit,
} from "@blumfeld/core/protocol";
import {
  metadataPartitionOf,
  RemoteLogStore,
  type RemotePartition,
  RemoteSegments,
  remoteLogMetadataTopic,
} from "@blumfeld/core/tiering";
import type { ControllerChannel } from "../base/interfaces.ts";
import { ownOrigin } from "../controller/requests/controller-requests.ts";
import type { PeerAddress, Peers } from "../peers/peers.ts";
import { MetadataFeed, remoteMetadataLane } from "./metadata-feed.ts";

/** How long it may take until a record is committed and read back. */
export const publishMsMax = 30_000;
const topicMsMax = 30_000;
const replicationFactorDefault = 3;
const noSegments = new RemoteSegments();

export interface RemoteLogMetadataParts {
  readonly image: () => MetadataImage;
  readonly settings: BrokerSettings;
  readonly peers: Peers;
  readonly addressOf: (brokerId: number) => PeerAddress | null;
  readonly channel: ControllerChannel;
  /** Called when the metadata of this partition's remote segments has changed. */
  readonly onChange: (of: RemotePartition) => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class RemoteLogMetadata {
  readonly store = new RemoteLogStore();
  private readonly parts: RemoteLogMetadataParts;
  private readonly feed: MetadataFeed;
  private isMakingTopic = false;

  constructor(parts: RemoteLogMetadataParts) {
    this.parts = parts;
    this.feed = new MetadataFeed({
      ...parts,
      topic: remoteLogMetadataTopic,
      onRecord: (partition, record) => this.replay(partition, record),
    });
  }

  get partitionCount(): number {
    return this.parts.image().topics.get(remoteLogMetadataTopic)?.partitions.length ?? 0;
  }

  /** The remote segments of a partition. Null while their metadata is not read completely; the first call starts to read it. */
  segmentsOf(topicId: Uuid, partition: number): RemoteSegments | null {
    if (this.partitionCount === 0) {
      void this.makeTopic();
      return null;
    }
    const metadataPartition = metadataPartitionOf(topicId, partition, this.partitionCount);
    this.feed.follow(metadataPartition);
    if (!this.feed.isCaughtUp(metadataPartition)) return null;
    return this.store.log(topicId, partition)?.segments ?? noSegments;
  }

  /**
   * Starts to read all records of one partition of `__remote_log_metadata`. The leader of that partition needs them to delete the remote segments of deleted
   * topics.
   */
  followAll(metadataPartition: number): void {
    this.feed.follow(metadataPartition);
  }

  isCaughtUp(metadataPartition: number): boolean {
    return this.feed.isCaughtUp(metadataPartition);
  }

  /** Starts to read partitions of `__remote_log_metadata` from their new leaders, if leaders have changed. */
  look(): void {
    this.feed.start();
    void this.addMissingReplicas();
  }

  /** Resolves once the record is committed and applied on this broker. Rejects if that is uncertain: the record may still have been written. */
  async publish(of: RemotePartition, record: RemoteLogRecordInit): Promise<void> {
    const { addressOf, clock, image, peers } = this.parts;
    const index = metadataPartitionOf(of.topicId, of.partition, Math.max(1, this.partitionCount));
    const topic = image().topics.get(remoteLogMetadataTopic);
    const address = addressOf(topic?.partitions[index]?.leader ?? -1);
    if (topic === undefined || address === null)
      throw new Error(`${remoteLogMetadataTopic}-${index} has no available leader`);
    this.feed.follow(index);
    const builder = new RecordBatchBuilder({ bytesInitial: 512 });
    builder.append(clock.wallMs(), null, encodeRemoteLogRecord(record));
    const records = builder.build();
    const answer = await peers.request(
      address,
      ApiKey.Produce,
      {
        transactionalId: null,
        acks: -1,
        timeoutMs: publishMsMax,
        topicData: [{ name: remoteLogMetadataTopic, topicId: topic.id, partitionData: [{ index, records }] }],
      },
      { timeoutMs: publishMsMax, lane: `${remoteMetadataLane}-records` },
    );
    const row = answer.responses[0]?.partitionResponses[0];
    const errorCode = row?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    if (row === undefined || errorCode !== ErrorCode.NONE)
      throw new Error(`${remoteLogMetadataTopic}-${index} did not accept a record: ${errorOf(errorCode).name}`);
    await this.orTimeout(this.feed.whenRead(index, Number(row.baseOffset)), `${remoteLogMetadataTopic}-${index}`);
  }

  close(): void {
    this.feed.close();
  }

  private replay(partition: number, { offset, value }: LogRecord): void {
    if (value === null) return;
    try {
      // Decoding copies strings and the store keeps no custom metadata, so nothing refers to the answer's buffer afterwards.
      const record = decodeRemoteLogRecord(value);
      this.store.replay(record, offset);
      const { value: reported } = record;
      if ("remoteLogSegmentId" in reported) {
        const { id, name, partition: index } = reported.remoteLogSegmentId.topicIdPartition;
        this.parts.onChange({ topic: name, topicId: id, partition: index });
      }
    } catch (error) {
      this.parts.logger.error({ partition, offset }, `a record of ${remoteLogMetadataTopic} is skipped: ${error}`);
    }
  }

  private async orTimeout(done: Promise<boolean>, what: string): Promise<void> {
    const isRead = await within(this.parts.timers, publishMsMax, done);
    if (isRead === timedOut) throw new Error(`${what} was not read in time`);
    if (!isRead) throw new Error(`this broker no longer reads ${what}`);
  }

  private topicSetting(name: string, fallback: number): number {
    const { settings } = this.parts;
    const prefix = settings.get("remote.log.metadata.manager.impl.prefix");
    return Number(settings.textOfUnknown(`${prefix}remote.log.metadata.topic.${name}`) ?? fallback);
  }

  /** Adds the replicas that the topic lacks if it was created before all brokers had come. */
  private async addMissingReplicas(): Promise<void> {
    const { channel, image, logger, settings } = this.parts;
    const existing = image().topics.get(remoteLogMetadataTopic)?.partitions ?? [];
    // One broker acts for all, and it does not replace a reassignment that is under way.
    if (existing[0]?.leader !== settings.get("node.id")) return;
    if (existing.some(({ addingReplicas }) => addingReplicas.length > 0)) return;
    const running = [...image().brokers.values()].filter(({ fenced }) => !fenced);
    const partitions = withMissingReplicas(
      existing.map(({ replicas }, partition) => ({ partition, replicas })),
      running.map(({ id, rack }) => ({ nodeId: id, rack })),
      this.topicSetting("replication.factor", replicationFactorDefault),
    ).map(({ partition, replicas }) => ({ partitionIndex: partition, replicas: [...replicas] }));
    if (partitions.length === 0) return;
    const topics = [{ name: remoteLogMetadataTopic, partitions }];
    try {
      const request = { topics, timeoutMs: topicMsMax, allowReplicationFactorChange: true };
      const answer = await channel.request(ApiKey.AlterPartitionReassignments, request, ownOrigin(topicMsMax));
      for (const { errorCode, errorMessage } of [answer, ...answer.responses.flatMap((topic) => topic.partitions)])
        if (errorCode !== ErrorCode.NONE) throw new Error(errorMessage ?? errorOf(errorCode).name);
    } catch (error) {
      logger.warn(
        { topic: remoteLogMetadataTopic },
        `missing replicas could not be added; the broker tries again: ${error}`,
      );
    }
  }

  /** Creates the topic with Kafka's settings and defaults, but with no more replicas than brokers. */
  private async makeTopic(): Promise<void> {
    if (this.isMakingTopic) return;
    this.isMakingTopic = true;
    const { channel, image, logger } = this.parts;
    const topic = {
      name: remoteLogMetadataTopic,
      numPartitions: this.topicSetting("num.partitions", 50),
      replicationFactor: this.topicSetting(
        "replication.factor",
        Math.min(replicationFactorDefault, Math.max(1, image().brokers.size)),
      ),
      assignments: [],
      configs: [
        { name: "cleanup.policy", value: "delete" },
        { name: "retention.ms", value: String(this.topicSetting("retention.ms", -1)) },
        { name: "remote.storage.enable", value: "false" },
      ],
    };
    try {
      const request = { topics: [topic], timeoutMs: topicMsMax, validateOnly: false };
      const answer = await channel.request(ApiKey.CreateTopics, request, ownOrigin(topicMsMax));
      for (const { errorCode, errorMessage } of answer.topics)
        if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS)
          logger.error({ topic: remoteLogMetadataTopic, errorCode }, `the topic could not be created: ${errorMessage}`);
    } catch (error) {
      logger.warn(
        { topic: remoteLogMetadataTopic },
        `the topic could not be created; the broker tries again: ${error}`,
      );
    } finally {
      this.isMakingTopic = false;
    }
  }
}
