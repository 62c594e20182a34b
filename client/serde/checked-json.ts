// Writes a value that has a schema as JSON, so that a reader with the schema and a reader without it get the same value.
import { isDeepStrictEqual } from "node:util";
import { type StandardSchema, validated } from "./standard-schema.ts";

type Fields = Readonly<Record<string, unknown>>;

const isContainer = (value: unknown): value is Fields =>
  Array.isArray(value) || (typeof value === "object" && value?.constructor === Object);

const pathText = (path: readonly string[]): string => (path.length === 0 ? "the value" : path.join("."));

/** Returns the schema's output for the value as JSON. Throws an error that names the field if that cannot be read back. */
export function checkedJson(schema: StandardSchema<unknown>, value: unknown): string | undefined {
  const text = jsonOf(value);
  if (text === undefined) return undefined;
  // The schema gets what a reader will get, where a Date has become a string.
  const given: unknown = JSON.parse(text);
  const output = validated(schema, given);
  // Whatever JSON loses, it turns into one of these two.
  if (text.includes("null") || text.includes("{}")) refuseLosses(value, output, []);
  const outputText = jsonOf(output);
  if (outputText === text) return text;
  const isReadBack = (candidate: string | undefined): boolean => {
    if (candidate === undefined) return false;
    const outcome = schema["~standard"].validate(JSON.parse(candidate));
    return "value" in outcome && outcome.issues === undefined && isDeepStrictEqual(outcome.value, output);
  };
  if (isReadBack(outputText)) return outputText;
  const merged = jsonOf(inFormOfInput(output, given));
  if (isReadBack(merged)) return merged;
  const path = changedPath(output, given, []);
  if (path === null) return text;
  throw new TypeError(
    `${pathText(path)}: the schema changes it again at each read, so readers without the schema would get another value. Move this transform out of the topic's schema`,
  );
}

/** JSON has no type for a bigint, so it becomes a string, which the schema may convert back. */
function jsonOf(value: unknown): string | undefined {
  try {
    return JSON.stringify(value);
  } catch {
    return JSON.stringify(value, (_, each: unknown) => (typeof each === "bigint" ? String(each) : each));
  }
}

function refuseLosses(value: unknown, output: unknown, path: readonly string[]): void {
  // The schema omits this field.
  if (output === undefined) return;
  const isLost =
    value instanceof Map ||
    value instanceof Set ||
    (value instanceof Date && Number.isNaN(value.getTime())) ||
    (typeof value === "number" && !Number.isFinite(value));
  if (isLost)
    throw new TypeError(
      `${pathText(path)}: JSON cannot express ${typeof value === "number" ? value : `this ${value.constructor.name}`}`,
    );
  if (!isContainer(value) || !isContainer(output)) return;
  for (const [name, each] of Object.entries(value)) refuseLosses(each, output[name], [...path, name]);
}

/** The output, with the input's values where the schema only decodes them into another type, such as a Set. */
function inFormOfInput(output: unknown, input: unknown): unknown {
  if (isContainer(output) && isContainer(input) && Array.isArray(output) === Array.isArray(input)) {
    const entries = Object.entries(output).map(([name, each]) => [name, inFormOfInput(each, input[name])] as const);
    return Array.isArray(output) ? entries.map(([, each]) => each) : Object.fromEntries(entries);
  }
  const isDecoded =
    input !== undefined && input !== null && (typeof output !== typeof input || typeof output === "object");
  return isDecoded ? input : output;
}

/** The first place at which the output has another value of the same type. */
function changedPath(output: unknown, input: unknown, path: readonly string[]): readonly string[] | null {
  if (!isContainer(output) || !isContainer(input))
    return typeof output === typeof input && typeof output !== "object" && output !== input ? path : null;
  for (const [name, each] of Object.entries(output)) {
    const found = changedPath(each, input[name], [...path, name]);
    if (found !== null) return found;
  }
  return null;
}
