// Several instances of the catalog: all read what any has confirmed, and one writes after it has fenced the others.
import type { HttpFetch } from "@blumfeld/host/http";
import { plainFetch } from "@blumfeld/host/http";
import { CommitConflict } from "@blumfeld/iceberg/format";
import { forwardHeader } from "@blumfeld/service";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { expect, test, vi } from "vitest";
import { RestCatalog } from "../client/index.ts";
import { catalogService, startCatalog } from "../index.ts";
import { CatalogLab, failing, orders, schema, setting } from "../test-support/catalog-lab.ts";
import { MemoryTopics } from "../test-support/memory-topics.ts";
import { Parts } from "../test-support/parts.ts";

const unavailable = "503 ServiceUnavailableException";
const unknown = "500 CommitStateUnknownException";
const mall = { namespace: ["mall"] };
const mallRecord = { key: '["namespace","mall"]', value: '{"properties":{}}' };
const createMall = (lab: CatalogLab): Promise<string> => lab.outcome("POST", "/namespaces", mall);
const claimCount = (lab: CatalogLab): number => lab.steps.filter((step) => step === "claim").length;
const responding = (status: number, body: string): Awaited<ReturnType<HttpFetch>> =>
  new Response(body, { status }) as Awaited<ReturnType<HttpFetch>>;

test("the client creates, changes and lists a table over HTTP", async () => {
  await using cluster = await startHttpServer(() => expect.unreachable("the parts stand in for the cluster"));
  const options = { bootstrapServers: new URL(cluster.url).host, port: 0, properties: { warehouse: "file:///lake" } };
  const { start } = catalogService;
  const ofCluster = { admin: new MemoryTopics().adminWith("_catalog", { id: "a" }), isRehearsal: async () => false };
  const spy = vi.spyOn(catalogService, "start").mockImplementation((context) => start({ ...context, ...ofCluster }));
  await using catalog = await new Parts().during(() => startCatalog(options)).finally(() => spy.mockRestore());
  const client = new RestCatalog({ uri: catalog.url }, plainFetch);
  const name = "a b.c+d.orders";
  expect(await client.load(name)).toBeNull();
  for (const _ of [1, 2]) await client.create(name, { schema });
  await client.commit(name, { requirements: [], updates: [setting({ a: "b" })] });
  await expect(client.commit(name, { requirements: [{ type: "assert-create" }], updates: [] })).rejects.toThrow(
    CommitConflict,
  );
  expect([(await client.load(name))?.metadata.properties.a, await client.tables()]).toEqual(["b", [name]]);
  const response = await fetch(`${catalog.url}/v1/views`);
  expect(await response.json()).toMatchObject({ error: { code: 404, type: "NotFoundException" } });
});

test("the configuration lists the endpoints in the specification's form", async () => {
  const { body } = await (await CatalogLab.start()).ask("GET", "/config");
  expect(body).toMatchObject({ defaults: {}, overrides: { "blumfeld.lists-by-writer": "true" } });
  expect(body.endpoints).toContain("POST /v1/{prefix}/namespaces/{namespace}/tables/{table}");
});

test("the topic's writer and the election share the group's name, and others get this instance's address", async () => {
  const lab = await CatalogLab.start({ "group.id": "lake", "storage.topic": "names" });
  expect(lab.topicOptions).toMatchObject({ topic: "names", transactionalId: "lake", replicationFactor: 3 });
  // The topic gets the small segments of all tables only if the catalog sets no size.
  expect(lab.topicOptions.configs).toBeUndefined();
  const address = { scheme: "https", host: "127.0.0.1", port: 8181 };
  expect(lab.electionOptions).toMatchObject({ groupId: "lake", address });
  expect((await CatalogLab.start({ "host.name": "localhost" })).electionOptions.address.host).toBe("localhost");
});

test("a restarted instance has the tables of the topic and the store", async () => {
  const lab = await CatalogLab.start();
  await lab.create();
  await lab.create("dropped");
  await lab.ask("DELETE", "/namespaces/shop/tables/dropped");
  const { body } = await lab.commit([setting({ a: "b" })]);
  const next = new CatalogLab();
  next.log.push(...lab.log);
  for (const [location, bytes] of lab.files) next.files.set(location, bytes);
  await next.open();
  expect([await next.load(), next.gauges.get("catalog_tables")?.()]).toEqual([body, 1]);
});

test("a read sees what another instance has confirmed, needs no leader, and is never stale", async () => {
  const lab = await CatalogLab.start();
  lab.revoke();
  lab.log.push([mallRecord]);
  expect(await lab.outcome("GET", "/namespaces/mall")).toBe("200");
  lab.before("read", failing(new Error("no broker")));
  expect(await lab.outcome("GET", "/namespaces/mall")).toBe(unavailable);
});

