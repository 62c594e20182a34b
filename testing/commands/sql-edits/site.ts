// What one seed runs on: a broker, a gateway in a process that can be killed, and perhaps PostgreSQL.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer } from "@blumfeld/client";
import { startBroker } from "blumfeld";
import pg from "pg";
import { runBlumWith } from "../../support/run-blum.ts";
import { spawnBlum } from "../../support/started-process.ts";
import { databasePassword, startPostgresql } from "../compat/connect/databases.ts";
import { freePort } from "../compat/runner/process.ts";

export type Site = Awaited<ReturnType<typeof startSite>>;
export type Row = Readonly<Record<string, unknown>>;

/** Registers what has to be undone when the seed ends. */
type Defer = (undo: () => unknown) => void;

async function startDatabase(defer: Defer) {
  const server = await startPostgresql(["fsync=off"]);
  defer(() => server[Symbol.asyncDispose]());
  const { port } = server;
  const client = new pg.Client({ host: "127.0.0.1", port, user: "postgres", password: databasePassword });
  await client.connect();
  defer(() => client.end());
  const catalog = `CREATE CATALOG pg WITH ('type' = 'jdbc', 'base-url' = 'jdbc:postgresql://127.0.0.1:${port}',
    'default-database' = 'postgres', 'username' = 'postgres', 'password' = '${databasePassword}')`;
  return { catalog, client };
}

export async function startSite(hasDatabase: boolean, defer: Defer) {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-sql-edits-"));
  defer(() => rmSync(folder, { recursive: true, force: true }));
  const broker = await startBroker({ storage: "memory", port: 0 });
  defer(() => broker.close());
  const cluster = { bootstrapServers: broker.bootstrap };
  const admin = new Admin(cluster);
  defer(() => admin.close());
  const port = await freePort();
  async function startGateway() {
    const flags = ["--port", `${port}`, "--set", `state.dir=${join(folder, "state")}`, "--json", "--log-level", "warn"];
    const started = spawnBlum(["sql", "start", "--bootstrap", broker.bootstrap, ...flags]);
    await started.line();
    return started;
  }
  let [gateway, database] = await Promise.all([startGateway(), hasDatabase ? startDatabase(defer) : null]);
  defer(async () => void (await gateway.end("SIGKILL")));
  // No other service is started, and none of this machine must be asked.
  const nowhere = `http://127.0.0.1:${await freePort()}`;
  const environment = {
    HOME: folder,
    BLUM_BOOTSTRAP: broker.bootstrap,
    BLUM_GATEWAY: `http://127.0.0.1:${port}`,
    BLUM_CONNECT: nowhere,
    BLUM_KSQL: nowhere,
  };

  async function topicRows(topic: string): Promise<Row[]> {
    await using consumer = new Consumer({ ...cluster, isolationLevel: "read_committed" });
    await consumer.assignTopics([topic], "beginning");
    const rows = new Map<string | null, Row>();
    for await (const message of consumer.messages({ until: "end" }))
      if (message.value === null) rows.delete(message.keyText());
      else rows.set(message.keyText(), JSON.parse(message.valueText()!) as Row);
    return [...rows.values()];
  }

  return {
    admin,
    cluster,
    catalog: database?.catalog ?? null,
    log: () => gateway.errors.slice(-20).join("\n"),
    apply(files: Readonly<Record<string, string>>) {
      for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
      return runBlumWith({ environment }, "apply", folder);
    },
    async killGateway(): Promise<void> {
      await gateway.end("SIGKILL");
    },
    async restartGateway(): Promise<void> {
      gateway = await startGateway();
    },
    async hasUnreadRecords(): Promise<boolean> {
      const response = await fetch(`${environment.BLUM_GATEWAY}/jobs/overview`);
      const { jobs } = (await response.json()) as { jobs: { state: string; "pending-records": number | null }[] };
      return jobs.some((job) => job.state === "RUNNING" && job["pending-records"] !== 0);
    },
    /** Reads the rows of each table without SQL's engine. */
    async tables(): Promise<[name: string, rows: Row[]][]> {
      const found: [string, Row[]][] = [];
      for (const topic of ["live", "upserted"]) found.push([topic, await topicRows(topic)]);
      if (database !== null) found.push(["PostgreSQL", (await database.client.query("SELECT * FROM results")).rows]);
      return found;
    },
  };
}
