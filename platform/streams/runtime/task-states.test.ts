import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Serde, string } from "@blumfeld/client";
import { idOfCopy, type LogIdentity } from "@blumfeld/core/model";
import { FileDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock } from "@blumfeld/host/process";
import { afterAll, expect, test } from "vitest";
import {
  type KeyValueStore,
  type Processor,
  type SessionStore,
  type StateStore,
  type StoreBuilder,
  Stores,
  StreamsBuilder,
  type VersionedKeyValueStore,
} from "../index.ts";
import { taskParts } from "./group-topology.ts";
import { RunningTask } from "./running-task.ts";
import { StateDirectory } from "./state-directory.ts";
import { TaskOutput } from "./task-output.ts";
import { TaskStates } from "./task-states.ts";
import { noClaims } from "./threads/task-claims.ts";
import type { TombstoneRetention } from "./tombstone-retention.ts";

const folder = mkdtempSync(join(tmpdir(), "streams-"));
afterAll(() => rmSync(folder, { recursive: true }));

const text = { key: string(), value: string() };

/** Opens the task of a program with one store. */
function opened(
  store: StoreBuilder<StateStore>,
  directory: StateDirectory,
  retentionMs = Number.POSITIVE_INFINITY,
  changelog: LogIdentity = { id: "original" },
): Promise<RunningTask> {
  const builder = new StreamsBuilder();
  const supplier = (): Processor<string | null, string> => ({ process: () => {} });
  builder.stream("in", text).process(supplier, { stores: [store] });
  const { definition: topology } = builder.build();
  const [part] = taskParts(topology, "app");
  const output = new TaskOutput(async () => [], { countOf: async () => 1, onNone: () => [] });
  const shared = { streams: { applicationId: "app" }, cache: null, globalStores: new Map(), onClosed: () => {} };
  const states = new TaskStates({
    newTask: (id, isRebuilt) =>
      new RunningTask({ topology, part: part!, id, output, directory, isRebuilt, lagOf: () => 0, ...shared }),
    directory,
    identitiesOf: async (topics) => new Map(topics.map((topic) => [topic, changelog])),
    retention: { shortestMs: async () => retentionMs } as unknown as TombstoneRetention,
    clock: systemClock,
    logger: silentLogger,
    claims: noClaims,
  });
  return states.open({ subtopology: "0", partition: 0 }, async () => [], new AbortController().signal);
}

test("the files of a store without a changelog are not read by a store of another kind, and not lost", async () => {
  const directory = new StateDirectory(folder, "app", new FileDisk());
  const values = Stores.keyValueStoreBuilder({ name: "seen", ...text, logging: false });
  const first = await opened(values, directory);
  (first.task.stores.get("seen") as unknown as KeyValueStore<string, string>).put("tea", "green");
  first.commit([]);
  await first.close();

  const sizes = { windowSizeMs: 10, retentionMs: 10 };
  const windows = Stores.windowStoreBuilder({ name: "seen", ...text, ...sizes, logging: false });
  await expect(opened(windows, directory)).rejects.toThrow(
    "the files of the store seen were written by a store of another kind, and it has no changelog: give the store another name",
  );

  const again = await opened(values, directory);
  expect((again.task.stores.get("seen") as unknown as KeyValueStore<string, string>).get("tea")).toBe("green");
  await again.close();
  directory.close();
});

test("a damaged store begins empty only if it has a changelog", async () => {
  const directory = new StateDirectory(folder, "damaged", new FileDisk());
  const damaged = async (name: string, logging: boolean) => {
    const store = Stores.keyValueStoreBuilder({ name, ...text, logging });
    const first = await opened(store, directory);
    (first.task.stores.get(name) as unknown as KeyValueStore<string, string>).put("tea", "green");
    first.commit([]);
    await first.close();
    writeFileSync(join(folder, "damaged", "0_0", name, "manifest"), "1 2\n{}\n");
    return store;
  };
  const logged = await opened(await damaged("logged", true), directory);
  expect((logged.task.stores.get("logged") as unknown as KeyValueStore<string, string>).get("tea")).toBeNull();
  await logged.close();
  await expect(opened(await damaged("only", false), directory)).rejects.toThrow(
    /manifest of the store only is damaged, and the store has no changelog to restore it from: delete the folder/,
  );
  directory.close();
});

