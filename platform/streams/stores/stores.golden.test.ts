// The stores read and write as those of Kafka Streams: the same entries in the same order, and the same ones left out.
import { string } from "@blumfeld/client";
import { MemoryStore } from "@blumfeld/state";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import type {
  KeyValueStore,
  SessionStore,
  ValueAndTimestamp,
  VersionedKeyValueStore,
  Windowed,
  WindowStore,
} from "./api.ts";
import type { RecordContext, StoreContext } from "./context.ts";
import { openStore } from "./open-store.ts";

interface Operation {
  readonly op: string;
  readonly kind?: "kv" | "window" | "session" | "versioned";
  readonly type?: "memory" | "rocksdb";
  readonly size?: number;
  readonly retention?: number;
  readonly versioned?: number;
  readonly do?: readonly (readonly unknown[])[];
  readonly as?: { readonly supplier: "lru"; readonly max: number };
}

interface Step {
  readonly in?: string;
  readonly k: string;
  readonly v: string | null;
  readonly ts: number;
  readonly read?: string;
  readonly [reading: string]: unknown;
}

interface Case {
  readonly name: string;
  readonly topology: readonly Operation[];
  readonly steps: readonly Step[];
  readonly expect: {
    readonly reads: readonly { readonly i: number; readonly rows: unknown }[];
    readonly stores: Readonly<Record<string, readonly unknown[]>>;
    readonly dropped: number;
  };
}

/**
 * The functions with which the test uses a store. They follow the steps of a golden case, a test whose results were recorded from Kafka Streams. `put` writes
 * the record of a step into the store, `read` carries out a step that reads the store, and `all` returns all rows.
 */
interface Driver {
  put(step: Step): void;
  read(step: Step): unknown;
  all(): unknown;
}

let record: RecordContext;
let dropped = 0;
const context: StoreContext = {
  openBytes: () => new MemoryStore(),
  changelogTopic: (store) => `app-${store}-changelog`,
  record: () => record,
  log: () => {},
  expired: (_, isCounted) => {
    if (isCounted) dropped++;
  },
  cache: null,
};

const windowed = ({ key, window }: Windowed<string>) => ({ key, ...window });
const common = { name: "s", key: string(), value: string() };

function driverOf([operation]: readonly Operation[]): Driver {
  const { as, kind, retention = 0, size = 0, versioned = 0 } = operation!;
  const type = operation!.type === "memory" ? "memory" : "disk";
  if (as !== undefined) {
    return leastRecentlyUsed(
      openStore({ ...common, kind: "keyValue", format: "timestamped", entriesMax: as.max }, context),
    );
  }
  if (kind === "window") {
    return windows(openStore({ ...common, type, kind, windowSizeMs: size, retentionMs: retention }, context));
  }
  if (kind === "session") return sessions(openStore({ ...common, type, kind, retentionMs: retention }, context));
  if (kind === "versioned")
    return versions(openStore({ ...common, type, kind, historyRetentionMs: versioned }, context));
  return keyValues(openStore({ ...common, type, kind: "keyValue" }, context));
}

function keyValues(store: KeyValueStore<string, string>): Driver {
  const rows = (entries: Iterable<{ key: string; value: string }>) =>
    [...entries].map(({ key, value }) => [key, value]);
  return {
    put: ({ k, v }) => store.put(k, v),
    all: () => rows(store.all()),
    read({ get, prefix, range, reverse, size }) {
      if (size !== undefined) return store.approximateNumEntries();
      if (get !== undefined) return store.get(get as string) === null ? null : [get, store.get(get as string)];
      if (prefix !== undefined) return rows(store.prefixScan(prefix as string, string()));
      if (range === undefined) return rows(reverse ? store.reverseAll() : store.all());
      const [from, to] = range as [string | null, string | null];
      return rows(reverse ? store.reverseRange(from, to) : store.range(from, to));
    },
  };
}

function leastRecentlyUsed(store: KeyValueStore<string, ValueAndTimestamp<string>>): Driver {
  const all = () => [...store.all()].map(({ key, value }) => [key, value.value, value.timestamp]);
  return { put: ({ k, ts, v }) => store.put(k, v === null ? null : { value: v, timestamp: ts }), all, read: all };
}

function windows(store: WindowStore<string, string>): Driver {
  const rows = (entries: Iterable<{ key: Windowed<string>; value: string }>) =>
    [...entries].map(({ key, value }) => [windowed(key), value]);
  return {
    put: ({ k, ts, v }) => store.put(k, v, ts),
    all: () => rows(store.all()),
    read({ fetch, from = 0, reverse, to = Number.MAX_SAFE_INTEGER }) {
      const times = [from, to] as [number, number];
      if (fetch === undefined) return rows(reverse ? store.backwardFetchAll(...times) : store.fetchAll(...times));
      const found = reverse ? store.backwardFetch(fetch as string, ...times) : store.fetch(fetch as string, ...times);
      return [...found].map(({ key, value }) => [key, value]);
    },
  };
}

function sessions(store: SessionStore<string, string>): Driver {
  const rows = (entries: Iterable<{ key: Windowed<string>; value: string }>) =>
    [...entries].map(({ key, value }) => [windowed(key), value]);
  return {
    put: ({ k, ts, v }) => store.put({ key: k, window: { start: ts, end: ts + 5 } }, v),
    all: () => rows(store.fetch(null, null)),
    read({ fetch, from, to }) {
      if (from !== undefined) return rows(store.findSessions(fetch as string, from as number, to as number));
      return rows(fetch === undefined ? store.fetch(null, null) : store.fetch(fetch as string));
    },
  };
}

function versions(store: VersionedKeyValueStore<string, string>): Driver {
  const keys = new Set<string>();
  const row = (key: string, asOf?: number) => {
    const found = asOf === undefined ? store.get(key) : store.get(key, asOf);
    return found === null ? null : [key, found.value, found.timestamp];
  };
  return {
    put({ k, ts, v }) {
      keys.add(k);
      store.put(k, v, ts);
    },
    all: () => [...keys].flatMap((key) => [row(key)].filter((found) => found !== null)),
    read({ asOf, get }) {
      const found = row(get as string, asOf as number | undefined);
      return found === null ? null : [...found, null];
    },
  };
}

const recording = "streams/cases.jsonl";
const cases = goldenObjects<Case>(recording).filter(({ name }) => name.startsWith("store-"));
const sorted = (rows: unknown) => (rows as readonly unknown[]).map((row) => JSON.stringify(row)).sort();

describe.skipIf(missingGolden(recording))("Kafka Streams", () => {
  test.each(cases)("$name", ({ expect: expected, steps, topology }) => {
    dropped = 0;
    const store = driverOf(topology);
    const reads: unknown[] = [];
    for (const [i, step] of steps.entries()) {
      record = { topic: "in", partition: 0, offset: i, timestamp: step.ts, headers: [] };
      if (step.read === undefined) store.put(step);
      else reads.push({ i, rows: store.read(step) });
    }
    expect(reads).toEqual(expected.reads ?? []);
    expect(sorted(store.all())).toEqual(sorted(Object.values(expected.stores)[0]));
    expect(dropped).toBe(expected.dropped);
  });
});
