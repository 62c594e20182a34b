// The services that `blum NAME start` and `blum start --with NAME` run. A service's module is loaded only in the process that runs it.
import type { Service } from "@blumfeld/service";
import type { ServiceRow } from "./service-row.ts";
import { sqlRow } from "./sql-row.ts";

export type { ServiceRow };

/** The services that the web console shows. For each: the console's setting that contains the service's address. */
const consoleNeighbours: Readonly<Record<string, string>> = {
  registry: "schema.registry.url",
  connect: "blumfeld.connect.url",
  sql: "blumfeld.sql.url",
  rest: "blumfeld.rest.url",
  mqtt: "blumfeld.mqtt.url",
};

export const serviceTable: readonly ServiceRow[] = [
  {
    name: "registry",
    title: "Schema Registry",
    load: async () => (await import("@blumfeld/registry")).registryService,
  },
  {
    name: "connect",
    title: "Kafka Connect",
    heap: { growthPercent: 100 },
    isOftenIdle: true,
    listenerPrefix: "listeners.https.",
    load: async () => {
      const [{ connectServiceOf }, { connectors }] = await Promise.all([
        import("@blumfeld/connect"),
        import("@blumfeld/connectors"),
      ]);
      return connectServiceOf(connectors) as unknown as Service;
    },
  },
  {
    name: "rest",
    title: "REST Proxy",
    // Without a fixed growth, V8 collects the whole heap so often while the proxy fetches that reading takes up to twice the processor time.
    heap: { growthPercent: 300 },
    secured: (folder) => [
      "schema.registry.url=https://localhost:8081",
      "schema.registry.basic.auth.credentials.source=SASL_INHERIT",
      `schema.registry.ssl.truststore.location=${folder}/ca.pem`,
    ],
    load: async () => (await import("@blumfeld/rest-proxy")).restProxyService as unknown as Service,
  },
  {
    name: "mqtt",
    title: "MQTT gateway",
    heap: { growthPercent: 40 },
    listenerPrefix: "listeners.mqtts.",
    load: async () => (await import("@blumfeld/mqtt")).mqttService,
  },
  sqlRow,
  {
    name: "console",
    title: "Web console",
    heap: "small",
    listenerPrefix: "listeners.https.",
    secured: (folder) => [
      "schema.registry.basic.auth.credentials.source=SASL_INHERIT",
      `schema.registry.ssl.truststore.location=${folder}/ca.pem`,
      "blumfeld.connect.login=SASL_INHERIT",
      "blumfeld.sql.login=SASL_INHERIT",
    ],
    neighbours: (addressOf) =>
      Object.entries(consoleNeighbours).flatMap(([name, setting]) => {
        const url = addressOf(name);
        return url === null ? [] : [`${setting}=${url}`];
      }),
    // Imported by a relative path. The console imports parts of this package in the same way. If they used package names, the two packages would depend on each
    // other.
    load: async () => (await import("../../console/index.ts")).consoleService as unknown as Service,
  },
];
