// Decides whether the input of a reader has a gap, and raises the notice.
//
// A consumer sees a gap only if it has a position. But a group loses its offsets with the topic, and after
// `offsets.retention.minutes`, and has none where it has never got a record. So a mark is stored for each partition.
import type { PositionGap, TopicPartitionInput } from "@blumfeld/client";
import { isSameTopic, type OffsetCopy, offsetCopyAgeMsMax, topicPartitionKey } from "@blumfeld/core/model";
import { raiseGap, recreatedSubject } from "./gap-notices.ts";
import type { NoticeBoard } from "./notice.ts";

/** What a reader remembers of a partition. */
export interface InputMark extends OffsetCopy {
  readonly topicId: string;
  /** How many partitions the topic had at the reader's first start. Later ones have to be read from offset 0. */
  readonly partitionCount: number;
  /** Where the reader began at its first start. */
  readonly start: number;
  /** Up to where it is done. This may be older than its real offset, so it counts only if there is no other. */
  readonly offset: number;
  /** Offsets that the reader has passed without getting a record, such as those of transaction markers. */
  readonly empty: readonly [from: number, until: number] | null;
}

/** The marks of one connector or query, by names such as `orders-0`. */
export interface InputMarks {
  get(name: string): InputMark | null;
  /** Stores the marks in the background. */
  set(marks: ReadonlyMap<string, InputMark>): void;
}

/** A partition that a reader begins to read. */
export interface OpenedInput extends TopicPartitionInput {
  /** Empty if the brokers have no ids. */
  readonly topicId: string;
  readonly partitionCount: number;
  readonly firstOffset: number;
  /** The reader's own stored offset. Null: it has none. */
  readonly offset: number | null;
}

export interface InputProgress extends TopicPartitionInput {
  /** The reader's stored offset. Null: it has stored none since it opened the partition. */
  readonly offset: number | null;
  /** The offset after the last record that it has got since then. Null: it has got none. */
  readonly recordsEnd: number | null;
  /** The position of its consumer. Null: unknown. */
  readonly position: number | null;
}

/** The mark of a partition that is never idle is stored this often. */
const markAgeMsMax = 3_600_000;

/** A partition that the reader has opened. `mark` is its latest mark, which may not be stored yet. */
interface OpenPartition {
  mark: InputMark;
  isStored: boolean;
  storedMs: number;
  /** Whether the mark's offset is one that the reader has stored, and not just where the partition begins. */
  hasOffset: boolean;
  /** Where the reader was at the last call of `advance`. */
  reached: number | null;
}

const nameOf = ({ partition, topic }: TopicPartitionInput): string => topicPartitionKey(topic, partition);

export class InputLedger {
  readonly #board: NoticeBoard;
  readonly #marks: InputMarks;
  readonly #nowMs: () => number;
  readonly #wallMs: (() => number) | undefined;
  readonly #followed = new Map<string, OpenPartition>();
  /**
   * For the partitions that had lost records before the reader's first start, and have given it none yet: that start.
   */
  readonly #lateStarts = new Map<string, number>();

  /** With `wallMs`, the marks are the copies of the reader's offsets: each new offset is stored at once, with its time. */
  constructor(board: NoticeBoard, marks: InputMarks, nowMs: () => number, wallMs?: () => number) {
    this.#wallMs = wallMs;
    this.#board = board;
    this.#marks = marks;
    this.#nowMs = nowMs;
  }

