// JSON as Avro's Java library reads and writes it in schemas: 1 differs from 1.0, integers have any length, and there may
// be comments before the schema ends.
import { javaDoubleText } from "@blumfeld/core/java";
import {
  isIntegerText,
  JsonCursor,
  JsonProblem,
  type JsonTree,
  readJson,
  writeJson as writeTree,
} from "@blumfeld/core/json";
import { SchemaError } from "../schema.ts";
import { avroLimits } from "./limits.ts";

/** A JSON value. Integers have the type `bigint`, and all other numbers have the type `number`. */
export type Json = JsonTree<bigint | number>;
export type JsonObject = ReadonlyMap<string, Json>;

export const isJsonObject = (value: Json | undefined): value is JsonObject => value instanceof Map;
export const isJsonArray = (value: Json | undefined): value is readonly Json[] => Array.isArray(value);

/** `onFraction` gets each number that has a fraction or an exponent, as it is written. */
export function parseJson(text: string, onFraction?: (literal: string) => void): Json {
  if (text.length > avroLimits.textLengthMax)
    throw new SchemaError(`the schema has ${text.length} characters, ${avroLimits.textLengthMax} are allowed`);
  const number = (literal: string): bigint | number => {
    if (isIntegerText(literal)) return BigInt(literal);
    onFraction?.(literal);
    return Number(literal);
  };
  const cursor = new JsonCursor(text, { allowsComments: true, depthMax: avroLimits.jsonDepthMax });
  try {
    if (cursor.peek() < 0) cursor.fail("the schema is empty");
    const json = readJson(cursor, { number }) as Json;
    const rest = text.slice(cursor.at).trim();
    if (rest !== "") cursor.fail(`the schema ends here, but more text follows: ${JSON.stringify(rest.slice(0, 40))}`);
    return json;
  } catch (error) {
    throw error instanceof JsonProblem ? new SchemaError(`invalid JSON: ${error.message}`, error.position) : error;
  }
}

/** Writes JSON without white space, as Avro's Java library does. */
export const writeJson = (value: Json): string => writeTree(value, { number: javaNumber });

/** A number such as 1e999 is infinity and becomes a string. */
const javaNumber = (value: number): string =>
  Number.isFinite(value) ? javaDoubleText(value, "shortest") : `"${value}"`;
