// Writes data to headers as SimpleHeaderConverter does: as readable text, from which `readText` guesses the type again.

import { Decimal, javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import { DataError } from "../data-error.ts";
import { fieldOf } from "../fields.ts";
import type { Schema } from "../schema.ts";
import { temporalToText } from "./temporal.ts";

const depthMax = 1000;

export function writeText(schema: Schema | null, value: unknown): string {
  if (typeof value === "string") return value;
  return value instanceof Uint8Array ? Buffer.from(value).toString("base64") : inner(schema, value, 0);
}

/** Returns the text of a value as it is written inside an array or a map, where strings and bytes are in quotes. */
function inner(schema: Schema | null, value: unknown, depth: number): string {
  if (value === null || value === undefined) return "null";
  if (typeof value === "string") return `"${value.replace(/[\\"]/g, "\\$&")}"`;
  if (typeof value === "number") {
    if (schema?.type === "float32") return javaFloatText(value);
    return schema === null || schema.type === "float64" ? javaDoubleText(value) : String(value);
  }
  if (value instanceof Decimal) return value.toJavaString();
  if (typeof value !== "object") return String(value);
  if (value instanceof Date) return temporalToText(value);
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString("base64")}"`;
  if (depth > depthMax) throw new DataError(`the value is nested in more than ${depthMax} levels`);
  if (Array.isArray(value))
    return `[${value.map((each) => inner(schema?.valueSchema ?? null, each, depth + 1)).join(",")}]`;
  if (schema?.type === "struct") {
    const shown = schema.fields!.map(
      ({ name, schema: own }) => `"${name}":${inner(own, fieldOf(value as Record<string, unknown>, name), depth + 1)}`,
    );
    return `{${shown.join(",")}}`;
  }
  const entries = value instanceof Map ? [...value] : Object.entries(value);
  const shown = entries.map(
    ([key, each]) =>
      `${inner(schema?.keySchema ?? null, key, depth + 1)}:${inner(schema?.valueSchema ?? null, each, depth + 1)}`,
  );
  return `{${shown.join(",")}}`;
}
