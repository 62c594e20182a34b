import type { Consumer } from "@blumfeld/client";
import type { Clock } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import type { RunningTask } from "./running-task.ts";
import { StandbyTasks } from "./standby-tasks.ts";
import type { TaskStates, UpdateStores } from "./task-states.ts";

test("a copy that is no longer wanted is kept for a while, unless another thread needs the task's files", async () => {
  let now = 0;
  const closed: string[] = [];
  const open = async ({ partition }: { readonly partition: number }) => {
    const name = `0_${partition}`;
    return { name, loggedStores: [], close: async () => void closed.push(name) } as unknown as RunningTask;
  };
  const reader = { assign: () => {} } as unknown as Consumer;
  const standbys = new StandbyTasks({
    states: { open } as unknown as TaskStates,
    reader,
    ends: reader,
    clock: { monotonicMs: () => now } as Clock,
    logger: silentLogger,
    tell: () => {},
  });
  standbys.follow([0, 1, 2].map((partition) => ({ subtopology: "0", partition })));
  await expect.poll(() => standbys.tasks.length).toBe(3);
  standbys.giveUp("0_2");
  standbys.follow([{ subtopology: "0", partition: 2 }]);
  standbys.giveUp("0_1");
  await standbys.closeUnused();
  expect(closed).toEqual(["0_1"]);
  standbys.follow([]);
  await standbys.closeUnused();
  expect(closed).toEqual(["0_1", "0_2"]);
  now = 15_000;
  await standbys.closeUnused();
  expect(closed).toEqual(["0_1", "0_2", "0_0"]);
});

test("a copy that could not take a batch of its changelog is closed, and takes no later batch", async () => {
  const restored: number[] = [];
  const closed: string[] = [];
  const restore = (_records: unknown, nextOffset: number) => {
    if (nextOffset === 2) throw new Error("the store fails once");
    restored.push(nextOffset);
  };
  const changelog = { topic: "changelog", partition: 0 };
  const store = { name: "counts", changelogOffset: () => null, restore };
  const loggedStores = [{ ...changelog, store, source: null }];
  const task = { name: "0_0", loggedStores, close: async () => void closed.push("0_0") } as unknown as RunningTask;
  const open = async (_id: unknown, update: UpdateStores) => {
    await update(task);
    return task;
  };
  const batches = [1, 2, 3].map((nextOffset) =>
    Object.assign([], changelog, { firstOffset: nextOffset - 1, nextOffset, recordCount: 0, progress: {} }),
  );
  const offsets = async () => [{ ...changelog, offset: 0 }];
  const reader = {
    assign: () => {},
    beginningOffsets: offsets,
    endOffsets: offsets,
    batches: () => batches,
    close: async () => {},
  } as unknown as Consumer;
  const standbys = new StandbyTasks({
    states: { open } as unknown as TaskStates,
    reader,
    ends: reader,
    clock: { monotonicMs: () => 0 } as Clock,
    logger: silentLogger,
    tell: () => {},
  });
  const id = { subtopology: "0", partition: 0 };
  standbys.follow([id]);
  await expect.poll(() => closed).toEqual(["0_0"]);
  expect(await standbys.release(id)).toBeNull();
  await standbys.close();
  expect(restored).toEqual([1]);
});
