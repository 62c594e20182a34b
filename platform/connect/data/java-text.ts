// Values as Java's toString shows them. StringConverter writes them to topics, and Cast puts them into fields.

import { Decimal, javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import { DataError } from "./data-error.ts";
import { fieldOf } from "./fields.ts";
import type { Schema } from "./schema.ts";

const days = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];
const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
const two = (value: number): string => String(value).padStart(2, "0");

/** A date as `Thu Feb 29 12:34:56 UTC 2024`. */
export function javaDateText(date: Date): string {
  const time = `${two(date.getUTCHours())}:${two(date.getUTCMinutes())}:${two(date.getUTCSeconds())}`;
  const day = `${days[date.getUTCDay()]} ${months[date.getUTCMonth()]} ${two(date.getUTCDate())}`;
  return `${day} ${time} UTC ${String(date.getUTCFullYear()).padStart(4, "0")}`;
}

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
  if (value instanceof Date) return javaDateText(value);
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
