// Watches the topics of one run of a persistent query for what its Streams application cannot see: a topic that is gone
// or was created again, new partitions, and gaps in partitions for which its group has no offsets.

import type { Admin, PartitionOffset, PositionGap, TopicDescription, TopicPartitionInput } from "@blumfeld/client";
import { housekeepingMs, sleep, uuidZero } from "@blumfeld/core/base";
import { isAnotherLog, offsetCopiesTopic, topicPartitionKey } from "@blumfeld/core/model";
import { InputLedger, type NoticeStore } from "@blumfeld/service/notices";
import { refusal, SqlError } from "../../base/errors.ts";
import type { Context } from "../base/server-settings.ts";
import { hasCode } from "../users/user-cluster.ts";

const checkIntervalMs = 10_000;
/** At every so many checks, the query's committed offsets are stored, so that a later run can detect lost input. */
const checksPerMark = 6;
/** A query that stops waits at most this long for its group's last offsets. */
const lastCheckMsMax = 2000;

export interface InputWatchOptions {
  readonly context: Context;
  readonly store: NoticeStore;
  readonly folder: string;
  /** Acts as the query's owner. */
  readonly admin: () => Promise<Admin>;
  readonly groupId: string;
  readonly topics: readonly string[];
  /** Those of the topics in which the query relies on the partition of each key. */
  readonly keyedTopics?: readonly string[];
  /** Whether the query has internal topics, whose partitions must fit those of its sources. */
  readonly hasState?: boolean;
  readonly sinkTopic?: string | undefined;
  /** The command that rebuilds the query. Undefined: it cannot be rebuilt. */
  readonly repair?: string | undefined;
  /** Where the query has begun in the sources that it reads from their end, or where an imported one has. */
  readonly startOffsets: readonly PartitionOffset[] | undefined;
}

/** A topic of the query is not the one with which it has started. The query begins again at once. */
export class TopicsChanged extends Error {}

/** The setting with which a rebuilt query is right wherever its keys are. */
export const repartitionFlag = "--set blumfeld.ksql.repartition=true";

const nameOf = ({ partition, topic }: TopicPartitionInput): string => topicPartitionKey(topic, partition);

/** Returns a topic's id, or an empty string if the brokers have given it none. */
const idText = (id: string): string => (id === uuidZero ? "" : id);
/** Returns a string that changes when one of the topics is created again or gets more partitions. */
const fingerprintOf = (topics: readonly TopicDescription[]): string =>
  topics.map(({ id, partitions }) => `${id} ${partitions.length}`).join();

export class InputWatch {
  /** Whether `compare` has found that the sink's topic was created again since the previous run began. */
  isSinkRecreated = false;
  readonly #options: InputWatchOptions;
  readonly #ledger: InputLedger;
  /** The marks of the partitions in which the query had read something, and for which its group has no offset. */
  #lostOffsets: readonly PartitionOffset[] = [];
  #described: readonly TopicDescription[] = [];

