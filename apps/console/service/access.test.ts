// Tests the console on a cluster with logins and ACLs: users log in with their password for the cluster, and see only what its ACLs allow.
import { Admin } from "@blumfeld/client";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { plainLogins } from "@blumfeld/testing/support/plain-logins.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Session } from "../contract/index.ts";
import { startConsole } from "../index.ts";

const loginModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
const users = { console: "console-secret", ann: "ann-secret" };
let broker: Subject;
let web: Awaited<ReturnType<typeof startConsole>>;
let page: ConsoleClient;

beforeAll(async () => {
  const table = Object.entries(users).map(([name, password]) => `user_${name}="${password}"`);
  const own = `${loginModule} required username="console" password="${users.console}"`;
  broker = await startSubject({
    ...plainLogins(`${own} ${table.join(" ")};`),
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:console;User:ANONYMOUS",
  });
  const sasl = { mechanism: "PLAIN", username: "console", password: users.console } as const;
  await using admin = new Admin({ bootstrapServers: broker.bootstrap, sasl });
  await admin.createTopics(["orders", "secret"].map((name) => ({ name, partitions: 1, replicationFactor: 1 })));
  const allow = { patternType: "literal", host: "*", permission: "allow", principal: "User:ann" } as const;
  await admin.createAcls([{ ...allow, resourceType: "topic", resourceName: "orders", operation: "read" }]);
  web = await startConsole({
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: {
      "security.protocol": "SASL_PLAINTEXT",
      "sasl.mechanism": "PLAIN",
      "sasl.jaas.config": `${own};`,
      "authentication.method": "BASIC",
    },
  });
  page = new ConsoleClient(web.url);
}, startMsMax + 20_000);
afterAll(async () => {
  await web?.close();
  await broker?.close();
});

async function logIn(user: string, password: string): Promise<Session & { readonly code?: string }> {
  const response = await page.send("api/login", { user, password });
  page.cookie = response.headers.get("set-cookie")?.split(";")[0] ?? "";
  return (await response.json()) as Session;
}

test("without a login there is nothing but the way to log in", async () => {
  expect(await page.get("api/session")).toMatchObject({ isLoginNeeded: true, cluster: null });
  expect(await page.get("api/topics")).toMatchObject({ code: "LOGIN_NEEDED" });
  expect(await logIn("ann", "wrong")).toMatchObject({ code: "LOGIN_FAILED" });
});

test("a user sees what the cluster shows, and reads which right is missing", async () => {
  const response = await page.send("api/login", { user: "ann", password: users.ann });
  const cookie = response.headers.get("set-cookie")!;
  for (const part of ["__Host-", "Secure", "HttpOnly", "SameSite=Strict", "Path=/"]) expect(cookie).toContain(part);
  expect(await logIn("ann", users.ann)).toMatchObject({ isLoginNeeded: false, principal: "User:ann" });
  const list = await page.get("api/topics");
  expect([list.rows.name, list.mayHaveMore]).toEqual([["orders"], true]);
  const { can } = await page.get("api/topic", { name: "orders" });
  expect(can.read.isAllowed).toBe(true);
  expect(can.delete).toEqual({
    isAllowed: false,
    missing: "Delete on topic orders",
    command: "blum acl add allow User:ann delete topic:orders",
  });
  expect(await page.get("api/topic", { name: "secret" })).toMatchObject({ code: "TOPIC_AUTHORIZATION_FAILED" });
  expect((await page.get("api/access")).entries).toMatchObject({
    value: null,
    error: { code: "CLUSTER_AUTHORIZATION_FAILED" },
  });
});

test("who can do what is asked in both directions, and logging out ends the session", async () => {
  await logIn("console", users.console);
  const who = await page.get("api/who-can", { type: "topic", name: "orders", operation: "read" });
  expect(who.rows).toMatchObject([{ principal: "User:ann", isAllowed: true, because: { operation: "read" } }]);
  const what = await page.get("api/who-can", { principal: "User:ann" });
  expect(what.rows).toMatchObject([{ resourceName: "orders", operation: "read", isAllowed: true }]);
  const { cookie } = page;
  await page.post("api/logout", {});
  page.cookie = cookie;
  expect(await page.get("api/topics")).toMatchObject({ code: "LOGIN_NEEDED" });
});
