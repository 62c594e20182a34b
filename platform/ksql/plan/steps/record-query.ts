// Filters and projects one source's records without a topology, for pull queries and for push queries that share a
// consumer.
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { Row } from "@blumfeld/sql/values";
import type { Expression } from "../../syntax/tree.ts";
import type { Analysis } from "../analysis/analyze.ts";
import type { PlanEnvironment, QueryRun } from "../base/environment.ts";
import { predicateOf, projector, scopeOf, typeCondition, usedBy } from "../base/layout.ts";
import { typeColumns } from "./row-steps.ts";
import { type SourceRecord, SourceRows } from "./source-rows.ts";
import { type Explosion, explosionOf } from "./table-functions.ts";

export class RecordQuery {
  readonly rows: SourceRows;
  readonly results: readonly TypedExpression[];
  readonly #condition: TypedExpression | null;
  readonly #explosion: Explosion | null;

  /**
   * Types the WHERE and the `expressions` that are computed for each row that passes it. The rows get only the key and
   * system columns that these use. The "explosion" is the step for table functions such as EXPLODE, or null.
   */
  constructor({ names, where }: Analysis, expressions: readonly Expression[], environment: PlanEnvironment) {
    const from = names.sources[0]!;
    const isNamed = usedBy([...expressions, where]);
    // The header columns are always included, because a row from a table's store has them after its value columns.
    const isHeader = (name: string) =>
      from.source.columns.some((each) => each.name === name && each.part === "headers");
    this.rows = new SourceRows(from, (slot) => isNamed(slot) || isHeader(slot.name), environment);
    const { slots } = this.rows;
    this.#condition = where && typeCondition("WHERE", where, scopeOf(slots, environment));
    this.#explosion = explosionOf(expressions, slots, from.source.type === "TABLE", environment);
    this.results = typeColumns(this.#explosion?.results ?? expressions, this.#explosion?.slots ?? slots, environment);
  }

  /** Returns the function that computes the results of a source's row. */
  onRows(run: QueryRun): (row: Row) => Row[] {
    const passes = this.#condition && predicateOf(this.#condition, run, "WhereFilter");
    const explode = this.#explosion?.rowsOf(run);
    const project = projector(this.results, run, "Project");
    return (row) => (passes?.(row) === false ? [] : (explode?.(row) ?? [row]).map(project));
  }

  /** Returns the function that computes the results of a record. It does not change the record. */
  onRecords(run: QueryRun): (record: SourceRecord) => Row[] {
    const complete = this.rows.completer(run);
    const resultsOf = this.onRows(run);
    return (record) => {
      if (record.value === null) return [];
      const value = [...record.value];
      // `complete` appends the key and system columns to `value`, and returns the row's time, which is negative if the
      // row has no valid one. The -1 is the partition's time, which only Streams knows.
      return complete({ ...record, value }, -1) < 0 ? [] : resultsOf(value);
    };
  }
}
