// The servers that all seeds of a run share. A database starts when the first seed needs it.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { type StartedCommand, startCommand } from "../../support/service/started-command.ts";
import {
  type DatabaseServer,
  fetchPostgresql,
  startMariadb,
  startMysql,
  startPostgresql,
} from "../compat/connect/databases.ts";
import { startReplicaSet } from "../compat/connect/mongodb.ts";
import { startElasticsearch } from "../compat/connect/search.ts";
import { startReaders } from "../compat/lake/readers.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { freePort } from "../compat/runner/process.ts";
import type { SqlEngine } from "./changes.ts";
import { connectTo, firstDatabaseOf } from "./sql-client.ts";

/** The database of the JDBC sinks' tables, in both servers. */
export const copiesDatabase = "copies";

const postgresqlSettings = [
  "wal_level=logical",
  "fsync=off",
  "autovacuum=off",
  "jit=off",
  "max_connections=500",
  "max_replication_slots=100",
  "max_wal_senders=100",
];
const binlogOptions = [
  "--log-bin=binlog",
  "--binlog-format=ROW",
  "--server-id=1",
  `--binlog-ignore-db=${copiesDatabase}`,
  "--character-set-server=utf8mb4",
  "--max-connections=500",
  "--innodb-flush-log-at-trx-commit=2",
];
const mariadbOptions = [
  ...binlogOptions,
  "--debug-no-sync",
  "--innodb-log-file-size=16M",
  "--performance-schema",
  "--performance-schema-instrument=wait/lock/metadata/sql/mdl=ON",
];
const mysqlOptions = [
  ...binlogOptions,
  "--sync-binlog=0",
  "--innodb-flush-method=nosync",
  "--gtid-mode=ON",
  "--enforce-gtid-consistency",
];

/** `isNewest`: PostgreSQL from conda-forge. */
export async function startDatabase(engine: SqlEngine, isNewest: boolean): Promise<DatabaseServer> {
  if (engine === "postgresql")
    return startPostgresql(postgresqlSettings, isNewest ? await fetchPostgresql() : undefined);
  return engine === "mysql" ? startMysql(mysqlOptions) : startMariadb(mariadbOptions);
}

export class Servers implements AsyncDisposable {
  readonly folder: string;
  readonly bootstrap: string;
  readonly catalogUrl: string;
  readonly gatewayUrl: string;
  readonly admin: Admin;
  readonly #command: StartedCommand;
  readonly #started = new Map<string, Promise<AsyncDisposable>>();
  #lastReading: Promise<unknown> = Promise.resolve();

  private constructor(folder: string, command: StartedCommand) {
    this.folder = folder;
    this.bootstrap = command.bootstrap;
    this.catalogUrl = command.urls.catalog;
    this.gatewayUrl = command.urls.sql;
    this.admin = new Admin({ bootstrapServers: command.bootstrap });
    this.#command = command;
  }

  /** Starts the broker and the catalog, and the SQL gateway if it is needed. */
  static async start(hasGateway: boolean): Promise<Servers> {
    const folder = mkdtempSync(join(tmpdir(), "blumfeld-migrations-"));
    const settings = [
      "group.initial.rebalance.delay.ms=0",
      `catalog.listeners=http://127.0.0.1:${await freePort()}`,
      `catalog.warehouse=${join(folder, "warehouse")}`,
      ...(hasGateway ? [`sql.listeners=http://127.0.0.1:${await freePort()}`] : []),
    ];
    const flags = ["--memory", "--listen", `${await freePort()}`, "--with", hasGateway ? "catalog,sql" : "catalog"];
    const args = [...flags, ...settings.flatMap((setting) => ["--set", setting])];
    const command = await startCommand(join(projectDir, "bin", "blum"), folder, args);
    process.once("exit", () => void command.end("SIGKILL"));
    return new Servers(folder, command);
  }

  /** `client` is connected to the database of the copies. */
  sql(engine: SqlEngine, isNewest = false) {
    return this.#once(isNewest ? `newest ${engine}` : engine, async () => {
      const server = await startDatabase(engine, isNewest);
      {
        await using first = await connectTo(engine, server.port, firstDatabaseOf(engine));
        await first.query(`CREATE DATABASE ${copiesDatabase}`);
      }
      const client = await connectTo(engine, server.port, copiesDatabase);
      return {
        port: server.port,
        client,
        async [Symbol.asyncDispose]() {
          await client[Symbol.asyncDispose]();
          await server[Symbol.asyncDispose]();
        },
      };
    });
  }

  mongodb() {
    return this.#once("mongodb", () => startReplicaSet(1, ["--setParameter=diagnosticDataCollectionEnabled=false"]));
  }

  search() {
    return this.#once("search", startElasticsearch);
  }

  /** DuckDB takes one query at a time. */
  askDuckdb(sql: string): Promise<unknown[][]> {
    const readers = this.#once("duckdb", () => startReaders(this.catalogUrl));
    const ask = async () => (await readers).sql(sql);
    const reading = this.#lastReading.then(ask, ask);
    this.#lastReading = reading;
    return reading;
  }

  #once<Server extends AsyncDisposable>(name: string, start: () => Promise<Server>): Promise<Server> {
    if (!this.#started.has(name)) this.#started.set(name, start());
    return this.#started.get(name) as Promise<Server>;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.admin.close();
    await this.#command.end("SIGKILL");
    // The seeds that needed a server which did not start have reported that.
    for (const started of await Promise.allSettled(this.#started.values()))
      if (started.status === "fulfilled") await started.value[Symbol.asyncDispose]();
  }

  /** The folder has the workers' logs and the lake's files. */
  removeFolder(): void {
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 });
  }
}
