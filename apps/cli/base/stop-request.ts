// Detects when a long-running process should stop: at a signal, or when the process that started it is gone.
import { createInterface } from "node:readline";
import { raiseStopSignal, stopLine } from "@blumfeld/host/stop-signals";
import type { CliIo } from "@blumfeld/terminal/io";
import { supervisedVariable } from "./supervised.ts";

/** How long after the terminal's signal its copy from npm may arrive. */
const echoMsMax = 1_000;

/**
 * Calls `callback` at each request to stop, with the number of requests so far. The second one, such as a second Ctrl+C, means that the process should stop at
 * once.
 */
export function onStopRequest(io: CliIo, callback: (count: number) => void): void {
  let count = 0;
  let firstMs = 0;
  const onStop = (signal: "SIGINT" | "SIGTERM"): void => {
    // Process supervisors may send SIGTERM several times. Such a repeated SIGTERM does not mean "stop at once", as a second Ctrl+C does, so ignore it.
    if (count > 0 && signal === "SIGTERM") return;
    // Under `npm start` or `npx`, one Ctrl+C can arrive twice: from the terminal, and passed on by npm.
    if (count > 0 && io.environment.npm_execpath !== undefined && performance.now() - firstMs < echoMsMax) return;
    if (count === 0) firstMs = performance.now();
    count += 1;
    callback(count);
  };
  io.onStopSignal(onStop);
  onParentGone(io, () => onStop("SIGTERM"));
}

/**
 * Calls `callback` when the `blum start` that has started this process is gone. Never calls it in a process that
 * anything else has started. From now on, the parent's `stopLine` acts as SIGTERM.
 */
export function onParentGone(io: CliIo, callback: () => void): void {
  if (io.environment[supervisedVariable] !== "1") return;
  process.stdin.on("end", callback);
  createInterface({ input: process.stdin }).on("line", (line) => {
    if (line === stopLine) raiseStopSignal();
  });
  // Standard input is a pipe from the process that started this one. When it ends, that process is gone. `unref` makes sure that the open pipe does not keep
  // this process running after everything else has stopped.
  (process.stdin as { unref?: () => void }).unref?.();
}

/** How long a node may take to stop once its supervisor is gone. */
export const orphanMsMax = 8_000;
