// A consumer instance of the v2 API: a consumer that lives between requests. Requests to one instance run one after another. Otherwise, two reads at the same
// time would divide the records between them.

import type { CommittedOffset, RebalanceListener, TopicPartitionInput } from "@blumfeld/client";
import {
  type Clock,
  housekeepingMs,
  type Logger,
  OneAtATime,
  type TimerHandle,
  type Timers,
  within,
} from "@blumfeld/core/base";
import { javaPattern } from "@blumfeld/core/java";
import { HttpError, type User } from "@blumfeld/service";
import { refusal, restCodes } from "../base/errors.ts";
import { restLimits } from "../base/limits.ts";
import type { DataFormat } from "../base/media-types.ts";
import type { OpenConsumer } from "../clients/consumers.ts";
import { RecordFeed } from "./record-feed.ts";

export interface InstanceParts {
  readonly group: string;
  readonly name: string;
  readonly format: DataFormat;
  readonly user: User;
  readonly isAutoCommitted: boolean;
  /**
   * What the instance's creator has asked for. `timeoutMs`: how long a read waits. `bytesMin`: for how many bytes it waits. Null: the proxy's settings decide.
   */
  readonly timeoutMs: number | null;
  readonly bytesMin: number | null;
  readonly open: (user: User) => Promise<OpenConsumer>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** How long after a read the offsets of its records are committed, if the instance commits automatically. */
const autoCommitMs = 5_000;
/** After so long without a request, an instance drops the records that it has fetched ahead. */
const idleMs = 10_000;
/** How long a rebalance waits for the answer of a read. A client that reads slowly must not hold up its group. */
const revokeWaitMsMax = 2_000;
/** The shortest time between two searches for topics that match a pattern. */
const patternMs = 30_000;

type Subscription = { readonly topics: readonly string[] } | { readonly pattern: (topic: string) => boolean };

export class ConsumerInstance {
  readonly parts: InstanceParts;
  /** The user of this instance, with the login of the latest request. An earlier login may have expired. */
  user: User;
  usedMs: number;
  #opened: OpenConsumer | null = null;
  #feed: RecordFeed | null = null;
  #subscription: Subscription | null = null;
  #matched: readonly string[] = [];
  #matchedMs = 0;
  #isAssigned = false;
  readonly #requests = new OneAtATime();
  #waitingCount = 0;
  #commitTimer: TimerHandle | null = null;
  #idleTimer: TimerHandle | null = null;
  #isClosed = false;

  constructor(parts: InstanceParts) {
    this.parts = parts;
    this.user = parts.user;
    this.usedMs = parts.clock.monotonicMs();
  }

  get isBusy(): boolean {
    return this.#waitingCount > 0;
  }

