// A database server of one seed, which goes back to an earlier copy of its disk. A failover also gives that copy the
// identity of a promoted standby: a new timeline, server UUID or server id.
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { DatabaseServer } from "../compat/connect/databases.ts";
import { mustRun } from "../compat/runner/process.ts";
import type { SqlEngine } from "./changes.ts";
import { connectTo, firstDatabaseOf } from "./sql-client.ts";

export type Fork = "restore" | "failover";

const savedOf = (data: string): string => join(dirname(data), "saved");

export class ForkingServer {
  readonly #engine: SqlEngine;
  readonly #server: DatabaseServer;

  constructor(engine: SqlEngine, server: DatabaseServer) {
    this.#engine = engine;
    this.#server = server;
  }

  save(): Promise<void> {
    return this.#whileDown((data) => mustRun("cp", ["-a", data, savedOf(data)]));
  }

  async goBack(how: Fork): Promise<void> {
    const promoted = how === "failover" ? this.#engine : null;
    await this.#whileDown((data) => {
      rmSync(data, { recursive: true });
      renameSync(savedOf(data), data);
      if (promoted === "postgresql") writeFileSync(join(data, "standby.signal"), "", { mode: 0o644 });
      if (promoted === "mysql") rmSync(join(data, "auto.cnf"));
    });
    if (promoted === "postgresql") await this.#ask("SELECT pg_promote()");
    if (promoted === "mariadb") await this.#ask("SET GLOBAL server_id = 2");
  }

  async #whileDown(work: (data: string) => unknown): Promise<void> {
    const isPostgres = this.#engine === "postgresql";
    const [row] = await this.#ask(isPostgres ? "SHOW data_directory" : "SELECT @@datadir AS data_directory");
    const data = String(row!.data_directory);
    if (isPostgres) {
      // After SIGKILL, its other processes would still write. This is a crash too, but it waits for them.
      const pidFile = join(data, "postmaster.pid");
      process.kill(Number.parseInt(readFileSync(pidFile, "utf8"), 10), "SIGQUIT");
      while (existsSync(pidFile)) await delay(50);
    }
    await this.#server.kill();
    await work(data);
    await this.#server.start();
  }

  async #ask(sql: string) {
    await using client = await connectTo(this.#engine, this.#server.port, firstDatabaseOf(this.#engine));
    return await client.query(sql);
  }
}
