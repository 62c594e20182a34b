// An application with several threads: they share the tasks, their stores can be read, and a thread that fails is replaced.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { setEnvironmentData } from "node:worker_threads";
import { Producer } from "@blumfeld/client";
import { StreamsBuilder } from "@blumfeld/streams";
import { build } from "esbuild";
import { afterAll, beforeAll, expect, test } from "vitest";
import { until } from "../../support/waiting.ts";
import { World } from "./world.ts";

const timeout = 60_000;
const world = new World();
const root = join(import.meta.dirname, "../../..");
/** Worker threads cannot load TypeScript with Node 20. The bundle is in the project's folder, so that it finds the packages there. */
const bundle = join(root, "node_modules", `.threads-${process.pid}.mjs`);

beforeAll(async () => {
  await build({
    entryPoints: [join(import.meta.dirname, "threads/topology.ts")],
    outfile: bundle,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node20",
    external: ["koffi", "snappy", "lz4-napi", "@node-rs/crc32", "@toondepauw/node-zstd", "kerberos"],
    banner: { js: 'import { createRequire } from "node:module"; const require = createRequire(import.meta.url);' },
  });
});
afterAll(() => rmSync(bundle, { force: true }));

test("threads share the tasks, answer queries, and are replaced after an error", async () => {
  await world.createTopics({ work: 4, done: 1 });
  setEnvironmentData("failures", new Int32Array(new SharedArrayBuffer(4)));
  const errors: string[] = [];
  const app = world.newApp(pathToFileURL(bundle), {
    applicationId: "threads",
    streamThreads: 2,
    uncaughtErrorHandler: (error) => {
      errors.push(String(error));
      return "replaceThread";
    },
  });
  const tasks = () => app.metadataForLocalThreads().map(({ activeTasks }) => activeTasks.length);
  await app.start();
  await until(() => app.state === "running" && tasks().join() === "2,2");

  const keys = Array.from({ length: 20 }, (_, index) => `key ${index}`);
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send(keys.map((key) => ({ topic: "work", key, value: key })));
  await expect.poll(async () => (await app.completeUpToMs()) ?? 0, { timeout }).toBeGreaterThan(Date.now());
  const done = await world.recordsOf("done", keys.length);
  const threads = new Set(done.map((record) => record.replace(/.* in /, "")));
  expect([done.length, threads.size]).toEqual([keys.length, 2]);
  const found = await app.query<string, { readonly value: string }>("results").all();
  expect(found.map(({ key, value }) => `${key}=${value.value}`).sort()).toEqual([...done].sort());
  expect(() => app.stores("results")).toThrow('query("results")');
  const processed = (await app.metrics()).flatMap(({ group, name, value }) =>
    group === "stream-thread-metrics" && name === "process-total" ? [value] : [],
  );
  expect([processed.length, processed.reduce((sum, count) => Number(sum) + Number(count), 0)]).toEqual([
    2,
    keys.length,
  ]);
  expect(
    (await app.allLocalStorePartitionLags()).map(({ offsetLag, partition }) => [partition, offsetLag]).sort(),
  ).toEqual([0, 1, 2, 3].map((partition) => [partition, 0]));

  await producer.send({ topic: "work", key: "a", value: "fail" });
  await until(() => app.droppedRecords().length === 1 && errors.length > 0);
  expect(String(app.droppedRecords()[0]!.sample!.value)).toBe("fail");
  expect(errors[0]).toContain("the program fails here");
  const removed = await app.removeStreamThread();
  expect(removed).toMatch(/^threads-StreamThread-[12]$/);
  await until(() => tasks().join() === "4");
  expect(await app.addStreamThread()).toBe(removed);
  await until(() => tasks().join() === "2,2");
  await app.close();
  expect([app.state, app.failure]).toEqual(["closed", null]);
});

test("options and topologies that threads cannot share are refused with what to do", () => {
  const common = { applicationId: "refused", streamThreads: 2 };
  expect(() => world.newApp(new StreamsBuilder().build(), common)).toThrow("export the topology from a module");
  const processingErrorHandler = () => "continue" as const;
  const withFunction = () => world.newApp(pathToFileURL(bundle), { ...common, processingErrorHandler });
  expect(withFunction).toThrow("processingErrorHandler has functions");
});
