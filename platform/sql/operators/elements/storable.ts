// Checks that a checkpoint can store what a program keeps in its state.

/** Returns the value. Throws a TypeError if it has objects that would come back without their class, such as instances of a program's own classes. */
export function storable<T>(value: T): T {
  if (typeof value === "function" || typeof value === "symbol") throw refusal(`a ${typeof value}`);
  if (typeof value !== "object" || value === null || value instanceof Date || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) for (const each of value) storable(each);
  else if (value instanceof Map) for (const [key, each] of value) storable([key, each]);
  else if (value instanceof Set) for (const each of value) storable(each);
  else {
    const prototype: unknown = Object.getPrototypeOf(value);
    if (prototype !== null && prototype !== Object.prototype)
      throw refusal(`an instance of ${value.constructor?.name ?? "a class"}`);
    for (const each of Object.values(value)) storable(each);
  }
  return value;
}

const refusal = (what: string): TypeError =>
  new TypeError(
    `the state has ${what}, which cannot be stored: use plain objects, lists, Map, Set, Date, bytes, strings and numbers`,
  );
