// Reads partitions of `__remote_log_metadata` from their leaders, from the start, and passes each record to `onRecord`, in order. One request at a time to each
// broker. The local broker is asked through its listener like any other.
import { type Clock, type Logger, mebibyte, sleep, type Timers } from "@blumfeld/core/base";
import { readBatchRecords } from "@blumfeld/core/compression";
import type { MetadataImage } from "@blumfeld/core/controller";
import { iterateBatches, type LogRecord } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, type FetchResponsePartitionData } from "@blumfeld/core/protocol";
import { soundRecords } from "../base/sound-records.ts";
import type { PeerAddress, Peers } from "../peers/peers.ts";

const feedWaitMsMax = 500;
const feedRetryMs = 250;
/**
 * The most bytes that a Fetch response may have when this broker reads the metadata of remote segments, for one partition and in total. A batch of that
 * metadata has only a few hundred bytes.
 */
const feedBytesMax = mebibyte;
const requestMsMax = 10_000;
const decompressedBytesMax = 16 * mebibyte;
const latest = -1n;
const earliest = -2n;
export const remoteMetadataLane = "remote-log-metadata";

export interface FeedParts {
  readonly topic: string;
  readonly image: () => MetadataImage;
  readonly peers: Peers;
  readonly addressOf: (brokerId: number) => PeerAddress | null;
  readonly onRecord: (partition: number, record: LogRecord) => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

interface Followed {
  readonly partition: number;
  nextOffset: number;
  /**
   * The partition's end offset when this broker began to read it; null until the leader has answered. Once the broker has read up to this offset, it knows all
   * metadata that was committed before. The high watermark in a fetch response cannot be used instead, because a new leader may first report one that is too
   * low. The broker would then stop too early, and believe that a log has no remote segments although it has some.
   */
  firstEndOffset: number | null;
  /** The offset of the last damage that was logged. */
  damagedOffset?: number;
  waiting: { readonly offset: number; readonly done: (isRead: boolean) => void }[];
}

export class MetadataFeed {
  private readonly parts: FeedParts;
  private readonly followed = new Map<number, Followed>();
  /** The brokers to which this object has sent a request that is not answered yet. Each broker gets only one request at a time. */
  private readonly asked = new Set<number>();
  private isClosed = false;

  constructor(parts: FeedParts) {
    this.parts = parts;
  }

  /** Starts to read this partition of `__remote_log_metadata`, unless this object reads it already. */
  follow(partition: number): void {
    if (this.followed.has(partition)) return;
    this.followed.set(partition, { partition, nextOffset: 0, firstEndOffset: null, waiting: [] });
    this.start();
  }

  /** Whether this broker has read everything that was committed in the metadata partition when it began to read it. */
  isCaughtUp(partition: number): boolean {
    const followed = this.followed.get(partition);
    return followed != null && followed.firstEndOffset !== null && followed.nextOffset >= followed.firstEndOffset;
  }

  /** Resolves with true once the record at `offset` was passed to `onRecord`; with false if that will not happen any more. */
  whenRead(partition: number, offset: number): Promise<boolean> {
    const followed = this.followed.get(partition);
    if (followed === undefined || this.isClosed) return Promise.resolve(false);
    if (followed.nextOffset > offset) return Promise.resolve(true);
    return new Promise((done) => followed.waiting.push({ offset, done }));
  }

  /** Looks up which brokers lead the partitions of `__remote_log_metadata`, and starts to read from them. */
  start(): void {
    if (this.isClosed) return;
    for (const { partition } of this.followed.values()) {
      const leader = this.leaderOf(partition);
      if (leader < 0 || this.asked.has(leader)) continue;
      this.asked.add(leader);
      void this.run(leader).finally(() => this.asked.delete(leader));
    }
  }

  close(): void {
    this.isClosed = true;
    for (const { waiting } of this.followed.values()) for (const { done } of waiting.splice(0)) done(false);
  }

  private leaderOf(partition: number): number {
    return this.parts.image().topics.partition(this.parts.topic, partition)?.leader ?? -1;
  }

  private async run(leader: number): Promise<void> {
    // Waits for the next round of the event loop, so that the first request includes all partitions for which `follow` is called in this round.
    await sleep(this.parts.timers, 0);
    while (!this.isClosed) {
      const mine = [...this.followed.values()].filter(({ partition }) => this.leaderOf(partition) === leader);
      const address = this.parts.addressOf(leader);
      if (mine.length === 0 || address === null) return;
      if (!(await this.ask(address, mine))) await sleep(this.parts.timers, feedRetryMs);
      this.start();
    }
  }

