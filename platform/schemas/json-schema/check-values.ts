// Checks of `type`, `enum` and `const`, and of numbers and texts.
import { isJsonArray, type Json, JsonNumber } from "@blumfeld/core/json";
import { type Check, Failure } from "./check-run.ts";
import { decimalOf, isMultipleOf } from "./decimal.ts";
import { equalityKey } from "./equality.ts";
import { formatChecks } from "./formats.ts";
import type { Source } from "./validator.ts";
import { excerpt } from "./value-path.ts";
import { plainValue } from "./values.ts";

export function valueChecks(source: Source): Check[] {
  return [typeCheck(source), enumCheck(source), ...numberChecks(source), ...textChecks(source)].filter(
    (check) => check !== null,
  );
}

type IsType = (value: unknown) => boolean;

const isNumber: IsType = (value) => typeof value === "number" || typeof value === "bigint";
export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

const types: ReadonlyMap<Json, readonly [name: string, IsType]> = new Map<Json, readonly [string, IsType]>([
  ["null", ["null", (value) => value === null]],
  ["boolean", ["true or false", (value) => typeof value === "boolean"]],
  ["integer", ["an integer", (value) => Number.isInteger(value) || typeof value === "bigint"]],
  ["number", ["a number", isNumber]],
  ["string", ["a string", (value) => typeof value === "string"]],
  ["array", ["an array", Array.isArray]],
  ["object", ["an object", isObject]],
]);

function typeCheck(source: Source): Check | null {
  const type = source.get("type");
  const named = (isJsonArray(type) ? type : [type])
    .map((name) => types.get(name ?? ""))
    .filter((named) => named !== undefined);
  if (named.length === 0) return null;
  const wanted = `be ${named.map(([name]) => name).join(" or ")}`;
  const isTypes = named.map(([, isType]) => isType);
  const [isFirst] = isTypes as [IsType];
  if (isTypes.length === 1) return (value) => (isFirst(value) ? null : new Failure(value, wanted));
  return (value) => (isTypes.some((isType) => isType(value)) ? null : new Failure(value, wanted));
}

/** An error message lists at most this many of the allowed values. */
const listedValuesMax = 10;

function enumCheck(source: Source): Check | null {
  const constant = source.get("const");
  const list = source.get("enum");
  const checks = [constant === undefined ? undefined : [constant], isJsonArray(list) ? list : undefined]
    .filter((values) => values !== undefined)
    .map((values) => oneOfValues(values.map(plainValue)));
  const [first, second] = checks;
  if (first === undefined) return null;
  return second === undefined ? first : (value, run, seen) => first(value, run, seen) ?? second(value, run, seen);
}

function oneOfValues(values: readonly unknown[]): Check {
  const simple = new Set<unknown>(values.filter((value) => typeof value === "string" || typeof value === "boolean"));
  const keys = new Set(values.filter((value) => !simple.has(value)).map(equalityKey));
  const listed = values
    .slice(0, listedValuesMax)
    .map((value) => (isObject(value) ? equalityKey(value) : excerpt(value)));
  const wanted = `be ${listed.join(" or ")}${values.length > listedValuesMax ? " or another of the listed values" : ""}`;
  return (value) => {
    if (simple.has(value)) return null;
    const isOther = typeof value !== "string" && keys.size > 0 && keys.has(equalityKey(value));
    return isOther ? null : new Failure(value, wanted);
  };
}

type Numeric = number | bigint;

function numberChecks(source: Source): (Check | null)[] {
  // In draft 4, `exclusiveMaximum: true` means that `maximum` itself is not allowed.
  const isMaximumOut = source.get("exclusiveMaximum") === true;
  const isMinimumOut = source.get("exclusiveMinimum") === true;
  const { draft } = source;
  return [
    limitCheck(source, "maximum", isMaximumOut ? "less than" : "at most", isMaximumOut ? below : atMost),
    limitCheck(source, "minimum", isMinimumOut ? "more than" : "at least", isMinimumOut ? above : atLeast),
    draft === 4 ? null : limitCheck(source, "exclusiveMaximum", "less than", below),
    draft === 4 ? null : limitCheck(source, "exclusiveMinimum", "more than", above),
    multipleCheck(source),
  ];
}

const below = (value: Numeric, limit: Numeric): boolean => value < limit;
const atMost = (value: Numeric, limit: Numeric): boolean => value <= limit;
const above = (value: Numeric, limit: Numeric): boolean => value > limit;
const atLeast = (value: Numeric, limit: Numeric): boolean => value >= limit;

function limitCheck(
  source: Source,
  keyword: string,
  relation: string,
  isWithin: (value: Numeric, limit: Numeric) => boolean,
): Check | null {
  const given = source.get(keyword);
  if (!(given instanceof JsonNumber)) return null;
  const limit =
    /^-?\d+$/.test(given.text) && !Number.isSafeInteger(Number(given.text)) ? BigInt(given.text) : Number(given.text);
  const wanted = `be ${relation} ${given.text}`;
  return (value) =>
    (typeof value === "number" || typeof value === "bigint") && !isWithin(value, limit)
      ? new Failure(value, wanted)
      : null;
}

function multipleCheck(source: Source): Check | null {
  const given = source.get("multipleOf");
  if (!(given instanceof JsonNumber)) return null;
  const divisor = decimalOf(given.text);
  const number = Number(given.text);
  const isSafe = Number.isSafeInteger(number);
  const wanted = `be a multiple of ${given.text}`;
  return (value) => {
    if (typeof value !== "number" && typeof value !== "bigint") return null;
    const isMultiple =
      isSafe && Number.isSafeInteger(value)
        ? (value as number) % number === 0
        : isMultipleOf(decimalOf(String(value)), divisor);
    return isMultiple ? null : new Failure(value, wanted);
  };
}

function textChecks(source: Source): (Check | null)[] {
  const maximum = countOf(source, "maxLength");
  const minimum = countOf(source, "minLength");
  const given = source.get("pattern");
  const pattern = typeof given === "string" ? source.pattern(given) : null;
  const { format } = source;
  const hasFormat = typeof format === "string" ? formatChecks.get(format) : undefined;
  return [
    hasFormat === undefined
      ? null
      : (value) =>
          typeof value === "string" && !hasFormat(value) ? new Failure(value, `have the format ${format}`) : null,
    maximum === null
      ? null
      : (value) =>
          typeof value === "string" && value.length > maximum && characterCount(value) > maximum
            ? new Failure(value, `have at most ${maximum} characters`)
            : null,
    minimum === null
      ? null
      : (value) =>
          typeof value === "string" && characterCount(value) < minimum
            ? new Failure(value, `have at least ${minimum} characters`)
            : null,
    pattern === null
      ? null
      : (value) =>
          typeof value === "string" && !pattern.test(value) ? new Failure(value, `match the pattern ${given}`) : null,
  ];
}

/** Counts the characters of a text as JSON Schema does: an emoji is one character. JavaScript counts two. */
function characterCount(text: string): number {
  let count = text.length;
  for (let index = 0; index < text.length - 1; index++)
    if ((text.charCodeAt(index) & 0xfc00) === 0xd800 && (text.charCodeAt(index + 1) & 0xfc00) === 0xdc00) {
      count--;
      index++;
    }
  return count;
}

export function countOf(source: Source, keyword: string): number | null {
  const count = source.get(keyword);
  return count instanceof JsonNumber ? Number(count.text) : null;
}
