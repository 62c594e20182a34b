// The connectors of a seed's pipeline, and for each copy a reader that is not ours: DuckDB, or the copy's own server.
import { sinkOptions } from "@blumfeld/cli/lake/add.ts";
import { databaseConnectors, type PlannedConnector } from "@blumfeld/cli/lake/database-connectors.ts";
import type { Config } from "@blumfeld/connect";
import { databasePassword } from "../compat/connect/databases.ts";
import { visitsTable } from "./changes.ts";
import type { Row } from "./judge.ts";
import type { Setup } from "./plan.ts";
import { copiesDatabase, type Servers } from "./servers.ts";
import { marksTable, type Source } from "./sources.ts";
import { users } from "./sql-client.ts";

export interface Copy {
  readonly title: string;
  readonly sink: PlannedConnector;
  rowsOf(table: string): Promise<readonly Row[]>;
  /** What the manual asks for before `blum resync`, if this is a notice of the sink. */
  prepareRepair?(table: string, noticeText: string): Promise<boolean>;
}

export interface Parts {
  readonly servers: Servers;
  readonly source: Source;
  readonly setup: Setup;
  /** Of the database, and the beginning of the names of its topics, connectors and copies. */
  readonly name: string;
  readonly serverId: number;
  /** Set if the lake's sinks do not use the worker's catalog directly. */
  readonly catalogUrl: string | undefined;
}

export const commitIntervalMs = 1500;

const converters = { "key.converter": "JsonConverter", "value.converter": "JsonConverter" };
const tablesOf = ({ source }: Parts): string => `${source.namespace}\\.t\\d`;
const topicsOf = (parts: Parts): string => `${parts.name}\\.${tablesOf(parts)}`;

/** The source and the lake's sinks are those of `blum lake add --database`. */
function lakeConnectors(parts: Parts): PlannedConnector[] {
  const { catalogUrl, name, serverId, servers, setup, source } = parts;
  const flags = {
    interval: String(commitIntervalMs / 1000),
    set: ["consumer.override.metadata.max.age.ms=2000", `iceberg.tables.index-dir=${servers.folder}`],
    ...(catalogUrl !== undefined && { catalog: catalogUrl }),
  };
  return databaseConnectors({
    url: source.url,
    name,
    tables: `${tablesOf(parts)},${source.namespace}\\.(${marksTable}|${visitsTable})`,
    keyless: setup.hasVisits ? [{ namespace: source.namespace, name: visitsTable }] : [],
    bootstrap: servers.bootstrap,
    sinkOptions: (connector) => sinkOptions(connector, flags),
    sourceOptions: {
      "blumfeld.resync.mode": setup.isAutomatic ? "auto" : "manual",
      "tombstones.on.delete": String(setup.hasTombstones),
      "topic.creation.default.partitions": String(setup.partitionCount),
      "topic.creation.default.replication.factor": "1",
      ...(setup.engine === "postgresql" && { "publication.autocreate.mode": setup.publication }),
      ...(setup.guardPolls && setup.publication === "filtered" && { "blumfeld.publication.guard": "poll" }),
      // The accounts do not fit into these, so that a pause can stop their reading half way.
      "max.queue.size": "32",
      "max.batch.size": "16",
      "snapshot.fetch.size": "16",
      "retriable.restart.connector.wait.ms": "500",
      ...(["mariadb", "mysql"].includes(setup.engine) && { "database.server.id": String(serverId) }),
    },
  });
}

export const sourceConnector = (parts: Parts): PlannedConnector => lakeConnectors(parts)[0]!;

/** The sink of the table without a key, if the seed has one. */
export const changesSinks = (parts: Parts): PlannedConnector[] => lakeConnectors(parts).slice(2);

/** A table that does not exist has no rows. */
export async function lakeRowsOf(servers: Servers, namespace: string, table: string, columns = "*"): Promise<Row[]> {
  // DuckDB would remember that the namespace does not exist yet.
  const { status } = await fetch(`${servers.catalogUrl}/v1/namespaces/${namespace}/tables/${table}`, {
    method: "HEAD",
  });
  if (status === 404) return [];
  const rows = `SELECT ${columns} FROM blum.${namespace}.${table}`;
  const found = await servers.askDuckdb(`SELECT to_json(texts) FROM (SELECT COLUMNS(*)::VARCHAR FROM (${rows})) texts`);
  return found.map(([text]) => JSON.parse(text as string) as Row);
}

