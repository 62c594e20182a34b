// Receives the requests to stop this process, in whatever form its system delivers them.
import { closeSync, fstatSync, readSync, statSync } from "node:fs";
import { isatty } from "node:tty";
import { processRulesOf } from "../system/process-rules.ts";

/** Where processes cannot send signals, a parent writes this line to its child's standard input instead of SIGTERM. */
export const stopLine = "stop";

/**
 * Calls `callback` with SIGINT when the user presses a key, and with SIGTERM at every other request to stop. Returns a
 * function that removes the callback.
 */
export function onStopSignal(callback: (signal: "SIGINT" | "SIGTERM") => void, rules = processRulesOf()): () => void {
  const removers = rules.stopSignals.map((signal) => {
    const listener = (): void => {
      if (!isIgnored(signal)) callback(rules.keySignals.includes(signal) ? "SIGINT" : "SIGTERM");
    };
    process.on(signal, listener);
    return () => process.off(signal, listener);
  });
  return () => {
    for (const remove of removers) remove();
  };
}

/** Acts as if this process had received SIGTERM. So it ends at once if nothing listens for that. */
export function raiseStopSignal(): void {
  if (!process.emit("SIGTERM", "SIGTERM")) process.kill(process.pid, "SIGTERM");
}

/** Lets this process outlive its terminal: for good under `nohup`, and otherwise until it has stopped. */
export function prepareForHangup(): void {
  if (isIgnored("SIGHUP")) process.on("SIGHUP", () => {});
  // At its exit, Node.js 20 restores the modes of the terminals that it has open, and aborts if one has hung up.
  const terminals = [0, 1, 2].filter(isatty);
  process.once("exit", () => {
    for (const descriptor of terminals) if (!isatty(descriptor)) closeSync(descriptor);
  });
}

/**
 * Whether this is the signal that `nohup` has told the process to ignore. Node.js undoes that order before any script
 * runs, so only two traces are left: bash and zsh put the program that they start into the variable `_`, and GNU's
 * nohup replaces a terminal on standard input with a /dev/null that cannot be read.
 */
export function isIgnored(signal: NodeJS.Signals): boolean {
  return signal === "SIGHUP" && (/(^|\/)nohup$/.test(process.env._ ?? "") || isInputUnreadable());
}

function isInputUnreadable(): boolean {
  if (!processRulesOf().canSendSignals) return false;
  try {
    const input = fstatSync(0);
    if (input.isCharacterDevice() && input.rdev === statSync("/dev/null").rdev) readSync(0, Buffer.alloc(1));
    return false;
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    return code === "EBADF" && syscall === "read";
  }
}
