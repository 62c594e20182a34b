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
import type { Clock, Logger } from "@blumfeld/core/base";
import {
  compareLog,
  continuationOf,
  divergenceOf,
  isAnotherLog,
  type LogIdentity,
  needsNewDate,
  type OffsetCopy,
  OffsetCopyTopic,
  offsetsRetentionMs,
} from "@blumfeld/core/model";
import { StreamsError } from "../errors.ts";
import type { StreamsOptions } from "../options.ts";
import { alert } from "./alerts.ts";
import { acceptDivergence } from "./diverged-input.ts";
import type { ProcessingGuarantee } from "./options.ts";
import { placeOf } from "./restore.ts";

type RestoreOffsets = "always" | "expired" | "never";

export interface OffsetCopiesOptions {
  readonly applicationId: string;
  readonly lostInputHandler?: StreamsOptions["lostInputHandler"];
  /** Undefined: a deletion of the offsets counts, unless input would be added to an aggregate twice. */
  readonly restores: RestoreOffsets | undefined;
  /** The changelog topics of the application's stores. */
  readonly changelogs: readonly string[];
  /** Whether one of them has the results of `count` or `aggregate`. */
  readonly accumulates?: boolean;
  readonly replicationFactor: number | undefined;
  readonly topicSettings?: Readonly<Record<string, string>> | undefined;
  readonly admin: Admin;
  /** Looks up topics and their ends, records of open transactions included. */
  readonly ends: Consumer;
  /** Makes a consumer, by default of committed records. */
  readonly newReader: (isolationLevel?: "read_uncommitted") => Consumer;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface StoredCopy extends OffsetCopy {
  readonly committedMs: number;
  readonly metadata: CommittedOffset["metadata"];
  /** One of the changelogs. If it was created again, the application was reset, and the copy's state is gone. */
  readonly state: { readonly topic: string; readonly topicId: string } | null;
  /** Whether it was written in a transaction. An application that names no guarantee keeps that of its copies. */
  readonly isExactlyOnce?: true;
}

const newTopic = (applicationId: string): OffsetCopyTopic<StoredCopy> =>
  new OffsetCopyTopic(
    applicationId,
    (problem, cause) => new StreamsError(`${problem}: delete that topic, or set restoreOffsets to "never"`, { cause }),
  );

export class OffsetCopies {
  readonly #options: OffsetCopiesOptions;
  readonly #topic: OffsetCopyTopic<StoredCopy>;
  /** The inputs and the changelogs as they were when a task was last opened. */
  readonly #logs = new Map<string, LogIdentity>();
  /** For each input partition, the id of the topic that its task is reading. */
  readonly #readIds = new Map<string, string>();
  /** Whether copies are kept. Null until the first task is opened. */
  #isKept: boolean | null;

  constructor(options: OffsetCopiesOptions) {
    this.#options = options;
    this.#topic = newTopic(options.applicationId);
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
    await this.#topic.readToEnd(this.#options, signal);
  }

