// Runs another program in place of this one: it uses this process's input, output and terminal, and gets the signals that this process receives. Its end is
// reported as an exit code, as a shell does.
import { spawn } from "node:child_process";
import { constants } from "node:os";

export interface ForegroundOptions {
  readonly command: string;
  readonly args: readonly string[];
  /** Variables added to this process's environment. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

const passedOn = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR2"] as const;
/**
 * When the user presses Ctrl+C or Ctrl+\, the terminal itself sends these signals to every process in the foreground. So this process does not pass them on.
 */
const fromTerminal: readonly string[] = ["SIGINT", "SIGQUIT"];
/** If a signal ended the program, the exit code is this number plus the signal's number, as in shells. */
const signalCodeBase = 128;

/** Resolves with the exit code. Rejects with the system's error code if the command cannot be started. */
export function runInForeground({ args, command, environment }: ForegroundOptions): Promise<number> {
  return new Promise((resolve, reject) => {
    const passOn = (signal: NodeJS.Signals): void => {
      if (!(process.stdin.isTTY && fromTerminal.includes(signal))) child.kill(signal);
    };
    // Listen before starting the command: a signal in between would end this process and leave the command running.
    for (const signal of passedOn) process.on(signal, passOn);
    const child = spawn(command, args, { stdio: "inherit", env: { ...process.env, ...environment } });
    const forget = (): void => {
      for (const signal of passedOn) process.off(signal, passOn);
    };
    child.on("error", (error) => {
      forget();
      reject(error);
    });
    child.on("exit", (code, signal) => {
      forget();
      resolve(code ?? signalCodeBase + constants.signals[signal!]);
    });
  });
}
