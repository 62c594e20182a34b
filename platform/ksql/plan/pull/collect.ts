// What a pull query does with all its rows before it answers: GROUP BY and ORDER BY. Both work in memory, within a bound.
import type { TypedExpression } from "@blumfeld/sql/expressions";
import { type Row, rowKeyOf } from "@blumfeld/sql/values";
import { refusal } from "../../base/errors.ts";
import { type SqlType, typeText } from "../../base/types.ts";
import { orderOf } from "../../expressions/index.ts";
import { expressionText } from "../../syntax/text.ts";
import type { Query } from "../../syntax/tree.ts";
import type { Aggregator } from "../analysis/grouping.ts";

/** Takes rows, and gives its results when the last has come. */
export interface Collector {
  add(row: Row): void;
  finish(): Row[];
}

function tooMany(what: string, rowsMax: number, nextStep: string): Error {
  return refusal(`${what} has more than ${rowsMax} rows, which is blumfeld.ksql.pull.rows.max. ${nextStep}`);
}

/**
 * Returns the collector for GROUP BY. Each row that it takes has the values of the keys, followed by the columns from
 * which `inputOf` computes the aggregates' arguments. Unlike in a table, a key may be null.
 */
export function groupCollector(
  keys: readonly TypedExpression[],
  aggregator: Aggregator,
  inputOf: (row: Row) => Row,
  rowsMax: number,
): Collector {
  const idOf = keys.length === 0 ? () => null : rowKeyOf(keys.map(({ type }) => type));
  const groups = new Map<unknown, { readonly key: Row; state: Row }>();
  // Without GROUP BY there is always one group, so `SELECT COUNT(*)` gives a row even if there is no input.
  if (keys.length === 0) groups.set(null, { key: [], state: aggregator.create() });
  return {
    add(row) {
      const key = row.slice(0, keys.length);
      const id = idOf(key);
      const group = groups.get(id) ?? { key, state: aggregator.create() };
      group.state = aggregator.add(group.state, inputOf(row.slice(keys.length)));
      groups.set(id, group);
      if (groups.size > rowsMax)
        throw tooMany("The result of GROUP BY", rowsMax, "Narrow WHERE, or create a table of the groups.");
    },
    finish: () => [...groups.values()].map(({ key, state }) => aggregator.appendResults(state, [...key])),
  };
}

/**
 * Returns the function that compares two rows for ORDER BY. The values of the sort keys are the last columns of each
 * row, and have these `types`. Null comes last in ascending order, and first in descending order.
 */
export function comparatorOf(orderBy: Query["orderBy"], types: readonly SqlType[]): (one: Row, other: Row) => number {
  const comparisons = orderBy.map(({ expression, isDescending }, index) => {
    const order = orderOf(types[index]!);
    if (order === null)
      throw refusal(
        `${expressionText(expression)} is ${typeText(types[index]!)}, which has no order. Sort by a part of it.`,
        expression.at,
      );
    // The index `at` is negative, and so counts from the end of the row.
    return { order, sign: isDescending ? -1 : 1, at: index - orderBy.length };
  });
  return (one, other) => {
    for (const { at, order, sign } of comparisons) {
      const left = one.at(at)!;
      const right = other.at(at)!;
      const result =
        left === null || right === null ? Number(left === null) - Number(right === null) : order(left, right);
      if (result !== 0) return sign * result;
    }
    return 0;
  };
}

/**
 * Returns the collector for ORDER BY. With a limit, only the best rows so far are kept, so the input may have any size.
 */
export function sortCollector(
  compare: (one: Row, other: Row) => number,
  limit: number | null,
  rowsMax: number,
): Collector {
  let rows: Row[] = [];
  const best = () => rows.sort(compare).slice(0, limit ?? undefined);
  const keepsOnlyBest = limit !== null && limit <= rowsMax;
  return {
    add(row) {
      rows.push(row);
      // The rows are sorted and cut only when many have gathered, so that the cost of sorting is spread over them.
      if (keepsOnlyBest && rows.length > 2 * limit + 1000) rows = best();
      else if (!keepsOnlyBest && rows.length > rowsMax)
        throw tooMany("The input of ORDER BY", rowsMax, "Add a LIMIT below that, or narrow WHERE.");
    },
    finish: best,
  };
}
