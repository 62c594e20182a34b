// Tests nodes that must authenticate each other: a cluster must form on encrypted listeners and on listeners that require a login, and a node that cannot
// authenticate must not join.

import { Admin, Consumer, Producer, type SaslOptions, type TlsOptions } from "@blumfeld/client";
import { type RunningCluster, startCluster } from "blumfeld";
import { afterEach, expect, test } from "vitest";
import { letTimePass } from "../../support/real-time.ts";
import { authority } from "./certificates.ts";

const plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
const jaas = `${plain} required username="node" password="node-secret" user_node="node-secret" user_alice="alice-secret";`;
const root = await authority();
const nodeIdentity = await root.issue({ name: "O=Example,CN=node", hosts: ["127.0.0.1"] });
const aliceIdentity = await root.issue({ name: "O=Example,CN=alice", use: "client" });

const encrypted = {
  "ssl.keystore.type": "PEM",
  "ssl.keystore.key": nodeIdentity.privateKey.trim(),
  "ssl.keystore.certificate.chain": nodeIdentity.certificateChain.trim(),
  "ssl.truststore.type": "PEM",
  "ssl.truststore.certificates": root.certificateChain.trim(),
};
const loggedIn = {
  "sasl.enabled.mechanisms": "PLAIN",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "sasl.mechanism.controller.protocol": "PLAIN",
  "listener.name.plaintext.plain.sasl.jaas.config": jaas,
  "listener.name.controller.plain.sasl.jaas.config": jaas,
};
const authorized = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:node;User:alice",
};

let cluster: RunningCluster | null = null;
afterEach(async () => {
  await cluster?.close();
  cluster = null;
});

interface Variant {
  readonly what: string;
  readonly properties: Readonly<Record<string, string>>;
  readonly client: { readonly sasl?: SaslOptions; readonly tls?: TlsOptions };
}

const sasl: SaslOptions = { mechanism: "PLAIN", username: "alice", password: "alice-secret" };
const tls: TlsOptions = { ca: root.certificateChain };

const variants: readonly Variant[] = [
  {
    what: "SASL_PLAINTEXT",
    properties: {
      ...loggedIn,
      ...authorized,
      "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
      // Logins expire so soon that nodes have to log in again during the test.
      "connections.max.reauth.ms": "1500",
    },
    client: { sasl },
  },
  {
    what: "SASL_SSL",
    properties: {
      ...loggedIn,
      ...authorized,
      ...encrypted,
      "listener.security.protocol.map": "PLAINTEXT:SASL_SSL,CONTROLLER:SASL_SSL",
    },
    client: { sasl, tls },
  },
  {
    what: "SSL with certificates on both sides",
    properties: {
      ...encrypted,
      ...authorized,
      "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:SSL",
      "ssl.client.auth": "required",
      "ssl.principal.mapping.rules": "RULE:^CN=(.*?),O=Example$/$1/,DEFAULT",
    },
    client: { tls: { ...tls, cert: aliceIdentity.certificateChain, key: aliceIdentity.privateKey } },
  },
];

test.each(variants)("three nodes form a cluster by $what and replicate", async ({ client, properties }) => {
  cluster = await startCluster({ brokers: 3, properties });
  const options = { ...client, bootstrapServers: cluster.bootstrap };
  await using admin = new Admin(options);
  await admin.createTopic({ name: "orders", partitions: 3, replicationFactor: 3 });
  await using producer = new Producer({ ...options, acks: "all" });
  const sent = Array.from({ length: 30 }, (_, index) => ({ topic: "orders", key: String(index), value: `v${index}` }));
  await producer.send(sent.slice(0, 15));
  if (properties["connections.max.reauth.ms"] !== undefined) await letTimePass(2_500, "the logins expire");
  await producer.send(sent.slice(15));
  await using consumer = new Consumer({ ...options, autoOffsetReset: "earliest", groupId: "readers" });
  await consumer.subscribe(["orders"]);
  const read = new Set<string>();
  for await (const message of consumer) {
    read.add(message.valueText()!);
    if (read.size === sent.length) break;
  }
  expect(read.size).toBe(sent.length);
});

test("a client without a login, and one with a certificate of nobody's, get nothing", async () => {
  const [, saslSsl, mutual] = variants;
  cluster = await startCluster({ brokers: 1, properties: saslSsl!.properties });
  const bootstrapServers = cluster.bootstrap;
  const describe = async (client: Variant["client"]): Promise<unknown> => {
    await using admin = new Admin({ ...client, bootstrapServers, apiTimeoutMs: 1_500 });
    return await admin.describeCluster();
  };
  await expect(describe({ sasl, tls })).resolves.toBeDefined();
  await expect(describe({ tls })).rejects.toThrow();
  await expect(describe({ sasl })).rejects.toThrow();
  await expect(describe({ sasl, tls: {} })).rejects.toMatchObject({ code: "CLIENT_TLS_FAILED" });
  await expect(describe(mutual!.client)).rejects.toThrow();
});
