// What `blum verify` prints: its progress, and the outcome for each table.
import type { CopyFacts, RowDifference, Verification, VerificationResult } from "@blumfeld/connect/client";
import { hintWord } from "@blumfeld/host/system";
import { plainText } from "@blumfeld/terminal/plain-text";
import { textTable } from "@blumfeld/terminal/text-table";
import { type ShowProgress, showRows } from "../base/progress-bar.ts";

export type Outcome =
  | (CopyFacts & VerificationResult & { readonly isGone?: true })
  | (Partial<CopyFacts> & { readonly verdict: "failed"; readonly topic: string; readonly error: string });

const valueCharactersMax = 48;

const countOf = (count: number, noun: string): string =>
  `${count.toLocaleString("en-US")} ${noun}${count === 1 ? "" : "s"}`;

export function showComparison(
  show: ShowProgress,
  { copy, progress, table }: Pick<Verification, "copy" | "progress" | "table">,
): void {
  const { rows, rowsEstimate, step, waitingFor } = progress;
  const doing = { source: `reading ${table}`, copy: `reading ${copy}`, locating: "finding the rows" };
  if (step !== "waiting") showRows(show, doing[step], rows, rowsEstimate);
  else show(0, null, `${countOf(rows, "row")} may be in flight${waitingFor === null ? "" : `: ${waitingFor}`}`);
}

/** Writes a value for the table. Quotes tell NULL from "NULL", and show an empty string and spaces at the ends. */
function valueText(value: string | null): string {
  if (value === null) return "NULL";
  return value === "NULL" || !/^\S(.*\S)?$/s.test(value) ? JSON.stringify(value) : value;
}

/** Shortens two long values to the same stretch, which begins shortly before their first difference. */
function excerpts(values: readonly string[]): string[] {
  const [one = "", other = ""] = values;
  let same = 0;
  while (same < one.length && one[same] === other[same]) same++;
  const start = Math.max(one.length, other.length) > valueCharactersMax ? Math.max(0, same - 10) : 0;
  const end = start + valueCharactersMax;
  return values.map((text) => `${start > 0 ? "…" : ""}${text.slice(start, end)}${text.length > end ? "…" : ""}`);
}

const kindTexts: Readonly<Record<RowDifference["kind"], string>> = {
  missing: "missing in the copy",
  extra: "only in the copy",
  changed: "changed",
  duplicate: "key occurs twice",
};

/** Returns a table with a line for each column that differs, or for each row that differs as a whole. */
function differenceTable(differences: readonly RowDifference[]): string {
  const lines = differences.flatMap(({ columns, key, kind }) => {
    const pairs = Object.entries(key).map(([name, value]) => `${name}=${valueText(value)}`);
    const start = [pairs.join(" "), kindTexts[kind]];
    if (columns.length === 0) return [start];
    return columns.map(({ copy, name, source }) => [...start, name, ...excerpts([source, copy].map(valueText))]);
  });
  const titles = ["KEY", "ROW", "COLUMN", "SOURCE", "COPY"];
  return textTable(
    titles.map((title, at) => ({ title, cell: (line: readonly string[]) => line[at] ?? "" })),
    lines,
  );
}

const linesOf = (lines: readonly string[]): string => lines.map((line) => `${plainText(line)}\n`).join("");

/**
 * Writes the outcome for one table: the verdict, the rows that differ, and notes on what was not compared and what to
 * do next.
 */
export function outcomeText(outcome: Outcome): string {
  if (outcome.verdict === "failed")
    return linesOf([`${outcome.copy ?? `the topic ${outcome.topic}`} was not compared: ${outcome.error}`]);
  if (outcome.isGone) return linesOf([`${outcome.copy} is empty, and the source no longer has ${outcome.table}`]);
  const { columns, copy, differenceCount, differences, ignored, rangesLeft, repair, skipped, table, unsettled } =
    outcome;
  const size = `${countOf(outcome.sourceRows, "row")}, ${countOf(columns.length, "column")}`;
  const atLeast = rangesLeft > 0 ? "at least " : "";
  const sizes = `the source has ${countOf(outcome.sourceRows, "row")}, and the copy ${countOf(outcome.copyRows, "row")}`;
  const head = {
    equal: `${copy} is equal to ${table}: ${size}`,
    different: `${copy} differs from ${table} in ${atLeast}${countOf(differenceCount, "row")}; ${sizes}`,
    incomplete: `${copy} could not be compared completely with ${table}; no difference is certain in ${size}`,
  }[outcome.verdict];
  const notes = [
    differences.length < differenceCount && `these are the first ${differences.length}`,
    unsettled !== null && `${countOf(unsettled.count, "row")} may differ or be in flight: ${unsettled.reason}`,
    unsettled !== null && `next: blum connector status ${hintWord(outcome.sink)}, or a longer --wait`,
    rangesLeft > 0 && `the checksums also differ in ${countOf(rangesLeft, "range")} of keys, whose rows were not read`,
    ...skipped.map(({ column, reason }) => `the column ${column} was not compared: ${reason}`),
    skipped.length > 0 && `to accept that, add: --ignore ${skipped.map(({ column }) => hintWord(column)).join(" ")}`,
    ignored.length > 0 && `ignored: ${ignored.join(", ")}`,
    repair !== null && `repair: ${repair}`,
  ];
  const rows = differences.length === 0 ? "" : differenceTable(differences);
  return linesOf([head]) + rows + linesOf(notes.flatMap((note) => (note === false ? [] : `  ${note}`)));
}
