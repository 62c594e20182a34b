// Reads the rows that clients send to /inserts-stream. Unlike a topic's JSON, they must fit their columns exactly.
import { isJsonArray, isJsonObject, type Json, JsonNumber, type JsonObject, writeJson } from "@blumfeld/core/json";
import type { Value } from "@blumfeld/sql/values";
import type { Field } from "../base/columns.ts";
import { refusal } from "../base/errors.ts";
import { quotedName, type SqlType } from "../base/types.ts";
import { parseDate, parseTime, parseTimestamp } from "../functions/values/times.ts";
import { Misfit, misfit, within } from "./misfit.ts";
import { inRange, scalarReader, scaled } from "./scalar-text.ts";

const timeParsers: Readonly<Record<string, (text: string) => number>> = {
  DATE: parseDate,
  TIME: parseTime,
  TIMESTAMP: parseTimestamp,
};

/** Returns the function that reads an object as a row. A column that the object lacks is undefined. */
export function rowReader(fields: readonly Field[]): (object: JsonObject) => (Value | undefined)[] {
  return (object) => {
    try {
      return readFields(object, fields);
    } catch (error) {
      throw error instanceof Misfit ? refusal(`The row cannot be inserted: ${error.message}.`) : error;
    }
  };
}

/** A name is folded to upper case unless it is in quotes, as in a statement, or only fits as it is. */
function placeOf(key: string, fields: readonly Field[]): number {
  const quoted = /^([`"])(.*)\1$/s.exec(key)?.[2];
  const find = (wanted: string): number => fields.findIndex(({ name }) => name === wanted);
  const place = find(quoted ?? key);
  return place >= 0 || quoted !== undefined ? place : find(key.toUpperCase());
}

function readFields(object: JsonObject, fields: readonly Field[]): (Value | undefined)[] {
  const row = fields.map((): Value | undefined => undefined);
  for (const [key, json] of object) {
    const place = placeOf(key, fields);
    if (place < 0)
      throw new Misfit(`${JSON.stringify(key)} is none of ${fields.map(({ name }) => quotedName(name)).join(", ")}`);
    const { name, type } = fields[place]!;
    if (row[place] !== undefined) throw new Misfit("it is given twice", name);
    try {
      row[place] = readValue(json, type);
    } catch (error) {
      throw within(name, error);
    }
  }
  return row;
}

function readValue(json: Json, type: SqlType): Value {
  if (json === null) return null;
  const value = readPresent(json, type);
  return value === undefined ? misfit(writeJson(json), type) : value;
}

/** Undefined: the value does not fit. */
function readPresent(json: Json, type: SqlType): Value | undefined {
  switch (type.kind) {
    case "ARRAY":
      return isJsonArray(json) ? json.map((item) => readValue(item, type.element)) : undefined;
    case "MAP":
      if (!isJsonObject(json)) return undefined;
      return { keys: [...json.keys()], values: Array.from(json.values(), (each) => readValue(each, type.value)) };
    case "ROW":
      return isJsonObject(json) ? readFields(json, type.fields).map((value) => value ?? null) : undefined;
    case "BOOLEAN":
      return typeof json === "boolean" ? json : undefined;
    case "VARCHAR":
    case "VARBINARY":
      return typeof json === "string" ? scalarReader(type)(json) : undefined;
    case "DOUBLE":
    case "DECIMAL":
      if (json instanceof JsonNumber) return scalarReader(type)(json.text);
      return typeof json === "string" ? scalarReader(type)(json) : undefined;
  }
  if (typeof json === "string") return readTime(json, type);
  if (!(json instanceof JsonNumber)) return undefined;
  const { isExact, value } = scaled(json.text, 0, type);
  return isExact ? inRange(value, type) : undefined;
}

function readTime(text: string, { kind }: SqlType): number | undefined {
  try {
    return timeParsers[kind]?.(text);
  } catch (error) {
    throw new Misfit((error as Error).message);
  }
}
