// Reads and makes the source offsets that say how far a table was read. They have the form of Confluent's JDBC connector, so either connector can continue
// where the other has stopped. Does no IO.
import type { Position } from "@blumfeld/connect";
import { compareInstants, type Instant, instantOf } from "../base/instant.ts";
import { plainTable, type TableName } from "../base/table-name.ts";

export interface Progress {
  readonly incrementing: bigint | null;
  readonly timestamp: Instant | null;
}
export const nothingRead: Progress = { incrementing: null, timestamp: null };

export const queryPartition: Position = { query: "query" };

/** The source partitions under which a table's offset may be stored: first the current form, then the form that old versions of Confluent's connector used. */
export function tablePartitions(table: TableName): readonly [Position, Position] {
  return [{ protocol: "1", table: plainTable(table) }, { table: table.name }];
}

/** Reads a source offset that this connector or Confluent's has stored. Throws a TypeError if the offset has another form. */
export function readOffset(offset: Position | null): Progress {
  const number = (name: string): bigint | null => {
    const value = offset?.[name];
    if (value === undefined || value === null) return null;
    if (typeof value === "bigint" || Number.isSafeInteger(value)) return BigInt(value as number | bigint);
    throw new TypeError(`the offset's ${name} is ${JSON.stringify(value)}; an integer belongs there`);
  };
  const ms = number("timestamp");
  const nanos = number("timestamp_nanos");
  const timestamp = ms === null ? null : instantOf(Number(ms));
  return {
    incrementing: number("incrementing"),
    timestamp: timestamp === null || nanos === null ? timestamp : { ms: timestamp.ms, nanos: Number(nanos) },
  };
}

export function writeOffset({ incrementing, timestamp }: Progress): Position {
  const isSafe = incrementing !== null && Number.isSafeInteger(Number(incrementing));
  return {
    ...(incrementing === null ? {} : { incrementing: isSafe ? Number(incrementing) : incrementing }),
    ...(timestamp === null ? {} : { timestamp: timestamp.ms, timestamp_nanos: timestamp.nanos }),
  };
}

/**
 * Returns the offset to store after each of these rows, which were read in order. If only a timestamp column shows which rows are new, a query can continue
 * only after all rows with the same timestamp. So only the last row with a timestamp gets this timestamp as its offset. The rows before it get the previous
 * timestamp: if the task restarts after one of them, it reads all rows with their timestamp again.
 *
 * `previous`: the offset before the first row. `following`: the row after the last one; null if there is none.
 */
export function offsetsOf(
  rows: readonly Progress[],
  previous: Progress,
  following: Progress | null,
  hasTimestampOnly: boolean,
): Progress[] {
  if (!hasTimestampOnly) return [...rows];
  let complete = previous;
  return rows.map((row, index) => {
    const next = rows[index + 1] ?? following;
    const isLast = next === null || compareInstants(next.timestamp!, row.timestamp!) !== 0;
    if (isLast) complete = row;
    return complete;
  });
}