  /** Waits until all earlier requests to this instance have ended. The next request has to wait until the caller calls the returned function. */
  async turn(): Promise<() => void> {
    if (this.#waitingCount >= restLimits.instanceRequestsMax)
      throw new HttpError(429, `${restLimits.instanceRequestsMax} requests wait for this consumer instance already`);
    this.#waitingCount++;
    this.#idleTimer?.cancel();
    const release = await new Promise<() => void>((begin) => {
      void this.#requests.run(() => new Promise<void>((ended) => begin(ended)));
    });
    const end = (): void => {
      this.#waitingCount--;
      this.usedMs = this.parts.clock.monotonicMs();
      if (this.#waitingCount === 0) this.#rest();
      release();
    };
    if (!this.#isClosed) return end;
    end();
    throw notFound();
  }

  /** Runs `work` when all earlier requests to this instance have ended. */
  async run<Result>(work: (feed: RecordFeed) => Promise<Result> | Result): Promise<Result> {
    const end = await this.turn();
    try {
      return await work(await this.feed());
    } finally {
      end();
    }
  }

  /** Prepares the consumer for a read. Throws an HttpError 409 if the instance has neither a subscription nor assigned partitions. */
  async beginRead(): Promise<RecordFeed> {
    if (this.#subscription === null && !this.#isAssigned)
      throw refusal(restCodes.illegalState, "Consumer is not subscribed to any topics or assigned any partitions");
    await this.follow();
    const feed = await this.feed();
    feed.consumer.resume(feed.consumer.paused());
    return feed;
  }

  /** Returns the reader of the instance's records. The first call opens the consumer. */
  async feed(): Promise<RecordFeed> {
    if (this.#feed === null) {
      this.#opened = await this.parts.open(this.user);
      this.#feed = new RecordFeed(this.#opened.consumer);
    }
    return this.#feed;
  }

  subscribe(topics: readonly string[] | null, pattern: string | null): Promise<void> {
    return this.run(async (feed) => {
      const isOther = this.#subscription !== null && "pattern" in this.#subscription !== (pattern !== null);
      if (this.#isAssigned || isOther)
        throw refusal(restCodes.illegalState, "Subscription to topics, partitions and pattern are mutually exclusive");
      if (pattern !== null) {
        this.#subscription = { pattern: topicMatcher(pattern) };
        this.#matchedMs = Number.NEGATIVE_INFINITY;
        await this.follow();
      } else {
        this.#subscription = { topics: topics! };
        feed.subscribe(topics!, this.#listener(feed));
      }
    });
  }

  /** Looks for new topics that match the subscription's pattern, unless the last search was less than `patternMs` ago. */
  async follow(): Promise<void> {
    const subscription = this.#subscription;
    const nowMs = this.parts.clock.monotonicMs();
    if (
      subscription === null ||
      !("pattern" in subscription) ||
      nowMs - this.#matchedMs < housekeepingMs(this.parts.timers, patternMs)
    )
      return;
    const listed = await (await this.user.admin()).listTopics();
    const topics = listed.flatMap(({ isInternal, name }) => (!isInternal && subscription.pattern(name) ? [name] : []));
    this.#matchedMs = nowMs;
    if (topics.join() === this.#matched.join()) return;
    this.#matched = topics;
    const feed = await this.feed();
    feed.subscribe(topics, this.#listener(feed));
  }

  /** The topics of which the instance may have fetched records. */
  assignedTopics(): readonly string[] {
    return this.#feed?.consumer.assignment().map(({ topic }) => topic) ?? [];
  }

  subscribedTopics(): readonly string[] {
    if (this.#subscription === null) return [];
    return "topics" in this.#subscription ? this.#subscription.topics : this.#matched;
  }

  /** Ends the subscription or the assignment. The consumer leaves its group. */
  unsubscribe(): Promise<void> {
    return this.run(async (feed) => {
      await this.#commitOwn(feed);
      await this.#closeConsumer();
      this.#subscription = null;
      this.#matched = [];
      this.#isAssigned = false;
    });
  }

  assign(partitions: readonly TopicPartitionInput[]): Promise<void> {
    return this.run((feed) => {
      if (this.#subscription !== null)
        throw refusal(restCodes.illegalState, "Subscription to topics, partitions and pattern are mutually exclusive");
      this.#isAssigned = partitions.length > 0;
      feed.assign(partitions);
    });
  }

  /** Commits these offsets. Null: commits the offsets of everything that was read. */
  commit(offsets: readonly CommittedOffset[] | null): Promise<void> {
    return this.run(async (feed) => {
      const wanted = offsets ?? feed.positions();
      if (wanted.length > 0) await feed.consumer.commit(wanted);
    });
  }

  /** Makes the instance continue at these offsets. Throws an HttpError 409 if a partition is not assigned. */
  seek(places: readonly (TopicPartitionInput & { readonly offset: number })[]): Promise<void> {
    return this.run((feed) => {
      checkAssigned(feed, places);
      for (const { offset, partition, topic } of places) feed.seek({ topic, partition }, offset);
    });
  }

  /** Makes the instance continue at the beginning or the end of these partitions. */
  seekToEdge(partitions: readonly TopicPartitionInput[], edge: "beginning" | "end"): Promise<void> {
    return this.run((feed) => {
      checkAssigned(feed, partitions);
      feed.forget(partitions);
      if (edge === "beginning") feed.consumer.seekToBeginning(partitions);
      else feed.consumer.seekToEnd(partitions);
    });
  }

  /** Call this after a read. If the instance commits automatically, it then commits the returned records after a while. */
  wasRead(feed: RecordFeed): void {
    if (!this.parts.isAutoCommitted || this.#commitTimer !== null) return;
    this.#commitTimer = this.parts.timers.after(autoCommitMs, () => {
      this.#commitTimer = null;
      // Wait for a read that may be in progress: its records can be committed only when its whole response has gone out.
      void this.#requests.settled().then(() => this.#commitOwn(feed));
    });
  }

  /** Commits if the instance does so automatically, leaves the group and closes the consumer. Waits for requests that are in flight. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#requests.settled();
    this.#idleTimer?.cancel();
    if (this.#feed !== null) await this.#commitOwn(this.#feed);
    await this.#closeConsumer();
  }

  async #closeConsumer(): Promise<void> {
    this.#commitTimer?.cancel();
    this.#commitTimer = null;
    const opened = this.#opened;
    this.#opened = null;
    this.#feed = null;
    await opened?.close();
  }

  /** Commits the offsets of the records that were returned. Never rejects, because no request waits for this commit. */
  async #commitOwn(feed: RecordFeed): Promise<void> {
    const offsets = feed.positions();
    if (!this.parts.isAutoCommitted || offsets.length === 0 || feed !== this.#feed) return;
    try {
      await feed.consumer.commit(offsets);
    } catch (err) {
      this.parts.logger.warn({ err, group: this.parts.group }, "the offsets of a consumer instance were not committed");
    }
  }

  #rest(): void {
    this.#idleTimer?.cancel();
    this.#idleTimer = this.parts.timers.after(idleMs, () => {
      if (this.#waitingCount > 0 || this.#feed === null) return;
      this.#feed.consumer.pause();
      this.#feed.dropFetched();
    });
  }

  /**
   * Gives the answer of a read some time to go out, so that its records can be committed before their partitions move. If it takes longer, they are not
   * committed, and the next owner of the partitions reads them again.
   */
  async #finishRead(feed: RecordFeed): Promise<void> {
    await within(this.parts.timers, revokeWaitMsMax, feed.finishRead());
  }

  #listener(feed: RecordFeed): RebalanceListener {
    return {
      onRevoked: async (partitions) => {
        await this.#finishRead(feed);
        await this.#commitOwn(feed);
        feed.forget(partitions);
      },
      onLost: (partitions) => feed.forget(partitions),
    };
  }
}

export const notFound = (): HttpError => refusal(restCodes.notFound, "Consumer instance not found.");

function checkAssigned({ consumer }: RecordFeed, places: readonly TopicPartitionInput[]): void {
  const assigned = new Set(consumer.assignment().map(({ partition, topic }) => `${topic}-${partition}`));
  const missing = places.find(({ partition, topic }) => !assigned.has(`${topic}-${partition}`));
  if (missing !== undefined)
    throw refusal(restCodes.illegalState, `No current assignment for partition ${missing.topic}-${missing.partition}`);
}

/** Compiles the `topic_pattern` of a subscription. */
export function topicMatcher(source: string): (topic: string) => boolean {
  const pattern = refusingBadPattern(() => javaPattern(source, { isWhole: true, isForRemoteInput: true }));
  return (topic) => refusingBadPattern(() => pattern.test(topic));
}

/** Turns the error of a pattern that is invalid, or too slow on a topic's name, into the response. */
function refusingBadPattern<Result>(use: () => Result): Result {
  try {
    return use();
  } catch (error) {
    throw refusal(restCodes.kafkaRefuses, `topic_pattern cannot be used: ${(error as Error).message}`);
  }
}
