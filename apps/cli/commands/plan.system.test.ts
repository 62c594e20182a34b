// Applies a YAML file with the desired state to a broker in memory: `blum plan` shows the differences, `blum apply` removes them, and everything that the file
// does not name stays.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-plan-"));
const file = join(folder, "cluster.yaml");
let broker: RunningBroker;
beforeAll(async () => {
  const properties = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
  };
  broker = await startBroker({ storage: "memory", port: 0, properties });
});
beforeEach(() => {
  process.exitCode = undefined;
});
afterAll(async () => {
  process.exitCode = undefined;
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

function blum(...args: string[]): Promise<BlumRun> {
  return runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap, ALICE_PASSWORD: "secret" } }, ...args);
}

async function plan(text: string): Promise<string[]> {
  writeFileSync(file, text);
  const { code, out } = await blum("plan", file);
  // The tests share one file and one cluster, so each has the leftovers of the others.
  const lines = out
    .replace(/^\? .*\n.*\n/gm, "")
    .trimEnd()
    .split("\n");
  expect(code).toBe(lines.length === 1 ? 0 : 3);
  process.exitCode = undefined;
  return lines.slice(0, -1);
}

const wanted = `
topics:
  orders:
    partitions: 3
    configs: { retention.ms: 86400000, cleanup.policy: [compact, delete] }
  old: absent
brokers:
  default: { log.cleaner.threads: 2 }
groups:
  billing: { consumer.session.timeout.ms: 50000 }
acls:
  - allow User:alice read,describe topic:orders
  - deny User:bob all 'topic:orders-*' from 10.0.0.7
quotas:
  - { user: alice, producer_byte_rate: 1048576 }
  - { clientId: ~, request_percentage: 50 }
users:
  alice: { passwordVariable: ALICE_PASSWORD }
`.replaceAll("'", "");

test("what differs is shown, made, and then gone", async () => {
  await blum("topic", "create", "old", "bystander");
  const changes = [
    "+ topic orders  3 partitions, retention.ms=86400000, cleanup.policy=compact,delete",
    "- topic old  with all its records",
    "~ broker default  log.cleaner.threads=2",
    "~ group billing  consumer.session.timeout.ms=50000",
    "+ user alice  SCRAM-SHA-512",
    "+ acl allow User:alice read topic:orders",
    "+ acl allow User:alice describe topic:orders",
    "+ acl deny User:bob all topic:orders-* from 10.0.0.7",
    "+ quota user alice  producer_byte_rate=1048576",
    "+ quota clientId (default)  request_percentage=50",
  ];
  expect(await plan(wanted)).toEqual(changes);
  expect(await blum("apply", file)).toMatchObject({ code: 0, out: `${changes.join("\n")}\n10 changes made\n` });
  expect(await plan(wanted)).toEqual([]);
  const { out } = await blum("topic", "list", "--json");
  expect((JSON.parse(out) as { topics: { name: string }[] }).topics.map(({ name }) => name)).toEqual([
    "bystander",
    "orders",
  ]);
});

test("a topic grows, a setting goes back, an entry and a quota go; what the file leaves out stays", async () => {
  const later = `
topics: { orders: { partitions: 4, configs: { retention.ms: ~ } } }
absentAcls: ["allow User:alice describe topic:orders"]
quotas: [{ user: alice, producer_byte_rate: ~ }]
`;
  expect(await plan(later)).toEqual([
    "~ topic orders  partitions 3 → 4, retention.ms 86400000 → the cluster's value",
    "- acl allow User:alice describe topic:orders",
    "~ quota user alice  producer_byte_rate 1048576 → none",
  ]);
  expect((await blum("apply", file)).code).toBe(0);
  expect(await plan(later)).toEqual([]);
  const { out } = await blum("config", "describe", "topic", "orders");
  expect(out).toContain("cleanup.policy");
  expect(out).not.toContain("retention.ms");
});

test("what cannot be made keeps everything from being made", async () => {
  const less = "topics: { orders: { partitions: 2 }, fresh: {} }\nusers: { carol: { passwordVariable: NOT_SET } }";
  expect((await plan(less)).join("\n")).toContain("partitions cannot be removed; create a new topic with fewer");
  const { code, error } = await blum("apply", file);
  expect(code).toBe(1);
  expect(error).toContain("topic orders: partitions cannot be removed");
  expect(error).toContain("user carol: NOT_SET is not set");
  expect((await blum("topic", "list")).out).not.toContain("fresh");
});

