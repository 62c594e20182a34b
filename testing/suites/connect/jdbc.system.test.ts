// Tests the JDBC connectors with real database servers.
import { inspect } from "node:util";
import { type Config, schemaOf, struct } from "@blumfeld/connect";
import { jdbcSink, jdbcSource } from "@blumfeld/connectors";
import mysql from "mysql2/promise";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  type DatabaseServer,
  databasePassword,
  startMariadb,
  startMysql,
  startPostgresql,
} from "../../commands/compat/connect/databases.ts";
import { checkMysql } from "../../commands/compat/connect/jdbc-mysql.ts";
import { checkPostgresql } from "../../commands/compat/connect/jdbc-postgresql.ts";
import { certificateFiles } from "../../commands/compat/connect/jdbc-servers.ts";
import { recordMaker, startSink, startSource } from "../../support/connect/connector-lab.ts";
import { checkDatabase, type TestDatabase } from "./jdbc-checks.ts";

const file = await certificateFiles();
const withTls = [`--ssl-cert=${file("server.crt")}`, `--ssl-key=${file("server.key")}`];

/** Executes SQL for the test through a database driver, not through the connectors. Connects for each call, because the server may have been restarted. */
type Execute = TestDatabase["execute"];

function executeInPostgresql(server: () => DatabaseServer): Execute {
  return async (text) => {
    const login = { user: "postgres", password: databasePassword, database: "postgres" };
    const client = new pg.Client({ host: "127.0.0.1", port: server().port, ...login, options: "-c timezone=UTC" });
    await client.connect();
    try {
      const types = { getTypeParser: () => (value: string) => value } as unknown as pg.CustomTypesConfig;
      const results: unknown = await client.query({ text, rowMode: "array", types });
      return (results as { rows: (string | null)[][] }).rows;
    } finally {
      await client.end();
    }
  };
}

function executeInMysql(server: () => DatabaseServer): Execute {
  return async (sql) => {
    const login = { user: "blumfeld", password: databasePassword, database: "test", charset: "utf8mb4" };
    const place = { host: "127.0.0.1", port: server().port, allowPublicKeyRetrieval: true };
    const connection = await mysql.createConnection({ ...place, ...login });
    try {
      await connection.query("SET time_zone = '+00:00'");
      const typeCast = (field: { string(encoding: string): string | null }) => field.string("utf8");
      const [rows] = await connection.query({ sql, rowsAsArray: true, typeCast } as unknown as mysql.QueryOptions);
      return Array.isArray(rows) ? (rows as unknown as (string | null)[][]) : [];
    } finally {
      await connection.end();
    }
  };
}

interface Kind {
  readonly name: string;
  readonly start: () => Promise<DatabaseServer>;
  readonly url: (port: number) => string;
  readonly user: string;
  readonly execute: (server: () => DatabaseServer) => Execute;
  readonly details: Pick<TestDatabase, "quote" | "symbol" | "timestampType" | "now">;
  readonly wrongPassword: RegExp;
  /** For each of the database's own column types: the type, a value of it in SQL, and the schema and the value that the source connector must make of it. */
  readonly types: readonly (readonly [type: string, literal: string, schema: string, value: unknown])[];
}

/** What MariaDB and MySQL have in common. */
const mysqlLike: Omit<Kind, "name" | "start" | "url"> = {
  user: "blumfeld",
  execute: executeInMysql,
  details: {
    quote: (name) => `\`${name.replaceAll("`", "``")}\``,
    symbol: "☃",
    timestampType: "DATETIME(3)",
    now: "UTC_TIMESTAMP(3)",
  },
  wrongPassword: /Access denied for user 'blumfeld'.* \(error 1045\)/,
  types: [
    ["tinyint", "-128", "int8", -128],
    ["tinyint unsigned", "255", "int16", 255],
    ["int unsigned", "4294967295", "int64", 4_294_967_295n],
    ["bigint", "-9223372036854775808", "int64", -(2n ** 63n)],
    ["float", "0.1", "float32", Math.fround(0.1)],
    ["decimal(30,10)", "12345678901234567890.0123456789", "Decimal:10", "12345678901234567890.0123456789"],
    ["bit(1)", "b'1'", "int8", 1],
    ["enum('a','b')", "'b'", "string", "b"],
    ["json", `'{"a": [1]}'`, "string", '{"a": [1]}'],
    ["text", "'ü'", "string", "ü"],
    ["varbinary(9)", "x'00ff'", "bytes", Buffer.from([0, 255])],
    ["year", "2024", "Date", new Date("2024-01-01T00:00:00Z")],
    ["date", "'2024-02-29'", "Date", new Date("2024-02-29T00:00:00Z")],
    ["time(1)", "'23:59:59.5'", "Time", new Date(86_399_500)],
    ["datetime(6)", "'2024-07-01 12:00:00.123456'", "Timestamp", new Date("2024-07-01T10:00:00.123Z")],
    ["timestamp", "'2024-07-01 12:00:00'", "Timestamp", new Date("2024-07-01T12:00:00Z")],
  ],
};

