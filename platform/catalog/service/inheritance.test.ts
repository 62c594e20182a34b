// Tests what the catalog of a standby or a restored cluster does with the original's tables.
import { scan } from "@blumfeld/iceberg/test-support/memory-lake.ts";
import { StoredTable } from "@blumfeld/iceberg/test-support/stored-table.ts";
import { expect, test, vi } from "vitest";
import { Delivery, deliveryTopic } from "../delivery/index.ts";
import { CatalogLab, orders, schema, setting, tables } from "../test-support/catalog-lab.ts";
import { stateRecord } from "./state.ts";

const until = (check: () => unknown) => vi.waitUntil(check, { interval: 1, timeout: 60_000 });
const commitOn = async (lab: CatalogLab) =>
  (await lab.commit([setting({ step: String(lab.steps.length) })])).body.error?.message ?? "done";

/** A catalog that has a table of release 0.4, with two rows, and has claimed it. */
async function original(prepare?: (table: StoredTable) => Promise<unknown>) {
  const table = await StoredTable.create("file:///lake");
  await table.commit([1, "a"], [2, "a"]);
  await table.commit([1, "b"]);
  await prepare?.(table);
  const { snapshot: _, ...entry } = await table.commit();
  const lab = Object.assign(new CatalogLab(), { topic: { id: "a" }, files: table.files });
  lab.log.push([
    stateRecord("namespace", ["shop"], { properties: {} }),
    stateRecord("table", ["shop", "orders"], entry),
  ]);
  await lab.open();
  await until(() => lab.log.length === 2);
  const copy = Object.assign(new CatalogLab(), { topic: { id: "b", ancestors: [{}] }, files: table.files, seed: 2 });
  copy.log.push(...lab.log);
  const rowsAt = async (catalog: CatalogLab) =>
    (await scan({ ...(await catalog.load()), store: table.store })).sort().join(" ");
  const ownFiles = () => [...table.files].filter(([file]) => file.startsWith(`${entry.location}/`)).join();
  return { table, lab, copy, rowsAt, ownFiles, location: entry.location };
}

async function start(copy: CatalogLab, warehouse = "file:///lake"): Promise<void> {
  const { length } = copy.log;
  await copy.open({ warehouse });
  await until(() => copy.log.length > length || copy.warnings.length > 0);
}

const promote = (copy: CatalogLab, topicId = "b") =>
  copy.otherTopics.writerOf("_standby").write([{ key: "promotion/_catalog", value: JSON.stringify({ topicId }) }]);
const takeOver = ({ otherTopics }: CatalogLab) =>
  new Delivery(otherTopics.adminWith()).allowTakeOver(otherTopics.writerOf(deliveryTopic));

test.each([promote, takeOver])(
  "a successor takes the table where it is, and fences the original (%#)",
  async (succeed) => {
    const { copy, lab, location, ownFiles, rowsAt } = await original();
    await succeed(copy);
    await start(copy);
    expect((await copy.load())["metadata-location"]).toContain(`${location}/metadata/00003-`);
    expect(await commitOn(copy)).toBe("done");
    const before = ownFiles();
    expect(await commitOn(lab)).toContain("another cluster has taken over the table shop.orders");
    expect((await lab.load()).config).toHaveProperty(["blumfeld.read-only"]);
    expect([await rowsAt(lab), await rowsAt(copy)]).toEqual(["1,b 2,a", "1,b 2,a"]);
    expect(await lab.outcome("DELETE", `${orders}?purgeRequested=true`)).toBe("204");
    expect(ownFiles()).toBe(before);
    expect((await copy.ask("GET", "/config")).body.defaults).toEqual({
      "blumfeld.former-urls": "https://127.0.0.1:8181",
    });
  },
);

test("a commit during which the table is taken fails, and registering the table takes it back", async () => {
  const { lab, location } = await original();
  lab.before("store write", () => lab.files.set(`${location}/_owner`, Buffer.from("b")));
  expect(await commitOn(lab)).toContain("taken over");
  const file = (await lab.load())["metadata-location"];
  await lab.ask("POST", "/namespaces/shop/register", { name: "orders", "metadata-location": file, overwrite: true });
  expect(String(lab.files.get(`${location}/_owner`))).toBe("b");
  expect(await commitOn(lab)).toBe("done");
  expect(String(lab.files.get(`${location}/_owner`))).toBe("a\n");
});

