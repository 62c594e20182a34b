// Reads and sets fields of plain objects. The names of the fields come from other systems: a field may be called `__proto__` or `constructor`, which every
// JavaScript object seems to have.

export type Fields = Record<string, unknown>;

/** Properties such as `constructor`, which every object seems to have because its prototype has them. */
const inherited = new Set(Object.getOwnPropertyNames(Object.prototype));

/** Returns the field's value; null if the field is missing. */
export function fieldOf(value: Readonly<Fields>, name: string): unknown {
  if (inherited.has(name) && !Object.hasOwn(value, name)) return null;
  return value[name] ?? null;
}

/** Returns a function that reads this field, for code that reads the same field from many objects. */
export function fieldReader(name: string): (value: Readonly<Fields>) => unknown {
  return inherited.has(name) ? (value) => fieldOf(value, name) : (value) => value[name] ?? null;
}

export { setMember as setField } from "@blumfeld/core/json";

/** Whether the value is data of type struct, or of type map without a schema. */
export function isFields(value: unknown): value is Readonly<Fields> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null;
}