  /**
   * Compares partitions with their marks, and raises the notices for what has happened while nobody read. Resolves with
   * the inputs whose topic was created again.
   */
  async open(inputs: readonly OpenedInput[]): Promise<OpenedInput[]> {
    const recreated: OpenedInput[] = [];
    const opened = new Map<string, InputMark>();
    const withOffset = new Set<string>();
    for (const input of inputs) {
      const { firstOffset, partition, partitionCount, topic, topicId } = input;
      let { offset } = input;
      let mark = this.#markOf(input) ?? this.#newMark(input);
      const isRecreated = !isSameTopic(mark.topicId, topicId);
      if (isRecreated) {
        const gap = { topic, partition, offset: mark.offset, nextOffset: firstOffset };
        await raiseGap(this.#board, { ...gap, reason: "recreated" });
        recreated.push(input);
        mark = { topicId, partitionCount, start: 0, offset: 0, empty: null };
        offset = null;
      }
      // With an offset of its own, the consumer meets a gap by itself. Without one, only the mark shows it.
      if (offset === null)
        await this.#raiseDeleted(mark, { topic, partition, offset: mark.offset, nextOffset: firstOffset });
      const isLateStart = offset === null && mark.start > 0 && mark.offset === mark.start;
      if (isLateStart) this.#lateStarts.set(nameOf(input), mark.start);
      else this.#lateStarts.delete(nameOf(input));
      if (offset !== null) {
        withOffset.add(nameOf(input));
        mark = this.#dated(mark);
      }
      opened.set(nameOf(input), { ...mark, topicId, offset: offset ?? Math.max(mark.offset, firstOffset) });
    }
    for (const [name, mark] of opened)
      this.#followed.set(name, {
        mark,
        isStored: true,
        storedMs: this.#nowMs(),
        reached: null,
        hasOffset: withOffset.has(name),
      });
    this.#marks.set(new Map([...opened].filter(([name, mark]) => !isSame(mark, this.#marks.get(name)))));
    return recreated;
  }

  /** Raises the notice for a gap that the reader's consumer has met, unless no record is missing. */
  async onGap(gap: PositionGap): Promise<void> {
    const mark = this.#markOf(gap);
    if (gap.reason === "deleted" && mark !== null) return this.#raiseDeleted(mark, gap);
    await raiseGap(this.#board, gap);
  }

  /** The id of the topic that the reader's offsets of this partition belong to. Empty if that is unknown. */
  topicIdOf(place: TopicPartitionInput): string {
    return this.#markOf(place)?.topicId ?? "";
  }

  /** Up to where the reader is known to be done with a partition of the present topic. Null: it has never opened it. */
  offsetOf(place: TopicPartitionInput): number | null {
    return this.#markOf(place)?.offset ?? null;
  }

  /** The copy of the reader's offset in a partition of the topic with this id. Null: it has had no offset there. */
  copyOf(place: TopicPartitionInput, topicId: string): OffsetCopy | null {
    const mark = this.#markOf(place);
    if (mark === null || !isSameTopic(mark.topicId, topicId)) return null;
    return mark.committedMs !== undefined || mark.offset > mark.start ? mark : null;
  }

  /** Whether the reader has read the partition of an earlier topic than the one with this id. */
  hasReadEarlierTopic(place: TopicPartitionInput, topicId: string): boolean {
    const known = this.topicIdOf(place);
    if (known !== "" && known !== topicId) return true;
    return this.#board.list().some(({ subject }) => subject === recreatedSubject(place));
  }

  get hasLateStarts(): boolean {
    return this.#lateStarts.size > 0;
  }

  /**
   * Call this with a partition's first record. Whoever begins to read events expects that old ones have expired. But a
   * topic of a table's changes has some rows only in its oldest records, so there the lost beginning is a gap.
   */
  async onFirstRecord({ partition, topic }: TopicPartitionInput, isChange: boolean): Promise<void> {
    const name = nameOf({ topic, partition });
    const nextOffset = this.#lateStarts.get(name);
    if (nextOffset !== undefined && isChange)
      await raiseGap(this.#board, { topic, partition, reason: "deleted", offset: 0, nextOffset });
    this.#lateStarts.delete(name);
  }

  /**
   * Notes how far the reader is. To keep the topic of marks small, a changed mark is stored only when its partition has
   * become idle, after `markAgeMsMax`, or when the reader gives the partitions up (`isLast`). Copies do not wait.
   */
  advance(progress: readonly InputProgress[], isLast: boolean): void {
    const nowMs = this.#nowMs();
    const due = new Map<string, InputMark>();
    for (const input of progress) {
      const name = nameOf(input);
      const followed = this.#followed.get(name);
      if (followed === undefined) continue;
      followed.hasOffset ||= input.offset !== null;
      const mark = advanced(followed.hasOffset ? this.#dated(followed.mark) : followed.mark, input);
      const reached = input.position ?? input.offset;
      const isIdle = reached === followed.reached;
      followed.isStored &&= isSame(mark, followed.mark);
      followed.mark = mark;
      followed.reached = reached;
      if (isLast) this.#followed.delete(name);
      const isDue = this.#wallMs !== undefined || isLast || isIdle || nowMs - followed.storedMs >= markAgeMsMax;
      if (followed.isStored || !isDue) continue;
      followed.isStored = true;
      followed.storedMs = nowMs;
      due.set(name, mark);
    }
    this.#marks.set(due);
  }

  /** Gives a copy the present time, unless it has a recent one. */
  #dated(mark: InputMark): InputMark {
    if (this.#wallMs === undefined) return mark;
    const nowMs = Math.round(this.#wallMs());
    const isRecent = mark.committedMs !== undefined && nowMs - mark.committedMs < offsetCopyAgeMsMax;
    return isRecent ? mark : { ...mark, committedMs: nowMs };
  }

  #markOf(input: TopicPartitionInput): InputMark | null {
    return this.#followed.get(nameOf(input))?.mark ?? this.#marks.get(nameOf(input));
  }

  /**
   * Returns the first mark of a partition. One that was added to the topic after the reader's first start has to be
   * read from offset 0.
   */
  #newMark({ firstOffset, offset, partition, partitionCount, topic, topicId }: OpenedInput): InputMark {
    const sibling = this.#markOf({ topic, partition: 0 });
    const isAdded = sibling?.topicId === topicId && partition >= sibling.partitionCount;
    const start = offset ?? (isAdded ? 0 : firstOffset);
    return { topicId, partitionCount, start, offset: start, empty: null };
  }

  /**
   * Raises the notice for deleted offsets, without those that lie before the reader's first start or are known to have
   * no records.
   */
  async #raiseDeleted({ empty, start }: InputMark, gap: Omit<PositionGap, "reason">): Promise<void> {
    // A sink that has nothing yet may ask for offset 0 to get everything.
    let offset = gap.offset === 0 ? start : gap.offset;
    if (empty !== null && offset >= empty[0]) offset = Math.max(offset, empty[1]);
    if (offset < gap.nextOffset) await raiseGap(this.#board, { ...gap, reason: "deleted", offset });
  }
}

/**
 * Returns the mark after this progress. Offsets that the consumer has passed beyond its last record are noted as empty.
 */
function advanced(mark: InputMark, { offset, position, recordsEnd }: InputProgress): InputMark {
  const from = recordsEnd ?? mark.offset;
  // A consumer that has moved back has not yet passed again what is known to be empty.
  const isNew = position !== null && position > from && position >= (mark.empty?.[1] ?? 0);
  const empty = isNew ? ([from, position] as const) : mark.empty;
  return { ...mark, offset: offset ?? mark.offset, empty };
}

/** Compares the parts of two marks that change while a partition is read. */
const isSame = (one: InputMark, other: InputMark | null): boolean =>
  one.topicId === other?.topicId &&
  one.offset === other.offset &&
  one.committedMs === other.committedMs &&
  one.empty?.[0] === other.empty?.[0] &&
  one.empty?.[1] === other.empty?.[1];
