// OVER with ORDER BY a column that is not a time attribute. A new row can change the results of all rows that come after it in this order. These rows are sent
// again with their new results.

import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import type { Work } from "../base/backlog.ts";
import { areEqual, areRowsEqual, keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, type RowOrder, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { firstPlaceOf, placeFor } from "../ranks/top-rows.ts";
import { KeyedRow } from "../state/rows-by-key.ts";
import { StateTable } from "../state/state-table.ts";

export interface ValueOverOptions {
  readonly partitionBy: readonly number[];
  readonly order: RowOrder;
  readonly aggregates: Aggregates;
  /** How many of the functions with OVER have their results in the output. The others are computed only to see whether a row has changed, as in Flink. */
  readonly sentCallCount: number;
  /** With RANGE, rows that are equal by ORDER BY get the same result. */
  readonly unit: "ROWS" | "RANGE";
  readonly sendsBefore: boolean;
  readonly ttlMs: number;
}

class AnsweredRow extends KeyedRow {
  /** The results of all functions with OVER for this row. */
  answers: Row = [];
}

export class ValueOver extends SingleInput {
  readonly #options: ValueOverOptions;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #partitions = new Map<RowKey, AnsweredRow[]>();
  readonly #state: StateTable<AnsweredRow>;
  /** For some long partitions, the accumulators of all their rows. A row at the end then needs no other row. */
  readonly #totals = new WeakMap<readonly AnsweredRow[], Accumulators>();

  constructor(options: ValueOverOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.partitionBy);
    this.#state = new StateTable<AnsweredRow>(this, {
      ttlMs: options.ttlMs,
      all: () => [...this.#partitions.values()].flat(),
      save: ({ answers, row }) => [row, answers],
      groups: {
        keyOf: ([row]) => this.#keyOf(row as Row),
        memberOf: (_, id) => id,
        mayBeLarge: true,
        isInMemory: (key) => this.#partitions.has(key),
        clear: () => this.#partitions.clear(),
      },
      load: ([row, answers]) => {
        const answered = new AnsweredRow(row as Row);
        answered.answers = answers as Row;
        const rows = this.#rowsOf(answered.row);
        rows.splice(placeFor(rows, answered.row, options.order), 0, answered);
        return answered;
      },
      forget: (answered) => {
        const rows = this.#rowsOf(answered.row);
        rows.splice(rows.indexOf(answered, firstPlaceOf(rows, answered.row, options.order)), 1);
        this.#totals.delete(rows);
        if (rows.length === 0) this.#partitions.delete(this.#keyOf(answered.row));
      },
    });
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) return this.holdRow(kind, row);
    this.#state.use(this.#keyOf(row));
    this.backlog.run(isRemoval(kind) ? this.#remove(row) : this.#insert(kind, row));
  }

  #rowsOf(row: Row): AnsweredRow[] {
    const key = this.#keyOf(row);
    let rows = this.#partitions.get(key);
    if (rows === undefined) {
      rows = [];
      this.#partitions.set(key, rows);
    }
    return rows;
  }

  #insert(kind: RowKind, row: Row): Work {
    const rows = this.#rowsOf(row);
    const place = placeFor(rows, row, this.#options.order);
    const answered = new AnsweredRow(row);
    rows.splice(place, 0, answered);
    const from = this.#firstChange(rows, place);
    if (from < rows.length - 1) this.#totals.delete(rows);
    return this.#answer(rows, from, (each, answers) => {
      if (each !== answered) return this.#correct(each, answers);
      each.answers = answers;
      this.#state.add(each);
      this.output.onRow(kind, this.#result(each));
    });
  }

  *#remove(row: Row): Work {
    const { order } = this.#options;
    const rows = this.#partitions.get(this.#keyOf(row));
    // Nothing is left of the partition, because its state has expired.
    if (rows === undefined) return;
    let place = firstPlaceOf(rows, row, order);
    while (place < rows.length && !areRowsEqual(rows[place]!.row, row)) place++;
    const answered = rows[place];
    if (answered === undefined) return;
    const from = this.#firstChange(rows, place);
    rows.splice(place, 1);
    this.#totals.delete(rows);
    this.#state.remove(answered);
    this.output.onRow(rowKinds.delete, this.#result(answered));
    if (rows.length === 0) this.#partitions.delete(this.#keyOf(row));
    else yield* this.#answer(rows, from, (each, answers) => this.#correct(each, answers));
  }

  /**
   * Returns the index of the first row whose results change when the row at `place` is added or removed. With ROWS, that is `place` itself. With RANGE, it is
   * the first row that has the same values as that row in the columns of ORDER BY, because all such rows have the same results.
   */
  #firstChange(rows: readonly AnsweredRow[], place: number): number {
    return this.#options.unit === "ROWS" ? place : firstPlaceOf(rows, rows[place]!.row, this.#options.order);
  }

  /** Computes the results of the rows from the index `from` on. */
  *#answer(rows: readonly AnsweredRow[], from: number, onAnswers: (row: AnsweredRow, answers: Row) => void): Work {
    const { aggregates, order, unit } = this.#options;
    const totals = this.#totals.get(rows);
    const accumulators = totals ?? aggregates.create();
    for (let at = totals === undefined ? 0 : from; at < rows.length;) {
      let end = at + 1;
      if (unit === "RANGE") while (end < rows.length && order(rows[at]!.row, rows[end]!.row) === 0) end++;
      for (let next = at; next < end; next++) aggregates.add(accumulators, rows[next]!.row);
      if (at >= from) {
        const answers = aggregates.calls.map((_, call) => aggregates.result(accumulators, call));
        for (let next = at; next < end; next++) yield onAnswers(rows[next]!, answers);
      } else if (at % this.inlineCountMax === 0) yield;
      at = end;
    }
    if (rows.length > this.inlineCountMax) this.#totals.set(rows, accumulators);
  }

  #correct(answered: AnsweredRow, answers: Row): void {
    if (answers.every((answer, at) => areEqual(answer, answered.answers[at]))) return;
    const old = this.#result(answered);
    answered.answers = answers;
    this.#state.change(answered);
    if (this.#options.sendsBefore) this.output.onRow(rowKinds.updateBefore, old);
    this.output.onRow(rowKinds.updateAfter, this.#result(answered));
  }

  #result({ answers, row }: AnsweredRow): Row {
    return [...row, ...answers.slice(0, this.#options.sentCallCount)];
  }
}
