// Runs `blum start` as a process: it must stop when it is told to, even while it is still starting.
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, expect, test } from "vitest";

const root = join(fileURLToPath(import.meta.url), "..", "..", "..", "..");
const isBuilt = existsSync(join(root, "dist", "blum.mjs"));

let child: ChildProcess | null = null;
afterEach(() => child?.kill("SIGKILL"));

test.skipIf(!isBuilt)("a stopped node ends, whatever stays open", { timeout: 60_000 }, async () => {
  const staysOpen = "data:text/javascript,setInterval(()=>{},1000)";
  const args = ["--import", staysOpen, join(root, "bin", "blum"), "start", "--memory", "--listen", "127.0.0.1:0"];
  const started = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  child = started;
  const ended = new Promise((resolve) => started.once("exit", (code, signal) => resolve({ code, signal })));
  started.stdout.once("data", () => started.kill("SIGTERM"));
  expect(await ended).toEqual({ code: 0, signal: null });
});

test("a node that waits for other controllers ends when it is told to", { timeout: 60_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-start-"));
  // The quorum has three voters. The node waits for the other two, which never run: nothing listens on port 1.
  const properties = [
    "process.roles=broker,controller",
    "node.id=1",
    "controller.quorum.voters=1@127.0.0.1:1,2@127.0.0.1:1,3@127.0.0.1:1",
    "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
    "controller.listener.names=CONTROLLER",
    `log.dirs=${folder}/data`,
  ];
  writeFileSync(join(folder, "server.properties"), properties.join("\n"));
  const program = `const { main } = await import(${JSON.stringify(join(root, "apps", "cli", "main.ts"))}); await main();`;
  const args = ["--import", "tsx", "--input-type=module", "--eval", program, "blum", "start"];
  const started = spawn(process.execPath, [...args, "--config", join(folder, "server.properties")], { cwd: root });
  child = started;
  let reported = "";
  started.stderr.on("data", (text) => {
    reported += text;
  });
  const ended = new Promise((resolve) => started.once("exit", (code, signal) => resolve({ code, signal })));
  // Once this directory exists, the node has locked its data directory and only waits for the other controllers.
  await expect.poll(() => existsSync(join(folder, "data", "__cluster_metadata-0")), { timeout: 40_000 }).toBe(true);
  started.kill("SIGTERM");
  expect(await ended, reported).toEqual({ code: 0, signal: null });
  rmSync(folder, { recursive: true, force: true });
});
