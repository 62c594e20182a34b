// The index and the id of a row's document, as Flink makes them.

import { utc } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import { compile, type TypedExpression } from "../../expressions/index.ts";
import { writeTimestamp } from "../../formats/base/times.ts";
import { callFunction } from "../../plan/base/expression.ts";
import { isTimestamp, type SqlType, stringType, timestampLtzType } from "../../types/index.ts";
import { printerOf } from "../../values/print.ts";
import type { Row, Value, Whole } from "../../values/value.ts";
import type { ConnectedTable, ConnectorHost } from "../connector.ts";

/** Java writes a time without zero seconds, and its fraction with 3, 6 or 9 digits. */
const inJavaForm = (text: string): string =>
  text
    .replace(/\.(\d*?)0*$/, (_, digits: string) => digits && `.${digits.padEnd(Math.ceil(digits.length / 3) * 3, "0")}`)
    .replace(/(:\d\d):00$/, "$1");

function createFormatter(type: SqlType): (value: Value) => string {
  if (isTimestamp(type))
    return (value) => inJavaForm(writeTimestamp(value as Whole, type, "ISO-8601").replace("Z", ""));
  const print = printerOf(type, { zone: utc });
  if (type.kind === "BOOLEAN") return String;
  return type.kind === "TIME" ? (value) => inJavaForm(print(value)) : print;
}

/** Null: the table has no primary key, so the cluster chooses the ids. */
export function idMaker({ columns, primaryKey }: ConnectedTable, delimiter: string): ((row: Row) => string) | null {
  const texts = primaryKey.map((column) => createFormatter(columns[column]!.type));
  return texts.length === 0 ? null : (row) => primaryKey.map((column, at) => texts[at]!(row[column]!)).join(delimiter);
}

/** `index` may contain `{column}`, `{column|yyyy-MM-dd}` and `{now()|yyyy-MM-dd}`. Throws if one of these is wrong. */
export function indexMaker(
  { columns, getsUpdates }: ConnectedTable,
  index: string,
  host: Pick<ConnectorHost, "now" | "random" | "timeZone">,
): (row: Row) => string {
  const refuse = (problem: string): never => {
    throw new SqlError("validate", `'index' = '${index}' ${problem}`);
  };
  const formatter = (type: SqlType, pattern: string): ((value: Value) => string) => {
    const args: TypedExpression[] = [
      { kind: "column", index: 0, type },
      { kind: "literal", value: pattern, type: stringType },
    ];
    const compute = compile(callFunction("DATE_FORMAT", args, null), { ...host, watermark: () => null });
    return (value) => compute([value]) as string;
  };
  const parts = index.split(/\{([^{}]+)\}/).map((part, at): ((row: Row) => string) => {
    if (at % 2 === 0) return () => part;
    const [name = "", pattern] = part.split("|").map((each) => each.trim());
    if (/^(now\(\s*\)|current_timestamp)$/i.test(name) && pattern !== undefined) {
      if (getsUpdates === true) refuse("depends on the clock, so an update would not find its document: use a column");
      const format = formatter(timestampLtzType(3), pattern);
      return () => format(host.now());
    }
    const column = columns.findIndex((each) => each.name === name);
    const type = columns[column]?.type ?? refuse(`names ${name}, which is not a column of the table`);
    if (pattern !== undefined && !isTimestamp(type) && type.kind !== "DATE")
      refuse(`has a pattern for ${name}, which is not a date or timestamp`);
    const format = pattern === undefined ? createFormatter(type) : formatter(type, pattern);
    return (row) => (row[column] === null ? "null" : format(row[column]!));
  });
  return (row) => parts.map((part) => part(row)).join("");
}
