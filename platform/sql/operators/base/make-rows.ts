// Operators that make several rows of one.

import type { Work } from "./backlog.ts";
import type { Row, RowFunction, RowKind } from "./row.ts";
import { SingleInput } from "./row-operator.ts";
import { spendSteps } from "./work-meter.ts";

/** GROUPING SETS, CUBE and ROLLUP: sends each row several times, once for each grouping set. */
export class Expand extends SingleInput {
  readonly #projections: readonly RowFunction<Row>[];

  constructor(projections: readonly RowFunction<Row>[]) {
    super();
    this.#projections = projections;
  }

  override onRow(kind: RowKind, row: Row): void {
    spendSteps(this.#projections.length);
    for (const project of this.#projections) this.output.onRow(kind, project(row));
  }
}

/** UNNEST and table functions: joins each row with the rows that the function returns for it. */
export class Correlate extends SingleInput {
  readonly #rowsOf: RowFunction<Iterable<Row>>;
  readonly #condition: RowFunction | null;
  /**
   * The nulls that a left join puts into the table function's columns if a row has no match. If this field itself is null, rows without a match are left out.
   */
  readonly #padding: Row | null;

  /**
   * `rowsOf` returns the rows with which an input row may be joined. `condition` is the join condition: it gets the input row joined with one of these rows.
   */
  constructor(options: {
    readonly rowsOf: RowFunction<Iterable<Row>>;
    readonly condition: RowFunction | null;
    readonly padding: Row | null;
  }) {
    super();
    this.#rowsOf = options.rowsOf;
    this.#condition = options.condition;
    this.#padding = options.padding;
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.backlog.isPaused) this.holdRow(kind, row);
    else this.backlog.run(this.#join(kind, row));
  }

  *#join(kind: RowKind, row: Row): Work {
    let isAlone = true;
    let madeCount = 0;
    for (const made of this.#rowsOf(row)) {
      if (++madeCount > 1) yield spendSteps();
      const joined = [...row, ...made];
      if (this.#condition !== null && this.#condition(joined) !== true) continue;
      isAlone = false;
      this.output.onRow(kind, joined);
    }
    if (isAlone && this.#padding !== null) this.output.onRow(kind, [...row, ...this.#padding]);
  }
}
