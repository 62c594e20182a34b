// FOR SYSTEM_TIME AS OF an event time: joins each left row with the version of the right row that was valid at the left row's time. A left row waits until the
// watermark of both sides has passed its time.
import type { RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SeveralInputs } from "../base/row-operator.ts";
import { TimeQueue } from "../base/time-queue.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { concatenate } from "./join.ts";
import { TimedRows } from "./timed-rows.ts";

export interface TemporalSide {
  /** Returns the row's join key. Undefined: the row cannot match any other, because a column of its key is null. */
  readonly keyOf: RowFunction<RowKey | undefined>;
  readonly timeOf: RowFunction<number>;
}

export interface TemporalJoinOptions {
  readonly left: TemporalSide;
  readonly right: TemporalSide;
  readonly rightColumnCount: number;
  /** LEFT JOIN: whether left rows without a match are sent with nulls in place of the right side's columns. */
  readonly keepsLeft: boolean;
  /** Compares a left row with a version of the right row by the columns that the join compares besides the key. Null: there are no such columns. */
  readonly isSame: ((left: Row, version: Row) => boolean) | null;
  /** The part of the join condition that does not just compare the keys, as a function of the joined row. Null: there is no such part. */
  readonly condition: RowFunction | null;
  readonly ttlMs: number;
}

/**
 * Old versions of a right row are usually removed when a left row is joined. For keys without left rows they would pile up. So they are also removed each time
 * that the number of versions reaches a multiple of this number.
 */
const versionCountMax = 64;

class LeftRow extends StateRecord {
  readonly kind: RowKind;
  readonly row: Row;
  readonly time: number;

  constructor(kind: RowKind, row: Row, time: number) {
    super();
    this.kind = kind;
    this.row = row;
    this.time = time;
  }
}

/** A version of a row of the right table. It is valid from its time until the next version begins. */
class Version extends StateRecord {
  isDeleted: boolean;
  row: Row;
  readonly time: number;

  constructor(isDeleted: boolean, row: Row, time: number) {
    super();
    this.isDeleted = isDeleted;
    this.row = row;
    this.time = time;
  }
}

interface Bucket {
  readonly waiting: TimedRows<LeftRow>;
  /** The versions of the right row, in the order of their times. */
  versions: Version[];
  /** When the watermark reaches this time, the next left row that waits is joined. Null: no left row waits. */
  dueAt: number | null;
}

export class TemporalJoin extends SeveralInputs {
  readonly #options: TemporalJoinOptions;
  readonly #buckets = new Map<RowKey | undefined, Bucket>();
  readonly #due = new TimeQueue<RowKey | undefined>();
  readonly #nulls: Row;
  readonly #waiting: StateTable<LeftRow>;
  readonly #versions: StateTable<Version>;

