// Reads the values of a CSV field from its text, and writes them, as Flink's format `csv` does.
import { Decimal, dayOf, decimalText, isDate, isoDate, javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import { isCharacter, type SqlType, typeText } from "../../types/index.ts";
import { parseFloating } from "../../values/parse-number.ts";
import type { Value, Whole } from "../../values/value.ts";
import { int64Max, int64Min, whole } from "../../values/whole.ts";
import { booleanParser, changeCounter, decimalParser } from "../base/changed-values.ts";
import { ownText } from "../base/own-text.ts";
import { readTime, readTimestamp, timestampWriter, writeTime } from "../base/times.ts";
import type { FormatTable } from "../format.ts";
import { BadCsv } from "./line.ts";

export interface CsvValueOptions {
  readonly elementDelimiter: string;
  readonly nullText: string | null;
  readonly isEmptyNull: boolean;
  readonly ignoresErrors: boolean;
  readonly hasPlainDecimals: boolean;
  /** Counts the values that do not fit their columns, and are read as other ones. */
  readonly table: Pick<FormatTable, "changed">;
}

type ReadField = (text: string) => Value;
type Parse = (text: string) => Value | undefined;

const integer =
  (min: Whole, max: Whole): Parse =>
  (text) => {
    const trimmed = text.trim();
    if (!/^[+-]?\d+$/.test(trimmed)) return undefined;
    const value = trimmed.length < 16 ? Number(trimmed) : whole(BigInt(trimmed.replace("+", "")));
    return value >= min && value <= max ? value : undefined;
  };

function date(text: string): Value | undefined {
  const found = /^(\d{4})-(\d{1,2})-(\d{1,2})$/.exec(text);
  if (found === null) return undefined;
  const [year, month, day] = found.slice(1).map(Number) as [number, number, number];
  return isDate(year, month, day) ? dayOf(year, month, day) : undefined;
}

/**
 * The function that reads a value of this type from a whole field, or from one element of an array or a row inside a field. It returns undefined if the text
 * does not fit.
 */
function parserOf(type: SqlType, options: CsvValueOptions, column: string): Parse {
  switch (type.kind) {
    case "CHAR":
    case "VARCHAR":
      return ownText;
    case "BOOLEAN":
      return booleanParser(options.table, column, type);
    case "TINYINT":
      return integer(-128, 127);
    case "SMALLINT":
      return integer(-32_768, 32_767);
    case "INT":
    case "INTERVAL_MONTH":
      return integer(-2_147_483_648, 2_147_483_647);
    case "BIGINT":
    case "INTERVAL_TIME":
      return integer(int64Min, int64Max);
    case "FLOAT":
      return (text) => {
        const number = parseFloating(text);
        return number === undefined ? undefined : Math.fround(number);
      };
    case "DOUBLE":
      return parseFloating;
    case "DECIMAL": {
      const parse = decimalParser(options.table, column, type);
      return (text) => parse(text.trim());
    }
    case "DATE":
      return date;
    case "TIME":
      return (text) => readTime(/^\d\d:\d\d$/.test(text) ? `${text}:00` : text, type.precision);
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ":
      return (text) => readTimestamp(text, type, "SQL");
    case "BINARY":
    case "VARBINARY":
      return (text) =>
        /^[A-Za-z0-9+/]*={0,2}$/.test(text) && text.length % 4 === 0 ? Buffer.from(text, "base64") : undefined;
    default:
      return listParser(type, options, column);
  }
}

function listParser(type: SqlType, options: CsvValueOptions, column: string): Parse {
  const { elementDelimiter } = options;
  if (type.kind === "ARRAY") {
    const read = fieldReader(type.element, options, `${column}[]`);
    return (text) => (text === "" ? [] : text.split(elementDelimiter).map(read));
  }
  if (!("fields" in type)) throw new SqlError("validate", `CSV has no form for ${typeText(type)}`);
  const readers = type.fields.map((field) => fieldReader(field.type, options, `${column}.${field.name}`));
  return (text) => {
    if (text === "") return null;
    const parts = text.split(elementDelimiter);
    return parts.length === readers.length ? parts.map((part, index) => readers[index]!(part)) : undefined;
  };
}

/** Makes the function that reads a field. `column` is the name under which values that do not fit are counted. */
export function fieldReader(type: SqlType, options: CsvValueOptions, column: string): ReadField {
  const parse = parserOf(type, options, column);
  const countNull = changeCounter(options.table, column, type, "null");
  const { ignoresErrors, isEmptyNull, nullText } = options;
  return (text) => {
    if (text === nullText || (isEmptyNull && text === "")) return null;
    const value = parse(text);
    if (value !== undefined) return value;
    if (!ignoresErrors) throw new BadCsv(`${column}: '${text.slice(0, 60)}' is not a valid ${typeText(type)}`);
    // An empty field is how CSV writes null, so no value is lost.
    if (text !== "") countNull(text);
    return null;
  };
}

export type WriteField = (value: Value) => string;

/** The function that writes a column's value as the text of a field. `quote` puts texts in quotes where they need them. */
export function fieldWriter(type: SqlType, options: CsvValueOptions, quote: WriteField): WriteField {
  const write = writerOf(type, options, quote);
  const nullText = options.nullText ?? "";
  return (value) => (value === null ? nullText : write(value));
}

function writerOf(type: SqlType, options: CsvValueOptions, quote: WriteField): WriteField {
  if (isCharacter(type)) return quote;
  switch (type.kind) {
    case "BOOLEAN":
    case "TINYINT":
    case "SMALLINT":
    case "INT":
    case "BIGINT":
    case "INTERVAL_MONTH":
    case "INTERVAL_TIME":
      return String;
    case "FLOAT":
      return (value) => javaFloatText(value as number, "java17");
    case "DOUBLE":
      return (value) => javaDoubleText(value as number, "java17");
    case "DECIMAL":
      return (value) =>
        options.hasPlainDecimals
          ? decimalText(value as Whole, type.scale)
          : new Decimal(BigInt(value as Whole), type.scale).toJavaString();
    case "BINARY":
    case "VARBINARY":
      return (value) => quote(Buffer.from(value as Uint8Array).toString("base64"));
    case "DATE":
      return (value) => quote(isoDate(value as number));
    case "TIME":
      return (value) => quote(writeTime(value as number));
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ": {
      const write = timestampWriter(type, "SQL");
      return (value) => quote(write(value as Whole));
    }
    default:
      return listWriter(type, options);
  }
}

function listWriter(type: SqlType, options: CsvValueOptions): WriteField {
  const plain: WriteField = (text) => text as string;
  if (type.kind === "ARRAY") {
    const write = fieldWriter(type.element, options, plain);
    return (value) => (value as readonly Value[]).map(write).join(options.elementDelimiter);
  }
  if (!("fields" in type)) throw new SqlError("validate", `CSV has no form for ${typeText(type)}`);
  const writers = type.fields.map((field) => fieldWriter(field.type, options, plain));
  return (value) =>
    writers.map((write, index) => write((value as readonly Value[])[index]!)).join(options.elementDelimiter);
}
