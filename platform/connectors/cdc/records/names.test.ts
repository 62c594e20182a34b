// The escaped names of topics. They must not change, because running connectors have their records there.
import { expect, test } from "vitest";
import { TopicNames } from "./names.ts";

const config = { "topic.prefix": "p", "blumfeld.topic.escape.enabled": "true" };

test.each([
  ["characters outside ASCII", "éз订😀", "_u00e9_u0437_u8ba2_ud83d_ude00"],
  ["dots and spaces", "a.b.c d_e", "a_b_c_d_e"],
  ["many ASCII characters", `.${"a".repeat(99)}`, `_${"a".repeat(99)}`],
  ["96 characters after escaping", "é".repeat(16), "_u00e9".repeat(16)],
  ["97 characters after escaping", `é.${"a".repeat(90)}`, `_u00e9_${"a".repeat(76)}_712246d99a9e`],
])("the topic for names with %s", (_, name, part) => {
  expect(new TopicNames(config).ofTable({ namespace: name, name })).toBe(`p.${part}.${part}`);
});

test("a Unicode strategy keeps its own escapes", () => {
  const names = new TopicNames({
    ...config,
    "topic.naming.strategy": "io.debezium.schema.SchemaUnicodeTopicNamingStrategy",
  });
  expect(names.ofTable({ namespace: "s", name: "з.a" })).toBe("p.s._u437.a");
});
