// The broker's loggers and their levels, which can be changed at run time (KIP-412). Only keeps the levels: the code that writes the process's log asks here
// whether a line's level is enabled.

import type { Logger } from "@blumfeld/core/base";

/** Kafka's names of the log levels, from the most detailed to the least. */
export const logLevels = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"] as const;
export type BrokerLogLevel = (typeof logLevels)[number];
/** The root logger's level applies to all loggers that have no level of their own. */
export const rootLogger = "root";

/** The names of Kafka's loggers that operators use most. The corresponding parts of this broker log under the same names. */
const loggerNames = [
  rootLogger,
  "kafka",
  "kafka.controller",
  "kafka.log.LogCleaner",
  "kafka.network.RequestChannel$",
  "kafka.request.logger",
  "kafka.server.KafkaApis",
  "org.apache.kafka",
  "state.change.logger",
] as const;
export type LoggerName = (typeof loggerNames)[number];

/** Returns a logger whose lines are filtered by the level of `name`. */
export function named(logger: Logger, name: LoggerName): Logger {
  return logger.child({ logger: name });
}

export class BrokerLoggers {
  private readonly own = new Map<string, BrokerLogLevel>();

  constructor(rootLevel: BrokerLogLevel = "INFO") {
    this.own.set(rootLogger, rootLevel);
  }

  /** Every known logger with its effective level. */
  levels(): ReadonlyMap<string, BrokerLogLevel> {
    return new Map(loggerNames.map((name) => [name, this.levelOf(name)]));
  }

  /** Sets a logger's own level. Null removes it; the root logger always keeps one. */
  setLevel(name: string, level: BrokerLogLevel | null): void {
    if (level !== null) this.own.set(name, level);
    else if (name !== rootLogger) this.own.delete(name);
  }

  /** The logger's own level, or that of its closest parent (`a.b` for `a.b.c`), up to the root logger. */
  levelOf(name: string): BrokerLogLevel {
    let at = name;
    for (;;) {
      const level = this.own.get(at);
      if (level !== undefined) return level;
      const end = at.lastIndexOf(".");
      at = end < 0 ? rootLogger : at.slice(0, end);
    }
  }
}
