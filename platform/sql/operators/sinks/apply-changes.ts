// Keeps the current row of each key of a table that change data capture delivers, and sends what each incoming change
// does to these rows. So a change that arrives twice counts once, and an update or a delete needs no old row.
import { finish, holdsNoRecord, type Work } from "../base/backlog.ts";
import { areRowsEqual, keyOfColumns, type RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { RowError } from "../base/row-error.ts";
import { endOfInput, type KeptTable, type RowInput, RowOperator } from "../base/row-operator.ts";
import { RowLayouts, RowsByKey } from "../state/rows-by-key.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";

export interface ApplyChangesOptions {
  /** The name and type of each column, by which a changed query finds its values in stored rows. */
  readonly columns: readonly string[];
  readonly key: readonly number[];
  /** Whether a new job reads the changes from their beginning. A key without a stored row then has no row. */
  readonly readsFromBeginning: boolean;
  /** The columns that can hold a placeholder for "this value has not changed", each with the test for it. */
  readonly placeholders: readonly (readonly [column: number, isPlaceholder: (value: unknown) => boolean])[];
  /** Columns that describe the change itself, such as its time. A retracted row gets them from the incoming change. */
  readonly changeColumns: readonly number[];
  readonly ttlMs: number;
  /** The error message for a row whose placeholder in this column stands for a value that was never read. */
  missingValue(row: Row, column: number): string;
  /** The error message for an update without its old row, if the job has sent that row but does not have all of it. */
  missingOldRow(row: Row): string;
}

const tombstones = new WeakSet<Row>();

/** Marks the row of a delete as a tombstone: it has only the key, so it cannot stand for a row that is not stored. */
export function asTombstone<Given extends Row>(row: Given): Given {
  tombstones.add(row);
  return row;
}

/** How long a deleted key is remembered, to recognize a repeat of its delete, if the state has no time to live. */
const deletedKeyTtlMs = 24 * 3_600_000;

/** How long a row with an unknown value waits for the change that deletes or completes it, before the job fails. */
export const incompleteRowWaitMs = 30_000;

/** Fills the columns that an earlier query has not stored with the values of a change. */
const completed = (stored: Row, change: Row): Row =>
  stored.includes(undefined) ? stored.map((value, column) => (value === undefined ? change[column] : value)) : stored;

class Origin extends StateRecord {
  /** False: the job resumed from a checkpoint without this operator's state, so rows were sent that it has not seen. */
  hasSeenAll = false;
  lastTruncate = "";
  /** When the first row since the start or the last truncate was stored. Null: none was. */
  filledMs: number | null = null;
  /** The shortest time to live that any run has had since then. */
  ttlMsMin = Number.POSITIVE_INFINITY;
}

export class ApplyChanges extends RowOperator {
  readonly #options: ApplyChangesOptions;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #origin = new Origin();
  readonly #originState: StateTable<Origin>;
  readonly #rows: RowsByKey;
  /** The keys that were deleted recently. They are only needed if a key without a stored row may have a row. */
  readonly #deleted: RowsByKey;
  /** Rows that were not sent, because the value for one of their placeholders is not known. */
  readonly #incomplete: RowsByKey;
  readonly #incompleteSince = new Map<RowKey, number>();
  #openCount = 0;
  #splitCount = 0;
  #isResumed = true;

  constructor(options: ApplyChangesOptions) {
    super();
    const { key, ttlMs } = options;
    this.#options = options;
    this.#keyOf = keyOfColumns(key);
    const layouts = new RowLayouts(options.columns);
    this.#originState = new StateTable<Origin>(this, {
      ttlMs: 0,
      all: () => [this.#origin],
      save: (origin) => [origin.hasSeenAll, layouts.all, origin.lastTruncate, origin.filledMs, origin.ttlMsMin],
      // The rows in a checkpoint without the last two values may have any age.
      load: ([hasSeenAll, stored, lastTruncate = "", filledMs = 0, formerTtlMs = this.#ttlMs]) => {
        layouts.restore(stored as RowLayouts["all"]);
        const ttlMsMin = Math.min(formerTtlMs as number, this.#ttlMs);
        return Object.assign(this.#origin, { hasSeenAll, lastTruncate, filledMs, ttlMsMin });
      },
    });
    this.#origin.ttlMsMin = this.#ttlMs;
    this.#originState.add(this.#origin);
    const shared = { keyOf: this.#keyOf, layouts, mayBeOnDisk: true };
    this.#rows = new RowsByKey(this, { ...shared, ttlMs });
    this.#deleted = new RowsByKey(this, { ...shared, ttlMs: ttlMs || deletedKeyTtlMs });
    this.#incomplete = new RowsByKey(this, { ...shared, ttlMs: 0, mayBeOnDisk: false });
  }

  /** Call this before the first row if the job starts without a checkpoint. */
  start(): void {
    this.#origin.hasSeenAll = true;
    this.#isResumed = false;
  }

  /** Returns the input for one split of the source. What its changes do to the table is sent to `output`. */
  open(output: RowInput): RowInput {
    let before: Row | undefined;
    this.#openCount++;
    this.#splitCount++;
    // The rows that follow may be the first ones with these columns.
    this.#originState.change(this.#origin);
    const { backlog } = this;
    const input: RowInput = {
      onRow: (kind, row) => {
        if (backlog.isPaused) return this.#hold(input, kind, row);
        const old = before;
        before = undefined;
        if (kind === rowKinds.updateBefore) before = row;
        else if (kind === rowKinds.delete) this.#delete(row, output);
        else if (old === undefined || this.#keyOf(old) === this.#keyOf(row)) this.#put(kind, old, row, output);
        else {
          // The row under the former key has the values that the change has left out.
          const formerKey = this.#keyOf(old);
          const moved = this.#filled(row, this.#rows.get(formerKey) ?? this.#incomplete.get(formerKey));
          this.#delete(old, output);
          this.#put(rowKinds.insert, undefined, moved, output);
        }
      },
      onWatermark: (time) => {
        if (backlog.isPaused) return backlog.hold(() => input.onWatermark(time));
        if (time === endOfInput && --this.#openCount === 0)
          for (const { row } of this.#incomplete.inMemory.values()) this.#refuse(row);
        output.onWatermark(time);
      },
      onIdle: (isIdle) => (backlog.isPaused ? backlog.hold(() => input.onIdle(isIdle)) : output.onIdle(isIdle)),
      kept: this.#keptFor(output),
    };
    return input;
  }

  #hold(input: RowInput, kind: RowKind, row: Row): void {
    this.backlog.hold(() => input.onRow(kind, row));
  }

  #keptFor(output: RowInput): KeptTable {
    const operator = this;
    return {
      get isComplete() {
        return operator.#hasAllRowsNow;
      },
      get isResumed() {
        return operator.#isResumed;
      },
      get splitCount() {
        return operator.#splitCount;
      },
      get lastTruncate() {
        return operator.#origin.lastTruncate;
      },
      truncate: (name) => this.#truncate(name, output),
    };
  }

  #truncate(name: string, output: RowInput): void {
    this.#origin.lastTruncate = name;
    this.#origin.filledMs = null;
    this.#origin.ttlMsMin = this.#ttlMs;
    this.#originState.change(this.#origin);
    const deleteAll = (): void => this.backlog.run(this.#deleteAll(output));
    if (this.backlog.isPaused) this.backlog.hold(deleteAll);
    else deleteAll();
  }

  *#deleteAll(output: RowInput): Work {
    finish(this.#incomplete.takeAll());
    this.#incompleteSince.clear();
    for (const row of this.#rows.takeAll()) {
      if (row.includes(undefined))
        throw new RowError(
          "the table was truncated, and the savepoint from which the job started lacks columns of its rows: start the job again without its state",
        );
      this.#noteDeleted(this.#keyOf(row), row);
      output.onRow(rowKinds.delete, row);
      yield holdsNoRecord;
    }
  }

  override onClock(now: number): void {
    for (const [key, { row }] of this.#incomplete.inMemory) {
      const since = this.#incompleteSince.get(key);
      if (since === undefined) this.#incompleteSince.set(key, now);
      else if (now - since >= incompleteRowWaitMs) this.#refuse(row);
    }
  }

  /** Whether the operator has the row of every key that has one. */
  get #knowsAllRows(): boolean {
    return this.#origin.hasSeenAll && this.#options.readsFromBeginning && this.#options.ttlMs === 0;
  }

  /** Like `#knowsAllRows`, but also true while no row is old enough to have expired. */
  get #hasAllRowsNow(): boolean {
    const { filledMs, hasSeenAll, ttlMsMin } = this.#origin;
    const mayHaveExpired = filledMs !== null && this.host.now() - filledMs >= ttlMsMin;
    return hasSeenAll && this.#options.readsFromBeginning && !mayHaveExpired;
  }

  get #ttlMs(): number {
    return this.#options.ttlMs || Number.POSITIVE_INFINITY;
  }

  /** Whether this key may have a row although none is stored. The old row in a change is then taken on trust. */
  #isUnknown(key: RowKey): boolean {
    return !this.#knowsAllRows && this.#deleted.get(key) === undefined;
  }

  #put(kind: RowKind, before: Row | undefined, given: Row, output: RowInput): void {
    const key = this.#keyOf(given);
    const held = this.#takeIncomplete(key);
    let old = this.#rows.get(key);
    if (old === undefined && held === undefined && kind === rowKinds.updateAfter && this.#isUnknown(key)) {
      if (before === undefined && !this.#origin.hasSeenAll) throw new RowError(this.#options.missingOldRow(given));
      old = before;
    }
    if (old?.includes(undefined)) {
      if (before === undefined && kind !== rowKinds.insert) throw new RowError(this.#options.missingOldRow(given));
      old = completed(old, before ?? given);
    }
    const row = this.#filled(given, old ?? held);
    if (old === undefined && this.#placeholderIn(row) !== undefined) {
      // A repeated update of a row that was deleted since has no stored row. The repeated delete follows it.
      this.#incomplete.set(key, row);
      return;
    }
    if (old === undefined && !this.#knowsAllRows) this.#deleted.delete(key);
    if (this.#origin.filledMs === null) {
      this.#origin.filledMs = this.host.now();
      this.#originState.change(this.#origin);
    }
    const isSame = old !== undefined && areRowsEqual(old, row);
    if (!isSame || !this.#knowsAllRows) this.#rows.set(key, row);
    if (old === undefined) output.onRow(rowKinds.insert, row);
    // With a time to live, later operators need the update too, to keep their own state of the row.
    else if (!isSame || this.#options.ttlMs > 0) {
      output.onRow(rowKinds.updateBefore, this.#retracted(old, before ?? row));
      output.onRow(rowKinds.updateAfter, row);
    }
  }

  #delete(given: Row, output: RowInput): void {
    const key = this.#keyOf(given);
    const held = this.#takeIncomplete(key);
    const isTombstone = tombstones.has(given);
    const stored = this.#rows.get(key);
    if (stored === undefined && isTombstone) return;
    const isTrusted = stored === undefined && held === undefined && this.#isUnknown(key);
    const old = isTrusted ? given : stored && completed(stored, given);
    this.#rows.delete(key);
    this.#noteDeleted(key, given);
    if (old !== undefined) output.onRow(rowKinds.delete, isTombstone ? old : this.#retracted(old, given));
  }

  #noteDeleted(key: RowKey, row: Row): void {
    if (this.#knowsAllRows) return;
    const keyOnly = row.map((value, column) => (this.#options.key.includes(column) ? value : null));
    this.#deleted.set(key, keyOnly);
  }

  #takeIncomplete(key: RowKey): Row | undefined {
    if (this.#incomplete.inMemory.size === 0) return undefined;
    const row = this.#incomplete.get(key);
    this.#incomplete.delete(key);
    this.#incompleteSince.delete(key);
    return row;
  }

  #placeholderIn(row: Row): number | undefined {
    return this.#options.placeholders.find(([column, isPlaceholder]) => isPlaceholder(row[column]))?.[0];
  }

  /** Replaces the placeholders in a row with the values of its previous version. */
  #filled(row: Row, old: Row | undefined): Row {
    if (old === undefined || this.#placeholderIn(row) === undefined) return row;
    const filled = [...row];
    for (const [column, isPlaceholder] of this.#options.placeholders)
      if (isPlaceholder(row[column])) filled[column] = old[column] === undefined ? row[column] : old[column];
    return filled;
  }

  #retracted(old: Row, change: Row): Row {
    const { changeColumns } = this.#options;
    return changeColumns.length === 0 ? old : old.map((value, at) => (changeColumns.includes(at) ? change[at] : value));
  }

  #refuse(row: Row): never {
    throw new RowError(this.#options.missingValue(row, this.#placeholderIn(row)!));
  }
}
