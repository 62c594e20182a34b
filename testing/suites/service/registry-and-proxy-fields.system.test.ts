// Compares the lists behind docs/reference/request-fields.md with a running Schema Registry and REST proxy.
import { startRegistry } from "@blumfeld/registry";
import { startRestProxy } from "@blumfeld/rest-proxy";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";
import { fieldListDifferences } from "../../support/request-fields/check.ts";
import { restProxyV2Fields } from "../../support/request-fields/lists/rest-proxy-v2.ts";
import { restProxyV3Fields } from "../../support/request-fields/lists/rest-proxy-v3.ts";
import { schemaRegistryFields } from "../../support/request-fields/lists/schema-registry.ts";
import { type RestAnswer, RestClient } from "../../support/service/rest-client.ts";

const isUnknownRoute = ({ text }: RestAnswer): boolean => text.includes("HTTP 404 Not Found");

test("the registry has the listed routes, and refuses what is listed as refused", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  await using registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
  const { url } = registry;
  const client = new RestClient(url);
  const schema = JSON.stringify({
    type: "record",
    name: "R",
    fields: [{ name: "x", type: "int", "confluent:tags": ["PII"] }],
  });
  await client.ask("POST", "/subjects/a/versions", { body: { schema } });
  await client.ask("POST", "/dek-registry/v1/keks", { body: { name: "k", kmsType: "local-kms", kmsKeyId: "k" } });
  const params = { subject: "a", version: "1", name: "k" };
  expect(await fieldListDifferences(schemaRegistryFields, { url, params, isUnknownRoute })).toEqual([]);
});

test("so does the REST proxy", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  await using proxy = await startRestProxy({ bootstrapServers: broker.bootstrap, port: 0 });
  const params = { cluster_id: broker.clusterId, broker_id: String(broker.nodeId), partition_id: "0" };
  const service = { url: proxy.url, params, isUnknownRoute };
  const headers = { "content-type": "application/vnd.kafka.v2+json" };
  expect(await fieldListDifferences(restProxyV2Fields, { ...service, headers })).toEqual([]);
  expect(await fieldListDifferences(restProxyV3Fields, service)).toEqual([]);
});
