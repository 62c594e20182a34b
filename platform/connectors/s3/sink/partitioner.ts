// Decides in which folder a record's object is: by Kafka's partition, by fields of the value, or by time.

import { Decimal, type SinkRecord } from "@blumfeld/connect";
import { parsed } from "@blumfeld/connect/data";
import { dateFormatter, jodaTime, parseInstant, timeZone } from "@blumfeld/core/java";
import { UnfitValue } from "../formats/format.ts";

export interface Placement {
  /** The folder below that of the topic, such as `partition=0` or `year=2026/month=12`. */
  readonly folder: string;
  /** The record's time, as the timestamp extractor returns it. It decides when a new object begins (rotation). */
  readonly timeMs: number;
}

export type Partitioner = (record: SinkRecord, nowMs: number) => Placement;

export type Clock = "Wallclock" | "Record" | "RecordField";

export interface PartitionerOptions {
  readonly kind: "default" | "field" | "time";
  readonly fields: readonly string[];
  readonly pathFormat: string;
  /** The time span whose records go into the same folder. */
  readonly durationMs: number;
  readonly timeZone: string;
  readonly clock: Clock;
  readonly timestampField: string;
  /** The text between the names of folders in an object's key, such as `/`. */
  readonly delimiter: string;
}

export function partitionerFor(options: PartitionerOptions): Partitioner {
  const { delimiter, fields, kind } = options;
  // If the folders do not depend on time, a record's time only decides when a new object begins. Then the record's own timestamp is used, whatever
  // `timestamp.extractor` says, so that the same records always make the same objects.
  const timeOf = extractor(kind === "time" ? options.clock : "Record", options.timestampField);
  if (kind === "default") {
    let last = { partition: -1, folder: "" };
    return (record, nowMs) => {
      const { partition } = record;
      if (partition !== last.partition) last = { partition, folder: `partition=${partition}` };
      return { folder: last.folder, timeMs: timeOf(record, nowMs) };
    };
  }
  if (kind === "field")
    return (record, nowMs) => ({
      // A record without a value has no fields that could name a folder. The sink puts such records into `tombstoneFolder`, and ignores the empty name that is
      // returned here.
      folder:
        record.value === null
          ? ""
          : fields
              .map((name) => `${name}=${escaped(folderText(fieldAt(record.value, name), name), delimiter)}`)
              .join(delimiter),
      timeMs: timeOf(record, nowMs),
    });
  const format = dateFormatter(options.pathFormat, jodaTime);
  const zone = timeZone(options.timeZone)!;
  let last = { startMs: Number.NaN, folder: "" };
  return (record, nowMs) => {
    const timeMs = timeOf(record, nowMs);
    const localMs = zone.toLocal(timeMs);
    const startMs = Math.floor(localMs / options.durationMs) * options.durationMs;
    if (startMs !== last.startMs) last = { startMs, folder: format(startMs) };
    return { folder: last.folder, timeMs };
  };
}

function extractor(clock: Clock, field: string): (record: SinkRecord, nowMs: number) => number {
  if (clock === "Wallclock") return (_, nowMs) => nowMs;
  if (clock === "Record")
    return (record) => {
      if (record.timestamp === null) throw new UnfitValue("has no timestamp");
      return record.timestamp;
    };
  return (record) => {
    if (record.value === null && record.timestamp !== null) return record.timestamp;
    const value = fieldAt(record.value, field);
    const timeMs =
      value instanceof Date
        ? value.getTime()
        : typeof value === "string"
          ? parseInstant(value)
          : typeof value === "bigint" || typeof value === "number"
            ? Number(value)
            : Number.NaN;
    if (Number.isNaN(timeMs) || Math.abs(timeMs) > 8.64e15)
      throw new UnfitValue(
        `has no time in the field ${field} (timestamp.field), but ${JSON.stringify(String(value)).slice(0, 100)}`,
      );
    return timeMs;
  };
}

/** Finds a field by its name, or one of an inner object by a path with dots. */
function fieldAt(given: unknown, path: string): unknown {
  const value = parsed(given);
  const direct = childOf(value, path);
  if (direct !== undefined || !path.includes(".")) return direct;
  return path.split(".").reduce<unknown>(childOf, value);
}

function childOf(value: unknown, name: string): unknown {
  if (value instanceof Map) return value.get(name);
  if (typeof value !== "object" || value === null || !Object.hasOwn(value, name)) return undefined;
  return (value as Readonly<Record<string, unknown>>)[name];
}

function folderText(value: unknown, name: string): string {
  if (value === undefined) throw new UnfitValue(`has no field ${name} (partition.field.name)`);
  if (value instanceof Date) return value.toISOString();
  if (typeof value === "object" && value !== null && !(value instanceof Decimal))
    throw new UnfitValue(`has more than a single value in the field ${name} (partition.field.name)`);
  return String(value);
}

/**
 * Keeps a value inside the name of one folder, with the escapes of Hive. Only values that would leave the name or be
 * taken for an escape are changed, so the folders of all others, such as times, have the values as they are.
 */
function escaped(text: string, delimiter: string): string {
  if (!/[\p{Cc}%/\\]/u.test(text) && (delimiter === "" || !text.includes(delimiter))) return text;
  return text.replace(/./gsu, (character) =>
    /[\p{Cc}"#%'*/:=?\\{[\]^]/u.test(character) || delimiter.includes(character)
      ? Buffer.from(character).toString("hex").toUpperCase().replace(/../g, "%$&")
      : character,
  );
}
