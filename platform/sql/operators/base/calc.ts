// SELECT without aggregates, and WHERE: computes the result rows, and leaves out the rows for which the condition is not true.
import type { Row, RowFunction, RowKind } from "./row.ts";
import { SingleInput } from "./row-operator.ts";

export interface CalcOptions {
  /** The condition of WHERE. Null: no row is left out. */
  readonly condition: RowFunction | null;
  /** Computes the result row. Null: rows are passed on unchanged. */
  readonly project: RowFunction<Row> | null;
}

export class Calc extends SingleInput {
  readonly #condition: RowFunction | null;
  readonly #project: RowFunction<Row> | null;

  constructor({ condition, project }: CalcOptions) {
    super();
    this.#condition = condition;
    this.#project = project;
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.#condition !== null && this.#condition(row) !== true) return;
    this.output.onRow(kind, this.#project === null ? row : this.#project(row));
  }
}

/** Where a value of the result row comes from: the number of a column to copy, or a function to compute. */
export type Projected = number | RowFunction;

/** Makes the function that computes a whole result row. */
export function projection(values: readonly Projected[]): RowFunction<Row> {
  if (values.every((value) => typeof value === "number")) return pick(values);
  const functions = values.map((value): RowFunction => (typeof value === "number" ? (row) => row[value] : value));
  const { length } = functions;
  return (row) => {
    const result = new Array<unknown>(length);
    for (let at = 0; at < length; at++) result[at] = functions[at]!(row);
    return result;
  };
}

/** For rows of a few columns the array is written out, because that is several times faster than a loop. */
function pick(columns: readonly number[]): RowFunction<Row> {
  const [a, b, c, d] = columns as [number, number, number, number];
  switch (columns.length) {
    case 1:
      return (row) => [row[a]];
    case 2:
      return (row) => [row[a], row[b]];
    case 3:
      return (row) => [row[a], row[b], row[c]];
    case 4:
      return (row) => [row[a], row[b], row[c], row[d]];
  }
  return (row) => {
    const result = new Array<unknown>(columns.length);
    for (let at = 0; at < columns.length; at++) result[at] = row[columns[at]!];
    return result;
  };
}
