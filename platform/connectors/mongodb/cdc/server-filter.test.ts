// Tests which lists of names the server is asked to apply.
import { expect, test } from "vitest";
import { serverFilter } from "./server-filter.ts";

test.each([
  [{}, 0],
  [{ "collection.include.list": "shop\\.orders_\\d+, shop.[a-c]{1,2}" }, 1],
  [{ "database.include.list": "shop", "collection.exclude.list": "shop.cache" }, 2],
  [{ "database.include.list": "shop", "collection.include.list": "shop.a,shop.[a-z&&[^b]]" }, 1],
  [{ "collection.exclude.list": "shop.straße" }, 0],
  [{ "collection.exclude.list": "(?-i)shop.Cache" }, 0],
])("%j gives %d conditions", (config, count) => {
  expect(JSON.stringify(serverFilter(config)).split("$regexMatch")).toHaveLength(count + 1);
});