const kinds: readonly Kind[] = [
  {
    name: "PostgreSQL",
    start: () => startPostgresql(["wal_level=logical"]),
    url: (port) => `jdbc:postgresql://127.0.0.1:${port}/postgres`,
    user: "postgres",
    execute: executeInPostgresql,
    details: {
      quote: (name) => `"${name.replaceAll('"', '""')}"`,
      symbol: "😀",
      timestampType: "TIMESTAMP(3)",
      now: "clock_timestamp()",
    },
    wrongPassword: /password authentication failed for user "postgres" \(SQLSTATE 28P01\)/,
    types: [
      ["smallint", "-32768", "int16", -32_768],
      ["bigint", "9223372036854775807", "int64", 2n ** 63n - 1n],
      ["real", "0.1", "float32", Math.fround(0.1)],
      ["numeric(30,10)", "12345678901234567890.0123456789", "Decimal:10", "12345678901234567890.0123456789"],
      ["numeric", "0.000000000000000000001", "Decimal:21", "0.000000000000000000001"],
      ["money", "'-1234.5'", "float64", -1234.5],
      ["boolean", "true", "boolean", true],
      ["char(3)", "'a'", "string", "a  "],
      ["jsonb", `'{"a": [1]}'`, "string", '{"a": [1]}'],
      ["uuid", "'00000000-0000-0000-0000-000000000001'", "string", "00000000-0000-0000-0000-000000000001"],
      ["inet", "'10.0.0.1'", "string", "10.0.0.1"],
      ["int[]", "'{1,2}'", "string", "{1,2}"],
      ["bytea", "'\\x00ff'", "bytes", Buffer.from([0, 255])],
      ["date", "'0044-03-15 BC'", "Date", new Date("-000043-03-15T00:00:00Z")],
      ["time", "'23:59:59.5'", "Time", new Date(86_399_500)],
      ["timestamp", "'2024-07-01 12:00:00.123456'", "Timestamp", new Date("2024-07-01T10:00:00.123Z")],
      ["timestamptz", "'2024-07-01 12:00:00+00'", "Timestamp", new Date("2024-07-01T12:00:00Z")],
    ],
  },
  {
    name: "MariaDB",
    start: () => startMariadb([...withTls, "--log-bin=bin", "--binlog-format=ROW", "--server-id=1"]),
    url: (port) => `jdbc:mariadb://127.0.0.1:${port}/test`,
    ...mysqlLike,
  },
  {
    name: "MySQL",
    start: () => startMysql(withTls),
    url: (port) => `jdbc:mysql://127.0.0.1:${port}/test`,
    ...mysqlLike,
  },
];

