// Runs the commands that call a service. The services run on the cluster `dev`, and the cluster `prod` has none.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startService } from "@blumfeld/service";
import { calledServices } from "@blumfeld/terminal/connection/service-address";
import { processIo } from "@blumfeld/terminal/io";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startBroker } from "blumfeld";
import type { Command } from "commander";
import { afterAll, beforeAll, expect, test } from "vitest";
import { commandTable } from "../command-table.ts";
import { serviceTable } from "../services/service-table.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-other-cluster-"));
const running: { close(): Promise<void> }[] = [];
const devVariables: Record<string, string> = {};

function blum(line: string, variables: Readonly<Record<string, string>> = {}) {
  const args = line.split(" ").map((word) => word.replace("DIR", folder));
  return runBlumWith({ environment: { HOME: folder, ...variables }, input: "1\n" }, ...args);
}

beforeAll(async () => {
  const dev = await startBroker({ storage: "memory", port: 0 });
  const prod = await startBroker({ storage: "memory", port: 0 });
  running.push(dev, prod);
  await blum(`profile create dev -b ${dev.bootstrap}`);
  await blum(`profile create prod -b ${prod.bootstrap} --use`);
  await blum(`profile create mixed -b ${prod.bootstrap}`);
  await blum("topic create orders");
  for (const [name, { flag, variable }] of Object.entries(calledServices)) {
    const row = serviceTable.find((one) => one.name === name)!;
    const options = { bootstrapServers: dev.bootstrap, port: 0, properties: row.stored?.(folder) };
    const service = await startService(await row.load(), options);
    running.push(service);
    devVariables[variable] = service.url;
    for (const profile of ["dev", "mixed"]) await blum(`profile update ${profile} --${flag} ${service.url}`);
  }
  writeFileSync(join(folder, "orders-value.avsc"), '"int"');
  writeFileSync(join(folder, "show.sql"), "SHOW TABLES;");
  const sections = { schemas: "orders-value.avsc", connectors: { old: "absent" }, sql: "show.sql", ksql: "show.sql" };
  for (const [name, section] of Object.entries(sections))
    writeFileSync(join(folder, `${name}.yaml`), JSON.stringify({ [name]: section }));
  await blum(`ksql migrations new-project DIR ${devVariables.BLUM_KSQL}`);
});
afterAll(async () => {
  for (const one of running.reverse()) await one.close();
  rmSync(folder, { recursive: true });
});

const working = [
  "schema register DIR/orders-value.avsc",
  "connector list",
  "secret list",
  "notice list",
  "sql jobs",
  "sql --detach --file DIR/show.sql",
  "sql --file DIR/show.sql",
  "ksql --file DIR/show.sql",
  "lake status",
  "produce orders",
  'kafka-avro-console-producer --topic orders --property value.schema="int"',
];

test.each([
  ...working,
  ...["schemas", "connectors", "sql", "ksql"].map((name) => `apply DIR/${name}.yaml`),
  "connector delete orders",
  "resync orders public.orders",
  "verify orders",
  "sql apply DIR/show.sql",
  "sql skip orders",
  "ksql apply DIR/show.sql",
  "ksql rebuild orders",
  "ksql skip orders",
  "ksql migrations -c DIR/ksql-migrations.properties initialize-metadata",
  "lake add orders --format json",
  "lake attach duckdb",
  "kafka-avro-console-consumer --topic orders --timeout-ms 1",
])("blum %s refuses a service of another cluster", async (line) => {
  const refusal = { code: 1, error: expect.stringMatching(/belongs to the cluster \S+, but the profile/) };
  expect(await blum(line, devVariables)).toMatchObject(refusal);
  expect(await blum(`${line} --profile mixed`)).toMatchObject(refusal);
});

test.each(working)("blum %s finds the services of its profile", async (line) => {
  const { code, error } = await blum(`${line} --profile dev`);
  expect(code, error).toBe(0);
});

test("an option overrides the selected profile, but must not contradict --profile", async () => {
  const line = `schema list --registry ${devVariables.BLUM_REGISTRY}`;
  expect((await blum(line)).code).toBe(0);
  expect((await blum(`${line} --profile prod`)).code).toBe(1);
});

test("every command that takes a service's address takes a profile", async () => {
  function lacking(command: Command): string[] {
    const flags = command.options.map((option) => option.flags).join();
    const isLacking = /--(registry|worker|gateway|server|catalog) <url>/.test(flags) && !flags.includes("--profile");
    return [...(isLacking ? [command.name()] : []), ...command.commands.flatMap(lacking)];
  }
  for (const row of commandTable.filter(({ name }) => name !== "profile"))
    expect(lacking(await row.load(processIo)), row.name).toEqual([]);
});

test("kafka-replica-verification takes its brokers from the selected profile", async () => {
  const { code, error } = await blum("kafka-replica-verification --once");
  expect(code, error).toBe(0);
});

test.each([
  ["--from nowhere --to prod", "--from nowhere is not NAME=HOST:PORT"],
  ["--from dev --to prod --profile dev", "--profile names the target"],
])("blum mirror start %s is refused", async (options, message) => {
  expect(await blum(`mirror start ${options}`)).toMatchObject({ code: 2, error: expect.stringContaining(message) });
});