  /** Sets up the ledger, which stores how far the query has read each partition, and raises a notice for lost input. */
  constructor(options: InputWatchOptions) {
    const { context, folder, repair, store } = options;
    this.#options = options;
    const nowMs = () => context.clock.monotonicMs();
    this.#ledger = new InputLedger(store.boardOf(folder), store.marksOf(folder), nowMs, undefined, {
      isPositionOld: true,
      rebuild: repair,
      continuation: "The query has stopped. To continue there, dismiss the notice, and PAUSE and RESUME the query.",
    });
  }

  /** For the application's `lostInputHandler`. */
  readonly onGap = async (gap: PositionGap): Promise<void> => {
    await this.#ledger.onGap(gap);
    this.#refuseIfAhead();
  };

  readonly partitionCountOf = (topic: string): number =>
    this.#described.find(({ name }) => name === topic)?.partitions.length ?? 1;

  /**
   * Where the query begins in a partition for which its group has no offset, and its application no copy: at the mark
   * of earlier runs, or else at the query's original start. In a topic that was created again, it is the beginning.
   */
  get startOffsets(): readonly PartitionOffset[] | undefined {
    const starts = this.#options.startOffsets?.map((start) => ({
      ...start,
      offset: this.#ledger.offsetOf(start) ?? start.offset,
    }));
    return this.#lostOffsets.length === 0 ? starts : [...this.#lostOffsets, ...(starts ?? [])];
  }

  /**
   * Runs before the query starts, and raises a notice (a stored warning) if it has lost input since its previous run.
   * The ledger finds that out: it remembers each partition's topic id and how far the query has read. Committed offsets
   * that belong to an earlier topic of the same name are deleted. Throws an SqlError if a topic is missing.
   */
  async compare(): Promise<void> {
    const { startOffsets = [], topics } = this.#options;
    const admin = await this.#options.admin();
    const described = await this.#describe();
    const sourcePartitions = described
      .filter(({ name }) => topics.includes(name))
      .flatMap(({ ancestors, id, name: topic, partitions }) => {
        const common = { topic, topicId: idText(id), ancestors, partitionCount: partitions.length };
        return partitions.map(({ partition }) => ({ ...common, partition }));
      });
    const firsts = await admin.listOffsets(
      sourcePartitions.map(({ partition, topic }) => ({ topic, partition, spec: "earliest" })),
    );
    const firstOffsets = new Map(firsts.map((first) => [nameOf(first), first.offset]));
    const committed = await this.#committedOffsets();
    // The query continues at its committed offsets. Without one, its original start offset counts, but only in a
    // partition for which the ledger remembers nothing.
    const neverStored = startOffsets.filter((start) => this.#ledger.offsetOf(start) === null);
    const queryOffsets = new Map([...neverStored, ...committed].map((each) => [nameOf(each), each.offset]));
    this.#lostOffsets = sourcePartitions.flatMap(({ ancestors, partition, topic, topicId }) => {
      const place = { topic, partition };
      const copy = queryOffsets.has(nameOf(place)) ? null : this.#ledger.copyOf(place, { id: topicId, ancestors });
      return copy === null ? [] : { ...place, offset: copy.offset };
    });
    if (this.#lostOffsets.length > 0 && (await this.#hasCopies(admin))) {
      // The application knows its offsets better than the marks do, and meets any gap by itself.
      for (const lost of this.#lostOffsets) queryOffsets.set(nameOf(lost), lost.offset);
    } else if (this.#lostOffsets.some((lost) => lost.offset >= firstOffsets.get(nameOf(lost))!)) {
      await this.#noticeMissingCopies();
    }
    const recreated = await this.#ledger.open(
      sourcePartitions.map((place) => ({
        ...place,
        firstOffset: firstOffsets.get(nameOf(place))!,
        offset: queryOffsets.get(nameOf(place)) ?? null,
      })),
    );
    await this.#deleteOffsets(committed.filter((each) => recreated.some((other) => nameOf(other) === nameOf(each))));
    // A second check compares each whole topic with the previous run, to find a recreated sink or added partitions.
    for (const topic of described) await this.#compareWithPreviousRun(topic);
    this.#described = described;
    this.#refuseIfAhead();
  }

  /** Whether the query's topics have records beyond its committed offsets. Call this after `compare`. */
  async hasUncommittedInput(): Promise<boolean> {
    const { admin, topics } = this.#options;
    const places = this.#described
      .filter(({ name }) => topics.includes(name))
      .flatMap(({ name: topic, partitions }) => partitions.map(({ partition }) => ({ topic, partition })));
    const committed = new Map((await this.#committedOffsets()).map((each) => [nameOf(each), each.offset]));
    const ends = await (await admin()).listOffsets(places.map((place) => ({ ...place, spec: "latest" })));
    return ends.some((end) => end.offset > (committed.get(nameOf(end)) ?? 0));
  }

  /**
   * Checks the query's topics periodically until the signal aborts. Now and then, and at the end, it stores the
   * committed offsets in the ledger, so that the next run can detect lost input. It ends early by calling `onChange`:
   * with TopicsChanged if a topic was created again or has more partitions, or with an SqlError if one is gone. Does
   * not reject.
   */
  async follow(signal: AbortSignal, onChange: (error: Error) => void = () => {}): Promise<void> {
    const { context, groupId } = this.#options;
    let wasMissing = false;
    for (let checks = 1; !signal.aborted; checks++) {
      await sleep(context.timers, housekeepingMs(context.timers, checkIntervalMs), signal);
      const isLastCheck = signal.aborted;
      try {
        const described = await this.#describe(isLastCheck ? lastCheckMsMax : undefined);
        // This comes first, because the offsets of a new topic must not be stored as positions in the old one.
        if (fingerprintOf(described) !== fingerprintOf(this.#described)) return onChange(new TopicsChanged());
        wasMissing = false;
        const storesOffsets = isLastCheck || checks % checksPerMark === 0;
        if (!storesOffsets) continue;
        const committed = await this.#committedOffsets(isLastCheck ? lastCheckMsMax : undefined);
        this.#ledger.advance(
          committed.map((place) => ({ ...place, recordsEnd: null, position: null })),
          isLastCheck,
        );
      } catch (err) {
        // One broker may be behind with its metadata, so a topic must be missing twice in a row.
        if (err instanceof SqlError && wasMissing) return onChange(err);
        wasMissing = err instanceof SqlError;
        context.logger.info({ groupId, err }, "how far a query has read its topics is not known at the moment");
      }
    }
  }

  #refuseIfAhead(): void {
    const notice = this.#ledger.stoppingNotice;
    if (notice !== undefined) throw refusal(notice.text);
  }

  async #hasCopies(admin: Admin): Promise<boolean> {
    const topic = offsetCopiesTopic(this.#options.groupId);
    return (await admin.describeTopics([topic])).some(({ error, name }) => name === topic && error === null);
  }

  /** Without the application's exact copies, the query continues at its marks, which a crash may have left behind. */
  async #noticeMissingCopies(): Promise<void> {
    const { folder, groupId, repair, store } = this.#options;
    const topic = offsetCopiesTopic(groupId);
    const text =
      `Records may be counted twice: the group ${groupId} has lost its offsets, and the topic ${topic} with their ` +
      "copies is missing. The query continues where it was last known to be. Compare the result with its source, " +
      "and then dismiss this notice.";
    await store.boardOf(folder).raise({ subject: "offsets", kind: "doubtful", text, repair });
  }

  /** Describes the topics of the sources and the sink. Rejects with an SqlError if one is missing. */
  async #describe(timeoutMs?: number): Promise<readonly TopicDescription[]> {
    const { admin, sinkTopic, topics } = this.#options;
    const names = [...new Set([...topics, sinkTopic ?? []].flat())];
    const described = await (await admin()).describeTopics(names, { timeoutMs });
    for (const { error, name } of described) {
      if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION")
        throw refusal(
          `The topic ${name} does not exist. Create it, and then PAUSE and RESUME the query; or terminate the query.`,
        );
      if (error !== null) throw error;
    }
    return described;
  }

  /**
   * Deletes the group's offsets for topics that were created again. A commit names its topic only by name, so one that
   * was under way may have stored an old offset for the new topic.
   */
  async #deleteOffsets(stale: readonly TopicPartitionInput[]): Promise<void> {
    const { admin, context, groupId } = this.#options;
    if (stale.length === 0) return;
    await (await admin())
      .deleteGroupOffsets(groupId, stale)
      .catch((err: unknown) =>
        context.logger.warn({ groupId, err }, "the offsets of a deleted topic stay in the group"),
      );
  }

  /**
   * Compares a topic's id and number of partitions with those that were stored when the query was last started, and
   * stores the new ones. Raises a notice for the user if the sink was created again, or if a source has another number
   * of partitions and the query depends on that number.
   */
  async #compareWithPreviousRun({ ancestors, id, name: topic, partitions }: TopicDescription): Promise<void> {
    const { folder, hasState = false, keyedTopics = [], repair, sinkTopic, store, topics } = this.#options;
    // A query can depend on the number in two ways. Its internal topics may have been created with that number, which
    // any rebuild corrects. Or it may expect each key in one partition. New partitions spread a key's old and new
    // records over two, so that rebuild must also repartition the records.
    const mustFitInternalTopics = hasState && topics.includes(topic);
    const reliesOnKeyPlacement = keyedTopics.includes(topic);
    const dependsOnPartitionCount = mustFitInternalTopics || reliesOnKeyPlacement;
    if (!dependsOnPartitionCount && topic !== sinkTopic) return;
    const notices = store.boardOf(folder);
    // Marks are the entries in which the ledger stores its position in each partition. One more mark, whose name no
    // partition can have, holds the id and the number of partitions of the whole topic.
    const marks = store.marksOf(folder);
    const name = `${topic}:shape`;
    const unusedPosition = { start: 0, offset: 0, empty: null };
    const now = { topicId: idText(id), partitionCount: partitions.length, ...unusedPosition };
    const before = marks.get(name);
    if (before?.topicId === now.topicId && before.partitionCount === now.partitionCount) return;
    if (before !== null && topic === sinkTopic && isAnotherLog(before.topicId, { id, ancestors })) {
      this.isSinkRecreated = true;
      const text = `Results are missing: the topic ${topic} was deleted and created again, so it lacks what the query had written before.`;
      await notices.raise({ subject: `sink:${topic}`, kind: "missing", text, repair });
    }
    if (before !== null && dependsOnPartitionCount && before.partitionCount !== now.partitionCount) {
      const text =
        `Results are missing: the topic ${topic} had ${before.partitionCount} partitions, and now has ${now.partitionCount}. ` +
        "The query's state has the former number, so the query cannot continue until it is rebuilt.";
      await notices.raise({
        subject: `keys:${topic}`,
        kind: "missing",
        text,
        repair: repair && (reliesOnKeyPlacement ? `${repair} ${repartitionFlag}` : repair),
      });
    }
    marks.set(new Map([[name, now]]));
  }

  async #committedOffsets(timeoutMs?: number): Promise<PartitionOffset[]> {
    const { admin, groupId } = this.#options;
    try {
      const offsets = await (await admin()).listGroupOffsets(groupId, null, { timeoutMs });
      return offsets.filter(({ error, offset }) => error === null && offset >= 0);
    } catch (error) {
      if (hasCode(error, "GROUP_ID_NOT_FOUND")) return [];
      throw error;
    }
  }
}
