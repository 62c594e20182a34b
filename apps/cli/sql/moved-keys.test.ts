// Batch queries of an upsert table whose keys have records in several partitions.
import { Producer } from "@blumfeld/client";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

type Upsert = readonly [id: number, v: number | null, partition: number, timestamp: number];

const upserts: readonly Upsert[] = [
  // Keys move in both directions.
  [1, 1, 1, 10],
  [1, 2, 0, 20],
  [2, 1, 0, 10],
  [2, 2, 1, 20],
  // A later tombstone deletes a row, and an earlier one does not.
  [3, 1, 1, 10],
  [3, null, 0, 20],
  [4, null, 1, 10],
  [4, 2, 0, 20],
  // In one partition, the offset decides.
  [5, 1, 0, 20],
  [5, 2, 0, 10],
  // These ties do not matter.
  [6, 2, 0, 10],
  [6, 2, 1, 10],
  [7, null, 0, 10],
  [7, null, 1, 10],
  // These do.
  [8, 1, 0, 10],
  [8, 2, 1, 10],
  [9, 1, 0, 10],
  [9, null, 1, 10],
];

let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: { "num.partitions": "2", "log.retention.ms": "-1" },
  });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  for (const [id, v, partition, timestamp] of upserts) {
    const value = v === null ? null : JSON.stringify({ id, v });
    await producer.send({ topic: "moved", partition, timestamp, key: JSON.stringify({ id }), value });
  }
}, 30_000);
afterAll(() => broker.close());

function sql(query: string, further = "") {
  const table = `CREATE TABLE t (${further} id INT, v INT, PRIMARY KEY (id) NOT ENFORCED) WITH (
    'connector' = 'upsert-kafka', 'topic' = 'moved', 'properties.bootstrap.servers' = '${broker.bootstrap}',
    'key.format' = 'json', 'value.format' = 'json')`;
  return runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap } }, "sql", "--json", `${table}; ${query}`);
}

test("the later record wins", { timeout: 30_000 }, async () => {
  const { out } = await sql("SELECT * FROM t WHERE id < 8 ORDER BY id");
  expect(out).toBe([1, 2, 4, 5, 6].map((id) => `{"id":${id},"v":2}\n`).join(""));
  expect((await sql("SELECT SUM(w) AS s FROM t WHERE id < 8", "w AS v * 10,")).out).toBe('{"s":100}\n');
});

test.each([8, 9])("the key %i has no last record", async (id) => {
  const { code, error } = await sql(`SELECT * FROM t WHERE id = ${id}`);
  expect(code).toBe(1);
  expect(error).toContain(`(${id}) of the table t has different records with the timestamp 10 in moved-0 and moved-1`);
});
