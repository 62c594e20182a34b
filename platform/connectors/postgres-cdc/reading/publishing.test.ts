// Which tables the connector publishes, and with which statements.
import { type Config, RetriableError } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { readPublication } from "../catalog/publication.ts";
import type { Refusal } from "../catalog/refusals.ts";
import type { CatalogTable } from "../catalog/shapes.ts";
import { guardBody } from "../guard/withdrawal.ts";
import { column, table, WatchedDatabase, watched } from "../test-support/watched-database.ts";
import { preparePublication, tablesToPublish } from "./publishing.ts";

const filtered = { "publication.autocreate.mode": "filtered" };
const auto = { ...filtered, "blumfeld.resync.mode": "auto" };
const guard = (mode: string) => ({ "blumfeld.publication.guard": mode });
const t = table(10, "t", { file: 110 });

/** A database whose table was captured, and has then left the publication. */
async function left(settings: Config, more: Partial<CatalogTable> = {}, reason?: Refusal["reason"]) {
  const database = await watched([t], settings);
  database.unpublished.add(10);
  if (reason !== undefined) database.reasons.set(10, reason);
  await database.migrate({ ...t, ...more });
  return database;
}

test.each([
  [filtered, undefined, /^SET LOCAL lock_timeout = 500; ALTER PUBLICATION "own" ADD TABLE ONLY "s"."t"$/],
  [auto, "stored", /= 500; ALTER PUBLICATION "own" SET \(publish_generated_columns = stored\).* ADD TABLE.*; DO /],
  [
    auto,
    "identity",
    /= 50; ALTER TABLE "s"."t" REPLICA IDENTITY FULL; COMMENT .* OID 10.'; ALTER PUBLICATION "own" ADD/,
  ],
] as const)("a table is published once, with what it needs: %#", async (settings, reason, statement) => {
  const database = await left(settings, {}, reason);
  await Promise.all([database.watch.publishNew(), database.watch.publishNew()]);
  expect(database.statements).toEqual([expect.stringMatching(statement)]);
  expect([database.reports(), database.checkCount]).toEqual([["t joined"], 3]);
  expect(database.notices.text!.includes("has set REPLICA IDENTITY FULL")).toBe(reason === "identity");
});

test.each<[Config, Partial<CatalogTable>, Refusal["reason"] | undefined]>([
  [auto, { key: [] }, "identity"],
  [auto, { identity: "n" }, "identity"],
  [auto, { kind: "p" }, "identity"],
  [auto, { name: "never_captured" }, "identity"],
  [auto, { columns: [column(1, "id"), column(2, "v", { generated: "v" })] }, "identity"],
  [auto, {}, "virtual"],
  [auto, { kind: "p", hasIdentity: false }, undefined],
  [{ ...auto, ...guard("off") }, {}, "identity"],
  [{ ...filtered, ...guard("poll") }, {}, "identity"],
  [filtered, {}, "stored"],
])("a table that would refuse writes stays out, with a notice: %#", async (settings, more, reason) => {
  const database = await left(settings, more, reason);
  await database.watch.publishNew();
  expect(database.statements).toEqual([]);
  expect(database.notices.text).toContain("does not capture s.");
});

test.each<[Config, Partial<CatalogTable>, object | null]>([
  [{}, {}, {}],
  [auto, {}, null],
  [auto, {}, { puballtables: true }],
  [auto, { isLogged: false }, {}],
  [auto, { kind: "p" }, { pubviaroot: false }],
])("nothing is added where that is not possible: %#", async (settings, more, publication) => {
  const database = await left(settings, more);
  database.publication = publication;
  await database.watch.check();
  await database.watch.publishNew();
  expect(database.statements).toEqual([]);
});

test.each([
  [new Error("lock timeout"), [0, 29_999, 30_000]],
  [new RetriableError("deadlock"), [0, 29_999, 30_000]],
  [new Error("must be owner"), [0, 30_000]],
])("a failure is tried again soon only if it may pass: %s", async (error, expected) => {
  const database = await left(auto);
  const times: number[] = [];
  database.onQuery = () => {
    times.push(database.nowMs);
    throw error;
  };
  for (const nowMs of [0, 29_999, 30_000]) {
    database.nowMs = nowMs;
    await database.watch.publishNew();
  }
  expect(times).toEqual(expected);
});

test.each([
  [filtered, null, "t keyless stored root"],
  [auto, null, "t stored"],
  [auto, {}, "t root"],
  [{ ...auto, ...guard("off") }, {}, "t keyless stored root"],
  [{ ...filtered, ...guard("poll") }, null, "t"],
  [{ ...auto, "replica.identity.autoset.values": "s.keyless:FULL" }, null, "t keyless stored"],
])(
  "a start publishes the tables that stay writable, unless it is Debezium's: %#",
  async (settings, publication, names) => {
    const root = table(13, "root", { kind: "p", hasIdentity: false });
    const database = new WatchedDatabase([t, table(11, "keyless"), table(12, "stored"), root], settings);
    database.publication = publication;
    database.reasons.set(11, "identity").set(12, "stored");
    const tables = await tablesToPublish(database.running, await readPublication(database.running.session, "own"));
    expect(tables.map(({ name }) => name).join(" ")).toBe(names);
  },
);

test("only chosen tables are added, and no partition whose table is published", async () => {
  const others = [table(11, "keyless", { file: 111 }), table(12, "other"), table(13, "root", { kind: "p" })];
  const database = new WatchedDatabase([], { ...filtered, "table.exclude.list": "s.other,s.root" });
  database.publication = {};
  database.unpublished = new Set([10, 11, 12]);
  database.reasons.set(11, "identity");
  await database.migrate(t, ...others, table(14, "part", { parent: 13 }));
  await database.watch.publishNew();
  expect(database.statements).toEqual([expect.stringContaining('"s"."t"')]);
  expect(database.notices.text).toMatch(/does not capture s.keyless: .* s.keyless has no replica identity/);
});

const body = guardBody(180_000, "own");
const creation = /CREATE EVENT TRIGGER/;

test.each([
  [auto, [], [creation, /^CREATE PUBLICATION.*publish_generated_columns.*; DO /]],
  [auto, ["older", "older"], [creation, /^CREATE PUB/]],
  [auto, [body], [creation, /^CREATE PUB/]],
  [auto, [body, body], [/^CREATE PUB/]],
  [{ ...auto, ...guard("poll") }, [body, body], [/^DROP FUNCTION[^\n]*$/, /^CREATE PUB/]],
  [{ ...filtered, "replica.identity.autoset.values": "s.t:FULL" }, [], [/IDENTITY FULL$/, /^CREATE PUB[^;]*$/]],
])("identities and triggers come before the publication: %#", async (settings, triggers, statements) => {
  const database = new WatchedDatabase([t], settings);
  database.triggers = triggers;
  await preparePublication(database.running, null, await database.running.catalog.all());
  expect(database.statements).toEqual(statements.map((each) => expect.stringMatching(each)));
});

test.each([
  ["42501", "fulfilled"],
  ["53100", "rejected"],
])("only a refusal of the triggers is tolerated: %s", async (state, status) => {
  const database = new WatchedDatabase([], auto, 170_000);
  database.onQuery = (sql) => {
    if (creation.test(sql)) throw new Error(`SQLSTATE ${state}`);
  };
  expect(await Promise.allSettled([preparePublication(database.running, null, [])])).toMatchObject([{ status }]);
  expect(database.statements.join()).not.toContain("generated");
});
