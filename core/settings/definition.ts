// Declares a setting: Kafka's name, type, default, valid values and importance. This file is about single settings only, not about settings files, the sources
// of values, or rules that involve several settings.

import { javaDoubleText } from "../java/index.ts";
import type { Validator } from "./validators.ts";
import { longNumber } from "./value.ts";

export type SettingType = "BOOLEAN" | "INT" | "LONG" | "SHORT" | "DOUBLE" | "STRING" | "LIST" | "CLASS" | "PASSWORD";
export type Importance = "HIGH" | "MEDIUM" | "LOW";
export const high = "HIGH" as const;
export const medium = "MEDIUM" as const;
export const low = "LOW" as const;

/**
 * One setting. `Value` is the type of its value, which includes null only if Kafka's default is null. The value of a LONG is a JavaScript number: a value
 * beyond ±(2^53 − 1) becomes that limit, but the setting's text keeps all digits.
 */
export interface Definition<Value = unknown> {
  readonly type: SettingType;
  readonly importance: Importance;
  /** Whether the setting must be set; `defaultValue` and `defaultText` are then null. */
  readonly required: boolean;
  readonly defaultValue: Value;
  /** The default as DescribeConfigs shows it; null for a null default. */
  readonly defaultText: string | null;
  readonly valid: Validator | null;
  /** Whether the setting is for Kafka's internal use, mostly in its tests: such a setting is accepted, but not documented. */
  readonly internal: boolean;
  /** Blumfeld's own setting: documented, but listed for a topic only if the topic sets it, so that Kafka's tools see only settings that they know. */
  readonly isBlumfeldOnly?: boolean;
}

export type Definitions = Readonly<Record<string, Definition>>;
export type ValueOf<D> = D extends Definition<infer Value> ? Value : never;

/** Passed instead of a default value if a setting has no default, so that the user must set it. */
export const required = Symbol("required");
type Required = typeof required;

function declared<Value>(
  type: SettingType,
  importance: Importance,
  valid: Validator | undefined,
  defaultValue: unknown,
  defaultText: string | null,
): Definition<Value> {
  const isRequired = defaultValue === required;
  return {
    type,
    importance,
    required: isRequired,
    defaultValue: (isRequired ? null : defaultValue) as Value,
    defaultText: isRequired ? null : defaultText,
    valid: valid ?? null,
    internal: false,
  };
}

export function bool(fallback: boolean, importance: Importance): Definition<boolean> {
  return declared("BOOLEAN", importance, undefined, fallback, String(fallback));
}

function whole(type: "INT" | "LONG" | "SHORT") {
  function declare(fallback: number | bigint | Required, importance: Importance, valid?: Validator): Definition<number>;
  function declare(fallback: null, importance: Importance, valid?: Validator): Definition<number | null>;
  function declare(fallback: number | bigint | null | Required, importance: Importance, valid?: Validator): Definition {
    const text = fallback === null || fallback === required ? null : String(fallback);
    const value = typeof fallback === "bigint" ? longNumber(fallback) : fallback;
    return declared(type, importance, valid, value, text);
  }
  return declare;
}
export const int = whole("INT");
export const long = whole("LONG");
export const short = whole("SHORT");

export function double(fallback: number, importance: Importance, valid?: Validator): Definition<number> {
  return declared("DOUBLE", importance, valid, fallback, javaDoubleText(fallback));
}

function text(type: "STRING" | "CLASS" | "PASSWORD") {
  function declare(fallback: string | Required, importance: Importance, valid?: Validator): Definition<string>;
  function declare(fallback: null, importance: Importance, valid?: Validator): Definition<string | null>;
  function declare(fallback: string | null | Required, importance: Importance, valid?: Validator): Definition {
    return declared(type, importance, valid, fallback, fallback === required ? null : fallback);
  }
  return declare;
}
export const string = text("STRING");
export const className = text("CLASS");
export const password = text("PASSWORD");

export function list(
  fallback: readonly string[] | Required,
  importance: Importance,
  valid?: Validator,
): Definition<readonly string[]>;
export function list(fallback: null, importance: Importance, valid?: Validator): Definition<readonly string[] | null>;
export function list(
  fallback: readonly string[] | null | Required,
  importance: Importance,
  valid?: Validator,
): Definition {
  return declared("LIST", importance, valid, fallback, Array.isArray(fallback) ? fallback.join(",") : null);
}

export function internal<Value>(definition: Definition<Value>): Definition<Value> {
  return { ...definition, internal: true };
}

/** Marks a setting as Blumfeld's own, which Kafka does not have. */
export function blumfeldOnly<Value>(definition: Definition<Value>): Definition<Value> {
  return { ...definition, internal: true, isBlumfeldOnly: true };
}

/** Returns the definitions unchanged. The compiler keeps their names as literal types. */
export function define<const D extends Definitions>(definitions: D): D {
  return definitions;
}

/** Whether the value must never appear in DescribeConfigs answers, logs or documentation. */
export function isSensitive(definition: Definition): boolean {
  return definition.type === "PASSWORD";
}
