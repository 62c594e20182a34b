// Makes tables of a cluster's topics, without CREATE TABLE. The columns are those of the records' schema, if it is in a Schema Registry, or else the fields
// that the newest records have, if these are JSON objects. Otherwise the table has one column with the record's value as text.
import { Admin, adminOptionsFromProperties, Consumer, consumerOptionsFromProperties } from "@blumfeld/client";
import type { RegistryConnection } from "@blumfeld/registry/client";
import { type Field, stringType } from "../types/index.ts";
import { columnsOfObjects } from "./columns-of-objects.ts";
import { RegisteredSchemas } from "./registered-schemas.ts";
import type { CatalogTable } from "./table.ts";

/** To find the columns of a topic, up to `sampledRecordCount` of the newest records of each partition are read, for at most `sampleMsMax` milliseconds. */
const sampledRecordCount = 50;
const sampleMsMax = 5_000;

/** The columns that a topic's records have, and the options of the format that reads them. */
export interface TopicFormat {
  readonly columns: readonly Field[];
  readonly options: readonly (readonly [name: string, value: string])[];
  /** Set if the records are changes of a database's table: how the rows of that table are read. */
  readonly rows?: RowsFormat;
}

export interface RowsFormat extends TopicFormat {
  /** The columns of the primary key. Empty if there is none. */
  readonly key: readonly string[];
}

export interface TablesOfTopic {
  /** The table with a row for each record. */
  readonly records: CatalogTable;
  /** The table whose changes the records are. Null if they are not changes. */
  readonly rows: CatalogTable | null;
}

export class TopicTables {
  readonly #properties: Readonly<Record<string, string>>;
  readonly #schemas: RegisteredSchemas;

  /**
   * `properties`: the settings of Kafka's clients, such as `bootstrap.servers`. `registry`: the Schema Registry with the schemas of the records; null if the
   * user has named none.
   */
  constructor(properties: Readonly<Record<string, string>>, registry: RegistryConnection | null) {
    this.#properties = properties;
    this.#schemas = new RegisteredSchemas(registry);
  }

  /** The names of all topics but Kafka's internal ones, which begin with `__`. */
  async names(): Promise<readonly string[]> {
    await using admin = new Admin(adminOptionsFromProperties(this.#properties).options);
    return (await admin.listTopics()).map(({ name }) => name).filter((name) => !name.startsWith("__"));
  }

  /** Makes the tables for a topic. Null if there is no such topic. */
  async tables(topic: string): Promise<TablesOfTopic | null> {
    if (!(await this.names()).includes(topic)) return null;
    const { options } = consumerOptionsFromProperties(this.#properties);
    await using consumer = new Consumer({ ...options, autoCommit: false });
    const { keys, values } = await sampled(consumer, topic, this.#schemas);
    const format = (await this.#schemas.formatOf(topic, values, keys)) ?? plainFormat(values);
    const { rows } = format;
    return { records: this.#table(topic, format, []), rows: rows ? this.#table(topic, rows, rows.key) : null };
  }

  #table(topic: string, format: TopicFormat, key: readonly string[]): CatalogTable {
    const properties = Object.entries(this.#properties).map(([name, value]): [string, string] => [
      `properties.${name}`,
      value,
    ]);
    return {
      kind: "table",
      columns: format.columns,
      watermark: null,
      primaryKey: key.length === 0 ? null : { name: `PK_${key.join("_")}`, columns: key },
      partitionKeys: [],
      distribution: null,
      options: new Map([
        ["connector", "kafka"],
        ["topic", topic],
        ["scan.startup.mode", "earliest-offset"],
        ...format.options,
        ...properties,
      ]),
      comment: null,
    };
  }
}

function plainFormat(values: readonly Buffer[]): TopicFormat {
  const columns = columnsOfObjects(values.map((value) => value.toString("utf8")));
  if (columns === null) return { columns: [{ name: "value", type: stringType }], options: [["format", "raw"]] };
  return {
    columns,
    options: [
      ["format", "json"],
      ["json.ignore-parse-errors", "true"],
    ],
  };
}

/** The values of a topic's newest records, and the keys of those that have both. */
async function sampled(
  consumer: Consumer,
  topic: string,
  schemas: RegisteredSchemas,
): Promise<{ keys: Buffer[]; values: Buffer[] }> {
  const keys: Buffer[] = [];
  const values: Buffer[] = [];
  const partitions = (await consumer.partitionsFor(topic)).map(({ partition }) => ({ topic, partition }));
  const [firsts, ends] = await Promise.all([consumer.beginningOffsets(partitions), consumer.endOffsets(partitions)]);
  const read = ends.filter(({ offset }, i) => offset > firsts[i]!.offset);
  if (read.length === 0) return { keys, values };
  const first = (partition: number) => firsts.find((each) => each.partition === partition)!.offset;
  consumer.assign(
    read.map(({ offset, partition }) => ({
      topic,
      partition,
      startAt: { offset: Math.max(first(partition), offset - sampledRecordCount) },
    })),
  );
  const signal = AbortSignal.timeout(sampleMsMax);
  for await (const batch of consumer.batches({
    signal,
    until: read.map(({ offset, partition }) => ({ topic, partition, offset })),
  })) {
    for (const { headers, key, value } of batch) {
      if (value === null) continue;
      values.push(await schemas.framed(Buffer.from(value as Uint8Array), headers, topic, "value"));
      if (key !== null) keys.push(await schemas.framed(Buffer.from(key as Uint8Array), headers, topic, "key"));
    }
  }
  return { keys, values };
}
