// Where an application begins to read topics of which its group has committed no offset.
import type { AutoOffsetReset } from "@blumfeld/client";

/**
 * Where a new application begins to read a topic: at its first record, after its last one, with the records that are at
 * most `byDurationMs` old, or with the first record whose time is `timestamp` or later. "none": the application fails
 * if its group has committed no offset.
 */
export type OffsetReset = AutoOffsetReset;

/** Throws a RangeError if `reset` is not one of the allowed values. `name` is the name of the option. */
export function checkOffsetReset(reset: OffsetReset | undefined, name: string): void {
  const names: readonly unknown[] = [undefined, "earliest", "latest", "none"];
  if (names.includes(reset)) return;
  const given = Object(reset) as { readonly byDurationMs?: number; readonly timestamp?: number };
  const ms = ("timestamp" in given ? given.timestamp : given.byDurationMs) ?? Number.NaN;
  if (!(Number.isSafeInteger(ms) && ms >= 0))
    throw new RangeError(
      `${name} is ${JSON.stringify(reset)}: it must be earliest, latest, none, { byDurationMs } or { timestamp }, with milliseconds from 0 on`,
    );
}
