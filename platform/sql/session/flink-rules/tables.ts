// The connectors, formats and options of a table that Flink lacks, or for which it needs a JAR file.
import type { CatalogTable } from "../../catalog/table.ts";
import type { Place } from "../../errors.ts";
import { type FlinkFinding, fails, finding } from "./finding.ts";

/** The connectors and formats that exist only here, each with what to use on Flink. */
const onlyHere: ReadonlyMap<string, string> = new Map([
  ["connect", "Use one of Flink's connectors, or a topic that Kafka Connect fills or reads."],
  ["ksql", "Use json, csv or raw."],
  ["ksql-confluent", "Use avro-confluent."],
  ["windowed", "Let the writer put the window into the value, and read the key as raw BYTES."],
  ["json-confluent", "Write the topic as json or avro-confluent."],
  ["protobuf-confluent", "Write the topic as protobuf or avro-confluent."],
  ["connect-json", "Write the topic as avro-confluent, or as json with schemas.enable=false."],
  [
    "debezium-connect-json",
    "Use debezium-json with 'debezium-json.schema-include', and decimals and dates as strings.",
  ],
  ["debezium-confluent", "Use debezium-avro-confluent, with REPLICA IDENTITY FULL in PostgreSQL."],
]);

/** The options that exist only here, by connector or format. tools/surface/sql-options.test.ts holds them against the code. */
export const ownOptions: Readonly<Record<string, readonly string[]>> = {
  filesystem: ["csv.header", "csv.ignore-first-line", "sink.compression"],
  iceberg: ["maintenance-enabled"],
  kafka: ["scan.hide-metadata-columns", "scan.watermark.idle-advance"],
  "upsert-kafka": ["scan.hide-metadata-columns", "scan.watermark.idle-advance"],
  protobuf: ["message-name", "schema"],
};

const jars: ReadonlyMap<string, string> = new Map([
  ["kafka", "flink-sql-connector-kafka"],
  ["upsert-kafka", "flink-sql-connector-kafka"],
  ["jdbc", "flink-connector-jdbc and the database's JDBC driver"],
  ["postgres-cdc", "flink-sql-connector-postgres-cdc"],
  ["mysql-cdc", "flink-sql-connector-mysql-cdc and MySQL's JDBC driver"],
  ["elasticsearch-7", "flink-sql-connector-elasticsearch7"],
  ["iceberg", "iceberg-flink-runtime and Hadoop's client"],
  ["faker", "flink-faker"],
  ["avro", "flink-sql-avro"],
  ["avro-confluent", "flink-sql-avro-confluent-registry"],
  ["debezium-avro-confluent", "flink-sql-avro-confluent-registry"],
  ["parquet", "flink-sql-parquet and Hadoop's client"],
  ["protobuf", "flink-sql-protobuf and the message's compiled Java class"],
]);

export function optionFindings(options: ReadonlyMap<string, string>, at: Place): FlinkFinding[] {
  const parts = ["connector", "format", "value.format", "key.format"].flatMap((option) => {
    const name = options.get(option);
    if (name === undefined) return [];
    return [{ name, prefix: option === "connector" ? "" : `${option.replace("format", "")}${name}.`, option }];
  });
  return parts.flatMap(({ name, option, prefix }) => {
    const instead = onlyHere.get(name);
    if (instead !== undefined) return [fails(at, `'${option}' = '${name}' exists only in Blumfeld. ${instead}`)];
    const own = (Object.hasOwn(ownOptions, name) ? ownOptions[name]! : []).filter((each) => options.has(prefix + each));
    const jar = jars.get(name);
    return [
      ...own.map((each) => fails(at, `The option '${prefix}${each}' exists only in Blumfeld.`)),
      ...(jar === undefined ? [] : [finding("needs")(at, `The cluster needs the JAR files of ${jar}.`)]),
      ...(name.endsWith("avro-confluent") &&
      !options.has(`${prefix}url`) &&
      !options.has(`${prefix}schema-registry.url`)
        ? [fails(at, `Flink has no default Schema Registry. Add the option '${prefix}url'.`)]
        : []),
    ];
  });
}

/** What Flink refuses of a table that is read. */
export function sourceFindings({ columns, options }: CatalogTable, at: Place): FlinkFinding[] {
  const connector = options.get("connector");
  if (connector === "postgres-cdc" && !options.has("slot.name"))
    return [fails(at, "Flink CDC has no default replication slot. Add 'slot.name'.")];
  if (connector !== "kafka" && connector !== "upsert-kafka") return [];
  const found: FlinkFinding[] = [];
  if (columns.some(({ metadata }) => metadata?.key === "key"))
    found.push(fails(at, "Flink has no metadata 'key'. Read the key with 'key.format' and 'key.fields'."));
  if (connector === "kafka" && !options.has("scan.startup.mode") && !options.has("properties.group.id"))
    found.push(fails(at, "Flink needs to know where to begin. Add 'scan.startup.mode' = 'earliest-offset'."));
  return found;
}