test.each([
  ["topic wide", "topics: { fresh: {}, wide: { replicationFactor: 3 } }"],
  ["topic orders", "topics: { fresh: {}, orders: { partitions: 5, configs: { retention.ms: soon } } }"],
  ["broker default", "topics: { fresh: {} }\nbrokers: { default: { log.cleaner.threads: many } }"],
  ["quota user bob", "topics: { fresh: {} }\nquotas: [{ user: bob, connection_creation_rate: 1 }]"],
])("nothing is made if the cluster would refuse the %s", async (what, text) => {
  const before = await plan(text);
  expect((await blum("apply", file)).error).toMatch(new RegExp(`${what}: .*nothing was changed`, "s"));
  expect(await plan(text)).toEqual(before);
});

test("the plan and its result warn of added partitions", async () => {
  await blum("topic", "create", "keyed");
  await runBlumWith({ input: "1\n" }, "produce", "keyed", "-b", broker.bootstrap);
  const [, warning] = await plan("topics: { keyed: { partitions: 2 } }");
  expect(warning).toMatch(/warning: .*out of order/);
  expect(await blum("apply", file)).toMatchObject({ code: 0, error: expect.stringContaining(warning!.trim()) });
});

test("the plan checks values", async () => {
  const lines = await plan("topics: { fresh: { configs: { retention.ms: 30d } } }");
  expect(lines[1]).toMatch(/cannot be made: .*30d/);
});

test("a topic may collide with one that the file deletes before", async () => {
  for (const text of ["topics: { a.b: {} }", "topics: { a.b: absent, a_b: {} }"]) {
    await plan(text);
    expect((await blum("apply", file)).code).toBe(0);
  }
});

const properties = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "allow.everyone.if.no.acl.found": "true",
};

test("a user with few permissions is refused before the first change", async () => {
  await using own = await startBroker({ storage: "memory", port: 0, properties });
  const run = (...args: string[]) => runBlumWith({ environment: { BLUM_BOOTSTRAP: own.bootstrap } }, ...args);
  const acls = ["topic:kept", "topic:foreign", "cluster"].map((what) => `allow User:ANONYMOUS describe ${what}`);
  writeFileSync(file, JSON.stringify({ topics: { kept: {} }, acls }));
  expect((await run("apply", file)).error).toBe("");
  expect((await run("backup", "start", join(folder, "backup"), "--once", "-b", broker.bootstrap)).code).toBe(0);
  writeFileSync(file, "topics: { mine: {}, foreign: {}, kept: absent }\nacls: [allow User:a read topic:mine]");
  expect((await run("apply", file)).error).toMatch(/topic foreign: .*needs an administrator.*nothing was changed/s);
  expect((await run("restore", join(folder, "backup"), "--yes")).error).toContain("a restore needs an administrator");
  writeFileSync(file, "topics: { mine: {}, kept: absent }");
  expect((await run("apply", file)).error).toMatch(/topic kept: .*0 of 2 changes were made/s);
});

test("Delete on the cluster suffices to delete a topic", async () => {
  await using own = await startBroker({ storage: "memory", port: 0, properties });
  const acls = ["describe topic:old", "delete cluster"].map((what) => `allow User:ANONYMOUS ${what}`);
  for (const state of [{ topics: { old: {} }, acls }, { topics: { old: "absent" } }]) {
    writeFileSync(file, JSON.stringify(state));
    expect(await blum("apply", file, "-b", own.bootstrap)).toMatchObject({
      error: "",
      out: expect.stringContaining("old"),
    });
  }
});

test("the file in docs/run/manage.md", async () => {
  const [, example] = /```yaml\n(.*?)```/s.exec(readFileSync("docs/run/manage.md", "utf8"))!;
  expect(await plan(example!)).not.toEqual([]);
  expect((await blum("apply", file)).code).toBe(0);
  expect(await plan(example!)).toEqual([]);
});

test.each([
  [
    "topics: { a: { partitons: 3 } }",
    'topics.a has the unknown key "partitons"; the valid keys are partitions, replicationFactor, configs',
  ],
  ["topics: { a: { partitions: 0 } }", "topics.a.partitions is 0, not a number of 1 or more"],
  ["topic: {}", 'the file has the unknown key "topic"; the valid keys are topics, brokers'],
  ["acls: [allow alice]", "allow alice is not an ACL"],
  ["quotas: [{ producer_byte_rate: 1 }]", "quotas[0] has no name"],
  ["topics: [a", "Flow sequence"],
])("%s is refused with its place", async (text, problem) => {
  writeFileSync(file, text);
  const { code, error } = await blum("apply", file);
  expect(code).toBe(2);
  expect(error).toContain(problem);
});
