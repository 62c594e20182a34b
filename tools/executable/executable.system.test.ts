// Runs the single-file executable without Node.js on the PATH and without node_modules.
import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { afterAll, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-single-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test("it starts, serves and reads every codec", { timeout: 600_000 }, async () => {
  const program = fileURLToPath(new URL("./main.ts", import.meta.url));
  const blum = join(folder, "blum");
  execFileSync(process.execPath, ["--import", "tsx", program, blum], { stdio: "pipe" });
  const options = { cwd: folder, env: { PATH: "/nowhere", HOME: folder, TMPDIR: folder }, encoding: "utf8" } as const;
  expect(execFileSync(blum, ["--version"], options)).toMatch(/^\d+\.\d+\.\d+\n$/);
  const licenses = readFileSync(`${blum}.LICENSES.txt`, "utf8");
  for (const name of ["Node.js", "commander", "fastify", "pino", "preact", "snappy", "@bufbuild/protobuf"])
    expect(licenses).toMatch(new RegExp(`^${name} \\d+\\.\\d+\\.\\d+ \\(`, "m"));
  expect(licenses).toContain(readFileSync(new URL("../../LICENSE", import.meta.url), "utf8"));

  const broker = spawn(
    blum,
    ["start", "--memory", "--listen", "127.0.0.1:0", "--json", "--set", "confluent.schema.registry.url=127.0.0.1:1"],
    options,
  );
  try {
    let bootstrap = "";
    for await (const line of createInterface({ input: broker.stdout })) {
      bootstrap = JSON.parse(line).bootstrap;
      break;
    }
    const run = (args: readonly string[], input = ""): string =>
      execFileSync(blum, [...args, "--bootstrap", bootstrap], { ...options, input });
    for (const codec of ["none", "gzip", "snappy", "lz4", "zstd"]) {
      run(["topic", "create", codec]);
      run(["produce", codec, "--compression", codec], `${codec} ${"a".repeat(1000)}\n`);
      expect(run(["consume", codec, "--from", "beginning", "--count", "1"])).toBe(`${codec} ${"a".repeat(1000)}\n`);
    }
    // Records are checked by their schemas in a thread, whose program must be inside the executable too. This test needs no schema registry: if a record has no
    // schema id, the thread refuses it without asking the registry.
    run(["topic", "create", "checked", "--set", "blumfeld.schema.validation=value"]);
    expect(() => run(["produce", "checked", "--compression", "zstd"], "text\n")).toThrow(/no schema id/);
  } finally {
    const ended = new Promise((resolve) => broker.once("exit", resolve));
    broker.kill("SIGTERM");
    expect(await ended).toBe(0);
  }
});
