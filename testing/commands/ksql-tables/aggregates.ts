// Random calls of aggregates, with what SQLite computes for them. There, `n` is a row's place in the order of arrival.
import type { Choices } from "../compat/sql/random/choices.ts";
import { common, type Expressions, type Term, term } from "./expressions.ts";

/** A selected value, and how each side's result is brought into the form in which the two are compared. */
export interface Selected extends Term {
  readonly ofKsql?: (value: unknown) => unknown;
  readonly ofSqlite?: (value: unknown) => unknown;
}

export interface GroupedRows {
  readonly expressions: Expressions;
  readonly isTable: boolean;
  /** Whether the order in which the rows arrive is defined. */
  readonly isOrdered: boolean;
  /** Whether a group is made by merging others, which leaves the order of a list open. */
  readonly isMerged: boolean;
}

const sorted = (list: unknown): string[] => (list as unknown[]).map((each) => JSON.stringify(each)).sort();

/** SQLite collects and orders the values, and `cut` takes those that the function keeps. */
const listed = (call: Term, cut: (list: unknown[]) => unknown): Selected => ({
  ...call,
  ofSqlite: (json) => cut(JSON.parse(json as string)),
});

const unordered = (call: Term): Selected => ({ ...listed(call, sorted), ofKsql: sorted });

/** The number of values times the sum of the products of their distances from the means. */
const spread = (x: string, y: string): string => `(COUNT(${x}) * TOTAL(${x} * ${y}) - TOTAL(${x}) * TOTAL(${y}))`;
const variance = `COALESCE(${spread("$0", "$0")} / (COUNT($0) * (COUNT($0) - 1)), 0)`;

function correlation(expressions: Expressions): Selected {
  // Adding 0 times the other value leaves out the pairs with a null.
  const x = "($0 + 0 * $1)";
  const y = "($1 + 0 * $0)";
  const sqlite = `COALESCE(${spread(x, y)} / SQRT(${spread(x, x)} * ${spread(y, y)}), 'NaN')`;
  return term("CORRELATION($0, $1)", sqlite, expressions.int(), expressions.int());
}

function histogram(value: Term): Selected {
  const repeated = (counts: unknown) =>
    Object.entries(counts as Record<string, number>).flatMap(([key, count]) => Array(count).fill(key));
  const call = unordered(term("HISTOGRAM($0)", "json_group_array(COALESCE($0, 'null'))", value));
  return { ...call, ofKsql: (counts) => sorted(repeated(counts)) };
}

function byOffset(choice: Choices, value: Term): Selected {
  const isLatest = choice.is(2);
  const count = choice.of([null, 1, 2, 3]);
  const ignoresNulls = choice.of([null, true, false]);
  const args = ["$0", count, ignoresNulls].filter((arg) => arg !== null).join(", ");
  const sqlite = `json_group_array($0 ORDER BY n)${ignoresNulls === false ? "" : " FILTER (WHERE $0 IS NOT NULL)"}`;
  return listed(term(`${isLatest ? "LATEST" : "EARLIEST"}_BY_OFFSET(${args})`, sqlite, value), (list) => {
    if (count === null) return list.at(isLatest ? -1 : 0) ?? null;
    return isLatest ? list.slice(-count) : list.slice(0, count);
  });
}

function top(choice: Choices, value: Term): Selected {
  const distinct = choice.of(["", "DISTINCT"]);
  const count = 1 + choice.below(3);
  const sqlite = `json_group_array(${distinct} $0 ORDER BY $0 DESC) FILTER (WHERE $0 IS NOT NULL)`;
  return listed(term(`TOPK${distinct}($0, ${count})`, sqlite, value), (list) => list.slice(0, count));
}

/** The aggregates whose result is a number that is exact and never null. */
export function randomTotal(choice: Choices, expressions: Expressions): Term {
  return choice.of([
    // The star stands for the first source's ROWTIME, which an outer join can leave null.
    () => term("COUNT(*)", "COUNT(L_ROWTIME)"),
    () => common("COUNT($0)", expressions.value()),
    () => term("SUM($0)", "TOTAL($0)", choice.is(5) ? expressions.column("M") : expressions.number()),
  ])();
}

export function randomAggregate(choice: Choices, { expressions, isMerged, isOrdered, isTable }: GroupedRows): Selected {
  const list = () => term("COLLECT_LIST($0)", "json_group_array($0 ORDER BY n)", expressions.value());
  const sole = "IIF(COUNT(DISTINCT $0) = 1 AND COUNT($0) = COUNT(*), MIN($0), NULL)";
  const reversible: (() => Selected)[] = [
    () => randomTotal(choice, expressions),
    () => randomTotal(choice, expressions),
    () => common("($0 - $1)", common("COUNT(1)"), common("COUNT($0)", expressions.value())),
    () => term("SUM_LIST(ARRAY[$0, $1])", "TOTAL($0) + TOTAL($1)", expressions.safeInt(), expressions.safeInt()),
    () => term("AVG($0)", "COALESCE(AVG($0), 0)", expressions.number()),
    () => term("STDDEV_SAMP($0)", variance, expressions.number()),
    () => term("STDDEV_SAMPLE($0)", `SQRT(${variance})`, expressions.number()),
    () => correlation(expressions),
    () => histogram(expressions.string()),
    () => term("ATTR($0)", sole, expressions.key()),
    () => (isOrdered && !isMerged ? listed(list(), (values) => values) : unordered(list())),
  ];
  const irreversible: (() => Selected)[] = [
    () => common("MIN($0)", expressions.value()),
    () => common("MAX($0)", expressions.value()),
    // The estimate is exact for the few values that a key has.
    () => term("COUNT_DISTINCT($0)", "COUNT(DISTINCT $0)", expressions.key()),
    () => unordered(term("COLLECT_SET($0)", "json_group_array(DISTINCT $0)", expressions.value())),
    () => top(choice, expressions.value()),
    () => top(choice, expressions.value()),
  ];
  const ordered = Array(3).fill(() => byOffset(choice, expressions.value()));
  return choice.of([...reversible, ...(isTable ? [] : irreversible), ...(isOrdered ? ordered : [])])();
}
