// Keeps a copy of each committed offset in a compacted topic of the application, because the group's offsets expire and
// the state does not. With exactly-once the copies are part of the commit's transaction, so no crash leaves them behind.
import type {
  Admin,
  CommittedOffset,
  Consumer,
  CopiedPartition,
  ProducerRecord,
  TopicPartitionInput,
} from "@blumfeld/client";
import { type Clock, type Logger, mebibyte } from "@blumfeld/core/base";
import {
  compareLog,
  divergenceOf,
  isAnotherLog,
  type LogIdentity,
  mayHaveExpired,
  needsNewDate,
  type OffsetCopy,
  offsetCopiesTopic,
  offsetsRetentionMs,
} from "@blumfeld/core/model";
import { AclOperation } from "@blumfeld/core/security";
import { StreamsError } from "../errors.ts";
import type { StreamsOptions } from "../options.ts";
import { alert } from "./alerts.ts";
import { acceptDivergence } from "./diverged-input.ts";
import { placeOf } from "./restore.ts";

type RestoreOffsets = "always" | "expired" | "never";

export interface OffsetCopiesOptions {
  readonly applicationId: string;
  readonly lostInputHandler?: StreamsOptions["lostInputHandler"];
  /** Undefined: a deletion of the offsets counts, unless input would be added to the state twice. */
  readonly restores: RestoreOffsets | undefined;
  /** The changelog topics of the application's stores. */
  readonly changelogs: readonly string[];
  readonly replicationFactor: number | undefined;
  readonly topicSettings?: Readonly<Record<string, string>> | undefined;
  readonly admin: Admin;
  /** Looks up topics and their ends, records of open transactions included. */
  readonly ends: Consumer;
  /** Makes a consumer of committed records. */
  readonly newReader: () => Consumer;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface StoredCopy extends OffsetCopy {
  readonly committedMs: number;
  readonly metadata: CommittedOffset["metadata"];
  /** One of the changelogs. If it was created again, the application was reset, and the copy's state is gone. */
  readonly state: { readonly topic: string; readonly topicId: string } | null;
}

const readAndWrite = (1 << AclOperation.Read) | (1 << AclOperation.Write);
const smallSegments = { "segment.bytes": String(4 * mebibyte) };

export class OffsetCopies {
  readonly #options: OffsetCopiesOptions;
  readonly #topic: string;
  readonly #copies = new Map<string, StoredCopy>();
  /** The inputs and the changelogs as they were when a task was last opened. */
  readonly #logs = new Map<string, LogIdentity>();
  /** For each input partition, the id of the topic that its task is reading. */
  readonly #readIds = new Map<string, string>();
  #readOffset = 0;
  /** Whether copies are kept. Null until the first task is opened. */
  #isKept: boolean | null;

  constructor(options: OffsetCopiesOptions) {
    this.#options = options;
    this.#topic = offsetCopiesTopic(options.applicationId);
    this.#isKept = options.restores === "never" ? false : null;
  }

