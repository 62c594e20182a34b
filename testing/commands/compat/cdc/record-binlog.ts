// Records the binlogs of MariaDB and MySQL for the tests of their decoder, with the tables as the servers print them afterwards:
//
//   npx tsx testing/commands/compat/cdc/record-binlog.ts [mariadb | mysql]
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { binlogEvents, register } from "@blumfeld/connectors/mysql-cdc/protocol/binlog-request.ts";
import { logIn } from "@blumfeld/connectors/mysql-cdc/protocol/login.ts";
import { type DatabaseServer, databasePassword, startMariadb, startMysql } from "../connect/databases.ts";
import { projectDir } from "../runner/cache.ts";

const folder = join(projectDir, "platform/connectors/mysql-cdc/testdata");
const options = ["--log-bin=bin", "--binlog-format=ROW", "--server-id=1", "--default-time-zone=+00:00"];
const lastTable = "the_end";

async function record(name: "mariadb" | "mysql", server: DatabaseServer): Promise<void> {
  const login = {
    host: "127.0.0.1",
    port: server.port,
    user: "blumfeld",
    password: databasePassword,
    isServerKeyTrusted: true,
  };
  const tls = { mode: "preferred", material: {} } as const;
  const client = await logIn({ ...login, connectTimeoutMs: 10_000, tls });
  const [status] = await client.query(name === "mysql" ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS");
  const texts = [
    readFileSync(join(folder, "types.sql"), "utf8"),
    readFileSync(join(folder, `types-${name}.sql`), "utf8"),
  ];
  for (const sql of texts.join("\n").split(/;\n/)) if (sql.trim() !== "") await client.query(sql);
  const names = (await client.query("SHOW FULL TABLES WHERE Table_type <> 'SEQUENCE'")).map(([table]) => table!);
  const tables = [];
  for (const table of names) {
    const [row] = await client.query(`SHOW CREATE TABLE ${table}`);
    const rows: (string | null)[][] = [];
    for await (const batch of client.rows(`SELECT * FROM ${table} ORDER BY id`))
      for (const values of batch) rows.push(values.map((value) => value?.toString("base64") ?? null));
    tables.push({ name: table, create: row![1], rows });
  }
  await client.query(`CREATE TABLE ${lastTable} (id int)`);
  const replica = await logIn({ ...login, connectTimeoutMs: 10_000, tls });
  await replica.query(
    "SET @master_binlog_checksum=@@global.binlog_checksum, @source_binlog_checksum=@@global.binlog_checksum",
  );
  if (name === "mariadb") await replica.query("SET @mariadb_slave_capability=4");
  await register(replica, 77);
  const start = { serverId: 77, file: status![0]!, position: Number(status![1]), gtids: null, wantsStatements: true };
  const events: string[] = [];
  reading: for await (const batch of binlogEvents(replica, start))
    for (const event of batch) {
      if (event.includes(lastTable)) break reading;
      events.push(event.toString("base64"));
    }
  replica.close();
  client.close();
  writeFileSync(join(folder, `${name}.json`), `${JSON.stringify({ tables, events }, null, 1)}\n`);
}

async function main(): Promise<void> {
  const [only] = process.argv.slice(2);
  if (only !== "mysql") {
    await using mariadb = await startMariadb(options);
    await record("mariadb", mariadb);
  }
  if (only !== "mariadb") {
    await using mysql = await startMysql(options);
    await record("mysql", mysql);
  }
}

await main();
