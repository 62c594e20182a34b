// Tests which tables of a database cannot be in the lake together, and that the advice leaves out the right ones.
import { NamePatterns } from "@blumfeld/connectors/cdc";
import { expect, test } from "vitest";
import { databaseConnectors, waysOf } from "./database-connectors.ts";
import { refuseClashes } from "./database-obstacles.ts";

/** `names`: such as `public/orders`. A table called `log` has no key. */
function refusalOf(
  names: readonly string[],
  formerSource?: Record<string, string>,
): { readonly message: string; readonly nextStep: string } | null {
  const tables = names.map((each) => ({ namespace: each.split("/")[0]!, name: each.split("/")[1]! }));
  const connectors = databaseConnectors({
    url: new URL("postgres://127.0.0.1/shop"),
    name: "shop",
    tables: undefined,
    keyless: tables.filter(({ name }) => name === "log"),
    bootstrap: "127.0.0.1:9092",
    sinkOptions: () => ({}),
    sourceOptions: {},
    formerSource,
  });
  try {
    refuseClashes(waysOf("shop", tables, connectors), false);
    return null;
  } catch (error) {
    return error as { message: string; nextStep: string };
  }
}

test.each([
  ["public/orders", "public/Orders", "would both become shop.orders"],
  ["hr/pay", "HR/pay", "would both become shop_hr.pay"],
  ["public/a b", "public/a,b", "would both become shop.a_b"],
  ["public/log", "public/log_changes", "would both become shop.log_changes"],
  ["hr/pay", "public/hr.pay", "would both become shop_hr.pay"],
  ["a_b/c", "a/b_c", "which Kafka cannot tell apart"],
])("%s and %s are refused, and the advised pattern leaves out only the second", (one, other, complaint) => {
  const names = [one, other, "public/items"];
  const { message, nextStep } = refusalOf(names, {})!;
  expect(message).toContain(complaint);
  const advised = NamePatterns.of(/--tables '(.*)'$/.exec(nextStep)![1]);
  expect(names.filter((name) => advised.matches(name.replace("/", ".")))).toEqual([one, "public/items"]);
});

test("the same name in two schemas is no clash", () => {
  expect(refusalOf(["public/orders", "hr/orders", "public/log", "hr/log"])).toBeNull();
});

test.each([
  ["public/заказы", "public/товары"],
  ["склад/a", "кадры/a"],
  ["hr/pay", "public/hr.pay"],
  [`public/${"я".repeat(63)}а`, `public/${"я".repeat(63)}б`],
])("%s and %s clash only for a source that does not escape names", (...names) => {
  expect(refusalOf(names)).toBeNull();
  expect(refusalOf(names, { "blumfeld.topic.escape.enabled": "true" })).toBeNull();
  expect(refusalOf(names, {})?.message).toContain("would both become");
});
