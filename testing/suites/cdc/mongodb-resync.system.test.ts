// Tests with a real MongoDB that a copy is equal to its collection or has a notice, and that a resync repairs it.
import type { Config } from "@blumfeld/connect";
import { checkMongodb } from "@blumfeld/connectors/mongodb/cdc/check.ts";
import { mongodbCdc } from "@blumfeld/connectors/mongodb/index.ts";
import { afterAll, describe, expect, test, vi } from "vitest";
import { eventually, FollowedCopy } from "../../commands/compat/cdc/followed-copy.ts";
import { auto } from "../../commands/compat/cdc/resync-cases.ts";
import { startReplicaSet } from "../../commands/compat/connect/mongodb.ts";

vi.setConfig({ testTimeout: 300_000 });

interface Item {
  readonly _id: number;
  readonly n?: number;
  readonly body?: string;
}

const server = await startReplicaSet(1);
afterAll(() => server[Symbol.asyncDispose]());
let count = 0;

/** A new database with the collections `t` and `u`, and a connector for those that match the pattern. */
async function open(pattern: string, settings: Config = {}) {
  const db = server.client.db(`s${++count}`);
  const t = db.collection<Item>("t");
  const u = db.collection<Item>("u");
  await t.insertMany([1, 2].map((_id) => ({ _id, n: 1 })));
  await u.insertMany([2, 3].map((_id) => ({ _id, n: 2 })));
  const copy = new FollowedCopy(mongodbCdc, {
    "mongodb.connection.string": server.uri,
    "topic.prefix": "m",
    "collection.include.list": `${db.databaseName}.${pattern}`,
    ...settings,
  });
  const equal = (name = "t") => copy.expectEqual(name, () => db.collection(name).find().toArray());
  await copy.start();
  await equal();
  return { db, t, u, copy, equal, [Symbol.asyncDispose]: () => copy.stop() };
}
type Shop = Awaited<ReturnType<typeof open>>;

const migrations: [string, (shop: Shop) => Promise<unknown>, string][] = [
  ["$out", ({ u }) => u.aggregate([{ $out: "t" }]).toArray(), "was replaced"],
  ["a drop", ({ t }) => t.drop().then(() => t.insertOne({ _id: 7 })), "was dropped"],
  ["a drop of the database", ({ db }) => db.dropDatabase(), "was dropped"],
  ["a rename", ({ t }) => t.rename("old"), "was renamed to"],
];

describe.concurrent.each(migrations)("%s", (_, migrate, notice) => {
  test("while the connector is stopped is a notice until the resync", async () => {
    await using shop = await open("t");
    await shop.copy.stop();
    await migrate(shop);
    await shop.copy.start();
    await eventually(() => expect(shop.copy.notices("t")).toContain(notice));
    await shop.copy.resync("t");
    await shop.equal();
  });

  test.each(["deployment", "collection"])("is followed in the automatic mode, with capture.scope=%s", async (scope) => {
    const target = scope === "collection" ? `s${count + 1}.t` : "";
    await using shop = await open("t", { ...auto, "capture.scope": scope, "capture.target": target });
    await migrate(shop);
    await shop.t.insertOne({ _id: 8 });
    await shop.equal();
  });
});

test("collections that join the capture get their documents, and no truncate record", async () => {
  await using shop = await open("t");
  const { copy, db, equal } = shop;
  await copy.start({ "collection.include.list": `${db.databaseName}\\..*` });
  await equal("u");
  await shop.u.aggregate([{ $out: "v" }]).toArray();
  await db.collection<Item>("w").insertOne({ _id: 1 });
  for (const name of ["v", "w"]) await equal(name);
  expect(["t", "u", "v", "w"].map((name) => copy.operations(name))).toEqual(["rr", "rr", "rr", "c"]);
  expect(copy.board.list()).toEqual([]);
});

test("a reading goes on beside changes and survives a kill", async () => {
  await using shop = await open("[tu]", { "max.batch.size": "20", "max.queue.size": "40" });
  const { copy, t, u } = shop;
  await t.insertMany(Array.from({ length: 2000 }, (_, id) => ({ _id: 10 + id, n: 0 })));
  // Each comparison of all documents takes the connector's thread for longer than a batch does, so counting comes first.
  await eventually(() => expect(copy.of("t").length).toBeGreaterThanOrEqual(2002));
  await shop.equal();
  const ended = await copy.request("t");
  let id = 10;
  await new Promise<void>((resolve) => {
    copy.onPolled = async () => {
      if (copy.operations("u").includes("c")) return resolve();
      if (!/tr/.test(copy.operations("t"))) return;
      await Promise.all([
        u.insertOne({ _id: ++id }),
        t.deleteOne({ _id: id }),
        t.updateOne({ _id: 1 }, { $inc: { n: 1 } }),
      ]);
    };
  });
  expect(copy.notices("t")).toContain("is being read again");
  await copy.kill();
  await copy.start();
  expect(await ended()).toMatchObject({ state: "done" });
  for (const name of ["t", "u"]) await shop.equal(name);
  expect(copy.operations("t").replaceAll(/[^t]/g, "")).toBe("tt");
});

test("events of more than 16 MB stop nothing, in a captured collection or elsewhere", async () => {
  await using shop = await open("t");
  for (const collection of [shop.u, shop.t])
    await collection.updateOne({ _id: 2 }, { $set: { body: "x".repeat(9e6) } });
  await shop.t.insertOne({ _id: 5 });
  await eventually(() => expect([shop.copy.operations("t"), shop.copy.failure]).toEqual(["rruc", null]));
  const { after, updateDescription } = shop.copy.of("t")[2]!.value as Record<
    string,
    { readonly updatedFields: string }
  >;
  expect([String(after).length, updateDescription!.updatedFields.length].map((length) => length > 9e6)).toEqual([
    true,
    true,
  ]);
});

test("the status names a time series collection", async () => {
  await using shop = await open("(t|ticks)");
  await shop.db.createCollection("ticks", { timeseries: { timeField: "at" } });
  await shop.copy.start();
  await eventually(() => expect(shop.copy.status).toContain(`${shop.db.databaseName}.ticks`));
});

test("the check lists the collections that a connector would read", async () => {
  await using shop = await open("t");
  const namespace = shop.db.databaseName;
  await shop.db.createCollection("tv", { viewOn: "t", pipeline: [] });
  const url = Object.assign(new URL(server.uri), { pathname: `/${namespace}` });
  const findings = await checkMongodb(url, { publishes: true, tables: `${namespace}.t.*` });
  expect(findings.flatMap(({ chosen = [] }) => chosen)).toEqual([{ namespace, name: "t" }]);
});
