import type { TableMetadata } from "@blumfeld/iceberg/format";
import { expect, test } from "vitest";
import { sinkOptions } from "./add.ts";
import { databaseConnectors } from "./database-connectors.ts";
import { checkSameDatabase } from "./removal-database.ts";
import { type Inventory, type RemovalOptions, removalPlan, setupNamed } from "./removal-plan.ts";

const options = (name: string) => sinkOptions(name, { interval: "1" });
const url = new URL("mysql://127.0.0.1/db");
const planned = databaseConnectors({
  url,
  name: "shop",
  tables: undefined,
  keyless: [],
  bootstrap: "",
  sinkOptions: options,
  sourceOptions: {},
});
const connector = (name: string, config: Record<string, string>, topics: string[] = []) =>
  [name, { config, topics }] as const;
const ofTopic = (topics: string, table: string) =>
  connector(`lake-${table}`, {
    "connector.class": "IcebergSink",
    topics,
    "iceberg.tables": `lake.${table}`,
    ...options(`lake-${table}`),
  });

function table(writers: string[], own: object = { "blumfeld.snapshots-max": "100" }, snapshots: object[] = []) {
  const offsets = Object.fromEntries(writers.map((writer) => [`blumfeld.offsets.${writer}`, ""]));
  return { properties: { ...offsets, ...own }, snapshots } as unknown as TableMetadata;
}

const sink = "lake-shop-tables";
const all: Inventory = {
  connectors: new Map([
    ...planned.map(({ config, name }) => connector(name, config, ["shop.db.a", "shop.db.b", "shop.db.c"])),
    connector("search", { topics: "other, shop.db.b" }),
    connector("lake-own", { "connector.class": "IcebergSink", topics: "own", "iceberg.tables": "lake.own" }),
    ofTopic("web.clicks", "web_clicks"),
  ]),
  tables: new Map([
    ["shop.a", table([sink])],
    ["shop.b", table([], { "history.expire.max-snapshot-age-ms": "100000" })],
    ["shop.c", null],
    ["shop.shared", table([sink, "job"])],
    ["shop.spark", table([sink], undefined, [{ summary: { operation: "append" } }])],
    ["shop.ready", table([sink], {})],
    ["shop.mine", table([])],
    ["lake.web_clicks", table(["lake-web_clicks"])],
  ]),
  topics: [
    "shop.db.a",
    "shop.db.b",
    "shop.db.c",
    "shop.notes",
    "shopping",
    "lake-shop-history",
    "web.clicks",
    "lake-web_clicks-refused",
  ],
};
const planOf = (name: string, inventory = all, given: RemovalOptions = {}) =>
  removalPlan(setupNamed(name, inventory), inventory, given);

test("of a database, what others have made or use stays", () => {
  expect(planOf("shop")).toEqual({
    connectors: [sink, "lake-shop-source"],
    tables: ["shop.a", "shop.b"],
    topics: ["lake-shop-history", "shop.db.a", "shop.db.c"],
    kept: [
      { what: "the table shop.c", reason: expect.stringContaining("cannot be read") },
      { what: "the table shop.shared", reason: "job has written it too" },
      { what: "the table shop.spark", reason: "another engine has written it too" },
      { what: "the table shop.ready", reason: "blum lake add is not known to have created it" },
      { what: "the topic shop.db.b", reason: "the connector search uses it" },
      { what: "the topic shop.notes", reason: "lake-shop-source is not known to have written it" },
    ],
  });
  expect(planOf("shop", all, { keepsTables: true }).tables).toEqual([]);
});

test.each(["web.clicks", "lake.web_clicks", "lake-web_clicks"])(
  "%s names a topic's table, and the topic stays",
  (name) => {
    expect(planOf(name)).toEqual({
      connectors: ["lake-web_clicks"],
      tables: ["lake.web_clicks"],
      topics: ["lake-web_clicks-refused"],
      kept: [],
    });
  },
);

test("what deleted connectors have left is found", () => {
  const left = { ...all, connectors: new Map() };
  expect(planOf("web.clicks", left).tables).toEqual(["lake.web_clicks"]);
  expect(planOf("shop", left, { tableTopics: ["shop.db.a"] })).toMatchObject({
    connectors: [],
    tables: ["shop.a"],
    topics: ["lake-shop-history", "shop.db.a"],
  });
});

test("a name must fit exactly one setup", () => {
  for (const name of ["own", "web-clicks", "shop-tables", "shop-source", "shop.a"])
    expect(() => planOf(name), name).toThrow("nothing that");
  const both = { ...all, connectors: new Map([...all.connectors, ofTopic("shop", "shop")]) };
  expect(() => planOf("shop", both)).toThrow("fits several: lake-shop-source, lake-shop");
  expect(planOf("lake-shop-source", both).connectors).toHaveLength(2);
});

test("the topics of another source with the same prefix stay, although it is not known to have written them", () => {
  const left = { ...all, connectors: new Map([connector("own", { "topic.prefix": "shop" })]) };
  expect(planOf("shop", left, { tableTopics: ["shop.db.a"] }).topics).toEqual(["lake-shop-history"]);
});

test("--database must name the source's database", () => {
  const check = (name: string) => () =>
    checkSameDatabase("s", { "database.dbname": "shop" }, { "database.dbname": name });
  expect(check("shop")).not.toThrow();
  expect(check("postgres")).toThrow("s reads the database shop");
});
