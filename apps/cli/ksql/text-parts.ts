// The parts of which the text of an entity is made. They escape what comes from the server, except for line ends.
import { type FieldInfo, schemaTypeText } from "@blumfeld/ksql/client";
import { colors } from "@blumfeld/terminal/colors";
import { plainText } from "@blumfeld/terminal/plain-text";
import { textPairs } from "@blumfeld/terminal/text-table";
import { tableLines } from "../sql/result-text.ts";
import { shownColumn } from "../sql/shell-session.ts";

type Cell = string | number | null | undefined;

export function table(head: readonly string[], rows: readonly (readonly Cell[])[]): string {
  const columns = head.map((name, at) => shownColumn(name, typeof rows[0]?.[at] === "number" ? "INT" : "VARCHAR"));
  const shown = rows.map((row) => ({ kind: "+I" as const, cells: row.map((cell) => String(cell ?? "")) }));
  return tableLines(columns, shown, { withKinds: false, widths: [], withHead: true, isUncut: true }).join("\n");
}

/** Lines of names and values, without those that have no value. */
export const pairs = (values: Readonly<Record<string, Cell>>): string =>
  textPairs(
    Object.entries(values).flatMap(([name, value]) => ((value ?? "") === "" ? [] : [[name, plainText(String(value))]])),
  ).trimEnd();

export const paragraph = (text: string | null | undefined): string =>
  plainText((text ?? "").replaceAll("\r\n", "\n"), { lines: true }).trimEnd();

/** Empty if the body is. */
export const section = (title: string, body: string): string =>
  body === "" ? "" : `${colors.bold(plainText(title))}\n${body}`;

/** A table under a title. Empty if there are no rows. */
export const listing = (title: string, head: readonly string[], rows: readonly (readonly Cell[])[]): string =>
  rows.length === 0 ? "" : section(title, table(head, rows));

export const joined = (parts: readonly string[]): string => parts.filter((part) => part !== "").join("\n\n");

export const oneLine = (text: string): string => text.replace(/\s+/g, " ").trim();

export function fieldTable(fields: readonly FieldInfo[], keyWord: string): string {
  const roleOf = ({ headerKey, type }: FieldInfo) =>
    type === "KEY" ? keyWord : type === "HEADER" ? (headerKey ? `HEADER('${headerKey}')` : "HEADERS") : "";
  return table(
    ["column", "type", ""],
    fields.map((field) => [field.name, schemaTypeText(field.schema), roleOf(field)]),
  );
}
