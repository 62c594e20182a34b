// Marks: notes of where an input ended at some time. Work that has passed a mark has all input from before that time.
import { type Clock, housekeepingMs, sleep, sum, type Timers } from "../base/index.ts";

export interface Mark {
  /** The time of the wall clock just before the input was asked for its end. */
  readonly timeMs: number;
  /** Set if the input is Kafka topics. */
  readonly partitions?: PartitionShare | undefined;
}

/** How many partitions a task has, and how many all tasks of its step have to cover. */
export interface PartitionShare {
  readonly own: number;
  readonly all: number;
  /** The sums of the hashes of their names. In a rebalance, the counts can add up although one partition is counted twice. */
  readonly ownHash?: number;
  readonly allHash?: number;
}

/** How often work takes a mark. */
export const markIntervalMs = 5000;
const markIntervalMsMax = 15_000;
/** A mark that takes long, as for a pattern in a large cluster, is followed by a pause of this many times its length. */
const pauseFactor = 50;
const pendingMax = 32;

/** The time that the tasks of one step have reached together. Null if some partition belongs to none of them. */
export function jointTimeMs(marks: readonly Mark[]): number | null {
  const covered = sum(marks, ({ partitions }) => partitions?.own ?? 0);
  const hash = sum(marks, ({ partitions }) => partitions?.ownHash ?? 0);
  const isCovered = marks.every(
    ({ partitions }) =>
      partitions === undefined || (partitions.all === covered && (partitions.allHash ?? hash) === hash),
  );
  return marks.length > 0 && isCovered ? Math.min(...marks.map(({ timeMs }) => timeMs)) : null;
}

/** The marks that work has not passed yet, the oldest first. Work that is far behind keeps fewer, with wider spaces. */
export class PendingMarks<Pending extends Mark> {
  #marks: Pending[] = [];

  get oldest(): Pending | null {
    return this.#marks[0] ?? null;
  }

  add(mark: Pending): void {
    // A mark with a later time was taken before the clock stepped back.
    const marks = [...this.#marks.filter(({ timeMs }) => timeMs <= mark.timeMs), mark];
    if (marks.length > pendingMax) {
      const spaces = marks.slice(2).map(({ timeMs }, at) => timeMs - marks[at]!.timeMs);
      marks.splice(spaces.indexOf(Math.min(...spaces)) + 1, 1);
    }
    this.#marks = marks;
  }

  /** Returns the newest mark that the work has passed, and forgets it and all before it. */
  take(hasPassed: (mark: Pending) => boolean): Pending | null {
    return this.#marks.splice(0, this.#marks.findLastIndex(hasPassed) + 1).at(-1) ?? null;
  }
}

export interface MarkingPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly signal: AbortSignal;
}

/** Calls `takeMark` until the signal aborts. The first calls come sooner, so that new work is soon known to be current. */
export async function keepMarking(
  { clock, signal, timers }: MarkingPorts,
  takeMark: () => Promise<void>,
  onError: (error: unknown) => void,
): Promise<void> {
  let tookMs = 0;
  for (let count = 1; ; count++) {
    const pauseMs = Math.min(count * 500, Math.max(markIntervalMs, tookMs * pauseFactor), markIntervalMsMax);
    await sleep(timers, housekeepingMs(timers, pauseMs), signal);
    if (signal.aborted) return;
    const beganMs = clock.monotonicMs();
    try {
      await takeMark();
    } catch (error) {
      if (!signal.aborted) onError(error);
    }
    tookMs = clock.monotonicMs() - beganMs;
  }
}
