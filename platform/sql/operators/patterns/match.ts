// MATCH_RECOGNIZE: looks for consecutive rows that fit a pattern. The rows of a partition are tried in the order of their times, when the watermark has passed
// them.

import { holdsNoRecord, type Work } from "../base/backlog.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, type RowOrder, rowKinds } from "../base/row.ts";
import { RowError } from "../base/row-error.ts";
import { SingleInput } from "../base/row-operator.ts";
import { KeyTimers } from "../state/key-timers.ts";
import { RowsByTime } from "../state/rows-by-time.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { TimeQueue } from "../state/time-queue.ts";
import { type Attempt, loadPartition, Partition, savePartition } from "./match-partition.ts";
import { firstOf, lastOf, type TakenRow } from "./matched-rows.ts";
import { type NextStep, type Pattern, type PatternSteps, patternSteps } from "./pattern.ts";

/** AFTER MATCH SKIP: where the search for the next match begins. */
export type AfterMatch =
  | { readonly skip: "pastLastRow" | "toNextRow" }
  | { readonly skip: "toFirst" | "toLast"; readonly variable: number; readonly name: string };

export interface MatchOptions {
  readonly partitionBy: readonly number[];
  /** How rows with the same event time are sorted before they are compared with the pattern. */
  readonly order: RowOrder;
  /** Returns the row's event time. Null: there is none, and rows are tried in the order of their arrival. */
  readonly timeOf: RowFunction<number> | null;
  readonly pattern: Pattern;
  /**
   * The conditions of DEFINE. The index is the number of the pattern variable. A condition gets the rows of the match so far, and the row that it decides about
   * is the last of them. Null: the variable takes any row.
   */
  readonly conditions: readonly (((taken: TakenRow) => boolean) | null)[];
  /** WITHIN: the time from the first row of a match to its last one must be shorter than this. */
  readonly withinMs: number | null;
  readonly after: AfterMatch;
  /** `^` at the beginning of the pattern: a match can begin only with the first row of its partition. */
  readonly startsAnchored: boolean;
  readonly measure: (taken: TakenRow) => Row;
}

/**
 * The number of open attempts to match a pattern above which some are dropped. A pattern with alternatives can fit the same rows in very many ways. Of several
 * attempts that began at the same row and are now at the same step of the pattern, only the first one is then kept.
 */
export const attemptCountMax = 1000;

/** The bytes of heap that an attempt needs for each row that it has taken. All attempts share the rows themselves. */
const takenRowBytes = 56;

/** A row that waits for the watermark, in a partition that has many of them. */
class LaterRow extends StateRecord {
  readonly row: Row;
  readonly time: number;

  constructor(row: Row, time: number) {
    super();
    this.row = row;
    this.time = time;
  }
}

/** A partition is saved as one record, however many rows it holds. For the limit of a job's state, each of these rows counts as a record too. */
class PartitionTable extends StateTable<Partition> {
  /** How many rows wait for the watermark, or were taken by attempts, in the partitions in memory. */
  heldRowCount = 0;

  override get count(): number {
    return super.count + this.heldRowCount;
  }

  override get countInMemory(): number {
    return super.countInMemory + this.heldRowCount;
  }
}

export class Match extends SingleInput {
  readonly #options: MatchOptions;
  readonly #steps: PatternSteps;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #keyOfGroup: RowFunction<RowKey>;
  readonly #partitions = new Map<RowKey, Partition>();
  /** The keys of the partitions, at the times of their waiting rows. */
  readonly #due: TimeQueue<RowKey>;
  /** The partitions with open attempts, each at the time when its oldest attempt exceeds WITHIN. */
  readonly #expiring: KeyTimers;
  readonly #state: PartitionTable;
  readonly #later: RowsByTime<LaterRow>;
  #limit: { readonly rowCountMax: number; readonly onExcess: () => void } | null = null;

