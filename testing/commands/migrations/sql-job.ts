// A SQL job that keeps a copy of the application's accounts in PostgreSQL, from the topic of their changes.
import { GatewayClient } from "@blumfeld/sql/client";
import { databasePassword } from "../compat/connect/databases.ts";
import { accountsTable } from "./changes.ts";
import type { Copy, Parts } from "./copies.ts";
import { copiesDatabase } from "./servers.ts";
import { users } from "./sql-client.ts";

export type SqlJob = Pick<Copy, "title" | "rowsOf"> & AsyncDisposable;

/** The topic must exist. */
export async function startSqlJob({ name, servers, source }: Parts): Promise<SqlJob> {
  const { client, port } = await servers.sql("postgresql");
  const table = `${name}_job`;
  await client.query(`CREATE TABLE ${table} (id int PRIMARY KEY, code text, part int)`);
  const settings = { "pipeline.name": table, "execution.checkpointing.interval": "2 s" };
  const gateway = await GatewayClient.open({ url: servers.gatewayUrl }, settings);
  const run = async (statement: string): Promise<string> => {
    let field = "";
    for await (const { rows } of gateway.run(statement)) field = rows[0]?.fields[0] ?? field;
    return field;
  };
  const columns = "id INT, code STRING, part INT, PRIMARY KEY (id) NOT ENFORCED";
  await run(`CREATE TABLE accounts (${columns}) WITH ('connector' = 'kafka',
    'topic' = '${name}.${source.namespace}.${accountsTable}', 'scan.startup.mode' = 'earliest-offset',
    'properties.bootstrap.servers' = '${servers.bootstrap}', 'properties.isolation.level' = 'read_committed',
    'format' = 'debezium-json', 'debezium-json.schema-include' = 'true')`);
  await run(`CREATE TABLE results (${columns}) WITH ('connector' = 'jdbc',
    'url' = 'jdbc:postgresql://127.0.0.1:${port}/${copiesDatabase}', 'table-name' = '${table}',
    'username' = '${users.postgresql}', 'password' = '${databasePassword}')`);
  const jobId = await run("INSERT INTO results SELECT * FROM accounts");
  return {
    title: "the SQL job's table",
    rowsOf: () => client.rowsOf(table),
    async [Symbol.asyncDispose]() {
      await run(`STOP JOB '${jobId}'`);
      await gateway.close();
    },
  };
}
