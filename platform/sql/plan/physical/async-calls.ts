// Plans the calls of asynchronous functions. In SELECT and WHERE, a step before the others makes the calls, many at the same time, and adds their results to
// the rows as columns. In FROM, a step joins each row with those that the function returns for it.

import type { ScalarFunction, TypedExpression } from "../../expressions/index.ts";
import { type CallLimits, LookUpJoin, type LookUpRows, type Row } from "../../operators/index.ts";
import type { Row as SqlRow } from "../../values/value.ts";
import { plainColumn } from "../base/column.ts";
import type { RowsLater } from "../base/context.ts";
import { isDeterministic } from "../base/expression.ts";
import type { PlanSettings } from "../base/settings.ts";
import type { CorrelateNode } from "../logical/node.ts";
import { undivided } from "./division.ts";
import { expressionText } from "./expression-text.ts";
import { isInsertOnly, type PhysicalNode, physicalNode } from "./node.ts";
import type { OperatorContext } from "./operator-context.ts";

type Call = Extract<TypedExpression, { kind: "call" }>;
type AsyncCall = Call & { readonly fn: ScalarFunction & { readonly later: NonNullable<ScalarFunction["later"]> } };

const isAsync = (expression: TypedExpression): expression is AsyncCall =>
  expression.kind === "call" && expression.fn.later !== undefined;

export const hasAsync = (expression: TypedExpression): boolean =>
  isAsync(expression) || (expression.kind === "call" && expression.args.some(hasAsync));

/** The asynchronous calls that have no other asynchronous call among their arguments. */
function innermost(expression: TypedExpression): readonly AsyncCall[] {
  if (expression.kind !== "call") return [];
  const inner = expression.args.flatMap(innermost);
  return inner.length === 0 && isAsync(expression) ? [expression] : inner;
}

function replaced(
  expression: TypedExpression,
  results: ReadonlyMap<TypedExpression, TypedExpression>,
): TypedExpression {
  const result = results.get(expression);
  if (result !== undefined || expression.kind !== "call") return result ?? expression;
  return { ...expression, args: expression.args.map((arg) => replaced(arg, results)) };
}

export interface Awaited {
  /** The step that makes the calls. It adds their results as columns after those of `before`. */
  readonly step: PhysicalNode;
  /** The expressions that were passed to `awaitCalls`. Each call in them is replaced by the column that contains its result. */
  readonly expressions: readonly TypedExpression[];
}

interface AsyncStep {
  /** The step that sends the rows for which the function is called. */
  readonly before: PhysicalNode;
  /** Makes the calls for one row, and returns the rows with which it is joined. */
  readonly call: (row: Row) => Promise<readonly Row[]>;
  readonly addedColumnCount: number;
  readonly keepsAll: boolean;
  readonly condition: LookUpJoinCondition;
  /** How long the results for a row are kept, in case the row is withdrawn. */
  readonly ttlMs: number;
  readonly limits: CallLimits;
}

type LookUpJoinCondition = ReturnType<OperatorContext["condition"]>;

function joinLater({ addedColumnCount, before, call, condition, keepsAll, limits, ttlMs }: AsyncStep): LookUpJoin {
  const lookUp: LookUpRows = ([row], answer, fail) => void call(row as Row).then(answer, fail);
  return new LookUpJoin({
    // The whole row is the key, as one value. If the values of the row were the key, the function would not be called for rows with null in them.
    keyOf: (row) => [row],
    lookUp,
    condition,
    leftCondition: null,
    rightColumnCount: addedColumnCount,
    keepsLeft: keepsAll,
    retracts: !isInsertOnly(before.changes),
    ttlMs,
    limits,
  });
}

/** Plans steps that make the asynchronous calls in these expressions. The step after them reads the results from columns. */
export function awaitCalls(
  before: PhysicalNode,
  expressions: readonly TypedExpression[],
  settings: PlanSettings,
): Awaited {
  const calls = expressions.flatMap(innermost);
  if (calls.length === 0) return { step: before, expressions };
  const start = before.columns.length;
  const results = new Map<TypedExpression, TypedExpression>(
    calls.map((call, index) => [call, { kind: "column", index: start + index, type: call.type }]),
  );
  const step = physicalNode({
    name: "AsyncCalc",
    details: [["calls", calls.map((call) => expressionText(call, before.columns)).join(", ")]],
    inputs: [before],
    columns: [...before.columns, ...calls.map(({ type }, index) => plainColumn(`async${start + index}`, type))],
    keys: before.keys,
    canSkipBefore: false,
    needsBefore: () => true,
    hasRandomUpdates: before.hasRandomUpdates || (!isInsertOnly(before.changes) && !calls.every(isDeterministic)),
    create(operator) {
      const args = calls.map((call) => operator.row(call.args));
      return operator.own(
        joinLater({
          before,
          call: async (row) => [await Promise.all(calls.map(({ fn }, index) => fn.later(args[index]!(row) as SqlRow)))],
          addedColumnCount: calls.length,
          keepsAll: false,
          condition: null,
          ttlMs: settings.stateTtlMs,
          limits: settings.asyncLimits.scalars,
        }),
      );
    },
  });
  // Next, plan the asynchronous calls whose arguments contain the results of these calls.
  return awaitCalls(
    step,
    expressions.map((expression) => replaced(expression, results)),
    settings,
  );
}

/** Plans a call of an asynchronous table function in FROM. `plain` is the step that a synchronous table function would need in the same place. */
export function correlateLater(
  { args, columns, conditions, keepsAll }: CorrelateNode,
  rowsOf: RowsLater,
  plain: PhysicalNode,
  settings: PlanSettings,
): PhysicalNode {
  const [input] = plain.inputs;
  return {
    ...plain,
    name: "AsyncCorrelate",
    division: undivided,
    // When a row is updated or deleted, the function might return other rows than at its first call. So the step remembers which rows it has sent for each
    // input row.
    canSkipBefore: false,
    needsBefore: () => true,
    create(operator) {
      const argsOf = operator.row(args);
      return operator.own(
        joinLater({
          before: input!,
          call: (row) => rowsOf(argsOf(row) as SqlRow),
          addedColumnCount: columns.length - input!.columns.length,
          keepsAll,
          condition: operator.condition(conditions),
          ttlMs: settings.stateTtlMs,
          limits: settings.asyncLimits.tables,
        }),
      );
    },
  };
}
