// The services of `blum start --with all` have no process until they are needed, and nothing is written while idle.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin, Producer } from "@blumfeld/client";
import { expect, onTestFinished, test } from "vitest";
import { residentMegabytes } from "../../commands/bench/process-figures.ts";
import { SocketClient } from "../../support/mqtt/socket-client.ts";
import { letTimePass } from "../../support/real-time.ts";
import { type StartedCommand, startCommand } from "../../support/service/started-command.ts";

const blum = fileURLToPath(new URL("../../../bin/blum", import.meta.url));
const patiently = { timeout: 120_000, interval: 100 };
const long = { timeout: 300_000 };

function site() {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-dormant-"));
  const commands: StartedCommand[] = [];
  onTestFinished(async () => {
    for (const command of commands) await command.end("SIGTERM");
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  }, long.timeout);
  const start = async (...args: string[]): Promise<StartedCommand> => {
    commands.push(await startCommand(blum, folder, ["--listen", "0", "--with", ...args]));
    return commands.at(-1)!;
  };
  return { folder, start };
}

const running = (command: StartedCommand): string[] =>
  [...command.processes().keys()].flatMap((path) => /^([a-z]+)\.lock$/.exec(basename(path))?.[1] ?? []).sort();

async function changingFiles(folder: string): Promise<string[]> {
  const versions = (): string[] =>
    readdirSync(folder, { recursive: true, encoding: "utf8" }).map(
      (name) => `${name} ${statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs}`,
    );
  const before = new Set(versions());
  await letTimePass(4_000, "all housekeeping runs several times");
  return versions().filter((version) => !before.has(version));
}

test("monitoring starts no service, a request starts its own, and idle ones write nothing", long, async () => {
  const { folder, start } = site();
  const command = await start("all");
  const { urls } = command;
  for (const url of Object.values(urls))
    for (const path of ["/live", "/health", "/metrics"])
      expect((await fetch(url.replace("mqtt:", "http:") + path)).status).toBe(200);
  expect(await command.blum("doctor")).toContain("dormant until the first request");
  await expect.poll(() => changingFiles(folder), patiently).toEqual([]);
  expect(running(command)).toEqual([]);
  if (process.platform === "linux") expect(residentMegabytes([...command.processes().values()][0]!)).toBeLessThan(250);

  for (const page of ["overview", "pipeline", "clients"])
    expect((await fetch(`${urls.console}/api/${page}`)).status).toBe(200);
  await expect.poll(() => changingFiles(folder), patiently).toEqual([]);
  expect(running(command)).toEqual(["console"]);

  const { catalog, connect, ksql, registry, rest, sql } = urls;
  const pages = [`${catalog}/v1/config`, `${connect}/connectors`, `${ksql}/info`, `${registry}/subjects`];
  for (const response of await Promise.all(
    [...pages, `${rest}/topics`, `${sql}/jobs/overview`].map((url) => fetch(url)),
  ))
    expect(response.status, response.url).toBe(200);
  const [device] = await SocketClient.connect(urls.mqtt, 5, { clientId: "device" });
  device.drop();
  expect(running(command)).toHaveLength(8);
  expect(command.output().match(/ ready on /g)).toHaveLength(9);
  await expect.poll(() => changingFiles(folder), patiently).toEqual([]);

  await command.end("SIGTERM");
  const next = await start("all");
  expect([running(next), next.urls]).toEqual([[], urls]);
});

test("a connector that another worker stores starts Connect, now and after a restart", long, async () => {
  const { folder, start } = site();
  const command = await start("all");
  await using admin = new Admin({ bootstrapServers: command.bootstrap });
  await using producer = new Producer({ bootstrapServers: command.bootstrap });
  await admin.createTopic({ name: "connect-configs", partitions: 1, configs: { "cleanup.policy": "compact" } });
  await producer.send({ topic: "lines", value: "one" });
  const sink = { name: "sink", "connector.class": "FileStreamSink", topics: "lines", file: "lines.txt" };
  const properties = { ...sink, "value.converter": "StringConverter" };
  await producer.send({ topic: "connect-configs", key: "connector-sink", value: JSON.stringify({ properties }) });
  await expect.poll(() => readFileSync(join(folder, "lines.txt"), "utf8"), patiently).toBe("one\n");
  await command.end("SIGTERM");
  expect(running(await start("all"))).toEqual(["connect"]);
});

test("with --secure, the doctor starts nothing, and the first connection has TLS and a login", long, async () => {
  const { folder, start } = site();
  const command = await start("all", "--secure");
  expect(await command.blum("doctor")).toContain("dormant until the first request");
  await command.blum("schema", "list");
  await expect.poll(() => changingFiles(folder), patiently).toEqual([]);
  expect(running(command)).toEqual(["registry"]);
});

test("--eager-services starts at once, and a wrong setting or a taken port fails the start", long, async () => {
  expect(running(await site().start("rest", "--eager-services"))).toEqual(["rest"]);
  await expect(site().start("rest", "--set", "rest.idle.timeout.ms=soon")).rejects.toThrow("idle.timeout.ms");
  await using other = createServer();
  await new Promise<void>((resolve) => other.listen(0, "127.0.0.1", resolve));
  const { port } = other.address() as { port: number };
  await expect(site().start("rest", "--set", `rest.listeners=http://127.0.0.1:${port}`)).rejects.toThrow("is taken");
});