describe.each(kinds)("$name", (kind) => {
  let server: DatabaseServer;
  beforeAll(async () => {
    server = await kind.start();
    Object.assign(config, { "connection.url": kind.url(server.port) });
  });
  afterAll(() => server[Symbol.asyncDispose]());
  const config = { "connection.user": kind.user, "connection.password": databasePassword } as Config;
  const execute = kind.execute(() => server);
  const upsert = { "insert.mode": "upsert", "pk.mode": "record_key", "pk.fields": "id", "auto.create": "true" };

  checkDatabase({ name: kind.name, config, execute, ...kind.details });
  if (kind.name === "PostgreSQL") checkPostgresql({ config, execute }, file);
  else checkMysql({ config, execute }, file, kind.name === "MariaDB");

  test("the database's own types, with a time zone", async () => {
    const columns = kind.types.map(([type], index) => `c${index} ${type} NULL`);
    const literals = kind.types.map(([, literal]) => literal);
    const nulls = kind.types.map(() => "NULL");
    await execute(`CREATE TABLE own_types (id int PRIMARY KEY, ${columns.join(", ")})`);
    await execute(`INSERT INTO own_types VALUES (1, ${literals.join(", ")}), (2, ${nulls.join(", ")})`);
    const settings = { mode: "incrementing", "incrementing.column.name": "id", "db.timezone": "Europe/Berlin" };
    const tables = { "topic.prefix": "", "table.whitelist": "own_types", "poll.interval.ms": "1" };
    await using source = await startSource(jdbcSource, { ...config, ...settings, ...tables });
    const [first, second] = await source.read(2);
    const fields = first!.valueSchema!.fields!.slice(1).map(({ schema }) => {
      const logical = schema.name?.split(".").at(-1);
      return logical === undefined
        ? schema.type
        : logical === "Decimal"
          ? `Decimal:${schema.parameters?.scale}`
          : logical;
    });
    expect(fields).toEqual(kind.types.map(([, , schema]) => schema));
    const values = Object.values(first!.value as object).slice(1);
    expect(values.map((value) => (typeof value?.unscaled === "bigint" ? String(value) : value))).toEqual(
      kind.types.map(([, , , value]) => value),
    );
    expect(new Set(Object.values(second!.value as object).slice(1))).toEqual(new Set([null]));
  });

  test("local times around a change of clocks are neither repeated nor left out", async () => {
    // In this night (27 October 2024), clocks in Berlin were set back from 3:00 to 2:00, at 1:00 UTC.
    const times = ["2024-10-27 01:59:00", "2024-10-27 02:30:00", "2024-10-27 03:00:00", "2024-10-27 03:30:00"];
    await execute(`CREATE TABLE clocks (id int PRIMARY KEY, at ${kind.details.timestampType} NOT NULL)`);
    await execute(`INSERT INTO clocks VALUES ${times.map((time, id) => `(${id}, '${time}')`).join(", ")}`);
    const settings = {
      mode: "timestamp+incrementing",
      "incrementing.column.name": "id",
      "timestamp.column.name": "at",
    };
    const tables = {
      "topic.prefix": "",
      "table.whitelist": "clocks",
      "poll.interval.ms": "1",
      "db.timezone": "Europe/Berlin",
    };
    await using source = await startSource(jdbcSource, { ...config, ...settings, ...tables, "batch.max.rows": "1" });
    const records = await source.read(9);
    expect(records.map(({ value }) => (value as { id: number }).id)).toEqual([0, 1, 2, 3]);
    for (const [index, { sourceOffset: offset, sourcePartition: partition }] of records.entries()) {
      await using next = await startSource(jdbcSource, { ...config, ...settings, ...tables }, [{ partition, offset }]);
      expect(await next.read(9, 1)).toHaveLength(3 - index);
    }
  });

  test("a wrong password is said, and never shown", async () => {
    const wrong = { ...config, "connection.password": "wr0ng-s3cret" };
    const tables = { "topic.prefix": "", mode: "bulk" };
    const refused = await startSource(jdbcSource, { ...wrong, ...tables }).catch((error: unknown) => error);
    await using sink = await startSink(jdbcSink, { ...wrong, ...upsert });
    const failed = await sink.put([recordMaker("t")({ id: 1n }, { key: 1n })]).catch((error: unknown) => error);
    for (const error of [refused, failed]) {
      expect((error as Error).message).toMatch(kind.wrongPassword);
      expect(inspect(error, { depth: 10 })).not.toContain("wr0ng-s3cret");
    }
  });

  test("a server that is killed while records are written and read", async () => {
    const make = recordMaker("survivor");
    const schema = struct({ n: schemaOf("int32"), pad: schemaOf("string") });
    const rounds = Array.from({ length: 12 }, (_, round) =>
      Array.from({ length: 400 }, (_, index) =>
        make(
          { n: round * 400 + index, pad: "x".repeat(500) },
          { schema, key: (index * 31 + round) % 700, keySchema: schemaOf("int32") },
        ),
      ),
    );
    const expected = new Map(rounds.flat().map(({ key, value }) => [key as number, (value as { n: number }).n]));
    const patience = { "max.retries": "1000", "retry.backoff.ms": "50" };
    await using sink = await startSink(jdbcSink, { ...config, ...upsert, ...patience, "batch.size": "150" });
    for (const [round, records] of rounds.entries()) {
      const written = sink.put(records);
      if (round % 4 === 2) await server.kill().then(server.start);
      await written;
    }
    const rows = await execute("SELECT id, n FROM survivor ORDER BY id");
    expect(rows).toEqual([...expected].sort(([one], [other]) => one - other).map(([id, n]) => [`${id}`, `${n}`]));

    const settings = {
      mode: "incrementing",
      "incrementing.column.name": "id",
      "topic.prefix": "",
      "table.whitelist": "survivor",
    };
    await using source = await startSource(jdbcSource, { ...config, ...settings, "poll.interval.ms": "1" });
    const before = await source.read(200);
    await server.kill();
    const rest = source.read(rows.length - before.length, 1000);
    await server.start();
    const after = await rest;
    expect([...before, ...after].map(({ value }) => `${(value as { id: number }).id}`)).toEqual(rows.map(([id]) => id));
  });
});
