// Makes tables of a cluster's topics, without CREATE TABLE. The columns are those of the records' schema, if it is in a
// Schema Registry, or else the fields of the records, if most of them are JSON objects. Otherwise the table has one
// column with the record's value as text. A keyed table has the columns that its writer has declared.

import { isUtf8 } from "node:buffer";
import {
  Admin,
  adminOptionsFromProperties,
  Consumer,
  consumerOptionsFromProperties,
  describeTable,
  type Message,
  type TableDefinition,
  type TableDescription,
} from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import { type Assumed, nothingAssumed } from "@blumfeld/registry/assumed";
import type { RegistryConnection } from "@blumfeld/registry/client";
import type { ConnectorHost } from "../connectors/connector.ts";
import type { ClusterLogin } from "../connectors/kafka/cluster-login.ts";
import { ClusterWatch } from "../connectors/kafka/cluster-watch.ts";
import {
  bigintType,
  bytesType,
  type Field,
  intType,
  mapType,
  type SqlType,
  stringType,
  timestampLtzType,
} from "../types/index.ts";
import { Lateness, type NumberColumn, ObjectColumns, type TimeColumn } from "./columns-of-objects.ts";
import { embeddedRows } from "./connect-rows.ts";
import { type FoundFormats, plainJsonOptions, withDeclaredColumns } from "./declared-columns.ts";
import { definedTables } from "./defined-tables.ts";
import { inferredDefinition, isComplete } from "./inferred-definition.ts";
import { RegisteredSchemas } from "./registered-schemas.ts";
import type { CatalogTable } from "./table.ts";
import { type SampleSize, TopicSample } from "./topic-sample.ts";

/** Older records add no field to an object that has this many. Its keys are probably data, such as ids. */
const olderFieldsMax = 1000;

/** The columns that a topic's records have, and the options of the format that reads them. */
export interface TopicFormat {
  readonly columns: readonly Field[];
  readonly options: readonly (readonly [name: string, value: string])[];
  /** Set if the records are changes of a database's table, or wrap a row and its schema: how the rows are read. */
  readonly rows?: RowsFormat;
}

export interface RowsFormat extends TopicFormat {
  /** The columns of the primary key. Empty if there is none. */
  readonly key: readonly string[];
}

export interface TablesOfTopic {
  /** What the cluster knows of the topic as a keyed table. Missing if the topic does not exist yet. */
  readonly description?: TableDescription;
  /** The table with a row for each record. */
  readonly records: CatalogTable;
  /** The table whose changes the records are. Null if they are not changes. */
  readonly rows: CatalogTable | null;
  /** Like `records`, with only the columns that the newest records show. */
  readonly newest: CatalogTable;
  /** The columns of `records` that have times as strings. */
  readonly times: ReadonlyMap<string, TimeColumn>;
  /** The columns of `records` that have numbers as strings. Missing: none. */
  readonly numbers?: ReadonlyMap<string, NumberColumn> | undefined;
  /** Whether some of the newest records have a key and no value, which deletes the key in a table. */
  readonly hasTombstones?: boolean;
  /** The types of the records' metadata, by its keys. */
  readonly metadata: ReadonlyMap<string, SqlType>;
  /** How far the records' timestamps are out of order within a partition. */
  readonly latenessMs: number;
}

/** The user of a gateway, as whom topics are listed and sampled. */
export interface TopicUser {
  readonly login: ClusterLogin;
  /** Those of the topics that the user may read or write, each with whether the user may read it. */
  usable(topics: readonly string[]): Promise<ReadonlyMap<string, boolean>>;
  /** Rejects if the user has no right on a topic of this name. */
  require(topic: string, operation: "read" | "write"): Promise<void>;
}

export class TopicTables {
  readonly #properties: Readonly<Record<string, string>>;
  readonly #schemas: RegisteredSchemas;
  readonly #watch: ClusterWatch;
  readonly #user: TopicUser | undefined;
  readonly #assumed: Assumed;

  /**
   * `properties`: the settings of Kafka's clients, such as `bootstrap.servers`. `registry`: the Schema Registry with the schemas of the records; null if the
   * user has named none.
   */
  constructor(
    properties: Readonly<Record<string, string>>,
    registry: RegistryConnection | null,
    host: Pick<ConnectorHost, "timers" | "warn">,
    user?: TopicUser,
    assumed = nothingAssumed,
  ) {
    this.#assumed = assumed;
    this.#user = user;
    this.#properties = properties;
    this.#schemas = new RegisteredSchemas(registry, assumed.schemas);
    this.#watch = new ClusterWatch(new Map(Object.entries(properties)), { ...host, login: user?.login });
  }

