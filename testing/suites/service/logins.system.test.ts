// Tests logins to a service, checked by a broker with users and ACLs: a password, a certificate, and everything that can be wrong about them.
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { request } from "node:https";
import { connect } from "node:net";
import { json } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { type RunningService, startService } from "@blumfeld/service";
import { startBroker } from "blumfeld";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { plainLogins } from "../../support/plain-logins.ts";
import { echoService } from "../../support/service/echo-service.ts";
import { authority, type Issued } from "../security/certificates.ts";

const loginModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
const root = await authority();
const server = await root.issue({ name: "CN=echo", hosts: ["127.0.0.1"], use: "server" });
let broker: Awaited<ReturnType<typeof startBroker>>;
let byPassword: RunningService;
let byCertificate: RunningService;

const users = { echo: "echo-secret", alice: "alice-secret", bob: "bob:with:colons" };
const clusterSettings = {
  "store.security.protocol": "SASL_PLAINTEXT",
  "store.sasl.mechanism": "PLAIN",
  "store.sasl.jaas.config": `${loginModule} required username="echo" password="${users.echo}";`,
};

beforeAll(async () => {
  const table = Object.entries(users).map(([name, password]) => `user_${name}="${password}"`);
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      ...plainLogins(
        `${loginModule} required username="echo" password="${users.echo}" ${table.join(" ")};`,
        "PLAIN,SCRAM-SHA-256",
      ),
      "delegation.token.secret.key": "the same on all nodes",
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:echo;User:ANONYMOUS",
    },
  });
  const bootstrapServers = broker.bootstrap;
  byPassword = await startService(echoService, {
    bootstrapServers,
    port: 0,
    properties: { ...clusterSettings, "authentication.method": "BASIC", "authentication.realm": "Echo" },
  });
  byCertificate = await startService(echoService, {
    bootstrapServers,
    port: 0,
    properties: {
      ...clusterSettings,
      "ssl.keystore.key": server.privateKey,
      "ssl.keystore.certificate.chain": server.certificateChain,
      "ssl.truststore.certificates": root.certificateChain,
      "ssl.client.authentication": "REQUIRED",
      "ssl.principal.mapping.rules": "RULE:^.*CN=([^,]+).*$/$1/L",
    },
  });
  await (await fetchAs("echo", "/lines", { method: "POST", body: "first" })).text();
});
afterAll(async () => {
  await Promise.all([byPassword?.close(), byCertificate?.close()]);
  await broker?.close();
});

const basic = (name: string, password: string): string =>
  `Basic ${Buffer.from(`${name}:${password}`).toString("base64")}`;
const fetchAs = (name: keyof typeof users, path: string, init?: RequestInit): Promise<Response> =>
  fetch(byPassword.url + path, { ...init, headers: { authorization: basic(name, users[name]) } });

describe("a password", () => {
  test("the user acts on the cluster as the Kafka user, whose ACLs decide", async () => {
    expect(await (await fetchAs("echo", "/topics")).json()).toContain("lines");
    expect(await (await fetchAs("alice", "/topics")).json()).toEqual([]);
    expect(await (await fetchAs("bob", "/who")).json()).toMatchObject({ user: "bob" });
  });

  test.each([
    ["none", undefined],
    ["a wrong password", basic("alice", "alice-secrex")],
    ["an unknown user", basic("carol", "carol-secret")],
    ["no password", basic("alice", "")],
    ["no user", `Basic ${Buffer.from(":x").toString("base64")}`],
    ["no colon", `Basic ${Buffer.from("alice").toString("base64")}`],
    ["another scheme", "Bearer abc"],
    ["a broken header", "Basic"],
    ["a NUL", basic("alice\0", "alice-secret")],
  ])("%s is 401, whether or not the path exists", async (_name, authorization) => {
    for (const path of ["/who", "/no/such/path"]) {
      const response = await fetch(byPassword.url + path, {
        headers: authorization === undefined ? {} : { authorization },
      });
      expect(response.status).toBe(401);
      expect(response.headers.get("www-authenticate")).toBe('Basic realm="Echo"');
      expect(await response.json()).toEqual({ error_code: 401, message: "Unauthorized" });
    }
  });

  test("health needs no login, and metrics do", async () => {
    expect((await fetch(`${byPassword.url}/health`)).status).toBe(200);
    expect((await fetch(`${byPassword.url}/metrics`)).status).toBe(401);
  });

  test("a service that connects without a login cannot check others", async () => {
    const options = { bootstrapServers: broker.bootstrap, port: 0, properties: { "authentication.method": "BASIC" } };
    await expect(startService(echoService, options)).rejects.toThrow(/authentication.method=BASIC needs a cluster/);
  });
});

