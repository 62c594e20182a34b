// Runs `blum acl`, `blum user` and commands with --command-config against a node in this process that requires logins.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { plainLogins } from "@blumfeld/testing/support/plain-logins.ts";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

const plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
const scram = "org.apache.kafka.common.security.scram.ScramLoginModule";
let broker: RunningBroker;
let folder: string;

function writeConfig(name: string, mechanism: string, module: string, user: string, password: string): string {
  const path = join(folder, name);
  const jaas = `${module} required username="${user}" password="${password}";`;
  writeFileSync(path, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=${mechanism}\nsasl.jaas.config=${jaas}\n`);
  return path;
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "blumfeld-cli-"));
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      ...plainLogins(`${plain} required user_admin="admin-secret";`, "PLAIN,SCRAM-SHA-512"),
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:admin",
    },
  });
  writeConfig("admin.properties", "PLAIN", plain, "admin", "admin-secret");
  writeConfig("alice.properties", "SCRAM-SHA-512", scram, "alice", "alice-secret");
}, 30_000);

afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

function blum(as: "admin" | "alice" | null, input: string, ...args: string[]): Promise<BlumRun> {
  const login = as === null ? {} : { BLUM_COMMAND_CONFIG: join(folder, `${as}.properties`) };
  return runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap, ...login }, input }, ...args);
}

test("a user and entries, from nothing to reading", async () => {
  expect(await blum("admin", "", "topic", "create", "orders")).toMatchObject({ code: 0 });
  expect(await blum("admin", "alice-secret\n", "user", "set", "alice")).toMatchObject({ code: 0 });
  expect((await blum("admin", "", "user", "list")).out).toMatch(/alice +SCRAM-SHA-512 +4096/);
  expect((await blum("alice", "", "topic", "list")).out).not.toContain("orders");
  expect((await blum("alice", "hello\n", "produce", "orders")).code).toBe(1);

  expect(await blum("admin", "", "acl", "add", "allow", "User:alice", "read,write", "topic:ord*")).toMatchObject({
    code: 0,
  });
  expect(
    await blum("admin", "", "acl", "add", "deny", "User:bob", "all", "topic:orders", "--host", "10.0.0.7"),
  ).toMatchObject({
    code: 0,
  });
  expect(await blum("alice", "hello\n", "produce", "orders")).toMatchObject({
    code: 0,
    error: expect.not.stringContaining("AUTH"),
  });
  expect((await blum("alice", "", "consume", "orders", "--count", "1")).out).toBe("hello\n");

  const listed = await blum("admin", "", "acl", "list", "topic:orders");
  expect(listed.out.split("\n").slice(1, 4)).toEqual([
    expect.stringMatching(/^topic:ord\* +User:alice +allow +read +everywhere/),
    expect.stringMatching(/^topic:ord\* +User:alice +allow +write +everywhere/),
    expect.stringMatching(/^topic:orders +User:bob +deny +all +10\.0\.0\.7/),
  ]);
  const who = JSON.parse((await blum("admin", "", "acl", "who-can", "describe", "topic:orders", "--json")).out);
  expect(who.allowed).toEqual([{ principal: "User:alice", host: "*" }]);

  expect((await blum("admin", "", "acl", "remove", "topic:ord*", "--principal", "User:alice")).out).toContain(
    "User:alice",
  );
  expect((await blum("alice", "hello\n", "produce", "orders")).code).toBe(1);
});

test("quotas, set, listed and taken away", async () => {
  const set = ["quota", "set", "produce=1.5MB", "requests=50", "--user", "alice", "--client", "*"];
  expect(await blum("admin", "", ...set)).toMatchObject({ code: 0, error: "" });
  expect(await blum("admin", "", "quota", "set", "connections=9", "--ip", "*")).toMatchObject({ code: 0 });
  const listed = (await blum("admin", "", "quota", "list")).out;
  expect(listed).toMatch(/^user alice, any client +produce +1500000 +bytes/m);
  expect(listed).toMatch(/^any address +connections +9 /m);
  expect(await blum("admin", "", "quota", "remove", "--user", "alice", "--client", "*")).toMatchObject({ code: 0 });
  expect((await blum("admin", "", "quota", "list")).out).not.toContain("alice");
  expect((await blum("admin", "", "quota", "set", "produce=1MB")).error).toContain("add --user");
  expect((await blum("admin", "", "quota", "set", "speed=1", "--user", "a")).error).toContain("speed is not a quota");
  expect((await blum("admin", "", "quota", "set", "requests=1MB", "--user", "a")).error).toContain("requests=10");
});

test("what cannot be done says how it is done", async () => {
  expect((await blum("admin", "", "acl", "remove")).error).toContain("every ACL");
  expect((await blum("admin", "", "acl", "add", "allow", "User:a", "fly", "topic:x")).error).toContain(
    "fly is not an operation",
  );
  expect((await blum("admin", "", "acl", "add", "allow", "User:a", "read", "planet:x")).error).toContain(
    "planet:x is not a resource",
  );
  expect((await blum("admin", "\n", "user", "set", "bob")).error).toContain("BLUM_PASSWORD");
  const wrong = writeConfig("wrong.properties", "PLAIN", plain, "admin", "guess-me");
  const refused = await blum(null, "", "topic", "list", "--command-config", wrong);
  expect(refused.error).toContain("SASL_AUTHENTICATION_FAILED");
  expect(refused.error).not.toContain("guess-me");
  const missing = await blum(null, "", "topic", "list", "--command-config", join(folder, "none"));
  expect(missing).toMatchObject({ code: 2, error: expect.stringContaining("cannot be read") });
});

test("a role is granted, works, and is revoked", async () => {
  expect(await blum("admin", "", "topic", "create", "sales-eu", "sales-us")).toMatchObject({ code: 0 });
  expect(await blum("admin", "alice-secret\n", "user", "set", "alice")).toMatchObject({ code: 0 });
  expect((await blum("admin", "", "role", "grant", "developer-write", "User:alice")).error).toContain("'orders-*'");
  expect(await blum("admin", "", "role", "grant", "developer-write", "User:alice", "sales-*")).toMatchObject({
    code: 0,
  });
  expect((await blum("alice", "hello\n", "produce", "sales-eu")).code).toBe(0);
  expect((await blum("alice", "", "consume", "sales-eu", "--count", "1")).code).toBe(1);

  expect(await blum("admin", "", "role", "create", "reader", "topic:read")).toMatchObject({ code: 0 });
  expect(await blum("admin", "", "role", "grant", "reader", "User:alice", "sales-eu")).toMatchObject({ code: 0 });
  expect((await blum("alice", "", "consume", "sales-eu", "--count", "1")).out).toBe("hello\n");
  expect((await blum("admin", "", "role", "delete", "reader")).error).toContain("granted to User:alice");
  expect((await blum("admin", "", "role", "list")).out).toMatch(/User:alice +reader +sales-eu +everywhere/);

  expect(await blum("admin", "", "role", "revoke", "reader", "User:alice", "sales-eu")).toMatchObject({ code: 0 });
  expect(await blum("admin", "", "role", "revoke", "developer-write", "User:alice", "sales-*")).toMatchObject({
    code: 0,
  });
  expect((await blum("alice", "hello\n", "produce", "sales-eu")).code).toBe(1);
  expect(await blum("admin", "", "role", "delete", "reader")).toMatchObject({ code: 0 });
  const left = JSON.parse((await blum("admin", "", "acl", "list", "--principal", "User:alice", "--json")).out);
  expect(left.acls.filter(({ resourceName }: { resourceName: string }) => resourceName.startsWith("sales"))).toEqual(
    [],
  );
});

const admin = (line: string): Promise<BlumRun> => blum("admin", "", ...line.split(" "));
const adminJson = async (line: string) => JSON.parse((await admin(`${line} --json`)).out);
const whoCan = async (question: string): Promise<string[]> =>
  (await adminJson(`acl who-can ${question}`)).allowed.map(({ principal }: { principal: string }) => principal).sort();

test("entries for the platform are written, shown and decided by their own types", async () => {
  expect(await whoCan("write mqtt-topic:devices/d7/heat")).toEqual(["User:*"]);
  for (const entry of [
    "allow User:* write connector:orders-*",
    "allow User:pia alter connector:*",
    "deny User:pia all connector:orders-eu --host 10.0.0.7",
    "allow User:pia read file:/data/*",
    "allow User:pia read host:DB",
    "allow User:* write mqtt-topic:devices/{user}/#",
    "allow User:root alter,alter-configs cluster",
  ])
    expect(await admin(`acl add ${entry}`)).toMatchObject({ code: 0 });
  expect((await adminJson("acl list connector:other")).acls).toMatchObject([
    { resourceType: "user", resourceName: "Connector:", patternType: "prefixed", resource: "connector:*" },
  ]);
  expect((await admin("acl list")).out).toMatch(/file:\/data\/\* +User:pia +allow +read/);
  expect(await whoCan("describe connector:orders-us")).toEqual(["User:*", "User:pia", "User:root"]);
  expect((await admin("acl who-can alter connector:orders-eu")).out).toMatch(/but not User:pia: denied.*\nIts owner/);
  expect(await whoCan("read file:/data")).toEqual(["User:pia", "User:root"]);
  expect(await whoCan("read file:/database")).toEqual(["User:root"]);
  expect(await whoCan("read host:db:5432")).toEqual(["User:pia", "User:root"]);
  expect(await whoCan("write mqtt-topic:devices/d7/heat")).toEqual(["User:d7", "User:root"]);
  for (const [line, complaint] of [
    ["acl add allow User:pia read connector:x", "use describe, alter, write, delete, all"],
    ["acl who-can write host:db", "not an operation on a host"],
    ["acl add allow User:pia alter job:x --host 10.0.0.7", "cannot be limited to the address"],
    ["acl add allow User:pia read file:data", "not an absolute path"],
    ["acl add allow User:pia read mqtt-topic:a/#/b", "not a topic filter"],
    ["role create runner job:write", "not an operation on a job"],
    ["role grant viewer User:pia * --host 10.0.0.7", "cannot be limited to the address"],
  ] as const)
    expect(await admin(line)).toMatchObject({ code: 2, error: expect.stringContaining(complaint) });
  expect((await adminJson("acl remove connector:*")).acls).toHaveLength(1);
  expect(await whoCan("alter connector:other")).toEqual(["User:root"]);
});

test("roles reach the platform, and grants of earlier releases are upgraded", async () => {
  await admin("role grant developer-manage User:max shop-*");
  expect(await whoCan("delete subject:shop-value")).toContain("User:max");
  expect(await whoCan("alter job:other")).not.toContain("User:max");
  expect(await whoCan("read group:connect-shop-sink")).toEqual(["User:max"]);
  const asEarlier = async (): Promise<void> => {
    await admin("role grant operator User:max shop-*");
    for (const type of ["connector", "job"]) await admin(`acl remove ${type}:shop-* --operation alter`);
  };
  await admin("role revoke developer-manage User:max shop-*");
  await asEarlier();
  expect(await whoCan("alter job:shop-1")).not.toContain("User:max");
  await admin("role grant operator User:max shop-*");
  expect(await whoCan("alter job:shop-1")).toContain("User:max");
  await asEarlier();
  expect(await admin("role revoke operator User:max shop-*")).toMatchObject({ code: 0 });
  expect((await adminJson("acl list --principal User:max")).acls).toEqual([]);
  expect(await admin("role grant operator User:max * --host 10.0.0.7")).toMatchObject({
    code: 0,
    error: expect.stringContaining("no permission on a connector or a job"),
  });
});

test("a client without a login is told that it may need one", async () => {
  const { code, error } = await runBlumWith({}, "topic", "list", "--bootstrap", broker.bootstrap, "--timeout", "3");
  expect([code, error]).toEqual([1, expect.stringContaining("If it requires a login, set SASL_SSL or SASL_PLAINTEXT")]);
});
