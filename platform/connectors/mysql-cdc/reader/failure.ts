// What the connector does with a change that it cannot read: it fails, or it skips the change with or without a warning.
import type { Logger } from "@blumfeld/core/base";

export type FailureMode = "fail" | "warn" | "skip";

/**
 * Called for a change that cannot be read. Throws an error, logs a warning or does nothing, as `mode` says. If it returns null, the connector skips the change.
 */
export function failed(mode: FailureMode, message: string, logger: Logger, cause?: unknown): null {
  if (mode === "fail") throw new Error(message, { cause });
  if (mode === "warn") logger.warn({}, `${message}. It is skipped`);
  return null;
}

/** How to go on after a change that the binlog does not have in full. */
export const repairStep =
  "and start a new snapshot, or pass the change with event.processing.failure.handling.mode=warn and read the table again with blum resync";
