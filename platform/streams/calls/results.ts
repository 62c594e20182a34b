// Checks the shape of what the functions of `map`, `flatMap` and their like return, so that an error names the function.
import { isPromise } from "@blumfeld/core/base";
import type { KeyValue } from "../operators/index.ts";
import type { AnyFunction, Calls } from "./calls.ts";

const typeOf = (value: unknown): string =>
  value === null || value === undefined ? String(value) : Array.isArray(value) ? "an array" : `a ${typeof value}`;

function checkedPair(pair: unknown, what: string): KeyValue<unknown, unknown> {
  if (typeof pair === "object" && pair !== null && ("key" in pair || "value" in pair))
    return pair as KeyValue<unknown, unknown>;
  throw new TypeError(`${what} returned ${typeOf(pair)} for a record: it must return { key, value }`);
}

/** For a function that returns a key and a value. */
export function pairFunction(calls: Calls, own: AnyFunction, what: string) {
  const call = calls.of(own, what);
  return (first: unknown, second: unknown) => checkedPair(call(first, second), what);
}

async function collected(items: AsyncIterable<unknown>): Promise<unknown[]> {
  const all: unknown[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/** An asynchronous iterable, and an array with promises, become a promise of an array. */
function whole(items: unknown): unknown {
  if (Array.isArray(items)) return items.some(isPromise) ? Promise.all(items) : items;
  if (isPromise(items)) return Promise.resolve(items).then(whole);
  const isAsync = typeof items === "object" && items !== null && Symbol.asyncIterator in items;
  return isAsync && !(Symbol.iterator in items) ? collected(items as AsyncIterable<unknown>) : items;
}

/** For a function that returns any number of values. */
export function listFunction(calls: Calls, own: AnyFunction, what: string) {
  const call = calls.of((first: unknown, second: unknown) => whole(own(first, second)), what);
  return (first: unknown, second: unknown): Iterable<unknown> => {
    const items = call(first, second) as Iterable<unknown> | null | undefined;
    if (typeof items?.[Symbol.iterator] === "function") return items;
    throw new TypeError(`${what} returned ${typeOf(items)}: it must return an array, which may be empty`);
  };
}

/** For a function that returns any number of keys with values. */
export function pairsFunction(calls: Calls, own: AnyFunction, what: string) {
  const call = listFunction(calls, own, what);
  return function* (first: unknown, second: unknown): Iterable<KeyValue<unknown, unknown>> {
    for (const pair of call(first, second)) yield checkedPair(pair, what);
  };
}
