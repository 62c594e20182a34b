// The formats that a table's option `format` can name.

import { SqlError } from "../errors.ts";
import { avroConfluent } from "./avro/avro-confluent.ts";
import { avroFormat } from "./avro/avro-format.ts";
import { debeziumAvroConfluent } from "./avro/debezium-avro-confluent.ts";
import { csvFormat } from "./csv/csv-format.ts";
import { connectJson, debeziumConnectJson } from "./debezium/connect-json.ts";
import { debeziumConfluent } from "./debezium/debezium-confluent.ts";
import type { Format } from "./format.ts";
import { canalJson, debeziumJson, maxwellJson, oggJson } from "./json/change-formats.ts";
import { jsonConfluent } from "./json/json-confluent.ts";
import { jsonFormat } from "./json/json-format.ts";
import { ksqlConfluent, ksqlFormat } from "./ksql/ksql-format.ts";
import { parquetFormat } from "./parquet/parquet-format.ts";
import { protobufConfluent } from "./protobuf/protobuf-confluent.ts";
import { protobufFormat } from "./protobuf/protobuf-format.ts";
import { rawFormat } from "./raw-format.ts";
import type { SessionRegistry } from "./registry/registry-options.ts";
import { windowedFormat } from "./windowed-format.ts";

export * from "./format.ts";

/** All formats. `registry`: the Schema Registry of tables that name none. */
export const formatsWith = (registry: SessionRegistry): readonly Format[] => [
  jsonFormat,
  csvFormat,
  rawFormat,
  debeziumJson,
  canalJson,
  maxwellJson,
  oggJson,
  avroFormat,
  avroConfluent(registry),
  debeziumAvroConfluent(registry),
  debeziumConfluent(registry),
  connectJson,
  debeziumConnectJson,
  protobufFormat,
  protobufConfluent(registry),
  jsonConfluent(registry),
  parquetFormat,
  ksqlFormat,
  ksqlConfluent(registry),
  windowedFormat((name) => formatFinder(registry)(name)),
];

/** Returns the function that finds a format by its name, and throws an SqlError if there is none. */
export function formatFinder(registry: SessionRegistry = null): (name: string) => Format {
  const byName = new Map(formatsWith(registry).map((format) => [format.name, format]));
  return (name) => {
    const found = byName.get(name);
    if (found !== undefined) return found;
    throw new SqlError("validate", `There is no format '${name}'. There are ${[...byName.keys()].join(", ")}.`);
  };
}
