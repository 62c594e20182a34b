// Tables, by Iceberg's REST specification: a commit happens whole or not at all, and a purge spares shared files.
import { parseExact } from "@blumfeld/core/json";
import { LakeUnavailable, type Requirement, type Update } from "@blumfeld/iceberg/format";
import { expect, test } from "vitest";
import { CatalogLab, failing, orders, schema, setting, tables } from "../test-support/catalog-lab.ts";

const purge = `${orders}?purgeRequested=true`;
const largeId = 2n ** 62n + 1n;
const appending = (id: number | bigint, sequence: number): Update[] => [
  {
    action: "add-snapshot",
    snapshot: { "snapshot-id": id, "sequence-number": sequence, "timestamp-ms": 1, "manifest-list": "list.avro" },
  },
  { action: "set-snapshot-ref", "ref-name": "main", type: "branch", "snapshot-id": id },
];
const mainAt = (id: number | bigint | null): Requirement => ({
  type: "assert-ref-snapshot-id",
  ref: "main",
  "snapshot-id": id,
});
const creating: Update[] = [
  { action: "add-schema", schema },
  { action: "set-current-schema", "schema-id": -1 },
  { action: "add-spec", spec: { "spec-id": 0, fields: [] } },
  { action: "set-default-spec", "spec-id": -1 },
  { action: "add-sort-order", "sort-order": { "order-id": 0, fields: [] } },
  { action: "set-default-sort-order", "sort-order-id": -1 },
];
const register = (lab: CatalogLab, name: string, location: string, more: object = {}) =>
  lab.ask("POST", "/namespaces/shop/register", { name, "metadata-location": location, ...more });
const rename = (lab: CatalogLab, from: string, to: string, namespace = ["shop"]): Promise<string> =>
  lab.outcome("POST", "/tables/rename", {
    source: { namespace: ["shop"], name: from },
    destination: { namespace, name: to },
  });

test("a new table has a folder of its own with its metadata file, which the topic names", async () => {
  const lab = await CatalogLab.start();
  const created = await lab.create();
  const { metadata, "metadata-location": file } = created;
  expect(metadata["table-uuid"]).toMatch(/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/);
  expect(metadata).toMatchObject({
    "format-version": 2,
    location: `file:///lake/shop.orders-${metadata["table-uuid"]}`,
    "last-updated-ms": lab.time.wallMs(),
    "metadata-log": [],
    schemas: [schema],
  });
  expect(file.replace(metadata.location, "")).toMatch(/^\/metadata\/00000-[\da-f]{32}\.metadata\.json$/);
  expect(parseExact(String(lab.files.get(file)))).toEqual(metadata);
  const value = JSON.stringify({ location: metadata.location, "metadata-location": file });
  expect(lab.log.at(-1)).toEqual([{ key: '["table","shop","orders"]', value }]);
  expect(await lab.load()).toEqual(created);
});

test("a table is not created twice, without its namespace, or without a valid name and schema", async () => {
  const lab = await CatalogLab.start();
  const created = await lab.create();
  expect([
    await lab.outcome("POST", tables, { name: "orders", schema }),
    await lab.outcome("POST", "/namespaces/none/tables", { name: "orders", schema }),
    await lab.outcome("POST", tables, { schema }),
    await lab.outcome("POST", tables, { name: "other" }),
    await lab.outcome("GET", `${tables}/other`),
  ]).toEqual([
    "409 AlreadyExistsException",
    "404 NoSuchNamespaceException",
    "400 BadRequestException",
    "400 BadRequestException",
    "404 NoSuchTableException",
  ]);
  expect([await lab.load(), lab.files.size]).toEqual([created, 1]);
});

test("a list has the tables of one namespace", async () => {
  const lab = await CatalogLab.start();
  await lab.ask("POST", "/namespaces", { namespace: ["shop", "eu"] });
  await lab.ask("POST", "/namespaces/shop%1Feu/tables", { name: "inner", schema });
  for (const name of ["b", "a"]) await lab.create(name);
  expect((await lab.ask("GET", tables)).body).toEqual({
    identifiers: ["a", "b"].map((name) => ({ namespace: ["shop"], name })),
  });
  expect(await lab.outcome("GET", "/namespaces/none/tables")).toBe("404 NoSuchNamespaceException");
});

test("a staged table exists only after a commit that asserts its creation, and only once", async () => {
  const lab = await CatalogLab.start();
  const staged = await lab.create("orders", { "stage-create": true });
  const { location, "table-uuid": uuid } = staged.metadata;
  const updates: Update[] = [{ action: "assign-uuid", uuid }, { action: "set-location", location }, ...creating];
  expect([staged["metadata-location"], lab.files.size]).toEqual([undefined, 0]);
  expect((await lab.commit(updates, [mainAt(null)])).outcome).toBe("404 NoSuchTableException");
  const creation = { requirements: [mainAt(null), { type: "assert-create" }], updates };
  expect(await lab.outcome("POST", "/namespaces/none/tables/orders", creation)).toBe("404 NoSuchNamespaceException");
  expect(await lab.outcome("POST", orders, creation)).toBe("200");
  expect(await lab.outcome("POST", orders, creation)).toBe("409 CommitFailedException");
  expect((await lab.load()).metadata).toMatchObject({ location, "table-uuid": uuid, "metadata-log": [] });
});

