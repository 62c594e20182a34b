// The client against the responses that Iceberg's REST specification allows, and against those of proxies.
import { CommitConflict, LakeUnavailable, type Properties, TableProblem } from "@blumfeld/iceberg/format";
import { expect, test } from "vitest";
import { type Reply, ScriptedServer, uri } from "../test-support/scripted-server.ts";
import { RestCatalog } from "./rest-catalog.ts";

const metadata = { "format-version": 2, location: "s3://lake/orders" };
const schema = { type: "struct", fields: [] } as const;
const noChange = { requirements: [], updates: [] };
const ok: Reply = [200, {}];
const refusal = (status: number): Reply => [status, { error: { message: "the reason", code: status } }];

function start(replies: readonly Reply[], properties: Properties = {}) {
  const server = new ScriptedServer(replies);
  return { server, catalog: new RestCatalog({ uri: `${uri}//`, ...properties }, server.fetch) };
}

test("the configuration is asked for once, and the client's properties lie between defaults and overrides", async () => {
  const config = { defaults: { a: "default", b: "default" }, overrides: { c: "override" } };
  const { catalog, server } = start([refusal(503), [200, config]], { b: "own", c: "own", warehouse: "s3://a b" });
  await expect(catalog.properties()).rejects.toThrow(LakeUnavailable);
  for (const _ of [1, 2]) expect(await catalog.properties()).toMatchObject({ a: "default", b: "own", c: "override" });
  expect(server.lines).toEqual([1, 2].map(() => "GET /v1/config?warehouse=s3%3A%2F%2Fa%20b"));
});

test.each([
  [{}, "namespaces/a%20b%1Fc/tables/d%2Fe"],
  [{ prefix: "p/q", "namespace-separator": "%2E" }, "p/q/namespaces/a%20b%2Ec/tables/d%2Fe"],
])("with the overrides %j, a table's path is %s", async (overrides, path) => {
  const { catalog, server } = start([[200, { overrides }], refusal(404)]);
  expect(await catalog.load("a b.c.d/e")).toBeNull();
  expect(server.lines).toEqual(["GET /v1/config", `GET /v1/${path}`]);
  expect(server.requests[1]).toMatchObject({ body: null, redirect: "manual" });
  expect(server.requests[1]?.headers).toEqual({ accept: "application/json" });
});

test("a location gets the table's properties, and the keys of its longest prefix", async () => {
  const credentials = ["s3://lake", "s3://lake/orders/data", "s3://lake/orders"].map((prefix) => ({
    prefix,
    config: { key: prefix },
  }));
  const body = { metadata, config: { key: "table", b: "table" }, "storage-credentials": credentials };
  const table = await start([ok, [200, body]], { a: "own", b: "own" }).catalog.load("a.orders");
  expect(table?.metadata).toMatchObject({ ...metadata, snapshots: [] });
  expect(table?.propertiesFor("s3://other")).toMatchObject({ a: "own", b: "table", key: "table" });
  for (const { prefix } of credentials) expect(table?.propertiesFor(`${prefix}/file`).key).toBe(prefix);
});

test("a commit is sent as JSON, with ids of 63 bits exact in both directions", async () => {
  const id = 2n ** 62n + 1n;
  const text = `{"metadata":{"format-version":2,"location":"a","current-snapshot-id":${id}}}`;
  const { catalog, server } = start([ok, [200, text]]);
  const requirements = [{ type: "assert-ref-snapshot-id", ref: "main", "snapshot-id": id }];
  expect((await catalog.commit("a.orders", { requirements, updates: [] }))["current-snapshot-id"]).toBe(id);
  expect(server.requests[1]).toMatchObject({
    method: "POST",
    headers: { "content-type": "application/json" },
    body: `{"requirements":[{"type":"assert-ref-snapshot-id","ref":"main","snapshot-id":${id}}],"updates":[]}`,
  });
});

test.each<[Reply, new () => Error]>([
  [refusal(409), CommitConflict],
  ...[400, 401, 403, 404, 419, 422].map((status): [Reply, new () => Error] => [refusal(status), TableProblem]),
  ...[408, 429, 500, 502, 503, 504].map((status): [Reply, new () => Error] => [refusal(status), LakeUnavailable]),
  [[401, "<html>"], TableProblem],
  [[403, "<html>"], TableProblem],
  [[409, "<html>"], LakeUnavailable],
  [[409, {}], LakeUnavailable],
  [[400, {}], LakeUnavailable],
  [[302, ""], LakeUnavailable],
  [[200, "<html>"], LakeUnavailable],
  [[200, "null"], LakeUnavailable],
  [ok, LakeUnavailable],
  [new Error("connection reset"), LakeUnavailable],
])("a commit is not repeated after %j, and only the catalog's 409 is a conflict", async (reply, Failure) => {
  const { catalog, server } = start([ok, reply]);
  await expect(catalog.commit("a.orders", noChange)).rejects.toThrow(Failure);
  expect(server.lines).toHaveLength(2);
});

