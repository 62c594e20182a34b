// A database has numbers and times that no single type of Iceberg holds: decimals with more than 38 digits or without
// a scale, NaN, and times beyond one day. Such a column is *fitted*: it gets a type that holds the values that it
// really has. Does no I/O.
import { Decimal, type Schema } from "@blumfeld/connect";
import {
  childrenOf,
  type Field,
  kindOf,
  nestedType,
  parametersOf,
  type Row,
  recordNameOf,
  type Type,
} from "@blumfeld/iceberg/format";
import { memberOf } from "../../base/log-position.ts";
import { decimalTextName, meaningOf } from "../../base/meanings.ts";
import { numberCell } from "../../compare/cells.ts";
import {
  decimalDigitsMax,
  decimalType,
  isWideDecimal,
  type TypeRules,
  typeOfSchema,
  usualScale,
} from "./column-types.ts";
import { clockText, isDecimal, primitiveConverter } from "./primitives.ts";

/** Room before the point, so that a growing value does not cause a rewrite for each digit, and sums do not overflow. */
const spareDigits = 6;

/** Returns the types for numbers that do not fit the scale `present`, the best first. */
function numberTypes(present: number, texts: readonly string[]): string[] {
  let scaleMin = 0;
  let scaleMax = decimalDigitsMax;
  for (const text of texts) {
    const [, whole, fraction = ""] = /^-?0?(\d*)(?:\.(\d+))?$/.exec(numberCell(text)) ?? [];
    if (whole === undefined) return ["double", "string"];
    scaleMin = Math.max(scaleMin, fraction.length);
    scaleMax = Math.min(scaleMax, decimalDigitsMax - whole.length);
  }
  if (scaleMin > scaleMax) return ["string"];
  const roomy = Math.max(scaleMin, Math.min(usualScale, scaleMax - spareDigits));
  // If the stored values fit any scale between the bounds, they fit the one that is nearest to their present one.
  const nearest = present < scaleMin ? scaleMin : scaleMax;
  return [...new Set([roomy, nearest].map(decimalType)), "string"];
}

/** Without a schema, as in a document, decimals share their column with integers and doubles. */
function meetsDecimal(type: string, value: unknown): boolean {
  if (value instanceof Decimal) return /^(decimal|double|long)/.test(type);
  return type.startsWith(`decimal(${decimalDigitsMax},`) && (typeof value === "number" || typeof value === "bigint");
}

function primitiveTypes(type: string, schema: Schema | null, values: readonly unknown[]): string[] {
  const isNumber =
    schema === null
      ? values.every((value) => meetsDecimal(type, value))
      : isDecimal(schema) && /^(decimal|double)/.test(type);
  const isTime = type === "time" && meaningOf(schema)?.kind === "time";
  const holdsAll = (candidate: string): boolean =>
    !values.map(primitiveConverter(candidate, schema)).includes(undefined);
  if (!(isNumber || isTime) || holdsAll(type)) return [];
  if (isTime) return ["string"];
  const texts = values.map(primitiveConverter("string", schema)) as string[];
  return numberTypes(parametersOf(type)[1] ?? 0, texts).filter(holdsAll);
}

/**
 * Finds the first number or time within `type` that cannot hold its part of these values. Returns the variants of
 * `type` in which it can, the best first. The list is empty if there is nothing to fit.
 */
export function fittedTypes(type: Type, schema: Schema | null, given: readonly unknown[]): Type[] {
  const values = given.filter((value) => value !== null && value !== undefined);
  if (typeof type === "string") return primitiveTypes(type, schema, values);
  if (type.type === "map") return [];
  const children = childrenOf(type);
  for (const [at, child] of children.entries()) {
    const variants =
      type.type === "list"
        ? fittedTypes(child.type, schema?.valueSchema ?? null, values.filter(Array.isArray).flat())
        : fittedMemberTypes(child.type, recordNameOf(child), schema, values);
    if (variants.length > 0)
      return variants.map((variant) => nestedType(type.type, children.with(at, { ...child, type: variant })));
  }
  return [];
}

