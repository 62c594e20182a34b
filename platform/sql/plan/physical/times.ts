// Event times and window bounds as the operators want them: in milliseconds since 1970.

import { timeZone, utc } from "@blumfeld/core/java";
import { type RowFunction, sameZone, type WindowZone } from "../../operators/index.ts";
import type { SqlType } from "../../types/index.ts";
import { msOf } from "../../values/calendar.ts";
import type { Row, Whole } from "../../values/value.ts";
import type { PlanColumn } from "../base/column.ts";

const precisionOf = (type: SqlType): number => ("precision" in type ? type.precision : 3);

/**
 * Makes the function that returns the time of a row in milliseconds. `index`: the column with the time. `value`: reads the time from a row. Default: the value
 * of that column.
 */
export function timeMsOf(
  columns: readonly PlanColumn[],
  index: number,
  value: (row: Row) => unknown = (row) => row[index],
): RowFunction<number | null> & RowFunction<number> {
  const precision = precisionOf(columns[index]!.type);
  if (precision <= 3) return value as RowFunction<number>;
  return ((row: Row) => {
    const time = value(row);
    return time === null ? null : msOf(time as Whole, precision);
  }) as RowFunction<number>;
}

/** The time zone by which windows begin and end. For a TIMESTAMP_LTZ this is the time zone of the session. */
export function windowZone(isLocal: boolean, zoneName: string): WindowZone {
  if (!isLocal) return sameZone;
  const zone = timeZone(zoneName) ?? utc;
  return {
    toLocal: (time) => zone.toLocal(time),
    // When the clock is put back, some local times come twice. A window that ends at such a time closes when it comes for the second time.
    closesAt: (end) => zone.fromLocal(end - 1, true),
  };
}
