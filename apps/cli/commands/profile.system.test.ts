// Runs `blum profile`, and every command that connects with --command-config, against a node that requires a login and one that does not.
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { CommandRow } from "@blumfeld/terminal/command-row";
import { processIo } from "@blumfeld/terminal/io";
import { plainLogins } from "@blumfeld/testing/support/plain-logins.ts";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import type { Command } from "commander";
import { afterAll, beforeAll, expect, test } from "vitest";
import { commandTable } from "../command-table.ts";
import { kafkaToolTable } from "../kafka-scripts/tool-table.ts";

const login = "org.apache.kafka.common.security.plain.PlainLoginModule";
const secret = "admin-secret";
const folder = mkdtempSync(join(tmpdir(), "blumfeld-profile-"));
const properties = join(folder, "client.properties");
let locked: RunningBroker;
let open: RunningBroker;

beforeAll(async () => {
  locked = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      ...plainLogins(`${login} required user_admin="${secret}";`),
    },
  });
  open = await startBroker({ storage: "memory", port: 0 });
  const jaas = `${login} required username="admin" password="${secret}";`;
  const lines = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", `sasl.jaas.config=${jaas}`];
  writeFileSync(properties, lines.join("\n"));
});
afterAll(async () => {
  await Promise.all([locked.close(), open.close()]);
  rmSync(folder, { recursive: true, force: true });
});

async function blumIn(home: string, variables: Readonly<Record<string, string>>, ...args: string[]): Promise<BlumRun> {
  const run = await runBlumWith({ environment: { HOME: join(folder, home), ...variables } }, ...args);
  expect(run.out + run.error).not.toContain(secret);
  return run;
}

test("a profile brings address and login; its file is its owner's alone, and what it keeps secret is never shown", async () => {
  const blum = (...args: string[]): Promise<BlumRun> => blumIn("one", {}, ...args);
  expect(await blum("profile", "create", "prod", "-b", locked.bootstrap, "--properties", properties)).toMatchObject({
    out: "created prod\n",
    code: 0,
  });
  const path = join(folder, "one", ".config", "blum", "profiles.json");
  expect(readFileSync(path, "utf8")).toContain(secret);
  expect([statSync(path).mode & 0o777, statSync(join(path, "..")).mode & 0o777]).toEqual([0o600, 0o700]);
  expect((await blum("topic", "create", "orders", "--profile", "prod")).code).toBe(0);
  expect((await blumIn("one", { BLUM_PROFILE: "prod" }, "topic", "list")).out).toContain("orders");
  expect((await blum("kafka-topics", "--list", "--profile", "prod")).out).toBe("orders\n");
  expect((await blum("kafka-get-offsets", "--topic", "orders", "--profile", "prod")).out).toBe("orders:0:0\n");
  expect((await blum("kcat", "-L", "-t", "orders", "--profile", "prod")).out).toContain(
    'topic "orders" with 1 partitions',
  );
  expect((await blum("profile", "use", "prod")).code).toBe(0);
  expect((await blum("topic", "list")).out).toContain("orders");
  const shown = (await blum("profile", "show")).out;
  expect(shown).toMatch(/sasl\.jaas\.config +\(hidden\)\n/);
  expect(shown).toMatch(/sasl\.mechanism +PLAIN\n/);
  expect(JSON.parse((await blum("profile", "list", "--json")).out)).toMatchObject({
    profiles: [{ name: "prod", inUse: true }],
  });
  expect((await blum("profile", "delete", "prod")).code).toBe(0);
  expect((await blum("topic", "list", "--profile", "prod")).error).toContain("there is no profile prod");
});

test("the login of the profile in use does not go to another address", async () => {
  const blum = (...args: string[]): Promise<BlumRun> => blumIn("two", {}, ...args);
  await blum("profile", "create", "prod", "-b", locked.bootstrap, "--command-config", properties, "--use");
  expect((await blum("topic", "list")).code).toBe(0);
  // This node's listener does not support logins, so the command must not send it the login of the current profile.
  expect((await blum("topic", "list", "--bootstrap", open.bootstrap)).code).toBe(0);
  expect((await blumIn("two", { BLUM_BOOTSTRAP: open.bootstrap }, "topic", "list")).code).toBe(0);
});

test("what is wrong is told with the next step, and without what was kept", async () => {
  const blum = (...args: string[]): Promise<BlumRun> => blumIn("three", {}, ...args);
  expect((await blum("profile", "create", "x")).error).toContain("a profile needs an address\n      give --bootstrap");
  expect((await blum("profile", "create", "a/b", "-b", "x:1")).error).toContain("a/b is not a valid profile name");
  expect((await blum("profile", "use")).error).toContain("name one profile, or --none");
  await blum("profile", "create", "x", "-b", "x:1");
  expect((await blum("profile", "create", "x", "-b", "x:1")).error).toContain("--force replaces it");
  writeFileSync(join(folder, "three", ".config", "blum", "profiles.json"), `{"profiles": "${secret}`);
  expect((await blum("profile", "list")).error).toContain("cannot be used: the file is not valid JSON");
});

test("every command that takes an address takes a Java client's properties and a profile", async () => {
  const isAddress = (flag: string | undefined): boolean => flag !== undefined && /^--bootstrap(-server)?$/.test(flag);
  const without: string[] = [];
  let withAddress = 0;
  const look = (command: Command, path: string): void => {
    const flags = command.options.map(({ long }) => long ?? undefined);
    if (flags.some(isAddress) && !path.startsWith("profile ")) {
      withAddress++;
      if (!flags.includes("--command-config") || !flags.includes("--profile")) without.push(path);
    }
    for (const child of command.commands) look(child, `${path} ${child.name()}`);
  };
  const rows: readonly CommandRow[] = [...commandTable, ...kafkaToolTable];
  for (const row of rows) look(await row.load(processIo), row.name);
  expect(without).toEqual([]);
  expect(withAddress).toBeGreaterThan(60);
});

test.each([
  ["kafka-console-producer", "--topic", "orders2"],
  ["kafka-console-consumer", "--topic", "orders2", "--from-beginning", "--max-messages", "1"],
  ["kafka-consumer-groups", "--list"],
  ["kafka-producer-perf-test", "--topic", "orders2", "--num-records", "1", "--record-size", "1", "--throughput", "-1"],
  ["kafka-verifiable-producer", "--topic", "orders2", "--max-messages", "1"],
  ["kafka-features", "describe"],
  ["kafka-cluster", "cluster-id"],
])("%s logs in by --command-config", async (...args) => {
  await runBlumWith({}, "topic", "create", "orders2", "-b", locked.bootstrap, "--command-config", properties);
  const connection = ["--bootstrap-server", locked.bootstrap, "--command-config", properties];
  const { code, error } = await runBlumWith({ input: "hello\n" }, ...args, ...connection);
  expect([code, code === 0 ? "" : error]).toEqual([0, ""]);
});
