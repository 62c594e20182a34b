// Splits a query with aggregates into what is computed for each row, what is kept for each group, and what is computed
// from that. A group's row has the state of each aggregate. The values of GROUP BY come from its key.
import type { AggregateFunction } from "@blumfeld/sql/expressions";
import type { Row, Value } from "@blumfeld/sql/values";
import { isWindowBound, windowColumns } from "../../base/columns.ts";
import { refusal } from "../../base/errors.ts";
import { intType } from "../../base/types.ts";
import { type Scope, typeAggregate, typeExpression } from "../../expressions/index.ts";
import { expressionText } from "../../syntax/text.ts";
import { type Expression, type ExpressionOf, nodesOf, rewritten } from "../../syntax/tree.ts";
import type { PlanEnvironment, QueryRun } from "../base/environment.ts";
import { columnNode, isSameSlot, rowContextOf, type Slot, scopeOf } from "../base/layout.ts";
import { type Analysis, checkCalls } from "./analyze.ts";

type Call = ExpressionOf<"call">;
type TypedAggregate = ReturnType<typeof typeAggregate>;

export interface Grouping {
  readonly calls: readonly Call[];
  /** The columns from which the results are computed: the keys, the aggregates, and the bounds of the window. */
  readonly resultSlots: readonly Slot[];
  /** The selected expressions and the later ones, with a column in the place of each key and each aggregate. */
  readonly results: readonly Expression[];
  /** The columns that the query uses. ksqlDB stores them with each group, and so refuses what they do not allow. */
  readonly used: readonly Slot[];
  /** Types the aggregates for rows with this scope. */
  aggregates(scope: Scope): TypedAggregate[];
}

export const aggregateName = (index: number): string => `KSQL_AGG_VARIABLE_${index}`;
const keyName = (index: number): string => `KSQL_GROUP_KEY_${index}`;

/**
 * Collects a query's aggregate calls, and rewrites the expressions of SELECT, HAVING and ORDER BY to read a generated
 * column in the place of each call and of each expression of GROUP BY. In `SELECT CITY, SUM(X) + 1 … GROUP BY CITY`,
 * they become `KSQL_GROUP_KEY_0` and `KSQL_AGG_VARIABLE_0 + 1`. Any other column is refused, because it has no single
 * value in a group.
 *
 * Returns the rewritten expressions (`results`), the generated columns that they read (`resultSlots`), and the source
 * columns that the query names (`used`).
 */
export function groupingOf(
  analysis: Analysis,
  havingAndOrderBy: readonly Expression[],
  environment: PlanEnvironment,
): Grouping {
  const { at, names, select, where, window } = analysis;
  const groupBy = analysis.groupBy ?? [];
  const keyTexts = groupBy.map(expressionText);
  const calls: Call[] = [];
  const generatedColumn = (name: string, { at: place }: Expression) => columnNode({ source: null, name }, place);
  const replacementOf = (node: Expression): Expression | null => {
    if (node.kind === "call" && environment.functions.kindOf(node.name) === "aggregate") {
      calls.push(node);
      return generatedColumn(aggregateName(calls.length - 1), node);
    }
    // A literal stays as it is, even if the query groups by the same literal.
    const index = node.kind === "literal" || keyTexts.length === 0 ? -1 : keyTexts.indexOf(expressionText(node));
    if (index >= 0) return generatedColumn(keyName(index), node);
    if (node.kind !== "column" || isGroupWindowBound(node)) return null;
    const nextStep = `Add it to GROUP BY, or use an aggregate such as LATEST_BY_OFFSET(${node.name}).`;
    throw refusal(`The rows of a group can differ in the column ${node.name}. ${nextStep}`, node.at);
  };
  const selected = select.map(({ expression }) => expression);
  const results = [...selected, ...havingAndOrderBy].map((expression) => rewritten(expression, replacementOf));
  if (calls.length === 0)
    throw refusal("GROUP BY needs an aggregate in SELECT or HAVING, such as COUNT(*) or LATEST_BY_OFFSET(x).", at);
  const completeCalls = calls.map((call) => withArguments(call, analysis, environment));
  const aggregates = (scope: Scope) => completeCalls.map((call) => typeAggregate(call, scope));
  const sourceSlots = names.slots;
  const scope = scopeOf(sourceSlots, environment);
  const resultSlots = [
    ...groupBy.map((key, index) => ({ name: keyName(index), type: typeExpression(key, scope).type })),
    ...aggregates(scope).map(({ type }, index) => ({ name: aggregateName(index), type })),
    ...(window === null ? [] : windowColumns),
  ].map((field) => ({ ...field, source: null }));
  const columns = [...selected, ...(where === null ? [] : [where]), ...groupBy, ...havingAndOrderBy]
    .flatMap((each) => nodesOf(each))
    .filter((node) => node.kind === "column")
    .filter((node) => !isGroupWindowBound(node));
  const used = [...new Set(columns.map((node) => sourceSlots.find((slot) => isSameSlot(slot, node))!))];
  return { calls: completeCalls, resultSlots, results, used, aggregates };
}

