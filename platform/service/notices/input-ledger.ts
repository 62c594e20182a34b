// Decides whether the input of a reader has a gap, and raises the notice.
//
// A consumer sees a gap only if it has a position. But a group loses its offsets with the topic, and after
// `offsets.retention.minutes`, and has none where it has never got a record. So a mark is stored for each partition.
import type { PositionGap, TopicPartitionInput } from "@blumfeld/client";
import {
  compareLog,
  continuedOffset,
  divergenceOf,
  isAnotherLog,
  type LogIdentity,
  needsNewDate,
  type OffsetCopy,
  topicPartitionKey,
} from "@blumfeld/core/model";
import { type GapReader, raiseGap, recreatedSubject } from "./gap-notices.ts";
import type { Notice, NoticeBoard } from "./notice.ts";
import { isStopping } from "./notice-bounds.ts";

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
  /** Offsets that the reader had read and the topic's copy lacks, from their notice until it has read others there. */
  readonly lost?: readonly [from: number, until: number] | undefined;
}

/** The copy of a reader's offset. `isInherited`: it stems from an ancestor of the topic. */
export interface ContinuedCopy extends OffsetCopy {
  readonly isInherited: boolean;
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
  readonly ancestors?: LogIdentity["ancestors"];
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
  /** Whether the group may have lost the offset. A new date on its copy would make an expiry look like a deletion. */
  readonly isUnconfirmed?: boolean;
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
  readonly #reader: GapReader;
  readonly #followed = new Map<string, OpenPartition>();
  /**
   * For the partitions that had lost records before the reader's first start, and have given it none yet: that start.
   */
  readonly #lateStarts = new Map<string, number>();

