// Runs `blum fixture` in this process. The command leaves its brokers to the end of the process.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { PassThrough } from "node:stream";
import { Admin } from "@blumfeld/client";
import { isDormant } from "@blumfeld/host/http";
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { supervisedVariable } from "../base/supervised.ts";
import { fakeChildren } from "../test-support/fake-children.ts";
import { createFixtureCommand } from "./fixture.ts";

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "blumfeld-fixture-test-"));
  for (const name of ["TMPDIR", "TEMP", "TMP"]) vi.stubEnv(name, root);
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  rmSync(root, { recursive: true });
});

function run(words: string, environment: CliIo["environment"] = {}) {
  const children = fakeChildren();
  const input = new PassThrough();
  vi.spyOn(process, "stdin", "get").mockReturnValue(input as never);
  const io = {
    ...processIo,
    environment,
    out: vi.fn(),
    error: vi.fn(),
    onStopSignal: vi.fn(),
    exit: vi.fn((code: number): never => {
      throw new Error(`exit ${code}`);
    }),
  };
  const ready = new Promise<string>((resolve) => io.out.mockImplementation(resolve)).then(JSON.parse);
  const ended = createFixtureCommand(io)
    .parseAsync(words.split(" "), { from: "user" })
    .catch((error: Error) => error.message);
  return { children, ended, input, io, ready };
}

async function supervise() {
  const command = run("--with registry --brokers 2 -t orders:3 -s a=b", { SHOP_KAFKA_BROKERS: "real" });
  await expect.poll(() => command.children.length, { interval: 1 }).toBe(1);
  const child = command.children[0]!;
  const prefix = "BLUM_FIXTURE_FOLDER=";
  const folder = child.envPairs.find((pair) => pair.startsWith(prefix))!.slice(prefix.length);
  expect(dirname(folder)).toBe(root);
  return { ...command, child, folder };
}

async function topicsAt(bootstrapServers: string): Promise<string[]> {
  await using admin = new Admin({ bootstrapServers });
  return (await admin.listTopics()).map(({ name }) => name);
}

test("the cluster is announced with its topics, and runs until the input closes", async () => {
  const { ended, input, io, ready } = run("-t orders");
  const { bootstrap, ...rest } = await ready;
  expect(rest).toMatchObject({ ready: true, services: {}, environment: { BOOTSTRAP_SERVERS: bootstrap } });
  expect(await topicsAt(bootstrap)).toEqual(["orders"]);
  expect(io.exit).not.toHaveBeenCalled();
  input.end();
  expect(await ended).toBe("exit 0");
});

test("the second process gets the options, but no variable that might name a real cluster", async () => {
  vi.stubEnv("CONNECT_BOOTSTRAP_SERVERS", "real");
  vi.stubEnv("SHOP_NAME", "real");
  const { child, ended, io, ready } = await supervise();
  expect(child.args.slice(2)).toEqual(["fixture", "--brokers=2", "--with=registry", "--topic=orders:3", "--set=a=b"]);
  expect(child.envPairs.filter((pair) => pair.endsWith("=real"))).toEqual(["SHOP_NAME=real"]);
  expect(child.envPairs).toContain(`${supervisedVariable}=1`);
  child.stderr.write("a warning\n");
  child.stdout.write('{"bootstrap":"here:1","services":{}}\n');
  expect(await ready).toMatchObject({ bootstrap: "here:1", environment: { SHOP_KAFKA_BROKERS: "here:1" } });
  expect(io.error.mock.calls).toEqual([["a warning\n"]]);
  io.onStopSignal.mock.calls[0]![0]("SIGINT");
  expect(await ended).toBe("exit 0");
});

test("an input that fails stops the second process", async () => {
  const { ended, input } = await supervise();
  input.destroy(new Error("broken pipe"));
  expect(await ended).toBe("exit 0");
});

test.each([
  [0, null, "exit 0"],
  [2, null, "exit 2"],
  [null, "SIGKILL", "the cluster ended by SIGKILL"],
])("the files are deleted when the second process ends with %s and %s", async (code, signal, outcome) => {
  const { child, ended, folder } = await supervise();
  mkdirSync(join(folder, "data"), { recursive: true });
  child.emit("exit", code, signal);
  expect(await ended).toBe(outcome);
  expect(readdirSync(root)).toEqual([]);
});

test("the second process keeps all files in its folder, and deletes it at its exit", async () => {
  const folder = join(root, "own");
  const listening = vi.spyOn(process, "on").mockReturnThis();
  const { ended, input, io, ready } = run("--with registry -t orders", { BLUM_FIXTURE_FOLDER: folder });
  const { bootstrap, clusterId, services } = await ready;
  expect(services).toEqual({ registry: expect.stringMatching(/^http:\/\/127\.0\.0\.1:(?!8081$)/) });
  expect(await isDormant(services.registry)).toBe(true);
  expect(await topicsAt(bootstrap)).toEqual(["orders"]);
  expect(tmpdir()).toBe(folder);
  expect(existsSync(join(folder, "data-services", clusterId, "registry.port"))).toBe(true);
  expect(io.exit).not.toHaveBeenCalled();
  input.end();
  expect(await ended).toBe("exit 0");
  for (const [event, listener] of listening.mock.calls) if (event === "exit") listener(0);
  expect(readdirSync(root)).toEqual([]);
});

test("the second process fails without waiting for its input if the cluster cannot start", async () => {
  vi.spyOn(process, "on").mockReturnThis();
  const { ended } = run("--with registry --brokers 0", { BLUM_FIXTURE_FOLDER: join(root, "own") });
  expect(await ended).toContain("--brokers=0");
});