  /** The names of all topics but Kafka's internal ones, which begin with `__`. */
  async names(): Promise<readonly string[]> {
    await using admin = this.#newAdmin();
    const names = await this.#listed(admin);
    return this.#user === undefined ? names : [...(await this.#user.usable(names)).keys()];
  }

  #newAdmin(): Admin {
    const { options } = adminOptionsFromProperties(this.#properties);
    return new Admin({ ...options, ...this.#user?.login.client });
  }

  async #listed(admin: Admin): Promise<readonly string[]> {
    return (await this.#watch.during(admin.listTopics()))
      .map(({ name }) => name)
      .filter((name) => !name.startsWith("__"));
  }

  /**
   * Makes the tables for a topic. Null if there is no such topic. `operation`: what the statement does with it.
   * `wantsRows`: whether a definition counts even if the name of the topic means its records.
   */
  async tables(
    topic: string,
    size: SampleSize = "full",
    operation: "read" | "write" = "read",
    wantsRows = false,
  ): Promise<TablesOfTopic | null> {
    await using admin = this.#newAdmin();
    const isListed = (await this.#listed(admin)).includes(topic);
    const isReadable = isListed && (this.#user === undefined || (await this.#user.usable([topic])).get(topic) === true);
    if (!isReadable) await this.#user?.require(topic, operation);
    const coming = this.#assumed.topics.find(({ name }) => name === topic);
    if (coming?.partitions === 0) return null;
    if (!isListed) return coming === undefined ? null : await this.#emptyTables(topic);
    const { options } = consumerOptionsFromProperties(this.#properties);
    // A quick sample needs little of each place, so a large fetch would be wasted.
    const fetches = size === "quick" ? { partitionBytesMax: 64 * 1024 } : {};
    await using consumer = new Consumer({ ...options, ...this.#user?.login.client, ...fetches, autoCommit: false });
    const description = await describeTable(admin, topic);
    const { definition, readsRecords } = description;
    const sample = await TopicSample.open(consumer, topic, isReadable);
    const isDefined = definition !== null && (wantsRows || !readsRecords);
    const found = await sampledFormats(sample, topic, this.#schemas, size, isDefined ? definition : null);
    const { format, newest, numbers, times } = found;
    const common = { description, metadata: metadataOf(found.records), latenessMs: found.latenessMs };
    if (found.definition !== null) {
      const place = [["topic", topic] as const, ...this.#clientOptions()];
      const tables = definedTables(found.definition, place, this.#schemas.tableUrl);
      return { ...common, ...tables, newest: tables.records, times: new Map() };
    }
    const { rows } = format;
    return {
      ...common,
      records: this.#table(topic, format, []),
      rows: rows ? this.#table(topic, rows, rows.key) : null,
      newest: this.#table(topic, newest, []),
      times,
      numbers,
      hasTombstones: found.hasTombstones,
    };
  }

  /** The tables that a topic will have when it has just been created. */
  async #emptyTables(topic: string): Promise<TablesOfTopic> {
    const known = await this.#schemas.formatOf(topic, []);
    const { format, times } =
      known === null
        ? withDeclaredColumns(onlyFormat(rawFormat), await this.#schemas.plainSchemaOf(topic))
        : onlyFormat(known);
    const records = this.#table(topic, format, []);
    const rows = format.rows ? this.#table(topic, format.rows, format.rows.key) : null;
    return { records, rows, newest: records, times, metadata: metadataOf([]), latenessMs: 0 };
  }

  #clientOptions(): [string, string][] {
    return Object.entries(this.#properties).map(([name, value]) => [`properties.${name}`, value]);
  }

  #table(topic: string, format: TopicFormat, key: readonly string[]): CatalogTable {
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
        ...this.#clientOptions(),
      ]),
      comment: null,
    };
  }
}

const rawFormat: TopicFormat = { columns: [{ name: "value", type: stringType }], options: [["format", "raw"]] };

const onlyFormat = (format: TopicFormat): FoundFormats => ({ format, newest: format, times: new Map() });

/** Finds the formats of a topic's records, and completes its definition. A complete one needs only the newest records. */
async function sampledFormats(
  sample: TopicSample,
  topic: string,
  schemas: RegisteredSchemas,
  size: SampleSize,
  declared: TableDefinition | null,
) {
  const newest = await sample.newest();
  const records = newest.filter(({ value }) => value !== null);
  // An MQTT client deletes a retained message with an empty one.
  const hasTombstones = newest.some(({ key, valueLength }) => key !== null && valueLength <= 0);
  const keys: Buffer[] = [];
  const values: Buffer[] = [];
  const lateness = new Lateness();
  for (const { headers, key, partition, timestamp, value } of records) {
    values.push(await schemas.framed(Buffer.from(value as Uint8Array), headers, topic, "value"));
    if (key !== null) keys.push(await schemas.framed(Buffer.from(key as Uint8Array), headers, topic, "key"));
    lateness.add(timestamp, -1 - partition);
  }
  const known = declared !== null && isComplete(declared) ? rawFormat : await schemas.formatOf(topic, values, keys);
  let formats = known === null ? await plainFormats(sample, size, values, lateness) : onlyFormat(known);
  if (known === null && (values.length === 0 || formats.format.options === plainJsonOptions))
    formats = withDeclaredColumns(formats, await schemas.plainSchemaOf(topic));
  // Older records without a schema would give the topic further columns.
  const hasSchemas =
    formats.format.columns
      .map(({ name }) => name)
      .toSorted()
      .join() === "payload,schema";
  const rows = known === null && declared === null && hasSchemas ? embeddedRows(records) : null;
  if (rows !== null) formats = { ...formats, format: { ...formats.format, rows } };
  // The newest values alone may be integers where older ones have fractions.
  if (declared !== null && known === null && formats.format === rawFormat)
    await sample.throughout("full", meanBytes(values), ({ value }) => value && values.push(Buffer.from(value)));
  const registeredKeys = (own: readonly Buffer[]) => schemas.keyFormatOf(topic, own);
  const definition =
    declared && (await inferredDefinition(declared, { keys, values, format: formats.format, registeredKeys }));
  return { ...formats, definition, records, hasTombstones, latenessMs: lateness.msMax };
}

/** A table's definition with all its columns. Null if some have to be inferred, and the topic has no row yet. */
export async function completeDefinition(
  consumer: Consumer,
  topic: string,
  declared: TableDefinition,
  registry: RegistryConnection | null,
): Promise<TableDefinition | null> {
  if (isComplete(declared)) return declared;
  const sample = await TopicSample.open(consumer, topic);
  const { definition, records } = await sampledFormats(
    sample,
    topic,
    new RegisteredSchemas(registry),
    "full",
    declared,
  );
  return records.length === 0 ? null : definition;
}

const meanBytes = (values: readonly Buffer[]): number =>
  sum(values, ({ length }) => length) / Math.max(1, values.length);

function jsonFormat({ columns }: ObjectColumns): TopicFormat {
  if (columns.length === 0) return rawFormat;
  return { columns, options: plainJsonOptions };
}

/** Finds the columns of records that have no registered schema. Also adds the records' timestamps to `lateness`. */
async function plainFormats(
  sample: TopicSample,
  size: SampleSize,
  values: readonly Buffer[],
  lateness: Lateness,
): Promise<FoundFormats> {
  const objects = new ObjectColumns();
  // The newest records come first, so their fields do too. Each is a sequence of its own, because it is read again.
  const others = values.filter((value, at) => !objects.add(value.toString(), -1 - at));
  const newest = others.length === 0 ? jsonFormat(objects) : rawFormat;
  let majority = 0;
  await sample.throughout(size, meanBytes(values), ({ partition, timestamp, value }) => {
    if (value === null) return;
    lateness.add(timestamp, partition);
    majority += objects.add((value as Buffer).toString(), partition, olderFieldsMax) ? 1 : -1;
  });
  const format = majority >= 0 || newest !== rawFormat ? jsonFormat(objects) : rawFormat;
  if (format === rawFormat) return { format, newest, times: new Map() };
  return { format, newest, times: objects.times, numbers: objects.numbers };
}

/** Keys and the values of headers are strings if those of all these records are text, and otherwise bytes. */
function metadataOf(records: readonly Message[]): Map<string, SqlType> {
  const typeOf = (all: readonly unknown[]): SqlType =>
    (all as (Buffer | null)[]).every((each) => each === null || (isUtf8(each) && !each.includes(0)))
      ? stringType
      : bytesType;
  const headerValues = records.flatMap(({ headers }) => headers.map(({ value }) => value));
  return new Map([
    ["key", typeOf(records.map(({ key }) => key))],
    ["timestamp", timestampLtzType(3)],
    ["partition", intType],
    ["offset", bigintType],
    ["headers", mapType(stringType, typeOf(headerValues))],
  ]);
}
