// Runs another program: reports each line of its output and how it ended, and can send it a signal. The program gets its own process group, so that Ctrl+C
// reaches only this process. The program's standard input stays open until this process ends, which tells the program that its parent is gone.
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { environmentWith, type ProcessRules, processRulesOf } from "../system/process-rules.ts";
import { stopLine } from "./stop-signals.ts";

export interface ChildOptions {
  readonly command: string;
  readonly args: readonly string[];
  /** Environment variables for the program, in addition to those of this process. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Whether the program, which must be Node.js, gets an IPC channel. Sockets can be sent through it. */
  readonly hasChannel?: boolean;
  readonly onOutput: (line: string) => void;
  readonly onError: (line: string) => void;
  /** Called once, with the exit code or the signal that ended the program. Code -1: the program could not be started. */
  readonly onExit: (code: number, signal: string | null) => void;
}

export class Child {
  private readonly process: ChildProcess;
  private readonly rules: ProcessRules;
  private hasEnded = false;

  constructor(options: ChildOptions, rules = processRulesOf()) {
    this.rules = rules;
    const { args, command, environment = {} } = options;
    this.process = spawn(command, args, {
      detached: true,
      stdio: ["pipe", "pipe", "pipe", ...(options.hasChannel === true ? ["ipc" as const] : [])],
      env: environmentWith(process.env, environment, rules),
      windowsHide: true,
    });
    createInterface({ input: this.process.stdout! }).on("line", options.onOutput);
    createInterface({ input: this.process.stderr! }).on("line", options.onError);
    // Writing to the program's input fails if the program has already ended; that is no error here.
    this.process.stdin!.on("error", () => {});
    const end = (code: number, signal: string | null): void => {
      if (this.hasEnded) return;
      this.hasEnded = true;
      options.onExit(code, signal);
    };
    this.process.on("error", (error) => {
      options.onError(error.message);
      end(-1, null);
    });
    this.process.on("exit", (code, signal) => end(code ?? -1, signal));
  }

  /** Needs the option `hasChannel`. */
  get channel(): Pick<ChildProcess, "off" | "on" | "send"> {
    return this.process;
  }

  get pid(): number | undefined {
    return this.process.pid;
  }

  /** Writes a line to the program's standard input. */
  send(line: string): void {
    this.process.stdin!.write(`${line}\n`);
  }

  /** Asks the program to stop cleanly. It must listen both for SIGTERM and for `stopLine`. */
  terminate(): void {
    if (this.rules.canSendSignals) this.process.kill("SIGTERM");
    else this.send(stopLine);
  }

  kill(): void {
    this.process.kill("SIGKILL");
  }
}

interface SingleExecutable {
  isSea(): boolean;
}

/**
 * The command that starts this program again: Node.js with the program's file, or the executable itself if it contains both (Node.js's single executable
 * applications).
 */
export function ownCommand(): { readonly command: string; readonly args: readonly string[] } {
  const builtIn = process as { getBuiltinModule?: (name: string) => SingleExecutable | undefined };
  const isOne = builtIn.getBuiltinModule?.("node:sea")?.isSea() === true;
  return { command: process.execPath, args: isOne ? [] : [process.argv[1] ?? ""] };
}
