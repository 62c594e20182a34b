// Tests how a project is read and watched, and how its connectors are compared.
import { join } from "node:path";
import type { ConnectClient } from "@blumfeld/connect/client";
import { expect, test } from "vitest";
import { queryFailures } from "../ksql/run-apply.ts";
import { converterOptions, sampleOfSink } from "../lake/record-format.ts";
import { scriptStepOf } from "../sql/run-apply.ts";
import { temporaryFolder } from "../test-support/blum-process.ts";
import { connectorDraft, onlyRelayOf } from "./connector-changes.ts";
import { stampOf } from "./file-stamps.ts";
import { printChanges } from "./plan-text.ts";
import { inputsOf, readProject, servicesOf } from "./project.ts";
import { planWithBudget } from "./task-budget.ts";
import { writeFiles } from "./test-support/shop-files.ts";

function projectOf(text: string, folder = temporaryFolder()) {
  writeFiles(folder, { "blum.yaml": text });
  return readProject(folder);
}

test("paths are relative to the project's file", () => {
  const folder = temporaryFolder();
  const project = projectOf("{ schemas: s, connectors: { a: c, b: absent, c: {} }, ksql: [k], sql: [q, q] }", folder);
  expect(inputsOf(project)).toEqual(["blum.yaml", "s", "c", "k", "q"].map((name) => join(folder, name)));
  expect(servicesOf(project)).toEqual(["registry", "connect", "sql", "ksql"]);
  expect(servicesOf(projectOf("lake: { a: ~ }"))).toEqual(["connect", "catalog"]);
  expect(servicesOf(projectOf("outbox: { a: absent }"))).toEqual(["connect"]);
});

test.each([
  ["sql: [1]", "sql[0] should be a path"],
  ["outbox: { a: {} }", "outbox.a should be the URL"],
  ["lake: { a: absent }", "lake.a should be names with values"],
  ["lake: { a: { append: 1 } }", "true or false"],
  ["lake: { a: { append: true, key: id } }", "exclude each other"],
  ["workers: { a: node a.js }", "workers.a should be a list"],
  ["workers: { a: [] }", "workers.a should be a list"],
])("%s is refused", (text, problem) => {
  expect(() => projectOf(text)).toThrow(problem);
});

test("an existing sink keeps its formats and its mode", () => {
  const append = { ...converterOptions("key", "string"), ...converterOptions("value", "json-with-schemas") };
  const upsert = { ...append, "iceberg.tables.upsert-mode-enabled": "true" };
  expect(sampleOfSink({}, "value")).toBeNull();
  expect(sampleOfSink(append, "key")).toBeNull();
  expect(sampleOfSink(append, "value")).toEqual({ format: "json-with-schemas", isChange: false });
  expect(sampleOfSink(upsert, "key")).toEqual({ format: "string", isChange: true });
  expect(sampleOfSink({ ...upsert, "iceberg.tables.default-id-columns": "id" }, "value")?.isChange).toBe(false);
});

test("only a watched file changes the stamp", async () => {
  const folder = temporaryFolder();
  const after = (files: Record<string, string>) => {
    writeFiles(folder, files);
    return stampOf([folder, join(folder, "missing")], /\.ts$/, [join(folder, "data")]);
  };
  const first = await after({ "src/a.ts": "1" });
  expect(await after({ "a.log": "", "node_modules/a.ts": "", ".git/a.ts": "", "data/a.ts": "" })).toBe(first);
  expect(await after({ "src/a.ts": "22" })).not.toBe(first);
});

test("a changed connector shows the names of its settings, and a failed one its error", async () => {
  const stored = { "connector.class": "A", password: "old", topic: "a" };
  const status = { connector: { state: "RUNNING" }, tasks: [{ state: "PAUSED", trace: "no table\n at x" }] };
  async function call(method: string, path: string) {
    if (path.endsWith("/status")) return status;
    return method === "GET" ? { ...stored, name: "a" } : { configs: [] };
  }
  const plan = async (config: Record<string, string>) =>
    (await connectorDraft({ call } as unknown as ConnectClient, "connector", { name: "a", config })).plan(0);
  expect(await plan(stored)).toEqual([]);
  expect(await plan({ "connector.class": "A", password: "new" })).toMatchObject([
    { action: "change", details: ["password", "without topic"] },
  ]);
  status.tasks[0]!.state = "FAILED";
  const printed: string[] = [];
  printChanges({ out: (text: string) => printed.push(text) } as never, {}, await plan(stored), "needed");
  expect(printed.join()).toContain(
    "connector a: it has failed (no table); see `blum connector status a`\nnothing differs",
  );
});

test("the worker is told how many tasks the earlier changes add", async () => {
  const paths: string[] = [];
  const call = async (method: string, path: string) => (method === "GET" ? {} : paths.push(path) && { configs: [] });
  const connector = { name: "a", config: { "connector.class": "A", "tasks.max": "4" } };
  const tasks = { count: 2 };
  const draft = () => connectorDraft({ call } as unknown as ConnectClient, "connector", connector);
  await planWithBudget([{ kind: "connector", name: "a", draft }], tasks);
  expect([paths, tasks.count]).toEqual([["/connector-plugins/A/config/validate?plannedTasks=2"], 5]);
});

test("a database has one relay", () => {
  const relays = new Map<string, string>();
  for (const [name, place] of Object.entries({ a: "localhost/a", b: "localhost/b", c: "localhost:1/a" }))
    onlyRelayOf(name, `postgres://u@${place}`, relays);
  expect(() => onlyRelayOf("d", "postgres://v@127.0.0.1:5432/a", relays)).toThrow("a is the relay of localhost:5432/a");
});

const step = { job: "sums", action: "unchanged", id: null, outdatedId: null, reason: null, warnings: [] };

test.each([
  ["create", null, "", true],
  ["rebuild", null, "", true],
  ["rebuild", "old", "", false],
  ["replace", null, "FAILED", true],
  ["replace", null, "RESTARTING", false],
  ["unchanged", null, "FINISHED", false],
])("the budget counts the jobs that a script adds: %s %s %s", (action, outdatedId, state, addsJob) => {
  expect(scriptStepOf({ ...step, action, outdatedId }, { state })).toMatchObject({ addsJob, failure: undefined });
});

test("failing jobs and queries are named", async () => {
  expect(scriptStepOf(step, { state: "RESTARTING", error: "bad row" }).failure).toMatch(/sums has failed.*bad row/);
  const queries = [
    { id: "A", state: "RUNNING" },
    { id: "B", state: "ERROR" },
    { id: "C", statusCount: { ERROR: 1 } },
  ];
  const failures = await queryFailures({ execute: async () => [{ "@type": "queries", queries }] } as never);
  expect([...failures.keys()]).toEqual(["B", "C"]);
});
