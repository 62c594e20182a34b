// The delivery scenarios for the JDBC connectors and for change data capture, on PostgreSQL and MariaDB.
import type { Message } from "@blumfeld/client";
import type { Config } from "@blumfeld/connect";
import mysql from "mysql2/promise";
import pg from "pg";
import { afterAll } from "vitest";
import { databasePassword, startMariadb, startPostgresql } from "../../commands/compat/connect/databases.ts";
import { type Place, refusedByText, rowIn, type SinkAdapter, type SourceStore } from "./adapter.ts";
import { ConnectCluster } from "./connect-cluster.ts";
import { describeCopy, unwrapping } from "./copy-scenarios.ts";
import { batchSize, type Change, type Row } from "./rows.ts";
import { describeSink } from "./sink-scenarios.ts";
import { describeSource } from "./source-scenarios.ts";

interface Database {
  readonly port: number;
  readonly user: string;
  readonly textType: string;
  urlOf(place: Place): string;
  /** Runs a statement whose parameters are question marks. */
  query(sql: string, values?: string[]): Promise<unknown>;
}

const host = "127.0.0.1";
const password = databasePassword;
const postgresqlServer = await startPostgresql(["wal_level=logical", "fsync=off"]);
afterAll(() => postgresqlServer[Symbol.asyncDispose]());
const mariadbServer = await startMariadb(["--log-bin=bin", "--binlog-format=ROW", "--server-id=1"]);
afterAll(() => mariadbServer[Symbol.asyncDispose]());
const postgresqlPool = new pg.Pool({ host, port: postgresqlServer.port, user: "postgres", password, max: 1 });
afterAll(() => postgresqlPool.end());
const mariadbPool = mysql.createPool({ host, port: mariadbServer.port, user: "blumfeld", password, database: "test" });
afterAll(() => mariadbPool.end());
const cluster = await ConnectCluster.start();

const postgresql: Database = {
  port: postgresqlServer.port,
  user: "postgres",
  textType: "text",
  urlOf: ({ port }) => `jdbc:postgresql://${host}:${port}/postgres?sslmode=disable`,
  async query(sql, values) {
    const [first = "", ...rest] = sql.split("?");
    const numbered = first + rest.map((part, index) => `$${index + 1}${part}`).join("");
    return (await postgresqlPool.query(numbered, values)).rows;
  },
};

const mariadb: Database = {
  port: mariadbServer.port,
  user: "blumfeld",
  textType: "mediumtext CHARACTER SET utf8mb4",
  urlOf: ({ port }) => `jdbc:mariadb://${host}:${port}/test`,
  query: async (sql, values) => (await mariadbPool.query(sql, values))[0],
};

async function createTable({ query, textType }: Database, name: string, moreColumns = "") {
  const columns = `id varchar(20) PRIMARY KEY, text ${textType} CHECK (text <> 'refused')${moreColumns}`;
  await query(`CREATE TABLE ${name} (${columns})`);
  return {
    insert: (rows) =>
      query(
        `INSERT INTO ${name} (id, text) VALUES ${rows.map(() => "(?, ?)").join(", ")}`,
        rows.flatMap(({ id, text }) => [id, text]),
      ),
    change: ({ id, text }) =>
      text === null
        ? query(`DELETE FROM ${name} WHERE id = ?`, [id])
        : query(`UPDATE ${name} SET text = ? WHERE id = ?`, [text, id]),
    rows: () => query(`SELECT id, text FROM ${name}`) as Promise<Row[]>,
  } satisfies Partial<SourceStore>;
}

function changeInEnvelope(message: Message): Change | null {
  const envelope = JSON.parse(message.valueText() ?? "null") as { before: Row; after: Row | null } | null;
  if (envelope === null) return null;
  return { id: (envelope.after ?? envelope.before).id, text: envelope.after?.text ?? null };
}

const captureConfig = ({ user }: Database, { name, port }: Place): Config => ({
  "database.hostname": host,
  "database.port": String(port),
  "database.user": user,
  "database.password": password,
  "topic.prefix": name,
  "max.batch.size": String(batchSize),
  "snapshot.fetch.size": String(batchSize),
  "key.converter": "JsonConverter",
});