test.each<[string, (copy: CatalogLab) => unknown, string?]>([
  ["a restored cluster", (copy) => promote(copy, "another topic")],
  ["a promoted copy of release 0.4", (copy) => promote(copy).then(() => copy.log.pop())],
  ["a successor with another folder", promote, "file:///new"],
  ["a rehearsal with another folder", (copy) => Object.assign(copy, { isRehearsal: true }), "file:///new"],
])("%s gets a table of its own, and leaves the original's alone", async (_, prepare, warehouse = "file:///lake") => {
  const { copy, lab, ownFiles, rowsAt } = await original();
  const before = ownFiles();
  await prepare(copy);
  await start(copy, warehouse);
  expect([await rowsAt(copy), await commitOn(copy)]).toEqual(["1,b 2,a", "done"]);
  expect((await copy.load()).metadata.location).toContain(`${warehouse}/shop.orders-`);
  expect(await copy.outcome("DELETE", `${orders}?purgeRequested=true`)).toBe("204");
  expect([...copy.files].join()).toBe(before);
  expect([ownFiles(), await commitOn(lab)]).toEqual([before, "done"]);
});

test("a rehearsal reads a shared warehouse, also after its snapshot has expired, and writes nothing", async () => {
  const { copy, location, rowsAt, table } = await original();
  copy.isRehearsal = true;
  await takeOver(copy);
  await copy.open();
  expect(await rowsAt(copy)).toBe("1,b 2,a");
  await table.commit([3, "a"]);
  await table.expire();
  expect(await rowsAt(copy)).toBe("1,b 2,a 3,a");
  expect(await commitOn(copy)).toContain("rehearsal");
  expect(await copy.outcome("POST", tables, { name: "other", schema, location })).toBe("403 ForbiddenException");
  await copy.service.close();
  expect(copy.steps.filter((step) => /write|remove/.test(step))).toEqual([]);
});

test("delivered files bring back a lost folder, and their topic is deleted", async () => {
  const { copy, rowsAt } = await original();
  const writer = copy.otherTopics.writerOf(deliveryTopic);
  for (const [location, bytes] of copy.files)
    await new Delivery(copy.otherTopics.adminWith()).put(writer, {
      location,
      size: bytes.length,
      read: async () => bytes,
    });
  copy.files.clear();
  await start(copy);
  expect(await rowsAt(copy)).toBe("1,b 2,a");
  await until(() => copy.otherTopics.logs.size === 0);
});

test("a sink's table without files begins again", async () => {
  const { copy } = await original();
  copy.files.clear();
  await start(copy);
  expect((await copy.load()).metadata).toMatchObject({ snapshots: [], properties: { "blumfeld.recovery": "rebuilt" } });
  const tablesOf = async (writer: string) => (await copy.ask("GET", `${tables}?writer=${writer}`)).body.identifiers;
  expect([await tablesOf("sink"), await tablesOf("other")]).toMatchObject([[{ name: "orders" }], []]);
});

test.each([
  [false, "put them back"],
  [true, "a primary would fill it"],
])("a table that nobody would fill again is refused (rehearsal: %s)", async (isRehearsal, text) => {
  const { copy } = await original(async ({ lab }) => isRehearsal || lab.foreign({ rows: [[5, "a"]] }));
  copy.files.clear();
  copy.isRehearsal = isRehearsal;
  await start(copy);
  expect((await copy.load()).error.message).toContain(text);
  expect(await commitOn(copy)).not.toBe("done");
  await copy.service.close();
});

test("a table is not emptied while its files may be in a topic that the catalog may not read", async () => {
  const { copy } = await original();
  copy.files.clear();
  copy.otherTopics.errorCode = "TOPIC_AUTHORIZATION_FAILED";
  await start(copy);
  await until(() => copy.warnings.length === 2);
  expect((await copy.load()).error.message).toContain("allow the catalog's user to read the topic __lake_files");
  await copy.service.close();
});

test("a registered table is recovered like any other", async () => {
  const { copy, lab, location, rowsAt } = await original();
  const file = (await lab.load())["metadata-location"];
  await lab.ask("POST", "/namespaces/shop/register", { name: "orders", "metadata-location": file, overwrite: true });
  copy.log.push(lab.log.at(-1)!);
  await start(copy);
  expect((await copy.load()).metadata.location).not.toBe(location);
  expect(await rowsAt(copy)).toBe("1,b 2,a");
});

test.each(["moved", "copied", "partly moved"])("a table in a warehouse that was %s", async (how) => {
  const { copy, ownFiles, rowsAt } = await original();
  copy.topic = { id: "a", ancestors: [] };
  for (const [file, bytes] of [...copy.files]) {
    if (how === "partly moved" && file.endsWith(".parquet")) continue;
    copy.files.set(file.replace("/lake/", "/new/"), bytes);
    if (how !== "copied") copy.files.delete(file);
  }
  const before = ownFiles();
  await start(copy, "file:///new");
  if (how === "partly moved") expect((await copy.load()).error.message).toContain("move them too");
  else expect([await rowsAt(copy), await commitOn(copy)]).toEqual(["1,b 2,a", "done"]);
  expect(ownFiles()).toBe(before);
});
