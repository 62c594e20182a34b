// Reads the rows that clients send to /inserts-stream. Unlike a topic's JSON, they must fit their columns exactly.
import { dayMs, dayOf, isDate } from "@blumfeld/core/java";
import { isJsonArray, isJsonObject, type Json, JsonNumber, type JsonObject, writeJson } from "@blumfeld/core/json";
import type { Value } from "@blumfeld/sql/values";
import type { Field } from "../base/columns.ts";
import { refusal } from "../base/errors.ts";
import { quotedName, type SqlType } from "../base/types.ts";
import { Misfit, misfit, within } from "./misfit.ts";
import { inRange, scalarReader, scaled } from "./scalar-text.ts";

const timeForm = /^([01]\d|2[0-3])(?::([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,3})0*)?)?)?$/;
const timestampForm = /^(\d{4})(?:-(\d\d)(?:-(\d\d)(?:T([\d:.]+)(?:Z|([+-])(\d\d):?(\d\d)?)?)?)?)?$/;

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

function timeOfDay(text: string): number | undefined {
  const [, hours, minutes = "0", seconds = "0", fraction = ""] = timeForm.exec(text) ?? [];
  if (hours === undefined) return undefined;
  return ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000 + Number(fraction.padEnd(3, "0"));
}

function readTime(text: string, { kind }: SqlType): number | undefined {
  if (kind === "TIME") return timeOfDay(text);
  const [, year, month = "1", day = "1", time, sign, hours = "0", minutes = "0"] = timestampForm.exec(text) ?? [];
  if (year === undefined || !isDate(Number(year), Number(month), Number(day))) return undefined;
  const days = dayOf(Number(year), Number(month), Number(day));
  if (kind === "DATE") return time === undefined ? days : undefined;
  const ms = timeOfDay(time ?? "00");
  const offsetMs = (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  return kind === "TIMESTAMP" && ms !== undefined ? days * dayMs + ms - offsetMs : undefined;
}
