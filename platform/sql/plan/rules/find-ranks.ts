// Finds queries that are a Top-N, because they filter by ROW_NUMBER() with an upper bound. Only the first rows of a partition are needed for them.
import { type Place, SqlError } from "../../errors.ts";
import type { TypedExpression } from "../../expressions/index.ts";
import { toDouble } from "../../functions/cast/numbers.ts";
import { isNumeric } from "../../types/index.ts";
import { columnAt, isCallOf } from "../base/expression.ts";
import { makeFilter, makeProject } from "../logical/make.ts";
import type { FilterNode, LogicalNode, OverNode, RankNode } from "../logical/node.ts";
import { inputsOf, withInputs } from "../logical/walk.ts";

export function findRanks(node: LogicalNode): LogicalNode {
  const changed = withInputs(node, inputsOf(node).map(findRanks));
  if (changed.kind !== "filter" || changed.input.kind !== "over") return changed;
  return rankOf(changed, changed.input) ?? changed;
}

function rankOf(filter: FilterNode, over: OverNode): LogicalNode | null {
  const [call, ...more] = over.calls;
  if (call?.kind !== "place" || more.length > 0 || !["ROW_NUMBER", "RANK", "DENSE_RANK"].includes(call.name))
    return null;
  const number = over.input.columns.length;
  let first = 1;
  let last = Number.POSITIVE_INFINITY;
  const others: TypedExpression[] = [];
  for (const condition of filter.conditions) {
    const bounds = boundsOf(condition, number);
    if (bounds === null) others.push(condition);
    else {
      first = Math.max(first, bounds[0]);
      last = Math.min(last, bounds[1]);
    }
  }
  if (others.length === filter.conditions.length) return null;
  if (call.name !== "ROW_NUMBER") throw refusal(`${call.name}() with a bound is supported in batch mode only`, over.at);
  if (last === Number.POSITIVE_INFINITY)
    throw refusal("a condition on ROW_NUMBER() must have an upper bound, such as number <= 10", over.at);
  const { columns, input, orderBy, partitionBy } = over;
  const rank: RankNode = { kind: "rank", input, partitionBy, orderBy, first, last, hasNumber: true, columns };
  return makeFilter(first === last ? withFixedNumber(rank) : rank, others);
}

const refusal = (message: string, at: Place): SqlError => new SqlError("plan", message, at);

/** If only one row number is kept, as with ROW_NUMBER() = 1, the column with the number becomes a constant. */
function withFixedNumber(rank: RankNode): LogicalNode {
  const { columns, first, input } = rank;
  const number: TypedExpression = { kind: "literal", value: first, type: columns.at(-1)!.type };
  return makeProject(
    { ...rank, hasNumber: false, columns: input.columns },
    [...input.columns.map((_, index) => columnAt(input.columns, index)), number],
    columns.map(({ name }) => name),
  );
}

const mirrored: Readonly<Record<string, string>> = { "<": ">", "<=": ">=", ">": "<", ">=": "<=", "=": "=" };

/** The lowest and highest row number that fulfil a condition such as `number <= 10`; null for other conditions. */
function boundsOf(condition: TypedExpression, number: number): readonly [number, number] | null {
  if (!isCallOf(condition, "<", "<=", ">", ">=", "=")) return null;
  const [one, other] = condition.args.map(withoutCast) as [TypedExpression, TypedExpression];
  const isFirst = one.kind === "column" && one.index === number;
  const [column, literal] = isFirst ? [one, other] : [other, one];
  if (column.kind !== "column" || column.index !== number || literal.kind !== "literal") return null;
  const isNumber = isNumeric(literal.type) && literal.value !== null;
  const bound = isNumber ? toDouble(literal.type)(literal.value) : Number(literal.value);
  switch (isFirst ? condition.fn.name : mirrored[condition.fn.name]) {
    case "<":
      return [1, Math.ceil(bound) - 1];
    case "<=":
      return [1, Math.floor(bound)];
    case ">":
      return [Math.floor(bound) + 1, Number.POSITIVE_INFINITY];
    case ">=":
      return [Math.ceil(bound), Number.POSITIVE_INFINITY];
    default:
      return [Math.ceil(bound), Math.floor(bound)];
  }
}

const withoutCast = (expression: TypedExpression): TypedExpression =>
  isCallOf(expression, "CAST") && expression.at === null ? expression.args[0]! : expression;
