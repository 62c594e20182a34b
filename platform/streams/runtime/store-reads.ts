// The methods by which a store can be read, from this instance and from others.
import { StreamsError } from "../errors.ts";
import type { StateStore } from "../stores/api.ts";
import { keepEncoded, withStoredBytes } from "../task/stored-bytes.ts";
import { type PageQuestion, readPage } from "./store-pages.ts";

export const readMethods = [
  "get",
  "versions",
  "fetch",
  "findSessions",
  "range",
  "reverseRange",
  "all",
  "reverseAll",
  "fetchAll",
  "approximateNumEntries",
  "page",
] as const;
export type ReadMethod = (typeof readMethods)[number];

export interface StoreRead {
  readonly method: ReadMethod;
  readonly args: readonly unknown[];
  /** The same arguments, with each key as its serde has written it. */
  readonly encodedArgs?: readonly unknown[] | undefined;
}

/** An answer is made in memory, so a range may not have more entries than this. */
export const entriesMax = 10_000;

/**
 * Reads a store. With `encodedArgs`, the keys and values in the result stay encoded. Without them, the question has
 * come from an earlier version or another program, or is about a store without serdes.
 */
export function readStore(store: StateStore, { args, encodedArgs, method }: StoreRead): unknown {
  if (encodedArgs === undefined) return callMethod(store, method, args);
  return withStoredBytes(keepEncoded, () =>
    method === "page" ? readPage(store, encodedArgs[0] as PageQuestion) : callMethod(store, method, encodedArgs),
  );
}

/** Calls a method that reads a store. If the result is a series of entries, returns them as a list. */
function callMethod(store: StateStore, method: ReadMethod, args: readonly unknown[]): unknown {
  const call = (store as unknown as Partial<Record<ReadMethod, (...given: unknown[]) => unknown>>)[method];
  if (call === undefined) throw new StreamsError(`the store ${store.name} has no method ${method}`);
  const result = call.apply(store, [...args]);
  if (typeof result !== "object" || result === null || !(Symbol.iterator in result) || result instanceof Uint8Array)
    return result;
  // The method may have returned a single value that is itself a list. Such a value is returned unchanged. Only a series of entries is copied into a new list
  // below.
  if (method === "get" || Array.isArray(result)) return result;
  const entries: unknown[] = [];
  for (const entry of result as Iterable<unknown>) {
    if (entries.length === entriesMax)
      throw new StreamsError(
        `more than ${entriesMax} entries of the store ${store.name}: ask for a smaller range, or use page()`,
      );
    entries.push(entry);
  }
  return entries;
}
