// A NULL in a database's column stays null on its way through Connect, although the column's default is in the schema.
import { expect, test } from "vitest";
import type { Config } from "../api/connector.ts";
import { schemaOf, struct } from "../data/schema.ts";
import { runTransform, startConverter } from "../harness/index.ts";
import { builtInPlugins, PluginTable } from "../plugins/index.ts";

const plugins = new PluginTable(builtInPlugins);
const fields = { id: schemaOf("int32"), status: schemaOf("string", { isOptional: true, defaultValue: "new" }) };
const value = { id: 1, status: null };
const chosen = { "replace.null.with.default": "true" };

test.each<[string, Config]>([
  ["Cast$Value", { spec: "id:int64" }],
  ["ExtractField$Value", { field: "status" }],
  ["Flatten$Value", {}],
  ["HeaderFrom$Value", { fields: "id", headers: "id", operation: "move" }],
  ["InsertField$Value", { "topic.field": "topic" }],
  ["MaskField$Value", { fields: "id" }],
  ["ReplaceField$Value", { exclude: "id" }],
  ["SetSchemaMetadata$Value", { "schema.version": "2" }],
  ["TimestampConverter$Value", { field: "missing", "target.type": "unix" }],
])("%s keeps the null of a captured row, and replaces that of another struct", (name, config) => {
  const statusIn = (schemaName: string, more: Config = {}): unknown => {
    const record = { value, valueSchema: struct(fields, { name: schemaName }) };
    const result = runTransform(plugins.get("transformation", name), { ...config, ...more }, record)!.value;
    return typeof result === "object" && result !== null ? (result as typeof value).status : result;
  };
  expect(statusIn("shop.public.orders.Value")).toBeNull();
  expect(statusIn("Order")).toBe("new");
  if (name !== "Flatten$Value") expect(statusIn("shop.public.orders.Value", chosen)).toBe("new");
});

test("JsonConverter writes and reads the null of a captured row, unless it is told to replace it", () => {
  const row = struct(fields, { name: "shop.public.orders.Value", isOptional: true });
  const data = { schema: struct({ after: row }, { name: "shop.public.orders.Envelope" }), value: { after: value } };
  const converter = (config: Config) => startConverter(plugins.get("converter", "JsonConverter"), config);
  const text = converter({}).fromData(data, { topic: "t" }) as string;
  expect(JSON.parse(text).payload).toEqual({ after: value });
  expect(JSON.parse(text).schema.fields[0].fields[1].default).toBe("new");
  expect(converter({}).toData(Buffer.from(text), { topic: "t" }).value).toEqual({ after: value });
  expect(converter(chosen).fromData(data, { topic: "t" })).toContain('"status":"new"');
});
