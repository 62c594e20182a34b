// The format `parquet` and its options. It stores whole files by columns, so only the connector `filesystem` can use it.

import { type TimeZone, timeZone, utc } from "@blumfeld/core/java";
import { type ParquetCodec, parquetCodecs } from "@blumfeld/file-formats/parquet";
import { TableOptions } from "../../connectors/table-options.ts";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import type { Format, FormatTable } from "../format.ts";
import { parquetRowWriter, type TimeUnit } from "./write-values.ts";

interface ParquetOptions {
  readonly codec: ParquetCodec;
  /** The unit in which timestamps are written. Null: the one that each column's precision needs. */
  readonly unit: TimeUnit | null;
  /** The zone in which an INT96 timestamp is a local time. */
  readonly int96Zone: TimeZone;
}

export function parquetOptionsOf(table: FormatTable): ParquetOptions {
  const options = new TableOptions("parquet", table.options, "format");
  const codec = options.choice("compression", parquetCodecs, "SNAPPY");
  const unit = options.choice("timestamp.time.unit", ["MILLIS", "MICROS", "NANOS"], "MICROS");
  const isUtc = options.boolean("utc-timezone", true);
  options.refuse("write.int64.timestamp", "timestamps are always written as INT64; INT96 is only read", "true");
  const layout = "only changes the layout inside a file; row groups have up to 10,000 rows";
  const layoutOptions = [
    "block.size",
    "page.size",
    "dictionary.page.size",
    "writer.max-padding",
    "enable.dictionary",
    "writer.version",
  ];
  options.withoutEffect({
    ...Object.fromEntries(layoutOptions.map((name) => [name, layout])),
    "batch-size": "files are read by row groups",
    validation: "values always have their column's type",
  });
  options.finish();
  return {
    codec,
    unit: table.options.has("timestamp.time.unit") ? unit : null,
    int96Zone: isUtc ? utc : (timeZone(table.timeZone) ?? utc),
  };
}

function refuseRecords(): never {
  throw new SqlError("validate", "the format 'parquet' stores whole files: use it with 'connector' = 'filesystem'");
}

export const parquetFormat: Format = {
  name: "parquet",
  kinds: [rowKinds.insert],
  metadata: new Map(),
  check(table) {
    parquetRowWriter(table.columns, parquetOptionsOf(table).unit);
    if (table.topic !== null) refuseRecords();
  },
  reader: refuseRecords,
  writer: refuseRecords,
};
