// Applies the real migrations of Wagtail to a database that `blum lake add --database` captures, while the application
// writes and the lake is read. At the end, `blum verify` compares all values, and DuckDB counts the rows.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../support/waiting.ts";
import { databasePassword } from "../compat/connect/databases.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { mustRun } from "../compat/runner/process.ts";
import { pythonEnvironment } from "../compat/runner/python.ts";
import { Application } from "./application.ts";
import { lakeRowsOf } from "./copies.ts";
import { CopyReader } from "./copy-reader.ts";
import { noticeLine } from "./judge.ts";
import { Servers } from "./servers.ts";
import { SharedWorker } from "./shared-worker.ts";
import { openSource } from "./sources.ts";
import { connectTo } from "./sql-client.ts";
import { applicationName, Waits } from "./waits.ts";

const packages = ["wagtail==8.1.1", "django==6.1.4", "psycopg[binary]==3.3.11"];
const patiently = { timeout: 300_000, interval: 3000 };

/** Returns the folder of its programs. */
const fetchWagtail = (): Promise<string> => pythonEnvironment("wagtail", packages);

/** Creates Wagtail's starter project. Returns a function that migrates it, and resolves with Django's output. */
async function createProject(folder: string, url: URL): Promise<() => Promise<string>> {
  const programs = await fetchWagtail();
  mkdirSync(folder);
  await mustRun(join(programs, "wagtail"), ["start", "cms", folder]);
  const database = {
    ENGINE: "django.db.backends.postgresql",
    HOST: url.hostname,
    PORT: url.port,
    NAME: url.pathname.slice(1),
    USER: url.username,
    PASSWORD: databasePassword,
    OPTIONS: { application_name: applicationName, options: "-c lock_timeout=60s" },
  };
  const settings = [
    "from .base import INSTALLED_APPS",
    'INSTALLED_APPS = list(dict.fromkeys([*INSTALLED_APPS, "django.contrib.postgres"]))',
    `DATABASES = ${JSON.stringify({ default: database })}`,
  ];
  writeFileSync(join(folder, "cms", "settings", "local.py"), settings.join("\n"));
  return () => mustRun(join(programs, "python"), ["manage.py", "migrate", "--no-input"], { cwd: folder });
}

async function runOn(servers: Servers, isNewest: boolean): Promise<void> {
  const name = isNewest ? "wagtail_newest" : "wagtail";
  await using worker = new SharedWorker(servers, [Number(isNewest)], { isExactlyOnce: false, stopsInCommit: false });
  await worker.start();
  const env = { BLUM_BOOTSTRAP: servers.bootstrap, BLUM_CONNECT: worker.url, BLUM_CATALOG: servers.catalogUrl };
  const blum = (...words: string[]) => mustRun(process.execPath, [join(projectDir, "bin", "blum"), ...words], { env });
  const waits = new Waits();
  const setup = { engine: "postgresql", isNewest, forks: false } as const;
  await using source = await openSource({ servers, worker, setup, name, waits, trace: console.log });
  await using client = await connectTo("postgresql", Number(source.url.port), name);
  const migratedTables = async (): Promise<string[]> => {
    const rows = await client.query("SELECT tablename FROM pg_tables WHERE schemaname = 'public'");
    return rows.map(({ tablename }) => String(tablename));
  };
  const application = new Application({ source, waits, hasVisits: false, migratedTables });
  const reader = new CopyReader([{ title: "the lake", rowsOf: (table) => lakeRowsOf(servers, name, table) }]);
  await using writing = application.writer;
  await using reading = reader.repeater;
  const migrate = await createProject(join(servers.folder, name), source.url);
  await application.createTables();
  writing.start();
  const index = `iceberg.tables.index-dir=${servers.folder}`;
  await blum("lake", "add", "--database", source.url.href, "--interval", "1", "--set", index);
  await eventually(async () => {
    if (!(await reader.look())) throw new Error("the lake does not get all accounts");
  }, patiently);
  reading.start();
  await source.watch.during(async () => {
    const count = (await migrate()).match(/Applying .* OK/g)!.length;
    const [version] = await client.query("SHOW server_version");
    console.log(`Wagtail has applied ${count} migrations on PostgreSQL ${version!.server_version}.`);
  });

  const tables = await migratedTables();
  await eventually(async () => {
    for (const table of tables) {
      const { length } = await source.rowsOf(table);
      const copied = await lakeRowsOf(servers, name, table);
      if (copied.length !== length) throw new Error(`${table} has ${length} rows, and its copy ${copied.length}`);
    }
  }, patiently);
  await writing.stop();
  await eventually(async () => {
    await blum("verify", `lake-${name}-tables`);
    const notices = (await worker.client.connectors()).flatMap(({ notices = [] }) => notices);
    if (notices.length > 0) throw new Error(notices.map(noticeLine).join("\n"));
    await blum("lake", "status");
  }, patiently);
  await reading.stop();
  const fault = waits.fault ?? writing.failure ?? reading.failure;
  if (fault !== null) throw new Error(fault);
  console.log(`All ${tables.length} tables are equal, and the reader saw a whole table ${reader.lookCount} times.`);
  console.log(waits.summary);
}

/** Resolves with whether the run has passed on both versions of PostgreSQL. */
export async function runWagtail(): Promise<boolean> {
  const servers = await Servers.start(false);
  try {
    for (const isNewest of [true, false]) await runOn(servers, isNewest);
  } catch (error) {
    console.log(`FAIL  migrations of Wagtail: ${(error as Error).message}\nThe logs are in ${servers.folder}.`);
    console.log("REPEAT  npm run check -- migrations --wagtail");
    return false;
  } finally {
    await servers[Symbol.asyncDispose]();
  }
  servers.removeFolder();
  console.log(`migrations: Wagtail has passed, ${process.uptime().toFixed(1)} s`);
  return true;
}
