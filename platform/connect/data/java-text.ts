// Values as Java's toString shows them. StringConverter writes them to topics, and Cast puts them into fields.

import { Decimal, dateFormatter, javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import { DataError } from "./data-error.ts";
import { fieldOf } from "./fields.ts";
import type { Schema } from "./schema.ts";

/** A date as `Thu Feb 29 12:34:56 UTC 2024`. */
const dateText = dateFormatter("EEE MMM dd HH:mm:ss z yyyy");

const depthMax = 1000;

/** @example { id: 7n, tags: ["a"] } is `{id=7, tags=[a]}` */
export function javaText(schema: Schema | null, value: unknown, depth = 0): string {
  if (value === null || value === undefined) return "null";
  if (typeof value === "string") return value;
  if (typeof value === "number") {
    if (schema?.type === "float32") return javaFloatText(value);
    return schema === null || schema.type === "float64" ? javaDoubleText(value) : String(value);
  }
  if (value instanceof Decimal) return value.toJavaString();
  if (typeof value !== "object") return String(value);
  if (value instanceof Date) return dateText(value.getTime());
  // For an array of bytes, Java prints only a text such as `[B@1b6d3586`. The bytes themselves, in base64, are of more use.
  if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
  if (depth > depthMax) throw new DataError(`the value is nested in more than ${depthMax} levels`);
  const inner = depth + 1;
  if (Array.isArray(value))
    return `[${value.map((each) => javaText(schema?.valueSchema ?? null, each, inner)).join(", ")}]`;
  if (schema?.type === "struct") {
    const shown = schema.fields!.flatMap((field) => {
      const own = fieldOf(value as Record<string, unknown>, field.name);
      return own === null ? [] : [`${field.name}=${javaText(field.schema, own, inner)}`];
    });
    return `Struct{${shown.join(",")}}`;
  }
  const entries = value instanceof Map ? [...value] : Object.entries(value);
  const shown = entries.map(
    ([key, each]) =>
      `${javaText(schema?.keySchema ?? null, key, inner)}=${javaText(schema?.valueSchema ?? null, each, inner)}`,
  );
  return `{${shown.join(", ")}}`;
}
