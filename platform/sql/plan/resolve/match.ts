// Resolves MATCH_RECOGNIZE: finds out from which rows of a match each expression in DEFINE and MEASURES takes its values.

import { type Place, SqlError } from "../../errors.ts";
import {
  isAggregate,
  type Scope,
  type TypedExpression,
  typeAggregate,
  typeExpression,
} from "../../expressions/index.ts";
import type { AfterMatch, Variables } from "../../operators/index.ts";
import type { ExpressionNode, MatchNode, PlacedCall } from "../../syntax/tree.ts";
import { notNull, orNull, type SqlType } from "../../types/index.ts";
import type { PlanColumn } from "../base/column.ts";
import { timeKindOf } from "../base/expression.ts";
import type { MatchExpression, MatchedValue } from "../logical/match.ts";
import type { LogicalNode } from "../logical/node.ts";
import { visitExpression } from "./calls.ts";
import { countOfNode, intervalMsOf } from "./constants.ts";
import type { Environment } from "./environment.ts";
import { sortColumn } from "./over.ts";
import { checkPattern, patternOf } from "./pattern.ts";
import { Columns } from "./scope.ts";
import type { From } from "./visible.ts";

const refusal = (message: string, at: Place): SqlError => new SqlError("plan", message, at);

export function resolveMatch(node: MatchNode, from: From, environment: Environment, at: Place): LogicalNode {
  const { context } = environment;
  if (node.allRows) throw refusal("ALL ROWS PER MATCH is not supported: use ONE ROW PER MATCH with MEASURES", at);
  if (node.endsAnchored) throw refusal("$ in a PATTERN is not supported, because a stream has no last row", at);
  checkPattern(node.pattern);
  const variables: string[] = [];
  const pattern = patternOf(node.pattern, variables);
  const columns = new Columns(from.visible, null);
  const scope = new MatchScope(node, variables, columns, environment, from.node.columns);
  // DEFINE may name variables that the pattern does not use. These are added to the list after the others, and match no row.
  const used = variables.length;
  for (const { variable } of node.defines) if (!variables.includes(variable)) variables.push(variable);
  const partitionBy = node.partitionBy.map((each) => columnIndex(each, columns));
  const orderBy = node.orderBy.map((each) => sortColumn(each, columnIndex(each.value, columns)));
  const [first] = orderBy;
  if (
    first === undefined ||
    first.isDescending ||
    (context.settings.isStreaming && from.node.columns[first.index]!.time === null)
  )
    throw refusal("ORDER BY must begin with a time attribute, ascending", node.orderBy[0]?.value.at ?? at);
  const defines = variables.slice(0, used).map((variable) => {
    const define = node.defines.find((each) => each.variable === variable);
    return define === undefined ? null : scope.resolve(define.condition);
  });
  const measures = node.measures.map(({ value }) => scope.resolve(value));
  return {
    kind: "match",
    input: from.node,
    partitionBy,
    orderBy,
    match: {
      variables,
      pattern,
      startsAnchored: node.startsAnchored,
      defines,
      measures,
      withinMs: node.within === null ? null : intervalMsOf(node.within, "WITHIN", context),
      after: afterOf(node, variables, at),
    },
    columns: [
      ...partitionBy.map((index) => ({ ...from.node.columns[index]!, time: null })),
      ...measures.map((measure, index) => measureColumn(measure, node.measures[index]!.alias, from.node.columns)),
    ],
  };
}

function columnIndex(node: ExpressionNode, columns: Columns): number {
  const column = node.kind === "name" ? columns.get(node.path, node.at) : null;
  if (column?.kind === "column") return column.index;
  throw refusal("only columns can stand here: compute the value in a query before", node.at);
}

/**
 * Makes the result's column for an expression of MEASURES. If the expression returns the time attribute of one of the rows, the column is a time attribute too.
 */
function measureColumn({ result, values }: MatchExpression, name: string, input: readonly PlanColumn[]): PlanColumn {
  const value = result.kind === "column" ? values[result.index]! : null;
  const source =
    value === null || value.kind !== "aggregate"
      ? value?.value
      : value.call.name === "MIN" || value.call.name === "MAX"
        ? value.call.args[0]
        : undefined;
  const time = source === undefined ? null : timeKindOf(source, input);
  return { name, type: hasNullable(result.type) ? orNull(result.type) : result.type, time };
}

/** Whether the type, or that of a field inside it, allows NULL. In Flink, a row of such fields may itself be NULL in MEASURES. */
function hasNullable(type: SqlType): boolean {
  return type.nullable || (type.kind === "ROW" && type.fields.some((field) => hasNullable(field.type)));
}

function afterOf({ after }: MatchNode, variables: readonly string[], at: Place): AfterMatch {
  if (after === null) return { skip: "toNextRow" };
  if (!("variable" in after)) return after;
  const variable = variables.indexOf(after.variable);
  if (variable < 0)
    throw new SqlError("validate", `AFTER MATCH SKIP TO ${after.variable}: the PATTERN has no such variable`, at);
  return { skip: after.skip, variable, name: after.variable };
}

