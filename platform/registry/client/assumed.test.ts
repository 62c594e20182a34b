// Tests the schemas that a plan takes for granted.
import { expect, test } from "vitest";
import { parseAssumed, withAssumedSchemas } from "./assumed.ts";
import { RegistryClient } from "./registry-client.ts";

const reference = { name: "Money", subject: "money", version: -1, text: '"int"' };
const schema = { subject: "a-value", type: "AVRO", text: '"long"', references: [reference] } as const;
const topic = { name: "a", partitions: 0, retentionMs: null };

test("an assumed schema is the latest version, and the registry stays as it is", async () => {
  const registry = new RegistryClient({ url: "mock://assumed-schemas" });
  for (const subject of ["a-value", "b-value"])
    await registry.register(subject, { type: "AVRO", text: '"int"', references: [] });
  const view = withAssumedSchemas(registry, [schema]);
  const latest = await view.version("a-value", "latest");
  expect(latest.text).toBe('"long"');
  expect(await view.resolve(latest.references)).toEqual([reference]);
  expect(await view.resolve([])).toEqual([]);
  expect((await view.version("a-value", 1)).text).toBe('"int"');
  expect((await view.version("b-value", "latest")).text).toBe('"int"');
  expect(await view.versions("a-value")).toEqual([1]);
});

test("only the right shape is parsed", () => {
  const parsed = (topics: unknown, schemas: unknown) => parseAssumed(JSON.stringify({ topics, schemas }));
  expect(parsed([topic], [schema])).toEqual({ topics: [topic], schemas: [schema] });
  for (const json of ["", "null", "{}"]) expect(parseAssumed(json)).toBeNull();
  for (const wrong of [{ name: 1 }, { partitions: -1 }, { partitions: 1.5 }, { retentionMs: "1" }])
    expect(parsed([{ ...topic, ...wrong }], [])).toBeNull();
  for (const wrong of [{ subject: 1 }, { text: null }, { type: "XML" }, { references: [null] }])
    expect(parsed([], [{ ...schema, ...wrong }])).toBeNull();
});
