// Runs `blum`, or another server that prints a line when it is ready, as a child process. Unlike the runner of the
// compatibility tests, it adds no signal handlers to this process and works on Windows.
import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { stripVTControlCharacters } from "node:util";

export const blumPath = fileURLToPath(new URL("../../bin/blum", import.meta.url));

export interface ProcessOptions extends Pick<SpawnOptions, "cwd" | "detached" | "env"> {
  /** Whether standard error goes to that of this process instead of `errors`. */
  readonly showsErrors?: boolean;
  /** Gets each line before anybody who waits for it. */
  readonly onLine?: (line: string, stream: "stdout" | "stderr") => void;
}

export class StartedProcess implements AsyncDisposable {
  /** The lines of standard output so far, without colours. */
  readonly lines: string[] = [];
  /** The lines of standard error so far. */
  readonly errors: string[] = [];
  /** Resolves with the exit code as soon as the process has ended, even if its children still run. */
  readonly exited: Promise<number | null>;
  /** Resolves with the exit code when all output has been read too. */
  readonly closed: Promise<number | null>;
  readonly #child: ChildProcess;
  readonly #waiters = new Set<(line: string, index: number) => void>();

  constructor(command: string, args: readonly string[], { onLine, showsErrors, ...options }: ProcessOptions = {}) {
    const child = spawn(command, args, { ...options, stdio: ["pipe", "pipe", showsErrors ? "inherit" : "pipe"] });
    this.#child = child;
    this.exited = new Promise((resolve) => child.once("exit", resolve));
    this.closed = new Promise((resolve) => child.once("close", resolve));
    createInterface({ input: child.stdout! }).on("line", (coloured) => {
      const line = stripVTControlCharacters(coloured);
      this.lines.push(line);
      onLine?.(line, "stdout");
      for (const waiter of this.#waiters) waiter(line, this.lines.length - 1);
    });
    if (child.stderr === null) return;
    createInterface({ input: child.stderr }).on("line", (line) => {
      this.errors.push(line);
      onLine?.(line, "stderr");
    });
  }

  get pid(): number {
    return this.#child.pid!;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Resolves with the first wanted line of standard output, past or future. Rejects if the process ends without one. */
  async line(isWanted: (line: string, index: number) => boolean = () => true): Promise<string> {
    const past = this.lines.find(isWanted);
    if (past !== undefined) return past;
    return new Promise((resolve, reject) => {
      const waiter = (line: string, index: number): void => {
        if (!isWanted(line, index)) return;
        this.#waiters.delete(waiter);
        resolve(line);
      };
      this.#waiters.add(waiter);
      void this.closed.then((code) =>
        reject(new Error([`the process has ended with ${code}:`, ...this.lines, ...this.errors].join("\n"))),
      );
    });
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** Sends the signal, and resolves like `closed`. */
  end(signal: NodeJS.Signals = "SIGTERM"): Promise<number | null> {
    this.signal(signal);
    return this.closed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end();
  }
}

/** Starts the built `blum` with these arguments. */
export function spawnBlum(args: readonly string[], options?: ProcessOptions): StartedProcess {
  return new StartedProcess(process.execPath, [blumPath, ...args], options);
}
