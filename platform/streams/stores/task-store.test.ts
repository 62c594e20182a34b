// Tests what a task does with its stores: changelogs, restoring, commits and caching. Also tests the errors for stores with wrong options or values.
import { int32, type Serde, string } from "@blumfeld/client";
import { MemoryDisk } from "@blumfeld/host/disk";
import { MemoryStore, openDiskStore } from "@blumfeld/state";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import type { ChangelogRecord, StoreContext, StoreUpdate } from "./context.ts";
import { openStore } from "./open-store.ts";
import type { WindowStoreOptions } from "./options.ts";
import { RecordCache } from "./record-cache.ts";
import type { BaseStore } from "./task-store.ts";

/** A stand-in for a task. Its stores are on a disk in memory, and `logged` collects the records for their changelog topics. */
class FakeTask implements StoreContext {
  readonly disk: MemoryDisk;
  readonly logged: ChangelogRecord[] = [];
  readonly cache: RecordCache | null;
  time = 0;

  constructor(disk = new MemoryDisk(), cache: RecordCache | null = null) {
    this.disk = disk;
    this.cache = cache;
  }

  openBytes = (store: string, type: string) =>
    type === "memory" ? new MemoryStore() : openDiskStore(`state/${store}`, { disk: this.disk });
  changelogTopic = (store: string) => `app-${store}-changelog`;
  record = () => ({ topic: "in", partition: 0, offset: this.time, timestamp: this.time, headers: [] });
  log = (_: string, record: ChangelogRecord) => void this.logged.push(record);
  expired = () => {};
}

const common = { name: "s", key: string(), value: string() };
const window: WindowStoreOptions<string, string> = {
  ...common,
  kind: "window",
  windowSizeMs: 10,
  retentionMs: 100_000,
};
const text = (records: readonly ChangelogRecord[]) =>
  records.map(({ key, timestamp, value }) => `${key.toString("hex")}=${value?.toString("hex")}@${timestamp}`);

interface WireCase {
  readonly name: string;
  readonly topology: readonly { readonly duplicates?: boolean }[];
  readonly steps: readonly { readonly k: string; readonly v: string | null; readonly ts: number }[];
  readonly expect: { readonly out: readonly { khex?: string; vhex: string | null; ts: number; topic: string }[] };
}

const recording = "streams/wire.jsonl";
const wire = goldenObjects<WireCase>(recording).filter(({ name }) => name.startsWith("wire/store-"));

describe.skipIf(missingGolden(recording))("changelogs have the records of Kafka Streams", () => {
  test.each(wire)("$name", ({ expect: expected, steps, topology }) => {
    const task = new FakeTask();
    const put = topology[0]!.duplicates
      ? (
          (store) => (k: string, v: string | null, ts: number) =>
            store.put(k, v, ts)
        )(openStore({ ...window, retainDuplicates: true }, task))
      : (
          (store) => (k: string, v: string | null) =>
            store.put(k, v)
        )(openStore({ ...common, kind: "keyValue" }, task));
    for (const { k, ts, v } of steps) {
      task.time = ts;
      put(k, v, ts);
    }
    const wanted = expected.out.filter(({ khex }) => khex !== undefined);
    expect(wanted.length).toBeGreaterThan(0);
    expect(text(task.logged)).toEqual(wanted.map(({ khex, ts, vhex }) => `${khex}=${vhex ?? undefined}@${ts}`));
  });
});

const stamped = (value: string, timestamp: number) => ({ value, timestamp });
const header = { key: "h", value: Buffer.from("1") };

