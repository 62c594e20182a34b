// Runs the single-file executable without Node.js on the PATH and without node_modules. The release workflow runs this
// file on each system, and names the executable that it has built in BLUMFELD_TESTED_EXECUTABLE.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { StartedProcess } from "@blumfeld/testing/support/started-process.ts";
import { buildSync } from "esbuild";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { consolePageFiles } from "../package/console-page.ts";
import { licensesFile, programFile } from "./targets.ts";

const slowly = { timeout: 600_000 };
const patiently = { timeout: 120_000, interval: 200 };
const mqttConnect = Buffer.from("100d00044d5154540402003c000161", "hex");
const mqttAccepted = Buffer.from("20020000", "hex");
const execute = promisify(execFile);
const here = fileURLToPath(new URL(".", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "blumfeld-single-"));
const given = process.env.BLUMFELD_TESTED_EXECUTABLE;
const blum = resolve(given ?? join(folder, programFile("blum", process)));

beforeAll(async () => {
  if (given === undefined) await execute(process.execPath, ["--import", "tsx", join(here, "main.ts"), blum]);
}, slowly.timeout);

afterAll(() => rmSync(folder, { recursive: true, force: true, maxRetries: 20 }));

/** Runs `blum start` in a new folder, which is also its home and its folder for temporary files. */
async function start(...args: string[]) {
  const cwd = mkdtempSync(join(folder, "home-"));
  const env = { PATH: "/nowhere", HOME: cwd, TMPDIR: cwd, TEMP: cwd, LOCALAPPDATA: folder };
  const lines: Record<string, string>[] = [];
  const started = new StartedProcess(blum, ["start", "--listen", "127.0.0.1:0", "--json", ...args], {
    cwd,
    env,
    onLine: (line, stream) => stream === "stdout" && lines.push(JSON.parse(line)),
  });
  const end = (signal: NodeJS.Signals) => started.end(signal);
  onTestFinished(async () => void (await end("SIGTERM")), slowly.timeout);
  const log = (): string => started.errors.map((line) => `${line}\n`).join("");
  const printed = async (field: string, service?: string): Promise<string> => {
    const find = () => lines.find((line) => line.service === service && field in line)?.[field];
    await expect.poll(() => find() !== undefined || !started.isRunning || log(), patiently).toBe(true);
    return find() ?? expect.fail(`blum start has ended:\n${log()}`);
  };
  const bootstrap = await printed("bootstrap");
  const run = async (words: readonly string[], input = ""): Promise<string> => {
    const running = execute(blum, [...words, "--bootstrap", bootstrap], { cwd, env });
    running.child.stdin!.end(input);
    return (await running).stdout;
  };
  return { bootstrap, end, home: cwd, log, run, urlOf: (service: string) => printed("url", service) };
}

test("it has a version, and the licences of what is in it", slowly, async () => {
  expect(await execute(blum, ["--version"])).toEqual({
    stdout: expect.stringMatching(/^\d+\.\d+\.\d+\n$/),
    stderr: "",
  });
  const licenses = readFileSync(licensesFile(blum), "utf8");
  for (const name of ["Node.js", "commander", "fastify", "koffi", "pino", "preact", "snappy", "@bufbuild/protobuf"])
    expect(licenses).toMatch(new RegExp(`^${name} \\d+\\.\\d+\\.\\d+ \\(`, "m"));
  expect(licenses).toContain(readFileSync(join(here, "../../LICENSE"), "utf8"));
});

