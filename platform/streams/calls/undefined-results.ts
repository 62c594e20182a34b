// A serde may fail on undefined far behind the function that returned it. This file lets the error name that function.

import type { SerdeContext } from "@blumfeld/client";
import { isPromise } from "@blumfeld/core/base";
import { StreamsError } from "../errors.ts";
import { markHandled } from "./promises.ts";

export type Part = SerdeContext["part"];

/** For each task, the functions that were the last to return undefined as a key and as a value. */
const origins = new WeakMap<object, Partial<Record<Part, string>>>();

export function noteUndefined(task: object, part: Part, origin: string): void {
  origins.set(task, { ...origins.get(task), [part]: origin });
}

/** A serde has refused undefined. */
export class UndefinedError extends StreamsError {
  readonly part: Part;

  constructor(part: Part, target: string, cause: unknown) {
    super(`the ${part} for ${target} is undefined`, { cause });
    this.part = part;
  }
}

/** If the error is about undefined, returns one that names the function from which it came. Otherwise the error itself. */
export function withOrigin(task: object, error: unknown): unknown {
  if (!(error instanceof UndefinedError)) return error;
  const { cause, message, part } = error;
  const origin = origins.get(task)?.[part];
  const reason = origin === undefined ? "" : `, because ${origin} returned undefined`;
  return new StreamsError(`${message}${reason}. Return a ${part}, or null for none`, { cause });
}

/** Throws if a key or value is a promise, which a serde for JSON would write as `{}`. */
export function checkSettled(value: unknown): void {
  if (!isPromise(value)) return;
  markHandled(value);
  throw new TypeError("it is a promise, which must be awaited first, for example in mapValues");
}

const searchDepthMax = 8;

/** Returns what a serde has made of a value. Throws if JSON has written a promise in one of its fields as `{}`. */
export function withSettledFields<Encoded>(value: unknown, encoded: Encoded): Encoded {
  if (typeof encoded !== "string" || typeof value !== "object" || !encoded.includes("{}")) return encoded;
  const path = promisePath(value, searchDepthMax);
  if (path === null) return encoded;
  throw new TypeError(`its field ${path.join(".")} is a promise, which must be awaited first`);
}

function promisePath(value: unknown, depthLeft: number): string[] | null {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return null;
  if (isPromise(value)) {
    markHandled(value);
    return [];
  }
  if (depthLeft === 0 || "toJSON" in value) return null;
  for (const [name, field] of Object.entries(value)) {
    const path = promisePath(field, depthLeft - 1);
    if (path !== null) return [name, ...path];
  }
  return null;
}
