// A team's member deploys a project to a secured cluster, with a profile that names all services.
import { Admin } from "@blumfeld/client";
import { ConnectClient } from "@blumfeld/connect/client";
import { KsqlClient } from "@blumfeld/ksql/client";
import { RegistryClient } from "@blumfeld/registry/client";
import { GatewayClient } from "@blumfeld/sql/client";
import { calledServices, type ServiceName } from "@blumfeld/terminal/connection/service-address";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { SecureStart } from "@blumfeld/testing/support/service/secure-start.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { recordSchema, shopFiles, writeFiles } from "./test-support/shop-files.ts";

const slow = { timeout: 180_000 };
const matches = { code: 0, out: "the cluster matches the file\n" };
/** For a file that omits what earlier tests have made. */
const matchesWithLeftovers = {
  code: 0,
  out: expect.stringMatching(/\nthe cluster matches the file, and also has what is marked with \?\n$/),
};
let start: SecureStart;

async function blum(...args: string[]) {
  const input = '{"id":1,"price":{"cents":5}}\n{"id":2,"price":{"cents":500}}\n';
  const result = await runBlumWith({ environment: { HOME: start.folder }, input }, ...args);
  process.exitCode = undefined;
  return result;
}

function run(command: "plan" | "apply", edits: Record<string, string> = {}, ...more: string[]) {
  writeFiles(start.folder, { ...shopFiles, ...edits });
  return blum(command, start.folder, ...more);
}

beforeAll(async () => {
  const services = Object.keys(calledServices) as ServiceName[];
  start = await SecureStart.begin({ services });
  await start.addUser("ana");
  writeFiles(start.folder, { "teams.yaml": "teams: { shop: { members: [ana] }, bank: {} }" });
  await start.must("admin", ["apply", "teams.yaml"]);
  const urls = services.flatMap((name) => [`--${calledServices[name].flag}`, start.urls.get(name)!]);
  await blum(
    "profile",
    "create",
    "prod",
    "--use",
    "-b",
    start.bootstrap,
    "--properties",
    start.configOf("ana"),
    ...urls,
  );
});
afterAll(() => start[Symbol.asyncDispose]());

test("the mistakes of all parts are found before the first change", slow, async () => {
  const { code, error } = await run("apply", {
    "blum.yaml": shopFiles["blum.yaml"].replace("max: 1", "max: many").replace("interval: 5", "format: xml"),
    "small.ksql": shopFiles["small.ksql"].replace("SELECT id", "SELECT colour"),
    "large.sql": shopFiles["large.sql"].replace("SELECT id", "SELECT weight"),
  });
  expect(code).toBe(1);
  expect(error).toMatch(/connector shop-copy: .*many/);
  expect(error).toMatch(/small.ksql, line 1: .*COLOUR/);
  expect(error).toMatch(/large.sql, line 2: .*weight/);
  expect(error).toContain("xml is not a valid format");
  for (const kind of ["topic", "schema"]) expect((await blum(kind, "list")).out).not.toContain("shop_");
});

test("so are the names of another team", async () => {
  const { error } = await run("apply", {
    "blum.yaml": shopFiles["blum.yaml"]
      .replace("shop-copy", "bank-copy")
      .replace(": schemas", ": [schemas, bank.avsc]"),
    "bank.avsc": '"int"',
  });
  expect(error).toMatch(/schema bank: .*connector bank-copy: .*nothing was changed/s);
});

test("a partly applied project is finished, runs, and then matches", async () => {
  const { changes } = JSON.parse((await run("plan", {}, "--json")).out);
  const kinds = ["topic", "topic", "schema", "schema", "schema", "connector", "ksql", "ksql", "sql", "table"];
  expect(changes).toMatchObject(kinds.map((kind) => ({ kind, action: "create", obstacle: null })));
  await run("apply", { "blum.yaml": "topics: { shop_large: {} }\nschemas: schemas/shop_money.avsc" });
  expect(await run("apply")).toMatchObject({ error: "", out: expect.stringContaining("8 changes made") });
  expect(await run("apply")).toMatchObject(matches);
  expect(await blum("produce", "shop_orders")).toMatchObject({ code: 0 });
  expect((await blum("consume", "shop_large", "--from", "beginning", "-c", "1")).out).toContain('{"id":2}');
  expect(await run("plan")).toMatchObject(matches);
});

