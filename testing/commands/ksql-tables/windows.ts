// Random WINDOW clauses, each with the query that gives a row in SQLite for each window in which a record counts.
import type { Choices } from "../compat/sql/random/choices.ts";
import { disorderMsMax } from "./sources.ts";

export interface Window {
  readonly ksql: string;
  readonly isFinal: boolean;
  /** Null for sessions. */
  readonly sizeMs: number | null;
  /** Adds the columns `window_start` and `window_end` to rows that have the columns `keys`. */
  sqlite(rows: string, keys: string): string;
}

const dayMs = 86_400_000;

const graceClause = (graceMs: number | null): string =>
  graceMs === null ? "" : `, GRACE PERIOD ${graceMs} MILLISECONDS`;

function timeWindow(choice: Choices, isOrdered: boolean): Window {
  const sizeMs = choice.of([5, 10, 24]);
  const advanceMs = choice.is(2) ? sizeMs : choice.of([2, 4, 5]);
  // Which rows are late depends on their order.
  const isFinal = isOrdered && choice.is(3);
  const givenGraceMs = isOrdered ? choice.of([null, 0, 1, 4, 9]) : null;
  const graceMs = givenGraceMs ?? (isFinal ? 0 : dayMs - sizeMs);
  const size = `SIZE ${sizeMs} MILLISECONDS`;
  const shape = advanceMs === sizeMs ? `TUMBLING (${size}` : `HOPPING (${size}, ADVANCE BY ${advanceMs} MILLISECONDS`;
  const steps = JSON.stringify(Array.from({ length: Math.ceil(sizeMs / advanceMs) }, (_, index) => index));
  return {
    ksql: `${shape}${graceClause(givenGraceMs)})`,
    isFinal,
    sizeMs,
    sqlite(rows) {
      const timed = `SELECT *, MAX(t) OVER (ORDER BY n) AS stream_time, MAX(t) OVER () AS last_time FROM (${rows})`;
      const start = `(t / ${advanceMs} - step.value) * ${advanceMs}`;
      const isOpen = `window_end + ${graceMs} > stream_time`;
      const isSent = isFinal ? `window_end + ${graceMs} <= last_time` : "TRUE";
      return `SELECT timed.*, ${start} AS window_start, ${start} + ${sizeMs} AS window_end
        FROM (${timed}) AS timed, json_each('${steps}') AS step
        WHERE window_start >= 0 AND t < window_end AND ${isOpen} AND ${isSent}`;
    },
  };
}

function sessionWindow(choice: Choices, isOrdered: boolean): Window {
  const gapMs = choice.of([2, 5, 11]);
  const isFinal = isOrdered && choice.is(3);
  // No record is late with this grace period.
  const graceMs = isFinal || (isOrdered && choice.is(2)) ? disorderMsMax + 1 : null;
  return {
    ksql: `SESSION (${gapMs} MILLISECONDS${graceClause(graceMs)})`,
    isFinal,
    sizeMs: null,
    sqlite(rows, keys) {
      const byTime = `OVER (PARTITION BY ${keys} ORDER BY t)`;
      const marked = `SELECT *, COALESCE(t - LAG(t) ${byTime} > ${gapMs}, 1) AS begins FROM (${rows})`;
      const numbered = `SELECT *, SUM(begins) ${byTime} AS session FROM (${marked})`;
      const session = `OVER (PARTITION BY ${keys}, session)`;
      const bounds = `MIN(t) ${session} AS window_start, MAX(t) ${session} AS window_end`;
      const isSent = isFinal ? `window_end + ${gapMs + graceMs!} < last_time` : "TRUE";
      return `SELECT * FROM (SELECT *, ${bounds}, MAX(t) OVER () AS last_time FROM (${numbered})) WHERE ${isSent}`;
    },
  };
}

export const randomWindow = (choice: Choices, isOrdered: boolean): Window =>
  choice.is(3) ? sessionWindow(choice, isOrdered) : timeWindow(choice, isOrdered);
