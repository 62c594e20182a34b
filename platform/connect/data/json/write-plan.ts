// Converts data with a schema to JSON. `jsonWriter` walks through the schema once and returns a function that writes values. So the schema need not be examined
// again for each record.
import { Decimal, dayMs } from "@blumfeld/core/java";
import { utf8JsonString } from "@blumfeld/core/json";
import { keepingCapturedNulls } from "../changed-schema.ts";
import { formOf, isLogical } from "../check-value.ts";
import { DataError, typeOfValue } from "../data-error.ts";
import { fieldReader, isFields } from "../fields.ts";
import { logicalNames, type Schema } from "../schema.ts";
import { type JsonOptions, schemaDepthMax } from "./options.ts";
import { jsonDouble, jsonFloat } from "./plain-json.ts";

export type JsonWriter = (value: unknown) => string;

/** Returns a function that writes values of the schema. The function throws a DataError for a value that does not fit. */
export function jsonWriter(schema: Schema, options: JsonOptions): JsonWriter {
  return nullable(options.keepsCapturedNulls === true ? keepingCapturedNulls(schema) : schema, options, 0);
}

function nullable(schema: Schema, options: JsonOptions, depth: number): JsonWriter {
  if (depth > schemaDepthMax) throw new DataError(`the schema is nested in more than ${schemaDepthMax} levels`);
  const write = writerOf(schema, options, depth);
  const { defaultValue, isOptional } = schema;
  if (defaultValue !== undefined && defaultValue !== null && options.isNullReplaced) {
    const text = write(defaultValue);
    return (value) => (value === null || value === undefined ? text : write(value));
  }
  if (isOptional) return (value) => (value === null || value === undefined ? "null" : write(value));
  return (value) => {
    if (value === null || value === undefined)
      throw new DataError(`null for a ${schema.type} that is neither optional nor has a default`);
    return write(value);
  };
}

function writerOf(schema: Schema, options: JsonOptions, depth: number): JsonWriter {
  const logical = logicalWriter(schema, options);
  if (logical !== null) return logical;
  switch (schema.type) {
    case "int8":
      return (value) => (((value as number) << 24) >> 24 === value ? `${value}` : misfit(schema, value));
    case "int16":
      return (value) => (((value as number) << 16) >> 16 === value ? `${value}` : misfit(schema, value));
    case "int32":
      return (value) => (((value as number) | 0) === value ? `${value}` : misfit(schema, value));
    case "int64":
      return (value) => (typeof value === "bigint" ? `${value}` : misfit(schema, value));
    case "float32":
      return (value) => (typeof value === "number" ? jsonFloat(value) : misfit(schema, value));
    case "float64":
      return (value) => (typeof value === "number" ? jsonDouble(value) : misfit(schema, value));
    case "boolean":
      return (value) => (typeof value === "boolean" ? `${value}` : misfit(schema, value));
    case "string":
      return (value) => (typeof value === "string" ? utf8JsonString(value) : misfit(schema, value));
    case "bytes":
      return (value) => (value instanceof Uint8Array ? base64(value) : misfit(schema, value));
    case "array": {
      const write = nullable(schema.valueSchema!, options, depth + 1);
      return (value) => (Array.isArray(value) ? `[${value.map(write).join(",")}]` : misfit(schema, value));
    }
    case "map":
      return mapWriter(schema, options, depth);
    case "struct":
      return structWriter(schema, options, depth);
  }
}

function base64(bytes: Uint8Array): string {
  return `"${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("base64")}"`;
}

/** The function that writes values of one of Connect's logical types as JSON; null if the schema has no logical type. */
function logicalWriter(schema: Schema, options: JsonOptions): JsonWriter | null {
  const ofDate =
    (write: (ms: number) => string): JsonWriter =>
    (value) =>
      value instanceof Date ? write(value.getTime()) : misfit(schema, value);
  // The transform Cast changes the type of data, but leaves the name of the logical type in the schema. The name then no longer fits the type, so it is
  // ignored, and the data is written like any other data of its new type.
  if (!isLogical(schema)) return null;
  switch (schema.name) {
    case logicalNames.decimal:
      return (value) => {
        if (!(value instanceof Decimal)) return misfit(schema, value);
        const scale = Number(schema.parameters?.scale);
        if (options.decimalFormat === "BASE64" && value.scale !== scale)
          throw new DataError(`a Decimal has ${value.scale} digits after the point, and its schema has ${scale}`);
        return options.decimalFormat === "BASE64" ? base64(value.toBytes()) : value.toJavaString();
      };
    case logicalNames.date:
      return ofDate((ms) => {
        if (ms % dayMs !== 0) throw new DataError("a Date must have no time of day; use a Timestamp for that");
        return String(ms / dayMs);
      });
    case logicalNames.time:
      return ofDate((ms) => {
        // Databases have the time 24:00, the end of the day, so a whole day is allowed too.
        if (ms < 0 || ms > dayMs) throw new DataError("a Time must be within the day of 1970-01-01");
        return String(ms);
      });
    case logicalNames.timestamp:
      return ofDate(String);
    default:
      return null;
  }
}

/** A map with string keys becomes a JSON object; any other map becomes an array of pairs. */
function mapWriter(schema: Schema, options: JsonOptions, depth: number): JsonWriter {
  const writeKey = nullable(schema.keySchema!, options, depth + 1);
  const writeValue = nullable(schema.valueSchema!, options, depth + 1);
  const { hasEntryObjects = false } = options;
  const isObject = schema.keySchema!.type === "string" && !(hasEntryObjects && schema.keySchema!.isOptional);
  const [start, middle, end] = isObject
    ? ["", ":", ""]
    : hasEntryObjects
      ? ['{"key":', ',"value":', "}"]
      : ["[", ",", "]"];
  return (value) => {
    if (!(value instanceof Map)) return misfit(schema, value);
    const entries: string[] = [];
    for (const [key, each] of value) entries.push(start + writeKey(key) + middle + writeValue(each) + end);
    return isObject ? `{${entries.join(",")}}` : `[${entries.join(",")}]`;
  };
}

function structWriter(schema: Schema, options: JsonOptions, depth: number): JsonWriter {
  const fields = (schema.fields ?? []).map((field, index) => ({
    start: `${index === 0 ? "{" : ","}${utf8JsonString(field.name)}:`,
    read: fieldReader(field.name),
    write: nullable(field.schema, options, depth + 1),
  }));
  const isOmitted = (schema.fields ?? []).map((field) => options.omitsNull?.(field.schema) === true);
  if (isOmitted.includes(true))
    return (value) => {
      if (!isFields(value)) return misfit(schema, value);
      const written = fields.filter(({ read }, index) => !isOmitted[index] || read(value) !== null);
      return `{${written.map(({ read, start, write }) => start.slice(1) + write(read(value))).join(",")}}`;
    };
  return (value) => {
    if (!isFields(value)) return misfit(schema, value);
    let text = "";
    for (const { read, start, write } of fields) text += start + write(read(value));
    return text === "" ? "{}" : `${text}}`;
  };
}

function misfit(schema: Schema, value: unknown): never {
  throw new DataError(`${typeOfValue(value)} for a schema of type ${schema.type}, whose values are ${formOf(schema)}`);
}
