// The kinds of sources, each with every format that it reads, and how the changes of a table get into them.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { schemaOf } from "@blumfeld/connect";
import Database from "libsql";
import type { Fields } from "../../support/sql-change-topics.ts";
import type { Choices } from "../compat/sql/random/choices.ts";
import { changeMessages, type RowChange } from "./change-messages.ts";
import type { Site } from "./site.ts";

export interface SourceTable {
  readonly name: string;
  /** Whether the column `a` is the primary key. */
  readonly hasKey: boolean;
  readonly changes: readonly RowChange[];
}

export interface SourceKind {
  readonly connector: string;
  /** The format, or else what sets this kind apart. */
  readonly format: string;
  /** What it can store: only new rows, the changes of a table with a key, or those of any table. */
  readonly takes: "inserts" | "keyed changes" | "changes";
  /** Stores the changes, and returns the statement that declares the table. */
  store(table: SourceTable, site: Site, choice: Choices): Promise<string>;
}

const columns = "a INT, b STRING, c BIGINT, m DECIMAL(8, 2), ts TIMESTAMP(3)";
/** No row is late with this delay, in whichever order partitions and files are read. */
const watermark = "WATERMARK FOR ts AS ts - INTERVAL '1' HOUR";
const bounded = "'scan.bounded.mode' = 'latest-offset'";

const declare = ({ hasKey, name }: SourceTable, options: string, list = columns): string =>
  `CREATE TABLE ${name} (${list}, ${watermark}${hasKey ? ", PRIMARY KEY (a) NOT ENFORCED" : ""}) WITH (${options})`;

/** CSV needs a literal for NULL, which would otherwise be read as an empty string. */
const formatOptions = (format: string, prefix = ""): string =>
  `'${prefix}format' = '${format}'${format === "csv" ? `, '${prefix}csv.null-literal' = 'none'` : ""}`;

const fileOptions = (path: string, format: string): string =>
  `'connector' = 'filesystem', 'path' = '${path}', ${formatOptions(format)}`;

const boundedTopic = (name: string, { topics }: Site): string =>
  `'topic' = '${name}_topic', 'properties.bootstrap.servers' = '${topics.bootstrap}', ${bounded}`;

const topicOptions = (name: string, site: Site, format: string): string =>
  `'connector' = 'kafka', ${boundedTopic(name, site)}, 'scan.startup.mode' = 'earliest-offset', ${formatOptions(format)}`;

const messageOf = (change: RowChange, format: string): string =>
  JSON.stringify(changeMessages[format]?.(change) ?? change.after);

const writeLines = (path: string, changes: readonly RowChange[], format: string): void =>
  writeFileSync(path, changes.map((change) => `${messageOf(change, format)}\n`).join(""));

function halvesOf({ changes }: SourceTable): (readonly RowChange[])[] {
  const middle = Math.ceil(changes.length / 2);
  return [changes.slice(0, middle), changes.slice(middle)];
}

/** Writes the changes with two jobs, so that later files and snapshots change the rows of earlier ones. */
async function insert(table: SourceTable, site: Site, options: string): Promise<string> {
  const format = table.hasKey ? "debezium-json" : "json";
  const path = join(site.folder, "input.json");
  const input = declare({ ...table, name: "given" }, fileOptions(path, format));
  // Protobuf has no decimals.
  const list = options.includes("'protobuf") ? columns.replace("DECIMAL(8, 2)", "DOUBLE") : columns;
  const statement = declare(table, options, list);
  for (const changes of halvesOf(table)) {
    writeLines(path, changes, format);
    await site.run([input, statement, `INSERT INTO ${table.name} SELECT * FROM given`]);
  }
  return statement;
}

/** Without a key, only a single partition keeps the changes of a row in order. */
function partitionCountOf({ changes, hasKey }: SourceTable, choice: Choices): number {
  return hasKey || changes.every(({ op }) => op === "c") ? 1 + choice.below(3) : 1;
}

const createTopic = (table: SourceTable, site: Site, choice: Choices) =>
  site.admin.createTopic({ name: `${table.name}_topic`, partitions: partitionCountOf(table, choice) });

