// How the asynchronous calls of a query run: lookups in tables, and the asynchronous functions of users. The settings and their defaults are Flink's.

import { durationMs } from "../../duration.ts";
import { SqlError } from "../../errors.ts";
import type { CallLimits } from "../../operators/index.ts";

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

export function readAsyncLimits(settings: ReadonlyMap<string, string>): AsyncLimits {
  const refuse = (name: string, text: string, wanted: string): never => {
    throw new SqlError("validate", `${name} is '${text}': it must be ${wanted}`);
  };
  /** Reads the first of these settings that is there. The others are its older names. */
  const count = (names: readonly string[], least: number, otherwise: number): number => {
    const name = names.find((each) => settings.has(each));
    if (name === undefined) return otherwise;
    const found = Number(settings.get(name));
    return Number.isInteger(found) && found >= least
      ? found
      : refuse(name, settings.get(name)!, `an integer of at least ${least}`);
  };
  const duration = (name: string, otherwise: number): number => {
    const text = settings.get(name);
    return text === undefined
      ? otherwise
      : (durationMs(text) ?? refuse(name, text, "a time such as '10 s' or 'PT10S'"));
  };
  const choice = (name: string, choices: readonly [string, string]): boolean => {
    const text = settings.get(name);
    const found = text === undefined ? 0 : choices.indexOf(text.toUpperCase().replaceAll("-", "_"));
    return found < 0 ? refuse(name, text!, choices.join(" or ")) : found === 0;
  };
  const ofFunctions = (kind: string, olderNames: readonly string[], retries: string): CallLimits => {
    const name = (last: string): string => `table.exec.async-${kind}.${last}`;
    const isRetried = choice(name("retry-strategy"), ["FIXED_DELAY", "NO_RETRY"]);
    const retriesMax = count([name(retries)], 0, 3);
    return {
      isOrdered: true,
      callsMax: count([name("max-concurrent-operations"), ...olderNames.map(name)], 1, 10),
      callMsMax: 0,
      totalMsMax: duration(name("timeout"), timeoutMsDefault),
      retriesMax: isRetried ? retriesMax : 0,
      retryDelayMs: duration(name("retry-delay"), 100),
    };
  };
  return {
    lookUps: {
      isOrdered: choice("table.exec.async-lookup.output-mode", ["ORDERED", "ALLOW_UNORDERED"]),
      callsMax: count(["table.exec.async-lookup.buffer-capacity"], 1, 100),
      callMsMax: 0,
      totalMsMax: duration("table.exec.async-lookup.timeout", timeoutMsDefault),
      retriesMax: 0,
      retryDelayMs: 0,
    },
    scalars: ofFunctions("scalar", ["buffer-capacity"], "max-attempts"),
    tables: ofFunctions("table", [], "max-retries"),
  };
}