  /** The guarantee with which the copies were written. Null if there are none yet. */
  async storedGuarantee(signal: AbortSignal): Promise<ProcessingGuarantee | "unavailable" | null> {
    this.#isKept ??= await this.#prepareTopic(signal);
    if (!this.#isKept) return "unavailable";
    // A reader of committed records would wait for the open transaction of a killed instance.
    const newReader = () => this.#options.newReader("read_uncommitted");
    const topic = newTopic(this.#options.applicationId);
    await topic.readToEnd({ ...this.#options, newReader }, signal);
    if (topic.isEmpty) return null;
    return topic.all.some(({ isExactlyOnce }) => isExactlyOnce) ? "exactly_once_v2" : "at_least_once";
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
    const copy = this.#topic.get(input);
    if (copy === undefined || !this.#fits(input, copy)) return null;
    const { metadata, offset, topicId } = copy;
    const log = compareLog({ topicId, partition: input.partition }, this.#logOf(input.topic));
    if (log.kind !== "sameUpTo") return null;
    const divergence = divergenceOf({ topicId, partition: input.partition, offset }, this.#logOf(input.topic));
    if (divergence === null) return this.#overrides(copy, committed) ? { ...input, offset, metadata } : null;
    await acceptDivergence(this.#options, { ...input, ...divergence });
    return { ...input, offset: divergence.nextOffset, metadata };
  }

  /**
   * Returns the offset at which to continue in a partition for which the group has none. Null: begin anew.
   * `beginsAtEnd`: whether that would be at the partition's end, so that no input is added to the state twice.
   */
  async restored(input: TopicPartitionInput, beginsAtEnd = false): Promise<CommittedOffset | null> {
    const { accumulates = false, admin, changelogs, clock, logger, restores } = this.#options;
    const copy = this.#topic.get(input);
    if (copy === undefined || !this.#fits(input, copy)) return null;
    const { metadata, offset } = copy;
    const fields = { ...alert, ...input, offset };
    const retentionMs = await offsetsRetentionMs(admin);
    const isDeleted = continuationOf({ copy, groupOffset: null, nowMs: clock.wallMs(), retentionMs }) === "anew";
    const mayBeginAnew = restores === undefined ? !accumulates || beginsAtEnd : restores === "expired";
    if (isDeleted && mayBeginAnew) {
      const text = "the group's offsets were deleted, so the tasks begin where their offset reset policy says";
      const cost = `; the state already has that input, so sums count it twice. To begin without the state, use blum streams reset, or rebuild the query; to continue after a deletion, set restoreOffsets to "always"`;
      logger.warn(fields, changelogs.length === 0 || beginsAtEnd ? text : text + cost);
      return null;
    }
    const cause = isDeleted ? "were deleted, but the state already has that input" : "have expired or were deleted";
    logger.warn(
      fields,
      `the group's offsets ${cause}, so the tasks continue at the copies in ${this.#topic.name}; to begin again, use blum streams reset, or set the group's offsets`,
    );
    return { ...input, offset, metadata };
  }

  /** Whether an unchanged offset has to be committed again, because its copy is missing, different or old. */
  isDue(committed: CommittedOffset): boolean {
    if (!this.#isKept) return false;
    const copy = this.#topic.get(committed);
    if (copy?.offset !== committed.offset || copy.topicId !== this.#readIdOf(committed) || !this.#isOfState(copy))
      return true;
    return needsNewDate(copy, this.#options.clock.wallMs());
  }

  /** The records to write in the commit of these offsets. */
  recordsOf(offsets: readonly CommittedOffset[], mark?: Pick<StoredCopy, "isExactlyOnce">): ProducerRecord[] {
    if (!this.#isKept) return [];
    return offsets.map((offset) => this.#topic.recordOf(offset, { ...this.#copyOf(offset), ...mark }));
  }

  onCommitted(offsets: readonly CommittedOffset[]): void {
    if (this.#isKept) for (const offset of offsets) this.#topic.onWritten(offset, this.#copyOf(offset));
  }

  /** Whether an inherited copy counts instead of the group's offset. */
  #overrides(copy: StoredCopy, committed: CommittedOffset | null): boolean {
    if (committed === null) return true;
    if (copy.offset <= committed.offset) return false;
    const { changelogs, logger } = this.#options;
    // A task commits its times as metadata, and a tool that moves offsets does not.
    const isReset = Boolean(copy.metadata) && !committed.metadata;
    const isReplayed = isReset && changelogs.length === 0;
    logger.warn(
      { ...alert, ...committed, copiedOffset: copy.offset },
      isReplayed
        ? "the group's offsets were moved back after a switch or a restore, so input is processed again"
        : `the group's offsets are older than the results after a switch or a restore, so the tasks continue at the copies in ${this.#topic.name}; if you have moved them back on purpose, stop the application and do that again`,
    );
    return !isReplayed;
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
    const reason = await this.#topic.prepare(this.#options, signal);
    if (reason === null) return true;
    this.#options.logger.warn(
      { ...alert, topic: this.#topic.name, reason },
      "the offsets have no copy, so input is processed again after a rest of more than offsets.retention.minutes: " +
        `let the application create, read and write the topic ${this.#topic.name}, or set restoreOffsets to "never"`,
    );
    return false;
  }
}
