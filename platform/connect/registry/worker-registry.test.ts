// Tests which converters get the worker's Schema Registry and its login.
import { expect, test } from "vitest";
import type { Config } from "../api/connector.ts";
import type { Converter } from "../api/conversion.ts";
import { avroConverter } from "./avro-converter.ts";
import { withWorkerRegistry } from "./worker-registry.ts";

const worker = {
  "schema.registry.url": "https://own:8081",
  "schema.registry.basic.auth.credentials.source": "USER_INFO",
  "schema.registry.basic.auth.user.info": "worker:secret",
  "schema.registry.ssl.truststore.location": "ca.pem",
};
const given = (config: Config, ofWorker: Config = worker): Config =>
  withWorkerRegistry(avroConverter as unknown as Converter, config, "v.", ofWorker);

test.each<Config>([{}, { "v.schema.registry.url": "https://own:8081" }])("%j gets the registry", (config) => {
  expect(given(config)).toEqual({
    "v.schema.registry.url": "https://own:8081",
    "v.basic.auth.user.info": "worker:secret",
    "v.schema.registry.ssl.truststore.location": "ca.pem",
  });
});

test("another registry gets nothing, and a converter's own login stays the only one", () => {
  const other = { "v.schema.registry.url": "https://own:8081,https://other:8081" };
  expect(given(other)).toEqual(other);
  expect(Object.values(given({ "v.bearer.auth.token": "own" }))).not.toContain("worker:secret");
  expect(given({}, { "schema.registry.url": "" })).toEqual({});
});
