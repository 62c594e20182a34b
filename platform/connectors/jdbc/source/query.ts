// Makes the query that finds a table's next rows. Does no IO: the same table and offset give the same SQL.

import type { TimeZone } from "@blumfeld/core/java";
import type { Instant } from "../base/instant.ts";
import type { Column, Dialect, SqlParameter } from "../dialect/dialect.ts";
import type { Progress } from "./offsets.ts";

/** What a source task reads, and the columns that show which rows are new. Column names are quoted as SQL requires. */
export interface ReadPlan {
  /** The first part of the SQL statement: for a table `SELECT * FROM "orders"`, otherwise the user's query. */
  readonly select: string;
  readonly suffix: string;
  readonly incrementing: string | null;
  readonly timestamps: readonly string[];
  /** The definition of the first column in `timestamps`; null if the user's own query is read instead of a table. */
  readonly timestampColumn: Column | null;
  readonly zone: TimeZone;
}

export interface Query {
  readonly sql: string;
  readonly values: readonly SqlParameter[];
}

/** Where a table without an offset begins: in the year 1, which is after MySQL's zero date. */
const begin: Instant = { ms: Date.parse("0001-01-02T00:00:00Z"), nanos: 0 };

/**
 * Returns the query for the next rows. It reads only rows whose time is before `until`, because more rows with a later time may still be added. A later query
 * reads those.
 */
export function nextQuery(plan: ReadPlan, dialect: Dialect, progress: Progress, until: Instant): Query {
  const { incrementing, timestamps } = plan;
  const values: SqlParameter[] = [];
  const time = (instant: Instant): string => {
    values.push(dialect.instantValue(instant, plan.zone, plan.timestampColumn));
    return dialect.instantParameter(values.length - 1);
  };
  const count = (): string => {
    values.push(progress.incrementing ?? -1n);
    return dialect.parameter(values.length - 1, { kind: "int64" });
  };
  const column = timestamps.length > 1 ? `COALESCE(${timestamps.join(", ")})` : (timestamps[0] ?? "");
  const timestamp = column === "" ? "" : dialect.instantExpression(column);
  const since = progress.timestamp ?? begin;

  let where = "";
  if (timestamp !== "" && incrementing !== null) {
    const upper = `${timestamp} < ${time(until)}`;
    const sameTime = `${timestamp} = ${time(since)} AND ${incrementing} > ${count()}`;
    where = `${upper} AND ((${sameTime}) OR ${timestamp} > ${time(since)}) ORDER BY ${timestamp}, ${incrementing} ASC`;
  } else if (timestamp !== "")
    where = `${timestamp} > ${time(since)} AND ${timestamp} < ${time(until)} ORDER BY ${timestamp} ASC`;
  else if (incrementing !== null)
    where = `${incrementing} ${progress.incrementing === null ? "IS NOT NULL" : `> ${count()}`} ORDER BY ${incrementing} ASC`;
  const parts = [plan.select, where === "" ? "" : `WHERE ${where}`, plan.suffix];
  return { sql: parts.filter((part) => part !== "").join(" "), values };
}
