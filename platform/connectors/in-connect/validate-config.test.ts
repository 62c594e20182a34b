import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Config } from "@blumfeld/connect/api/connector.ts";
import { builtInPlugins, PluginTable } from "@blumfeld/connect/plugins/index.ts";
import { validateConfig } from "@blumfeld/connect/validation/validate-config.ts";
import { afterAll, describe, expect, test } from "vitest";
import { connectors } from "../index.ts";

const table = new PluginTable([...connectors, ...builtInPlugins]);

test("wrong values do not hide settings that do not fit together", async () => {
  const { configs } = await validateConfig(
    table,
    {},
    {
      name: "orders",
      "connector.class": "JdbcSink",
      topics: "orders",
      "tasks.max": "many",
      "connection.url": "jdbc:oracle:thin:@db",
      "insert.mode": "merge",
      "delete.enabled": "true",
      "pk.mode": "none",
    },
  );
  const wrong = configs.filter(({ value }) => value.errors.length > 0).map(({ value }) => value.name);
  expect(wrong.sort()).toEqual(["connection.url", "delete.enabled", "insert.mode", "tasks.max"]);
});

test("what follows from a wrong value is not reported", async () => {
  const config = { name: "orders", "connector.class": "JdbcSink", topics: "orders", "connection.url": "jdbc:sqlite:a" };
  const { configs } = await validateConfig(table, {}, { ...config, "delete.enabled": "true", "pk.mode": "key" });
  const wrong = configs.flatMap(({ value }) => value.errors.map(() => value.name));
  expect(wrong).toEqual(["pk.mode"]);
});

describe("a configuration with placeholders", () => {
  const folder = mkdtempSync(join(tmpdir(), "connect-validation-"));
  const file = join(folder, "secrets.properties");
  writeFileSync(file, "url=jdbc:postgresql://127.0.0.1/shop?password=sesame\nsize=500\nword=sesame\nshort=xy\n");
  afterAll(() => rmSync(folder, { recursive: true }));
  const worker = {
    "config.providers": "file",
    "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
  };
  const secret = (key: string): string => `\${file:${file}:${key}}`;
  const sink = { name: "orders", "connector.class": "JdbcSink", topics: "orders", "connection.url": secret("url") };
  const errorsOf = async (config: Config): Promise<readonly string[]> =>
    (await validateConfig(table, worker, config)).configs.flatMap(({ value }) => value.errors);

  test("is checked by its values, and the answer has the placeholders", async () => {
    const answer = await validateConfig(table, worker, { ...sink, "batch.size": secret("size") });
    expect(answer.error_count).toBe(0);
    expect(answer.configs.find(({ value }) => value.name === "connection.url")!.value.value).toBe(secret("url"));
    expect(JSON.stringify(answer)).not.toContain("sesame");
  });

  test("has the placeholder and not the value in an error", async () => {
    const errors = await errorsOf({ ...sink, "batch.size": secret("word"), "max.retries": secret("short") });
    expect(errors).toEqual([
      expect.stringContaining(`batch.size=${secret("word")}`),
      expect.stringContaining(`max.retries=${secret("short")}`),
    ]);
    expect(errors.join()).not.toMatch(/sesame|=xy/);
  });

  test.each<Config>([
    { transforms: secret("word") },
    { predicates: `first,${secret("word")}` },
    { "connector.class": "JdbcSource", mode: "bulk", "table.include.list": `(${secret("word")},other` },
  ])("shows no part of a value either: %j", async (settings) => {
    const answer = await validateConfig(table, worker, { ...sink, ...settings });
    expect(answer.error_count).toBeGreaterThan(0);
    expect(JSON.stringify(answer)).not.toContain("sesame");
  });

  test("is refused for a placeholder without a value only where its text cannot be the value", async () => {
    const errors = await errorsOf({ ...sink, "batch.size": secret("none"), "connection.password": secret("none") });
    expect(errors).toEqual([expect.stringMatching(/^batch\.size has .* does not contain this key/)]);
  });
});

test("refused options of a connector and of its converter are named with their prefixes", async () => {
  const { configs } = await validateConfig(
    table,
    {},
    {
      name: "hook",
      "connector.class": "HttpSink",
      topics: "orders",
      "http.api.url": "http://127.0.0.1:1",
      "http.proxy.host": "secret",
      "value.converter": "AvroConverter",
      "value.converter.schema.registry.url": "http://127.0.0.1:1",
      "value.converter.rule.executors": "secret",
    },
  );
  expect(configs.flatMap(({ value }) => value.errors)).toEqual([
    expect.stringMatching(/^http\.proxy\.host is not supported; /),
    expect.stringMatching(/^value\.converter\.rule\.executors is not supported; /),
  ]);
  expect(JSON.stringify(configs.map(({ value }) => [value.value, value.errors]))).not.toContain('"secret"');
});