test("a proxy's 404 does not mean that the table is gone, nor its 409 that it exists", async () => {
  await expect(start([ok, ok, [409, {}]]).catalog.create("a.orders", { schema })).rejects.toThrow(LakeUnavailable);
  await expect(start([ok, [404, "Not Found"]]).catalog.load("a.orders")).rejects.toThrow(LakeUnavailable);
});

test("an error has the catalog's reason, and no secret of the address", async () => {
  const { catalog } = start([refusal(400), [400, "<html>"]], { uri: "http://who:secret@127.0.0.1:1" });
  await expect(catalog.properties()).rejects.toThrow(/^(?!.*secret).*responded with 400: the reason$/);
  await expect(catalog.properties()).rejects.toThrow("not a response of Iceberg's REST API");
});

test("a table is created with its namespaces, also if they or it exist or namespaces are forbidden", async () => {
  const { catalog, server } = start([ok, refusal(403), refusal(409), refusal(409), ok, refusal(403)]);
  await catalog.create("a.b.orders", { schema });
  expect(server.lines.slice(1)).toEqual([
    "POST /v1/namespaces",
    "POST /v1/namespaces",
    "POST /v1/namespaces/a%1Fb/tables",
  ]);
  expect(server.requests.slice(1).map(({ body }) => JSON.parse(String(body)))).toEqual([
    { namespace: ["a"], properties: {} },
    { namespace: ["a", "b"], properties: {} },
    { name: "orders", "stage-create": false, schema },
  ]);
  await expect(catalog.create("a.orders", { schema })).rejects.toThrow(TableProblem);
});

test("the tables of all pages and all nested namespaces are listed in order", async () => {
  const { catalog, server } = start([
    ok,
    [200, { namespaces: [["a"]], "next-page-token": "x y" }],
    ok,
    [200, { identifiers: [{ name: "z" }], "next-page-token": "2" }],
    [200, { identifiers: [{ name: "y" }], "next-page-token": null }],
    // Some catalogs ignore `parent`, and list the top level again.
    [200, { namespaces: [["a"], ["a", "b"]] }],
    [200, { identifiers: [{ name: "x" }] }],
    ok,
  ]);
  expect(await catalog.tables()).toEqual(["a.b.x", "a.y", "a.z"]);
  expect(server.lines.slice(1).map((line) => line.replace("GET /v1/namespaces", ""))).toEqual([
    "?pageToken=",
    "?pageToken=x%20y",
    "/a/tables?pageToken=",
    "/a/tables?pageToken=2",
    "?parent=a&pageToken=",
    "/a%1Fb/tables?pageToken=",
    "?parent=a%1Fb&pageToken=",
  ]);
});

test.each([401, 419])("after a %i, a request is sent once more with a new token", async (status) => {
  const token = (name: string): Reply => [200, { access_token: name }];
  const replies = [token("1"), refusal(status), token("2"), ok, refusal(status), token("3"), refusal(status)];
  const { catalog, server } = start([...replies, refusal(500)], { credential: "who:what" });
  await expect(catalog.load("a.orders")).rejects.toThrow(`responded with ${status}`);
  await expect(catalog.load("a.orders")).rejects.toThrow("responded with 500");
  const logins = server.requests.flatMap(({ headers }) => headers.authorization ?? []);
  expect(logins).toEqual(["Bearer 1", "Bearer 2", "Bearer 2", "Bearer 3", "Bearer 3"]);
});

test("a refused credential is no outage", async () => {
  await expect(start([refusal(401)], { credential: "what" }).catalog.properties()).rejects.toThrow(TableProblem);
});

test("a view with the name of a new table is a lasting problem", async () => {
  const error = { message: "View with same name already exists: a.orders" };
  const created = start([ok, ok, [409, { error }]]).catalog.create("a.orders", { schema });
  await expect(created).rejects.toThrow(TableProblem);
  await expect(created).rejects.toThrow("a.orders cannot be created, because the catalog has a view");
});