  /** Fetches metadata from one broker. Returns false if there was no response, or an error. */
  private async ask(address: PeerAddress, mine: readonly Followed[]): Promise<boolean> {
    const { image, peers, topic } = this.parts;
    const topicId = image().topics.get(topic)?.id;
    if (topicId === undefined) return false;
    try {
      const isEndKnown = await this.findEnds(address, mine);
      const answer = await peers.request(
        address,
        ApiKey.Fetch,
        {
          maxWaitMs: feedWaitMsMax,
          minBytes: 1,
          maxBytes: feedBytesMax,
          sessionEpoch: -1,
          topics: [{ topic, topicId, partitions: mine.map(spanOf) }],
        },
        { timeoutMs: requestMsMax, lane: remoteMetadataLane },
      );
      const fetched = answer.responses[0]?.partitions ?? [];
      const first = fetched.find(({ records }) => records?.length);
      const errors = fetched.map((one) => this.take(one, one === first));
      for (const [index, { partitionIndex: partition }] of fetched.entries()) {
        if (errors[index] !== ErrorCode.CORRUPT_MESSAGE) continue;
        const suspect = { topic, partition, offset: this.followed.get(partition)!.damagedOffset! };
        const options = { timeoutMs: requestMsMax, lane: remoteMetadataLane };
        await peers.request(address, ApiKey.DescribeLogDirs, { topics: [], suspect }, options);
      }
      if (errors.includes(ErrorCode.OFFSET_OUT_OF_RANGE)) await this.beginAtStart(address, mine);
      return isEndKnown && errors.length > 0 && errors.every((errorCode) => errorCode === ErrorCode.NONE);
    } catch (error) {
      if (!this.isClosed)
        this.parts.logger.debug({ leader: address.id }, `the remote log metadata is requested again: ${error}`);
      return false;
    }
  }

  /**
   * Passes the records of one partition to `onRecord`. They are views of the received bytes, so all are handled in this round of the event loop. Returns the
   * error code in the response, or CORRUPT_MESSAGE. `isFirst`: the response had room for a whole batch.
   */
  private take(fetched: FetchResponsePartitionData, isFirst: boolean): number {
    const { errorCode, highWatermark, partitionIndex, records } = fetched;
    const followed = this.followed.get(partitionIndex);
    if (followed === undefined) return errorCode;
    if (errorCode === ErrorCode.CORRUPT_MESSAGE) return this.stopAt(followed, followed.nextOffset, "damaged");
    if (errorCode !== ErrorCode.NONE) return errorCode;
    const sound = soundRecords(records ?? Buffer.alloc(0), followed.nextOffset, Number(highWatermark));
    if (sound.isDamaged || (isFirst && sound.records.length === 0))
      return this.stopAt(followed, sound.nextOffset, "damaged");
    for (const batch of iterateBatches(sound.records)) {
      const found = batch.isControl ? [] : readBatchRecords(batch, { outputBytesMax: decompressedBytesMax });
      if (!Array.isArray(found)) return this.stopAt(followed, batch.baseOffset, found.code);
      for (const record of found) if (record.offset >= followed.nextOffset) this.parts.onRecord(partitionIndex, record);
      followed.nextOffset = Math.max(followed.nextOffset, batch.nextOffset);
    }
    const { nextOffset } = followed;
    const done = followed.waiting.filter(({ offset }) => offset < nextOffset);
    followed.waiting = followed.waiting.filter(({ offset }) => offset >= nextOffset);
    for (const one of done) one.done(true);
    return errorCode;
  }

  /** Without a record, a copied segment would count as an interrupted copy, and be deleted. So none is skipped. */
  private stopAt(followed: Followed, offset: number, reason: string): number {
    if (followed.damagedOffset !== offset)
      this.parts.logger.error(
        { partition: followed.partition, offset, reason },
        "remote log metadata cannot be read, so tiered storage waits for its repair; `blum cluster scrub` shows the damage",
      );
    followed.damagedOffset = offset;
    return ErrorCode.CORRUPT_MESSAGE;
  }

  /**
   * Asks a leader for the end offsets that are not known yet. Returns false if some are still unknown afterwards, for example because the leader does not know
   * them yet either (KIP-207): it must then be asked again.
   */
  private async findEnds(address: PeerAddress, mine: readonly Followed[]): Promise<boolean> {
    const unknown = mine.filter(({ firstEndOffset }) => firstEndOffset === null);
    if (unknown.length === 0) return true;
    for (const [followed, offset] of await this.list(address, unknown, latest)) followed.firstEndOffset = offset;
    return unknown.every(({ firstEndOffset }) => firstEndOffset !== null);
  }

  /** Continues at the log start offset of these partitions, because retention has deleted older records of the metadata topic. */
  private async beginAtStart(address: PeerAddress, mine: readonly Followed[]): Promise<void> {
    for (const [followed, offset] of await this.list(address, mine, earliest))
      followed.nextOffset = Math.max(followed.nextOffset, offset);
  }

  private async list(
    address: PeerAddress,
    asked: readonly Followed[],
    timestamp: bigint,
  ): Promise<[followed: Followed, offset: number][]> {
    const partitions = asked.map(({ partition }) => ({ partitionIndex: partition, timestamp }));
    const request = { replicaId: -1, topics: [{ name: this.parts.topic, partitions }] };
    const options = { timeoutMs: requestMsMax, lane: remoteMetadataLane };
    const answer = await this.parts.peers.request(address, ApiKey.ListOffsets, request, options);
    const found: [Followed, number][] = [];
    for (const { errorCode, offset, partitionIndex } of answer.topics[0]?.partitions ?? []) {
      const followed = this.followed.get(partitionIndex);
      if (followed !== undefined && errorCode === ErrorCode.NONE) found.push([followed, Number(offset)]);
    }
    return found;
  }
}

function spanOf({ nextOffset, partition }: Followed) {
  return { partition, fetchOffset: nextOffset, partitionMaxBytes: feedBytesMax };
}