  /** With `wallMs`, the marks are the copies of the reader's offsets: each new offset is stored at once, with its time. */
  constructor(
    board: NoticeBoard,
    marks: InputMarks,
    nowMs: () => number,
    wallMs?: () => number,
    reader: GapReader = {},
  ) {
    this.#reader = reader;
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
      const log = compareLog({ topicId: mark.topicId, partition }, { id: topicId, ancestors: input.ancestors });
      if (log.kind === "sameUpTo") mark = await this.#inherited(mark, input, log.offset);
      if (log.kind === "another") {
        const gap = { topic, partition, offset: mark.offset, nextOffset: firstOffset };
        await raiseGap(this.#board, { ...gap, reason: "recreated" }, this.#reader);
        recreated.push(input);
        mark = { topicId, partitionCount, start: 0, offset: 0, empty: null };
        offset = null;
      }
      if (offset !== null) offset = rewound(mark, offset);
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
    if (gap.reason !== "diverged") return raiseGap(this.#board, gap, this.#reader);
    const before = mark ?? { topicId: "", partitionCount: Number.MAX_SAFE_INTEGER, start: 0, offset: 0, empty: null };
    const after = await this.#diverged(before, gap);
    const followed = this.#followed.get(nameOf(gap));
    if (followed !== undefined) followed.mark = after;
    this.#marks.set(new Map([[nameOf(gap), after]]));
  }

  /** The notice that keeps the reader waiting until it is dismissed, because it was ahead of a copy. */
  get stoppingNotice(): Notice | undefined {
    return this.#board.list().find(isStopping);
  }

  /** Where a reader with this stored offset continues in a partition that it has opened. */
  rewound(place: TopicPartitionInput, offset: number): number {
    return rewound(this.#markOf(place), offset);
  }

  /** The id of the topic that the reader's offsets of this partition belong to. Empty if that is unknown. */
  topicIdOf(place: TopicPartitionInput): string {
    return this.#markOf(place)?.topicId ?? "";
  }

  /** Up to where the reader is known to be done with a partition of the present topic. Null: it has never opened it. */
  offsetOf(place: TopicPartitionInput): number | null {
    return this.#markOf(place)?.offset ?? null;
  }

  /** The copy of the reader's offset in a partition of this topic. Null: it has had no offset there. */
  copyOf(place: TopicPartitionInput, topic: LogIdentity): ContinuedCopy | null {
    const mark = this.#markOf(place);
    if (mark === null || (mark.committedMs === undefined && mark.offset <= mark.start)) return null;
    const position = { ...mark, partition: place.partition };
    const offset = continuedOffset(position, topic);
    return offset === null ? null : { ...mark, offset, isInherited: compareLog(position, topic).kind === "sameUpTo" };
  }

  /** Whether the reader has read the partition of an earlier topic than this one. */
  hasReadEarlierTopic(place: TopicPartitionInput, topic: LogIdentity): boolean {
    if (isAnotherLog(this.topicIdOf(place), topic)) return true;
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
      const mark = advanced(
        followed.hasOffset && !input.isUnconfirmed ? this.#dated(followed.mark) : followed.mark,
        input,
      );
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

  /** Returns the mark for a copy that has the marked topic's records up to `sharedEnd`. */
  async #inherited(mark: InputMark, input: OpenedInput, sharedEnd: number): Promise<InputMark> {
    const { ancestors, partition, topic, topicId: id } = input;
    // A reader whose marks lag may have moved to the copy while it ran, and then has an offset of the copy.
    const own = this.#reader.isPositionOld ? null : input.offset;
    const offset = Math.max(mark.offset, rewound(mark, own ?? 0));
    // The copy may have records where its ancestor had none.
    const kept = mark.empty !== null && mark.empty[1] > sharedEnd ? { ...mark, empty: null } : mark;
    const divergence = divergenceOf({ topicId: mark.topicId, partition, offset }, { id, ancestors });
    if (divergence === null) return kept;
    return this.#diverged({ ...kept, lost: undefined }, { topic, partition, reason: "diverged", ...divergence });
  }

  /** Raises the notice unless the mark shows that this was done, so that a dismissed one does not return. */
  async #diverged(mark: InputMark, gap: PositionGap): Promise<InputMark> {
    const { abortedFrom, nextOffset, offset } = gap;
    const { lost } = mark;
    // A reader's mark and its tables may stand at different offsets among the same aborted records.
    const known = lost !== undefined && (lost[0] === nextOffset || lost[0] > (abortedFrom ?? Infinity)) ? lost : null;
    if (known === null) await raiseGap(this.#board, gap, this.#reader);
    return {
      ...mark,
      start: Math.min(mark.start, nextOffset),
      offset: Math.min(mark.offset, nextOffset),
      lost: [Math.max(nextOffset, known?.[0] ?? 0), Math.max(offset, known?.[1] ?? 0)],
    };
  }

  /** Gives a copy the present time, unless it has a recent one. */
  #dated(mark: InputMark): InputMark {
    if (this.#wallMs === undefined) return mark;
    const nowMs = Math.round(this.#wallMs());
    return needsNewDate(mark, nowMs) ? { ...mark, committedMs: nowMs } : mark;
  }

  #markOf(input: TopicPartitionInput): InputMark | null {
    return this.#followed.get(nameOf(input))?.mark ?? this.#marks.get(nameOf(input));
  }

  /**
   * Returns the first mark of a partition. One that was added to the topic after the reader's first start has to be
   * read from offset 0.
   */
  #newMark({ ancestors, firstOffset, offset, partition, partitionCount, topic, topicId }: OpenedInput): InputMark {
    const sibling = this.#markOf({ topic, partition: 0 });
    const isAdded =
      sibling !== null &&
      !isAnotherLog(sibling.topicId, { id: topicId, ancestors }) &&
      partition >= sibling.partitionCount;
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
  const hasMovedOn = (recordsEnd ?? offset ?? 0) > (mark.lost?.[0] ?? 0);
  return { ...mark, offset: offset ?? mark.offset, empty, lost: hasMovedOn ? undefined : mark.lost };
}

/** An offset among the lost ones was stored before the histories parted. */
function rewound(mark: InputMark | null, offset: number): number {
  const lost = mark?.lost;
  return lost !== undefined && offset <= lost[1] ? Math.min(offset, lost[0]) : offset;
}

/** Compares the parts of two marks that change while a partition is read. */
const isSame = (one: InputMark, other: InputMark | null): boolean =>
  one.topicId === other?.topicId &&
  one.offset === other.offset &&
  one.lost?.[0] === other.lost?.[0] &&
  one.committedMs === other.committedMs &&
  one.empty?.[0] === other.empty?.[0] &&
  one.empty?.[1] === other.empty?.[1];
