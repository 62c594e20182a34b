// Runs the pages of docs/start/tutorials from the installed tarballs. PostgreSQL is real. OpenSearch and Apache Kafka need a
// JVM, so here they have stand-ins; testing/commands/examples/tutorials.long.test.ts has the real ones.
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { freePort } from "../../commands/compat/runner/process.ts";
import { SearchDouble } from "../../support/connect/search-double.ts";
import { installMsMax } from "../../support/installed-packages.ts";
import {
  followDatabaseToDuckDb,
  followDatabaseToSearch,
  followMovingFromKafka,
  followMovingFromManagedKafka,
  startDatabase,
} from "./other-servers.ts";
import { Reader } from "./reader.ts";
import { beginShop, shopTutorial } from "./shop.ts";

const slow = { timeout: installMsMax + 600_000 };

test("every tutorial has a test here", () => {
  expect(readdirSync(new URL("../../../docs/start/tutorials", import.meta.url)).sort()).toEqual([
    "changing-a-query.md",
    "database-to-duckdb.md",
    "database-to-search.md",
    "first-application.md",
    "lose-the-machine.md",
    "moving-from-a-managed-kafka.md",
    "moving-from-kafka.md",
    "topic-to-sql.md",
  ]);
});

test.each(["first-application", "topic-to-sql", "changing-a-query"])("%s", slow, async (name) => {
  await using reader = await Reader.begin();
  await reader.follow(name);
});

test("lose-the-machine", slow, async () => {
  await using reader = await Reader.begin({ 7070: await freePort(), 9192: await freePort() });
  await reader.follow("lose-the-machine");
});

test("database-to-search", slow, async () => {
  await using search = await SearchDouble.start();
  await followDatabaseToSearch(search.url);
});

const blumAs = (script: string): string[] => ["node_modules/.bin/blum", script];

test("moving-from-kafka", slow, () => followMovingFromKafka(blumAs));

test("moving-from-a-managed-kafka", slow, () => followMovingFromManagedKafka(blumAs));

test("database-to-duckdb", slow, followDatabaseToDuckDb);

test("examples/shop", slow, async () => {
  await using server = await startDatabase();
  await using reader = await beginShop(server.port);
  await reader.followText(shopTutorial);
});
