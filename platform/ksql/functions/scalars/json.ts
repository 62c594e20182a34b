// Functions of strings that hold JSON. They read and write it as Jackson does.
import { Decimal } from "@blumfeld/core/java";
import {
  isIntegerText,
  isJsonArray,
  isJsonObject,
  type Json,
  JsonCursor,
  JsonNumber,
  JsonProblem,
  jsonString,
  readJson,
  writeJson,
} from "@blumfeld/core/json";
import { rememberLast } from "@blumfeld/sql/kernels";
import type { MapValue, Row, Value } from "@blumfeld/sql/values";
import { arrayType, booleanType, intType, mapType, type SqlType, stringType } from "../../base/types.ts";
import { loose, perCall, scalarsOf, strict } from "../base/definition.ts";
import { anyType } from "../base/signature.ts";
import { isNumber } from "../values/families.ts";
import { checkLength, quotedExcerpt } from "../values/limits.ts";
import { hashedEntriesOf } from "../values/maps.ts";
import { joinWithinLimit, memberText, valueText } from "../values/print.ts";

const scalar = scalarsOf("JSON");

/** Matches a number that Java's BigDecimal may print in another way than it is written, such as 1e3 or -0. */
const unusualNumber = /[eE]|^-0|^0\.0{6}/;
const shape = {
  number: (text: string) => new JsonNumber(unusualNumber.test(text) ? Decimal.parse(text).toJavaString() : text),
};

/** Reads the first value, and ignores what follows it. Undefined if there is only white space. Throws a JsonProblem. */
function parse(text: string): Json | undefined {
  const cursor = new JsonCursor(text);
  if (cursor.peek() < 0) return undefined;
  const json = readJson(cursor, shape) as Json;
  // A number or a word must not run on, as in `1x` or `nullx`. `cursor.end` then throws.
  const forbiddenNext = json instanceof JsonNumber ? /^\S/ : json === null || typeof json === "boolean" ? /^\w/ : null;
  if (forbiddenNext?.test(text.charAt(cursor.at))) cursor.end();
  return json;
}

function parseIfValid(text: string | null): Json | undefined {
  try {
    return text === null ? undefined : parse(text);
  } catch (error) {
    if (error instanceof JsonProblem) return undefined;
    throw error;
  }
}

/** A string without its quotes, and anything else as JSON. */
const plainText = (json: Json): string => (typeof json === "string" ? json : writeJson(json));

/** Splits a path such as `$.a[0]["b c"]` into its names and indexes. Throws if it is invalid. */
function stepsOf(path: string): string[] {
  // A step is `.name`, `["name"]` or `[index]`. The path is valid if it consists of `$` and these steps, without a
  // rest.
  const steps = [...path.slice(1).matchAll(/\.([^.[]+)|\.?\["((?:[^"\\]|\\.)*)"\]|\.?\[([^\]"]+)\]/gy)];
  if (path !== `$${steps.map(([step]) => step).join("")}`)
    throw new Error(`${quotedExcerpt(path)} is not a valid JSON path; write one such as $.a[0].b`);
  return steps.map(([, name, quoted, index]) => name ?? index ?? quoted!.replace(/\\(.)/g, "$1"));
}

/** Follows the steps of a path into a JSON text. Returns null if there is no such value. */
function extractField(text: string, steps: readonly string[]): string | null {
  let json = parse(text);
  for (const step of steps) {
    if (isJsonArray(json)) json = /^\d+$/.test(step) ? json[Number(step)] : undefined;
    else json = isJsonObject(json) ? json.get(step) : undefined;
  }
  return json === undefined ? null : plainText(json);
}

/** Whether an item of a JSON array equals a value, for JSON_ARRAY_CONTAINS. A DOUBLE never equals a JSON integer. */
function isEqual(json: Json, value: Value, type: SqlType): boolean {
  if (!(json instanceof JsonNumber) || value === null) return json === value;
  if (type.kind === "DOUBLE") return !isIntegerText(json.text) && Number(json.text) === value;
  if (type.kind === "DECIMAL") return Number(json.text) === Number(valueText(value, type));
  return isNumber(type) && json.text === String(value);
}

/**
 * Implements JSON_CONCAT. If all arguments are objects, they are merged, and the last of equal keys wins. Otherwise the
 * result is an array, with the items of each array and each other value as it is.
 */
