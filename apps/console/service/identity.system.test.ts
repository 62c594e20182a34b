// Tests that the console acts as the person who uses it, with every kind of login, and never with more rights. The broker
// checks the logins and writes the audit log. The OpenID provider is a real one.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Producer } from "@blumfeld/client";
import type { HttpFetch } from "@blumfeld/host/http";
import { startRegistry } from "@blumfeld/registry";
import { fetchWith } from "@blumfeld/registry/client";
import type { RunningService } from "@blumfeld/service";
import { authority } from "@blumfeld/testing/suites/security/certificates.ts";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { startIdentityProvider } from "@blumfeld/testing/support/console/identity-provider.ts";
import {
  basicOf,
  passwordOf,
  type SecuredCluster,
  startSecuredCluster,
} from "@blumfeld/testing/support/service/secured-cluster.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Change } from "../contract/index.ts";
import { startConsole } from "../index.ts";

const slow = { timeout: 180_000 };
const untilTimeout = { ...slow, interval: 500 };
const running: { close(): unknown }[] = [];
let cluster: SecuredCluster;
let provider: Awaited<ReturnType<typeof startIdentityProvider>>;
let registry: RunningService;
let web: RunningService;

/** Stands for another project's Connect worker or SQL gateway. It notes the login of each request. */
const foreign = { url: "", asksLogin: false, logins: [] as (string | undefined)[] };

async function consoleWith(properties: Record<string, string>): Promise<RunningService> {
  const all = { ...cluster.serviceProperties(), ...properties };
  const service = await startConsole({ bootstrapServers: cluster.broker.bootstrap, port: 0, properties: all });
  running.unshift(service);
  return service;
}

const cookieOf = (response: Response): string => response.headers.get("set-cookie")?.split(";")[0] ?? "";

async function pageOf(user: string, { url } = web): Promise<ConsoleClient> {
  const page = new ConsoleClient(url);
  page.cookie = cookieOf(await page.send("api/login", { user, password: passwordOf(user) }));
  return page;
}

/** Logs in at the provider, and stops before the browser comes back to the console. */
async function atProvider(user: string): Promise<{ url: string; cookie: string }> {
  const begun = await new ConsoleClient(web.url).send("api/oidc/login", { hash: "#/topics" });
  return { url: await provider.logIn(((await begun.json()) as { url: string }).url, user), cookie: cookieOf(begun) };
}

const comeBack = ({ cookie, url }: { url: string; cookie: string }) => fetch(url, { headers: { cookie } });

async function providerPageOf(user: string): Promise<ConsoleClient> {
  const page = new ConsoleClient(web.url);
  page.cookie = cookieOf(await comeBack(await atProvider(user)));
  return page;
}

beforeAll(async () => {
  provider = await startIdentityProvider();
  cluster = await startSecuredCluster(["ann", "guest", "leaver", "loser"], {
    ...provider.brokerProperties,
    "sasl.enabled.mechanisms": "SCRAM-SHA-512,OAUTHBEARER",
  });
  running.push(cluster, provider);
  await cluster.admin.createTopics(["orders", "payroll", "large"].map((name) => ({ name, partitions: 1 })));
  await cluster.add(
    ...["ann", "olga", "carl"].flatMap((name) => [
      `allow ${name} read topic:orders`,
      `allow ${name} write topic:orders`,
    ]),
    "allow leaver read topic:large",
    "allow loser read topic:payroll",
  );
  const bootstrapServers = cluster.broker.bootstrap;
  registry = await startRegistry({ bootstrapServers, port: 0, properties: cluster.serviceProperties("kafkastore.") });
  const server = createServer(({ headers }, response) => {
    const isRefused = foreign.asksLogin && headers.authorization === undefined;
    if (!isRefused) foreign.logins.push(headers.authorization);
    response.writeHead(isRefused ? 401 : 200, { "www-authenticate": 'Basic realm="another"' }).end("{}");
  });
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  foreign.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  running.unshift(registry, { close: () => server.close().closeAllConnections() });
  web = await consoleWith({ ...provider.consoleProperties, "schema.registry.url": registry.url });
  provider.register(web.url);
  for (const subject of ["orders-value", "payroll-value"]) {
    const headers = { authorization: basicOf("admin") };
    const body = JSON.stringify({ schema: '"string"' });
    expect(
      (await fetch(`${registry.url}/subjects/${subject}/versions`, { method: "POST", headers, body })).status,
    ).toBe(200);
  }
}, slow.timeout);
afterAll(async () => {
  for (const one of running) await one.close();
}, slow.timeout);

