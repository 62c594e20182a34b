// Finds the gaps in the input of a loop that polls a consumer. After each poll, and before it passes the records on,
// the loop calls `settle` if the watch `isDue`. So a notice is stored before any offset behind its gap.
import type {
  CommittedOffset,
  Consumer,
  Message,
  PartitionOffset,
  PositionGap,
  TopicPartitionInput,
} from "@blumfeld/client";
import { uuidZero } from "@blumfeld/core/base";
import {
  commitMetadataOf,
  isAnotherLog,
  type LogIdentity,
  topicIdOfCommit,
  topicPartitionKey,
} from "@blumfeld/core/model";
import {
  type ContinuedCopy,
  InputLedger,
  type InputMarks,
  type InputProgress,
  type OpenedInput,
} from "./input-ledger.ts";
import type { NoticeBoard } from "./notice.ts";

type Watched = Pick<Consumer, "assignment" | "progress" | "topicInfo">;
type Offsets = (partitions: readonly TopicPartitionInput[]) => Promise<readonly (number | null)[]>;
type Progress = Omit<InputProgress, "position">;

type Rewind = PartitionOffset & Pick<PositionGap, "isTruncation">;

/** Our connectors for change data capture and Debezium's give each record this header, which outlasts transforms. */
const captureHeader = "__debezium.context.connectorName";

/** Whether the gap comes from a change of the topic. Unlike a deleted range, the consumer does not meet it again. */
const isTopicChange = ({ isTruncation, reason }: PositionGap): boolean =>
  reason === "recreated" || reason === "diverged" || isTruncation === true;

const logOf = (consumer: Pick<Consumer, "topicInfo">, topic: string): LogIdentity =>
  consumer.topicInfo(topic) ?? { id: uuidZero };

const nameOf = ({ partition, topic }: TopicPartitionInput): string => topicPartitionKey(topic, partition);

export class ConsumerWatch {
  readonly #ledger: InputLedger;
  /** The assigned partitions that were not compared with their marks yet. That needs the response to a fetch. */
  readonly #unopened = new Set<string>();
  /** The gaps that the consumer has reported, and that have no notice yet. */
  #gaps: PositionGap[] = [];
  readonly #rewinds: Rewind[] = [];

  constructor(board: NoticeBoard, marks: InputMarks, nowMs: () => number, wallMs?: () => number) {
    this.#ledger = new InputLedger(board, marks, nowMs, wallMs);
  }

  /** For the consumer's option `onGap`. */
  readonly onGap = (gap: PositionGap): void => {
    this.#gaps.push(gap);
    if (gap.reason === "recreated") this.onAssigned([gap]);
    const { isTruncation, nextOffset: offset, partition, reason, topic } = gap;
    if (reason === "diverged" || isTruncation)
      this.#rewinds.push({ topic, partition, offset, ...(isTruncation && { isTruncation }) });
  };

  /** For a reader that has found its own offsets ahead of a copy, and has moved back by itself. */
  onDiverged(gap: Omit<PositionGap, "reason">): void {
    this.#gaps.push({ ...gap, reason: "diverged" });
  }

  /** For the consumer's option `onCopy`. */
  readonly onCopy = (place: TopicPartitionInput): void => this.onAssigned([place]);

  /** Whether the reader must pass no records on, because it was ahead of a copy and that notice is not dismissed yet. */
  get isStopped(): boolean {
    return this.#ledger.stoppingNotice !== undefined;
  }

  /** Call this after `settle`. Returns the offsets to which the reader has to move back, because it is ahead of its log. */
  takeRewinds(): Rewind[] {
    return this.#rewinds.splice(0);
  }

  /** Whether `settle` has anything to do. */
  get isDue(): boolean {
    return this.#gaps.length > 0 || this.#unopened.size > 0;
  }

  get hasGaps(): boolean {
    return this.#gaps.length > 0;
  }

  onAssigned(partitions: readonly TopicPartitionInput[]): void {
    for (const partition of partitions) this.#unopened.add(nameOf(partition));
  }

  /**
   * Call this when the reader seeks. The partition's gaps are dropped: if the new position has one too, the consumer
   * will meet it.
   */
  onSeek(partition: TopicPartitionInput): void {
    this.#gaps = this.#gaps.filter((gap) => isTopicChange(gap) || nameOf(gap) !== nameOf(partition));
  }

