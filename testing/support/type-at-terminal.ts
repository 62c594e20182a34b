// Runs the built command line at a terminal, which util-linux's `script` simulates.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { blumPath } from "./started-process.ts";

export const hasTerminal =
  existsSync(new URL("../../dist/blum.mjs", import.meta.url)) &&
  process.platform === "linux" &&
  spawnSync("script", ["--version"]).error === undefined;

/** Runs `blum` with these words, and types `keys` when the screen shows `question`. */
export async function typeAtTerminal(
  words: string,
  question: string,
  keys: string,
): Promise<{ readonly code: number; readonly screen: string }> {
  const command = `${process.execPath} ${blumPath} ${words}`;
  const terminal = spawn("script", ["--quiet", "--return", "--command", command, "/dev/null"]);
  let screen = "";
  terminal.stdout.on("data", (chunk) => {
    const wasAsked = screen.includes(question);
    screen += chunk;
    if (!wasAsked && screen.includes(question)) terminal.stdin.write(keys);
  });
  const [code] = await once(terminal, "close");
  return { code, screen };
}
