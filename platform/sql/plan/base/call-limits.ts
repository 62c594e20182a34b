// How the asynchronous calls of a query run: lookups in tables, and the asynchronous functions of users. The settings and their defaults are Flink's.

import type { CallLimits } from "../../operators/index.ts";
import type { SettingReader } from "../../setting-reader.ts";

export interface AsyncLimits {
  /** The limits for lookup joins, from the settings `table.exec.async-lookup.*`. */
  readonly lookUps: CallLimits;
  /** The limits for asynchronous functions in SELECT and WHERE, from the settings `table.exec.async-scalar.*`. */
  readonly scalars: CallLimits;
  /** `table.exec.async-table.*`: asynchronous table functions. */
  readonly tables: CallLimits;
}

/** How a lookup is repeated if the table has no matching row yet. */
export interface MissLimits {
  readonly retriesMax: number;
  readonly retryDelayMs: number;
}

/** What the hint LOOKUP says of the lookups in one table. If the hint does not mention a property, it is null, and the session's setting counts. */
export interface LookUpHint {
  readonly isOrdered: boolean | null;
  readonly callsMax: number | null;
  readonly totalMsMax: number | null;
  readonly misses: MissLimits | null;
}

/** Returns the limits for lookups in a table. If the query has a LOOKUP hint, its values replace those of `limits`. */
export const hinted = (limits: CallLimits, hint: LookUpHint | null): CallLimits => ({
  ...limits,
  isOrdered: hint?.isOrdered ?? limits.isOrdered,
  callsMax: hint?.callsMax ?? limits.callsMax,
  totalMsMax: hint?.totalMsMax ?? limits.totalMsMax,
});

const timeoutMsDefault = 180_000;

export function readAsyncLimits(read: SettingReader): AsyncLimits {
  const ofFunctions = (kind: string, olderNames: readonly string[], retries: string): CallLimits => {
    const name = (last: string): string => `table.exec.async-${kind}.${last}`;
    const isRetried = read.choice(name("retry-strategy"), ["FIXED_DELAY", "NO_RETRY"]) === "FIXED_DELAY";
    const retriesMax = read.integer(name(retries), 3, 0);
    return {
      isOrdered: true,
      callsMax: read.integer(["max-concurrent-operations", ...olderNames].map(name), 10, 1),
      callMsMax: 0,
      totalMsMax: read.duration(name("timeout"), timeoutMsDefault),
      retriesMax: isRetried ? retriesMax : 0,
      retryDelayMs: read.duration(name("retry-delay"), 100),
    };
  };
  return {
    lookUps: {
      isOrdered: read.choice("table.exec.async-lookup.output-mode", ["ORDERED", "ALLOW_UNORDERED"]) === "ORDERED",
      callsMax: read.integer("table.exec.async-lookup.buffer-capacity", 100, 1),
      callMsMax: 0,
      totalMsMax: read.duration("table.exec.async-lookup.timeout", timeoutMsDefault),
      retriesMax: 0,
      retryDelayMs: 0,
    },
    scalars: ofFunctions("scalar", ["buffer-capacity"], "max-attempts"),
    tables: ofFunctions("table", [], "max-retries"),
  };
}