interface Told {
  readonly status: number;
  readonly body: unknown;
}

function get(path: string, identity: Issued | null, trusted = root): Promise<Told> {
  const own = identity === null ? {} : { cert: identity.certificateChain, key: identity.privateKey };
  return new Promise((resolve, reject) => {
    const sent = request(
      byCertificate.url + path,
      { ...own, ca: trusted.certificateChain, agent: false },
      (response) => {
        let text = "";
        response.on("data", (chunk) => {
          text += chunk;
        });
        response.on("end", () => resolve({ status: response.statusCode!, body: JSON.parse(text) }));
      },
    );
    sent.on("error", reject).end();
  });
}

describe("a certificate", () => {
  test("the user acts on the cluster as the Kafka user that the rules name", async () => {
    const alice = await root.issue({ name: "CN=ALICE,O=Example", use: "client" });
    expect(await get("/who", alice)).toMatchObject({ status: 200, body: { user: "alice" } });
    expect(await get("/topics", alice)).toEqual({ status: 200, body: [] });
    expect((await get("/topics", await root.issue({ name: "CN=echo", use: "client" }))).body).toContain("lines");
  });

  test("ALPN chooses HTTP/2, with the same user, and refuses no client for the protocols that it offers", async () => {
    const { certificateChain: cert, privateKey: key } = await root.issue({ name: "CN=ALICE", use: "client" });
    const options = { cert, key, ca: root.certificateChain, servername: "echo", checkServerIdentity: () => undefined };
    const session = connectHttp2(byCertificate.url, options);
    const who = await json(session.request({ ":path": "/who", ":authority": "localhost" }));
    expect(who).toEqual({ user: "alice", origin: "https://localhost" });
    session.close();
    const port = Number(new URL(byCertificate.url).port);
    for (const name of ["http/1.1", "mqtt"]) {
      const socket = connectTls({ ...options, host: "127.0.0.1", port, ALPNProtocols: [name] });
      await once(socket, "secureConnect");
      expect(socket.alpnProtocol).toBe(name);
      socket.destroy();
    }
  });

  test("without one, with a stranger's, and with plain text there is no answer", async () => {
    const stranger = await authority("CN=Another authority");
    await expect(get("/who", null)).rejects.toThrow();
    await expect(get("/who", await stranger.issue({ name: "CN=alice", use: "client" }))).rejects.toThrow();
    await expect(get("/who", null, stranger)).rejects.toThrow(/self-signed|unable to verify|issuer/);
    const { hostname, port } = new URL(byCertificate.url);
    const answer = await new Promise<Buffer>((resolve) => {
      const socket = connect(Number(port), hostname, () =>
        socket.write("GET /who HTTP/1.1\r\nhost: localhost\r\n\r\n"),
      );
      const chunks: Buffer[] = [];
      socket
        .on("data", (chunk) => chunks.push(chunk))
        .on("error", () => {})
        .on("close", () => resolve(Buffer.concat(chunks)));
    });
    expect(answer.toString("latin1")).not.toContain("HTTP");
  });
});
