// What an application tells although the program has given it no logger: warnings that somebody has to act on, and the
// error that has stopped it.
import { inspect } from "node:util";
import type { Logger } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";

/** The field that marks a warning as one that is printed even without a logger. */
export const alert = { isAlert: true } as const;

/** How many different warnings are remembered, so that several threads do not print the same one. */
const rememberedMax = 100;

/** The logger of an application that was given none. Prints each alert once, to standard error. */
export function alertLogger(applicationId: string): Logger {
  const printed = new Set<string>();
  const logger: Logger = {
    ...silentLogger,
    warn(fields, message) {
      if (!("isAlert" in fields) || printed.has(message)) return;
      if (printed.size === rememberedMax) printed.clear();
      printed.add(message);
      const reason = "error" in fields ? ` (${fields.error})` : "";
      process.stderr.write(`streams application ${applicationId}: ${message}${reason}\n`);
    },
    child: () => logger,
  };
  return logger;
}

const unnoticed = new Set<object>();

function endAsFailed(code: number): void {
  if (code === 0) process.exitCode = 1;
}

/** An error that has stopped an application without the program listening. It makes the process end as failed. */
export class UnnoticedFailure {
  /** `isLogged`: whether the program's logger has got the error. Otherwise it is printed. */
  constructor(applicationId: string, error: unknown, isLogged: boolean) {
    if (!isLogged) process.stderr.write(`streams application ${applicationId} has stopped: ${inspect(error)}\n`);
    if (unnoticed.size === 0) process.on("beforeExit", endAsFailed);
    unnoticed.add(this);
  }

  /** Called when the program has read the error after all. The exit code is then its own business. */
  notice(): void {
    if (unnoticed.delete(this) && unnoticed.size === 0) process.off("beforeExit", endAsFailed);
  }
}