/** For each kind of store: opens one, fills it, and reads all of it. */
const kinds = {
  keyValue: (task: FakeTask) => {
    const store = openStore({ ...common, kind: "keyValue" }, task);
    return {
      store,
      fill: () => ["a", "b", "a"].map((key, at) => store.put(key, `${at}`)),
      read: () => [...store.all()],
    };
  },
  timestamped: (task: FakeTask) => {
    const store = openStore({ ...common, kind: "keyValue", format: "timestamped" }, task);
    return { store, fill: () => store.put("a", stamped("1", 70)), read: () => [...store.all()] };
  },
  headers: (task: FakeTask) => {
    const store = openStore({ ...common, kind: "keyValue", format: "headers" }, task);
    return {
      store,
      fill: () => store.put("a", { ...stamped("1", 70), headers: [header] }),
      read: () => [...store.all()],
    };
  },
  window: (task: FakeTask) => {
    const store = openStore({ ...window, format: "timestamped" }, task);
    const fill = () => {
      store.put("a", stamped("expires", 1), 0);
      store.put("a", stamped("1", 200_005), 200_000);
      store.put("b", stamped("2", 250_005), 250_000);
    };
    return { store, fill, read: () => [...store.all()] };
  },
  duplicates: (task: FakeTask) => {
    const store = openStore({ ...window, retainDuplicates: true }, task);
    return { store, fill: () => ["1", "2"].map((value) => store.put("a", value, 5)), read: () => [...store.all()] };
  },
  timeOrdered: (task: FakeTask) => {
    const store = openStore({ ...window, timeOrdered: true }, task);
    const fill = () =>
      [
        ["b", 10],
        ["a", 20],
        ["c", 10],
      ].map(([key, start]) => store.put(key as string, "v", start as number));
    return { store, fill, read: () => [...store.fetchAll(5, 20)] };
  },
  session: (task: FakeTask) => {
    const store = openStore({ ...common, kind: "session", retentionMs: 1000 }, task);
    const put = (start: number, end: number) => store.put({ key: "a", window: { start, end } }, `${start}-${end}`);
    return { store, fill: () => [put(0, 5), put(10, 20)], read: () => [...store.fetch("a")] };
  },
  versioned: (task: FakeTask) => {
    const store = openStore({ ...common, kind: "versioned", historyRetentionMs: 1000 }, task);
    const fill = () =>
      [
        ["1", 10],
        ["3", 30],
        ["2", 20],
        [null, 40],
      ].map(([v, at]) => store.put("a", v as string, at as number));
    return { store, fill, read: () => [5, 10, 25, 35, 40].map((time) => store.get("a", time)) };
  },
} as const;

describe.each(Object.keys(kinds) as (keyof typeof kinds)[])("%s", (kind) => {
  test("restored from its changelog, a store is the same, also after a restart", async () => {
    const task = new FakeTask();
    const { fill, read, store } = kinds[kind](task);
    expect(store.changelogOffset()).toBe(null);
    fill();
    const contents = read();
    expect(contents.length).toBeGreaterThan(0);

    const other = new FakeTask();
    const restored = kinds[kind](other);
    restored.store.restore(task.logged, task.logged.length);
    expect(restored.read()).toEqual(contents);
    expect(other.logged).toEqual([]);
    restored.store.commit(task.logged.length);
    const again = kinds[kind](new FakeTask(other.disk));
    expect([again.store.changelogOffset(), again.read()]).toEqual([task.logged.length, contents]);
    await again.store.close();
  });

  test("without a commit, a restarted store has the state of the last one", () => {
    const task = new FakeTask();
    const { fill, read, store } = kinds[kind](task);
    const empty = read();
    store.commit(0);
    fill();
    const again = kinds[kind](new FakeTask(task.disk));
    expect([again.store.changelogOffset(), again.read()]).toEqual([0, empty]);
  });
});

test("values with the same key and time stay apart after a restart", () => {
  const first = new FakeTask();
  const store = openStore({ ...window, retainDuplicates: true }, first);
  store.put("a", "1", 5);
  store.commit(1);
  const again = openStore({ ...window, retainDuplicates: true }, new FakeTask(first.disk));
  again.put("a", "2", 5);
  expect([...again.fetch("a", 0, 10)].map(({ value }) => value)).toEqual(["1", "2"]);
});

describe("caching", () => {
  const opened = (bytesMax: number) => {
    const task = new FakeTask(undefined, new RecordCache(bytesMax));
    const store = openStore({ ...common, kind: "keyValue", caching: true }, task);
    const updates: string[] = [];
    const listener = ({ key, newValue, oldValue, record }: StoreUpdate<string, string>) =>
      void updates.push(`${key}: ${oldValue} → ${newValue} @${record.timestamp}`);
    expect(store.onUpdate(listener)).toBe(true);
    const put = (key: string, value: string | null, time: number) => {
      task.time = time;
      store.put(key, value);
    };
    return { task, store, updates, put };
  };

  test("only the last update of a key goes out at a commit, in the order of the last updates", () => {
    const { put, store, task, updates } = opened(10_000);
    put("a", "1", 1);
    put("b", "2", 2);
    put("a", "3", 3);
    put("c", "comes", 4);
    put("c", null, 5);
    expect([store.get("a"), updates, task.logged]).toEqual(["3", [], []]);
    store.flush();
    expect(updates).toEqual(["b: null → 2 @2", "a: null → 3 @3"]);
    expect(text(task.logged)).toEqual(["62=32@2", "61=33@3"]);
    put("a", null, 6);
    store.flush();
    expect(updates.at(-1)).toBe("a: 3 → null @6");
    expect(task.cache!.bytes).toBe(0);
  });

  test("while a promised update goes out, the one that replaces it counts as waiting, and can be promised too", () => {
    const { put, store } = opened(10_000);
    const cached = (store as unknown as BaseStore<string, string, string>).cachedUpdates()!;
    const seen: unknown[] = [];
    store.onUpdate(({ newValue }) => {
      seen.push([newValue, cached.valueBefore("a"), cached.valueBefore("b")]);
      if (newValue === "1") cached.promise("a");
    });
    put("a", "1", 1);
    cached.promise("a");
    for (const value of ["2", "3", "4"]) put("a", value, 2);
    store.flush();
    expect(seen).toEqual([
      ["1", "1", undefined],
      ["2", "2", undefined],
      ["4", undefined, undefined],
    ]);
  });

  test("a full cache sends updates at once", () => {
    const { put, updates } = opened(0);
    put("a", "1", 1);
    put("a", "2", 2);
    expect(updates).toEqual(["a: null → 1 @1", "a: 1 → 2 @2"]);
  });

  test("without caching, the listener is not called", () => {
    const store = openStore({ ...common, kind: "keyValue" }, new FakeTask(undefined, new RecordCache(100)));
    expect(store.onUpdate(() => {})).toBe(false);
  });
});

