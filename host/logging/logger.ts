// Implementations of the Logger port: pino for a process (one JSON object per line, or short lines for a terminal), and a silent one for a broker inside a
// test. Pino is loaded for the first line or soon after the start, so that a node that logs nothing starts without it.
import { fstatSync, writeFile } from "node:fs";
import { type Logger, mebibyte, requireInstalled } from "@blumfeld/core/base";
import { isPageCacheBusy } from "../disk/dirty-pages.ts";
import { LogFile } from "./log-file.ts";
import { BrokerLoggers, type BrokerLogLevel } from "./loggers.ts";

export type LogLevel = "debug" | "info" | "warn" | "error" | "silent";

export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  child: () => silentLogger,
};

/** The level of Kafka's root logger for each value of the `level` option. With "silent" nothing is written, because no line has the level FATAL. */
const rootLevels: Readonly<Record<LogLevel, BrokerLogLevel>> = {
  debug: "DEBUG",
  info: "INFO",
  warn: "WARN",
  error: "ERROR",
  silent: "FATAL",
};
const levelRanks: Readonly<Record<BrokerLogLevel, number>> = {
  TRACE: 10,
  DEBUG: 20,
  INFO: 30,
  WARN: 40,
  ERROR: 50,
  FATAL: 60,
};

export interface ProcessLoggerOptions {
  /** The root logger's level at the start. */
  readonly level: LogLevel;
  /** True: writes short lines with colours for a terminal. False: writes JSON. */
  readonly isTerminal: boolean;
  /** Called with each complete line. Default: lines go to standard error. */
  readonly write?: (line: string) => void;
}

export interface ProcessLogger extends Logger {
  /** The level of each logger, which may change at any time. */
  readonly loggers: BrokerLoggers;
}

export function createProcessLogger(options: ProcessLoggerOptions): ProcessLogger {
  const loggers = new BrokerLoggers(rootLevels[options.level]);
  let made: PinoLike | null = null;
  const root = (): PinoLike => {
    made ??= createPino(options);
    return made;
  };
  // Loading reads dozens of files on the event loop. It must not wait for the warning that the disk has become slow.
  if (options.level !== "silent") setTimeout(root, loadDelayMs).unref();
  return { ...portOf(root, loggers, { logger: defaultName }), loggers };
}

const loadDelayMs = 2_000;

const defaultName = "kafka";

function createPino({ isTerminal, write }: ProcessLoggerOptions): PinoLike {
  const pino = loadPino();
  if (pino === null) {
    const writeLine = write ?? ((line: string) => void process.stderr.write(line));
    return withoutPino(isTerminal ? (line) => writeLine(shortLine(line)) : writeLine, {});
  }
  // Pino need not filter by level: the loggers' levels have already filtered the lines that arrive here.
  const base = { level: "debug", base: null, timestamp: pino.stdTimeFunctions.isoTime };
  const lines = write === undefined ? standardError(pino) : { write };
  return isTerminal ? pino(base, { write: (line: string) => void lines.write(shortLine(line)) }) : pino(base, lines);
}

/** How many bytes are kept for a retry when standard error does not accept them. What exceeds this is lost. */
const unwrittenBytesMax = mebibyte;

/** Shared by all loggers of the process, so that their lines keep their order. Null unless standard error is a file. */
let errorFile: LogFile | null = null;
const slowDirectories = new Set<string>();

/** Where lines for standard error go. Write errors are ignored: an operation must not fail because its log line cannot be written to a full disk. */
function standardError(pino: typeof import("pino").pino): { write(line: string): unknown } {
  if (errorFile !== null) return errorFile;
  const destination = pino.destination({ fd: 2, sync: true, maxLength: unwrittenBytesMax }).on("error", () => {});
  if (!fstatSync(2).isFile()) return destination;
  const file = new LogFile({
    monotonicMs: () => performance.now(),
    isDiskSlow: () => slowDirectories.size > 0,
    isCongested: isPageCacheBusy,
    write: (text) => void destination.write(text),
    writeAsync: (text, done) => writeFile(2, text, done),
  });
  process.once("exit", () => file.close());
  errorFile = file;
  return file;
}

/** Loads pino; null if its files are gone. A running node whose installation is replaced must still log and stop cleanly. */
function loadPino(): typeof import("pino").pino | null {
  try {
    return (requireInstalled("pino") as typeof import("pino")).pino;
  } catch {
    return null;
  }
}

/** Writes the same lines as pino, in plain JavaScript. */
export function withoutPino(writeLine: (line: string) => void, own: object): PinoLike {
  const lineOf = (level: number, { err, ...fields }: { readonly err?: unknown }, msg: string): string => {
    const time = new Date().toISOString();
    const { message, name: type, stack } = err instanceof Error ? err : new Error(String(err));
    const reported = err === undefined ? {} : { err: { type, message, stack } };
    return `${JSON.stringify({ level, time, ...own, ...fields, ...reported, msg })}\n`;
  };
  const method = (level: number) => (fields: object, message: string) => writeLine(lineOf(level, fields, message));
  return {
    debug: method(20),
    info: method(30),
    warn: method(40),
    error: method(50),
    child: (fields) => withoutPino(writeLine, { ...own, ...fields }),
  };
}

interface PinoLike {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
  child(fields: object): PinoLike;
}

type ChildFields = { readonly logger: string } & object;

function portOf(root: () => PinoLike, loggers: BrokerLoggers, own: ChildFields): Logger {
  let made: PinoLike | null = null;
  const write =
    (method: "debug" | "info" | "warn" | "error", rank: number) =>
    (fields: object, message: string): void => {
      if (rank < levelRanks[loggers.levelOf(own.logger)]) return;
      made ??= root().child(own);
      made[method](fields, message);
    };
  return {
    debug: write("debug", levelRanks.DEBUG),
    info: write("info", levelRanks.INFO),
    warn: write("warn", levelRanks.WARN),
    error: write("error", levelRanks.ERROR),
    onDirectoryPace(directory, isSlow) {
      if (isSlow) slowDirectories.add(directory);
      else slowDirectories.delete(directory);
    },
    child: (fields) => portOf(root, loggers, { ...own, ...fields }),
  };
}

const levelMarks: Readonly<Record<number, string>> = {
  20: "\x1b[2mdebug\x1b[22m",
  30: "\x1b[32minfo\x1b[39m ",
  40: "\x1b[33mwarn\x1b[39m ",
  50: "\x1b[31merror\x1b[39m",
};

/** Formats a line for a terminal: `12:31:07 warn  a sentence  key=value`. */
function shortLine(json: string): string {
  const {
    level,
    time,
    msg,
    err,
    logger: _logger,
    ...fields
  } = JSON.parse(json) as Record<string, unknown> & {
    level: number;
    time: string;
  };
  const rest = Object.entries(fields).map(
    ([name, value]) => `${name}=${typeof value === "string" ? value : JSON.stringify(value)}`,
  );
  const stack = (err as { stack?: string } | undefined)?.stack;
  const tail = rest.length === 0 ? "" : `  \x1b[2m${rest.join(" ")}\x1b[22m`;
  return `\x1b[2m${time.slice(11, 19)}\x1b[22m ${levelMarks[level] ?? String(level)} ${String(msg)}${tail}\n${stack === undefined ? "" : `${stack}\n`}`;
}
