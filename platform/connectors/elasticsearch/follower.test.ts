// Tests the notices of an index that is the copy of a table, with a stand-in for the cluster.
import { runSink } from "@blumfeld/connect";
import { SearchDouble } from "@blumfeld/testing/support/connect/search-double.ts";
import { expect, test } from "vitest";
import { elasticsearchSink } from "./index.ts";

test("the placeholder for a large value that PostgreSQL has not sent is a notice", async () => {
  await using cluster = await SearchDouble.start();
  const source = { connector: "postgresql", schema: "public", table: "orders", lsn: 1 };
  const config = { "connection.url": cluster.url, "schema.ignore": "true" };
  const noticesAfter = async (note: string) =>
    (await runSink(elasticsearchSink, config, [{ key: note, value: { op: "u", source, after: { note } } }])).notices;
  expect(await noticesAfter("whole")).toEqual([]);
  expect(await noticesAfter("__debezium_unavailable_value")).toMatchObject([
    { kind: "missing", table: "public.orders", text: expect.stringContaining("a placeholder in note") },
  ]);
});