  /** Call this before a task begins to read these partitions. Reads the copies that were committed so far. */
  async open(inputs: readonly TopicPartitionInput[], signal: AbortSignal): Promise<void> {
    if (inputs.length === 0) return;
    this.#isKept ??= await this.#prepareTopic(signal);
    if (!this.#isKept) return;
    const { admin, changelogs } = this.#options;
    const names = [...inputs.map(({ topic }) => topic), ...changelogs];
    for (const { ancestors, id, name } of await admin.describeTopics(names, { signal }))
      this.#logs.set(name, { id, ancestors });
    for (const input of inputs) this.#readIds.set(placeOf(input), this.#logOf(input.topic).id);
    await this.#readToEnd(signal);
  }

  /** For the consumer's option `onCopy`. */
  onCopy(copied: CopiedPartition): void {
    this.#readIds.set(placeOf(copied), copied.topicId);
  }

  /**
   * Returns where to continue at the first start after a switch or a restore. The group's offset may then be older
   * than the state, which was committed together with the copy. Null: the group's offset counts.
   */
  async inherited(input: TopicPartitionInput, committed: CommittedOffset | null): Promise<CommittedOffset | null> {
    const copy = this.#copies.get(placeOf(input));
    if (copy === undefined || !this.#fits(input, copy)) return null;
    const { metadata, offset, topicId } = copy;
    const log = compareLog({ topicId, partition: input.partition }, this.#logOf(input.topic));
    if (log.kind !== "sameUpTo") return null;
    const divergence = divergenceOf({ topicId, partition: input.partition, offset }, this.#logOf(input.topic));
    if (divergence === null) return offset > (committed?.offset ?? -1) ? { ...input, offset, metadata } : null;
    await acceptDivergence(this.#options, { ...input, ...divergence });
    return { ...input, offset: divergence.nextOffset, metadata };
  }

  /**
   * Returns the offset at which to continue in a partition for which the group has none. Null: begin anew.
   * `beginsAtEnd`: whether that would be at the partition's end, so that no input is added to the state twice.
   */
  async restored(input: TopicPartitionInput, beginsAtEnd = false): Promise<CommittedOffset | null> {
    const { admin, changelogs, clock, logger, restores } = this.#options;
    const copy = this.#copies.get(placeOf(input));
    if (copy === undefined || !this.#fits(input, copy)) return null;
    const { metadata, offset } = copy;
    const fields = { ...alert, ...input, offset };
    const isDeleted = !mayHaveExpired(copy, clock.wallMs(), await offsetsRetentionMs(admin));
    const mayBeginAnew = restores === undefined ? changelogs.length === 0 || beginsAtEnd : restores === "expired";
    if (isDeleted && mayBeginAnew) {
      logger.warn(fields, "the group's offsets were deleted, so the tasks begin where their offset reset policy says");
      return null;
    }
    const cause = isDeleted ? "were deleted, but the state already has that input" : "have expired or were deleted";
    logger.warn(
      fields,
      `the group's offsets ${cause}, so the tasks continue at the copies in ${this.#topic}; to begin again, use blum streams reset, or set the group's offsets`,
    );
    return { ...input, offset, metadata };
  }

  /** Whether an unchanged offset has to be committed again, because its copy is missing, different or old. */
  isDue(committed: CommittedOffset): boolean {
    if (!this.#isKept) return false;
    const copy = this.#copies.get(placeOf(committed));
    if (copy?.offset !== committed.offset || copy.topicId !== this.#readIdOf(committed) || !this.#isOfState(copy))
      return true;
    return needsNewDate(copy, this.#options.clock.wallMs());
  }

  /** The records to write in the commit of these offsets. */
  recordsOf(offsets: readonly CommittedOffset[]): ProducerRecord[] {
    if (!this.#isKept) return [];
    return offsets.map((offset) => ({
      topic: this.#topic,
      partition: 0,
      key: placeOf(offset),
      value: JSON.stringify(this.#copyOf(offset)),
    }));
  }

  onCommitted(offsets: readonly CommittedOffset[]): void {
    if (this.#isKept) for (const offset of offsets) this.#copies.set(placeOf(offset), this.#copyOf(offset));
  }

  #copyOf(committed: CommittedOffset): StoredCopy {
    const { metadata, offset } = committed;
    const [changelog] = this.#options.changelogs;
    const state = changelog === undefined ? null : { topic: changelog, topicId: this.#logOf(changelog).id };
    const committedMs = Math.round(this.#options.clock.wallMs());
    return { topicId: this.#readIdOf(committed), offset, metadata, committedMs, state };
  }

  #logOf(topic: string): LogIdentity {
    return this.#logs.get(topic) ?? { id: "" };
  }

  #readIdOf(input: TopicPartitionInput): string {
    return this.#readIds.get(placeOf(input)) ?? this.#logOf(input.topic).id;
  }

  #isOfState({ state }: StoredCopy): boolean {
    return state === null || !isAnotherLog(state.topicId, this.#logOf(state.topic));
  }

  /** Whether the copy belongs to the present input topic and to the present state. */
  #fits({ topic }: TopicPartitionInput, copy: StoredCopy): boolean {
    return this.#isOfState(copy) && !isAnotherLog(copy.topicId, this.#logOf(topic));
  }

  /** Creates the topic if it is missing. Resolves with false if the cluster does not let the application use it. */
  async #prepareTopic(signal: AbortSignal): Promise<boolean> {
    const { admin, replicationFactor, topicSettings } = this.#options;
    const name = this.#topic;
    const describe = async () => (await admin.describeTopics([name], { signal }))[0]!;
    const createWith = async (defaults: Readonly<Record<string, string>>) => {
      const configs = { ...defaults, ...topicSettings, "cleanup.policy": "compact" };
      return (await admin.createTopics([{ name, partitions: 1, replicationFactor, configs }], { signal }))[0]!.error;
    };
    let described = await describe();
    if (described.error?.code === "UNKNOWN_TOPIC_OR_PARTITION") {
      let error = await createWith(smallSegments);
      // Hosted clusters may demand larger segments, or refuse the setting.
      if (error?.code === "POLICY_VIOLATION" || error?.code === "INVALID_CONFIG") error = await createWith({});
      if (error?.retriable) throw error;
      if (error !== null && error.code !== "TOPIC_ALREADY_EXISTS") return this.#doWithout(error.message);
      // This waits until the brokers know the new topic.
      await this.#options.ends.endOffsets([{ topic: name, partition: 0 }], { signal });
      described = await describe();
    }
    const { authorizedOperations: allowed, error } = described;
    if (error?.retriable) throw error;
    if (error !== null) return this.#doWithout(error.message);
    const isAllowed = allowed === null || (allowed & readAndWrite) === readAndWrite;
    return isAllowed || this.#doWithout("a permission is missing");
  }

  #doWithout(reason: string): false {
    this.#options.logger.warn(
      { ...alert, topic: this.#topic, reason },
      "the offsets have no copy, so input is processed again after a rest of more than offsets.retention.minutes: " +
        `let the application create, read and write the topic ${this.#topic}, or set restoreOffsets to "never"`,
    );
    return false;
  }

  async #readToEnd(signal: AbortSignal): Promise<void> {
    const { ends, newReader } = this.#options;
    const place = { topic: this.#topic, partition: 0 };
    const until = await ends.endOffsets([place], { signal });
    const end = until[0]!.offset;
    if (end <= this.#readOffset) return;
    // Bundlers may leave `await using` in an application as it is, and Node 20 cannot parse it.
    const reader = newReader();
    try {
      reader.assign([{ ...place, startAt: this.#readOffset }]);
      for await (const batch of reader.batches({ until, signal })) {
        // Another call may be ahead, and its newer copies must stay.
        if (batch.nextOffset <= this.#readOffset) continue;
        for (const message of batch) this.#apply(message.keyText() ?? "", message.valueText());
        this.#readOffset = batch.nextOffset;
      }
    } finally {
      await reader.close();
    }
    this.#readOffset = Math.max(this.#readOffset, end);
  }

  #apply(place: string, value: string | null): void {
    if (value === null) return void this.#copies.delete(place);
    try {
      const copy = JSON.parse(value) as StoredCopy;
      if (!Number.isSafeInteger(copy.offset)) throw new TypeError("the offset is not an integer");
      this.#copies.set(place, copy);
    } catch (cause) {
      const problem = `the record with the key "${place}" in ${this.#topic} is not a valid copy of an offset`;
      throw new StreamsError(`${problem}: delete that topic, or set restoreOffsets to "never"`, { cause });
    }
  }
}
