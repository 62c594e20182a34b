import { setImmediate as nextTurn } from "node:timers/promises";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import { NoticeStore } from "@blumfeld/service/notices";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Config } from "../api/connector.ts";
import { changeConnector, deleteConnector } from "../herder/changes.ts";
import { connectorItem, taskItem } from "../herder/work.ts";
import { PretendedRuntime, pretendedPlugins } from "../test-support/pretended-runtime.ts";
import { ConfigMemory } from "./config-log.ts";
import { statusMemory } from "./status-log.ts";
import { Worker } from "./worker.ts";
import { LonelyGroup } from "./worker-group.ts";

const config = { "connector.class": "FileStreamSource", "tasks.max": "3" };

/** Starts a worker that is alone in its group and therefore leads, with the connector `lines` and its three tasks. */
async function startWorker(isExactlyOnce: boolean, sessionKeyMsMax = 3_600_000) {
  const worker: Worker = new Worker({
    facts: {
      workerId: "here:8083",
      isExactlyOnce,
      tracksTopics: false,
      sessionKeyMsMax,
      sessionKeyBytes: 32,
      sessionKeyAlgorithm: "HmacSHA256",
    },
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    logger: silentLogger,
    leader: { setTaskConfigs: async () => {}, fence: async () => {} },
    connectorOf: (wanted: Config) => pretendedPlugins.connector(wanted["connector.class"] ?? ""),
    shareAgain: () => group.shareAgain(),
    onLoggerLevel: () => {},
  });
  const group = new LonelyGroup(worker, "http://here:8083/", systemClock);
  const runtime = new PretendedRuntime(worker.listener);
  const statuses = statusMemory(NoticeStore.inDocument(null, { clock: systemClock, logger: silentLogger }));
  worker.begin(new ConfigMemory((record) => worker.onRecord(record)), statuses, runtime);
  await group.join();
  await worker.change(() => changeConnector("lines", config));
  await expect.poll(() => runtime.running.size).toBe(4);
  return { worker, runtime, statuses };
}

test("tasks that start together fence their predecessors once, so that none fences another", async () => {
  const { runtime, worker } = await startWorker(true);
  let count = 0;
  let isStartedMeanwhile = false;
  runtime.fenceTasks = async () => {
    count++;
    await nextTurn();
    isStartedMeanwhile ||= runtime.running.has("lines-0");
  };
  await worker.change(() => changeConnector("lines", { ...config, topic: "other" }));
  await expect.poll(() => count).toBeGreaterThan(0);
  await expect.poll(() => runtime.running.size).toBe(4);
  expect([count, isStartedMeanwhile]).toEqual([1, false]);
  await worker.close();
});

test("a worker that comes back late does not overwrite the status of what another one runs by now", async () => {
  const { statuses, worker } = await startWorker(false);
  const status = { state: "RUNNING", trace: null, workerId: "there:8083", generation: 7, version: "1" } as const;
  statuses.write([{ kind: "connector", connector: "lines", status }]);
  await worker.stopAll();
  expect(worker.statuses.of(connectorItem("lines"))).toEqual(status);
  expect(worker.statuses.of(taskItem({ connector: "lines", task: 0 }))?.state).toBe("UNASSIGNED");
  await worker.close();
});

test("a worker that closes also waits for the tasks of a connector that was deleted just before", async () => {
  const { runtime, worker } = await startWorker(false);
  const stopTasks = runtime.stopTasks.bind(runtime);
  runtime.stopTasks = async (ids) => {
    await nextTurn();
    await stopTasks(ids);
  };
  await worker.change((state) => deleteConnector(state, "lines"));
  await worker.close();
  expect([...runtime.running.keys()]).toEqual([]);
});

test("the key for requests between workers is replaced in time, also if the workers never rebalance", async () => {
  const { worker } = await startWorker(false, 1_000);
  const first = worker.config.sessionKey!;
  await expect.poll(() => worker.config.sessionKey!.createdMs).toBeGreaterThan(first.createdMs);
  expect(worker.config.sessionKey!.key).not.toEqual(first.key);
  await worker.close();
});

test("a connector whose tasks change while the leader gets them is asked again, whenever that is", async () => {
  const { runtime, worker } = await startWorker(false);
  let version = 0;
  let published = 0;
  runtime.taskConfigs = async () => {
    published = version;
    return [];
  };
  for (let steps = 0; steps < 20; steps++) {
    worker.listener.onTaskReconfiguration("lines");
    for (let step = 0; step < steps; step++) await null;
    version++;
    worker.listener.onTaskReconfiguration("lines");
    await new Promise(setImmediate);
    expect([steps, published]).toEqual([steps, version]);
  }
  await worker.close();
});

test("a connector whose tasks cannot be made is asked again, once for all that wait for it", async () => {
  const { runtime, worker } = await startWorker(false);
  let calls = 0;
  runtime.taskConfigs = async () => {
    calls++;
    throw new Error("the database is away");
  };
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  for (let count = 0; count < 20; count++) worker.listener.onTaskReconfiguration("lines");
  await vi.advanceTimersByTimeAsync(150);
  vi.useRealTimers();
  // The first of the 20 calls makes the worker ask the connector for its tasks. The others come while the worker waits for the answer, so asking once more is
  // enough for all of them.
  expect(calls).toBe(2);
  await worker.close();
});
