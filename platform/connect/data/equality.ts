// Whether two values, or two schemas, mean the same. As in Java, maps are equal if their entries are, in whatever order. Decimals with different scales, such
// as 1.0 and 1.00, are not equal.
import { Decimal } from "@blumfeld/core/java";
import { isFields } from "./fields.ts";
import type { Schema } from "./schema.ts";

/** Whether two schemas are the same in everything that a schema has, including documentation and defaults. */
export function sameSchema(left: Schema | null, right: Schema | null): boolean {
  if (left === right) return true;
  if (left === null || right === null) return false;
  return (
    left.type === right.type &&
    left.isOptional === right.isOptional &&
    left.name === right.name &&
    left.version === right.version &&
    left.doc === right.doc &&
    sameValue(left.parameters ?? {}, right.parameters ?? {}) &&
    sameValue(left.defaultValue, right.defaultValue) &&
    sameSchema(left.keySchema ?? null, right.keySchema ?? null) &&
    sameSchema(left.valueSchema ?? null, right.valueSchema ?? null) &&
    left.fields?.length === right.fields?.length &&
    (left.fields ?? []).every((field, index) => {
      const other = right.fields![index]!;
      return field.name === other.name && sameSchema(field.schema, other.schema);
    })
  );
}

export function sameValue(left: unknown, right: unknown): boolean {
  if (Object.is(left, right)) return true;
  if (typeof left !== "object" || typeof right !== "object" || left === null || right === null) return false;
  if (left instanceof Decimal)
    return right instanceof Decimal && left.unscaled === right.unscaled && left.scale === right.scale;
  if (left instanceof Date) return right instanceof Date && left.getTime() === right.getTime();
  if (left instanceof Uint8Array) return right instanceof Uint8Array && Buffer.compare(left, right) === 0;
  if (Array.isArray(left))
    return (
      Array.isArray(right) && left.length === right.length && left.every((each, index) => sameValue(each, right[index]))
    );
  if (left instanceof Map)
    return (
      right instanceof Map &&
      left.size === right.size &&
      [...left].every(([key, value]) => right.has(key) && sameValue(value, right.get(key)))
    );
  if (!isFields(left) || !isFields(right)) return false;
  const names = Object.keys(left);
  return (
    names.length === Object.keys(right).length &&
    names.every((name) => Object.hasOwn(right, name) && sameValue(left[name], right[name]))
  );
}