function concat(...texts: string[]): string | null {
  checkLength(texts.reduce((length, text) => length + text.length, 0));
  const all = texts.map(parse);
  if (all.includes(undefined)) return null;
  return writeJson(all.every(isJsonObject) ? new Map(all.flatMap((object) => [...object])) : (all.flat() as Json[]));
}

/** Implements TO_JSON_STRING. Maps are in the order of Java's HashMap, and a result that is too long throws. */
function toJson(value: Value, type: SqlType): string {
  if (value === null) return "null";
  const object = (members: string[]) => `{${joinWithinLimit(members, ",")}}`;
  switch (type.kind) {
    case "ARRAY": {
      const elements = (value as Row).map((element) => toJson(element, type.element));
      return `[${joinWithinLimit(elements, ",")}]`;
    }
    case "MAP":
      return object(
        hashedEntriesOf(value as MapValue).map(
          ([key, member]) => `${jsonString(memberText(key, type.key))}:${toJson(member, type.value)}`,
        ),
      );
    case "ROW":
      return object(
        type.fields.map((field, at) => `${jsonString(field.name)}:${toJson((value as Row)[at]!, field.type)}`),
      );
    default: {
      const isBare = type.kind === "DOUBLE" ? Number.isFinite(value) : isNumber(type) || type.kind === "BOOLEAN";
      const text = isBare ? valueText(value, type) : jsonString(valueText(value, type));
      checkLength(text.length);
      return text;
    }
  }
}

/** Declares a function whose only argument is a JSON text. `compute` gets it parsed. */
const ofJson = (name: string, description: string, type: SqlType, compute: (json: Json | undefined) => Value) =>
  scalar(
    name,
    description,
    strict({ json: stringType }, type, (text: string) => compute(parse(text))),
  );

export const jsonFunctions = [
  scalar(
    "EXTRACTJSONFIELD",
    "The value at a path such as `'$.a[0].b'`: a string without its quotes, anything else as JSON. Null if there is none.",
    strict(
      { json: stringType, path: stringType },
      stringType,
      perCall(() => {
        const steps = rememberLast(stepsOf);
        return (text: string, path: string) => extractField(text, steps(path));
      }),
    ),
  ),
  scalar(
    "IS_JSON_STRING",
    "Whether the string is valid JSON. False for null.",
    loose({ json: stringType }, booleanType, (text: string | null) => parseIfValid(text) !== undefined),
  ),
  scalar(
    "JSON_ARRAY_CONTAINS",
    "Whether the string is a JSON array that has the number, string, boolean or null. False for a null string.",
    loose(
      { json: stringType, value: anyType },
      booleanType,
      perCall(({ types }) => (text: string | null, value: Value) => {
        const json = parseIfValid(text);
        return isJsonArray(json) && json.some((item) => isEqual(item, value, types[1]!));
      }),
    ),
  ),
  ofJson("JSON_ARRAY_LENGTH", "The length of an array. Null for other JSON.", intType, (json) =>
    isJsonArray(json) ? json.length : null,
  ),
  ofJson("JSON_KEYS", "The keys of an object. Null for other JSON.", arrayType(stringType), (json) =>
    isJsonObject(json) ? [...json.keys()] : null,
  ),
  ofJson("JSON_ITEMS", "The items of an array, each as JSON. Null for other JSON.", arrayType(stringType), (json) =>
    isJsonArray(json) ? json.map((item) => writeJson(item)) : null,
  ),
  ofJson(
    "JSON_RECORDS",
    "The members of an object: strings without their quotes, anything else as JSON. Null for other JSON.",
    mapType(stringType, stringType),
    (json) => (isJsonObject(json) ? { keys: [...json.keys()], values: Array.from(json.values(), plainText) } : null),
  ),
  scalar(
    "JSON_CONCAT",
    "Merges objects at their top level, where the last of equal keys counts. Anything else is joined into one array.",
    strict({ json: stringType, "others...": stringType }, stringType, concat),
  ),
  scalar(
    "TO_JSON_STRING",
    "The value as JSON, with times as strings and bytes in base64. Null gives `'null'`.",
    loose(
      { value: anyType },
      stringType,
      perCall(
        ({ types }) =>
          (value: Value) =>
            toJson(value, types[0]!),
      ),
    ),
  ),
];
