// Tests users of the registry on a cluster with logins and ACLs: what a user may do with a topic, the user may also do with the topic's subjects.
import { Admin } from "@blumfeld/client";
import type { RunningService } from "@blumfeld/service";
import { type Subject, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { plainLogins } from "@blumfeld/testing/support/plain-logins.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startRegistry } from "./index.ts";

const loginModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
const users = {
  registry: "registry-secret",
  writer: "writer-secret",
  reader: "reader-secret",
  keeper: "keeper-secret",
};
let broker: Subject;
let registry: RunningService;

beforeAll(async () => {
  const table = Object.entries(users).map(([name, password]) => `user_${name}="${password}"`);
  const own = `${loginModule} required username="registry" password="${users.registry}"`;
  broker = await startSubject({
    ...plainLogins(`${own} ${table.join(" ")};`),
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:registry;User:ANONYMOUS",
    "group.initial.rebalance.delay.ms": 0,
  });
  const sasl = { mechanism: "PLAIN", username: "registry", password: users.registry } as const;
  await using admin = new Admin({ bootstrapServers: broker.bootstrap, sasl });
  await admin.createTopics(["orders", "secret"].map((name) => ({ name, partitions: 1, replicationFactor: 1 })));
  const allow = { patternType: "literal", host: "*", permission: "allow", resourceType: "topic" } as const;
  await admin.createAcls([
    { ...allow, resourceName: "orders", principal: "User:writer", operation: "write" },
    { ...allow, resourceName: "orders", principal: "User:reader", operation: "read" },
    { ...allow, resourceName: "new-", patternType: "prefixed", principal: "User:writer", operation: "write" },
    { ...allow, resourceName: "new-", patternType: "prefixed", principal: "User:writer", operation: "create" },
    { ...allow, resourceName: "new-", patternType: "prefixed", principal: "User:reader", operation: "write" },
    { ...allow, resourceName: "_schemas", principal: "User:keeper", operation: "all" },
    { ...allow, resourceName: "_dek_registry_keys", principal: "User:keeper", operation: "describe" },
    { ...allow, resourceType: "group", resourceName: "*", principal: "User:keeper", operation: "all" },
    { ...allow, resourceType: "transactional-id", resourceName: "*", principal: "User:keeper", operation: "all" },
  ]);
  registry = await startRegistryAs("registry");
});

const startRegistryAs = (name: keyof typeof users): Promise<RunningService> =>
  startRegistry({
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: {
      "kafkastore.security.protocol": "SASL_PLAINTEXT",
      "kafkastore.sasl.mechanism": "PLAIN",
      "kafkastore.sasl.jaas.config": `${loginModule} required username="${name}" password="${users[name]}";`,
      "authentication.method": "BASIC",
    },
  });

afterAll(async () => {
  await registry?.close();
  await broker?.close();
});

async function ask(
  name: keyof typeof users,
  method: string,
  path: string,
  body?: unknown,
  { url } = registry,
): Promise<[number, unknown]> {
  const authorization = `Basic ${Buffer.from(`${name}:${users[name]}`).toString("base64")}`;
  const response = await fetch(url + path, {
    method,
    headers: { authorization },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  return [response.status, await response.json()];
}

test("the ACLs of a topic decide about its subjects", async () => {
  const schema = { schema: '"int"' };
  expect(await ask("registry", "POST", "/subjects/secret-value/versions", { schema: '"long"' })).toMatchObject([
    200,
    {},
  ]);
  expect(await ask("writer", "POST", "/subjects/orders-value/versions", schema)).toMatchObject([200, { id: 2 }]);
  expect(await ask("reader", "GET", "/schemas/ids/2?subject=orders-value")).toMatchObject([200, { schema: '"int"' }]);
  expect(await ask("reader", "GET", "/subjects")).toEqual([200, ["orders-value"]]);
  const denied = [403, { error_code: 40301 }];
  expect(await ask("reader", "POST", "/subjects/orders-value/versions", schema)).toMatchObject(denied);
  expect(await ask("writer", "DELETE", "/subjects/orders-value")).toMatchObject(denied);
  expect(await ask("writer", "PUT", "/config/orders-value", { compatibility: "NONE" })).toMatchObject(denied);
  expect(await ask("writer", "PUT", "/config", { compatibility: "NONE" })).toMatchObject(denied);
  expect(await ask("reader", "GET", "/schemas/ids/1")).toMatchObject(denied);
  expect(await ask("reader", "GET", "/subjects/secret-value/versions")).toMatchObject(denied);
  expect(await ask("writer", "POST", "/subjects/not-there-value/versions", schema)).toMatchObject(denied);
});

test("who may create and write a topic may register schemas for it before it exists", async () => {
  const schema = { schema: '"int"' };
  expect(await ask("writer", "POST", "/subjects/new-orders-value/versions", schema)).toMatchObject([200, { id: 2 }]);
  expect(await ask("reader", "POST", "/subjects/new-orders-key/versions", schema)).toMatchObject([403, {}]);
});

test("encryption keys and configurations belong to the subject that the path or the body names", async () => {
  const keks = "/dek-registry/v1/keks";
  const kek = { name: "kek", kmsType: "local-kms", kmsKeyId: "key" };
  const denied = [403, { error_code: 40301 }];
  expect(await ask("writer", "POST", keks, kek)).toMatchObject(denied);
  expect(await ask("registry", "POST", keks, kek)).toMatchObject([200, kek]);
  const dek = (subject: string) => ({ subject, encryptedKeyMaterial: "AAAA" });
  expect(await ask("registry", "POST", `${keks}/kek/deks`, dek("secret-value"))).toMatchObject([200, {}]);
  expect(await ask("writer", "POST", `${keks}/kek/deks`, dek("orders-value"))).toMatchObject([200, {}]);
  expect(await ask("writer", "POST", `${keks}/kek/deks`, dek("secret-key"))).toMatchObject(denied);
  expect(await ask("reader", "GET", `${keks}/kek/deks`)).toEqual([200, ["orders-value"]]);
  expect(await ask("registry", "PUT", "/config/secret-value", { alias: "orders-value" })).toMatchObject([200, {}]);
  expect(await ask("reader", "GET", `${keks}/kek/deks/secret-value`)).toMatchObject(denied);
  expect(await ask("reader", "GET", "/config/secret-value")).toMatchObject(denied);
});

test("a key encryption key is visible to those who may read a subject that uses it", async () => {
  const keks = "/dek-registry/v1/keks";
  const denied = [403, { error_code: 40301 }];
  const named = (name: string) => ({ name, kmsType: "local-kms", kmsKeyId: "key" });
  const rule = { name: "e", kind: "TRANSFORM", mode: "WRITEREAD", type: "ENCRYPT", tags: ["PII"] };
  const schemaWith = (kek: string) => ({
    schema: '"string"',
    ruleSet: { domainRules: [{ ...rule, params: { "encrypt.kek.name": kek } }] },
  });
  for (const name of ["of-secret", "of-orders", "unused"])
    expect(await ask("registry", "POST", keks, named(name))).toMatchObject([200, named(name)]);
  const dek = { subject: "secret-value", encryptedKeyMaterial: "AAAA" };
  expect(await ask("registry", "POST", `${keks}/of-secret/deks`, dek)).toMatchObject([200, {}]);
  // The subject `orders-key` has no data encryption key (DEK) yet. But its schema's rule names the key encryption key (KEK) `of-orders`, so a user who may read
  // the subject may read this KEK.
  const versions = "/subjects/orders-key/versions";
  expect(await ask("writer", "POST", versions, schemaWith("of-orders"))).toMatchObject([200, {}]);
  expect(await ask("reader", "GET", `${keks}/of-orders`)).toMatchObject([200, named("of-orders")]);
  for (const name of ["of-secret", "unused", "missing"])
    expect(await ask("reader", "GET", `${keks}/${name}`)).toMatchObject(denied);
  const [, visible] = await ask("reader", "GET", keks);
  expect(visible).toContain("of-orders");
  for (const name of ["of-secret", "unused"]) expect(visible).not.toContain(name);
  const [, all] = await ask("registry", "GET", keks);
  expect(all).toEqual(expect.arrayContaining(["of-secret", "of-orders", "unused"]));
});

test("a registry whose user may not read the topic with the keys goes on without them", async () => {
  // This request makes the first registry create the topic with the encryption keys. The second registry is started afterwards, and its Kafka user may not read
  // this topic.
  expect(await ask("registry", "GET", "/dek-registry/v1/keks?deleted=true")).toMatchObject([200, {}]);
  await using other = await startRegistryAs("keeper");
  const [status] = await ask("registry", "GET", "/dek-registry/v1/keks", undefined, other);
  expect(status).toBeGreaterThanOrEqual(400);
  expect(await ask("registry", "GET", "/subjects/orders-value/versions", undefined, other)).toEqual([200, [1]]);
});