test("state is as old as its last confirmed commit, however late its task was closed", async () => {
  const directory = new StateDirectory(folder, "aged", new FileDisk());
  const store = Stores.keyValueStoreBuilder({ name: "rows", ...text });
  const hourMs = 3_600_000;
  const first = await opened(store, directory);
  first.loggedStores[0]!.store.restore(
    [{ key: Buffer.from("k"), value: Buffer.from("v"), timestamp: 0, headers: [] }],
    1,
  );
  first.task.commit(new Map([["rows", 1]]));
  first.completeMs = Date.now() - 2 * hourMs;
  await first.close();
  for (const [retentionMs, offset] of [
    [3 * hourMs, 1],
    [hourMs, null],
  ] as const) {
    const again = await opened(store, directory, retentionMs);
    expect(again.loggedStores[0]!.store.changelogOffset()).toBe(offset);
    await again.close();
  }
  directory.close();
});

const copyOf = (id: string, ancestor: object): LogIdentity => ({
  id: idOfCopy(id, "r".repeat(22)),
  ancestors: [{ id, ends: null, ...ancestor }],
});

test.each([
  ["the same topic", "original", { id: "original" }, 5],
  ["a copy with all its changes", "original", copyOf("original", { ends: [5] }), 5],
  ["a topic whose id was not noted", "", { id: "original" }, 5],
  ["a topic that was created again", "original", { id: "another" }, null],
  ["a copy that lacks its last change", "original", copyOf("original", { ends: [4] }), null],
  ["a copy that has aborted its last change", "original", copyOf("original", { ends: [5], stableEnds: [4] }), null],
])("a store whose changelog is %s", async (name, firstId, changelog, offset) => {
  const directory = new StateDirectory(folder, name, new FileDisk());
  const store = Stores.keyValueStoreBuilder({ name: "rows", ...text });
  const open = (identity: LogIdentity) => opened(store, directory, Number.POSITIVE_INFINITY, identity);
  const fill = async (task: RunningTask, nextOffset: number): Promise<void> => {
    const record = { key: Buffer.from("k"), value: Buffer.from("v"), timestamp: 0, headers: [] };
    task.loggedStores[0]!.store.restore([record], nextOffset);
    task.task.commit(new Map([["rows", nextOffset]]));
    await task.close();
  };
  await fill(await open({ id: firstId }), 5);
  const second = await open(changelog);
  expect(second.loggedStores[0]!.store.changelogOffset()).toBe(offset);
  await fill(second, 9);
  const third = await open(changelog);
  expect(third.loggedStores[0]!.store.changelogOffset()).toBe(9);
  await third.close();
  directory.close();
});

test("a task fetches the schemas of all stored values before it begins", async () => {
  const directory = new StateDirectory(folder, "schemas", new FileDisk());
  const known = new Set<string>();
  const prepareRead = (bytes: Buffer) =>
    known.has(`${bytes}`) ? null : Promise.resolve().then(() => void known.add(`${bytes}`));
  const serdes = { key: string(), value: { ...string(), prepareRead } as Serde<string> };
  const window = { start: 0, end: 0 };
  const kinds: [StoreBuilder<StateStore>, (store: never, key: string, value: string) => unknown][] = [
    [
      Stores.keyValueStoreBuilder({ name: "rows", ...serdes }),
      (store: KeyValueStore<string, string>, key, value) => store.put(key, value),
    ],
    [
      Stores.sessionStoreBuilder({ name: "sessions", ...serdes, retentionMs: 10 }),
      (store: SessionStore<string, string>, key, value) => store.put({ key, window }, value),
    ],
    [
      Stores.versionedKeyValueStoreBuilder({ name: "versions", ...serdes, historyRetentionMs: 10 }),
      (store: VersionedKeyValueStore<string, string>, key, value) => store.put(key, value, 0),
    ],
  ];
  for (const [builder, put] of kinds) {
    const running = await opened(builder, directory);
    const [store] = running.task.stores.values();
    for (let key = 100; key < 300; key++) put(store as never, `${key}`, key === 299 ? "old" : "new");
    await new Promise((resolve) => setImmediate(resolve));
    known.clear();
    await running.task.prepare();
    expect([...known].sort(), store!.name).toEqual(["new", "old"]);
    await running.close();
  }
  directory.close();
});
