// `blum lake` finds the source of a topic, and knows whether it sends a TRUNCATE.
import { expect, test } from "vitest";
import { databaseConnectors } from "./database-connectors.ts";
import { sourceNoticesOf, sourceOf, truncateAdvice } from "./source-of.ts";

const postgres = { "connector.class": "PostgresCdc", "topic.prefix": "shop" };

test("the source is the capturing connector with the longest prefix of the topic", () => {
  const configs = {
    short: postgres,
    long: { ...postgres, "topic.prefix": "shop.eu" },
    jdbc: { "connector.class": "JdbcSource", "topic.prefix": "shop.eu.public" },
  };
  const names = ["shop.eu.public.a", "shop.public.a", "shops.a"].map((topic) => sourceOf(topic, configs)?.connector);
  expect(names).toEqual(["long", "short", undefined]);
});

test.each([
  [{}, true],
  [{ "skipped.operations": "none" }, false],
  [{ "skipped.operations": "d, t", "blumfeld.resync.mode": "auto" }, true],
  [{ "blumfeld.resync.mode": "auto" }, false],
  [{ "truncate.handling.mode": "include" }, false],
  [{ "connector.class": "MongodbCdc" }, false],
])("with %j, the user is told of TRUNCATE: %s", (config, isTold) => {
  const advice = truncateAdvice(sourceOf("shop.public.a", { shop: { ...postgres, ...config } }));
  expect(advice.includes("skipped.operations=none")).toBe(isTold);
});

test("a source's notices reach the tables that they concern, also those of a whole database", () => {
  const [source, keyed, keyless] = databaseConnectors({
    url: new URL("postgres://127.0.0.1/shop"),
    name: "shop",
    tables: undefined,
    keyless: [{ namespace: "public", name: "log" }],
    bootstrap: "127.0.0.1:9092",
    sinkOptions: () => ({}),
    sourceOptions: {},
  });
  const notices: { table?: string }[] = [
    { table: "public.My orders" },
    { table: "hr.pay" },
    { table: "public.log" },
    {},
  ];
  const found = (sink: Readonly<Record<string, string>>) =>
    sourceNoticesOf(sink, { [source!.name]: source!.config }, () => notices).map(
      ({ copy, notice }) => `${notice.table} ${copy}`,
    );
  expect(found(keyed!.config)).toEqual(["public.My orders shop.my_orders", "hr.pay shop_hr.pay", "undefined null"]);
  expect(found(keyless!.config)).toEqual(["public.log shop.log_changes", "undefined null"]);
  expect(found({ topics: "shop.public.My_orders" })).toEqual(["public.My orders null", "undefined null"]);
});

test("a notice about some tables marks only the sinks of these", () => {
  const sources = { db: { "connector.class": "PostgresCdc", "topic.prefix": "db" } };
  const count = (sink: Record<string, string>) =>
    sourceNoticesOf(sink, sources, () => [{ tables: ["s.a", "s.b"] }]).length;
  const ofPattern = (pattern: string) => count({ "iceberg.tables.source-connector": "db", "topics.regex": pattern });
  expect([count({ topics: "db.s.b" }), count({ topics: "db.s.c" })]).toEqual([1, 0]);
  expect([ofPattern("db.*"), ofPattern("db.s.c")]).toEqual([2, 0]);
});
