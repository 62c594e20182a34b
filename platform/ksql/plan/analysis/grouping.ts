// Splits a query with aggregates into what is computed for each row, what is kept for each group, and what is computed
// from that. A group's row is ksqlDB's: the columns that the query uses, then the state of each aggregate.
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { Row, Value } from "@blumfeld/sql/values";
import { isWindowBound, windowColumns } from "../../base/columns.ts";
import { refusal } from "../../base/errors.ts";
import { type Scope, typeAggregate } from "../../expressions/index.ts";
import { expressionText } from "../../syntax/text.ts";
import { type Expression, type ExpressionOf, nodesOf, rewritten } from "../../syntax/tree.ts";
import type { PlanEnvironment, QueryRun } from "../base/environment.ts";
import { columnNode, isSameSlot, rowContextOf, type Slot, scopeOf } from "../base/layout.ts";
import { type Analysis, checkCalls } from "./analyze.ts";

type TypedAggregate = ReturnType<typeof typeAggregate>;

export interface Grouping {
  /** The columns that a group keeps from its latest row. */
  readonly kept: readonly Slot[];
  readonly calls: readonly ExpressionOf<"call">[];
  /** The columns from which the results are computed: the kept ones, the aggregates, and the bounds of the window. */
  readonly resultSlots: readonly Slot[];
  /** The expressions that were given, with a column in the place of each aggregate. */
  readonly results: readonly Expression[];
  /** Types the aggregates for rows with this scope. */
  aggregates(scope: Scope): TypedAggregate[];
}

export const aggregateName = (index: number): string => `KSQL_AGG_VARIABLE_${index}`;

/** `later` are the expressions that are computed for each group after SELECT: HAVING and ORDER BY. */
export function groupingOf(analysis: Analysis, later: readonly Expression[], environment: PlanEnvironment): Grouping {
  const { names, select, where, window } = analysis;
  const groupBy = analysis.groupBy ?? [];
  const rowTime = { source: names.sources[0]!.alias, name: "ROWTIME" };
  const isAggregate = (node: Expression): node is ExpressionOf<"call"> =>
    node.kind === "call" && environment.functions.kindOf(node.name) === "aggregate";
  const withRowTime = (expression: Expression) =>
    rewritten(expression, (node) =>
      isAggregate(node) && node.args.length === 0 ? { ...node, args: [columnNode(rowTime, node.at)] } : null,
    );
  const [selected, others] = [select.map(({ expression }) => withRowTime(expression)), later.map(withRowTime)];
  const calls: ExpressionOf<"call">[] = [];
  const results = [...selected, ...others].map((expression) =>
    rewritten(expression, (node) => {
      if (!isAggregate(node)) return null;
      checkArguments(node, environment);
      return columnNode({ source: null, name: aggregateName(calls.push(node) - 1) }, node.at);
    }),
  );
  if (calls.length === 0)
    throw refusal(
      "GROUP BY needs an aggregate in SELECT or HAVING, such as COUNT(*) or LATEST_BY_OFFSET(x).",
      analysis.at,
    );
  const keys = new Set(groupBy.map(expressionText));
  for (const expression of [...selected, ...others]) checkGrouped(expression, keys, isAggregate);
  const all = names.slots;
  const columns = [...selected, ...(where === null ? [] : [where]), ...groupBy, ...others]
    .flatMap((each) => nodesOf(each))
    .filter((node) => node.kind === "column");
  const used = columns.filter((node) => !isOwnBound(node)).map((node) => all.find((slot) => isSameSlot(slot, node))!);
  const kept = [...new Set(used)];
  const aggregates = (scope: Scope) => calls.map((call) => typeAggregate(call, scope));
  const made = aggregates(scopeOf(all, environment)).map(({ type }, index) => ({ name: aggregateName(index), type }));
  const resultSlots = [
    ...kept,
    ...[...made, ...(window === null ? [] : windowColumns)].map((field) => ({ ...field, source: null })),
  ];
  return { kept, calls, resultSlots, results, aggregates };
}

const isOwnBound = (node: Expression): boolean =>
  node.kind === "column" && node.source === null && isWindowBound(node.name);

function checkArguments(call: ExpressionOf<"call">, environment: PlanEnvironment): void {
  for (const arg of call.args) {
    checkCalls(arg, "another aggregate", environment, []);
    const bound = nodesOf(arg).find(isOwnBound);
    if (bound !== undefined)
      throw refusal(
        `${expressionText(bound)} is the same for a whole group. Select it without ${call.name}.`,
        bound.at,
      );
  }
}

function checkGrouped(node: Expression, keys: ReadonlySet<string>, isAggregate: (node: Expression) => boolean): void {
  if (isAggregate(node) || isOwnBound(node) || (keys.size > 0 && keys.has(expressionText(node)))) return;
  if (node.kind === "column") {
    const nextStep = `Add it to GROUP BY, or use an aggregate such as LATEST_BY_OFFSET(${node.name}).`;
    throw refusal(`The rows of a group can differ in the column ${node.name}. ${nextStep}`, node.at);
  }
  for (const arg of node.args) checkGrouped(arg, keys, isAggregate);
}

/** What is computed for each row before it is grouped: the kept columns, then the arguments of the aggregates. */
export const inputsOf = (
  kept: readonly TypedExpression[],
  aggregates: readonly TypedAggregate[],
): TypedExpression[] => [...kept, ...aggregates.flatMap(({ args }) => args)];

/** Changes the rows of groups. It never changes one in place, because Streams may still hold it as the old value. */
export class Aggregator {
  readonly #keptCount: number;
  readonly #parts;

  constructor(keptCount: number, aggregates: readonly TypedAggregate[], run: QueryRun) {
    const context = rowContextOf(run, "Aggregate.Aggregate");
    let end = keptCount;
    this.#keptCount = keptCount;
    this.#parts = aggregates.map(({ args, make }) => {
      end += args.length;
      return { fn: make(context), start: end - args.length, end };
    });
  }

  create(): Row {
    return [...new Array<Value>(this.#keptCount).fill(null), ...this.#parts.map(({ fn }) => fn.create())];
  }

  /** `input` is a row of `inputsOf`. */
  add(group: Row, input: Row): Row {
    const next = input.slice(0, this.#keptCount);
    for (const { end, fn, start } of this.#parts) next.push(fn.add(group[next.length]!, input.slice(start, end)));
    return next;
  }

  retract(group: Row, input: Row): Row {
    const next = input.slice(0, this.#keptCount);
    for (const { end, fn, start } of this.#parts) next.push(fn.retract!(group[next.length]!, input.slice(start, end)));
    return next;
  }

  merge(one: Row, other: Row): Row {
    const next: Value[] = other.slice(0, this.#keptCount).map((value, index) => value ?? one[index]!);
    for (const { fn } of this.#parts) next.push(fn.merge(one[next.length]!, other[next.length]!));
    return next;
  }

  /** The kept columns and the results of the aggregates. */
  results(group: Row): Value[] {
    const results = group.slice(0, this.#keptCount);
    for (const { fn } of this.#parts) results.push(fn.result(group[results.length]!));
    return results;
  }
}