/** Some of the records get a byte order mark. */
async function produce(table: SourceTable, site: Site, choice: Choices, format: string): Promise<void> {
  await createTopic(table, site, choice);
  const records = table.changes.map((change) => ({
    topic: `${table.name}_topic`,
    key: table.hasKey ? JSON.stringify({ a: (change.after ?? change.before)!.a }) : null,
    value: (format !== "raw" && choice.is(4) ? "\ufeff" : "") + messageOf(change, format),
  }));
  await site.producer.send(records);
}

async function upsert(table: SourceTable, site: Site, choice: Choices, format: string): Promise<string> {
  await createTopic(table, site, choice);
  const options = `'connector' = 'upsert-kafka', ${boundedTopic(table.name, site)},
    ${formatOptions(choice.of([format, "raw"]), "key.")}, ${formatOptions(format, "value.")},
    'value.fields-include' = '${choice.of(["ALL", "EXCEPT_KEY"])}'`;
  return insert(table, site, options);
}

/** Writes a table as ksqlDB does. With the key format `windowed`, every row is in the first window after 1970. */
async function ksqlTable(table: SourceTable, site: Site, choice: Choices, keyFormat: string): Promise<string> {
  await createTopic(table, site, choice);
  const isWindowed = keyFormat === "windowed";
  const records = table.changes.map(({ after, before }) => {
    const key = Buffer.alloc(isWindowed ? 12 : 4);
    key.writeInt32BE(Number((after ?? before)!.a));
    const value = after === undefined ? null : JSON.stringify({ ...after, ts: Date.parse(`${after.ts}Z`) });
    return { topic: `${table.name}_topic`, key, value };
  });
  await site.producer.send(records);
  const options = `'connector' = 'upsert-kafka', ${boundedTopic(table.name, site)}, 'key.format' = '${keyFormat}',
    'value.format' = 'ksql', 'value.fields-include' = 'EXCEPT_KEY'`;
  if (!isWindowed) return declare(table, `${options}, 'key.ksql.encoding' = 'KAFKA'`);
  const list = `${columns}, opens BIGINT, closes BIGINT, PRIMARY KEY (a, opens, closes) NOT ENFORCED`;
  return declare({ ...table, hasKey: false }, `${options}, 'key.windowed.size-ms' = '1000'`, list);
}

const capturedColumns = {
  a: schemaOf("int32", { isOptional: true }),
  b: schemaOf("string", { isOptional: true }),
  c: schemaOf("int32", { isOptional: true }),
  m: schemaOf("string", { isOptional: true }),
  ts: schemaOf("int64", { name: "io.debezium.time.Timestamp" }),
};

/** Writes Debezium's messages through one of Connect's converters. */
async function capture(table: SourceTable, site: Site, choice: Choices, converter: string): Promise<void> {
  const { hasKey, name } = table;
  const timed = (row?: Fields) => row && { ...row, ts: BigInt(Date.parse(`${row.ts}Z`)) };
  const changes = table.changes.map(({ after, before, op }) => ({ op, before: timed(before), after: timed(after) }));
  const partitionCount = partitionCountOf(table, choice);
  await site.topics.write(
    { topic: `${name}_topic`, columns: capturedColumns, key: hasKey ? ["a"] : [], converter, partitionCount },
    changes.flatMap((change) =>
      hasKey && change.op === "d" ? [change, { ...change, op: "tombstone" as const }] : [change],
    ),
  );
}

/** Writes rows as JsonConverter does, each with its schema. */
async function produceWithSchemas(table: SourceTable, site: Site, choice: Choices): Promise<void> {
  await createTopic(table, site, choice);
  const fields = Object.entries(capturedColumns).map(([field, { name, type }]) => ({
    field,
    name,
    type,
    optional: true,
  }));
  const records = table.changes.map(({ after }) => {
    const payload = { ...after, ts: Date.parse(`${after!.ts}Z`) };
    return { topic: `${table.name}_topic`, value: JSON.stringify({ schema: { type: "struct", fields }, payload }) };
  });
  await site.producer.send(records);
}

/** Reads a topic by its name, without a declaration. */
const viewOfTopic = ({ name }: SourceTable): string =>
  `CREATE VIEW ${name} AS SELECT CAST(a AS INT) AS a, b, CAST(c AS BIGINT) AS c, CAST(m AS DECIMAL(8, 2)) AS m, ts
    FROM \`${name}_topic\` /*+ OPTIONS(${bounded}) */`;

const icebergOptions = async (site: Site): Promise<string> =>
  `'connector' = 'iceberg', 'catalog-database' = 'random', 'uri' = '${await site.catalogUrl()}'`;

