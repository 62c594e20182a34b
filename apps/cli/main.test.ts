// Tests the command line itself: help, usage errors, exit codes, completion. Each command has tests of its own.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { CliIo } from "@blumfeld/terminal/io";
import { expect, test } from "vitest";
import { commandTable } from "./command-table.ts";
import { helpGroups, unlistedCommands } from "./help-groups.ts";
import { runBlum } from "./main.ts";

interface Run {
  readonly code: number;
  readonly out: string;
  readonly error: string;
}

async function blum(...args: string[]): Promise<Run> {
  let out = "";
  let error = "";
  const io: CliIo = {
    out(text) {
      out += text;
    },
    error(text) {
      error += text;
    },
    isTerminal: false,
    columnCount: 80,
    environment: {},
    onStopSignal: () => () => {},
    exit: (code) => {
      throw new Error(`exit ${code}`);
    },
  };
  const code = await runBlum(args, io);
  return { code, out, error };
}

test.each([
  [["topic"], ["create [options]", "blum topic describe orders"]],
  [["topic", "create"], ["--replication-factor"]],
  [["kafka-topics"], ["--bootstrap-server"]],
])("help %j shows what --help does", async (names, parts) => {
  const shown = await blum("help", ...names);
  expect(shown).toEqual(await blum(...names, "--help"));
  expect(shown).toMatchObject({ code: 0, error: "" });
  for (const part of parts) expect(shown.out).toContain(part);
});

test("help for what is no command says so", async () => {
  expect(await blum("help", "topix")).toMatchObject({
    code: 2,
    error: expect.stringContaining("unknown command 'topix'"),
  });
});

test("help names every command for people in one group, and fits on a screen", async () => {
  const { code, out } = await blum("--help");
  expect(code).toBe(0);
  const grouped = helpGroups.flatMap(({ names }) => names);
  expect([...grouped, ...unlistedCommands].sort()).toEqual(commandTable.map(({ name }) => name).sort());
  for (const name of grouped) expect(out).toMatch(new RegExp(` ${name}(,|$| {2})`, "m"));
  expect(out).toContain("  produce    write records into a topic");
  expect(out.split("\n").length).toBeLessThanOrEqual(42);
});

test.each([
  ["status --help", "doctor --help"],
  ["help status", "doctor --help"],
  ["version", "--version"],
  ["ls --help", "topic list --help"],
  ["topics ls --help", "topic list --help"],
  ["group show --help", "group describe --help"],
  ["connector describe --help", "connector status --help"],
])("%s means %s", async (guess, meant) => {
  expect(await blum(...guess.split(" "))).toEqual({ ...(await blum(...meant.split(" "))), code: 0 });
});

test("an unknown option leads to the help of its own command, where the connection comes last", async () => {
  expect((await blum("topic", "list", "--wrong")).error).toContain("blum topic list --help");
  expect((await blum("topic", "create", "--help")).out).toMatch(/--if-not-exists.*Connection options:.*--bootstrap/s);
});

test("stop says how to stop", async () => {
  expect(await blum("stop")).toMatchObject({ code: 2, error: expect.stringContaining("Ctrl+C") });
});

test.each(commandTable.map(({ name }) => [name]))("%s teaches with examples", async (name) => {
  const { code, out } = await blum(name, "--help");
  expect(code).toBe(0);
  expect(out).toContain("Examples:");
});

test.each([
  [["nonsense"]],
  [["start", "--nonsense"]],
  [["start", "--listen", "nowhere"]],
  [["start", "--set", "name"]],
  [["completion", "ksh"]],
])("%j is a usage error", async (args) => {
  const { code, error } = await blum(...args);
  expect(code).toBe(2);
  expect(error).not.toContain("    at ");
  expect(error).not.toBe("");
});

test("a near miss is answered with the command that was meant", async () => {
  expect((await blum("doctr")).error).toContain("Did you mean doctor?");
});

test("a server.properties with faults fails with all of them, and no stack", async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-cli-"));
  const path = join(folder, "server.properties");
  writeFileSync(path, "process.roles=broker,controller\nnode.id=x\n");
  const { code, error } = await blum("start", "--config", path);
  rmSync(folder, { recursive: true });
  expect(code).toBe(1);
  expect(error).toContain("node.id=x is not an integer");
  expect(error).toContain("controller.listener.names is required");
  expect(error).not.toContain("    at ");
});

test("a file that is not there is told plainly", async () => {
  const { code, error } = await blum("start", "--config", "no-such.properties");
  expect(code).toBe(1);
  expect(error).toContain("no-such.properties");
  expect(error).not.toContain("    at ");
});

test("a directory in place of a file is told plainly", async () => {
  for (const args of [["start", "--config"], ["plan"], ["produce", "orders"]]) {
    const { code, error } = await blum(...args, tmpdir());
    expect(code).toBe(1);
    expect(error).toContain("name the file");
    expect(error).not.toContain("    at ");
  }
});

test.skipIf(process.platform === "win32")("bash's completion script completes commands and their options", async () => {
  const { out } = await blum("completion", "bash");
  const complete = (...words: string[]): string[] => {
    const script = `${out}\nCOMP_WORDS=(${words.map((word) => `'${word}'`).join(" ")}); COMP_CWORD=${words.length - 1}; _blum; printf '%s\\n' "\${COMPREPLY[@]}"`;
    return execFileSync("bash", ["-c", script]).toString().trim().split("\n");
  };
  expect(complete("blum", "st")).toEqual(expect.arrayContaining(["start"]));
  expect(complete("blum", "start", "--met")).toEqual(["--metrics"]);
});

test("a tool of Kafka's that has nothing to work on here says what does its job", async () => {
  const { code, error } = await blum("kafka-jmx.sh", "--object-name", "x");
  expect(code).toBe(1);
  expect(error).toContain("--metrics HOST:PORT");
});
