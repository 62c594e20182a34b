// Follows the worker's TLS and SASL settings from its properties to the clients of its tasks.
import type { ClientOptions } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { httpSettings, readSettings } from "@blumfeld/service";
import { expect, test } from "vitest";
import type { Config } from "../../api/connector.ts";
import { WorkerCluster } from "../../rights/worker-cluster.ts";
import { connectSettings } from "../../service/settings.ts";
import { textsOf } from "../../service/worker-topics.ts";
import { taskClient } from "../base/worker-parts.ts";
import {
  adminOptions,
  consumerAdminOptions,
  deadLetterProducerOptions,
  sinkConsumerOptions,
  sourceProducerOptions,
  type TaskClient,
} from "./client-settings.ts";

const trust = { "ssl.truststore.location": "ca.p12", "ssl.truststore.password": "trust" };
const keys = { "ssl.keystore.location": "worker.p12", "ssl.keystore.password": "store", "ssl.key.password": "key" };
const stores = { ...trust, ...keys };
const loginOf = (user: string): Config => ({
  "sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required username="${user}" password="x";`,
});
const secured = { "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", ...loginOf("worker"), ...stores };

function clientOf(properties: Config, overrides: Config = {}, given: Partial<ClientOptions> = {}): TaskClient {
  const definitions = { ...httpSettings, ...connectSettings };
  const { cluster, settings } = readSettings(
    { definitions, clusterPrefix: "", environmentPrefix: "CONNECT_", listenerPrefix: "listeners.https." },
    { properties: { "bootstrap.servers": "one:9092,two:9092", ...properties } },
  );
  const config = Object.fromEntries(Object.entries(overrides).map(([name, text]) => [`admin.override.${name}`, text]));
  const parts = { worker: textsOf(settings), cluster: { ...cluster, ...given } };
  return taskClient(parts, { actor: null, config }, "adminclient", { connector: "orders", task: 0 }, silentLogger);
}

const securityOf = ({ sasl, tls }: ClientOptions) => ({
  user: sasl && "username" in sasl ? sasl.username : undefined,
  ssl: typeof tls === "object" ? tls.settings : tls,
});

test.each<[string, Config]>([
  ["an HTTP listener", { "security.protocol": "SSL" }],
  ["a listener that shares the stores", { "security.protocol": "SSL", listeners: "https://:8083" }],
  [
    "a listener with settings of its own",
    {
      "security.protocol": "SSL",
      "listeners.https.ssl.keystore.location": "listener.p12",
      "listeners.https.ssl.endpoint.identification.algorithm": "",
    },
  ],
  ["the protocol in its addresses", { "bootstrap.servers": "SSL://one:9092,SSL://two:9092" }],
])("all clients get the stores of a worker with %s", (_, properties) => {
  const client = clientOf({ ...stores, ...properties });
  for (const options of [
    sourceProducerOptions(client, null),
    deadLetterProducerOptions(client),
    sinkConsumerOptions(client, "group"),
    consumerAdminOptions(client),
    adminOptions(client),
    adminOptions(clientOf({ ...stores, ...properties }, trust)),
  ]) {
    expect(securityOf(options)).toEqual({ ssl: stores });
    expect(options.bootstrapServers).toEqual(["one:9092", "two:9092"]);
  }
});

test.each<[Config, string | undefined, Config | undefined]>([
  [{}, "worker", stores],
  [{ "bootstrap.servers": "two:9092" }, "worker", stores],
  [{ "bootstrap.servers": "two:9092,other:9092" }, undefined, undefined],
  [{ "bootstrap.servers": "other:9092", "security.protocol": "SSL" }, undefined, {}],
  [{ "security.protocol": "SSL" }, undefined, trust],
  [loginOf("task"), "task", stores],
  [{ "ssl.keystore.location": "task.pem" }, "worker", { ...trust, "ssl.keystore.location": "task.pem" }],
  [{ "ssl.keystore.key": "PEM" }, "worker", { ...trust, "ssl.keystore.key": "PEM" }],
  [{ "ssl.truststore.location": "ca.pem" }, "worker", { ...keys, "ssl.truststore.location": "ca.pem" }],
  [{ "ssl.truststore.certificates": "PEM" }, "worker", { ...keys, "ssl.truststore.certificates": "PEM" }],
])("a client with the overrides %j logs in as %s", (overrides, user, ssl) => {
  expect(securityOf(adminOptions(clientOf(secured, overrides)))).toEqual({ user, ssl });
});

test("an owner's client gets the worker's truststore, but never its login or its keystore", () => {
  const sasl = { mechanism: "PLAIN", username: "owner", password: "x" } as const;
  const owner = { bootstrapServers: "one:9092", sasl };
  const ownedOptions = (overrides: Config) =>
    adminOptions({
      ...clientOf({ ...secured, "admin.ssl.keystore.location": "tasks.p12" }, overrides),
      ownerLogin: (settings) => new WorkerCluster(owner, []).loginFor(settings, owner),
    });
  expect(securityOf(ownedOptions({}))).toEqual({ user: "owner" });
  expect(securityOf(ownedOptions(loginOf("task")))).toEqual({ user: "task", ssl: trust });
  expect(securityOf(ownedOptions({ "security.protocol": "SSL" }))).toEqual({ ssl: trust });
  expect(securityOf(ownedOptions({ "bootstrap.servers": "other:9092" }))).toEqual({});
  expect(() => ownedOptions({ "sasl.mechanism": "PLAIN" })).toThrow("sasl.jaas.config");
});

test("clients get what a program has given to the worker as options", () => {
  const sasl = { mechanism: "PLAIN", username: "worker", password: "x" } as const;
  const tls = { ca: "CA", cert: "CHAIN", key: "KEY", passphrase: "phrase", checkHost: false };
  expect(adminOptions(clientOf({}, {}, { sasl, tls }))).toMatchObject({ sasl, tls });
  expect(securityOf(adminOptions(clientOf({}, loginOf("task"), { sasl })))).toEqual({ user: "task" });
  expect(securityOf(adminOptions(clientOf({}, loginOf("task"), { sasl, tls }))).ssl).toEqual({
    "ssl.truststore.certificates": "CA",
    "ssl.keystore.certificate.chain": "CHAIN",
    "ssl.keystore.key": "KEY",
    "ssl.key.password": "phrase",
    "ssl.endpoint.identification.algorithm": "",
  });
});
