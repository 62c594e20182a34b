// Compares the worker's settings with those of Java Connect: every name is known, and types and defaults are the same but for the differences listed here.
import { adminDefinitions } from "@blumfeld/core/model/settings";
import { httpSettings, type ServiceDefinitions } from "@blumfeld/service";
import { readSettings } from "@blumfeld/service/settings/read-settings.ts";
import { goldenLines, missingGolden } from "@blumfeld/testing/golden";
import { expect, test } from "vitest";
import { connectServiceOf } from "./index.ts";
import { connectSettings } from "./settings.ts";

/** Settings that Java's workers require. This worker starts without them. */
const optionalHere = [
  "config.storage.topic",
  "group.id",
  "key.converter",
  "offset.storage.file.filename",
  "offset.storage.topic",
  "status.storage.topic",
  "value.converter",
];

test("the properties that people have for Java's worker cause no warnings, and a misspelt one does", () => {
  const properties = {
    "bootstrap.servers": "127.0.0.1:9092",
    "key.converter.schemas.enable": true,
    "value.converter.schema.registry.url": "http://127.0.0.1:8081",
    "producer.compression.type": "zstd",
    "consumer.max.poll.records": 100,
    "offset.storage.partitions": 25,
    "config.storage.min.insync.replicas": 2,
    "offset.flush.intervall.ms": 1000,
  };
  const form = { ...connectServiceOf([]), definitions: { ...httpSettings, ...connectSettings } };
  const { warnings } = readSettings(form, { properties });
  expect(warnings.map(({ message }) => message)).toEqual([
    "offset.flush.intervall.ms=1000 is not a known setting; did you mean offset.flush.interval.ms?",
  ]);
});

const files = ["config-connect-distributed.tsv", "config-connect-standalone.tsv"].map((name) => `protocol/${name}`);

test.skipIf(missingGolden(...files))("the worker has all settings of Java's, with the same defaults", () => {
  const own: ServiceDefinitions = connectSettings;
  for (const line of files.flatMap((file) => goldenLines(file).slice(1))) {
    const [name = "", type = "", fallback = ""] = line.split("\t");
    const definition = own[name];
    if (definition === undefined) {
      expect({ ...httpSettings, ...adminDefinitions }, name).toHaveProperty([name]);
      continue;
    }
    expect(definition.type, name).toBe(type);
    if (optionalHere.includes(name) || definition.text.startsWith("Accepted and without effect")) continue;
    const plain = fallback.replace(/^class |[[\]]/g, "");
    expect(definition.defaultText ?? "null", name).toBe(plain);
  }
});
