// The options of Confluent's MQTT Proxy that are not settings of the gateway.
import { producerOptionsFromProperties } from "@blumfeld/client";
import { otherOptions } from "@blumfeld/core/model/settings";

/** The proxy only writes to Kafka, so the settings of its client begin with `producer.`. Here they are for all clients. */
const clientNames = `
  bootstrap.servers security.protocol sasl.mechanism sasl.jaas.config sasl.kerberos.service.name
  sasl.login.callback.handler.class sasl.oauthbearer.token.endpoint.url ssl.truststore.location ssl.truststore.password
  ssl.truststore.type ssl.truststore.certificates ssl.keystore.location ssl.keystore.password ssl.keystore.type
  ssl.keystore.key ssl.keystore.certificate.chain ssl.key.password ssl.endpoint.identification.algorithm ssl.protocol
  ssl.enabled.protocols ssl.cipher.suites`
  .trim()
  .split(/\s+/);
const listenerNames = `
  keystore.location keystore.password keystore.type key.password truststore.location truststore.password truststore.type
  client.auth enabled.protocols cipher.suites`
  .trim()
  .split(/\s+/);

export const olderNames: Readonly<Record<string, string>> = Object.fromEntries([
  ...clientNames.map((name) => [`producer.${name}`, name]),
  ...listenerNames.map((name) => [`listeners.ssl.${name}`, `listeners.mqtts.ssl.${name}`]),
]);

const writerNames = ["client.id", "compression.type", "batch.size", "linger.ms", "max.request.size"];

/** The options for the producer of messages, from the `producer.*` settings. Throws if a value is wrong. */
export function writerOptions(given: ReadonlyMap<string, string>) {
  const pairs = writerNames.flatMap((name) => {
    const value = given.get(`producer.${name}`)?.trim() ?? "";
    return value === "" ? [] : [[name, value] as const];
  });
  const { options } = producerOptionsFromProperties(new Map([["bootstrap.servers", "unused:1"], ...pairs]));
  const has = (name: string): boolean => pairs.some(([each]) => each === name);
  return {
    ...(has("compression.type") ? { compression: options.compression! } : {}),
    ...(has("client.id") ? { clientId: options.clientId! } : {}),
    ...(has("batch.size") ? { batchBytes: options.batchBytes! } : {}),
    ...(has("linger.ms") ? { lingerMs: options.lingerMs! } : {}),
    ...(has("max.request.size") ? { requestBytesMax: options.requestBytesMax! } : {}),
  };
}

/** Whether `listeners` and `authentication.method` give what a value of `listeners.security.protocol` asks for. */
function isProvided(protocol: string, other: (name: string) => string): boolean {
  const [, login, encryption] = /^(SASL_)?(?:PLAINTEXT|(SSL|TLS))$/i.exec(protocol) ?? [null, "unknown", "unknown"];
  const listeners = other("listeners");
  // Without `listeners`, the gateway's one listener has TLS if there is a key.
  const hasKey = other("ssl.keystore.location") !== "" || other("ssl.keystore.key") !== "";
  const isEncrypted =
    listeners === "" ? hasKey : listeners.split(",").every((each) => /^\s*(mqtts|https):/i.test(each));
  const hasLogin = /^(BASIC|BEARER)$/i.test(other("authentication.method"));
  return (login === undefined || hasLogin) && (encryption === undefined || isEncrypted);
}

const ofJava = "remove it; it chooses a part of Java's TLS";
const ofMetrics = "the gateway's metrics are at /metrics";

export const otherMqttOptions = otherOptions({
  refused: {
    "listeners.security.protocol": [
      "for TLS write listeners=mqtts://HOST:PORT, and for logins authentication.method=BASIC",
      "PLAINTEXT",
      isProvided,
    ],
    "listeners.ssl.protocol": ["write listeners.mqtts.ssl.enabled.protocols", "TLS", "TLSv1.2", "TLSv1.3"],
    "listeners.ssl.*": [ofJava, "SunX509", "PKIX", "https"],
    "producer.ssl.*": [ofJava, "SunX509", "PKIX"],
    "producer.sasl.*": ["write it without `producer.`, so that all of the gateway's clients have it"],
    "producer.partitioner.class": [
      "remove it; the key chooses the partition, and blumfeld.topic.rules the key",
      "DefaultPartitioner",
    ],
    "producer.interceptor.classes": ["remove it; the gateway runs no Java classes", "MonitoringProducerInterceptor"],
  },
  withoutEffect: {
    "network.epoll.enabled": "Node.js chooses how it waits for sockets",
    "stream.threads.num": "the gateway has one thread; start several gateways instead",
    "producer.*":
      "the gateway sets its producers' memory, retries and timeouts, and always waits for all in-sync replicas",
    "confluent.license": "no license is needed",
    "confluent.topic*": "no license is stored",
    "metric.reporters": ofMetrics,
    "metrics.*": ofMetrics,
  },
  readElsewhere: {
    ...Object.fromEntries(writerNames.map((name) => [`producer.${name}`, "service/other-options.ts"])),
    ...Object.fromEntries(
      clientNames
        .filter((name) => !name.startsWith("ssl."))
        .map((name) => [name, "the settings of the service's Kafka clients"]),
    ),
    "ssl.protocol": "the settings of the service's Kafka clients",
    "ssl.endpoint.identification.algorithm": "the settings of the service's Kafka clients",
    "listeners.mqtts.*": "the settings of the service's TLS listeners",
  },
});