test("a request does not wait for the cluster beyond its time limit", async () => {
  const lab = await CatalogLab.start();
  const late = new AbortController();
  const spy = vi.spyOn(AbortSignal, "timeout").mockReturnValue(late.signal);
  lab.before("read", () => new Promise(() => {}));
  const outcome = lab.outcome("GET", "/namespaces");
  spy.mockRestore();
  late.abort(new Error("too late"));
  expect(await outcome).toBe(unavailable);
});

test("a leader fences the others once in each generation, and reads their writes before it decides", async () => {
  const lab = await CatalogLab.start();
  await lab.create();
  await lab.ask("POST", "/namespaces", {});
  await lab.commit([setting({ a: "b" })]);
  expect(claimCount(lab)).toBe(1);
  lab.log.push([mallRecord]);
  lab.elect();
  lab.before("claim", failing(new Error("no broker")));
  expect([await createMall(lab), await createMall(lab)]).toEqual([unavailable, "409 AlreadyExistsException"]);
});

test("after a write with an unknown outcome, the leader learns it before the next commit", async () => {
  const lab = await CatalogLab.start();
  await lab.create();
  lab.before("confirm", failing(new Error("no response")));
  expect((await lab.commit([setting({ a: "1" })])).outcome).toBe(unknown);
  expect((await lab.commit([setting({ b: "2" })])).body.metadata.properties).toMatchObject({ a: "1", b: "2" });
});

test("a request that waits for its turn has no effect if the lead has moved or its client has gone", async () => {
  for (const moveLead of [(lab: CatalogLab) => lab.revoke(), (lab: CatalogLab) => lab.elect("http://127.0.0.1:1")]) {
    const lab = await CatalogLab.start();
    lab.before("confirm", () => moveLead(lab));
    const [, waiting] = await Promise.all([lab.create(), createMall(lab)]);
    expect([waiting, lab.log.length]).toEqual([unavailable, 2]);
  }
  const lab = await CatalogLab.start();
  const { outcome } = await lab.ask("POST", "/namespaces", mall, { signal: AbortSignal.abort() });
  expect([outcome, lab.log.length]).toEqual([unavailable, 1]);
});

test("without a leader, the service is unhealthy and a change waits for the election, but not for ever", async () => {
  const lab = await CatalogLab.start();
  expect(lab.service.trouble?.()).toBeNull();
  lab.revoke();
  expect(lab.service.trouble?.()).toContain("no instance leads");
  expect(await lab.time.until(createMall(lab))).toBe(unavailable);
  const waiting = createMall(lab);
  lab.elect();
  expect(await waiting).toBe("200");
});

test("a follower forwards a change with its query and body, once, and returns the leader's response", async () => {
  const lab = await CatalogLab.start();
  const forwarded: string[] = [];
  lab.elect("http://127.0.0.1:1");
  lab.peerFetch = async (url, { body, method }) => {
    forwarded.push(`${method} ${url} ${body}`);
    return responding(409, '{"from":"the leader"}');
  };
  expect(await lab.ask("POST", "/namespaces", mall)).toMatchObject({ status: 409, body: { from: "the leader" } });
  await lab.ask("DELETE", `${orders}?purgeRequested=true`);
  const again = await lab.ask("POST", "/namespaces", mall, { headers: { [forwardHeader]: "true" } });
  expect([again.outcome, lab.log.length]).toEqual([unavailable, 1]);
  expect(forwarded).toEqual([
    'POST http://127.0.0.1:1/v1/namespaces? {"namespace":["mall"]}',
    `DELETE http://127.0.0.1:1/v1${orders}?purgeRequested=true null`,
  ]);
});

test.each([
  ["ECONNREFUSED", "200"],
  ["ECONNRESET", unknown],
])("after %s from the leader, a change goes to the next one only if it was not sent: %s", async (code, outcome) => {
  const lab = await CatalogLab.start();
  lab.elect("http://127.0.0.1:1");
  lab.peerFetch = vi.fn().mockImplementationOnce(async () => {
    lab.elect();
    throw Object.assign(new Error(code), { code });
  });
  expect([await createMall(lab), lab.log.length]).toEqual([outcome, outcome === "200" ? 2 : 1]);
});

test("an unexpected error is a 500 that does not show its text", async () => {
  const lab = await CatalogLab.start();
  lab.before("store write", failing(new Error("a secret")));
  const { body } = await lab.ask("POST", "/namespaces/shop/tables", { name: "orders", schema });
  expect(body.error).toEqual({ code: 500, type: "RESTException", message: "Internal Server Error" });
});

test("the service leaves the election before it closes the topic, and fails if it cannot join", async () => {
  const lab = await CatalogLab.start();
  await lab.service.close();
  expect(lab.steps.slice(-3)).toEqual(["close election", "close topic", "close stores"]);
  const refused = new CatalogLab();
  const error = new Error("not allowed");
  refused.before("join", failing(error));
  await refused.open();
  await refused.service.close();
  expect([refused.failures, refused.steps.slice(-2)]).toEqual([[error], ["close topic", "close stores"]]);
});