type Store = (table: SourceTable, site: Site, choice: Choices, format: string) => Promise<string>;

const kinds = (connector: string, takes: SourceKind["takes"], formats: readonly string[], store: Store): SourceKind[] =>
  formats.map((format) => ({ connector, format, takes, store: (...args) => store(...args, format) }));

const rowFormats = ["json", "csv", "avro", "protobuf", "avro-confluent", "protobuf-confluent", "json-confluent"];
const changeFormats = Object.keys(changeMessages);
const converters = ["AvroConverter", "ProtobufConverter", "JsonSchemaConverter"];

export const sourceKinds: readonly SourceKind[] = [
  ...kinds("kafka", "inserts", rowFormats, async (table, site, choice, format) => {
    await createTopic(table, site, choice);
    return insert(table, site, topicOptions(table.name, site, format));
  }),
  ...kinds("kafka", "inserts", ["raw"], async (table, site, choice, format) => {
    await produce(table, site, choice, format);
    const computed = columns.replace(/([a-z]+) (\w+(?:\(.*?\))?)/g, "$1 AS CAST(JSON_VALUE(line, '$$.$1') AS $2)");
    return declare(table, topicOptions(table.name, site, format), `line STRING, ${computed}`);
  }),
  ...kinds("kafka", "changes", changeFormats, async (table, site, choice, format) => {
    await produce(table, site, choice, format);
    return declare(table, topicOptions(table.name, site, format));
  }),
  ...kinds(
    "kafka",
    "changes",
    ["debezium-avro-confluent", "debezium-confluent"],
    async (table, site, choice, format) => {
      await capture(table, site, choice, format.includes("avro") ? "AvroConverter" : choice.of(converters));
      return declare(table, topicOptions(table.name, site, format));
    },
  ),
  ...kinds("kafka", "changes", ["debezium-connect-json"], async (table, site, choice, format) => {
    await capture(table, site, choice, "JsonConverter");
    return declare(table, topicOptions(table.name, site, format));
  }),
  ...kinds("kafka", "inserts", ["connect-json"], async (table, site, choice, format) => {
    await produceWithSchemas(table, site, choice);
    return declare(table, topicOptions(table.name, site, format));
  }),
  ...kinds("upsert-kafka", "keyed changes", rowFormats, upsert),
  ...kinds("upsert-kafka", "keyed changes", ["ksql", "windowed"], ksqlTable),
  ...kinds("upsert-kafka", "keyed changes", ["ksql-confluent"], async (table, site, choice, format) => {
    const written = await upsert(table, site, choice, "avro-confluent");
    return written.replaceAll("avro-confluent", format);
  }),
  ...kinds("a topic's name", "keyed changes", ["a job's result"], async (table, site, choice) => {
    await upsert(table, site, choice, choice.of(rowFormats));
    return viewOfTopic(table);
  }),
  ...kinds(
    "a topic's name",
    "keyed changes",
    [...converters, "JsonConverter"],
    async (table, site, choice, converter) => {
      await capture(table, site, choice, converter);
      return viewOfTopic(table);
    },
  ),
  ...kinds("filesystem", "inserts", ["json", "csv", "avro", "parquet"], (table, site, _, format) =>
    insert(table, site, fileOptions(join(site.folder, table.name), format)),
  ),
  ...kinds("filesystem", "changes", changeFormats, async (table, site, _, format) => {
    const folder = join(site.folder, table.name);
    mkdirSync(folder);
    for (const [at, changes] of halvesOf(table).entries()) writeLines(join(folder, `${at}.json`), changes, format);
    return declare(table, fileOptions(folder, format));
  }),
  ...kinds("jdbc", "keyed changes", ["SQLite"], (table, site) => {
    const path = join(site.folder, `${table.name}.db`);
    const database = new Database(path);
    database.exec("CREATE TABLE t (a INTEGER PRIMARY KEY, b TEXT, c INTEGER, m DECIMAL(8, 2), ts TIMESTAMP)");
    database.close();
    return insert(table, site, `'connector' = 'jdbc', 'url' = 'jdbc:sqlite:${path}', 'table-name' = 't'`);
  }),
  ...(["inserts", "keyed changes"] as const).flatMap((takes) =>
    kinds("iceberg", takes, [takes], async (table, site) => insert(table, site, await icebergOptions(site))),
  ),
];
