// Which value stands where in the rows between two steps of a query, and the functions that compute with such rows.
import type { Compute, TypedExpression } from "@blumfeld/sql/expressions";
import type { Row, Value } from "@blumfeld/sql/values";
import type { Field } from "../../base/columns.ts";
import { type Place, refusal } from "../../base/errors.ts";
import { typeText } from "../../base/types.ts";
import { resolveType } from "../../catalog/types.ts";
import { computeOf, type RowContext, type Scope, typeExpression } from "../../expressions/index.ts";
import { expressionText } from "../../syntax/text.ts";
import { type Expression, type ExpressionOf, nodesOf } from "../../syntax/tree.ts";
import type { PlanEnvironment, QueryRun, RowOutcome } from "./environment.ts";

/** A column of a source, by the source's alias. Columns that the query makes have no source. */
export interface Slot extends Field {
  readonly source: string | null;
}

type Named = Pick<Slot, "source" | "name">;

export const isSameSlot = (one: Named, other: Named): boolean => one.source === other.source && one.name === other.name;

export const columnNode = ({ name, source }: Named, at: Place): ExpressionOf<"column"> => ({
  kind: "column",
  source,
  name,
  args: [],
  at,
});

/** Returns the function that tells whether a column occurs in one of the expressions. */
export function usedBy(expressions: readonly (Expression | null)[]): (slot: Slot) => boolean {
  const columns = expressions
    .flatMap((expression) => (expression === null ? [] : nodesOf(expression)))
    .filter((node) => node.kind === "column");
  return (slot) => columns.some((column) => isSameSlot(column, slot));
}

/** Returns the scope for typing expressions over rows that have these columns, in this order. */
export function scopeOf(slots: readonly Slot[], { catalog, functions, settings }: PlanEnvironment): Scope {
  return {
    functions,
    settings,
    type: (node) => resolveType(node, catalog.types),
    column(node) {
      const index = slots.findIndex((slot) => isSameSlot(slot, node));
      if (index < 0) throw refusal(`The column ${expressionText(node)} cannot be used here.`, node.at);
      return { kind: "column", index, type: slots[index]!.type };
    },
  };
}

/** Types the condition of WHERE or HAVING. */
export function typeCondition(clause: string, condition: Expression, scope: Scope): TypedExpression {
  const typed = typeExpression(condition, scope);
  if (typed.type.kind === "BOOLEAN") return typed;
  const found = `${expressionText(condition)} has the type ${typeText(typed.type)}`;
  throw refusal(`${clause} needs a BOOLEAN, but ${found}. Compare it with a value.`, condition.at);
}

/** Returns what expressions need while they run. A failure that they report is logged under the name of this `step`. */
export const rowContextOf = (run: QueryRun, step: string): RowContext => ({
  now: () => run.now(),
  random: () => run.random(),
  report: (error) => run.log(step, error, null, "changed"),
});

/**
 * Compiles an expression into a function of a row. If that fails for a row, the failure is logged and the result is
 * null. `step` and `outcome` are only for the log: they name the part of the query, and say what becomes of the row.
 */
export function computeOrNull(expression: TypedExpression, run: QueryRun, step: string, outcome: RowOutcome): Compute {
  const compute = computeOf(expression, rowContextOf(run, step));
  // A column or a literal cannot fail.
  if (expression.kind !== "call") return compute;
  return (row) => {
    try {
      return compute(row);
    } catch (error) {
      run.log(step, error, row, outcome);
      return null;
    }
  };
}

/** Makes a row of the values of several functions. */
export function rowMaker(computes: readonly Compute[]): (row: Row) => Value[] {
  const { length } = computes;
  // This runs for each record. The index is below `length`, so each function exists.
  return (row) => {
    const made = new Array<Value>(length);
    for (let index = 0; index < length; index++) made[index] = computes[index]!(row);
    return made;
  };
}

/** Makes a row of the values of several expressions, with null for those that fail. */
export const projector = (expressions: readonly TypedExpression[], run: QueryRun, step: string) =>
  rowMaker(expressions.map((expression) => computeOrNull(expression, run, step, "changed")));

/** Compiles a condition. A row for which it is null, or fails, does not pass. */
export function predicateOf(condition: TypedExpression, run: QueryRun, step: string): (row: Row) => boolean {
  const compute = computeOrNull(condition, run, step, "skipped");
  return (row) => compute(row) === true;
}
