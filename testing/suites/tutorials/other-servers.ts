// The tutorials that need other people's servers. The system tests give them stand-ins for those that need a JVM,
// and the long tests the real ones.

import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { databasePassword, startPostgresql } from "../../commands/compat/connect/databases.ts";
import { fetchTableReaders } from "../../commands/compat/lake/readers.ts";
import { freePort } from "../../commands/compat/runner/process.ts";
import { Reader, tutorialText } from "./reader.ts";

export async function startDatabase() {
  const server = await startPostgresql(["wal_level=logical"]);
  const database = new pg.Client({
    host: "127.0.0.1",
    port: server.port,
    user: "postgres",
    password: databasePassword,
  });
  await database.connect();
  await database.query("ALTER USER postgres PASSWORD 'secret'");
  await database.end();
  return server;
}

export async function followDatabaseToDuckDb(): Promise<void> {
  await using server = await startDatabase();
  await using reader = await Reader.begin({ 5432: server.port });
  await installDuckDb(reader);
  await reader.follow("database-to-duckdb");
}

export async function installDuckDb({ project }: Reader): Promise<void> {
  symlinkSync(join(await fetchTableReaders(), "..", ".."), join(project, "venv"));
}

export async function followDatabaseToSearch(searchUrl: string): Promise<void> {
  await using server = await startDatabase();
  await using reader = await Reader.begin({ 5432: server.port, 9200: Number(new URL(searchUrl).port) });
  await reader.follow("database-to-search");
}

/** The scripts of Apache Kafka that the tutorial runs, with their Java classes. */
export const kafkaScripts = {
  "kafka-storage": "kafka.tools.StorageTool",
  "kafka-server-start": "kafka.Kafka",
  "kafka-console-producer": "org.apache.kafka.tools.ConsoleProducer",
  "kafka-console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
} as const;
type Script = keyof typeof kafkaScripts;

/** Returns the program and the arguments that stand for a script. */
type CommandOf = (script: Script) => readonly string[];

function installKafkaScripts({ project }: Reader, commandOf: CommandOf): void {
  const folder = join(project, "kafka", "bin");
  mkdirSync(folder, { recursive: true });
  for (const script of Object.keys(kafkaScripts) as Script[]) {
    const words = commandOf(script).map((word) => `'${word}'`);
    writeFileSync(join(folder, `${script}.sh`), `#!/bin/sh\nexec ${words.join(" ")} "$@"\n`, { mode: 0o755 });
  }
}

export async function followMovingFromKafka(commandOf: CommandOf): Promise<void> {
  await using reader = await Reader.begin();
  installKafkaScripts(reader, commandOf);
  await reader.follow("moving-from-kafka");
}

export async function followMovingFromManagedKafka(commandOf: CommandOf): Promise<void> {
  await using reader = await Reader.begin({ 19092: await freePort(), 19093: await freePort() });
  installKafkaScripts(reader, commandOf);
  await reader.follow("moving-from-a-managed-kafka");
}

/** In one project and on one database, without the steps that clean up, so that all pipelines exist together. */
export async function followAllInARow(searchUrl: string, commandOf: CommandOf): Promise<void> {
  await using server = await startDatabase();
  await using reader = await Reader.begin({ 5432: server.port, 9200: Number(new URL(searchUrl).port) });
  await installDuckDb(reader);
  installKafkaScripts(reader, commandOf);
  const names = ["first-application", "topic-to-sql", "database-to-search", "database-to-duckdb", "moving-from-kafka"];
  for (const name of names) {
    await reader.followText(tutorialText(name).replace(/^## \d+\. Clean up$.*/ms, ""));
    await reader.interruptAll();
  }
  await reader.followText(readFileSync(join(import.meta.dirname, "after-all-tutorials.md"), "utf8"));
}
