// Prepares Flink's recorded answers and ours for a comparison: differences that are allowed are removed from both.
import type { ChangeItem, GoldenAnswer, GoldenCase, GoldenError, GoldenRows } from "./golden-case.ts";
import type { Answer } from "./run-case.ts";
import { sortedByText } from "./sorted-by-text.ts";

/**
 * Orders rows by their text. Numbers are first rounded to a FLOAT, because the same FLOAT may be 0.1 in Flink's recorded answer and 0.10000000149011612 in
 * ours.
 */
const sortedRows = (rows: readonly ChangeItem[]): ChangeItem[] =>
  sortedByText(rows, (_, value) => (typeof value === "number" ? Math.fround(value) : value));

/** Replaces a FLOAT in Flink's answer by the one in `got` if both are the same number, written with a different count of digits. */
function adopt(wanted: unknown, got: unknown): unknown {
  if (typeof wanted === "number") return typeof got === "number" && Math.fround(wanted) === got ? got : wanted;
  if (!Array.isArray(wanted) || !Array.isArray(got)) return wanted;
  return wanted.map((each, index) => adopt(each, got[index]));
}

/** Sorts the changes that one item of the input has caused, because Flink may send them in the order of a hash table. */
function sortedItems(changes: readonly ChangeItem[]): ChangeItem[] {
  const items: ChangeItem[][] = [];
  for (const change of changes) {
    const last = items.at(-1);
    if (last !== undefined && last[0]![0] === change[0]) last.push(change);
    else items.push([change]);
  }
  return items.flatMap(sortedRows);
}

interface Comparable {
  readonly wanted: unknown;
  readonly got: unknown;
}

function compareRows(wanted: GoldenRows, got: GoldenRows | undefined): Comparable {
  const changes = { wanted: sortedItems(wanted.changelog ?? []), got: sortedItems(got?.changelog ?? []) };
  const hasChanges = wanted.changelog !== undefined;
  return {
    wanted: {
      table: adopt(wanted.table, got?.table),
      ...(hasChanges && { changelog: adopt(changes.wanted, changes.got) }),
    },
    got: { table: wanted.table && got?.table, ...(hasChanges && { changelog: changes.got }) },
  };
}

function compareAnswers(wanted: GoldenAnswer, got: GoldenAnswer | undefined, varies: boolean): Comparable {
  if (wanted.sinks !== undefined) {
    const sinks = Object.entries(wanted.sinks).map(
      ([name, rows]) => [name, compareRows(rows, got?.sinks?.[name])] as const,
    );
    return {
      wanted: Object.fromEntries(sinks.map(([name, rows]) => [name, rows.wanted])),
      got: Object.fromEntries(sinks.map(([name, rows]) => [name, rows.got])),
    };
  }
  if (got === undefined) return { wanted: null, got: null };
  const rows = varies ? { wanted: null, got: null } : compareRows(wanted, got);
  const schema = wanted.schema && got.schema;
  return { wanted: { schema: wanted.schema, rows: rows.wanted }, got: { schema, rows: rows.got } };
}

/** What is compared of an error: the stage in which it occurred, and its place in the SQL text as far as Flink gives one. */
function errorOf(error: GoldenError | null | undefined, placeLength: number): unknown {
  return error ? { stage: error.stage, at: Object.values((error.at ?? {}) as object).slice(0, placeLength) } : null;
}

export function compare(wanted: GoldenCase, got: Answer): Comparable {
  const answers = (wanted.results ?? [wanted]).map((each, index) =>
    compareAnswers(each, got.results[index], wanted.varies ?? false),
  );
  // For some errors Flink gives only where they begin in the SQL text, and for others no place at all. Only what Flink gives is compared.
  const placeLength = Object.keys((wanted.error?.at ?? {}) as object).length;
  return {
    wanted: { error: errorOf(wanted.error, placeLength), results: answers.map((each) => each.wanted) },
    got: { error: errorOf(got.error, placeLength), results: answers.map((each) => each.got) },
  };
}