/** Whether a node is WINDOWSTART or WINDOWEND of the query's own windows, and not those of a source. */
const isGroupWindowBound = (node: Expression): boolean =>
  node.kind === "column" && node.source === null && isWindowBound(node.name);

/**
 * Checks the arguments of an aggregate call. A call with a star, such as `COUNT(*)`, has none, and gets the first
 * source's ROWTIME as its argument. ROWTIME can be null only after an outer join, so without a join, COUNT gets the
 * constant 1 instead, which saves carrying that column along.
 */
function withArguments(call: Call, { joins, names }: Analysis, environment: PlanEnvironment): Call {
  const { args, at, name } = call;
  for (const arg of args) {
    checkCalls(arg, "another aggregate", environment, []);
    const bound = nodesOf(arg).find(isGroupWindowBound);
    if (bound !== undefined)
      throw refusal(`${expressionText(bound)} is the same for a whole group. Select it without ${name}.`, bound.at);
  }
  if (args.length > 0) return call;
  const one: Expression = { kind: "literal", type: intType, value: 1, args: [], at };
  const rowTime = columnNode({ source: names.sources[0]!.alias, name: "ROWTIME" }, at);
  return { ...call, args: [name === "COUNT" && joins.length === 0 ? one : rowTime] };
}

/** Changes the rows of groups. It never changes one in place, because Streams may still hold it as the old value. */
export class Aggregator {
  readonly #functions: readonly AggregateFunction[];
  /** Takes each function's arguments from the input, which has those of all. */
  readonly #argumentsOf: readonly ((input: Row) => Row)[];

  /**
   * Makes the aggregate functions of a query. An input row has the arguments of all of them side by side, so each also
   * gets a function that cuts its own arguments out of that row.
   */
  constructor(aggregates: readonly TypedAggregate[], run: QueryRun) {
    const context = rowContextOf(run, "Aggregate.Aggregate");
    let next = 0;
    this.#functions = aggregates.map(({ make }) => make(context));
    this.#argumentsOf = aggregates.map(({ args }) => {
      const start = next;
      next += args.length;
      return aggregates.length === 1 ? (input) => input : (input) => input.slice(start, start + args.length);
    });
  }

  create(): Row {
    return this.#functions.map((fn) => fn.create());
  }

  /** Returns a group's states after one more row. A group has one state for each aggregate function. */
  add(group: Row, input: Row): Row {
    return this.#functions.map((fn, index) => fn.add(group[index]!, this.#argumentsOf[index]!(input)));
  }

  /** Returns a group's states without a row that was added earlier. Aggregates over a table need this. */
  retract(group: Row, input: Row): Row {
    return this.#functions.map((fn, index) => fn.retract!(group[index]!, this.#argumentsOf[index]!(input)));
  }

  /** Combines the states of two groups, for two session windows that become one. */
  merge(one: Row, other: Row): Row {
    return this.#functions.map((fn, index) => fn.merge(one[index]!, other[index]!));
  }

  /** Appends the results of the aggregates to a row. */
  appendResults(group: Row, row: Value[]): Value[] {
    for (const [index, fn] of this.#functions.entries()) row.push(fn.result(group[index]!));
    return row;
  }
}
