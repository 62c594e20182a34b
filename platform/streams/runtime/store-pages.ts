// Reads one page of a store's partition. A page begins after the last entry of the page before, so entries that are
// added or deleted between two pages do not make others appear twice or not at all.
import { StreamsError } from "../errors.ts";
import type { KeyValue, ReadOnlyKeyValueStore, StateStore, Windowed } from "../stores/api.ts";
import { TaskKeyValueStore } from "../stores/key-value-store.ts";
import { TaskSessionStore } from "../stores/session-store.ts";
import { TaskWindowStore } from "../stores/window-store.ts";
import { Encoded } from "../task/stored-bytes.ts";

/** Where an entry is in the order of pages: by the bytes of its key, then by the start and the end of its window. */
export type EntryPlace = readonly [key: Buffer, start: number, end: number];

export interface PageQuestion {
  readonly from: Encoded | null;
  readonly to: Encoded | null;
  readonly timeFrom: number;
  readonly timeTo: number;
  readonly after: EntryPlace | null;
  readonly limit: number;
}

export type EncodedEntry = KeyValue<Encoded | Windowed<Encoded>, unknown>;

export function placeOfEntry({ key }: EncodedEntry): EntryPlace {
  return key instanceof Encoded ? [key.bytes, 0, 0] : [key.key.bytes, key.window.start, key.window.end];
}

const compare = (one: EntryPlace, other: EntryPlace): number =>
  Buffer.compare(one[0], other[0]) || one[1] - other[1] || one[2] - other[2];

/** Call this within `withStoredBytes(keepEncoded, …)`. */
export function readPage(store: StateStore, question: PageQuestion): EncodedEntry[] {
  const { after, limit, timeFrom, timeTo, to } = question;
  const from = after === null ? question.from : new Encoded("key", after[0]);
  const isNew = (entry: EncodedEntry) => after === null || compare(placeOfEntry(entry), after) > 0;
  if (store instanceof TaskWindowStore) return firstOf(store.fetch(from, to, timeFrom, timeTo), isNew, limit);
  if (store instanceof TaskSessionStore) return firstOf(store.findSessions(from, to, timeFrom, timeTo), isNew, limit);
  if (!(store instanceof TaskKeyValueStore))
    throw new StreamsError(`the store ${store.name} has no pages: only key-value, window and session stores have`);
  const entries: EncodedEntry[] = [];
  for (const entry of (store as ReadOnlyKeyValueStore<Encoded, unknown>).range(from, to))
    if (isNew(entry) && entries.push(entry) === limit) break;
  return entries;
}

/** Stores with windows return their entries by periods of time, so all are looked at, and the first ones are kept. */
function firstOf(all: Iterable<EncodedEntry>, isNew: (entry: EncodedEntry) => boolean, limit: number): EncodedEntry[] {
  const byPlace = (one: EncodedEntry, other: EncodedEntry) => compare(placeOfEntry(one), placeOfEntry(other));
  const cut = (entries: EncodedEntry[]): EncodedEntry[] => {
    const last = entries.sort(byPlace)[limit - 1];
    // A store that retains duplicates has several entries in one place. They stay in one page.
    return last === undefined ? entries : entries.filter((entry) => byPlace(entry, last) <= 0);
  };
  let kept: EncodedEntry[] = [];
  let keptMax = 2 * limit;
  for (const entry of all) {
    if (!isNew(entry) || kept.push(entry) < keptMax) continue;
    kept = cut(kept);
    keptMax = 2 * kept.length;
  }
  return cut(kept);
}

/** Where the next page begins. */
export interface PageCursor {
  readonly partition: number;
  readonly after: EntryPlace | null;
}

export function cursorText({ after, partition }: PageCursor): string {
  const parts = after === null ? [partition] : [partition, after[0].toString("base64"), after[1], after[2]];
  return Buffer.from(JSON.stringify(parts)).toString("base64url");
}

export function cursorOf(text: string): PageCursor {
  const json = Buffer.from(String(text), "base64url").toString();
  const [, partition, key, start, end] = /^\[(-1|\d{1,9})(?:,"([\w+/=]*)",(-?\d+),(-?\d+))?\]$/.exec(json) ?? [];
  if (partition === undefined) throw new TypeError(`after is "${text}": give it the value \`next\` of the page before`);
  const after = key === undefined ? null : ([Buffer.from(key, "base64"), Number(start), Number(end)] as const);
  return { partition: Number(partition), after };
}
