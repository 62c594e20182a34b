// The error for data that does not fit its schema, or that a converter or transform cannot handle. It means the same as Connect's DataException in Java.
import { knownByMark } from "@blumfeld/core/base";

export class DataError extends Error {
  static {
    knownByMark(DataError, "DataError");
  }

  override readonly name = "DataError";
}

/** What to call a value in an error message. It names the type and not the value, which may be a secret. */
export function typeOfValue(value: unknown): string {
  if (value === null || value === undefined) return "null";
  if (Array.isArray(value)) return "an array";
  if (value instanceof Uint8Array) return "bytes";
  if (value instanceof Date) return "a Date";
  if (value instanceof Map) return "a Map";
  if (typeof value === "object") return value.constructor?.name === "Decimal" ? "a Decimal" : "an object";
  return `a ${typeof value}`;
}
