// Tests the task of change data capture: wherever it is interrupted, its records rebuild the collection.

import type { Config, Position, SourceRecord } from "@blumfeld/connect";
import { waitReasonOf } from "@blumfeld/connect/client";
import { startSource } from "@blumfeld/testing/support/connect/connector-lab.ts";
import type { Document } from "mongodb";
import { expect, test } from "vitest";
import { mongodbCdc } from "../index.ts";
import { MongodbDouble } from "../test-support/mongodb-double.ts";

interface Envelope {
  readonly op: string;
  readonly after: string | null;
  readonly source: { readonly snapshot: string };
}

const orders = "shop.orders";
const idOf = ({ key }: SourceRecord): string => JSON.parse((key as { id: string }).id);
const envelopeOf = ({ value }: SourceRecord) => value as Envelope | null;

/** Such as `r a` for the document `a` in a snapshot, `tombstone a`, or `offset` if Kafka gets no record. */
const summaryOf = (record: SourceRecord): string =>
  record.isOffsetOnly === true ? "offset" : `${envelopeOf(record)?.op ?? "tombstone"} ${idOf(record)}`;

async function serverWith(...ids: string[]): Promise<MongodbDouble> {
  const server = await MongodbDouble.start();
  for (const id of ids) server.write(orders, id, { state: "new" });
  return server;
}

async function startTask(server: MongodbDouble, offset: Position | null, more: Config = {}) {
  const config = { "mongodb.connection.string": server.uri, "topic.prefix": "mongo", "max.batch.size": "2", ...more };
  const stored = offset === null ? [] : [{ partition: { server_id: "mongo" }, offset }];
  const source = await startSource(mongodbCdc, config, stored);
  const records: SourceRecord[] = [];
  /** Polls until a record has this summary. */
  const readUntil = async (summary: string): Promise<void> => {
    while (!records.map(summaryOf).includes(summary)) records.push(...(await source.task.poll()));
  };
  return { ...source, records, readUntil };
}

/** Runs a task until it follows the change stream, and then until it has read one more change: the insert of `last`. */
async function runTask(server: MongodbDouble, offset: Position | null, more: Config = {}): Promise<SourceRecord[]> {
  await using run = await startTask(server, offset, more);
  const { faultOf } = server;
  const last = `last-${server.commands.length}`;
  let isInserted = false;
  server.faultOf = (command) => {
    if (command.maxTimeMS !== undefined && !isInserted) {
      isInserted = true;
      server.write(orders, last, {});
    }
    return faultOf(command);
  };
  await run.readUntil(`c ${last}`);
  server.faultOf = faultOf;
  return run.records;
}

const summariesOf = (records: readonly SourceRecord[]): string[] =>
  records.map(summaryOf).filter((summary) => !summary.includes("last-"));

/** What a compacted topic keeps of these records. */
function compacted(records: readonly SourceRecord[]): Map<string, Document | null> {
  const documents = new Map<string, Document | null>();
  for (const record of records.filter(({ isOffsetOnly }) => isOffsetOnly !== true)) {
    const envelope = envelopeOf(record);
    if (envelope === null) documents.delete(idOf(record));
    else documents.set(idOf(record), JSON.parse(envelope.after ?? "null"));
  }
  return documents;
}

const heldBy = (server: MongodbDouble) => new Map(server.documents(orders).map((document) => [document._id, document]));

test("a restart after any record loses nothing, and repeats only an unfinished snapshot", async () => {
  await using server = await serverWith("a", "b", "c", "d");
  await using first = await startTask(server, null);
  await first.readUntil("r d");
  server.write(orders, "a", null);
  server.write(orders, "b", { state: "paid" });
  server.write(orders, "e", {});
  await first.readUntil("c e");
  const snapshot = ["offset", "r a", "r b", "r c", "r d", "offset"];
  expect(summariesOf(first.records)).toEqual([...snapshot, "d a", "tombstone a", "u b", "c e"]);
  const marks = first.records.slice(1, 5).map((record) => envelopeOf(record)?.source.snapshot);
  expect(marks).toEqual(["true", "true", "true", "last"]);
  // The worker stores these two offsets at once.
  expect([first.records[0]?.isMilestone, first.records[5]?.isMilestone]).toEqual([true, true]);
  for (const [index, { sourceOffset }] of first.records.entries()) {
    const later = await runTask(server, sourceOffset);
    expect(compacted([...first.records.slice(0, index + 1), ...later])).toEqual(heldBy(server));
    expect(summariesOf(later).includes("r c")).toBe(index < snapshot.indexOf("r d"));
    if (index >= snapshot.length + 1) expect(summariesOf(later)).not.toContain("d a");
  }
});

test("Debezium's offset of an unfinished snapshot has no token, and starts a snapshot", async () => {
  await using server = await serverWith("a");
  expect(summariesOf(await runTask(server, { sec: 1, ord: 1, initsync: true }))).toContain("r a");
});

