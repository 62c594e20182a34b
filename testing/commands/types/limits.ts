// The combinations in which a value does not arrive as it was. Each has its row in docs/data/connect/types.md.
import type { Result, Way } from "./check.ts";

export interface Limit {
  /** The first cell of the row in the manual. */
  readonly title: string;
  /** Whether the value may arrive changed. Otherwise it must be refused, or arrive as it was. */
  readonly isChanged: boolean;
  applies(way: Way): boolean;
}

type Condition = (way: Way) => boolean;

const column =
  (pattern: RegExp): Condition =>
  (way) =>
    pattern.test(way.column.name);
const sink =
  (pattern: RegExp): Condition =>
  (way) =>
    pattern.test(way.sink);
const mode =
  (name: string, values: RegExp): Condition =>
  (way) =>
    way.source.kind === "CDC" && values.test(way.source.config[name] ?? "default");
const either =
  (...conditions: Condition[]): Condition =>
  (way) =>
    conditions.some((condition) => condition(way));
const cdc: Condition = (way) => way.source.kind === "CDC";
const jdbc: Condition = (way) => way.source.kind === "JDBC";
const postgresql: Condition = (way) => way.column.database === "PostgreSQL";
const protobuf: Condition = (way) => way.converter === "ProtobufConverter";
const sqlOfRows: Condition = (way) => way.sink === "SQL table" && way.form !== "changes";
const sqlOfChanges: Condition = (way) => way.sink === "SQL table" && way.form === "changes";
const millisecondsOfJdbc: Condition = (way) => jdbc(way) && way.source.config["timestamp.granularity"] === undefined;

const limit =
  (isChanged: boolean) =>
  (title: string, ...conditions: Condition[]): Limit => ({
    title,
    isChanged,
    applies: (way) => conditions.every((condition) => condition(way)),
  });
const changed = limit(true);
const refused = limit(false);

const unknownTypes = column(/^(int4multirange|tsquery|jsonpath|pg_lsn|line|lseg|box|path|polygon|circle|pair)$/);
const manyDigits = column(/^decimal\(65,30\)|^numeric, many digits/);
const notFiniteTimes = column(/^(date|timestamp).*not finite/);
const unusualTimes = column(/end of day|outside/);

