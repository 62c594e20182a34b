// The tutorials that need other people's servers. The system tests give them stand-ins for those that need a JVM,
// and the long tests the real ones.

import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { databasePassword, startPostgresql } from "../../commands/compat/connect/databases.ts";
import { fetchTableReaders } from "../../commands/compat/lake/readers.ts";
import { Reader } from "./reader.ts";

async function startDatabase() {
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
  symlinkSync(join(await fetchTableReaders(), "..", ".."), join(reader.project, "venv"));
  await reader.follow("database-to-duckdb");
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

/** `commandOf` returns the program and the arguments that stand for a script. */
export async function followMovingFromKafka(commandOf: (script: Script) => readonly string[]): Promise<void> {
  await using reader = await Reader.begin();
  const folder = join(reader.project, "kafka", "bin");
  mkdirSync(folder, { recursive: true });
  for (const script of Object.keys(kafkaScripts) as Script[]) {
    const words = commandOf(script).map((word) => `'${word}'`);
    writeFileSync(join(folder, `${script}.sh`), `#!/bin/sh\nexec ${words.join(" ")} "$@"\n`, { mode: 0o755 });
  }
  await reader.follow("moving-from-kafka");
}
