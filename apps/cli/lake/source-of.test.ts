// `blum lake` finds the source of a topic, and knows whether it sends a TRUNCATE.
import { expect, test } from "vitest";
import { sourceOf, truncateAdvice } from "./source-of.ts";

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