test("a connection that is lost in the snapshot starts it again, and a delete meanwhile is not missed", async () => {
  await using server = await serverWith("a", "b", "c", "d");
  server.faultOf = (command) => {
    const isSecondBatch = server.commands.filter(({ getMore }) => getMore !== undefined).length === 2;
    if (command.getMore === undefined || !isSecondBatch) return null;
    server.write(orders, "a", null);
    return "request lost";
  };
  const records = await runTask(server, null);
  expect(summariesOf(records).slice(0, 4)).toEqual(["offset", "r a", "offset", "r b"]);
  expect(compacted(records)).toEqual(heldBy(server));
});

test("changes whose response is lost are read again, without a second snapshot", async () => {
  await using server = await serverWith("a");
  await using run = await startTask(server, null);
  await run.readUntil("r a");
  server.write(orders, "b", {});
  server.faultOf = ({ maxTimeMS }) => {
    if (maxTimeMS === undefined || !run.records.map(summaryOf).includes("c b")) return null;
    server.faultOf = () => null;
    return "response lost";
  };
  await run.readUntil("c b");
  for (const id of ["c", "d", "e"]) server.write(orders, id, {});
  await run.readUntil("c e");
  const summaries = summariesOf(run.records).filter((summary) => summary !== "offset");
  expect(summaries).toEqual(["r a", "c b", "c c", "c d", "c e"]);
  expect(server.commands.filter(({ pipeline }) => pipeline?.[0]?.$changeStream.startAfter)).toHaveLength(2);
});

test("the snapshot reads what a majority has, from a time that is not before its token", async () => {
  await using server = await serverWith("a", "b");
  await runTask(server, null);
  const { readConcern } = server.commands.find(({ aggregate }) => aggregate === "orders") ?? {};
  expect([readConcern.level, readConcern.afterClusterTime.t]).toEqual(["majority", 2]);
});

test.each([
  ["initial", true, false],
  ["always", true, true],
  ["no_data", false, false],
  ["never", false, false],
])("snapshot.mode=%s reads documents at the first start: %s, and at the second: %s", async (mode, ...expected) => {
  await using server = await serverWith("a");
  const first = await runTask(server, null, { "snapshot.mode": mode });
  const second = await runTask(server, first.at(-1)!.sourceOffset, { "snapshot.mode": mode });
  expect([first, second].map((records) => summariesOf(records).includes("r a"))).toEqual(expected);
});

test.each([
  [{}, ["r a", "r p", "r s", "u a", "d p", "tombstone p", "u s"]],
  [{ "database.include.list": "shop" }, ["r a", "r p", "u a", "d p", "tombstone p"]],
  [{ "database.exclude.list": "staff", "tombstones.on.delete": "false" }, ["r a", "r p", "u a", "d p"]],
  [{ "collection.include.list": "shop.orders" }, ["r a", "u a"]],
  [{ "collection.exclude.list": "shop.prices" }, ["r a", "r s", "u a", "u s"]],
  [{ "snapshot.include.collection.list": "shop.prices", "skipped.operations": "d" }, ["r p", "u a", "u s"]],
])("%j gives the records %j", async (config, expected) => {
  await using server = await serverWith("a");
  const others = { p: "shop.prices", s: "staff.salaries", v: "shop.system.views", u: "admin.users" };
  for (const [id, namespace] of Object.entries(others)) server.write(namespace, id, {});
  server.faultOf = ({ maxTimeMS }) => {
    if (maxTimeMS === undefined || server.commands.filter((command) => command.maxTimeMS).length > 1) return null;
    server.write(orders, "a", { state: "paid" });
    server.write(others.p, "p", null);
    server.addEvent(others.p, { operationType: "drop" });
    server.write(others.s, "s", {});
    server.write(orders, "end", {});
    return null;
  };
  await using run = await startTask(server, null, config);
  await run.readUntil("c end");
  expect(summariesOf(run.records).filter((summary) => summary !== "offset")).toEqual([...expected, "c end"]);
});

test.each([
  [{ ok: 0, code: 286, errmsg: "resume point may no longer be in the oplog" }, "changes are missing"],
  [{ ok: 0, code: 13, errmsg: "not authorized" }, "not authorized"],
])("%j fails the task", async (reply, complaint) => {
  await using server = await serverWith("a");
  server.failOnce(({ maxTimeMS }) => maxTimeMS !== undefined, reply);
  await expect(runTask(server, null)).rejects.toThrow(complaint);
});

test("a server without a replica set fails the task", async () => {
  await using server = await serverWith();
  server.hello = { setName: undefined };
  await expect(runTask(server, null)).rejects.toThrow("without a replica set");
});

test.each(["200", "600000"])("a task says that it waits for MongoDB, if a search may take %s ms", async (searchMs) => {
  await using server = await serverWith("a");
  server.isDown = true;
  await using run = await startTask(server, null, { "mongodb.server.selection.timeout.ms": searchMs });
  while (run.task.report?.().notice === null) await run.task.poll();
  expect(run.task.report?.().notice).toContain("MongoDB is unavailable");
  expect(waitReasonOf([{ trace: run.task.report!().notice }])).not.toBeNull();
  server.isDown = false;
  await run.readUntil("r a");
  expect(run.task.report?.().notice).toBeNull();
});
