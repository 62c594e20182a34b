// Tests every kind of login to the Schema Registry over encrypted connections, with certificates of the test's own authority: for `blum schema`, for
// serializers, and between two instances. The broker checks each login, and its ACLs decide.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer, topic } from "@blumfeld/client";
import { startRegistry } from "@blumfeld/registry";
import { type RegistryConnection, registryFromProperties } from "@blumfeld/registry/client";
import { avro, RegistryClient } from "@blumfeld/registry/serdes";
import type { RunningService } from "@blumfeld/service";
import { startBroker } from "blumfeld";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { afterAll, beforeAll, expect, test } from "vitest";
import { plainLogins } from "../../support/plain-logins.ts";
import { type BlumRun, runBlumWith } from "../../support/run-blum.ts";
import { authority } from "../security/certificates.ts";

const loginModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
const passwords = { registry: "registry-secret", writer: "writer-secret", reader: "reader-secret" };
type User = keyof typeof passwords;
const jaas = (name: User): string => `${loginModule} required username="${name}" password="${passwords[name]}"`;

const root = await authority();
const server = await root.issue({ name: "CN=registry", hosts: ["127.0.0.1"] });
const keys = await generateKeyPair("ES256");
const keyServer = createServer();
const folder = mkdtempSync(join(tmpdir(), "blumfeld-registry-"));
const caFile = join(folder, "ca.pem");
const services: RunningService[] = [];
let broker: Awaited<ReturnType<typeof startBroker>>;

const start = async (properties: Record<string, string>): Promise<RunningService> => {
  const service = await startRegistry({
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: {
      "kafkastore.security.protocol": "SASL_PLAINTEXT",
      "kafkastore.sasl.mechanism": "PLAIN",
      "kafkastore.sasl.jaas.config": `${jaas("registry")};`,
      "ssl.keystore.key": server.privateKey,
      "ssl.keystore.certificate.chain": server.certificateChain,
      "ssl.truststore.certificates": root.certificateChain,
      "inter.instance.protocol": "https",
      ...properties,
    },
  });
  services.push(service);
  return service;
};

beforeAll(async () => {
  writeFileSync(caFile, root.certificateChain);
  const jwk = { ...(await exportJWK(keys.publicKey)), kid: "one", alg: "ES256" };
  keyServer.on("request", (_request, response) => response.end(JSON.stringify({ keys: [jwk] })));
  await new Promise<void>((resolve) => void keyServer.listen(0, "127.0.0.1", resolve));
  const keysUrl = `http://127.0.0.1:${(keyServer.address() as AddressInfo).port}/keys`;
  const table = Object.entries(passwords).map(([name, password]) => `user_${name}="${password}"`);
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      ...plainLogins(`${jaas("registry")} ${table.join(" ")};`, "PLAIN,SCRAM-SHA-256,OAUTHBEARER"),
      "listener.name.plaintext.oauthbearer.sasl.oauthbearer.jwks.endpoint.url": keysUrl,
      "org.apache.kafka.sasl.oauthbearer.allowed.urls": keysUrl,
      "delegation.token.secret.key": "the same on all nodes",
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:registry;User:ANONYMOUS",
      "group.initial.rebalance.delay.ms": 0,
    },
  });
  const sasl = { mechanism: "PLAIN", username: "registry", password: passwords.registry } as const;
  await using admin = new Admin({ bootstrapServers: broker.bootstrap, sasl });
  await admin.createTopics([{ name: "orders", partitions: 1, replicationFactor: 1 }]);
  const allow = { patternType: "literal", host: "*", permission: "allow", resourceType: "topic" } as const;
  await admin.createAcls([
    { ...allow, resourceName: "orders", principal: "User:writer", operation: "write" },
    { ...allow, resourceName: "orders", principal: "User:reader", operation: "read" },
  ]);
});
afterAll(async () => {
  await Promise.all(services.map((service) => service.close()));
  await broker?.close();
  keyServer.close();
  rmSync(folder, { recursive: true, force: true });
});

const order = { type: "record", name: "Order", fields: [{ name: "id", type: "int" }] };

let versionCount = 0;
/** Checks that the cluster's ACLs decide what a user of the registry may do: one user may write schemas, the other may only read them. */
async function expectAclsToDecide(connectionOf: (user: User) => Promise<RegistryConnection>): Promise<void> {
  const [writer, reader] = await Promise.all(
    (["writer", "reader"] as const).map(
      async (user) => new RegistryClient({ ...(await connectionOf(user)), retryCount: 0 }),
    ),
  );
  const added = { name: `field${versionCount++}`, type: "int", default: 0 };
  const text = JSON.stringify({ ...order, fields: [...order.fields, added] });
  const schema = { type: "AVRO", text, references: [] } as const;
  const { id } = await writer!.register("orders-value", schema);
  expect((await reader!.schema(id, "orders-value")).text).toContain('"Order"');
  await expect(reader!.register("orders-value", schema)).rejects.toMatchObject({ status: 403, code: 40301 });
  await expect(writer!.register("secret-value", schema)).rejects.toMatchObject({ status: 403 });
}