  /**
   * Compares newly assigned partitions with their marks, and stores the notices for all gaps. `offsetsOf` returns the
   * reader's own stored offsets. Resolves with the partitions of topics that were created again. After a rejection, the
   * next call does what is left.
   */
  async settle(consumer: Watched, offsetsOf: Offsets): Promise<TopicPartitionInput[]> {
    const fetched = consumer.assignment().flatMap((place) => this.#factsOf(consumer, place) ?? []);
    const offsets = fetched.length === 0 ? [] : await offsetsOf(fetched);
    const inputs = fetched.map((input, at): OpenedInput => ({ ...input, offset: offsets[at] ?? null }));
    const recreated: TopicPartitionInput[] = await this.#ledger.open(inputs);
    for (const { offset: stored, partition, topic } of inputs) {
      this.#unopened.delete(nameOf({ topic, partition }));
      if (stored === null) continue;
      const offset = this.#ledger.rewound({ topic, partition }, stored);
      if (offset < stored) this.#rewinds.push({ topic, partition, offset });
    }
    const names = new Set([...recreated, ...this.#rewinds].map(nameOf));
    // Other gaps of these partitions come from offsets of the old topic.
    this.#gaps = this.#gaps.filter((gap) => isTopicChange(gap) || !names.has(nameOf(gap)));
    for (const gap of this.#gaps.filter((one) => !this.#unopened.has(nameOf(one)))) {
      await this.#ledger.onGap(gap);
      this.#gaps = this.#gaps.filter((other) => other !== gap);
    }
    return recreated;
  }

  /**
   * Returns the metadata for the commit of a partition's offset, which has the topic's id. A commit names its topic
   * only by name, so one that is in flight while the topic is created again stores the old topic's offset for the new
   * one. `isOfEarlierTopic` recognizes that by the id.
   */
  commitMetadataOf(place: TopicPartitionInput): string {
    return commitMetadataOf(this.#ledger.topicIdOf(place));
  }

  /** The copy of the reader's offset. Null if it has none, or only one of an earlier topic of that name. */
  copyOf(consumer: Pick<Consumer, "topicInfo">, place: TopicPartitionInput): ContinuedCopy | null {
    return this.#ledger.copyOf(place, logOf(consumer, place.topic));
  }

  /** Whether a committed offset belongs to an earlier topic of that name. One that a mirror has copied does not. */
  isOfEarlierTopic(consumer: Pick<Consumer, "topicInfo">, committed: CommittedOffset | null | undefined): boolean {
    if (committed == null) return false;
    const topic = logOf(consumer, committed.topic);
    return (
      isAnotherLog(topicIdOfCommit(committed.metadata), topic) && this.#ledger.hasReadEarlierTopic(committed, topic)
    );
  }

  /** Whether `onFirstMessages` has anything to decide: a partition had lost records before the reader's first start. */
  get hasLateStarts(): boolean {
    return this.#ledger.hasLateStarts;
  }

  /** Call this after `settle`, with the first message of each partition in a poll. */
  async onFirstMessages(messages: readonly Message[]): Promise<void> {
    for (const message of messages) {
      const isChange = message.headers.some(({ key }) => key === captureHeader);
      await this.#ledger.onFirstRecord(message, isChange);
    }
  }

  /**
   * Notes how far the reader is in the partitions of `progress`. `reached` has the consumer's positions, if `progress`
   * counts every record before them. `isLast` says that the reader gives the partitions up.
   */
  advance(reached: readonly PartitionOffset[], progress: readonly Progress[], isLast: boolean): void {
    const positions = new Map(reached.map((position) => [nameOf(position), position.offset]));
    // The position has jumped over a gap that has no notice yet, so it proves nothing.
    for (const name of [...this.#gaps.map(nameOf), ...this.#unopened]) positions.delete(name);
    this.#ledger.advance(
      progress.map((input) => ({ ...input, position: positions.get(nameOf(input)) ?? null })),
      isLast,
    );
    if (!isLast) return;
    const names = new Set(progress.map(nameOf));
    for (const name of names) this.#unopened.delete(name);
    this.#gaps = this.#gaps.filter((gap) => !names.has(nameOf(gap)));
  }

  /**
   * Returns what the ledger needs to open a partition. Returns null if it is open already, or has not been fetched yet.
   */
  #factsOf(consumer: Watched, place: TopicPartitionInput): Omit<OpenedInput, "offset"> | null {
    const progress = consumer.progress(place);
    const topic = consumer.topicInfo(place.topic);
    if (!this.#unopened.has(nameOf(place)) || progress === null || topic === null) return null;
    // The last fetch may still be one of the old topic.
    const restart = this.#gaps.find((gap) => gap.reason === "recreated" && nameOf(gap) === nameOf(place));
    return {
      ...place,
      topicId: topic.id === uuidZero ? "" : topic.id,
      ancestors: topic.ancestors,
      partitionCount: topic.partitions.length,
      firstOffset: restart?.nextOffset ?? progress.logStartOffset,
    };
  }
}
