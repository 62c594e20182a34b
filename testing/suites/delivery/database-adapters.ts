// The tables and settings that the adapters for PostgreSQL, MariaDB and MySQL share.
import type { Message } from "@blumfeld/client";
import type { Config } from "@blumfeld/connect";
import mysql from "mysql2/promise";
import { afterAll } from "vitest";
import { databasePassword as password } from "../../commands/compat/connect/databases.ts";
import type { Place, SourceAdapter, SourceStore } from "./adapter.ts";
import { batchSize, type Change, type Row } from "./rows.ts";

export const host = "127.0.0.1";

export interface Database {
  readonly port: number;
  readonly user: string;
  readonly textType: string;
  urlOf(place: Place): string;
  /** Runs a statement whose parameters are question marks. */
  query(sql: string, values?: string[]): Promise<unknown>;
}

/** Connects to a server of MariaDB or MySQL until the tests of the calling file have ended. */
export function mysqlDatabase(serverPort: number): Database {
  const user = "blumfeld";
  const login = { user, password, allowPublicKeyRetrieval: true };
  const pool = mysql.createPool({ host, port: serverPort, ...login, database: "test" });
  afterAll(() => pool.end());
  return {
    port: serverPort,
    user,
    textType: "mediumtext CHARACTER SET utf8mb4",
    urlOf: ({ port }) => `jdbc:mariadb://${host}:${port}/test`,
    query: async (sql, values) => (await pool.query(sql, values))[0],
  };
}

export async function createTable({ query, textType }: Database, name: string, moreColumns = "") {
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

export function changeInEnvelope(message: Message): Change | null {
  const envelope = JSON.parse(message.valueText() ?? "null") as { before: Row; after: Row | null } | null;
  if (envelope === null) return null;
  return { id: (envelope.after ?? envelope.before).id, text: envelope.after?.text ?? null };
}

export const captureConfig = ({ user }: Database, { name, port }: Place): Config => ({
  "database.hostname": host,
  "database.port": String(port),
  "database.user": user,
  "database.password": password,
  "topic.prefix": name,
  "max.batch.size": String(batchSize),
  "snapshot.fetch.size": String(batchSize),
  "key.converter": "JsonConverter",
});

export function binlogAdapter(connector: string, database: Database, bootstrap: string): SourceAdapter {
  return {
    connector,
    serverPort: database.port,
    changeOf: changeInEnvelope,
    create: async (place) => ({
      ...(await createTable(database, place.name)),
      topic: `${place.name}.test.${place.name}`,
      config: {
        ...captureConfig(database, place),
        "database.server.id": String(place.port),
        // The proxy has to see the rows' ids.
        "database.ssl.mode": "disabled",
        "table.include.list": `test.${place.name}`,
        "include.schema.changes": "false",
        "schema.history.internal.kafka.bootstrap.servers": bootstrap,
        "schema.history.internal.kafka.topic": `${place.name}-history`,
      },
    }),
  };
}
