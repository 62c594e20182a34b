// Tests which topics the sinks of a whole database read, which tables they write, and that no password is shown.
import { expect, test } from "vitest";
import { databaseConnectors, waysOf, withoutSecrets } from "./database-connectors.ts";
import { sourceNoticesOf } from "./source-of.ts";

const connectorsOf = (url: string, keyless: readonly string[] = []) =>
  databaseConnectors({
    url: new URL(url),
    name: "shop",
    tables: undefined,
    keyless: keyless.map((name) => ({ namespace: "public", name })),
    bootstrap: "127.0.0.1:9092",
    sinkOptions: () => ({}),
    sourceOptions: {},
  });

test("each table's topic has one sink, and other topics have none", () => {
  const [, ...sinks] = connectorsOf("postgres://127.0.0.1/shop", ["log", "a b+"]);
  const readersOf = (topic: string): string =>
    sinks
      .flatMap(({ config, name }) => (new RegExp(`^(?:${config["topics.regex"]})$`).test(topic) ? [name] : []))
      .join();
  const topics = ["shop.public.logs", "shop.public.log", "shop.public.a_b_", "shop.message", "shop2.public.logs"];
  expect(topics.map(readersOf)).toEqual(["lake-shop-tables", "lake-shop-changes", "lake-shop-changes", "", ""]);
});

test("the source sends unsigned numbers exactly, to topics that are not compacted", () => {
  expect(connectorsOf("mysql://127.0.0.1/shop")[0]!.config).toMatchObject({
    "bigint.unsigned.handling.mode": "precise",
    "topic.creation.default.cleanup.policy": "delete",
  });
});

test.each(["postgres", "mysql", "mariadb", "mongodb"])(
  "%s: the source has the password, and what is shown has not",
  (kind) => {
    const { config } = connectorsOf(`${kind}://ann:tulip%2F7@127.0.0.1/shop`)[0]!;
    expect([config["blumfeld.resync.mode"], JSON.stringify(config)]).toEqual([
      "auto",
      expect.stringMatching(/tulip(\/|%2F)7/),
    ]);
    expect(JSON.stringify(withoutSecrets(config))).not.toContain("tulip");
  },
);

test.each([
  ["public", "order_items", "shop.order_items"],
  ["public", "Order Items", "shop.order_items"],
  ["public", "a".repeat(120), `shop.${"a".repeat(120)}`],
  ["public", "Order Items.é", "shop.order_items__u00e9"],
  ["a.b", "c", "shop_a_b.c"],
  ["public", "я", "shop._u044f_changes"],
])("in the schema %s, %s becomes %s, and its notices follow it", (namespace, name, copy) => {
  const connectors = connectorsOf("postgres://127.0.0.1/shop", ["я"]);
  expect(waysOf("shop", [{ namespace, name }], connectors)).toMatchObject([{ copy }]);
  const configs = Object.fromEntries(connectors.map((each) => [each.name, each.config]));
  const notice = { table: `${namespace}.${name}` };
  const found = connectors.slice(1).flatMap(({ config }) => sourceNoticesOf(config, configs, () => [notice]));
  expect(found).toContainEqual({ notice, copy });
  expect(found).toHaveLength(namespace.split(".").length);
});
