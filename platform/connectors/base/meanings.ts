// What the names of Debezium's schemas say about their values. The sink converts values by this table, and the dialects
// choose the types of new columns by it.
import type { Schema } from "@blumfeld/connect";

export type TimeKind = "day" | "timestamp" | "zonedTimestamp" | "time" | "zonedTime" | "duration";
export type MeaningKind =
  | TimeKind
  | "interval"
  | "year"
  | "variableDecimal"
  | "bits"
  | "point"
  | "shape"
  | "vector"
  | "sparseVector"
  | "json"
  | "uuid"
  | "xml"
  | "tsvector";

export interface Meaning {
  readonly kind: MeaningKind;
  /** For a time that is a number: its unit in nanoseconds. Null for one that is a string, and for other values. */
  readonly unitNanos: bigint | null;
}

/** The name of the schema of a decimal that is sent as a string, because its change has NaN or an infinity in it. */
export const decimalTextName = "blumfeld.DecimalText";

export const dayNanos = 86_400_000_000_000n;
const milli = 1_000_000n;
const micro = 1000n;
const nano = 1n;

const names: Readonly<Record<string, readonly [MeaningKind, unitNanos?: bigint]>> = {
  "time.Date": ["day", dayNanos],
  "time.IsoDate": ["day"],
  "time.Timestamp": ["timestamp", milli],
  "time.MicroTimestamp": ["timestamp", micro],
  "time.NanoTimestamp": ["timestamp", nano],
  "time.IsoTimestamp": ["timestamp"],
  "time.ZonedTimestamp": ["zonedTimestamp"],
  "time.Time": ["time", milli],
  "time.MicroTime": ["time", micro],
  "time.NanoTime": ["time", nano],
  "time.IsoTime": ["time"],
  "time.ZonedTime": ["zonedTime"],
  "time.MicroDuration": ["duration", micro],
  "time.NanoDuration": ["duration", nano],
  "time.Interval": ["interval"],
  "time.Year": ["year"],
  "data.VariableScaleDecimal": ["variableDecimal"],
  "data.Bits": ["bits"],
  "data.geometry.Point": ["point"],
  "data.geometry.Geometry": ["shape"],
  "data.geometry.Geography": ["shape"],
  "data.FloatVector": ["vector"],
  "data.DoubleVector": ["vector"],
  "data.SparseVector": ["sparseVector"],
  "data.Json": ["json"],
  "data.Uuid": ["uuid"],
  "data.Xml": ["xml"],
  "data.Tsvector": ["tsvector"],
};
const meanings = new Map<string | undefined, Meaning>(
  Object.entries(names).map(([name, [kind, unitNanos = null]]) => [`io.debezium.${name}`, { kind, unitNanos }]),
);

/** Returns null for a schema whose values need no other treatment than those of its plain type. */
export function meaningOf(schema: Schema | null): Meaning | null {
  return meanings.get(schema?.name) ?? null;
}

/** The number of bits in a column of the type `Bits`. Null if each value has its own length. */
export function bitCountOf({ parameters }: Schema): number | null {
  const count = Number(parameters?.length);
  const isVarying = parameters?.["__debezium.source.column.type"] === "VARBIT" || count === 2 ** 31 - 1;
  return count > 0 && !isVarying ? count : null;
}
