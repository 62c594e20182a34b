// Runs pages of docs/start/tutorials with the real OpenSearch and the real Apache Kafka.
import { test } from "vitest";
import {
  followAllInARow,
  followDatabaseToSearch,
  followMovingFromKafka,
  followMovingFromManagedKafka,
  kafkaScripts,
} from "../../suites/tutorials/other-servers.ts";
import { startOpenSearch } from "../compat/connect/search.ts";
import { fetchKafkaJars, javaCommand } from "../compat/runner/kafka.ts";

const slow = { timeout: 1_200_000 };

test("database-to-search, with OpenSearch", slow, async () => {
  await using search = await startOpenSearch();
  await followDatabaseToSearch(search.url);
});

async function kafkaCommands() {
  const { classPath, clientLogArguments } = await fetchKafkaJars();
  const java = [javaCommand(), "-XX:TieredStopAtLevel=1", "-Xmx512m", ...clientLogArguments, "-cp", classPath];
  return (script: keyof typeof kafkaScripts) => [...java, kafkaScripts[script]];
}

test("moving-from-kafka, with Apache Kafka", slow, async () => {
  await followMovingFromKafka(await kafkaCommands());
});

test("moving-from-a-managed-kafka, with Apache Kafka", slow, async () => {
  await followMovingFromManagedKafka(await kafkaCommands());
});

test("all tutorials in a row, on one database", slow, async () => {
  await using search = await startOpenSearch();
  await followAllInARow(search.url, await kafkaCommands());
});
