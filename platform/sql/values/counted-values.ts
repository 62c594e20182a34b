// Counts how often each value occurs. The aggregate functions for DISTINCT, MIN and MAX keep these counts as their state, so that they can retract rows. The
// counts are stored like any MULTISET value.
import type { SqlType } from "../types/index.ts";
import { type Key, keyOf } from "./key.ts";
import type { MapValue, Row, Value } from "./value.ts";

/** How the values of one type become the keys of a Map. */
interface Keying {
  readonly keyOf: (value: Value) => Key;
  /** Makes a value from its key again. Null: a key does not tell its value, so the values must be kept too. */
  readonly fromKey: ((key: Key) => Value) | null;
}

/** The types whose values are their own keys. FLOAT and DOUBLE are not among them, because a Map turns the key -0 into 0. */
const ownKeyKinds: ReadonlySet<SqlType["kind"]> = new Set([
  ...(["BOOLEAN", "TINYINT", "SMALLINT", "INT", "BIGINT", "DECIMAL", "CHAR", "VARCHAR"] as const),
  ...(["DATE", "TIME", "TIMESTAMP", "TIMESTAMP_LTZ"] as const),
]);

/** Each group of a query has counted values of its own. They share the functions for their type. */
const keyings = new WeakMap<SqlType, Keying>();

function keyingOf(type: SqlType): Keying {
  if (ownKeyKinds.has(type.kind)) return { keyOf: (value) => value as Key, fromKey: (key) => key };
  // DISTINCT counts the arguments of a call as a row, which is never null. Most calls have one argument.
  if (type.kind === "ROW" && !type.nullable && type.fields.length === 1 && ownKeyKinds.has(type.fields[0]!.type.kind))
    return { keyOf: (row) => (row as Row)[0] as Key, fromKey: (key) => [key] };
  return { keyOf: keyOf(type), fromKey: null };
}

export class CountedValues implements MapValue {
  readonly #keying: Keying;
  readonly #counts = new Map<Key, number>();
  /** The value of each key. Null if `#keying` can make the values from their keys. */
  readonly #values: Map<Key, Value> | null;

  constructor(type: SqlType, content?: MapValue) {
    if (!keyings.has(type)) keyings.set(type, keyingOf(type));
    this.#keying = keyings.get(type)!;
    this.#values = this.#keying.fromKey === null ? new Map() : null;
    for (const [index, value] of (content?.keys ?? []).entries()) this.change(value, content!.values[index] as number);
  }

  /**
   * Returns the counted values of an accumulator. If the accumulator was just read from the stored state, it is a plain MULTISET value, and this adds the index
   * that finds values quickly.
   */
  static of(type: SqlType, content: Value): CountedValues {
    return content instanceof CountedValues ? content : new CountedValues(type, content as MapValue);
  }

  get keys(): readonly Value[] {
    return [...this.#counts.keys()].map((key) => this.#valueOf(key));
  }

  get values(): readonly Value[] {
    return [...this.#counts.values()];
  }

  get size(): number {
    return this.#counts.size;
  }

  /** What the estimate of a state's memory has to count. */
  get privateValues(): readonly unknown[] {
    return [this.#counts, this.#values];
  }

  /** Like `keys`, without a list of all of them. */
  *eachKey(): Iterable<Value> {
    for (const key of this.#counts.keys()) yield this.#valueOf(key);
  }

  /** Like `values`, without a list of all of them. */
  eachCount(): Iterable<Value> {
    return this.#counts.values();
  }

  *counts(): Iterable<readonly [value: Value, count: number]> {
    for (const [key, count] of this.#counts) yield [this.#valueOf(key), count];
  }

  /** How often a value occurs. */
  count(value: Value): number {
    return this.#counts.get(this.#keying.keyOf(value)) ?? 0;
  }

  /** Adds `by` to the count of a value, and returns the new count. It is negative if a value was taken back before it was added. */
  change(value: Value, by: number): number {
    const key = this.#keying.keyOf(value);
    const before = this.#counts.get(key);
    const count = (before ?? 0) + by;
    if (before !== undefined && count === 0) {
      this.#counts.delete(key);
      this.#values?.delete(key);
    } else {
      this.#counts.set(key, count);
      if (before === undefined) this.#values?.set(key, value);
    }
    return count;
  }

  /** The values whose count is above 0, in the order in which they were first added. */
  *present(): Generator<Value> {
    for (const [key, count] of this.#counts) if (count > 0) yield this.#valueOf(key);
  }

  #valueOf(key: Key): Value {
    return this.#values === null ? this.#keying.fromKey!(key) : (this.#values.get(key) as Value);
  }
}