  constructor(options: MatchOptions) {
    super();
    this.#options = options;
    this.#steps = patternSteps(options.pattern);
    this.#keyOf = keyOfColumns(options.partitionBy);
    this.#keyOfGroup = keyOfColumns([...options.partitionBy.keys()]);
    this.#state = new PartitionTable(this, {
      ttlMs: 0,
      all: () => this.#partitions.values(),
      save: savePartition,
      memory: {
        weigh: ({ attempts, takenCount, waiting }, scale) =>
          scale.weigh(waiting) +
          takenCount * (takenRowBytes + scale.weigh(attempts[0]?.taken.row) / (attempts.length || 1)),
      },
      load: (values, _id, isRestored) => {
        const partition = loadPartition(values);
        const key = this.#keyOfGroup(partition.groupBy);
        this.#partitions.set(key, partition);
        this.#state.heldRowCount += partition.waitingCount;
        this.#countTaken(partition);
        if (!isRestored) return partition;
        for (const time of partition.waiting.keys()) this.#due.add(time, key);
        this.#expireLater(partition);
        return partition;
      },
      groups: {
        keyOf: ([groupBy]) => this.#keyOfGroup(groupBy as Row),
        mayBeLarge: true,
        isInMemory: (key) => this.#partitions.has(key),
        clear: () => {
          this.#partitions.clear();
          this.#state.heldRowCount = 0;
        },
      },
    });
    this.#later = RowsByTime.open<LaterRow>(this, {
      save: ({ row, time }) => [row, time],
      make: ([row, time]) => new LaterRow(row as Row, time as number),
      keyOf: ({ row }) => this.#keyOf(row),
      onRestored: ({ row, time }) => this.#tryLater(this.#keyOf(row), time),
    });
    this.#due = new TimeQueue({ evictedWith: this.#later.table.heaps });
    this.#expiring = new KeyTimers(this.#state.heaps);
  }

  /** How many rows wait for the watermark, or were taken by attempts. A row counts once for each attempt that has taken it. */
  get heldRowCount(): number {
    return this.#state.heldRowCount;
  }

  /**
   * Calls `onExcess`, which may throw, if more than `rowCountMax` rows are held after a row was tried. A check from outside could come too late: one
   * watermark can release all rows of a table, and n rows can begin n attempts that take n² / 2 rows together.
   */
  limitHeldRows(rowCountMax: number, onExcess: () => void): void {
    this.#limit = { rowCountMax, onExcess };
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    const { partitionBy, timeOf } = this.#options;
    const time = timeOf === null ? this.host.now() : timeOf(row);
    if (this.noteLate(timeOf !== null && time <= this.watermark)) return this.drop("late");
    const key = this.#keyOf(row);
    let partition = this.#find(key);
    if (partition === undefined) {
      partition = new Partition(partitionBy.map((column) => row[column]));
      this.#partitions.set(key, partition);
      this.#state.add(partition);
    } else this.#state.change(partition);
    if (timeOf === null) {
      this.#try(partition, row, time);
      return this.#removeIfEmpty(partition);
    }
    if (!partition.waiting.has(time)) this.#tryLater(key, time);
    if (partition.laterCount > 0 || partition.waitingCount >= this.inlineCountMax) {
      partition.laterCount++;
      return this.#later.add(key, new LaterRow(row, time));
    }
    this.#state.heldRowCount++;
    partition.waitingCount++;
    if (partition.waiting.get(time)?.push(row) === undefined) partition.waiting.set(time, [row]);
  }

  protected override advance(time: number): void {
    if (this.#due.isDue(time) || this.#expiring.isDue(time)) this.release(this.#tryUntil(time), time);
    else super.advance(time);
  }

  #find(key: RowKey): Partition | undefined {
    this.#state.use(key);
    return this.#partitions.get(key);
  }

  /** Call this before the row is added. If the other rows with its time are on disk, they get a second timer. */
  #tryLater(key: RowKey, time: number): void {
    if (!this.#later.hasInMemory(key, time, time)) this.#due.add(time, key);
  }

  *#tryUntil(watermark: number): Work {
    for (const { time, what: key } of this.#due.takeUntil(watermark)) {
      const partition = this.#find(key);
      if (partition === undefined) continue;
      this.#state.change(partition);
      for (const [at, row] of this.#takeWaiting(key, partition, time).sort(this.#options.order).entries()) {
        if (at > 0) yield;
        this.#try(partition, row, time);
      }
      this.#removeIfEmpty(partition);
      yield holdsNoRecord;
    }
    for (const [key] of this.#expiring.takeUntil(watermark)) {
      const partition = this.#find(key);
      if (partition !== undefined) this.#expire(partition, watermark);
      yield holdsNoRecord;
    }
  }

  #takeWaiting(key: RowKey, partition: Partition, time: number): Row[] {
    const rows = partition.waiting.get(time) ?? [];
    partition.waiting.delete(time);
    partition.waitingCount -= rows.length;
    this.#state.heldRowCount -= rows.length;
    if (partition.laterCount === 0) return rows;
    for (const later of this.#later.until(key, time)) {
      this.#later.remove(key, later);
      partition.laterCount--;
      rows.push(later.row);
    }
    return rows;
  }

  #expireLater({ attempts, groupBy }: Partition): void {
    const { timeOf, withinMs } = this.#options;
    if (withinMs === null || timeOf === null || attempts.length === 0) return;
    // The attempts are in the order in which they began.
    this.#expiring.set(this.#keyOfGroup(groupBy), attempts[0]!.startTime + withinMs);
  }

  /** Gives up the attempts that no row after this watermark can continue. Otherwise a partition that gets no more rows would keep them forever. */
  #expire(partition: Partition, watermark: number): void {
    const withinMs = this.#options.withinMs!;
    partition.attempts = partition.attempts.filter(({ startTime }) => startTime + withinMs > watermark);
    this.#state.change(partition);
    this.#sendComplete(partition);
    this.#countTaken(partition);
    this.#expireLater(partition);
    this.#removeIfEmpty(partition);
  }

  /**
   * Removes a partition that holds no row. Its next row makes a new one, which numbers its rows from 0 again. Only `^` would notice that, so
   * with `^` the partition stays.
   */
  #removeIfEmpty(partition: Partition): void {
    const { groupBy, laterCount, takenCount, waiting } = partition;
    if (takenCount > 0 || waiting.size > 0 || laterCount > 0 || this.#options.startsAnchored) return;
    this.#partitions.delete(this.#keyOfGroup(groupBy));
    this.#state.remove(partition);
  }

  #try(partition: Partition, row: Row, time: number): void {
    const { startsAnchored, withinMs } = this.#options;
    const steps = this.#steps;
    const number = partition.rowCount++;
    if (withinMs !== null)
      partition.attempts = partition.attempts.filter(({ startTime }) => time - startTime < withinMs);
    const { attempts } = partition;
    partition.attempts = [];
    for (const { startNumber, startTime, step, taken } of attempts)
      this.#take(partition, steps.next[step]!, { row, number, startNumber, startTime, before: taken });
    if (!startsAnchored || number === 0)
      this.#take(partition, steps.first, { row, number, startNumber: number, startTime: time, before: null });
    if (partition.attempts.length > attemptCountMax) partition.attempts = firstWays(partition.attempts);
    this.#sendComplete(partition);
    this.#countTaken(partition);
    this.#expireLater(partition);
    if (this.#limit !== null && this.#state.heldRowCount > this.#limit.rowCountMax) this.#limit.onExcess();
  }

  #countTaken(partition: Partition): void {
    const count = takenCountOf(partition.attempts) + takenCountOf(partition.complete);
    const addedCount = count - partition.takenCount;
    this.#state.heldRowCount += addedCount;
    partition.takenCount = count;
    if (addedCount > 0) this.#state.gauge.onChanged(partition, addedCount);
  }

  /** Compares the row with these steps of the pattern, in their order. For a step that the row matches, adds a partial match that ends with this row. */
  #take(
    partition: Partition,
    next: readonly NextStep[],
    { before, number, row, startNumber, startTime }: Omit<TakenRow, "variable"> & Omit<Attempt, "step" | "taken">,
  ): void {
    const { conditions } = this.#options;
    const steps = this.#steps;
    for (const { isGreedy, isRefused, step } of next) {
      const variable = steps.variables[step]!;
      const taken: TakenRow = { variable, row, number, before };
      if (conditions[variable]?.(taken) === false) continue;
      if (isRefused) return;
      const attempt: Attempt = { step, taken, startNumber, startTime };
      if (steps.isLast[step]) partition.complete.push(attempt);
      if (steps.next[step]!.length > 0) partition.attempts.push(attempt);
      if (isGreedy) return;
    }
  }

  /**
   * Sends the complete matches in the order in which they begin. Stops at a match that must wait, because a match that began earlier may still become complete.
   */
  #sendComplete(partition: Partition): void {
    partition.complete.sort((one, other) => one.startNumber - other.startNumber);
    for (let match = partition.complete[0]; match !== undefined; match = partition.complete[0]) {
      const { startNumber } = match;
      if (partition.attempts.some((attempt) => attempt.startNumber < startNumber)) return;
      partition.complete.shift();
      const isSkipped = this.#skipped(match);
      this.output.onRow(rowKinds.insert, [...partition.groupBy, ...this.#options.measure(match.taken)]);
      partition.attempts = partition.attempts.filter((attempt) => !isSkipped(attempt.startNumber));
      partition.complete = partition.complete.filter((other) => !isSkipped(other.startNumber));
    }
  }

  /**
   * AFTER MATCH SKIP: after this match, some other matches must be dropped. Which ones depends on the row with which they begin. The returned function gets the
   * number of that row, and returns true if the match must be dropped.
   */
  #skipped({ startNumber, taken }: Attempt): (start: number) => boolean {
    const { after } = this.#options;
    if (!("variable" in after))
      return after.skip === "toNextRow" ? (start) => start === startNumber : (start) => start <= taken.number;
    const to = (after.skip === "toFirst" ? firstOf : lastOf)(taken, [after.variable], 0);
    if (to === null)
      throw new RowError(
        `AFTER MATCH SKIP TO ${after.name}: the match has no row of ${after.name}. Skip to a variable that every match has`,
      );
    if (to.number === startNumber)
      throw new RowError(
        `AFTER MATCH SKIP TO ${after.name}: this is the first row of the match, which would be found again and again. Skip to a later row`,
      );
    return (start) => start < to.number;
  }
}

/** How many rows these attempts have taken. An attempt takes consecutive rows, so the numbers of its first and its last row tell that. */
function takenCountOf(attempts: readonly Attempt[]): number {
  let count = 0;
  for (const { startNumber, taken } of attempts) count += taken.number - startNumber + 1;
  return count;
}

/**
 * A pattern may fit the same rows in several ways, each of which is an attempt. Of the attempts that began at the same row and are now at the same step of the
 * pattern, keeps only the first one.
 */
function firstWays(attempts: readonly Attempt[]): Attempt[] {
  const seen = new Set<string>();
  return attempts.filter(({ startNumber, step }) => {
    const way = `${startNumber} ${step}`;
    return !seen.has(way) && seen.add(way);
  });
}