test("an incompatible schema is refused, and a drop needs --yes", async () => {
  const incompatible = { "schemas/shop_large-value.avsc": recordSchema("Large", { id: "string" }) };
  expect((await run("apply", incompatible)).error).toMatch(/schema shop_large-value: .*nothing was changed/s);
  const edits = {
    "blum.yaml": "connectors: { shop-copy: absent }\nksql: small.ksql",
    "small.ksql": "DROP STREAM IF EXISTS shop_small;",
  };
  expect((await run("apply", edits)).error).toContain("--yes");
  expect((await run("apply", edits, "--yes")).out).toContain("2 changes made");
  expect(await run("apply", edits)).toMatchObject(matchesWithLeftovers);
});

test("entries that would undo each other are refused, and so is a relay's invalid URL", async () => {
  const twice = { "blum.yaml": "connectors: { shop-a: {} }\noutbox: { shop-a: absent }" };
  expect((await run("apply", twice)).error).toContain("two entries need the connector shop-a");
  const { error } = await run("apply", {
    "blum.yaml": "sql: [large.sql, other.sql]\noutbox: { shop-a: nowhere }",
    "other.sql": shopFiles["large.sql"].replace("100", "200"),
  });
  expect(error).toMatch(/invalid URL.*is also defined in large.sql/s);
});

test("what the user may read but not change is found before the first change", slow, async () => {
  const config = { "connector.class": "IcebergSink", topics: "shop_large", "iceberg.tables": "lake.shop_x" };
  const sink = (count: number) => JSON.stringify({ ...config, "tasks.max": count });
  writeFiles(start.folder, {
    "acls.yaml": 'acls: ["allow User:ana describe connector:bank-*", "allow User:ana read subject:bank"]',
  });
  await start.must("admin", ["apply", "acls.yaml"]);
  for (const name of ["bank-a", "bank-b"]) {
    const created = await start.call("admin", "connect", "POST /connectors", {
      name,
      config,
      initial_state: "STOPPED",
    });
    expect(created).toMatchObject({ status: 201 });
  }
  const { error } = await run("apply", {
    "blum.yaml": `topics: { shop_first: {} }
schemas: bank.avsc
connectors: { bank-a: absent, bank-b: ${sink(2)}, shop-wide: ${sink(9999)} }
sql: large.sql`,
    "bank.avsc": '"int"',
    "large.sql": `SET 'pipeline.name' = 'bank-large';
CREATE TABLE nowhere (n INT) WITH ('connector' = 'blackhole');
INSERT INTO nowhere VALUES (1);`,
  });
  expect(error).toMatch(/schema bank: .*write/i);
  expect(error).toMatch(/connector bank-a: .*delete/i);
  expect(error).toMatch(/connector bank-b: .*write/i);
  expect(error).toMatch(/connector shop-wide: .*budget.tasks/);
  expect(error).toMatch(/sql large.sql: .*bank.*nothing was changed/s);
});

/** Ends each run when a server has made the changes of one step, before the command has learned of it. */
function interruptAfterEachChange(): void {
  onTestFinished(() => void vi.restoreAllMocks());
  function after(prototype: object, method: string, change = /^/): void {
    const methods = prototype as Record<string, (...args: unknown[]) => Promise<unknown>>;
    const original = methods[method]!;
    vi.spyOn(methods, method).mockImplementation(async function (this: object, ...args) {
      const result = await original.apply(this, args);
      if (change.test(args.filter((each) => typeof each === "string").join(" "))) throw new Error("interrupted");
      return result;
    });
  }
  const { createTopics } = Admin.prototype;
  vi.spyOn(Admin.prototype, "createTopics").mockImplementation(async function (this: Admin, topics, options) {
    const results = await createTopics.call(this, topics, options);
    if (options?.validateOnly !== true && topics[0]!.name.startsWith("shop_new_")) throw new Error("interrupted");
    return results;
  });
  after(RegistryClient.prototype, "register");
  after(ConnectClient.prototype, "call", /^(POST|PUT) \/connectors/);
  after(KsqlClient.prototype, "execute", /^(CREATE|INSERT)/);
  const { run: runStatement } = GatewayClient.prototype;
  vi.spyOn(GatewayClient.prototype, "run").mockImplementation(async function* (this: GatewayClient, ...args) {
    for await (const page of runStatement.apply(this, args)) {
      if (page.rows.some(({ fields: [, action, id] }) => action === "create" && id)) throw new Error("interrupted");
      yield page;
    }
  });
}

