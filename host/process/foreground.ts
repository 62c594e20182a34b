// Runs another program in place of this one: it uses this process's input, output and terminal, and gets the signals that this process receives. Its end is
// reported as an exit code, as a shell does.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, statSync } from "node:fs";
import { constants } from "node:os";
import { isatty } from "node:tty";
import { environmentWith, processRulesOf } from "../system/process-rules.ts";
import { launchOf } from "../system/program-rules.ts";
import { isIgnored } from "./stop-signals.ts";

export interface ForegroundOptions {
  readonly command: string;
  readonly args: readonly string[];
  /** Variables added to this process's environment. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** If a signal ended the program, the exit code is this number plus the signal's number, as in shells. */
const signalCodeBase = 128;

/**
 * Resolves with the exit code. Rejects with the system's error code if the command cannot be started, or with
 * `ArgumentsRefused`.
 */
export async function runInForeground({ args, command, environment }: ForegroundOptions): Promise<number> {
  const { canSendSignals, commandSignals, keySignals } = processRulesOf();
  const launch = launchOf(command, args, {
    platform: process.platform,
    environment: environmentWith(process.env, environment),
    workingDirectory: process.cwd(),
    isFile: (path) => existsSync(path) && statSync(path).isFile(),
  });
  let child: ChildProcess | undefined;
  const passOn = (signal: NodeJS.Signals): void => {
    // What comes from the terminal has reached the command too. On Windows, every signal comes from there.
    const isFromTerminal = !canSendSignals || (isatty(0) && keySignals.includes(signal));
    if (!isFromTerminal && !isIgnored(signal)) child?.kill(signal);
  };
  // Listen before starting the command: a signal in between would end this process and leave the command running.
  for (const signal of commandSignals) process.on(signal, passOn);
  try {
    child = spawn(launch.file, launch.args, { ...launch.options, stdio: "inherit" });
    const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals];
    return code ?? signalCodeBase + constants.signals[signal];
  } finally {
    for (const signal of commandSignals) process.off(signal, passOn);
  }
}