export const limits: readonly Limit[] = [
  changed(
    "composite, multirange and geometric types other than `point`; `tsquery`, `jsonpath`, `pg_lsn`",
    cdc,
    postgresql,
    unknownTypes,
    mode("include.unknown.datatypes", /default/),
  ),
  refused(
    "the same with `include.unknown.datatypes=true`, into a column of that type",
    cdc,
    postgresql,
    unknownTypes,
    sink(/the same table/),
  ),
  changed("an array of several dimensions", cdc, column(/of two dimensions/)),
  changed(
    "a large value (TOAST) that an update does not touch",
    cdc,
    postgresql,
    column(/, long$/),
    sink(/S3|Elasticsearch|SQL table|Redis|RabbitMQ/),
  ),
  refused("the same, if the update changes the row's key", cdc, postgresql, column(/, long$/)),
  changed("`bit varying` that begins with zeros", cdc, column(/leading zeros/)),
  changed("`timetz` with an offset", column(/^timetz, with an offset/)),
  changed(
    "an `interval` with days or months",
    mode("interval.handling.mode", /default/),
    column(/^interval, with days/),
  ),
  refused(
    "an `interval` of more than 292,000 years",
    mode("interval.handling.mode", /default/),
    column(/million years/),
  ),
  changed(
    "`infinity` as a date or timestamp",
    notFiniteTimes,
    sink(/S3|Elasticsearch|SQL table|MongoDB|Redis|RabbitMQ/),
  ),
  changed("`bigint unsigned` from 2^63 on", mode("bigint.unsigned.handling.mode", /default/), column(/from 2\^63/)),
  changed("a zero date of MariaDB or MySQL", column(/, zero$/)),
  refused(
    "`NaN` and `Infinity` in `numeric`",
    either(jdbc, mode("decimal.handling.mode", /default/)),
    column(/^numeric.*not finite/),
  ),
  changed(
    "`decimal.handling.mode=double`",
    mode("decimal.handling.mode", /double/),
    column(/^(decimal\((18|38|65)|numeric(, many digits)?$|money)/),
  ),
  changed(
    "`time.precision.mode=connect`",
    mode("time.precision.mode", /connect/),
    column(/^(time|timestamp|datetime)\(6\)/),
  ),
  refused(
    "`time.precision.mode=nanoseconds`",
    mode("time.precision.mode", /nano/),
    column(/^(timestamp|datetime)\(6\), /),
  ),
  changed(
    "`binary.handling.mode` other than `bytes`",
    mode("binary.handling.mode", /base64|hex/),
    (way) => way.column.kind === "bytes",
    sink(/the same table/),
  ),

  changed(
    "JDBC source: microseconds of a timestamp",
    millisecondsOfJdbc,
    column(/^(timestamp|timestamptz|datetime)\(6\)$/),
  ),
  changed("JDBC source: microseconds of a time of day", jdbc, column(/^(time\(6\)|timetz)$/)),
  changed("JDBC source: `money` with more than 15 digits", jdbc, column(/^money/)),
  changed("JDBC source: a shape of MariaDB or MySQL", jdbc, (way) => way.column.kind === "shape"),
  refused(
    "JDBC source: times outside of one day, `bigint unsigned` from 2^63 on",
    jdbc,
    column(/end of day|outside one day|from 2\^63/),
  ),

  refused("Protobuf: NULL in an array, or the time 24:00", protobuf, column(/\[\], with null|end of day/)),
  // Only other producers write these types, so no way of this check has them.
  refused("Protobuf: `uint64` and `fixed64` from 2^63 on", () => false),
  refused(
    "PostgreSQL as the sink: the character U+0000, a time outside of one day",
    sink(/^PostgreSQL/),
    column(/U\+0000|outside one day/),
  ),
  refused(
    "MariaDB or MySQL as the sink: `NaN`, infinity, years outside 0 to 9999, more than 65 digits",
    sink(/^MariaDB/),
    column(/not finite|outside 1 to|many digits|million years/),
  ),
  refused("Elasticsearch: `NaN` and `Infinity`", sink(/Elasticsearch/), column(/^(real|double|numeric).*not finite/)),
  refused("MongoDB: more than 34 digits", sink(/MongoDB/), either(manyDigits, column(/^decimal\(38/))),
  refused("Parquet: more than 38 digits; Avro files: more than 64", sink(/Parquet|Avro/), manyDigits),
  refused("Parquet and Avro files: the time 24:00", sink(/Parquet|Avro/), column(/end of day/)),
  refused(
    "Iceberg: more than 38 digits, a time outside of one day",
    sink(/Iceberg/),
    either(manyDigits, column(/end of day|outside one day/)),
  ),
  changed("Iceberg: an infinite date or timestamp", sink(/Iceberg/), notFiniteTimes),
  changed("JSON files: a decimal", sink(/S3 Json/), jdbc, column(/^numeric(, many digits)?$/)),
  refused(
    "SQL table of changes: microseconds of a time of day, more than 38 digits, infinity, years outside 0 to 9999",
    sqlOfChanges,
    either(column(/^time\(6\)/), manyDigits, notFiniteTimes, unusualTimes),
  ),
  changed(
    "SQL table of plain rows: more than 38 digits, `money`, years outside 0 to 9999, the time 24:00",
    sqlOfRows,
    either(manyDigits, unusualTimes, column(/^money/)),
  ),
];

/** Returns the limit that explains a result which is not `same`. Undefined: the result is a fault. */
export function limitOf(result: Result): Limit | undefined {
  if (result.verdict === "broken") return undefined;
  return limits.find((each) => (each.isChanged || result.verdict === "refused") && each.applies(result));
}

/** Describes the results that neither arrived as they were nor are explained by a limit. */
export function faultsOf(results: readonly Result[]): string[] {
  return results
    .filter((result) => result.verdict !== "same" && limitOf(result) === undefined)
    .map(({ column, converter, details, form, sink, source, verdict }) => {
      const settings = Object.entries(source.config).map(([name, value]) => ` ${name}=${value}`);
      const way = `${source.kind}${settings.join("")} → ${form} → ${converter} → ${sink}`;
      return `${column.database} ${column.name}: ${way}: ${verdict}: ${details[0]}`;
    });
}
