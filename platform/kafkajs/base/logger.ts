// kafkajs's logger, which writes through the program's logCreator. The log of Blumfeld's client goes through it too.
import type { Logger as ClientLogger } from "@blumfeld/core/base";
import type { LogEntry, Logger, logCreator } from "../types/logger.ts";
import { logLevel } from "./constants.ts";

const labels = { error: "ERROR", warn: "WARN", info: "INFO", debug: "DEBUG" } as const;

/** Writes one JSON line per entry to the console method of its level. */
const consoleLogCreator: logCreator = () => (entry: LogEntry) => {
  const { label, level, log, namespace } = entry;
  const message = namespace === "" ? log.message : `[${namespace}] ${log.message}`;
  const line = JSON.stringify({ level: label, ...log, message });
  if (level === logLevel.ERROR) console.error(line);
  else if (level === logLevel.WARN) console.warn(line);
  else if (level === logLevel.INFO) console.info(line);
  else console.log(line);
};

/** Returns the log level: that of the environment variable KAFKAJS_LOG_LEVEL if it is set, otherwise the program's. */
function levelOf(given: logLevel): logLevel {
  const named = (process.env.KAFKAJS_LOG_LEVEL ?? "").toUpperCase();
  return named in logLevel ? logLevel[named as keyof typeof logLevel] : given;
}

export function createLogger(level: logLevel = logLevel.INFO, creator?: logCreator | null): Logger {
  const shared = { level: levelOf(level) };
  const write = (creator ?? consoleLogCreator)(shared.level);
  const named = (namespace: string, own: logLevel | null): Logger => {
    const at = (name: keyof typeof labels) => {
      const label = labels[name];
      const entryLevel = logLevel[label];
      return (message: string, extra: object = {}): void => {
        if (entryLevel > (own ?? shared.level)) return;
        const log = { timestamp: new Date().toISOString(), logger: "kafkajs", message, ...extra };
        // A log that fails must not stop the work that it reports, and there is nowhere left to report its failure.
        new Promise((resolve) => resolve(write({ namespace, level: entryLevel, label, log }))).catch(() => {});
      };
    };
    return {
      info: at("info"),
      error: at("error"),
      warn: at("warn"),
      debug: at("debug"),
      namespace: (name, ownLevel) => named(name, ownLevel === undefined ? null : levelOf(ownLevel)),
      setLogLevel: (next) => {
        shared.level = next;
      },
    };
  };
  return named("", null);
}

/** Writes the log of Blumfeld's client through kafkajs's logger. */
export function clientLogger(logger: Logger): ClientLogger {
  const over = (bound: object): ClientLogger => ({
    debug: (fields, message) => logger.debug(message, { ...bound, ...fields }),
    info: (fields, message) => logger.info(message, { ...bound, ...fields }),
    warn: (fields, message) => logger.warn(message, { ...bound, ...fields }),
    error: (fields, message) => logger.error(message, { ...bound, ...fields }),
    child: (fields) => over({ ...bound, ...fields }),
  });
  return over({});
}
