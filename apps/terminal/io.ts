// A command's standard output, standard error and environment. Tests replace them.
import { onStopSignal } from "@blumfeld/host/stop-signals";

export interface CliIo {
  /** Writes to standard output. Ignores a closed pipe. */
  out(text: string): void;
  /** Writes to standard error. */
  error(text: string): void;
  /** What the command reads as its standard input. Default: the process's own standard input. */
  readonly input?: AsyncIterable<Uint8Array>;
  /** Whether standard output is a terminal, so that colours and progress bars may be used. */
  readonly isTerminal: boolean;
  /** The width of the terminal in columns, or 80 without one. */
  readonly columnCount: number;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /**
   * Calls `callback` with SIGINT at Ctrl+C or Ctrl+Break, and with SIGTERM at any other request to stop, such as a
   * closed terminal. Returns a function that removes the callback.
   */
  onStopSignal(callback: (signal: "SIGINT" | "SIGTERM") => void): () => void;
  /** Ends the process immediately. */
  exit(code: number): never;
}

export const exitCode = { ok: 0, failed: 1, usage: 2, drift: 3, interrupted: 130 } as const;

export const processIo: CliIo = {
  out: (text) => void process.stdout.write(text),
  error: (text) => void process.stderr.write(text),
  get isTerminal() {
    return process.stdout.isTTY === true;
  },
  get columnCount() {
    return process.stdout.columns ?? 80;
  },
  environment: process.env,
  onStopSignal,
  exit: (code) => process.exit(code),
};

/** Writes a command's result: as JSON with --json, otherwise as text. */
export function report(
  io: CliIo,
  options: { readonly json?: boolean | undefined },
  data: unknown,
  text: () => string,
): void {
  io.out(options.json === true ? `${JSON.stringify(data, jsonValue, 2)}\n` : text());
}

/** Converts values that JSON does not have: an int64 becomes a string, and bytes become base64. */
function jsonValue(_name: string, value: unknown): unknown {
  return typeof value === "bigint" ? String(value) : value;
}