test("a run that is interrupted after any change is continued by the next, and repeats none", slow, async () => {
  const insert = (id: number) =>
    `\nINSERT INTO shop_all WITH (QUERY_ID='shop_${id}') SELECT id FROM shop_orders WHERE id = ${id};`;
  const all = "\nCREATE STREAM shop_all (id INT) WITH (KAFKA_TOPIC='shop_all', PARTITIONS=1, VALUE_FORMAT='JSON');";
  const project = {
    ...shopFiles,
    "orders.ksql": shopFiles["orders.ksql"] + all + insert(1),
    "small.ksql": shopFiles["small.ksql"] + insert(2),
  };
  const files = JSON.parse(JSON.stringify(project).replace(/shop[_-]/g, "$&new_"));
  const folder = `${start.folder}/new`;
  writeFiles(folder, files);
  interruptAfterEachChange();
  // Both topics are created together, and only one schema has to wait for another.
  const stepCounts = { topic: 1, schema: 2, connector: 1, ksql: 5, sql: 1, table: 1 };
  for (const [kind, count] of Object.entries(stepCounts))
    for (let made = 0; made < count; made++)
      expect((await blum("apply", folder)).error).toMatch(new RegExp(`${kind} \\S+: .*interrupted`));
  expect(await blum("apply", folder)).toMatchObject(matches);
  vi.restoreAllMocks();
  await blum("produce", "shop_new_orders");
  expect((await blum("consume", "shop_new_large", "--from", "beginning", "-c", "1")).out).toContain('{"id":2}');
});

test("the advice for queries whose topic changes works, and its repair lasts", slow, async () => {
  const patiently = { timeout: 60_000, interval: 1000 };
  const script = `CREATE STREAM shop_in (id INT) WITH (KAFKA_TOPIC='shop_in', VALUE_FORMAT='JSON');
CREATE STREAM shop_out (id INT) WITH (KAFKA_TOPIC='shop_out', PARTITIONS=1, VALUE_FORMAT='JSON');
CREATE TABLE shop_counts WITH (PARTITIONS=1) AS SELECT id, COUNT(*) AS n FROM shop_in GROUP BY id;
SET 'auto.offset.reset' = 'latest';
INSERT INTO shop_out WITH (QUERY_ID='shop_feed') SELECT id FROM shop_in;`;
  const files = { "blum.yaml": "topics: { shop_in: {} }\nksql: in.ksql", "in.ksql": script };
  const copied = async () => (await blum("consume", "shop_out", "--from", "beginning", "-e")).out.match(/ID/g)?.length;
  expect(await run("apply", files)).toMatchObject({ code: 0 });
  await blum("produce", "shop_in");
  await expect.poll(copied, patiently).toBe(2);
  const { error } = await blum("topic", "alter", "shop_in", "-p", "6");
  expect(error).toContain("blum ksql rebuild");
  await expect.poll(async () => (await run("plan", files)).out, patiently).toMatch(/SHOP_COUNTS\w* has failed/);
  expect(await blum(.../`blum (ksql rebuild .*?)`/.exec(error)![1]!.split(" "))).toMatchObject({ code: 0 });
  expect(await run("apply", files)).toMatchObject(matchesWithLeftovers);

  const { out } = await blum(..."topic repartition shop_in shop_next -p 1 --finish --quiet-seconds 0".split(" "));
  expect(out).toMatch(/Only then start the producers.*TERMINATE SHOP_FEED/s);
  await blum("ksql", "TERMINATE SHOP_FEED");
  const switched = { ...files, "in.ksql": script.replace("'shop_in'", "'shop_next'") };
  expect(await run("apply", switched)).toMatchObject({ code: 0 });
  await blum("produce", "shop_next");
  await expect.poll(copied, patiently).toBe(4);
});