describe("wrong use", () => {
  const numbers = int32() as unknown as Serde<string>;

  test.each<readonly [string, () => unknown, string]>([
    [
      "a retention shorter than the windows",
      () => openStore({ ...window, retentionMs: 5 }, new FakeTask()),
      "store s: a retention of 5 ms is shorter than its windows of 10 ms. Raise the retention",
    ],
    [
      "a versioned store with caching",
      () => openStore({ ...common, kind: "versioned", historyRetentionMs: 1, caching: true }, new FakeTask()),
      "store s: a versioned store keeps every version, so it cannot have caching",
    ],
    [
      "a window before 1970",
      () => openStore(window, new FakeTask()).put("a", "1", -1),
      "store s: a window cannot start at -1, only from 0 to 2^53",
    ],
    [
      "a session that ends before it starts",
      () =>
        openStore({ ...common, kind: "session", retentionMs: 1 }, new FakeTask()).put(
          { key: "a", window: { start: 5, end: 4 } },
          "1",
        ),
      "store s: a session cannot last from 5 to 4",
    ],
    [
      "a value of another type",
      () => openStore({ ...common, kind: "keyValue", value: numbers }, new FakeTask()).put("a", "1"),
      "store s: a value cannot be written by the serde int32: not a number of int32 but string",
    ],
  ])("%s", (_, work, message) => {
    expect(work).toThrow(message);
  });

  test("bytes that the serde does not understand", () => {
    const task = new FakeTask();
    const store = openStore({ ...common, kind: "keyValue", value: numbers }, task);
    store.restore([{ key: Buffer.from("a"), value: Buffer.from("xyz"), timestamp: 0, headers: [] }], 1);
    expect(() => store.get("a")).toThrow(
      "store s: a value cannot be read by the serde int32: 3 bytes, but int32 needs 4",
    );
  });
});

test("restored sessions are those that the store had, also around the end of the retention", () => {
  const open = (task: FakeTask) =>
    openStore({ ...common, kind: "session", retentionMs: 1000, timeOrdered: true }, task);
  for (const times of [
    [0, 500_000],
    [30_000, 0],
  ]) {
    const task = new FakeTask();
    const store = open(task);
    for (const time of times) store.put({ key: "a", window: { start: time, end: time } }, `at ${time}`);
    const sessions = [...store.findSessions(0, 1_000_000)];
    const restored = open(new FakeTask());
    restored.restore(task.logged, task.logged.length);
    expect([...restored.findSessions(0, 1_000_000)]).toEqual(sessions);
  }
});

test("a serde may use its buffer again", () => {
  const shared = Buffer.alloc(4);
  const key: Serde<number> = {
    ...int32(),
    name: "shared",
    serialize: (value) => {
      shared.writeInt32BE(value);
      return shared;
    },
    deserialize: (bytes) => Buffer.from(bytes).readInt32BE(),
  };
  const store = openStore({ ...window, key }, new FakeTask());
  for (const each of [1, 2, 3]) store.put(each, `value ${each}`, 0);
  expect([1, 2, 3].map((each) => store.fetch(each, 0))).toEqual(["value 1", "value 2", "value 3"]);
});

test("a store that is closed takes nothing of the cache that the tasks share", async () => {
  const cache = new RecordCache(1000);
  const store = openStore({ ...common, kind: "keyValue", caching: true }, new FakeTask(new MemoryDisk(), cache));
  store.put("a", "1");
  expect(cache.bytes).toBeGreaterThan(0);
  await store.close();
  expect(cache.bytes).toBe(0);
});