/** Like `fittedTypes`, for the field `name` of these structs. */
export function fittedMemberTypes(
  type: Type,
  name: string,
  schema: Schema | null,
  structs: readonly unknown[],
): Type[] {
  const members = structs.map((struct) => memberOf(struct, name));
  return fittedTypes(type, schema?.fields?.find((field) => field.name === name)?.schema ?? null, members);
}

/** Fits a type that has no stored values yet to its first value. */
export function fittedTo(type: Type, schema: Schema | null, value: unknown): Type {
  const [best] = fittedTypes(type, schema, [value]);
  return best === undefined ? type : fittedTo(best, schema, value);
}

/** Whether a field has decimals or times, or lists of them. */
export const isFittable = (schema: Schema): boolean =>
  schema.type === "array" ? isFittable(schema.valueSchema!) : mayBeFitted("string", schema);

/** Whether fitting may have given a field's column this type, which is then no sign of a migration. */
export function mayBeFitted(type: Type, schema: Schema): boolean {
  if (typeof type !== "string")
    return type.type === "list" && schema.type === "array" && mayBeFitted(type.element, schema.valueSchema!);
  if (!isDecimal(schema)) return type === "string" && meaningOf(schema)?.kind === "time";
  return type === "string" || type === "double" || (kindOf(type) === "decimal" && isWideDecimal(schema));
}

/** The schema of the values that go into a struct's field, or into a list's element. */
export const childSchemaOf = (schema: Schema | null, child: Field): Schema | null =>
  schema?.valueSchema ?? schema?.fields?.find(({ name }) => name === recordNameOf(child))?.schema ?? null;

/** Describes the columns within `type` that are doubles or strings, although they would be decimals or times. */
export function fallbacksIn(type: Type, schema: Schema | null, rules: TypeRules, path: string[] = []): string[] {
  if (schema === null || kindOf(type) === "map") return [];
  if (typeof type !== "string")
    return childrenOf(type).flatMap((child) =>
      fallbacksIn(child.type, childSchemaOf(schema, child), rules, [...path, child.name]),
    );
  if (kindOf(type) === "decimal" || !mayBeFitted(type, schema)) return [];
  const isUsual = schema.name !== decimalTextName && type === typeOfSchema(schema, rules);
  return isUsual ? [] : [`${path.join(".")} as a ${type}`];
}

type Convert = (stored: unknown) => unknown;

/** Converts stored values for one of `fittedTypes`. The result is undefined if a digit would be lost. */
export function fittingConverter(from: Type, to: Type, schema: Schema | null): Convert {
  if (from === to) return (stored) => stored;
  const convert =
    typeof from === "string" ? primitiveFitter(from, to as string, schema) : nestedFitter(from, to, schema);
  return (stored) => (stored === null ? null : convert(stored));
}

function primitiveFitter(from: string, to: string, schema: Schema | null): Convert {
  if (from === "time") return (stored) => clockText(stored as bigint);
  const convert = to === "string" ? withDeclaredZeros(schema) : primitiveConverter(to, null);
  if (kindOf(from) !== "decimal") return (stored) => convert(numberCell(String(stored)));
  const scale = parametersOf(from)[1]!;
  return (stored) => convert(numberCell(String(new Decimal(stored as bigint, scale))));
}

/** A stored number must get the text that later records give it, or their keys would no longer find its row. */
function withDeclaredZeros(schema: Schema | null): (text: string) => string {
  const scale = Number(schema?.parameters?.scale ?? 0);
  return (text) => {
    if (scale <= 0 || !/\d/.test(text)) return text;
    const [whole, fraction = ""] = text.split(".");
    return `${whole}.${fraction.padEnd(scale, "0")}`;
  };
}

function nestedFitter(from: Type, to: Type, schema: Schema | null): Convert {
  const targets = childrenOf(to);
  const converters = childrenOf(from).map((child, at) =>
    fittingConverter(child.type, targets[at]!.type, childSchemaOf(schema, child)),
  );
  const isList = kindOf(from) === "list";
  return (stored) => {
    const parts = (stored as Row).map((part, at) => converters[isList ? 0 : at]!(part));
    return parts.includes(undefined) ? undefined : parts;
  };
}
