// The services that `blum NAME start` and `blum start --with NAME` run. A service's module is loaded only in the process that runs it.
import type { Service } from "@blumfeld/service";

export interface ServiceRow {
  readonly name: string;
  /** The service's name for people, such as "Schema Registry". */
  readonly title: string;
  /**
   * The prefix of the `ssl.…` settings for the service's listeners, such as `listeners.https.`. In a service without such a prefix, the listeners use the plain
   * `ssl.…` settings. In a service with one, the plain settings are for its Kafka clients.
   */
  readonly listenerPrefix?: string;
  /**
   * Returns further settings that the service gets with `blum start --secure`, as `NAME=VALUE`. `folder` is the directory that contains the certificate
   * authority's certificate.
   */
  secured?(folder: string): readonly string[];
  /**
   * Returns the settings, as `NAME=VALUE`, by which this service finds the other services that run beside it. The other services are started first. `addressOf`
   * returns a service's address, or null if it does not run.
   */
  neighbours?(addressOf: (name: string) => string | null): readonly string[];
  /**
   * How the service's process saves memory. `small`: it mostly waits, so it keeps its heap as small as possible. `growthPercent`: it processes many
   * records, and collects garbage whenever its heap has grown by this much.
   */
  readonly heap?: "small" | { readonly growthPercent: number };
  /** Whether the service often has little to do. Its code is then optimized only after it has worked for some seconds, which saves memory until then. */
  readonly isOftenIdle?: boolean;
  load(): Promise<Service>;
}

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
  {
    name: "sql",
    title: "SQL gateway",
    secured: (folder) => [
      "schema.registry.basic.auth.credentials.source=SASL_INHERIT",
      `schema.registry.ssl.truststore.location=${folder}/ca.pem`,
    ],
    neighbours: (addressOf) => {
      const url = addressOf("registry");
      return url === null ? [] : [`schema.registry.url=${url}`];
    },
    load: async () => {
      const [{ sqlServiceOf }, { connectors }] = await Promise.all([
        import("@blumfeld/sql"),
        import("@blumfeld/connectors"),
      ]);
      return sqlServiceOf(connectors) as unknown as Service;
    },
  },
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
