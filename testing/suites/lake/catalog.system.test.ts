// The catalog on a real broker: transactions through two instances, kill -9, compaction and a restore. And its fields.
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { startCatalog } from "@blumfeld/catalog";
import { Admin } from "@blumfeld/client";
import { sampleView } from "@blumfeld/iceberg/test-support/sample-view.ts";
import { readTable } from "@blumfeld/service/read-table";
import { afterAll, beforeAll, expect, test } from "vitest";
import { projectDir } from "../../commands/compat/runner/cache.ts";
import { freePort } from "../../commands/compat/runner/process.ts";
import { fieldListDifferences } from "../../support/request-fields/check.ts";
import { catalogFields } from "../../support/request-fields/lists/catalog.ts";
import { RestClient } from "../../support/service/rest-client.ts";
import { type StartedCommand, startCommand } from "../../support/service/started-command.ts";

const patience = { timeout: 180_000 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-catalog-"));
const names = ["a", "b", "c"];
const shop = "/v1/namespaces/shop";
const port = await freePort();
const url = `http://127.0.0.1:${await freePort()}`;
let command: StartedCommand;
let step = 0;

async function start(name: string): Promise<void> {
  const home = join(folder, name);
  mkdirSync(home, { recursive: true });
  const settings = [`catalog.listeners=${url}`, `catalog.warehouse=${home}/lake`, "log.cleaner.backoff.ms=100"];
  const flags = ["--listen", `${port}`, "--with", "catalog", ...settings.flatMap((one) => ["--set", one])];
  command = await startCommand(join(projectDir, "bin", "blum"), home, flags);
}

const post = (path: string, body: object, to = url) => new RestClient(to).ask("POST", path, { body });
const get = async (path: string, from = url) => JSON.parse((await new RestClient(from).ask("GET", path)).text);

/** Gives all tables the next step, and resolves with the status. */
async function transact(to = url): Promise<number> {
  step++;
  const updates = [{ action: "set-properties", updates: { step: `${step}` } }];
  const changes = names.map((name) => ({ identifier: { namespace: ["shop"], name }, updates }));
  return (await post("/v1/transactions/commit", { "table-changes": changes }, to)).status;
}

/** Reads the tables one after another. */
async function steps(from = url): Promise<number[]> {
  const found: number[] = [];
  for (const name of names) found.push(Number((await get(`${shop}/tables/${name}`, from)).metadata.properties.step));
  return found;
}

beforeAll(async () => {
  await start("original");
  await post("/v1/namespaces", { namespace: ["shop"] });
  for (const name of names) await post(`${shop}/tables`, { name, schema: sampleView.schema });
  await post(`${shop}/views`, { ...sampleView, name: "totals" });
  await transact();
}, patience.timeout);

afterAll(async () => {
  await command?.end("SIGTERM");
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
}, patience.timeout);

test("a staged table has the folder for its manifests", async () => {
  const { text } = await post(`${shop}/tables`, { name: "staged", schema: sampleView.schema, "stage-create": true });
  expect(existsSync(fileURLToPath(`${JSON.parse(text).metadata.location}/metadata`))).toBe(true);
});

test("after compaction, a second instance has whole transactions, and takes new ones", patience, async () => {
  await using admin = new Admin({ bootstrapServers: command.bootstrap });
  await command.blum("topic", "alter", "_catalog", "--set", "segment.ms=100", "--set", "min.cleanable.dirty.ratio=0");
  const isCompacted = async (): Promise<boolean> => {
    await transact();
    const keys: unknown[] = [];
    await readTable(admin, "_catalog", (key) => keys.push(key));
    return keys.filter((key) => key === '["table","shop","a"]').length < step - 2;
  };
  await expect.poll(isCompacted, patience).toBe(true);
  const properties = { warehouse: join(folder, "original", "lake") };
  await using second = await startCatalog({ bootstrapServers: command.bootstrap, port: 0, properties });
  expect(await steps(second.url)).toEqual([step, step, step]);
  await expect.poll(() => transact(second.url), patience).toBe(204);
  for (let round = 0; round < 5; round++) {
    await Promise.all([transact(), transact(second.url)]);
    expect(new Set([...(await steps()), ...(await steps(second.url))]).size).toBe(1);
  }
});

test("kill -9 amid transactions leaves the tables alike", async () => {
  await expect.poll(() => transact(), patience).toBe(204);
  const before = step;
  const processes = new Set(command.processes().values());
  const pending = Array.from({ length: 20 }, () => transact());
  await Promise.any(pending);
  const ended = command.end("SIGKILL");
  for (const pid of processes) process.kill(pid, "SIGKILL");
  await Promise.allSettled([ended, ...pending]);
  await start("original");
  // A change makes the new leader end its predecessor's open transaction.
  await expect.poll(async () => (await post(`${shop}/properties`, {})).status, patience).toBe(200);
  const found = await steps();
  expect(new Set(found).size).toBe(1);
  expect(found[0]).toBeGreaterThan(before);
});

test("a backup brings back the transactions and the view after the warehouse is lost", async () => {
  const before = [await steps(), await get(`${shop}/views/totals`)];
  await command.blum("backup", "start", join(folder, "backup"), "--once");
  await command.end("SIGTERM");
  rmSync(join(folder, "original"), { recursive: true });
  await start("restored");
  await command.blum("restore", join(folder, "backup"), "--take-over", "--yes");
  await expect.poll(async () => [await steps(), await get(`${shop}/views/totals`)], patience).toEqual(before);
  expect(await transact()).toBe(204);
});

test("the list of routes and fields is true", async () => {
  const differences = await fieldListDifferences(catalogFields, {
    url,
    params: { namespace: "shop", table: "a", view: "totals" },
    isUnknownRoute: ({ status }) => status === 404,
  });
  expect(differences).toEqual([]);
});