test("a commit that creates a table need not name its UUID and location", async () => {
  const { metadata } = (await (await CatalogLab.start()).commit(creating, [{ type: "assert-create" }])).body;
  expect(metadata.location).toBe(`file:///lake/shop.orders-${metadata["table-uuid"]}`);
});

test("a commit writes the next metadata file, logs the former one, and keeps ids of 63 bits exact", async () => {
  const lab = await CatalogLab.start();
  const created = await lab.create();
  const { body } = await lab.commit(appending(largeId, 1), [mainAt(null)]);
  expect(body["metadata-location"]).toContain("/metadata/00001-");
  expect(body.metadata).toMatchObject({
    "current-snapshot-id": largeId,
    "metadata-log": [{ "metadata-file": created["metadata-location"], "timestamp-ms": lab.time.wallMs() }],
  });
  expect(await lab.load()).toEqual(body);
  expect((await lab.commit(appending(2, 2), [mainAt(largeId - 1n)])).status).toBe(409);
  expect((await lab.commit(appending(2, 2), [mainAt(largeId)])).status).toBe(200);
});

test.each<Requirement>([
  mainAt(null),
  mainAt(2),
  { type: "assert-table-uuid", uuid: "f79c3e09-677c-4bbd-a479-3f349cb785e7" },
  { type: "assert-current-schema-id", "current-schema-id": 1 },
])("a commit has no effect unless all its requirements hold: %j", async (requirement) => {
  const lab = await CatalogLab.start();
  await lab.create();
  const { body: before } = await lab.commit(appending(1, 1));
  for (const updates of [appending(3, 2), []]) {
    const { body } = await lab.commit(updates, [mainAt(1), requirement]);
    expect(body.error).toMatchObject({ code: 409, type: "CommitFailedException" });
  }
  expect([await lab.load(), lab.files.size]).toEqual([before, 2]);
});

test("of concurrent commits on one snapshot, one wins", async () => {
  const lab = await CatalogLab.start();
  await lab.create();
  const responses = await Promise.all([1, 2, 3].map((id) => lab.commit(appending(id, 1), [mainAt(null)])));
  expect(responses.map(({ status }) => status)).toEqual([200, 409, 409]);
  expect((await lab.load()).metadata.snapshots).toMatchObject([{ "snapshot-id": 1 }]);
});

test("a commit that is malformed, invalid in its last update or without a change writes nothing", async () => {
  const lab = await CatalogLab.start();
  const created = await lab.create();
  const invalid = [setting({ a: "b" }), { action: "set-current-schema", "schema-id": 7 }];
  for (const sent of [{ updates: {} }, { requirements: {} }, { requirements: [null] }, { updates: invalid }])
    expect(await lab.outcome("POST", orders, sent), JSON.stringify(sent)).toBe("400 BadRequestException");
  expect((await lab.ask("POST", orders, {})).body).toEqual(created);
  expect([await lab.load(), lab.files.size, lab.log.length]).toEqual([created, 1, 2]);
});

test("the topic never names a metadata file that the store has not taken", async () => {
  const lab = await CatalogLab.start();
  const created = await lab.create();
  lab.before("store write", failing(new LakeUnavailable("no response")));
  expect((await lab.commit([setting({ a: "b" })])).outcome).toBe("503 ServiceUnavailableException");
  expect(await lab.load()).toEqual(created);
});

test("old metadata files are removed after the commit is stored, and a failure to do so is only logged", async () => {
  const lab = await CatalogLab.start();
  const properties = {
    "write.metadata.delete-after-commit.enabled": "true",
    "write.metadata.previous-versions-max": "1",
  };
  await lab.create("orders", { properties });
  for (const a of ["1", "2"]) await lab.commit([setting({ a })]);
  expect([lab.files.size, lab.steps.slice(-3), lab.warnings]).toEqual([2, ["write", "confirm", "store remove"], []]);
  lab.before("store remove", failing(new LakeUnavailable("no response")));
  expect([(await lab.commit([setting({ a: "3" })])).status, lab.warnings.length]).toEqual([200, 1]);
});

test.each(["", "?purgeRequested=false"])("a drop%s keeps the files", async (query) => {
  const lab = await CatalogLab.start();
  await lab.create("orders", { properties: { "gc.enabled": "false" } });
  const drop = () => lab.outcome("DELETE", orders + query);
  expect([await drop(), await drop(), lab.files.size]).toEqual(["204", "404 NoSuchTableException", 1]);
});

test.each(["true", "True"])("a drop with purgeRequested=%s removes this table's files alone", async (value) => {
  const lab = await CatalogLab.start();
  const { metadata } = await lab.create();
  const other = await lab.create("orders2");
  for (const path of ["/data/a/b.parquet", "-beside/c.parquet"]) lab.files.set(metadata.location + path, Buffer.of());
  expect(await lab.outcome("DELETE", `${orders}?purgeRequested=${value}`)).toBe("204");
  expect([...lab.files.keys()]).toEqual([other["metadata-location"], `${metadata.location}-beside/c.parquet`]);
  expect(await lab.outcome("GET", orders)).toBe("404 NoSuchTableException");
});

