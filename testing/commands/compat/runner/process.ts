// Runs the child processes of the compatibility tests. Each leads a process group of its own, so that a deadline or an interrupted run ends it together with
// everything that it started. Never ends a process that it did not start.
import { type ChildProcess, spawn } from "node:child_process";
import { appendFileSync, closeSync, openSync } from "node:fs";
import { createServer, type Server } from "node:net";

const running = new Set<ChildProcess>();

/** If a program prints more than this, only the end of its output is kept, because the end tells why the program failed. */
export const outputBytesMax = 16 * 1024 * 1024;

function signalGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined) return;
  try {
    process.kill(-child.pid, signal);
  } catch {
    // Ignore this error: the process group has already ended.
  }
}

function endAll(): void {
  for (const child of running) signalGroup(child, "SIGKILL");
}
process.once("exit", endAll);
for (const [signal, code] of [
  ["SIGINT", 130],
  ["SIGTERM", 143],
] as const) {
  process.once(signal, () => process.exit(code));
}

/** Returns a listener for a stream's text that passes each complete line to `onLine`. */
function byLines(onLine: (line: string) => void): (text: string) => void {
  let rest = "";
  return (text) => {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) onLine(line);
  };
}

export type CommandOptions = {
  cwd?: string;
  env?: NodeJS.ProcessEnv;
  deadlineMs?: number;
  /** If this is given, the program gets SIGTERM at its deadline, and so long to end its servers before it is killed. */
  graceMs?: number;
  /** Called with each complete line of standard output and standard error. */
  onLine?: (line: string) => void;
};

export type CommandResult = { code: number; output: string; seconds: number; timedOut: boolean };

/** Runs a program to its end and collects standard output and standard error together. The exit code of a missing program is 127. */
export function run(command: string, args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
  const startedMs = performance.now();
  return new Promise((resolve) => {
    const child = spawn(command, args, {
      cwd: options.cwd,
      env: { ...process.env, ...options.env },
      stdio: ["ignore", "pipe", "pipe"],
      detached: true,
    });
    running.add(child);
    let output = "";
    let timedOut = false;
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text: string) => {
        output += text;
        if (output.length > outputBytesMax) output = output.slice(-outputBytesMax / 2);
      });
      if (options.onLine !== undefined) stream.on("data", byLines(options.onLine));
    }
    let timer = setTimeout(() => {
      timedOut = true;
      if (options.graceMs === undefined) return signalGroup(child, "SIGKILL");
      signalGroup(child, "SIGTERM");
      timer = setTimeout(() => {
        signalGroup(child, "SIGKILL");
        // A server in another process group may still hold the pipes.
        for (const stream of [child.stdout, child.stderr]) stream.destroy();
      }, options.graceMs);
    }, options.deadlineMs ?? 600_000);
    const finish = (code: number): void => {
      clearTimeout(timer);
      signalGroup(child, "SIGKILL");
      running.delete(child);
      resolve({ code, output, seconds: (performance.now() - startedMs) / 1000, timedOut });
    };
    child.once("error", (error: NodeJS.ErrnoException) => {
      output += `${command}: ${error.message}\n`;
      finish(error.code === "ENOENT" ? 127 : 126);
    });
    child.once("close", (code) => finish(timedOut ? code || 1 : (code ?? 1)));
  });
}

/** Like `run`, but throws with the end of the output unless the exit code is 0. */
export async function mustRun(command: string, args: readonly string[], options: CommandOptions = {}): Promise<string> {
  const result = await run(command, args, options);
  if (result.code === 0) return result.output;
  const why = result.timedOut ? "reached its deadline" : `exit code ${result.code}`;
  throw new Error(`${command} ${args.join(" ")}: ${why}\n${result.output.slice(-3000)}`);
}

export type Service = {
  readonly pid: number;
  /** The exit code once the process has ended, otherwise undefined. */
  exitCode(): number | undefined;
  /** Sends SIGTERM, and SIGKILL to the whole process group if the process still runs after `graceMs`. Resolves with how it ended. */
  stop(graceMs?: number): Promise<{ code: number; killed: boolean }>;
  kill(): Promise<void>;
} & Pick<Program, "ended" | "signal">;

export type ServiceOptions = Pick<CommandOptions, "cwd" | "env" | "onLine"> & { logFile: string };

/** Starts a long-running program that writes its output to a file. */
export function startService(command: string, args: readonly string[], options: ServiceOptions): Service {
  const { logFile, onLine } = options;
  const log = openSync(logFile, "a");
  const child = spawn(command, args, {
    cwd: options.cwd,
    env: { ...process.env, ...options.env },
    stdio: onLine === undefined ? ["ignore", log, log] : ["ignore", "pipe", "pipe"],
    detached: true,
  });
  closeSync(log);
  if (onLine !== undefined)
    for (const stream of [child.stdout!, child.stderr!]) {
      stream.setEncoding("utf8").on("data", (text: string) => appendFileSync(logFile, text));
      stream.on("data", byLines(onLine));
    }
  running.add(child);
  let code: number | undefined;
  const ended = new Promise<number>((resolve) => {
    const finish = (value: number): void => {
      code = value;
      running.delete(child);
      resolve(value);
    };
    child.once("error", () => finish(127));
    child.once("close", (value) => finish(value ?? 137));
  });
  return {
    pid: child.pid ?? -1,
    exitCode: () => code,
    ended,
    signal: (signal) => void child.kill(signal),
    async stop(graceMs = 40_000) {
      if (child.pid !== undefined && code === undefined) child.kill("SIGTERM");
      let killed = false;
      const timer = setTimeout(() => {
        killed = true;
        signalGroup(child, "SIGKILL");
      }, graceMs);
      const value = await ended;
      clearTimeout(timer);
      signalGroup(child, "SIGKILL");
      return { code: value, killed };
    },
    async kill() {
      signalGroup(child, "SIGKILL");
      await ended;
    },
  };
}