test("it serves and reads every codec, and leaves no file behind when it is killed", slowly, async () => {
  const { end, home, log, run } = await start("--memory", "--set", "confluent.schema.registry.url=127.0.0.1:1");
  for (const codec of ["none", "gzip", "snappy", "lz4", "zstd"]) {
    const line = `${codec} ${"a".repeat(1000)}\n`;
    await run(["topic", "create", codec]);
    await run(["produce", codec, "--compression", codec], line);
    expect(await run(["consume", codec, "--from", "beginning", "--count", "1"])).toBe(line);
  }
  // Records are checked by their schemas in a thread, whose program must be inside the executable too. This test needs no schema registry: if a record has no
  // schema id, the thread refuses it without asking the registry.
  await run(["topic", "create", "checked", "--set", "blumfeld.schema.validation=value"]);
  await expect(run(["produce", "checked", "--compression", "zstd"], "text\n")).rejects.toThrow(/no schema id/);
  await end("SIGKILL");
  // The broker warns if this addon does not load.
  expect(log()).not.toContain("@node-rs/crc32");
  expect(readdirSync(home)).toEqual([]);
});

test("it runs three brokers", slowly, async () => {
  const { end, run } = await start("--brokers", "3", "--no-console");
  await run(["topic", "create", "orders", "--replication-factor", "3"]);
  await run(["produce", "orders"], "paid\n");
  expect(await run(["consume", "orders", "--from", "beginning", "--count", "1"])).toBe("paid\n");
  // Windows has no SIGTERM, and ends the process at once.
  expect(await end("SIGTERM")).toBe(process.platform === "win32" ? null : 0);
});

test("it runs every service and the console, and loads a user's plug-in", slowly, async () => {
  const plugin = join(folder, "plugin.mjs");
  writeFileSync(plugin, "export const plugins = [function Unchanged(record) { return record; }];");
  const { urlOf } = await start("--with", "all", "--set", `connect.plugin.path=${plugin}`);
  // A service starts at its first real request, which /health is not.
  const routes = {
    registry: "/subjects",
    catalog: "/v1/config",
    connect: "/connectors",
    rest: "/topics",
    sql: "/v1/info",
    ksql: "/info",
  };
  for (const [service, route] of Object.entries(routes)) {
    const url = new URL(route, await urlOf(service));
    await expect.poll(async () => (await fetch(url)).status, { ...patiently, message: service }).toBe(200);
  }
  const device = connect(Number(new URL(await urlOf("mqtt")).port), "127.0.0.1");
  device.write(mqttConnect);
  expect(await once(device, "data")).toEqual([mqttAccepted]);
  device.destroy();
  const plugins = await fetch(`${await urlOf("connect")}/connector-plugins?connectorsOnly=false`);
  expect(await plugins.text()).toContain("Unchanged");
  expect(await consolePageFiles(await urlOf("console"))).toEqual(["text/html", "text/css", "text/javascript"]);
});

test("it runs a user's SQL function in threads", slowly, async () => {
  const { bootstrap, home, run } = await start("--memory", "--no-console");
  const contents = `import { isMainThread } from "node:worker_threads";
    import { scalarFunction, sql } from "@blumfeld/sql/functions/user/index.ts";
    const call = () => (isMainThread ? "main" : "worker");
    export const place = scalarFunction({ takes: [sql.int], returns: sql.string, call });`;
  const outfile = join(home, "functions.cjs");
  buildSync({ stdin: { contents, resolveDir: here }, bundle: true, platform: "node", outfile, logLevel: "error" });
  await run(["topic", "create", "places"]);
  await run([
    "sql",
    `SET 'parallelism.default' = '2';
     CREATE FUNCTION place AS './functions.cjs#place' LANGUAGE JAVASCRIPT;
     CREATE TEMPORARY TABLE numbers (n INT) WITH ('connector' = 'datagen', 'number-of-rows' = '100');
     CREATE TEMPORARY TABLE seen (n INT, name STRING, PRIMARY KEY (n) NOT ENFORCED) WITH ('connector' = 'upsert-kafka',
       'topic' = 'places', 'properties.bootstrap.servers' = '${bootstrap}', 'key.format' = 'json', 'value.format' = 'json');
     INSERT INTO seen SELECT n, place(CAST(COUNT(*) AS INT)) FROM numbers GROUP BY n`,
  ]);
  expect(await run(["consume", "places", "--from", "beginning", "--count", "90"])).toContain("worker");
});