const deletion = { kind: "schema.setCompatibility", subject: "payroll-value", level: "NONE" } as const;

test("a login at the provider gives the rights of the token's user, in the cluster and in the registry", async () => {
  expect(provider.state.asked.filter((path) => path !== "/jwks")).toEqual([]);
  const response = await comeBack(await atProvider("olga"));
  expect(await response.text()).toContain("url=../../#/topics");
  const page = new ConsoleClient(web.url);
  page.cookie = cookieOf(response);
  expect(await page.get("api/session")).toMatchObject({ principal: "User:olga", logins: { hasProvider: true } });
  await expect.poll(async () => (await page.get("api/topics")).rows.name, untilTimeout).toEqual(["orders"]);
  expect((await page.change(deletion)).lines[0]).toMatchObject({ kind: "failure", error: { code: "FORBIDDEN" } });
  await cluster.audited({ service: "registry", principal: "User:olga", allowed: false });
  await cluster.audited({ service: "console", principal: "User:olga", path: "/api/oidc/callback", allowed: true });
  const { providerUrl } = await page.post("api/logout", {});
  expect(providerUrl).toContain(`${provider.issuer}/session/end?id_token_hint=`);
  expect(provider.state.asked).toContain("/token/revocation");
  expect(await page.get("api/topics")).toMatchObject({ code: "LOGIN_NEEDED" });
});

test("a login counts only in the browser that began it, once, and with a token for the cluster", async () => {
  const one = await atProvider("olga");
  const other = await atProvider("olga");
  const withNonce = (cookie: string): string => {
    const [name, value] = cookie.split("=");
    const kept = { ...JSON.parse(Buffer.from(value!, "base64url").toString()), nonce: "another" };
    return `${name}=${Buffer.from(JSON.stringify(kept)).toString("base64url")}`;
  };
  const outcomeOf = async (attempt: typeof one) => {
    const response = await comeBack(attempt);
    return [response.status, cookieOf(response) !== ""];
  };
  expect(await outcomeOf({ ...one, cookie: "" })).toEqual([401, false]);
  expect(await outcomeOf({ ...one, cookie: other.cookie })).toEqual([401, false]);
  expect(await outcomeOf({ ...other, cookie: withNonce(other.cookie) })).toEqual([401, false]);
  expect(await outcomeOf(one)).toEqual([200, true]);
  expect(await outcomeOf(one)).toEqual([401, false]);
  provider.state.audience = "another program";
  const refused = await comeBack(await atProvider("olga"));
  provider.state.audience = "kafka";
  expect([refused.status, await refused.text()]).toEqual([401, expect.stringContaining("does not accept")]);
  await expect(
    consoleWith({ ...provider.consoleProperties, "blumfeld.oidc.issuer.url": "http://login.invalid" }),
  ).rejects.toThrow("not an https address");
});

test("a password in a header and a certificate are passed on as their users", async () => {
  const root = await authority();
  const [server, client] = await Promise.all([
    root.issue({ name: "CN=console", hosts: ["127.0.0.1"] }),
    root.issue({ name: "CN=carl", use: "client" }),
  ]);
  const { url } = await consoleWith({
    "schema.registry.url": registry.url,
    listeners: "https://127.0.0.1:0",
    "listeners.https.ssl.keystore.key": server.privateKey,
    "listeners.https.ssl.keystore.certificate.chain": server.certificateChain,
    "listeners.https.ssl.truststore.certificates": root.certificateChain,
    "listeners.https.ssl.client.authentication": "REQUESTED",
    "listeners.https.ssl.principal.mapping.rules": "RULE:^CN=(.*)$/$1/",
  });
  const ca = root.certificateChain;
  const statusesOf = (send: HttpFetch, headers: Record<string, string> = {}) =>
    Promise.all(
      [
        "api/topic?name=orders",
        "api/topic?name=payroll",
        "api/registry/subjects/orders-value/versions",
        "api/registry/subjects/payroll-value/versions",
      ].map(
        async (path) =>
          (await send(`${url}/${path}`, { method: "GET", headers, signal: AbortSignal.timeout(slow.timeout) })).status,
      ),
    );
  expect(await statusesOf(fetchWith({ ca }))).toEqual([401, 401, 401, 401]);
  expect(await statusesOf(fetchWith({ ca }), { authorization: basicOf("ann") })).toEqual([200, 403, 200, 403]);
  expect(await statusesOf(fetchWith({ ca, cert: client.certificateChain, key: client.privateKey }))).toEqual([
    200, 403, 200, 403,
  ]);
  await cluster.audited({ service: "console", principal: "User:carl", path: "/api/topic", status: 403 });
});

