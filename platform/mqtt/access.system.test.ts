// Tests MQTT clients on a cluster with logins, ACLs and quotas: the clients log in as users of the cluster, its ACLs decide what they may do, and its quotas
// limit them.
import { pbkdf2 } from "node:crypto";
import { promisify } from "node:util";
import { Admin } from "@blumfeld/client";
import { ScramClient } from "@blumfeld/core/security";
import type { RunningService } from "@blumfeld/service";
import { type Subject, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { authority } from "@blumfeld/testing/suites/security/certificates.ts";
import { auth, connect, pingreq, publish, subscribe } from "@blumfeld/testing/support/mqtt/client-packets.ts";
import { SocketClient } from "@blumfeld/testing/support/mqtt/socket-client.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startMqtt } from "./index.ts";
import { packetType } from "./packets/packet.ts";
import { reason } from "./packets/reason-codes.ts";

const loginModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
const users = { gateway: "gateway-secret", writer: "writer-secret", reader: "reader-secret", slow: "slow-secret" };
type Name = keyof typeof users;
/** How the gateway logs in to the cluster, and clients to the gateway. */
const login = {
  "security.protocol": "SASL_PLAINTEXT",
  "sasl.mechanism": "PLAIN",
  "sasl.jaas.config": `${loginModule} required username="gateway" password="${users.gateway}";`,
  "authentication.method": "BASIC",
};
const root = await authority();
const server = await root.issue({ name: "CN=gateway", hosts: ["127.0.0.1"], use: "server" });
let broker: Subject;
let gateway: RunningService;

beforeAll(async () => {
  const table = Object.entries(users).map(([name, password]) => `user_${name}="${password}"`);
  const own = `${loginModule} required username="gateway" password="${users.gateway}"`;
  broker = await startSubject({
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "PLAINTEXT",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
    "delegation.token.secret.key": "a secret of the brokers",
    "listener.name.plaintext.plain.sasl.jaas.config": `${own} ${table.join(" ")};`,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:gateway;User:ANONYMOUS",
    "group.initial.rebalance.delay.ms": 0,
  });
  const sasl = { mechanism: "PLAIN", username: "gateway", password: users.gateway } as const;
  await using admin = new Admin({ bootstrapServers: broker.bootstrap, sasl });
  const allow = { patternType: "literal", host: "*", permission: "allow", resourceType: "topic" } as const;
  await admin.createAcls([
    { ...allow, resourceName: "open", principal: "User:writer", operation: "write" },
    { ...allow, resourceName: "open", principal: "User:reader", operation: "read" },
    { ...allow, resourceName: "open", principal: "User:slow", operation: "write" },
    { ...allow, resourceName: "open", principal: "User:slow", operation: "read" },
    { ...allow, resourceName: "secret", principal: "User:writer", operation: "write" },
  ]);
  await admin.setUserPasswords([{ name: "reader", password: "scram-secret", mechanism: "SCRAM-SHA-256" }]);
  await admin.alterQuotas([
    { entity: { user: "slow" }, values: { producer_byte_rate: 1_000, consumer_byte_rate: 1_000 } },
  ]);
  gateway = await startMqtt({
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: {
      ...login,
      listeners: "mqtt://127.0.0.1:0,mqtts://127.0.0.1:0",
      "listeners.mqtts.ssl.keystore.key": server.privateKey,
      "listeners.mqtts.ssl.keystore.certificate.chain": server.certificateChain,
      "blumfeld.topic.rules": "open/{rest...}=open:{rest},secret/{rest...}=secret:{rest}",
    },
  });
});
afterAll(async () => {
  await gateway?.close();
  await broker?.close();
});

const logIn = async (name: Name, password: string = users[name]) =>
  SocketClient.connect(gateway.url, 5, { username: name, password });

test("a wrong password and a missing login are refused", async () => {
  const [client, connack] = await logIn("writer", "guess");
  expect(connack).toMatchObject({ type: packetType.connack, code: reason.badLogin });
  expect(await client.next()).toBeNull();
  expect((await SocketClient.connect(gateway.url, 5, {}))[1].code).toBe(reason.badLogin);
  expect((await SocketClient.connect(gateway.url, 4, {}))[1].code).toBe(4);
});

test("the cluster's ACLs decide who publishes and who subscribes to what", async () => {
  const [reader, connack] = await logIn("reader");
  expect(connack.code).toBe(0);
  reader.send(subscribe(5, 1, { "secret/#": 1, "open/#": 1, "#": 0 }));
  expect(await reader.next()).toMatchObject({ codes: [reason.notAuthorized, 1, 0] });
  reader.send(publish(5, { topic: "open/a", payload: "no", qos: 1, packetId: 1 }));
  expect(await reader.next()).toMatchObject({ type: packetType.puback, code: reason.notAuthorized });
  const [writer] = await logIn("writer");
  writer.send(publish(5, { topic: "secret/a", payload: "hidden", qos: 1, packetId: 1 }));
  writer.send(publish(5, { topic: "open/a", payload: "seen", qos: 1, packetId: 2 }));
  expect((await writer.take(2)).map(({ code }) => code)).toEqual([0, 0]);
  expect(await reader.next()).toMatchObject({ topic: "open/a", payload: "seen" });
  const will = { topic: "open/will", payload: "x" };
  const refused = await SocketClient.connect(gateway.url, 5, { username: "reader", password: users.reader, will });
  expect(refused[1].code).toBe(reason.notAuthorized);
});

test("a client above its user's quota is read more slowly, and others are not", async () => {
  const [slow] = await logIn("slow");
  const [writer] = await logIn("writer");
  // The quota allows 1,000 bytes a second on average over the last eleven seconds. This message alone exceeds that, so the client has to wait for some seconds.
  const payload = "x".repeat(20_000);
  const startMs = performance.now();
  slow.send(publish(5, { topic: "open/s", payload, qos: 1, packetId: 1 }), pingreq);
  writer.send(publish(5, { topic: "open/w", payload, qos: 1, packetId: 1 }), pingreq);
  const served: string[] = [];
  await Promise.all(
    Object.entries({ slow, writer }).map(([name, client]) => client.take(2).then(() => served.push(name))),
  );
  expect(served).toEqual(["writer", "slow"]);
  expect(performance.now() - startMs).toBeGreaterThan(5_000);
});

test("a subscriber above its user's quota gets its messages more slowly", async () => {
  const [slow] = await logIn("slow");
  slow.send(subscribe(5, 1, { "open/quota": 0 }));
  await slow.next();
  const [writer] = await logIn("writer");
  const startMs = performance.now();
  // The first message is 3,000 bytes more than the quota allows in ten seconds, so the second one has to wait for three seconds.
  for (const payload of ["x".repeat(13_000), "next"]) writer.send(publish(5, { topic: "open/quota", payload }));
  expect((await slow.take(2))[1]).toMatchObject({ payload: "next" });
  expect(performance.now() - startMs).toBeGreaterThan(2_000);
});

test("with TLS, clients that trust the gateway's certificate publish, and others do not connect", async () => {
  const url = gateway.urls[1]!;
  expect(url).toMatch(/^mqtts:/);
  await expect(SocketClient.open(url)).rejects.toThrow(/certificate/);
  const client = await SocketClient.open(url, 5, { ca: root.certificateChain });
  client.send(connect(5, { username: "writer", password: users.writer }));
  client.send(publish(5, { topic: "open/tls", payload: "x", qos: 1, packetId: 1 }));
  expect(await client.take(2)).toMatchObject([
    { type: packetType.connack, code: 0 },
    { type: packetType.puback, code: 0 },
  ]);
  client.drop();
});

const stretchWith = promisify(pbkdf2);
const method = "SCRAM-SHA-256";

/** The messages of a login with SCRAM, as the data of AUTH packets. */
class ScramLogin {
  readonly #scram: ScramClient;

  constructor(user: string, password: string) {
    this.#scram = new ScramClient({
      mechanism: method,
      user,
      password,
      nonce: "a nonce of the client".replaceAll(" ", "-"),
      stretch: (digest, secret, salt, iterations, bytes) => stretchWith(secret, salt, iterations, bytes, digest),
    });
  }

  first = () => ({ authenticationMethod: method, authenticationData: this.#scram.first() });
  last = async (challenge: Buffer | undefined) => ({
    authenticationMethod: method,
    authenticationData: await this.#scram.final(challenge!),
  });
  check = (proof: Buffer | undefined): void => this.#scram.check(proof!);
}

test("enhanced authentication: a client logs in with SCRAM, and again on the same connection", async () => {
  const client = await SocketClient.open(gateway.url);
  const login = new ScramLogin("reader", "scram-secret");
  client.send(connect(5, { properties: login.first() }));
  const challenge = await client.next();
  expect(challenge).toMatchObject({ type: packetType.auth, code: reason.continueAuthentication });
  client.send(auth(reason.continueAuthentication, await login.last(challenge!.properties.authenticationData)));
  const connack = await client.next();
  expect(connack).toMatchObject({ type: packetType.connack, code: 0, properties: { authenticationMethod: method } });
  login.check(connack!.properties.authenticationData);
  client.send(subscribe(5, 1, { "secret/#": 1, "open/#": 1 }));
  expect(await client.next()).toMatchObject({ codes: [reason.notAuthorized, 1] });

  const again = new ScramLogin("reader", "scram-secret");
  client.send(auth(reason.reAuthenticate, again.first()), pingreq);
  const packets = await client.take(2);
  expect(packets.map(({ type }) => type)).toEqual([packetType.auth, packetType.pingresp]);
  client.send(auth(reason.continueAuthentication, await again.last(packets[0]!.properties.authenticationData)));
  expect(await client.next()).toMatchObject({ type: packetType.auth, code: reason.success });
  client.drop();
});

test("enhanced authentication: a wrong password, an unknown method and packets before the end are refused", async () => {
  const wrong = await SocketClient.open(gateway.url);
  const login = new ScramLogin("reader", "guess");
  wrong.send(connect(5, { properties: login.first() }));
  const challenge = await wrong.next();
  wrong.send(auth(reason.continueAuthentication, await login.last(challenge!.properties.authenticationData)));
  expect(await wrong.next()).toMatchObject({ type: packetType.connack, code: reason.badLogin });
  const unknown = { authenticationMethod: "GS2-KRB5" };
  expect((await SocketClient.connect(gateway.url, 5, { properties: unknown }))[1].code).toBe(
    reason.badAuthenticationMethod,
  );
  const hasty = await SocketClient.open(gateway.url);
  hasty.send(connect(5, { properties: new ScramLogin("reader", "scram-secret").first() }), pingreq);
  expect(await hasty.take(2)).toMatchObject([
    { type: packetType.auth },
    { type: packetType.connack, code: reason.protocolError },
  ]);
});
