import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { string } from "@blumfeld/client";
import { FileDisk } from "@blumfeld/host/disk";
import { systemClock } from "@blumfeld/host/process";
import { afterAll, expect, test } from "vitest";
import {
  type KeyValueStore,
  type Processor,
  type StateStore,
  type StoreBuilder,
  Stores,
  StreamsBuilder,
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
function opened(store: StoreBuilder<StateStore>, directory: StateDirectory): Promise<RunningTask> {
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
    retention: { shortestMs: async () => Number.POSITIVE_INFINITY } as unknown as TombstoneRetention,
    clock: systemClock,
    claims: noClaims,
  });
  return states.open({ subtopology: "0", partition: 0 }, async () => []);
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