test("a fixed login and a service without logins are only for administrators", async () => {
  const answerOf = async (page: ConsoleClient, path: string) => {
    const response = await fetch(`${page.url}/api/${path}`, { headers: { cookie: page.cookie } });
    return `${response.status} ${await response.text()}`;
  };
  const open = await consoleWith({ "blumfeld.sql.url": foreign.url, "schema.registry.url": foreign.url });
  const guest = await pageOf("guest", open);
  expect(await answerOf(guest, "jobs")).toMatch(/^403 .*FORBIDDEN.*asks for no login/);
  expect(await guest.post("api/query", { statements: "SELECT * FROM payroll", mode: "now" })).toMatchObject({
    code: "FORBIDDEN",
  });
  expect(await answerOf(guest, "registry/subjects")).toBe("200 {}");
  expect((await guest.change(deletion)).lines[0]).toMatchObject({ kind: "failure", error: { code: "FORBIDDEN" } });
  expect(await answerOf(await pageOf("admin", open), "sql/v1/info")).toBe("200 {}");
  expect(new Set(foreign.logins.splice(0))).toEqual(new Set([undefined]));

  foreign.asksLogin = true;
  const fixed = await consoleWith({
    "blumfeld.connect.url": foreign.url,
    "blumfeld.connect.login": "fixed:fixed-secret",
    "schema.registry.url": registry.url.replace("//", `//admin:${passwordOf("admin")}@`),
  });
  const ann = await pageOf("ann", fixed);
  expect(await answerOf(ann, "connect/connectors")).toMatch(/^403 .*fixed login/);
  expect(await answerOf(ann, "registry/subjects/orders-value/versions")).toBe("200 [1]");
  expect(await answerOf(ann, "registry/subjects/payroll-value/versions")).toMatch(/^403/);
  expect(JSON.stringify(await ann.post("api/plan", deletion))).not.toContain(passwordOf("admin"));
  expect(foreign.logins).toEqual([]);
  expect(await answerOf(await pageOf("admin", fixed), "connect/connectors")).toBe("200 {}");
  expect(foreign.logins).toEqual([basicOf("fixed")]);
});

test(
  "roles and the platform's entries are granted on the page, and the audit log says who changed what",
  slow,
  async () => {
    const admin = await pageOf("admin");
    const guest = await pageOf("guest");
    const grant = { role: "viewer", principal: "User:vera", scope: "shop-*", host: "*" };
    const entry = {
      resourceType: "file",
      resourceName: "/data/",
      patternType: "prefixed",
      principal: "User:vera",
      host: "*",
      operation: "read",
      permission: "allow",
    } as const;
    const { plan } = await admin.change({ kind: "role.grant", grant });
    expect(plan.commands).toEqual(["blum role grant viewer User:vera 'shop-*'"]);
    await admin.change({ kind: "access.add", entries: [entry] });
    const access = await admin.get("api/access");
    expect([access.grants, access.entries.value]).toEqual([[grant], expect.arrayContaining([entry])]);
    const whoCan = async () =>
      (await admin.get("api/who-can", { type: "connector", name: "shop-sink", operation: "describe" })).rows;
    expect(await whoCan()).toMatchObject([
      { principal: "User:vera", isAllowed: true, because: { resourceType: "connector" } },
    ]);
    expect(
      await admin.post("api/plan", { kind: "access.add", entries: [{ ...entry, operation: "alter" }] }),
    ).toMatchObject({ code: "BAD_REQUEST" });
    await admin.change({ kind: "role.revoke", grant });
    expect(await whoCan()).toEqual([]);

    const { id } = await admin.post("api/plan", { kind: "access.remove", entries: [entry] });
    expect(await (await guest.send("api/apply", { plan: id })).json()).toMatchObject({ code: "PLAN_GONE" });
    await guest.change({ kind: "access.remove", entries: [entry] });
    await new ConsoleClient(web.url).send("api/login", { user: "mallory", password: "wrong" });
    const about = { service: "console", resource: "User:vera may read file:/data/*." };
    await cluster.audited({ ...about, principal: "User:admin", operation: "ADD", allowed: true });
    await cluster.audited({ ...about, principal: "User:guest", operation: "REMOVE", allowed: false });
    await cluster.audited({ service: "console", event: "login", user: "mallory", allowed: false });
  },
);

