// Sends seeded random tables through each source, converter and sink, and compares what arrives with the database.

import { createHash } from "node:crypto";
import { startCatalog } from "@blumfeld/catalog";
import type { Config, ConnectRecord, Schema } from "@blumfeld/connect";
import { seededRandom } from "@blumfeld/core/base";
import { RegistryFixture } from "@blumfeld/registry/test-support/registry-fixture.ts";
import { jsonSchemaFormat, protobufFormat } from "@blumfeld/schemas";
import { startBroker } from "blumfeld";
import { BucketDouble } from "../../support/connect/bucket-double.ts";
import { startJsonServer } from "../../support/json-server.ts";
import { startOpenSearch } from "../compat/connect/search.ts";
import { type Column, columns } from "./columns.ts";
import { type ConverterName, converted, converterNames, transformed } from "./conversion.ts";
import { openMariadb, openPostgresql } from "./databases.ts";
import { startFileReader, UnreadableError } from "./file-reader.ts";
import { differences } from "./judge.ts";
import type { Convention, FoundFields } from "./meaning.ts";
import { startMongodbSink, startRabbitmqSink, startRedisSink } from "./server-sinks.ts";
import { type Delivery, databaseSink, type Form, fileSink, lakeSink, type Sink, searchSink } from "./sinks.ts";
import { capture, type Source, sources } from "./sources.ts";
import { sqlSink } from "./sql-sink.ts";
import { type Table, tableOf } from "./tables.ts";

export interface Way {
  readonly column: Column;
  readonly source: Source;
  readonly form: Form;
  readonly converter: ConverterName;
  readonly sink: string;
}

export interface Result extends Way {
  /** `broken`: a reader cannot open what was written, or the error is one of JavaScript. */
  readonly verdict: "same" | "changed" | "refused" | "broken";
  readonly details: readonly string[];
}

export interface CheckOptions {
  readonly seed: number;
  /** The share of all combinations that are tried, from 0 to 1. */
  readonly share: number;
  readonly takesColumn?: (column: Column) => boolean;
  readonly takesSource?: (source: Source) => boolean;
  readonly takesSink?: (name: string) => boolean;
  readonly onProgress?: (done: number, total: number, results: readonly Result[]) => void;
}

export async function checkTypes(options: CheckOptions): Promise<{ results: Result[]; deliveries: number }> {
  const { seed, share, takesColumn = () => true, takesSink = () => true, takesSource = () => true } = options;
  await using broker = await startBroker({ storage: "memory", port: 0 });
  const fixture = new RegistryFixture({}, { JSON: jsonSchemaFormat, PROTOBUF: protobufFormat });
  await using registry = await startJsonServer((method, target, body) => fixture.ask(method, target, body));
  await using postgresql = await openPostgresql();
  await using mariadb = await openMariadb();
  await using files = await startFileReader();
  await using bucket = await BucketDouble.start();
  await using search = takesSink("Elasticsearch") ? await startOpenSearch() : null;
  await using mongodb = takesSink("MongoDB") ? await startMongodbSink() : null;
  await using redis = takesSink("Redis") ? await startRedisSink(files) : null;
  await using rabbitmq = takesSink("RabbitMQ") ? await startRabbitmqSink(files) : null;
  await using sql = sqlSink(broker.bootstrap, registry.url);
  await using catalog = await startCatalog({
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: { warehouse: files.folder },
  });
  const sinks = [
    ...[postgresql, mariadb].flatMap((database) => [databaseSink(database, false), databaseSink(database, true)]),
    fileSink(bucket, files, "Json", "json"),
    fileSink(bucket, files, "Avro", "fastavro"),
    fileSink(bucket, files, "Parquet", "pyarrow"),
    fileSink(bucket, files, "Parquet", "DuckDB"),
    ...(search === null ? [] : [searchSink(search.url, files)]),
    sql,
    lakeSink(catalog.url, files),
    ...[mongodb, redis, rabbitmq].filter((sink) => sink !== null),
  ].filter(({ name }) => takesSink(name));

  const random = seededRandom(seed);
  const deliveries = new Deliveries(registry.url);
  const results: Result[] = [];
  const tables = columns.map((column, at) => tableOf(column, at, seed)).filter(({ column }) => takesColumn(column));
  const runs = [postgresql, mariadb].map((database) => ({
    database,
    tables: tables.filter(({ column }) => column.database === database.name),
    sources: sources.filter((source) => (source.database ?? database.name) === database.name && takesSource(source)),
  }));
  const total = runs.reduce((sum, run) => sum + run.tables.length * run.sources.length, 0);
  let done = 0;
  for (const { database, sources, tables } of runs.filter((run) => run.tables.length > 0)) {
    for (const table of tables) await database.run(table.creation);
    for (const source of sources)
      for (const [table, records] of await capture(source, database, tables, broker.bootstrap)) {
        const expected = await database.rows(table.name);
        for (const form of source.kind === "JDBC" ? (["rows"] as const) : (["changes", "flattened"] as const))
          for (const converter of converterNames) {
            const chosen = sinks.filter((sink) => sink.takes({ table, form, converter }) && random.fraction() < share);
            if (chosen.length === 0) continue;
            const delivery = await deliveries.prepare({ table, form, converter }, records);
            for (const sink of chosen) {
              const found = delivery instanceof Error ? delivery : await deliveries.deliver(sink, delivery);
              const way = { column: table.column, source, form, converter, sink: sink.name };
              if (found instanceof Error) results.push({ ...way, ...verdictOf(found) });
              else {
                const convention = conventionOf(records as ConnectRecord[], source.config, sink);
                const mayHaveDeletedRows = sink.isLog === true && form === "flattened";
                const details = differences(table.column, expected, found, convention, mayHaveDeletedRows);
                results.push({ ...way, verdict: details.length === 0 ? "same" : "changed", details });
              }
            }
          }
        options.onProgress?.(++done, total, results);
      }
  }
  return { results, deliveries: deliveries.count };
}