export function lakeCopy(parts: Parts): Copy {
  const { name, servers, setup } = parts;
  const { config, name: connector } = lakeConnectors(parts)[1]!;
  const filter = {
    // A tombstone has no field that could name its table.
    transforms: `tombstones,${config.transforms}`,
    "transforms.tombstones.type": "Filter",
    "transforms.tombstones.predicate": "isTombstone",
    predicates: "isTombstone",
    "predicates.isTombstone.type": "RecordIsTombstone",
  };
  return {
    title: "the lake",
    sink: { name: connector, config: { ...config, ...(setup.hasTombstones && filter) } },
    rowsOf: (table) => lakeRowsOf(servers, name, table),
  };
}

/** Transforms that name a copy after its table, and take the row out of its envelope. */
function transformsOf({ name, setup }: Parts, unwraps: boolean): Config {
  const unwrapping = {
    "transforms.row.type": setup.engine === "mongodb" ? "ExtractNewDocumentState" : "ExtractNewRecordState",
    "transforms.row.delete.tombstone.handling.mode": "tombstone",
  };
  return {
    transforms: unwraps ? "name,row" : "name",
    "transforms.name.type": "RegexRouter",
    "transforms.name.regex": ".*\\.(.*)",
    "transforms.name.replacement": `${name}_$1`,
    ...(unwraps && unwrapping),
  };
}

export async function jdbcCopy(parts: Parts): Promise<Copy> {
  const { name, servers, setup } = parts;
  const { engine, sink, taskCount } = setup.jdbc;
  const { client, port } = await servers.sql(engine);
  const own: Config =
    sink === "JdbcSink"
      ? { "connection.user": users[engine], "pk.mode": "record_key", "auto.create": "true", "auto.evolve": "true" }
      : { "connection.username": users[engine], "primary.key.mode": "record_key", "schema.evolution": "basic" };
  const config = {
    "connector.class": sink,
    "tasks.max": String(taskCount),
    "topics.regex": topicsOf(parts),
    "connection.url": `jdbc:${engine}://127.0.0.1:${port}/${copiesDatabase}`,
    "connection.password": databasePassword,
    "insert.mode": "upsert",
    "delete.enabled": "true",
    "truncate.enabled": "true",
    "resync.recreate.enabled": "true",
    ...converters,
    ...transformsOf(parts, sink === "JdbcSink" || setup.engine === "mongodb"),
    ...own,
  };
  return {
    title: `${engine} by ${sink}`,
    sink: { name: `${name}-jdbc`, config },
    rowsOf: (table) => client.rowsOf(`${name}_${table}`),
  };
}

interface Found {
  readonly status?: number;
  readonly hits: { readonly hits: readonly { readonly _id: string; readonly _source: Row }[] };
}

export async function searchCopy(parts: Parts): Promise<Copy> {
  const { name, servers, setup } = parts;
  const server = await servers.search();
  const hasDocuments = setup.engine === "mongodb";
  const config = {
    "connector.class": "ElasticsearchSink",
    "tasks.max": String(setup.jdbc.taskCount),
    "topics.regex": topicsOf(parts),
    "connection.url": server.url,
    "read.timeout.ms": "60000",
    "behavior.on.null.values": "delete",
    "behavior.on.malformed.documents": "warn",
    "truncate.enabled": "true",
    ...converters,
    ...transformsOf(parts, true),
    transforms: "name,row,id,own",
    "transforms.id.type": "ExtractField$Key",
    "transforms.id.field": "id",
    // An index keeps `_id` for itself.
    "transforms.own.type": "ReplaceField$Value",
    "transforms.own.exclude": "_id",
  };
  return {
    title: "the index",
    sink: { name: `${name}-search`, config },
    async rowsOf(table) {
      await server.ask("POST", `/${name}_${table}/_refresh`);
      const query = "size=1000&_source_excludes=__blumfeld_origin";
      const { hits, status } = (await server.ask("GET", `/${name}_${table}/_search?${query}`)) as Found;
      return status === 404 ? [] : hits.hits.map(({ _id, _source }) => (hasDocuments ? { _id, ..._source } : _source));
    },
    async prepareRepair(table, noticeText) {
      if (!noticeText.includes("delete the index")) return false;
      await server.ask("DELETE", `/${name}_${table}`);
      return true;
    },
  };
}