  constructor(options: TemporalJoinOptions) {
    super(2);
    this.#options = options;
    this.#nulls = new Array(options.rightColumnCount).fill(null);
    const { left, right } = options;
    this.#waiting = new StateTable<LeftRow>(this, {
      ttlMs: 0,
      all: () => [...this.#buckets.values()].flatMap(({ waiting }) => [...waiting]),
      save: ({ kind, row, time }) => [kind, row, time],
      keyOf: ([, row]) => left.keyOf(row as Row),
      load: ([kind, row, time]) => {
        const waiting = new LeftRow(kind as RowKind, row as Row, time as number);
        this.#wait(left.keyOf(waiting.row), waiting);
        return waiting;
      },
    });
    this.#versions = new StateTable<Version>(this, {
      ttlMs: options.ttlMs,
      all: () => [...this.#buckets.values()].flatMap(({ versions }) => versions),
      save: ({ isDeleted, row, time }) => [isDeleted, row, time],
      keyOf: ([, row]) => right.keyOf(row as Row),
      load: ([isDeleted, row, time]) => {
        const version = new Version(isDeleted as boolean, row as Row, time as number);
        this.#insert(this.#bucket(right.keyOf(version.row)!).versions, version);
        return version;
      },
      forget: (version) => {
        const key = right.keyOf(version.row)!;
        const bucket = this.#bucket(key);
        bucket.versions = bucket.versions.filter((each) => each !== version);
        if (bucket.versions.length === 0 && bucket.waiting.size === 0) this.#buckets.delete(key);
      },
    });
  }

  override onRow(input: number, kind: RowKind, row: Row): void {
    if (input === 0) this.#onLeft(kind, row);
    else this.#onRight(kind, row);
  }

  protected override advance(time: number): void {
    for (const { time: dueAt, what: key } of this.#due.takeUntil(time)) {
      const bucket = this.#buckets.get(key);
      if (bucket !== undefined && bucket.dueAt === dueAt) this.#answer(key, bucket, time);
    }
    super.advance(time);
  }

  #onLeft(kind: RowKind, row: Row): void {
    const { keepsLeft, left } = this.#options;
    const key = left.keyOf(row);
    // A row whose key is null never finds a match, but with LEFT JOIN it waits like all others until it is sent without one.
    if (key === undefined && !keepsLeft) return;
    const waiting = new LeftRow(kind, row, left.timeOf(row));
    this.#wait(key, waiting);
    this.#waiting.add(waiting);
  }

  #onRight(kind: RowKind, row: Row): void {
    const { right } = this.#options;
    const key = right.keyOf(row);
    // The old row of an update (-U) is not needed: the new row has the same time, and replaces it.
    if (key === undefined || kind === rowKinds.updateBefore) return;
    const { versions } = this.#bucket(key);
    const time = right.timeOf(row);
    const same = versions.find((version) => version.time === time);
    if (same !== undefined) {
      same.isDeleted = isRemoval(kind);
      same.row = row;
      return this.#versions.change(same);
    }
    const version = new Version(isRemoval(kind), row, time);
    this.#insert(versions, version);
    this.#versions.add(version);
    if (versions.length % versionCountMax === 0) this.#removeOld(versions, this.watermark);
  }

  #bucket(key: RowKey | undefined): Bucket {
    let bucket = this.#buckets.get(key);
    if (bucket === undefined) {
      bucket = { waiting: new TimedRows(), versions: [], dueAt: null };
      this.#buckets.set(key, bucket);
    }
    return bucket;
  }

  #wait(key: RowKey | undefined, waiting: LeftRow): void {
    const bucket = this.#bucket(key);
    bucket.waiting.add(waiting);
    if (bucket.dueAt === null || waiting.time < bucket.dueAt) this.#lookAgain(key, bucket, waiting.time);
  }

  #lookAgain(key: RowKey | undefined, bucket: Bucket, time: number): void {
    bucket.dueAt = time;
    this.#due.add(time, key);
  }

  #insert(versions: Version[], version: Version): void {
    let at = versions.length;
    while (at > 0 && versions[at - 1]!.time > version.time) at--;
    versions.splice(at, 0, version);
  }

  /** Joins the waiting left rows that the watermark has passed, in the order in which they came. */
  #answer(key: RowKey | undefined, bucket: Bucket, watermark: number): void {
    const due = bucket.waiting.takeUntil(watermark);
    bucket.dueAt = null;
    for (const waiting of due) {
      this.#waiting.remove(waiting);
      this.#send(waiting, validAt(bucket.versions, waiting.time));
    }
    this.#removeOld(bucket.versions, watermark);
    if (bucket.waiting.size > 0) this.#lookAgain(key, bucket, bucket.waiting.firstTime);
    else if (bucket.versions.length === 0) this.#buckets.delete(key);
  }

  #send({ kind, row }: LeftRow, version: Version | undefined): void {
    const { condition, isSame, keepsLeft } = this.#options;
    const isValid = version !== undefined && !version.isDeleted && !this.#versions.hasExpired(version);
    if (isValid && (isSame === null || isSame(row, version.row))) {
      const joined = concatenate(row, version.row);
      if (condition === null || condition(joined) === true) return this.output.onRow(kind, joined);
    }
    if (keepsLeft) this.output.onRow(kind, concatenate(row, this.#nulls));
  }

  /** Removes the versions that no left row after the watermark can need, because a later version was already valid at the watermark. */
  #removeOld(versions: Version[], watermark: number): void {
    let oldCount = 0;
    while (oldCount + 1 < versions.length && versions[oldCount + 1]!.time <= watermark) oldCount++;
    for (const version of versions.splice(0, oldCount)) this.#versions.remove(version);
  }
}

function validAt(versions: readonly Version[], time: number): Version | undefined {
  return versions.findLast((version) => version.time <= time);
}
