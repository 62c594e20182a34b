// Flink cuts the fraction off the rounded variance of integers, so 3.9999999999999982 becomes 3. Blumfeld gives 4.
import { isDeepStrictEqual } from "node:util";
import type { GoldenAnswer, GoldenCase } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import type { PlainJson } from "@blumfeld/sql/values/plain-json.ts";

type Row = readonly PlainJson[];

const endOfInput = Number.POSITIVE_INFINITY;

/** The rows of the result after an item of the input. */
function rowsAfter({ changelog = [] }: GoldenAnswer, lastItem: number): Row[] {
  const rows: Row[] = [];
  for (const [item, kind, ...row] of changelog) {
    if ((item ?? endOfInput) > lastItem) break;
    if (kind.startsWith("+")) rows.push(row);
    else removeFirst(rows, (each) => isDeepStrictEqual(each, row));
  }
  return rows;
}

/** Returns whether a row was removed. */
function removeFirst(rows: Row[], isWanted: (row: Row) => boolean): boolean {
  const index = rows.findIndex(isWanted);
  if (index >= 0) rows.splice(index, 1);
  return index >= 0;
}

/** Whether the answers have the same rows after each item, except that some of Flink's integer variances are 1 less. */
export function differsByCutVariances(ours: GoldenAnswer | undefined, flinks: GoldenCase): boolean {
  if (ours === undefined || !isDeepStrictEqual(ours.schema, flinks.schema)) return false;
  const calls = flinks.query!.matchAll(/(?:VAR|STDDEV)_\w+\([ac]\)(?: FILTER \(.*?\)| OVER w)? AS (\w+)/g);
  const names = [...calls].map(([, name]) => name);
  if (names.length === 0) return false;
  const isVariance = (flinks.schema ?? []).map(([name]) => names.includes(name));
  // In a changelog that withdraws rows, `withoutZeroVariances` has replaced each 0 with null.
  const isNullZero = flinks.changelog?.some(([, kind]) => kind.startsWith("-")) === true;
  const isCut = (own: PlainJson, cut: PlainJson): boolean =>
    own !== null && (cut !== null || isNullZero) && Number(own) === Number(cut) + 1;
  const isLike = (own: Row, row: Row): boolean =>
    own.every((value, at) => isDeepStrictEqual(value, row[at]) || (isVariance[at] && isCut(value, row[at]!)));
  const areLike = (ownRows: readonly Row[], rows: readonly Row[]): boolean => {
    const left = [...rows];
    const unequal = ownRows.filter((own) => !removeFirst(left, (row) => isDeepStrictEqual(own, row)));
    return unequal.every((own) => removeFirst(left, (row) => isLike(own, row))) && left.length === 0;
  };
  if (flinks.changelog === undefined)
    return flinks.table !== undefined && areLike(ours.table as Row[], flinks.table as Row[]);
  const items = new Set([...(ours.changelog ?? []), ...flinks.changelog].map(([item]) => item ?? endOfInput));
  return [...items].every((item) => areLike(rowsAfter(ours, item), rowsAfter(flinks, item)));
}