function verdictOf(error: Error): Pick<Result, "verdict" | "details"> {
  const ofJavaScript = /Cannot (read|convert)|is not (a function|iterable)|Invalid time value|Received |undefined/;
  const isBroken = error instanceof UnreadableError || ofJavaScript.test(error.message);
  return { verdict: isBroken ? "broken" : "refused", details: [error.message] };
}

function conventionOf(records: readonly ConnectRecord[], config: Config, sink: Sink): Convention {
  const field = (schema: Schema | null | undefined, name: string) =>
    schema?.fields?.find((each) => each.name === name)?.schema;
  const value = records[0]?.valueSchema;
  const schema = field(field(value, "after") ?? value, "v");
  return {
    schemaName: (schema?.valueSchema ?? schema)?.name,
    isBytes: schema?.type === "bytes",
    encoding: config["binary.handling.mode"] === "hex" ? "hex" : "base64",
    scale: sink.encodesDecimals === true ? (schema?.valueSchema ?? schema)?.parameters?.scale : undefined,
  };
}

/** Most modes and converters leave most types as they are. So a sink gets the same records only once. */
class Deliveries {
  readonly #registryUrl: string;
  readonly #prepared = new Map<string, (Delivery & { readonly digest: string }) | Error>();
  readonly #found = new Map<string, FoundFields[] | Error>();

  constructor(registryUrl: string) {
    this.#registryUrl = registryUrl;
  }

  get count(): number {
    return this.#found.size;
  }

  async prepare(way: { table: Table; form: Form; converter: ConverterName }, given: ConnectRecord[] | Error) {
    if (given instanceof Error) return given;
    return await once(this.#prepared, `${way.form} ${way.converter} ${way.table.name} ${digestOf(given)}`, async () => {
      const topic = `topic${this.#prepared.size}`;
      const formed =
        way.form === "flattened" ? transformed(given, "io.debezium.transforms.ExtractNewRecordState") : given;
      const records = await converted(formed, way.converter, topic, this.#registryUrl);
      return { ...way, topic, records, digest: digestOf(records) };
    });
  }

  deliver(sink: Sink, delivery: Delivery & { readonly digest: string }): Promise<FoundFields[] | Error> {
    const key = [sink.name, delivery.table.name, delivery.digest, sink.readsTopic === true ? delivery.converter : ""];
    return once(this.#found, key.join(), () => sink.deliver(delivery));
  }
}

async function once<Value>(known: Map<string, Value | Error>, key: string, make: () => Promise<Value>) {
  if (!known.has(key)) known.set(key, await make().catch((error: Error) => error));
  return known.get(key)!;
}

const digests = new WeakMap<readonly ConnectRecord[], string>();

/** Leaves out the times and log positions of envelopes, which differ from run to run. */
function digestOf(records: readonly ConnectRecord[]): string {
  if (digests.has(records)) return digests.get(records)!;
  const contents = records.map(({ key, value }) => {
    const { after, before, op } = (value ?? {}) as Record<string, unknown>;
    return [key, op === undefined ? value : [op, before, after]];
  });
  const schemas = [...new Set(records.flatMap(({ keySchema, valueSchema }) => [keySchema, valueSchema]))];
  const text = JSON.stringify([schemas, contents], (_, part) => {
    if (typeof part === "number" || typeof part === "bigint") return `${typeof part} ${part}`;
    return part instanceof Map ? [...part] : part;
  });
  digests.set(records, createHash("sha256").update(text).digest("hex"));
  return digests.get(records)!;
}
