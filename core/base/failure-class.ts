// Whose fault a failure is. The code that makes an error knows that, and says so in the error's `failureClass`. The code
// that handles records asks here, before it skips one, counts an attempt or writes a dead letter.
import { backoffMs } from "./backoff.ts";

/**
 * - "record": the next record may succeed. Name this one, and skip it or keep it as configured.
 * - "unavailable": another system is away or busy. Wait, say what for, and try the same record again.
 * - "configuration": all records fail until somebody corrects a setting, a login or a permission. Stop.
 */
export type FailureClass = "record" | "unavailable" | "configuration";

/** Errors may be each other's causes, so the search needs an end. */
const causesMax = 32;
/** The first wait is short, because many systems are unavailable only for a moment. */
export const outageDelayMsFirst = 300;
export const outageDelayMsMax = 10_000;

/** The `failureClass` of the error, or else of its nearest cause that has one. */
export function failureClassOf(error: unknown, otherwise: FailureClass = "record"): FailureClass {
  let cause = error;
  for (let count = 0; count < causesMax && cause instanceof Error; count++) {
    const { failureClass } = cause as { readonly failureClass?: unknown };
    if (failureClass === "record" || failureClass === "unavailable" || failureClass === "configuration")
      return failureClass;
    cause = cause.cause;
  }
  return otherwise;
}

export const isRecordsFault = (error: unknown): boolean => failureClassOf(error) === "record";

export const isUnavailable = (error: unknown): boolean => failureClassOf(error) === "unavailable";

/** Gives one error a class, whatever its type and its causes say. */
export function withFailureClass<Thrown extends Error>(error: Thrown, failureClass: FailureClass): Thrown {
  return Object.defineProperty(error, "failureClass", { value: failureClass, configurable: true });
}

/** The class of a connection's failure, by the code of the system, of TLS or of Node.js. Timeouts often have none. */
export function connectionFailureClass(code: string | undefined): FailureClass {
  if (/CERT|TLS|SSL|EPROTO|SIGNATURE/.test(code ?? "")) return "configuration";
  // Node.js refuses to send an invalid URL or header, which may have been made from a record.
  return /^ERR_(INVALID|UNESCAPED|HTTP_INVALID)/.test(code ?? "") ? "record" : "unavailable";
}

/** Whether a server, or a gateway before it, says with this HTTP status that it takes no requests now. */
export const isOutageStatus = (status: number): boolean => [408, 429, 502, 503, 504].includes(status);

/** How long to wait for an unavailable system, after `waits` earlier waits. */
export const outageDelayMs = (waits: number): number => backoffMs(outageDelayMsFirst, outageDelayMsMax, waits);
