// Tests writers whose transactional id has expired.
import { startCluster, type TestCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { TopicTable } from "./topic-table.ts";

const properties = { "transaction.remove.expired.transaction.cleanup.interval.ms": 1000 };

async function leader(cluster: TestCluster, keys: unknown[] = []): Promise<TopicTable> {
  const options = { client: cluster.clientOptions, topic: "table", replicationFactor: 1, transactionalId: "writer" };
  const table = await TopicTable.open({ ...options, onRecord: (record) => void keys.push(record.keyText()) });
  await table.claimWrites();
  return table;
}

async function rest(cluster: TestCluster): Promise<void> {
  await cluster.clock.advance(10_000);
  expect(await cluster.admin().listTransactions()).toEqual([]);
}

const start = () => startCluster({ properties: { ...properties, "transactional.id.expiration.ms": 5000 } });
const write = (table: TopicTable, key: string) => table.write([{ key, value: "" }]);

test("the first write after a rest succeeds once, also behind a record that a tool has written", async () => {
  await using cluster = await start();
  const keys: unknown[] = [];
  await using table = await leader(cluster, keys);
  await write(table, "before");
  await cluster.producer().send({ topic: "table", key: "tool", value: "" });
  await rest(cluster);
  await write(table, "after");
  expect(keys).toEqual(["before", "tool", "after"]);
});

test("a former leader stays fenced until it claims again, and does not fence its successor", async () => {
  await using cluster = await start();
  const keys: unknown[] = [];
  await using former = await leader(cluster, keys);
  await using successor = await leader(cluster);
  await write(successor, "one");
  await rest(cluster);
  for (const key of ["stale", "again"])
    await expect(write(former, key)).rejects.toMatchObject({ code: "PRODUCER_FENCED" });
  await write(successor, "two");
  await former.claimWrites();
  await rest(cluster);
  await write(former, "three");
  expect(keys).toEqual(["one", "two", "three"]);
});
