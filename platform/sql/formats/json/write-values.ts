// Makes functions that write values of SQL types as JSON text, as Flink's format `json` does.
import { Decimal, decimalText, isoDate, javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import { utf8JsonString } from "@blumfeld/core/json";
import { SqlError } from "../../errors.ts";
import { type Field, isCharacter, type SqlType, typeText } from "../../types/index.ts";
import type { MapValue, Row, Value, Whole } from "../../values/value.ts";
import { type TimestampStyle, timestampWriter, writeTime } from "../base/times.ts";

export interface JsonWriteOptions {
  readonly timestamps: TimestampStyle;
  /** What happens if a key of a MAP is null: writing fails, the entry is left out, or `nullKey` becomes the key. */
  readonly nullKeys: "FAIL" | "DROP" | "LITERAL";
  /** The key that stands for null if `nullKeys` is `LITERAL`. */
  readonly nullKey: string;
  /** Whether DECIMAL values are written without an exponent and with all digits after the point that their type has. */
  readonly hasPlainDecimals: boolean;
  readonly leavesOutNulls: boolean;
}

export type WriteJson = (value: Value) => string;

const real = (text: string): string => (/\d/.test(text) ? text : `"${text}"`);

/** A DECIMAL without zeros at its end, and with an exponent where Java's BigDecimal writes one: 300 is `3E+2`. */
function shortDecimal(value: Whole, scale: number): string {
  const digits = String(value);
  const zeros = value === 0 ? scale : digits.length - digits.replace(/0+$/, "").length;
  return value === 0 ? "0" : new Decimal(BigInt(digits.slice(0, digits.length - zeros)), scale - zeros).toJavaString();
}

/** Makes the function that writes values of this type that are not null. */
function writerOf(type: SqlType, options: JsonWriteOptions): WriteJson {
  switch (type.kind) {
    case "CHAR":
    case "VARCHAR":
      return (value) => utf8JsonString(value as string);
    case "BOOLEAN":
    case "TINYINT":
    case "SMALLINT":
    case "INT":
    case "BIGINT":
    case "INTERVAL_MONTH":
    case "INTERVAL_TIME":
    case "VARIANT":
      return String;
    case "FLOAT":
      return (value) => real(javaFloatText(value as number, "java17"));
    case "DOUBLE":
      return (value) => real(javaDoubleText(value as number, "java17"));
    case "DECIMAL":
      return (value) => (options.hasPlainDecimals ? decimalText : shortDecimal)(value as Whole, type.scale);
    case "BINARY":
    case "VARBINARY":
      return (value) => `"${Buffer.from(value as Uint8Array).toString("base64")}"`;
    case "DATE":
      return (value) => `"${isoDate(value as number)}"`;
    case "TIME":
      return (value) => `"${writeTime(value as number)}"`;
    case "TIMESTAMP":
    case "TIMESTAMP_LTZ": {
      const write = timestampWriter(type, options.timestamps);
      return (value) => `"${write(value as Whole)}"`;
    }
    default:
      return constructedWriter(type, options);
  }
}

function constructedWriter(type: SqlType, options: JsonWriteOptions): WriteJson {
  if (type.kind === "ARRAY") {
    const write = jsonWriter(type.element, options);
    return (value) => `[${(value as readonly Value[]).map(write).join(",")}]`;
  }
  if (type.kind === "MAP" && isCharacter(type.key)) return mapWriter(jsonWriter(type.value, options), options);
  if (type.kind === "MULTISET" && isCharacter(type.element)) return mapWriter(String, options);
  if ("fields" in type) return rowWriter(type.fields, options) as WriteJson;
  throw new SqlError("validate", `JSON has no form for ${typeText(type)}`);
}

function mapWriter(write: WriteJson, { nullKey, nullKeys }: JsonWriteOptions): WriteJson {
  return (map) => {
    const { keys, values } = map as MapValue;
    const members: string[] = [];
    for (const [index, key] of keys.entries()) {
      if (key === null && nullKeys === "DROP") continue;
      if (key === null && nullKeys === "FAIL")
        throw new SqlError(
          "run",
          "JSON has no null keys; set the format's 'map-null-key.mode' to DROP or LITERAL, as in 'json.map-null-key.mode' = 'DROP'",
        );
      members.push(`${utf8JsonString((key as string | null) ?? nullKey)}:${write(values[index]!)}`);
    }
    return `{${members.join(",")}}`;
  };
}

/** Makes the function that writes values of this type. It also writes null. */
export function jsonWriter(type: SqlType, options: JsonWriteOptions): WriteJson {
  const write = writerOf(type, options);
  return (value) => (value === null ? "null" : write(value));
}

export function rowWriter(fields: readonly Field[], options: JsonWriteOptions): (row: Row) => string {
  const writers = fields.map(({ type }) => jsonWriter(type, options));
  const names = fields.map(({ name }) => `${utf8JsonString(name)}:`);
  return (row) => {
    let text = "";
    for (const [index, write] of writers.entries()) {
      const value = row[index]!;
      if (value === null && options.leavesOutNulls) continue;
      text += `${text === "" ? "" : ","}${names[index]!}${write(value)}`;
    }
    return `{${text}}`;
  };
}

/** Makes the function that writes a value of a query's result, as Flink's gateway does in the row format JSON. */
export function resultJsonWriter(type: SqlType): WriteJson {
  return jsonWriter(type, {
    timestamps: "ISO-8601",
    nullKeys: "LITERAL",
    nullKey: "null",
    hasPlainDecimals: true,
    leavesOutNulls: false,
  });
}