test("a name and a password, in `blum schema` and in a serializer", async () => {
  const { url } = await start({ "authentication.method": "BASIC" });
  await expectAclsToDecide(async (user) => ({
    url,
    tls: { ca: root.certificateChain },
    login: { user, password: passwords[user] },
  }));
  const list = (environment: Record<string, string>, ...args: string[]): Promise<BlumRun> =>
    runBlumWith({ environment }, "schema", "list", ...args);
  const options = ["--registry", url, "--registry-ca", caFile];
  expect((await list({}, ...options, "--registry-user", "reader:reader-secret")).out).toMatch(/orders-value +AVRO/);
  const unknownAuthority = await list({}, "--registry", url, "--registry-user", "reader:reader-secret");
  expect(unknownAuthority.code).toBe(1);
  expect(unknownAuthority.error).toMatch(/the certificate of https.* is not accepted[\s\S]*--registry-ca/);
  expect((await list({}, ...options, "--registry-user", "reader:wrong")).error).toMatch(/Unauthorized/);

  const confluent = [
    `schema.registry.url=${url}`,
    `schema.registry.ssl.truststore.location=${caFile}`,
    "schema.registry.ssl.truststore.type=PEM",
    "basic.auth.credentials.source=USER_INFO",
    "basic.auth.user.info=writer:writer-secret",
  ].join("\n");
  const file = join(folder, "client.properties");
  writeFileSync(file, confluent);
  expect((await list({ BLUM_COMMAND_CONFIG: file })).out).toContain("orders-value");
  // The properties of a client that logs in to the brokers are enough for the registry too, because the registry's certificate comes from the same authority.
  const ofCluster = `ssl.truststore.location=${caFile}\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaas("reader")};`;
  writeFileSync(file, `security.protocol=SASL_SSL\n${ofCluster}`);
  expect((await list({}, "--registry", url, "--command-config", file)).out).toContain("orders-value");

  const registry = { url, ...registryFromProperties(confluent) };
  const orders = topic<{ id: number }>("orders", avro({ registry, schema: JSON.stringify(order) }));
  const sasl = { mechanism: "PLAIN", username: "registry", password: passwords.registry } as const;
  await using producer = new Producer({ bootstrapServers: broker.bootstrap, sasl });
  await producer.send({ topic: orders, value: { id: 42 } });
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, sasl });
  await consumer.assignTopics([orders], "beginning");
  for await (const { value } of orders.messages(consumer.messages({ until: "end" }))) expect(value).toEqual({ id: 42 });
});

test("a token, which the broker checks", async () => {
  const { url } = await start({ "authentication.method": "BEARER", "schema.registry.group.id": "by-token" });
  const tokenFor = (user: string): Promise<string> =>
    new SignJWT({})
      .setProtectedHeader({ alg: "ES256", kid: "one" })
      .setSubject(user)
      .setIssuedAt()
      .setExpirationTime("10 min")
      .sign(keys.privateKey);
  const tls = { ca: root.certificateChain };
  await expectAclsToDecide(async (user) => ({ url, tls, token: await tokenFor(user) }));
  const properties = `bearer.auth.credentials.source=STATIC_TOKEN\nbearer.auth.token=${await tokenFor("reader")}`;
  const reader = new RegistryClient({ url, tls, ...registryFromProperties(properties) });
  expect(await reader.subjects()).toEqual(["orders-value"]);
  const stranger = new RegistryClient({ url, tls, token: "a.b.c", retryCount: 0 });
  await expect(stranger.subjects()).rejects.toMatchObject({ status: 401 });
});

test("a certificate, also where another instance writes", async () => {
  const properties = {
    "ssl.client.authentication": "REQUIRED",
    "ssl.principal.mapping.rules": "RULE:^.*CN=([^,]+).*$/$1/",
    "schema.registry.group.id": "by-certificate",
  };
  const instances = [await start(properties), await start({ ...properties, "leader.eligibility": "false" })];
  for (const { url } of instances)
    await expectAclsToDecide(async (user) => {
      const { certificateChain, privateKey } = await root.issue({ name: `CN=${user}`, use: "client" });
      return { url, tls: { ca: root.certificateChain, cert: certificateChain, key: privateKey } };
    });
});