export type Program = {
  readonly pid: number;
  /** The exit code once the process has ended, otherwise undefined. It is 128 or more if a signal ended the process. */
  exitCode(): number | undefined;
  /** Resolves with the exit code. */
  readonly ended: Promise<number>;
  /** Writes a line to the program's standard input. */
  write(line: string): void;
  /** Sends a signal to the program itself, not to its group: SIGKILL, SIGSTOP, SIGCONT or SIGTERM. */
  signal(signal: NodeJS.Signals): void;
  /** The end of what the program printed to standard error. */
  errors(): string;
};

const errorsBytesMax = 16 * 1024;

/** Starts a program that communicates by lines: `onLine` gets each complete line of its standard output. */
export function startProgram(
  command: string,
  args: readonly string[],
  options: { cwd?: string | undefined; env?: NodeJS.ProcessEnv | undefined; onLine: (line: string) => void },
): Program {
  const env = { ...process.env, ...options.env };
  const child = spawn(command, args, { cwd: options.cwd, env, stdio: ["pipe", "pipe", "pipe"], detached: true });
  running.add(child);
  let errors = "";
  let code: number | undefined;
  child.stdout.setEncoding("utf8").on("data", byLines(options.onLine));
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    errors = (errors + text).slice(-errorsBytesMax);
  });
  // Ignore errors when writing to a program that has ended; `ended` reports that.
  child.stdin.on("error", () => {});
  const ended = new Promise<number>((resolve) => {
    const finish = (value: number): void => {
      code = value;
      signalGroup(child, "SIGKILL");
      running.delete(child);
      resolve(value);
    };
    child.once("error", () => finish(127));
    child.once("exit", (value, signal) => finish(value ?? (signal === "SIGTERM" ? 143 : 137)));
  });
  return {
    pid: child.pid ?? -1,
    exitCode: () => code,
    ended,
    write: (line) => void child.stdin.write(`${line}\n`),
    signal: (signal) => void child.kill(signal),
    errors: () => errors,
  };
}

// The ports to choose from. All are below the range that Linux uses for outgoing connections, so that a free port stays
// free until the server binds it.
const portMin = 20_000;
const blockCount = 500;
const blockSize = 20;
/** The ports of this process's newest block that it has not returned yet. */
const unused: number[] = [];
/** The range from which `portRange` takes its ports. `freePort` returns none of them. */
const rangePortMin = 10_000;
const rangePortMax = 19_999;
let rangePortNext = rangePortMin;

/** Returns a server that listens on the port, or null if the port is taken. */
function listenOn(port: number): Promise<Server | null> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", () => resolve(null));
    server.listen(port, "127.0.0.1", () => resolve(server));
  });
}

/** Reserves a block of ports by listening on its first port until this process ends. Returns the other ports. */
async function reserveBlock(): Promise<number[]> {
  for (let tries = 0; tries < blockCount; tries++) {
    const first = portMin + ((process.pid + tries) % blockCount) * blockSize;
    const lock = await listenOn(first);
    if (lock === null) continue;
    lock.unref();
    return Array.from({ length: blockSize - 1 }, (_, at) => first + 1 + at);
  }
  throw new Error(`no free port on 127.0.0.1 between ${portMin} and ${portMin + blockCount * blockSize}`);
}

/** A free TCP port on 127.0.0.1. No other call returns it while this process lives, in any process. */
export async function freePort(): Promise<number> {
  for (;;) {
    if (unused.length === 0) unused.push(...(await reserveBlock()));
    const port = unused.shift()!;
    const server = await listenOn(port);
    if (server !== null) return new Promise((resolve) => server.close(() => resolve(port)));
  }
}

/** Searches run one at a time. Two at once would take turns, and neither would get consecutive ports. */
let lastSearch: Promise<unknown> = Promise.resolve();

/** The first of `count` free ports in a row. */
export function freePorts(count: number): Promise<number> {
  const search = lastSearch.then(() => searchPorts(count));
  lastSearch = Promise.allSettled([search]);
  return search;
}

async function searchPorts(count: number): Promise<number> {
  let first = await freePort();
  let last = first;
  while (last - first + 1 < count) {
    const port = await freePort();
    if (port !== last + 1) first = port;
    last = port;
  }
  return first;
}

/**
 * Returns a range of ports, as `first-last`, for a program that itself looks for free ports. Each program gets a range of its own, because two programs that
 * look at the same time would find the same port.
 */
export function portRange(count = 400): string {
  if (rangePortNext + count - 1 > rangePortMax) rangePortNext = rangePortMin;
  const first = rangePortNext;
  rangePortNext += count;
  return `${first}-${first + count - 1}`;
}
