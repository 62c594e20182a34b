// The connectors of a seed's pipeline, and for each copy a reader that is not ours: DuckDB, or the copy's own server.
import { sinkOptions } from "@blumfeld/cli/lake/add.ts";
import { databaseConnectors, type PlannedConnector } from "@blumfeld/cli/lake/database-connectors.ts";
import type { Config } from "@blumfeld/connect";
import { databasePassword } from "../compat/connect/databases.ts";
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
}

const converters = { "key.converter": "JsonConverter", "value.converter": "JsonConverter" };
const tablesOf = ({ source }: Parts): string => `${source.namespace}\\.t\\d`;
const topicsOf = (parts: Parts): string => `${parts.name}\\.${tablesOf(parts)}`;

/** The source and the lake's sink are those of `blum lake add --database`. */
function lakeConnectors(parts: Parts): PlannedConnector[] {
  const { name, serverId, servers, setup, source } = parts;
  return databaseConnectors({
    url: source.url,
    name,
    tables: `${tablesOf(parts)},${source.namespace}\\.${marksTable}`,
    keyless: [],
    bootstrap: servers.bootstrap,
    sinkOptions: (connector) => sinkOptions(connector, { interval: "1.5" }),
    sourceOptions: {
      "blumfeld.resync.mode": setup.isAutomatic ? "auto" : "manual",
      "tombstones.on.delete": String(setup.hasTombstones),
      "topic.creation.default.partitions": String(setup.partitionCount),
      "topic.creation.default.replication.factor": "1",
      ...(setup.engine === "postgresql" && { "publication.autocreate.mode": setup.publication }),
      ...(setup.engine === "mariadb" && { "database.server.id": String(serverId) }),
    },
  });
}

export const sourceConnector = (parts: Parts): PlannedConnector => lakeConnectors(parts)[0]!;

export function lakeCopy(parts: Parts): Copy {
  const { name, servers } = parts;
  const { config, name: connector } = lakeConnectors(parts)[1]!;
  const own = {
    "topics.regex": topicsOf(parts),
    "consumer.override.metadata.max.age.ms": "2000",
    "iceberg.tables.index-dir": servers.folder,
    // A tombstone has no field that could name its table.
    transforms: `tombstones,${config.transforms}`,
    "transforms.tombstones.type": "Filter",
    "transforms.tombstones.predicate": "isTombstone",
    predicates: "isTombstone",
    "predicates.isTombstone.type": "RecordIsTombstone",
  };
  return {
    title: "the lake",
    sink: { name: connector, config: { ...config, ...own } },
    async rowsOf(table) {
      const sql = `SELECT to_json(texts) FROM (SELECT COLUMNS(*)::VARCHAR FROM blum.${name}.${table}) texts`;
      const found = await servers
        .askDuckdb(sql)
        .catch((error: Error) => (/Catalog Error.*does not exist/.test(error.message) ? [] : Promise.reject(error)));
      return found.map(([text]) => JSON.parse(text as string) as Row);
    },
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
