// Builds maps, and lists their entries in the order of Java's HashMap.
import { inHashOrder, javaStringHash } from "@blumfeld/core/java";
import { keyOf, type MapValue, type Value } from "@blumfeld/sql/values";
import type { SqlType } from "../../base/types.ts";

export type Entry = readonly [key: Value, value: Value];
export type MapType = SqlType & { readonly kind: "MAP" };

/** Builds a map from entries. Of entries with equal keys, the last counts. */
export function mapFrom(entries: Iterable<Entry>, keyType: SqlType): MapValue {
  const identity = keyOf(keyType);
  const unique = new Map<unknown, Entry>();
  for (const entry of entries) unique.set(identity(entry[0]), entry);
  return {
    keys: Array.from(unique.values(), ([key]) => key),
    values: Array.from(unique.values(), ([, value]) => value),
  };
}

export const entriesOf = ({ keys, values }: MapValue): Entry[] => keys.map((key, index) => [key, values[index]!]);

/**
 * Lists a map's entries in the order in which ksqlDB's Java HashMap would. That order depends on the map's capacity,
 * and ksqlDB makes most maps with the least one that holds their entries, so the capacity starts at 1 here. Keys other
 * than strings and integers stay in the order of their insertion.
 */
export const hashedEntriesOf = (map: MapValue): Entry[] => inHashOrder(entriesOf(map), ([key]) => hashOf(key), 1);

function hashOf(key: Value): number {
  if (typeof key === "string") return javaStringHash(key);
  return typeof key === "number" && Number.isInteger(key) ? key | 0 : 0;
}
