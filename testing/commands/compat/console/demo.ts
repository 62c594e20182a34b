// Runs `blum start --demo` as a user does, on free ports.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { stripVTControlCharacters } from "node:util";

const blum = fileURLToPath(new URL("../../../../bin/blum", import.meta.url));

/** `link`: the address that the command prints for the demo. */
export async function startDemo(...more: string[]): Promise<{ readonly link: string } & AsyncDisposable> {
  const args = [blum, "start", "--demo", "--listen", "0", ...more];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "ignore"] });
  const exited = once(child, "exit");
  for await (const line of createInterface(child.stdout)) {
    const [, link] = /^The demo runs: (\S+)$/.exec(stripVTControlCharacters(line)) ?? [];
    if (link === undefined) continue;
    child.stdout.resume();
    return {
      link,
      async [Symbol.asyncDispose]() {
        child.kill();
        await exited;
      },
    };
  }
  throw new Error("the demo has ended before it printed its address");
}