/** Determines the types of the expressions in DEFINE and MEASURES. */
class MatchScope implements Scope {
  readonly #node: MatchNode;
  readonly #variables: readonly string[];
  readonly #columns: Columns;
  readonly #environment: Environment;
  readonly #input: readonly PlanColumn[];
  #values: MatchedValue[] = [];

  constructor(
    node: MatchNode,
    variables: readonly string[],
    columns: Columns,
    environment: Environment,
    input: readonly PlanColumn[],
  ) {
    this.#node = node;
    this.#variables = variables;
    this.#columns = columns;
    this.#environment = environment;
    this.#input = input;
  }

  resolve(node: ExpressionNode): MatchExpression {
    this.#values = [];
    const result = typeExpression(node, this);
    return { values: this.#values, result };
  }

  planned(node: ExpressionNode): TypedExpression | null {
    if (node.kind === "name") return this.#navigate("last", node, 0, node.at);
    if (node.kind !== "call") return null;
    const name = node.path[0]!.toUpperCase();
    // With ONE ROW PER MATCH, all measures are computed at the end of the match, so FINAL changes nothing.
    if (name === "FINAL") return typeExpression(node.args[0]!, this);
    if (name === "RUNNING") throw refusal("RUNNING has a use only with ALL ROWS PER MATCH", node.at);
    if (node.isOperator) return null;
    if (name === "FIRST" || name === "LAST") {
      const [value, offset] = node.args as readonly [ExpressionNode, ExpressionNode | undefined];
      const distance =
        offset === undefined ? 0 : countOfNode(offset, `the offset of ${name}`, this.#environment.context);
      return this.#navigate(name === "FIRST" ? "first" : "last", value, distance, node.at);
    }
    if (name === "MATCH_ROWTIME" || name === "MATCH_PROCTIME") return this.#time(node.at);
    if (name === "PREV" || name === "NEXT")
      throw new SqlError("validate", `${name} is not supported: use LAST(variable.column, 1)`, node.at);
    if (name === "CLASSIFIER") throw refusal("CLASSIFIER is not supported", node.at);
    if (name === "MATCH_NUMBER") throw new SqlError("validate", "MATCH_NUMBER is not supported", node.at);
    return isAggregate(node) ? this.#aggregate(node) : null;
  }

  column(path: readonly string[], at: Place): TypedExpression {
    return this.#columns.get(path, at);
  }

  function(call: PlacedCall, isBuiltIn = false): ReturnType<Scope["function"]> {
    return this.#environment.context.functions.scalar(call, isBuiltIn);
  }

  #add(value: MatchedValue, type: TypedExpression["type"]): TypedExpression {
    return { kind: "column", index: this.#values.push(value) - 1, type };
  }

  #navigate(kind: "first" | "last", node: ExpressionNode, offset: number, at: Place): TypedExpression {
    const value = typeExpression(node, this.#rowScope());
    return this.#add({ kind, variables: this.#variablesIn([node], at), offset, value }, value.type);
  }

  #aggregate(node: PlacedCall): TypedExpression {
    if (node.isDistinct) throw new SqlError("validate", "DISTINCT is not supported in MATCH_RECOGNIZE", node.at);
    const call = typeAggregate(node, this.#rowScope());
    return this.#add({ kind: "aggregate", variables: this.#variablesIn(node.args, node.at), call }, call.type);
  }

  /** MATCH_ROWTIME() and MATCH_PROCTIME(): the time attribute of the last row of the match. */
  #time(at: Place): TypedExpression {
    const index = this.#input.findIndex(({ time }) => time !== null);
    if (index < 0) throw refusal("the rows have no time attribute", at);
    const value: TypedExpression = { kind: "column", index, type: notNull(this.#input[index]!.type) };
    return this.#add({ kind: "last", variables: null, offset: 0, value }, value.type);
  }

  /** Resolves names in an expression that is computed for a single row of the match: there, `A.price` is simply the column `price`. */
  #rowScope(): Scope {
    return {
      planned: () => null,
      column: (path, at) => this.#columns.get(this.#variablesOf(path) === null ? path : path.slice(1), at),
      function: (call, isBuiltIn) => this.function(call, isBuiltIn),
    };
  }

  /**
   * Returns the pattern variables that the first part of a name stands for: a single variable, or those that SUBSET has given a common name. Null if the name
   * does not begin with a variable.
   */
  #variablesOf([name, ...rest]: readonly string[]): Variables {
    if (rest.length === 0 && !this.#variables.includes(name!)) return null;
    const subset = this.#node.subsets.find((each) => each.name === name);
    const names = subset?.variables ?? (this.#variables.includes(name!) ? [name!] : null);
    return names?.map((each) => this.#variables.indexOf(each)) ?? null;
  }

  /** Returns the pattern variables whose rows the expressions use, such as A for `A.price`. Null if the expressions use all rows of the match. */
  #variablesIn(nodes: readonly ExpressionNode[], at: Place): Variables {
    const found = new Map<string, Variables>();
    for (const node of nodes)
      visitExpression(node, (part) => {
        if (part.kind === "name" || part.kind === "star") {
          const variables = part.path.length === 0 ? null : this.#variablesOf(part.path);
          found.set(String(variables), variables);
        }
        return true;
      });
    if (found.size > 1) throw new SqlError("validate", "this mixes columns of several variables", at);
    return [...found.values()][0] ?? null;
  }
}