test.each<[string, (lab: CatalogLab, location: string, file: string) => Promise<unknown>]>([
  ["another table was registered with its files", (lab, _, file) => register(lab, "copy", file)],
  ["another table lies in its folder", (lab, location) => lab.create("inner", { location: `${location}/inner` })],
  [
    "another table's folder differs only in case",
    (lab, location) => lab.create("Orders", { location: location.replace("orders", "Orders") }),
  ],
  ["its folder was chosen", (lab) => lab.commit([{ action: "set-location", location: "file:///lake/shared" }])],
  [
    "its folder is outside of the warehouse",
    (lab, location) => lab.commit([{ action: "set-location", location: location.replace("/lake/", "/lakes/") }]),
  ],
  ["gc.enabled is false", (lab) => lab.commit([setting({ "gc.enabled": "false" })])],
  ["gc.enabled is False", (lab) => lab.commit([setting({ "gc.enabled": "False" })])],
])("a purge is refused if %s", async (_, share) => {
  const lab = await CatalogLab.start();
  const created = await lab.create();
  await share(lab, created.metadata.location, created["metadata-location"]);
  const before = [...lab.files.keys()];
  expect([await lab.outcome("DELETE", purge), await lab.outcome("GET", orders)]).toEqual([
    "400 BadRequestException",
    "200",
  ]);
  expect([...lab.files.keys()]).toEqual(before);
});

test("a purge removes nothing unless the drop is stored, and its own failure is only logged", async () => {
  const lab = await CatalogLab.start();
  await lab.create();
  lab.before("write", failing(new Error("no broker")));
  expect([await lab.outcome("DELETE", purge), lab.files.size]).toEqual(["500 CommitStateUnknownException", 1]);
  lab.before("store remove", failing(new LakeUnavailable("no response")));
  expect([await lab.outcome("DELETE", purge), lab.warnings.length]).toEqual(["204", 1]);
});

test("a registered table has its file's metadata, and replaces another only on request", async () => {
  const lab = await CatalogLab.start();
  const created = await lab.create();
  const file = created["metadata-location"];
  await lab.commit([setting({ a: "b" })]);
  for (const more of [{}, { overwrite: false }])
    expect((await register(lab, "orders", file, more)).outcome).toBe("409 AlreadyExistsException");
  expect((await register(lab, "orders", file, { overwrite: true })).body).toEqual(created);
  expect(await lab.load()).toEqual(created);
  const sent = { name: "orders", "metadata-location": file, overwrite: true };
  expect(await lab.outcome("POST", "/namespaces/none/register", sent)).toBe("404 NoSuchNamespaceException");
});

test.each(["no JSON", "{}", '{"format-version":2,"location":"file:///lake/a"}'])(
  "a file that is not whole metadata is not registered: %s",
  async (text) => {
    const lab = await CatalogLab.start();
    lab.files.set("file:///a.json", Buffer.from(text));
    expect((await register(lab, "orders", "file:///a.json")).outcome).toBe("400 BadRequestException");
    expect(await lab.outcome("GET", orders)).toBe("404 NoSuchTableException");
  },
);

test("a rename is one transaction, replaces no table, and leaves the old name another folder", async () => {
  const lab = await CatalogLab.start();
  const created = await lab.create("old");
  await lab.create("taken");
  expect([
    await rename(lab, "old", "taken"),
    await rename(lab, "old", "old"),
    await rename(lab, "none", "orders"),
    await rename(lab, "old", "orders", ["none"]),
    await lab.outcome("POST", "/tables/rename"),
    await rename(lab, "old", "orders"),
  ]).toEqual([
    "409 AlreadyExistsException",
    "409 AlreadyExistsException",
    "404 NoSuchTableException",
    "404 NoSuchNamespaceException",
    "400 BadRequestException",
    "204",
  ]);
  expect([await lab.load(), lab.log.at(-1)?.length]).toEqual([created, 2]);
  expect((await lab.create("old")).metadata.location).not.toBe(created.metadata.location);
});

test("each change names its table for the audit log", async () => {
  const lab = await CatalogLab.start();
  lab.changes.length = 0;
  await lab.create();
  await lab.load();
  await lab.commit([setting({ a: "b" })]);
  await lab.ask("DELETE", orders);
  expect([...new Set(lab.changes)]).toEqual([
    "create table shop.orders",
    "write table shop.orders",
    "delete table shop.orders",
  ]);
});

test("tables whose names differ only in case get folders that differ in more", async () => {
  const lab = await CatalogLab.start();
  const folderOf = async (name: string) => (await lab.create(name)).metadata.location.toLowerCase();
  expect(await folderOf("orders")).not.toBe(await folderOf("Orders"));
});

test("a load writes a lost metadata file again", async () => {
  const lab = await CatalogLab.start();
  await lab.create();
  const before = [...lab.files];
  lab.files.clear();
  expect([await lab.outcome("GET", orders), [...lab.files]]).toEqual(["200", before]);
});
