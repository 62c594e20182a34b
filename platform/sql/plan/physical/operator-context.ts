// What a step needs to make its operator: functions that compute its expressions, and whether the next step wants the old rows of updates.

import { type AggregateCall, compile, type RunContext, type TypedExpression } from "../../expressions/index.ts";
import { Aggregates, Calc, FinalRows, projection, type RowFunction, type RowOrder } from "../../operators/index.ts";
import { type Comparer, comparerOf } from "../../values/index.ts";
import type { Row, Value } from "../../values/value.ts";
import type { PlanColumn } from "../base/column.ts";
import type { OpenLookUp } from "../base/context.ts";
import type { SortColumn } from "../logical/node.ts";

/** The operator that computes an expression. Functions such as CURRENT_WATERMARK ask for its watermark. */
interface Owner {
  readonly watermark: number;
}

export class OperatorContext {
  /** Whether the step has to send the old row of each update. */
  readonly sendsBefore: boolean;
  readonly openLookUp: OpenLookUp;
  readonly #run: RunContext;
  #owner: Owner | null = null;

  constructor(run: RunContext, { openLookUp }: { readonly openLookUp: OpenLookUp }, sendsBefore: boolean) {
    this.sendsBefore = sendsBefore;
    this.openLookUp = openLookUp;
    this.#run = {
      now: () => run.now(),
      random: () => run.random(),
      timeZone: run.timeZone,
      changed: run.changed,
      watermark: () =>
        this.#owner === null || this.#owner.watermark === Number.NEGATIVE_INFINITY ? null : this.#owner.watermark,
    };
  }

  /** Each step calls this with the operator that it has made, so that CURRENT_WATERMARK in its expressions finds the operator's watermark. */
  own<Operator extends Owner>(operator: Operator): Operator {
    this.#owner = operator;
    return operator;
  }

  value(expression: TypedExpression): (row: Row) => Value {
    return compile(expression, this.#run);
  }

  /** Makes the function that tells whether all conditions are true for a row. Null: there are no conditions. */
  condition(conditions: readonly TypedExpression[]): RowFunction | null {
    const [first, ...rest] = conditions.map((condition) => this.value(condition));
    if (first === undefined) return null;
    if (rest.length === 0) return first;
    return (row: Row) => first(row) === true && rest.every((condition) => condition(row) === true);
  }

  row(expressions: readonly TypedExpression[]): RowFunction<Row> {
    return projection(
      expressions.map((expression) => (expression.kind === "column" ? expression.index : this.value(expression))),
    ) as RowFunction<Row>;
  }

  /** Makes an operator that keeps only these columns, in this order. */
  pick(columns: readonly number[]): Calc {
    return new Calc({ condition: null, project: projection(columns) });
  }

  /** Makes an operator that collects all changes, and sends the rows that are left at the end of the input. */
  settle(): FinalRows {
    return new FinalRows();
  }

  aggregates(calls: readonly AggregateCall[], retracts: boolean): Aggregates {
    return new Aggregates(
      calls.map((call) => ({
        aggregation: call.make(retracts, this.#run.changed),
        args: call.args.map((arg) => this.value(arg)),
        filter: call.filter === null ? null : this.value(call.filter),
        keepsArgs: call.isDistinct,
      })),
    );
  }
}

/** Makes the function that compares two rows as ORDER BY asks for. */
export function rowOrder(orderBy: readonly SortColumn[], columns: readonly PlanColumn[]): RowOrder {
  const keys = orderBy.map(({ index, isDescending, nullsFirst }) => ({
    index,
    isDescending,
    nullsFirst,
    compare: comparerOf(columns[index]!.type) as Comparer,
  }));
  return (one: Row, other: Row) => {
    for (const { compare, index, isDescending, nullsFirst } of keys) {
      const left = one[index]!;
      const right = other[index]!;
      if (left === null || right === null) {
        if (left !== right) return (left === null) === nullsFirst ? -1 : 1;
        continue;
      }
      const order = compare(left, right);
      if (order !== 0) return isDescending ? -order : order;
    }
    return 0;
  };
}
