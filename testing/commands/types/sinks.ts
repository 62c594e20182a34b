// The sinks of the check. Each writes a table's records, and returns the rows that an outside reader then finds.
import { setTimeout as delay } from "node:timers/promises";
import { type Config, runSink, type SinkConnector, type SinkRecord } from "@blumfeld/connect";
import { connectors, elasticsearchSink, icebergSink, jdbcSink, s3Sink } from "@blumfeld/connectors";
import type { BucketDouble } from "../../support/connect/bucket-double.ts";
import { startSink } from "../../support/connect/connector-lab.ts";
import { databasePassword } from "../compat/connect/databases.ts";
import { type ConvertedRecord, type ConverterName, transformed } from "./conversion.ts";
import type { Database } from "./databases.ts";
import type { FileReader, ReaderName } from "./file-reader.ts";
import type { FoundFields } from "./meaning.ts";
import type { Table } from "./tables.ts";

/** `changes`: Debezium's envelopes. `flattened`: those after ExtractNewRecordState. `rows`: of the JDBC source. */
export type Form = "changes" | "flattened" | "rows";

export interface Delivery {
  readonly table: Table;
  readonly form: Form;
  readonly converter: ConverterName;
  readonly topic: string;
  readonly records: readonly ConvertedRecord[];
}

export interface Sink {
  readonly name: string;
  /** Whether the sink stores every record, so that it also has the rows that were later deleted. */
  readonly isLog?: boolean;
  /** Whether the sink reads the topic's bytes, and not what a converter has made of them. */
  readonly readsTopic?: boolean;
  /** Whether decimals are Base64, as in JsonConverter's default format. */
  readonly encodesDecimals?: boolean;
  takes(delivery: Pick<Delivery, "table" | "form" | "converter">): boolean;
  /** Returns rows or envelopes. Throws if the sink refuses a record. */
  deliver(delivery: Delivery): Promise<FoundFields[]>;
}

const debeziumClass = "io.debezium.connector.jdbc.JdbcSinkConnector";

export async function write(connector: SinkConnector, config: Config, records: readonly SinkRecord[]): Promise<void> {
  await using sink = await startSink(connector, config);
  await sink.put(records);
}

/** Envelopes go through Debezium's sink, and rows through the other. `isCreated`: the sink creates the table. */
export function databaseSink(database: Database, isCreated: boolean): Sink {
  const login = { "connection.url": database.url, "connection.password": databasePassword };
  return {
    name: `${database.name}, ${isCreated ? "table created by the sink" : "the same table"}`,
    takes: ({ table }) => isCreated || table.column.database === database.name,
    async deliver({ form, records, table }) {
      await database.run(`DROP TABLE IF EXISTS copy; ${isCreated ? "" : table.definition("copy")}`);
      const common = { ...login, "insert.mode": "upsert", "delete.enabled": String(form !== "rows") };
      if (form === "changes") {
        const connector = connectors.find(({ otherNames }) => otherNames?.includes(debeziumClass)) as SinkConnector;
        const own = { "connection.username": database.user, "collection.name.format": "copy" };
        const evolution = { "schema.evolution": isCreated ? "basic" : "none" };
        await write(connector, { ...common, ...own, ...evolution, "primary.key.mode": "record_key" }, records);
      } else {
        const own = { "connection.user": database.user, "table.name.format": "copy", "auto.create": `${isCreated}` };
        const key: Config =
          form === "rows" ? { "pk.mode": "record_value", "pk.fields": table.key.join() } : { "pk.mode": "record_key" };
        await write(jdbcSink, { ...common, ...own, ...key }, records);
      }
      return await database.rows("copy");
    },
  };
}

export function fileSink(bucket: BucketDouble, files: FileReader, format: string, reader: ReaderName): Sink {
  return {
    name: `S3 ${format}, read by ${reader}`,
    isLog: true,
    encodesDecimals: format === "Json",
    takes: () => true,
    async deliver({ records }) {
      bucket.objects.clear();
      const count = String(records.filter(({ value }) => value !== null).length);
      const own = { "format.class": `${format}Format`, "flush.size": count, "behavior.on.null.values": "ignore" };
      const rotation = { "rotate.schedule.interval.ms": "500", timezone: "UTC" };
      await using sink = await startSink(s3Sink, { ...bucket.settings, ...own, ...rotation });
      await sink.put(records);
      const end = records.findLast(({ value }) => value !== null)!;
      const offsets = new Map([[{ topic: end.topic, partition: 0 }, records.length]]);
      while (![...(await sink.task.preCommit!(offsets)).values()].some((offset) => offset > end.offset)) {
        await delay(1);
        await sink.put([]);
      }
      const rows: FoundFields[] = [];
      for (const key of [...bucket.objects.keys()].sort())
        rows.push(...(await files.read(reader, bucket.objects.get(key)!)));
      return rows;
    },
  };
}

/** `url` is that of a real Elasticsearch or OpenSearch. */
export function searchSink(url: string, files: FileReader): Sink {
  return {
    name: "Elasticsearch",
    takes: () => true,
    async deliver({ form, records, topic }) {
      const keyed = form === "rows" ? transformed(records, "ValueToKey", { fields: "id" }) : records;
      const config = { "connection.url": url, "behavior.on.null.values": "delete", "linger.ms": "0" };
      const withIds = transformed(keyed, "ExtractField$Key", { field: "id" });
      try {
        await write(elasticsearchSink, config, withIds);
        await fetch(`${url}/${topic}/_refresh`, { method: "POST" });
        const [response] = await files.read("json", await (await fetch(`${url}/${topic}/_search?size=1000`)).text());
        return ((response!.hits as FoundFields).hits as FoundFields[]).map(({ _source }) => _source as FoundFields);
      } finally {
        await fetch(`${url}/${topic}`, { method: "DELETE" });
      }
    },
  };
}

/** `url` is that of a catalog. The options are those of `blum lake add`. */
export function lakeSink(url: string, files: FileReader): Sink {
  const flags = ["auto-create", "evolve-schema", "database-types", "upsert-mode"].map((name) => [
    `iceberg.tables.${name}-enabled`,
    "true",
  ]);
  let count = 0;
  return {
    name: "Iceberg table",
    takes: () => true,
    async deliver({ form, records, table }) {
      const name = `types.t${count++}`;
      const key = form === "rows" && { "iceberg.tables.default-id-columns": table.key.join() };
      const { reported } = await runSink(
        icebergSink,
        { ...Object.fromEntries(flags), ...key, "iceberg.catalog.uri": url, "iceberg.tables": name },
        records,
      );
      if (reported.length > 0) throw reported[0]!.error;
      return files.read("pyiceberg", `${url} ${name}`);
    },
  };
}
