// Reads numbers and booleans from texts as Flink's CAST does. The functions return undefined for a text that they cannot read.
import type { Whole } from "./value.ts";
import { whole } from "./whole.ts";

const integerForm = /^([+-]?)(\d*)(?:\.\d*)?$/;

/** Reads an integer: `12`, `+12` or `12.7`, whose fraction is cut off. Undefined if it is not between `min` and `max`. */
export function parseInteger(text: string, min: Whole, max: Whole): Whole | undefined {
  const trimmed = text.trim();
  const [, sign, digits = ""] = integerForm.exec(trimmed) ?? [];
  if (sign === undefined || !/\d/.test(trimmed)) return undefined;
  const size = digits.length <= 15 ? Number(digits) : whole(BigInt(digits));
  const value = sign === "-" ? (typeof size === "number" ? 0 - size : -size) : size;
  return value >= min && value <= max ? value : undefined;
}

const floatForm = /^[+-]?(?:NaN|Infinity|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?[dDfF]?)$/;

/** Reads a floating point number as Java does: `1e3`, `.5`, `NaN`, `-Infinity`. */
export function parseFloating(text: string): number | undefined {
  const trimmed = text.trim();
  if (!floatForm.test(trimmed)) return undefined;
  if (trimmed.endsWith("NaN")) return Number.NaN;
  return Number(trimmed.endsWith("Infinity") ? trimmed : trimmed.replace(/[dDfF]$/, ""));
}

const trueTexts: ReadonlySet<string> = new Set(["t", "true", "y", "yes", "1"]);
const falseTexts: ReadonlySet<string> = new Set(["f", "false", "n", "no", "0"]);

export function parseBoolean(text: string): boolean | undefined {
  const lower = text.trim().toLowerCase();
  if (trueTexts.has(lower)) return true;
  return falseTexts.has(lower) ? false : undefined;
}
