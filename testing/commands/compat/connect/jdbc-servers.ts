// What the tests of the JDBC connectors with PostgreSQL and with MySQL share.
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Config, SinkRecord, SourceConnector } from "@blumfeld/connect";
import { debeziumJdbcSink, jdbcSink, jdbcSource } from "@blumfeld/connectors";
import { afterAll } from "vitest";
import type { TestDatabase } from "../../../suites/connect/jdbc-checks.ts";
import { authority } from "../../../suites/security/certificates.ts";
import { recordMaker, startSink, startSource } from "../../../support/connect/connector-lab.ts";

export type Server = Pick<TestDatabase, "config" | "execute">;

const upsert = { "insert.mode": "upsert", "pk.mode": "record_value", "pk.fields": "id" };
export const withUrl = (config: Config, query: string): Config => ({
  ...config,
  "connection.url": `${config["connection.url"]}?${query}`,
});

/** Writes rows without a schema. Returns why records were refused. */
export async function write(config: Config, table: string, rows: readonly object[]): Promise<string[]> {
  const make = recordMaker(table);
  await using sink = await startSink(jdbcSink, { ...config, ...upsert, "max.retries": "0" }, { hasDeadLetters: true });
  await sink.put(rows.map((row) => make(row)));
  return sink.reported.map(({ message }) => message);
}

export async function read(config: Config, query: string): Promise<unknown[]> {
  await using source = await startSource(jdbcSource, { ...config, query, mode: "bulk", "topic.prefix": "t" });
  return (await source.task.poll()).map(({ value }) => value);
}

/** Takes a snapshot of a table with change data capture, and returns its change events as a sink gets them. */
export async function snapshot(
  connector: SourceConnector,
  config: Config,
  more: Config,
  count: number,
): Promise<SinkRecord[]> {
  await using source = await startSource(connector, {
    "topic.prefix": "cdc",
    "snapshot.mode": "initial_only",
    "database.hostname": "127.0.0.1",
    "database.port": new URL(config["connection.url"]!.slice(5)).port,
    "database.user": config["connection.user"]!,
    "database.password": config["connection.password"]!,
    ...more,
  });
  const make = recordMaker("changes");
  return (await source.read(count, 1000)).map(({ key, keySchema, value, valueSchema }) =>
    make(value, { key, keySchema: keySchema!, schema: valueSchema! }),
  );
}

export async function copy(
  config: Config,
  table: string,
  records: readonly SinkRecord[],
  zone = "America/St_Johns",
): Promise<void> {
  const settings = { "insert.mode": "upsert", "primary.key.mode": "record_key", "schema.evolution": "basic" };
  const login = { "connection.username": config["connection.user"]!, "use.time.zone": zone };
  await using sink = await startSink(debeziumJdbcSink, {
    ...config,
    ...login,
    ...settings,
    "collection.name.format": table,
  });
  await sink.put(records);
}

/** Fills a table with a column for each type, and a row for each of the values. Returns the number of rows. */
export async function fill(
  { execute }: Server,
  table: string,
  types: Readonly<Record<string, readonly string[]>>,
): Promise<number> {
  const columns = Object.entries(types);
  const count = Math.max(...columns.map(([, values]) => values.length)) + 1;
  const rows = Array.from(
    { length: count },
    (_, id) => `(${[id, ...columns.map(([, values]) => values[id] ?? "NULL")]})`,
  );
  await execute(`CREATE TABLE ${table} (id int PRIMARY KEY, ${columns.map(([type], at) => `c${at} ${type} NULL`)})`);
  await execute(`INSERT INTO ${table} VALUES ${rows}`);
  return count;
}

export const inQuotes = (types: Readonly<Record<string, readonly string[]>>) =>
  Object.fromEntries(Object.entries(types).map(([type, values]) => [type, values.map((value) => `'${value}'`)]));

/** Certificates for a server at 127.0.0.1 and for the user `postgres`, in files. */
export async function certificateFiles(): Promise<(name: string) => string> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-jdbc-tls-"));
  afterAll(() => rmSync(folder, { recursive: true }));
  const root = await authority();
  const issued = {
    root,
    other: await authority("CN=Another authority"),
    server: await root.issue({ name: "CN=database", hosts: ["127.0.0.1"] }),
    client: await root.issue({ name: "CN=postgres", use: "client" }),
  };
  for (const [name, { certificateChain, privateKey }] of Object.entries(issued)) {
    writeFileSync(join(folder, `${name}.crt`), certificateChain);
    writeFileSync(join(folder, `${name}.key`), privateKey);
  }
  chmodSync(folder, 0o755);
  return (name) => join(folder, name);
}
