// The classes of the driver's errors.

import { connectionFailureClass, type FailureClass } from "@blumfeld/core/base";
import { MongoError, MongoNetworkError, MongoServerSelectionError } from "mongodb";

/** The server's codes for a lost cursor, a lost primary, a shutdown and a timeout. */
const codes = new Set([6, 7, 43, 64, 89, 91, 133, 134, 175, 189, 237, 262, 9001, 10107, 11600, 11602, 13435, 13436]);

/** The server's codes for a missing permission and a refused login. */
const deniedCodes = new Set([13, 18]);

function networkFailureClass(error: Error | null): FailureClass {
  return connectionFailureClass((error?.cause as NodeJS.ErrnoException | undefined)?.code);
}

export function mongoFailureClass(error: unknown): FailureClass {
  if (error instanceof MongoServerSelectionError) {
    const classes = [...(error.reason?.servers.values() ?? [])].map((server) => networkFailureClass(server.error));
    return classes.length > 0 && !classes.includes("unavailable") ? "configuration" : "unavailable";
  }
  // Another server may work. If none does, the next attempt fails to select one.
  if (error instanceof MongoNetworkError) return "unavailable";
  if (!(error instanceof MongoError)) return "record";
  const hasLabel = error.errorLabels.some((label) => /^(Resumable|Retryable)/.test(label));
  if (hasLabel || codes.has(Number(error.code))) return "unavailable";
  return deniedCodes.has(Number(error.code)) ? "configuration" : "record";
}
