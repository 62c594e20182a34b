// Functions of maps, and those that take lambdas.
import type { MapValue, Row, Value } from "@blumfeld/sql/values";
import { booleanType, stringType } from "../../base/types.ts";
import { loose, perCall, scalarsOf, strict } from "../base/definition.ts";
import { arrayOf, K, lambda, mapOf, structOf, T, U, V, variable } from "../base/signature.ts";
import { checkElements } from "../values/limits.ts";
import { type Entry, entriesOf, hashedEntriesOf, type MapType, mapFrom } from "../values/maps.ts";

const scalar = scalarsOf("MAP");
const higherOrder = scalarsOf("LAMBDA");
const array = arrayOf(T);
const map = mapOf(K, V);
const S = variable("S");

type Lambda = (...args: Value[]) => Value;

function asMap(keys: Row, values: Row): MapValue {
  return mapFrom(
    keys.slice(0, values.length).map((key, index) => [key, values[index]!]),
    stringType,
  );
}

/** The body of MAP_UNION. `perCall` makes it once for each call in a statement, when the type of the keys is known. */
const union = perCall(({ result }) => (one: MapValue | null, other: MapValue | null) => {
  if (one === null || other === null) return one ?? other;
  checkElements(one.keys.length + other.keys.length);
  return mapFrom([...entriesOf(one), ...entriesOf(other)], (result as MapType).key);
});

/** Implements ENTRIES: a map's entries, sorted by key or in the order of Java's HashMap. */
const entries = (value: MapValue, isSorted: boolean): Entry[] =>
  isSorted ? entriesOf(value).sort(([one], [other]) => (one! < other! ? -1 : 1)) : hashedEntriesOf(value);

function checkedCondition(condition: Value): boolean {
  if (condition === null) throw new Error("the lambda returned null, but must return TRUE or FALSE");
  return condition as boolean;
}

/**
 * Declares a body that makes a map of the entries which `compute` returns. As in ksqlDB, it fails on a null value and
 * on equal keys.
 */
const toCheckedMap = (compute: (...args: never[]) => Entry[]) =>
  perCall(({ result }) => (...args: never[]) => {
    const all = compute(...args);
    if (all.some(([, value]) => value === null))
      throw new Error("a value of the new map is null; remove such entries first, or replace it with IFNULL");
    const collected = mapFrom(all, (result as MapType).key);
    if (collected.keys.length < all.length) throw new Error("the new map would have a key twice");
    return collected;
  });

export const mapFunctions = [
  scalar(
    "AS_MAP",
    "The map of the keys and the values at the same positions. The rest of the longer array is ignored.",
    strict({ keys: arrayOf(stringType), values: array }, mapOf(stringType, T), asMap),
  ),
  scalar(
    "MAP_UNION",
    "The entries of both maps. Of equal keys, the other map's counts. A null map is ignored.",
    loose({ map, other: map }, map, union),
  ),
  scalar(
    "MAP_KEYS",
    "The keys, in the order of Java's HashMap.",
    strict({ map }, arrayOf(K), (value: MapValue) => hashedEntriesOf(value).map(([key]) => key)),
  ),
  scalar(
    "MAP_VALUES",
    "The values, in the order of MAP_KEYS.",
    strict({ map }, arrayOf(V), (value: MapValue) => hashedEntriesOf(value).map(([, member]) => member)),
  ),
  scalar(
    "ENTRIES",
    "The entries as structs, sorted by key or in the order of MAP_KEYS.",
    strict({ map: mapOf(stringType, V), sorted: booleanType }, arrayOf(structOf({ K: stringType, V })), entries),
  ),
  higherOrder(
    "TRANSFORM",
    "Replaces each element, or each key and value. A map's new keys must differ, and its new values may not be null.",
    strict({ array, element: lambda([T], U) }, arrayOf(U), (values: Row, change: Lambda) =>
      values.map((value) => change(value)),
    ),
    strict(
      { map, key: lambda([K, V], T), value: lambda([K, V], U) },
      mapOf(T, U),
      toCheckedMap((value: MapValue, newKey: Lambda, newValue: Lambda) =>
        entriesOf(value).map((entry) => [newKey(...entry), newValue(...entry)]),
      ),
    ),
  ),
  higherOrder(
    "FILTER",
    "The elements or entries for which the condition is true. A map's remaining values may not be null.",
    strict({ array, condition: lambda([T], booleanType) }, array, (values: Row, test: Lambda) =>
      values.filter((value) => checkedCondition(test(value))),
    ),
    strict(
      { map, condition: lambda([K, V], booleanType) },
      map,
      toCheckedMap((value: MapValue, test: Lambda) =>
        entriesOf(value).filter((entry) => checkedCondition(test(...entry))),
      ),
    ),
  ),
  higherOrder(
    "REDUCE",
    "Computes a state from the previous one and each element or entry. A null array or map gives `start`.",
    loose({ array, start: S, next: lambda([S, T], S) }, S, (values: Row | null, start: Value, next: Lambda) =>
      start === null ? null : (values ?? []).reduce((state, value) => next(state, value), start),
    ),
    loose({ map, start: S, next: lambda([S, K, V], S) }, S, (value: MapValue | null, start: Value, next: Lambda) =>
      start === null || value === null
        ? start
        : hashedEntriesOf(value).reduce<Value>((state, entry) => next(state, ...entry), start),
    ),
  ),
];