test("a read-only console refuses every change, even an administrator's", slow, async () => {
  const urls = {
    "schema.registry.url": registry.url,
    "blumfeld.connect.url": foreign.url,
    "blumfeld.sql.url": foreign.url,
  };
  const page = await pageOf("admin", await consoleWith({ ...urls, "blumfeld.read.only": "true" }));
  const change: Change = { kind: "topic.create", topics: [{ name: "new" }] };
  const table = "CREATE TEMPORARY TABLE t (a INT) WITH";
  for (const [path, body] of [
    ["plan", change],
    ["apply", { plan: "any" }],
    ["connector-try", { name: "x", config: { "connector.class": "x" } }],
    ["connect/connector-plugins/x/config/dry-run", {}],
    ["connect/connectors", {}],
    ["registry/subjects/orders-value/versions", { schema: '"int"' }],
    ["sql/v1/sessions", {}],
    ["query", { statements: "INSERT INTO orders SELECT * FROM payroll" }],
    ["query", { statements: "CREATE VIEW v AS SELECT 1" }],
    ["query", { statements: `${table} ('connector' = 'postgres-cdc')` }],
    ["query", { statements: "SELECT * FROM orders /*+ OPTIONS('properties.group.id' = 'billing') */" }],
  ] as const) {
    const response = await page.send(`api/${path}`, body);
    expect([path, body, response.status, await response.json()]).toMatchObject([
      path,
      body,
      403,
      { code: "READ_ONLY" },
    ]);
  }
  expect(await page.get("api/session")).toMatchObject({ isReadOnly: true });
  expect((await page.send("api/registry/subjects/orders-value", { schema: '"string"' })).status).toBe(200);
  expect((await page.records({ topics: ["orders"] })).end.isComplete).toBe(true);
});

test("a deleted user, a withdrawn right and an ended login at the provider end what the page gets", slow, async () => {
  await using producer = new Producer(cluster.as("admin"));
  const value = "x".repeat(500_000);
  for (let count = 0; count < 80; count++) await producer.send({ topic: "large", value });
  provider.state.tokenSeconds = 20;
  const leaver = await pageOf("leaver");
  const loser = await pageOf("loser");
  const olga = await providerPageOf("olga");
  const carl = await providerPageOf("carl");
  const { path } = await leaver.post("api/downloads", { topics: ["large"], format: "jsonl" });
  // Nobody reads the download yet, and it is larger than the connection's buffers.
  const download = await fetch(`${web.url}/${path}`, { headers: { cookie: leaver.cookie } });
  const history = async () =>
    JSON.stringify([await loser.get("api/picture"), await loser.get("api/changes", { since: 0 })]);
  expect(await history()).toContain("payroll");
  await cluster.deleteUser("leaver");
  await cluster.remove("allow loser read topic:payroll");
  provider.state.deleted.add("carl");
  await expect.poll(history, untilTimeout).not.toContain("payroll");
  for (const page of [leaver, carl])
    await expect.poll(async () => (await page.get("api/session")).isLoginNeeded, untilTimeout).toBe(true);
  await expect(download.arrayBuffer()).rejects.toThrow();
  // Her first token was older than his, so it has been replaced too.
  expect(await olga.get("api/topic", { name: "orders" })).toMatchObject({ can: { read: { isAllowed: true } } });
  expect(provider.state.asked).toContain("/token refresh_token");
});
