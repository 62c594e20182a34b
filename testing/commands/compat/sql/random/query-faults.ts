// Queries for which Flink's rows are wrong. docs/reference/sql-and-flink.md lists them for users.
import { isDeepStrictEqual } from "node:util";
import type { GoldenAnswer, GoldenCase } from "@blumfeld/sql/plan/test-support/golden-case.ts";

const readsRetractions = ({ sources }: GoldenCase): boolean =>
  Object.values(sources).some((items) => typeof items !== "string" && items.some(([kind]) => /^(-|\+U)/.test(kind)));

function hasExtraRows({ table = [] }: GoldenAnswer, ours: GoldenAnswer): boolean {
  const ownRows = ours.table ?? [];
  return table.length > ownRows.length && ownRows.every((own) => table.some((row) => isDeepStrictEqual(row, own)));
}

/**
 * If a Top-N skips its first ranks, Flink may keep retracted rows. With OFFSET, they may also take the place of the right rows. Blumfeld's rows are compared
 * with a plain sort in platform/sql/plan/skipped-ranks.test.ts.
 */
function keepsRetractedRows(flinks: GoldenCase, ours: GoldenAnswer): boolean {
  if (!readsRetractions(flinks)) return false;
  if (/LIMIT \d+ OFFSET/.test(flinks.query!)) return true;
  return /WHERE r (= 2|BETWEEN 2 )/.test(flinks.query!) && hasExtraRows(flinks, ours);
}

/** A streaming aggregate of no rows has no result, except if Flink's planner can prove that the condition is never true. */
function aggregatesNoRows({ changelog = [], query }: GoldenCase, ours: GoldenAnswer): boolean {
  if (!/ AS a0.* WHERE /.test(query!) || query!.includes("GROUP BY")) return false;
  if (changelog.length !== 1 || ours.changelog?.length !== 0) return false;
  const [item, , ...row] = changelog[0]!;
  return item === null && row.every((value) => value === null || value === "0");
}

/** Whether a known fault of Flink explains why the rows of a streaming query differ. */
export const hasFaultyRows = (flinks: GoldenCase, ours: GoldenAnswer): boolean =>
  flinks.mode === "streaming" &&
  isDeepStrictEqual(flinks.schema, ours.schema) &&
  (keepsRetractedRows(flinks, ours) || aggregatesNoRows(flinks, ours));
