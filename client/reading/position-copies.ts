// Keeps a copy of each position of a dead-letter topic's replays. A position is the offset of a group without members,
// which expires, while the letters may stay for much longer.
import type { Logger } from "@blumfeld/core/base";
import {
  continuationOf,
  continuedOffset,
  type OffsetCopy,
  OffsetCopyTopic,
  offsetsRetentionMs,
} from "@blumfeld/core/model";
import { systemClock } from "@blumfeld/host/process";
import { aclOperations } from "../admin/acls.ts";
import type { Admin } from "../admin/admin.ts";
import type { TopicDescription } from "../admin/topics.ts";
import { clientError } from "../base/errors.ts";
import type { ClientOptions } from "../connection/options.ts";
import { Consumer } from "../consumer/consumer.ts";
import { Producer } from "../producer/producer.ts";

export interface Position {
  readonly partition: number;
  readonly offset: number;
  readonly metadata: string | null;
}

interface PositionCopy extends OffsetCopy {
  readonly metadata: string | null;
}

/** A copy's key has the group where that of a worker's copy has the topic, because all groups share one topic of copies. */
const placeOf = (group: string, partition: number) => ({ topic: group, partition });

export class PositionCopies implements AsyncDisposable {
  readonly #admin: Admin;
  readonly #client: ClientOptions;
  readonly #letters: TopicDescription;
  readonly #topic: OffsetCopyTopic<PositionCopy>;
  readonly #signal: AbortSignal;
  #producer: Producer | null = null;
  #retentionMs: Promise<number | null> | undefined;

  /** `groupId` has the common position in the dead-letter topic `letters`. */
  constructor(admin: Admin, client: ClientOptions, letters: TopicDescription, groupId: string, signal?: AbortSignal) {
    this.#admin = admin;
    this.#client = client;
    this.#letters = letters;
    this.#signal = signal ?? new AbortController().signal;
    const usualGroup = `${letters.name}.replay`;
    // The console has a group for each choice of letters, and these must not each get a topic.
    const owner = groupId.startsWith(`${usualGroup}.`) ? usualGroup : groupId;
    this.#topic = new OffsetCopyTopic(owner, (problem, cause) =>
      clientError("CLIENT_INVALID_ARGUMENT", `${problem}: delete that topic`, cause),
    );
  }

  /** Reads the copies that were written so far, if there are any and this user may read them. */
  async read(): Promise<void> {
    const { authorizedOperations, error } = (await this.#admin.describeTopics([this.#topic.name]))[0]!;
    if (error?.retriable === true && error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
    if (error !== null || ((authorizedOperations ?? -1) & (1 << aclOperations.read)) === 0) return;
    await using ends = this.#newConsumer();
    await this.#topic.readToEnd({ admin: this.#admin, ends, newReader: () => this.#newConsumer() }, this.#signal);
  }

  /** Call this before `write`. Creates the topic, or warns that positions will expire. */
  async prepare(logger: Logger): Promise<void> {
    await using ends = this.#newConsumer();
    const clients = { admin: this.#admin, ends, newReader: () => this.#newConsumer() };
    const reason = await this.#topic.prepare(clients, this.#signal);
    if (reason === null)
      this.#producer = new Producer({ ...this.#client, durable: true, allowAutoTopicCreation: false });
    else
      logger.warn(
        { topic: this.#topic.name, reason },
        `the replay's position expires after offsets.retention.minutes, and a later replay then sends these letters again: let this user create, read and write the topic ${this.#topic.name}`,
      );
  }

  /** Returns the positions that the group lacks because they have expired. Those that a user has deleted stay away. */
  async expired(group: string, committed: readonly Position[]): Promise<Position[]> {
    const positions: Position[] = [];
    for (const { partition } of this.#letters.partitions) {
      const copy = this.#topic.get(placeOf(group, partition));
      if (copy === undefined || committed.some((each) => each.partition === partition)) continue;
      const offset = continuedOffset({ ...copy, partition }, this.#letters);
      this.#retentionMs ??= offsetsRetentionMs(this.#admin);
      const facts = { copy, groupOffset: null, nowMs: this.#wallMs(), retentionMs: await this.#retentionMs };
      if (offset !== null && continuationOf(facts) === "copy")
        positions.push({ partition, offset, metadata: offset === copy.offset ? copy.metadata : null });
    }
    return positions;
  }

  /** Call this after the group has got the position. */
  async write(group: string, { metadata, offset, partition }: Position): Promise<void> {
    const copy = { topicId: this.#letters.id, offset, metadata, committedMs: Math.round(this.#wallMs()) };
    await this.#producer?.send(this.#topic.recordOf(placeOf(group, partition), copy));
  }

  /** Whether the position has an equal copy. It has none if an earlier release or a user has set it. */
  has(group: string, { metadata, offset, partition }: Position): boolean {
    const copy = this.#topic.get(placeOf(group, partition));
    return copy?.offset === offset && (copy.metadata ?? "") === (metadata ?? "");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#producer?.close();
  }

  #newConsumer(): Consumer {
    return new Consumer({ ...this.#client, autoOffsetReset: "earliest", allowAutoTopicCreation: false });
  }

  #wallMs(): number {
    return (this.#client.ports?.clock ?? systemClock).wallMs();
  }
}
