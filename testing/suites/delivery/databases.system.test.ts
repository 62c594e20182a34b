// The delivery scenarios for the JDBC connectors and for change data capture, on PostgreSQL and MariaDB.
import type { Config } from "@blumfeld/connect";
import pg from "pg";
import { afterAll } from "vitest";
import {
  databasePassword as password,
  startMariadb,
  startPostgresql,
} from "../../commands/compat/connect/databases.ts";
import { type Place, refusedByText, rowIn, type SinkAdapter } from "./adapter.ts";
import { ConnectCluster } from "./connect-cluster.ts";
import { describeCopy, unwrapping } from "./copy-scenarios.ts";
import {
  binlogAdapter,
  captureConfig,
  changeInEnvelope,
  createTable,
  type Database,
  host,
  mysqlDatabase,
} from "./database-adapters.ts";
import { batchSize, type Row } from "./rows.ts";
import { describeSink } from "./sink-scenarios.ts";
import { describeSource } from "./source-scenarios.ts";

const postgresqlServer = await startPostgresql(["wal_level=logical", "fsync=off"]);
afterAll(() => postgresqlServer[Symbol.asyncDispose]());
const mariadbServer = await startMariadb(["--log-bin=bin", "--binlog-format=ROW", "--server-id=1"]);
afterAll(() => mariadbServer[Symbol.asyncDispose]());
const postgresqlPool = new pg.Pool({ host, port: postgresqlServer.port, user: "postgres", password, max: 1 });
afterAll(() => postgresqlPool.end());
const mariadb = mysqlDatabase(mariadbServer.port);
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

describeSource(cluster, binlogAdapter("MariadbCdc", mariadb, cluster.bootstrap));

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