describeSource(cluster, {
  connector: "PostgresCdc",
  serverPort: postgresql.port,
  changeOf: changeInEnvelope,
  create: async (place) => ({
    ...(await createTable(postgresql, place.name)),
    topic: `${place.name}.public.${place.name}`,
    traces: () =>
      postgresql.query(
        "SELECT slot_name FROM pg_replication_slots WHERE slot_name = ? UNION SELECT pubname FROM pg_publication WHERE pubname = ?",
        [place.name, place.name],
      ),
    config: {
      ...captureConfig(postgresql, place),
      "database.dbname": "postgres",
      "database.sslmode": "disable",
      "slot.name": place.name,
      "publication.name": place.name,
      "publication.autocreate.mode": "filtered",
      "table.include.list": `public.${place.name}`,
    },
  }),
});

describeSource(cluster, {
  connector: "MariadbCdc",
  serverPort: mariadb.port,
  changeOf: changeInEnvelope,
  create: async (place) => ({
    ...(await createTable(mariadb, place.name)),
    topic: `${place.name}.test.${place.name}`,
    config: {
      ...captureConfig(mariadb, place),
      "database.server.id": String(place.port),
      "table.include.list": `test.${place.name}`,
      "include.schema.changes": "false",
      "schema.history.internal.kafka.bootstrap.servers": cluster.bootstrap,
      "schema.history.internal.kafka.topic": `${place.name}-history`,
    },
  }),
});

const jdbcConfig = (database: Database, place: Place): Config => ({
  "connection.url": database.urlOf(place),
  "connection.user": database.user,
  "connection.password": password,
  "connection.backoff.ms": "100",
});

describeSource(cluster, {
  connector: "JdbcSource",
  serverPort: postgresql.port,
  changeOf: rowIn,
  async create(place) {
    // This mode finds neither updates nor deletes.
    const { insert } = await createTable(postgresql, place.name, ", position serial");
    const config = {
      ...jdbcConfig(postgresql, place),
      "table.whitelist": place.name,
      mode: "incrementing",
      "incrementing.column.name": "position",
      "topic.prefix": "jdbc-",
      "batch.max.rows": String(batchSize),
      "poll.interval.ms": "200",
    };
    return { insert, config, topic: `jdbc-${place.name}` };
  },
});

function sinkAdapter(connector: string, database: Database, configOf: (place: Place) => Config): SinkAdapter {
  return {
    connector,
    serverPort: database.port,
    keeps: "table",
    needsReport: true,
    commitStatement: "COMMIT",
    refusedRecord: refusedByText,
    async create(place) {
      const { rows } = await createTable(database, place.name);
      const common = { "insert.mode": "upsert", "delete.enabled": "true", "batch.size": String(batchSize) };
      return { rows, config: { ...common, ...configOf(place) } };
    },
  };
}

describeSink(
  cluster,
  sinkAdapter("JdbcSink", postgresql, (place) => ({
    ...jdbcConfig(postgresql, place),
    "pk.mode": "record_key",
    "pk.fields": "id",
    "retry.backoff.ms": "100",
  })),
);

describeSink(
  cluster,
  sinkAdapter("DebeziumJdbcSink", mariadb, (place) => ({
    "connection.url": mariadb.urlOf(place),
    "connection.username": mariadb.user,
    "connection.password": password,
    "primary.key.mode": "record_key",
    "primary.key.fields": "id",
    "flush.retry.delay.ms": "100",
  })),
);

for (const [title, database] of Object.entries({ PostgreSQL: postgresql, MariaDB: mariadb })) {
  const connection = (name: string) => ({
    "connection.url": database.urlOf({ name, port: database.port }),
    "connection.user": database.user,
    "connection.password": password,
    "insert.mode": "upsert",
    "delete.enabled": "true",
  });
  const shared = {
    recreating: { "resync.recreate.enabled": "true" },
    rows: async (name: string) =>
      ((await database.query(`SELECT id, text FROM ${name}`)) as Row[]).map(({ id, text }) => `${id}:${text}`),
  };
  const plain = {
    "connector.class": "JdbcSink",
    "pk.mode": "record_key",
    "auto.create": "true",
    "auto.evolve": "true",
  };
  const debezium = {
    "connector.class": "DebeziumJdbcSink",
    "primary.key.mode": "record_key",
    "schema.evolution": "basic",
  };
  for (const own of [{ ...plain, ...unwrapping }, debezium])
    describeCopy(cluster, {
      ...shared,
      title: `${own["connector.class"]} in ${title}`,
      config: (name) => ({ ...connection(name), ...own }),
    });
}
