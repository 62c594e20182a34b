// Decides whether the copies of a table are as they may be: equal to it, or with a notice that names it. Does no I/O.
import type { ShownNotice } from "@blumfeld/service/notices";

export type Row = Readonly<Record<string, unknown>>;

export interface CopyState {
  /** Such as "the lake". */
  readonly title: string;
  readonly rows: readonly Row[];
  /** Those of the source and of this copy's sink that name the table. */
  readonly notices: readonly ShownNotice[];
}

const shownRowsMax = 3;

/** Whether a notice is about the table. One about a gap may know only the topic, whose name ends with the table's. */
export function namesTable({ table: own, text }: ShownNotice, table: string): boolean {
  return own === undefined ? new RegExp(`\\.${table}\\b`).test(text) : own.endsWith(`.${table}`);
}

/** The databases write the same value differently: 1.50 and 1.5, true and 1. MariaDB has no other booleans. */
function valueText(value: unknown): string {
  const text = String(value);
  if (text === "true" || text === "false") return text === "true" ? "1" : "0";
  return /^-?[\d :-]+\.\d+$/.test(text) ? text.replace(/\.?0*$/, "") : text;
}

/** A column that a copy lacks counts as null. So does one that only the copy has, which must be null therefore. */
function rowText(row: Row): string {
  const cells = Object.entries(row).filter(([, value]) => value !== null && value !== undefined);
  return cells
    .map(([name, value]) => `${name}=${JSON.stringify(valueText(value))}`)
    .sort()
    .join(" ");
}

/** Some of the rows that only one side has, or has more often. Empty if the two are equal. */
export function differences(source: readonly Row[], copy: readonly Row[]): string[] {
  const surplus = copy.map(rowText);
  const lacking = source.map(rowText).filter((text) => {
    const at = surplus.indexOf(text);
    if (at >= 0) surplus.splice(at, 1);
    return at < 0;
  });
  const shown = (side: string, texts: string[]): string[] =>
    texts
      .sort()
      .slice(0, shownRowsMax)
      .map((text) => `only in ${side}, of ${texts.length}: ${text.replaceAll(/x{20,}/g, "x…")}`);
  return [...shown("the source", lacking), ...shown("the copy", surplus)];
}

export const noticeLine = ({ subject, text }: ShownNotice): string => `notice ${subject}: ${text}`;

/** Returns what is wrong, or null. `mayHaveNotice`: something has happened to the table that a copy need not follow. */
export function faultOf(table: string, source: readonly Row[], copy: CopyState, mayHaveNotice: boolean): string | null {
  const { notices, rows, title } = copy;
  if (notices.length > 0 && mayHaveNotice) return null;
  const found = differences(source, rows);
  if (notices.length === 0 && found.length === 0) return null;
  const verdict =
    notices.length === 0
      ? "is wrong and green"
      : `must be equal and without a notice, but ${found.length === 0 ? "has one" : "differs"}`;
  return [`${table} in ${title} ${verdict}`, ...found, ...notices.map(noticeLine)].join("\n    ");
}
