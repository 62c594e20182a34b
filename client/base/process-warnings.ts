// Where the mistakes of a program appear if it has given its client no logger. Other log lines are dropped then, but a
// handler that never returns or a callback that throws must not pass in silence.
import type { Logger } from "@blumfeld/core/base";

/** Returns a logger that turns warnings and errors into Node's process warnings, each message only once. */
export function processWarnings(): Logger {
  const emitted = new Set<string>();
  const emit = (fields: object, message: string): void => {
    if (emitted.has(message)) return;
    emitted.add(message);
    const detail = Object.keys(fields).length === 0 ? undefined : JSON.stringify(fields);
    process.emitWarning(message, { type: "KafkaClientWarning", detail });
  };
  const logger: Logger = { debug: () => {}, info: () => {}, warn: emit, error: emit, child: () => logger };
  return logger;
}
