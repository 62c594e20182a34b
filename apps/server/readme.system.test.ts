// Runs the README's commands as they are written and compares their output with what the README shows. Ports and times differ between machines and
// are masked. Its programs run in testing/suites/examples/manual.system.test.ts.
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type RunningBroker, startBroker } from "./index.ts";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");
const readme = readFileSync(join(root, "README.md"), "utf8");
const folder = mkdtempSync(join(tmpdir(), "blumfeld-readme-"));
let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0 });
});
afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

function blocks(language: string): string[] {
  return [...readme.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, "gms"))].map(([, text]) => text!);
}

interface Step {
  readonly command: string;
  readonly output: string;
}

function stepsOf(block: string): Step[] {
  return block
    .split(/^\$ /m)
    .slice(1)
    .map((part) => {
      const end = part.indexOf("\n");
      return { command: part.slice(0, end), output: part.slice(end + 1) };
    });
}

function runShell(
  command: string,
  options: { readonly cwd: string; readonly env?: Record<string, string>; readonly stopAt?: string },
): Promise<string> {
  return new Promise((resolve, reject) => {
    const env = { ...process.env, ...options.env, NO_COLOR: "1", PATH: `${join(root, "bin")}:${process.env.PATH}` };
    const child = spawn("bash", ["-c", `{ ${command}\n} 2>&1`], { cwd: options.cwd, env });
    let output = "";
    child.stdout.on("data", (bytes) => {
      output += bytes;
      if (options.stopAt !== undefined && !child.killed && output.includes(options.stopAt)) child.kill("SIGTERM");
    });
    child.on("error", reject);
    child.on("close", () => resolve(output));
  });
}

/** Removes what may differ from the README: blanks at the end of lines, as in tables, and times. */
function plain(text: string): string {
  return text.replace(/ +$/gm, "").replace(/in \d+ ms/g, "in N ms");
}

describe.skipIf(!existsSync(join(root, "dist", "blum.mjs")))("commands", () => {
  const steps = blocks("console").flatMap(stepsOf);
  test("there are some", () => expect(steps.length).toBeGreaterThan(6));
  for (const { command, output } of steps) {
    test(command, async () => {
      const said = await runShell(command, { cwd: folder, env: { BLUM_BOOTSTRAP: broker.bootstrap } });
      expect(plain(said)).toBe(plain(output));
    });
  }

  test("npm start says that it is ready", async () => {
    const [ready = ""] = blocks("text");
    const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
      scripts: Record<string, string>;
    };
    // Runs the README's start command on a free port and stops it when it has printed its last line.
    const command = scripts.start!.replace("node bin/blum", `node ${join(root, "bin", "blum")}`);
    const said = await runShell(`exec ${command} --listen 0`, { cwd: folder, stopAt: "in a browser" });
    // The output has two addresses: that of the broker and that of the web console. The README shows them with these ports.
    const ports = ["9092", "8080"];
    expect(plain(said).replace(/127\.0\.0\.1:\d+/g, () => `127.0.0.1:${ports.shift()}`)).toBe(plain(ready));
  });
});
