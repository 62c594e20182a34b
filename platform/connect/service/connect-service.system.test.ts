import { createProcessLogger } from "@blumfeld/host/logging";
import { type ServiceOptions, startService } from "@blumfeld/service";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { letTimePass } from "@blumfeld/testing/support/real-time.ts";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { PretendedRuntime, pretendedPlugins } from "../test-support/pretended-runtime.ts";
import { connectServiceWith } from "./connect-service.ts";

let broker: Subject;
beforeAll(async () => {
  broker = await startSubject({});
}, startMsMax);
afterAll(() => broker.close());

const source = { "connector.class": "FileStreamSource", "tasks.max": "2", topic: "lines" };

/** Starts a worker. Workers with the same `name` are in one group. */
async function startWorker(name: string, options: Partial<ServiceOptions> = {}) {
  let runtime!: PretendedRuntime;
  const service = connectServiceWith({
    plugins: () => pretendedPlugins,
    dryRun: async () => [],
    createVerifier: () => Promise.reject(new Error("this worker compares nothing")),
    createRuntime: ({ listener }) => {
      runtime = new PretendedRuntime(listener);
      return runtime;
    },
  });
  const running = await startService(service, {
    bootstrapServers: broker.bootstrap,
    port: 0,
    ...options,
    properties: {
      "group.id": name,
      "config.storage.topic": `${name}-configs`,
      "status.storage.topic": `${name}-status`,
      "scheduled.rebalance.max.delay.ms": 0,
      "heartbeat.interval.ms": 100,
    },
  });
  const ask = async (method: string, path: string, body?: unknown) => {
    const response = await fetch(running.url + path, {
      method,
      ...(body === undefined ? {} : { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
    });
    const text = await response.text();
    return { status: response.status, headers: response.headers, body: text === "" ? null : JSON.parse(text) };
  };
  return { running, ask, runtime, [Symbol.asyncDispose]: () => running.close() };
}

const soon = { timeout: 20_000, interval: 20 };

test("a connector is created, runs with its tasks, is paused, stopped and deleted", async () => {
  await using worker = await startWorker("one");
  const { ask } = worker;
  const created = await ask("POST", "/connectors", { name: "lines", config: source });
  expect(created.status).toBe(201);
  expect(created.headers.get("location")).toBe(`${worker.running.url}/connectors/lines`);
  expect(created.body).toEqual({ name: "lines", config: { ...source, name: "lines" }, tasks: [], type: "source" });
  const states = async () => {
    const { body } = await ask("GET", "/connectors/lines/status");
    return [body.connector?.state, ...(body.tasks ?? []).map((task: { state: string }) => task.state)];
  };
  await vi.waitFor(async () => expect(await states()).toEqual(["RUNNING", "RUNNING", "RUNNING"]), soon);
  expect((await ask("PUT", "/connectors/lines/pause")).status).toBe(202);
  await vi.waitFor(async () => expect(await states()).toEqual(["PAUSED", "PAUSED", "PAUSED"]), soon);
  expect((await ask("PUT", "/connectors/lines/stop")).status).toBe(204);
  await vi.waitFor(async () => expect(await states()).toEqual(["STOPPED"]), soon);
  expect((await ask("DELETE", "/connectors/lines")).status).toBe(204);
  await vi.waitFor(async () => expect((await ask("GET", "/connectors/lines/status")).status).toBe(404), soon);
  expect(worker.runtime.running.size).toBe(0);
}, 60_000);

test("two workers share the tasks, and one takes over what the other had", async () => {
  await using first = await startWorker("two");
  {
    await using second = await startWorker("two");
    const created = await second.ask("POST", "/connectors", { name: "lines", config: { ...source, "tasks.max": 4 } });
    expect(created.status).toBe(201);
    expect(created.headers.get("location")).toBe(`${second.running.url}/connectors/lines`);
    await vi.waitFor(() => {
      const tasks = [first, second].map(({ runtime }) =>
        [...runtime.running.keys()].filter((item) => item.includes("-")),
      );
      expect(tasks.map((list) => list.length)).toEqual([2, 2]);
    }, soon);
  }
  await vi.waitFor(() => expect(first.runtime.running.size).toBe(5), soon);
});

test("a worker that ends leaves its tasks to the others only when they have ended", async () => {
  await using staying = await startWorker("three");
  const leaving = await startWorker("three");
  const tasksOf = ({ runtime }: typeof leaving) => [...runtime.running.keys()].filter((item) => item.includes("-"));
  await leaving.ask("POST", "/connectors", { name: "lines", config: { ...source, "tasks.max": 4 } });
  await vi.waitFor(() => expect([staying, leaving].map((worker) => tasksOf(worker).length)).toEqual([2, 2]), soon);
  const { runtime } = leaving;
  const stopTasks = runtime.stopTasks.bind(runtime);
  let end!: () => void;
  const held = new Promise<void>((resolve) => {
    end = resolve;
  });
  runtime.stopTasks = (ids) => held.then(() => stopTasks(ids));
  const closed = leaving.running.close();
  await letTimePass(1_000, "the tasks are slow to stop, and the other worker sends heartbeats");
  expect(tasksOf(staying)).toHaveLength(2);
  end();
  await closed;
  await vi.waitFor(() => expect(tasksOf(staying)).toHaveLength(4), soon);
}, 60_000);

test("a page of another site can neither create nor restart a connector", async () => {
  await using worker = await startWorker("four");
  const create = (name: string, headers: Record<string, string>) =>
    fetch(`${worker.running.url}/connectors`, {
      method: "POST",
      headers,
      body: Buffer.from(JSON.stringify({ name, config: source })),
    });
  const page = { origin: "http://elsewhere.test" };
  expect((await create("page", page)).status).toBe(415);
  expect((await create("form", { ...page, "content-type": "text/plain" })).status).toBe(415);
  expect((await create("script", {})).status).toBe(201);
  await vi.waitFor(() => expect(worker.runtime.running.get("script-0")).toBe("STARTED"), soon);
  const restart = (path: string, headers: Record<string, string>) =>
    fetch(`${worker.running.url}/connectors/script${path}/restart`, { method: "POST", headers });
  for (const path of ["", "/tasks/0"]) {
    expect((await restart(path, page)).status).toBe(415);
    expect((await restart(path, { origin: worker.running.url })).status).toBe(204);
    expect((await restart(path, {})).status).toBe(204);
  }
  expect((await worker.ask("GET", "/connectors")).body).toEqual(["script"]);
});

test("a new connector without a status does not keep others from being shown", async () => {
  await using worker = await startWorker("seven");
  await worker.ask("POST", "/connectors", { name: "old", config: source });
  await vi.waitFor(async () => expect((await worker.ask("GET", "/connectors/old/status")).status).toBe(200), soon);
  const { runtime } = worker;
  const startConnector = runtime.startConnector.bind(runtime);
  let start!: () => void;
  const held = new Promise<void>((resolve) => {
    start = resolve;
  });
  runtime.startConnector = (...given) => held.then(() => startConnector(...given));
  expect((await worker.ask("POST", "/connectors", { name: "new", config: source })).status).toBe(201);
  const shown = async () => {
    const { body, status } = await worker.ask("GET", "/connectors?expand=status&expand=info");
    return [status, Object.keys(body)];
  };
  expect(await shown()).toEqual([200, ["old"]]);
  start();
  await vi.waitFor(async () => expect(await shown()).toEqual([200, ["old", "new"]]), soon);
});

test("PUT /admin/loggers makes the log more detailed than the process was told at its start", async () => {
  const lines: string[] = [];
  const logger = createProcessLogger({ level: "warn", isTerminal: false, write: (line) => void lines.push(line) });
  await using worker = await startWorker("five", { logger, loggers: logger.loggers });
  const name = "org.apache.kafka.connect.runtime.distributed.WorkerGroupMember";
  expect((await worker.ask("GET", `/admin/loggers/${name}`)).body).toEqual({ level: "WARN", last_modified: null });
  const shared = (): string[] => lines.filter((line) => line.includes("the workers have shared the work"));
  await worker.ask("POST", "/connectors", { name: "quiet", config: source });
  await vi.waitFor(() => expect(worker.runtime.running.size).toBe(3), soon);
  expect(shared()).toEqual([]);
  expect((await worker.ask("PUT", `/admin/loggers/${name}`, { level: "INFO" })).body).toEqual([name]);
  await worker.ask("POST", "/connectors", { name: "loud", config: source });
  await vi.waitFor(() => expect(shared().length).toBeGreaterThan(0), soon);
});

test("/health tells whether the worker can work: while it starts, while it runs, and without the brokers", async () => {
  const own = await startSubject({});
  await using worker = await startWorker("six", { bootstrapServers: own.bootstrap });
  const { body, status } = await worker.ask("GET", "/health");
  expect([503, 200]).toContain(status);
  expect(body.status).toBe(status === 503 ? "starting" : "healthy");
  await vi.waitFor(async () => expect((await worker.ask("GET", "/health")).body.status).toBe("healthy"), soon);
  await own.close();
  expect(await worker.ask("GET", "/health")).toMatchObject({ status: 500, body: { status: "unhealthy" } });
});
