// Says how the compiled decoder reads the columns of a table in the format `json`, so that it gives the rows that
// `read-values.ts` gives.
import { decoderLimits } from "@blumfeld/core/columns";
import { JsonCursor } from "@blumfeld/core/json";
import { SqlError } from "../../errors.ts";
import { type FieldUse, type SqlType, useOfField } from "../../types/index.ts";
import type { Value } from "../../values/value.ts";
import { readDate, readTime, readTimestamp } from "../base/times.ts";
import type { FormatColumn } from "../format.ts";
import { type DecodedField, decodedRowReader, type ReadDecoded } from "./decoded-rows.ts";
import { BadValue, integerRanges, type JsonReadOptions, jsonReader } from "./read-values.ts";

type Form = Pick<DecodedField, "type" | "parse">;

const fromText = (parse: (text: string) => Value | undefined): Form => ({ type: { kind: "text" }, parse });

/** Leaves one value to the plain reader. If that would refuse or count something, it gets the whole record instead. */
function plainForm(type: SqlType, options: JsonReadOptions, path: string): Form {
  let isChanged = false;
  const changed = (): void => {
    isChanged = true;
  };
  const read = jsonReader(type, { ...options, ignoresErrors: false, table: { changed } }, path);
  const cursor = new JsonCursor();
  const parse = (text: string): Value | undefined => {
    isChanged = false;
    cursor.load(text);
    try {
      const value = read(cursor);
      return isChanged ? undefined : value;
    } catch (error) {
      if (error instanceof BadValue || error instanceof SqlError) return undefined;
      throw error;
    }
  };
  return { type: { kind: "json" }, parse };
}

function timestampForm(type: SqlType & { readonly precision: number }, { timestamps }: JsonReadOptions): Form {
  const { precision } = type;
  const endsWithZ = type.kind === "TIMESTAMP_LTZ";
  // The decoder knows neither nanoseconds nor offsets from UTC.
  if (precision > 6 || (endsWithZ && timestamps === "ISO-8601"))
    return fromText((text) => readTimestamp(text, type, timestamps));
  const separator = timestamps === "SQL" ? " " : "T";
  return { type: { kind: "timestamp", separator, endsWithZ, precision, dropsDigits: true } };
}

/** `use` is undefined if nothing uses the value. `path` is its name with those of the rows around it. */
function formOf(type: SqlType, use: FieldUse | undefined, options: JsonReadOptions, path: string): Form {
  switch (type.kind) {
    case "BOOLEAN":
      return { type: { kind: "boolean" } };
    case "TINYINT":
    case "SMALLINT":
    case "INT":
    case "BIGINT": {
      const [min, max] = integerRanges[type.kind]!;
      return { type: { kind: "integer", min: Number(min), max: Number(max) } };
    }
    case "DOUBLE":
      return { type: { kind: "double" } };
    case "DECIMAL":
      // The decoder has 15 digits, which a large scale leaves to the smallest numbers.
      if (type.scale > 9 || options.base64Scales?.has(path) === true) return plainForm(type, options, path);
      return { type: { kind: "decimal", precision: type.precision, scale: type.scale } };
    case "CHAR":
    case "VARCHAR":
      return { type: { kind: "text" } };
    case "DATE":
      return fromText(readDate);
    case "TIME":
      return fromText((text) => readTime(text, type.precision));
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ":
      return timestampForm(type, options);
    default: {
      if (!("fields" in type)) return plainForm(type, options, path);
      const fields = type.fields.map(({ name, type: fieldType }, place): DecodedField => {
        const fieldUse = useOfField(use, place);
        const form = formOf(fieldType, fieldUse, options, `${path}.${name}`);
        return { name, place, isUsed: fieldUse !== undefined, ...form };
      });
      return { type: { kind: "struct", fields } };
    }
  }
}

/** Makes the function that reads the `wanted` columns. The others must only be JSON, as for the plain reader. */
export function compiledRowReader(
  columns: readonly FormatColumn[],
  wanted: readonly number[],
  options: JsonReadOptions,
): ReadDecoded {
  if (options.failsOnMissingField) return () => undefined;
  // The decoder passes a member faster if it knows where to expect it.
  const declaresAll = columns.length <= decoderLimits.structFieldsMax;
  const fields = columns.flatMap(({ name, type, use = "whole" }, at): DecodedField[] => {
    const place = wanted.indexOf(at);
    if (place >= 0) return [{ name, place, isUsed: true, ...formOf(type, use, options, name) }];
    return declaresAll ? [{ name, place, isUsed: false, type: { kind: "json" } }] : [];
  });
  return decodedRowReader(fields);
}
