import { expect, test } from "vitest";
import { meantExpression, readFilter } from "./filter-text.ts";
import { readPartitions, viewQuery } from "./view-query.ts";

test("an address says where to read and in which direction", () => {
  expect(viewQuery("orders", {}).query).toMatchObject({ topics: ["orders"], back: true, from: undefined });
  expect(viewQuery("orders", { from: "2026-12-23T14:03:08Z", back: "" }).query).toMatchObject({
    back: true,
    from: { timeMs: Date.parse("2026-12-23T14:03:08Z") },
  });
  expect(viewQuery("orders", { from: "oldest" }).query).toMatchObject({ back: false, from: "oldest" });
  expect(viewQuery("orders", { p: "7", offset: "12" }).query).toMatchObject({ partitions: [7], from: { offset: 12 } });
  expect(viewQuery("orders", { p: "seven" }).error).toContain("names no partitions");
});

test("expressions and texts are told apart", () => {
  for (const text of [
    "value.total > 100",
    'key == "a"',
    "!value.paid",
    "partition == 7 && offset > 3",
    "headers.trace != null",
    "partition in [0, 7]",
    'key in ["a"]',
    '"a" == key',
    '"trace" in headers',
    "100 < value.total",
    "value.paid",
    'headers["trace-id"]',
    "offset % 2 == 0",
    "size + 1 > 100",
    "-value.total < 0",
    "!(key == null)",
    "Number(key) > 5",
    'String(value.id).endsWith("3")',
    'time("2026-12-22T14:03Z") < timestamp',
    "[1, 2].includes(partition)",
    "(value.total ?? 0) > 1 ? true : false",
    "value.items.some(item => item.n > 1)",
    // These have mistakes, which the service names.
    "value.total >",
    "key = 5",
    "partition in (0, 7)",
    "key == ord-7",
    "value.city == “Wien”",
    '"a" == key &&',
  ])
    expect(readFilter(text)).toEqual({ expression: text });
  const texts = [
    "4711",
    "ord-4711",
    "key",
    "value added tax",
    "a == b",
    '{"total":1}',
    "topic-1",
    "key/value",
    "<key>",
  ];
  for (const text of [...texts, "https://shop.test/?key=1", "shop.value", '"key":"a"'])
    expect(readFilter(text)).toEqual({ text });
  expect(readFilter("key.converter", "text")).toEqual({ text: "key.converter" });
  expect(readFilter("key", "expression")).toEqual({ expression: "key" });
  expect(["total > 100", "a == b", "ord-1"].map(meantExpression)).toEqual(["value.total > 100", null, null]);
  expect(readFilter("  ")).toBeUndefined();
});

test("partitions are numbers and spans", () => {
  expect(readPartitions("0-3, 7,2")).toEqual([0, 1, 2, 3, 7]);
  expect(readPartitions("3-1")).toBeNull();
});
