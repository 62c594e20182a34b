// The MongoDB connectors on a real replica set: beside the Java originals, and through kills and an election.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer } from "@blumfeld/client";
import { startBroker } from "blumfeld";
import { Binary, BSON, BSONRegExp, Decimal128, Double, ObjectId, Timestamp } from "mongodb";
import { afterAll, expect, test, vi } from "vitest";
import { fetchMongoPlugins, startReplicaSet } from "./mongodb.ts";
import { propertiesText, startWorker, type WorkerKind } from "./workers.ts";

const set = await startReplicaSet(3);
const folder = mkdtempSync(join(tmpdir(), "mongodb-workers-"));
afterAll(async () => {
  await set[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

type Config = Record<string, string>;
const patience = { timeout: 70_000, interval: 300 };
const json = "org.apache.kafka.connect.json.JsonConverter";
const own = "com.mongodb.kafka.connect";
const collection = (db: string, name: string) =>
  set.client.db(db).collection<{ _id: number; [name: string]: unknown }>(name);
const contents = async (db: string, name: string) =>
  (await collection(db, name).find({}, { promoteValues: false }).sort("_id").toArray()).map((each) =>
    BSON.EJSON.serialize(each, { relaxed: false }),
  );

const debezium = (db: string): Config => ({
  "connector.class": "io.debezium.connector.mongodb.MongoDbConnector",
  "mongodb.connection.string": set.uri,
  "database.include.list": db,
});
const source = (database: string): Config => ({
  "connector.class": `${own}.MongoSourceConnector`,
  "connection.uri": set.uri,
  database,
  collection: "items",
  "startup.mode": "copy_existing",
  "poll.await.time.ms": "200",
});
const sink = (database: string, topics: string, handler = ""): Config => ({
  "connector.class": `${own}.MongoSinkConnector`,
  "connection.uri": set.uri,
  database,
  topics,
  "change.data.capture.handler": handler && `${own}.sink.cdc.${handler}.ChangeStreamHandler`,
  "consumer.override.session.timeout.ms": "6000",
  // The topic may be created after the sink has started.
  "consumer.override.metadata.max.age.ms": "500",
});

/** Starts a standalone worker. Each source has its name as the topic prefix. */
async function work(kind: WorkerKind, group: string, bootstrap: string, connectors: Record<string, Config>) {
  const connectorFiles = Object.entries(connectors).map(([name, config]) => {
    const file = join(folder, `${group}-${name}.properties`);
    writeFileSync(file, propertiesText({ name, ...(config.topics ? {} : { "topic.prefix": name }), ...config }));
    return file;
  });
  const properties = {
    "key.converter": json,
    "value.converter": json,
    "offset.flush.interval.ms": 200,
    "offset.storage.file.filename": join(folder, `${group}.offsets`),
    ...(kind === "java" ? { "plugin.path": await fetchMongoPlugins() } : {}),
  };
  return startWorker({ kind, folder, bootstrap, group, connectorFiles, properties, heap: ["-XX:TieredStopAtLevel=1"] });
}

async function recordsOf(bootstrapServers: string, topic: string) {
  await using admin = new Admin({ bootstrapServers });
  if (!(await admin.listTopics()).some(({ name }) => name === topic)) return [];
  const end = Number((await admin.listOffsets([{ topic, partition: 0, spec: "latest" }]))[0]!.offset);
  if (end === 0) return [];
  await using consumer = new Consumer({ bootstrapServers });
  await consumer.assignTopics([topic], "beginning");
  const records = [];
  for await (const message of consumer) {
    const value = JSON.parse(`${message.value}`);
    // The time at which the worker made the record.
    if (value?.payload?.op) value.payload.ts_ms = 0;
    if (value?.payload?.op === "r") Object.assign(value.payload.source, { ts_ms: 0, ts_us: 0, ts_ns: 0 });
    if (records.push({ key: JSON.parse(`${message.key}`), value }) === end) break;
  }
  return records;
}

const everyType = {
  text: 'é "€"\n',
  int: 1,
  long: 2n ** 60n,
  whole: new Double(3),
  large: 1.5e30,
  yes: true,
  none: null,
  oid: new ObjectId(),
  at: new Date(1_700_000_000_120),
  money: Decimal128.fromString("1.50"),
  bytes: new Binary(Buffer.of(0, 255), 0x8a),
  stamp: new Timestamp({ t: 5, i: 1 }),
  pattern: new BSONRegExp("^a", "i"),
  list: [1, 2],
  nested: { a: { b: 1 } },
  rows: [{ a: 1 }, { a: 2 }],
};

test("records and written documents equal those of the Java connectors", async () => {
  const items = collection("shop", "items");
  await items.insertMany([{ _id: 1, ...everyType }, { _id: 2, a: 1, b: 1 }, { _id: 3 }]);
  const flat = {
    ...debezium("shop"),
    transforms: "t",
    "transforms.t.type": "io.debezium.connector.mongodb.transforms.ExtractNewDocumentState",
  };
  const formatted = (name: string) => ({
    ...source("shop"),
    "output.json.formatter": `${own}.source.json.formatter.${name}Json`,
  });
  const sources = {
    cdc: debezium("shop"),
    flat,
    rewritten: {
      ...flat,
      "transforms.t.flatten.struct": "true",
      "transforms.t.array.encoding": "document",
      "transforms.t.add.fields": "op",
      "transforms.t.delete.tombstone.handling.mode": "rewrite",
    },
    events: source("shop"),
    excluded: { ...debezium("shop"), "field.exclude.list": "shop.items.at,*.it*.rows.a,shop.items.nested.a.b" },
    structs: { ...source("shop"), "output.format.key": "schema", "output.format.value": "schema" },
    inferred: {
      ...source("shop"),
      "output.format.value": "schema",
      "output.schema.infer.value": "true",
      "publish.full.document.only": "true",
    },
    mapped: { ...source("shop"), "topic.prefix": "", "topic.namespace.map": '{"shop": "mapped.shop", "*": "other"}' },
    extended: formatted("Extended"),
    simple: {
      ...formatted("Simplified"),
      "publish.full.document.only": "true",
      "publish.full.document.only.tombstone.on.delete": "true",
    },
  };
  const chain = (names: string) =>
    names
      .split(" ")
      .map((name) => `${own}.sink.processor.${name}`)
      .join();
  const processed = {
    allowed: {
      "post.processor.chain": chain("AllowListValueProjector"),
      "value.projection.type": "AllowList",
      "value.projection.list": "_id,text,rows.a,nested.*",
    },
    renamed: {
      "post.processor.chain": chain(
        "BlockListValueProjector field.renaming.RenameByMapping field.renaming.RenameByRegExp",
      ),
      "value.projection.type": "BlockList",
      "value.projection.list": "text,rows.a",
      "field.renamer.mapping": '[{"oldName": "value.nested.a", "newName": "z"}]',
      "field.renamer.regexp": '[{"regexp": "value.m.*", "pattern": "(o)", "replace": "$1$1"}]',
    },
    partial: {
      "document.id.strategy": chain("id.strategy.PartialValueStrategy"),
      "document.id.strategy.overwrite.existing": "true",
      "document.id.strategy.partial.value.projection.type": "AllowList",
      "document.id.strategy.partial.value.projection.list": "_id,yes",
    },
  };
  const all = (db: string) => ({
    ...sources,
    ...Object.fromEntries(
      Object.entries(processed).map(([name, config]) => [
        name,
        { ...sink(db, "inferred.shop.items"), collection: name, ...config },
      ]),
    ),
    a: sink(db, "events.shop.items", "mongodb"),
    // The original fails at a tombstone unless it deletes or tolerates it. Ours skips it.
    b: { ...sink(db, "flat.shop.items"), "errors.tolerance": "all" },
  });
  await using ours = await startBroker({ storage: "memory", port: 0 });
  await using theirs = await startBroker({ storage: "memory", port: 0 });
  await using _java = await work("java", "java", theirs.bootstrap, all("theirs"));
  await using _ours = await work("blumfeld", "ours", ours.bootstrap, all("ours"));
  const topics = Object.keys(sources).map((name) => `${name}.shop.items`);
  const arrived = async (word: string) => {
    for (const topic of topics)
      for (const { bootstrap } of [ours, theirs])
        await expect
          .poll(async () => JSON.stringify(await recordsOf(bootstrap, topic)), { ...patience, message: topic })
          .toContain(word);
  };
  await arrived("money");
  await items.insertOne({ _id: 4, ...everyType });
  await items.updateOne({ _id: 2 }, { $set: { a: 2n, at: everyType.at }, $unset: { b: "" } });
  await items.replaceOne({ _id: 4 }, { other: 1 });
  await items.deleteOne({ _id: 3 });
  await items.insertOne({ _id: 5, finished: true });
  await arrived("finished");
  for (const topic of topics)
    expect.soft(await recordsOf(ours.bootstrap, topic), topic).toEqual(await recordsOf(theirs.bootstrap, topic));
  for (const name of ["events.shop.items", "flat.shop.items", ...Object.keys(processed)]) {
    for (const db of ["ours", "theirs"])
      await expect
        .poll(() => collection(db, name).countDocuments({ $or: [{ _id: 5 }, { finished: true }] }), {
          ...patience,
          message: `${db}.${name}`,
        })
        .toBe(1);
    expect.soft(await contents("ours", name), name).toEqual(await contents("theirs", name));
  }
}, 300_000);

test("collections rebuilt from the topics equal the database after kills and an election", async () => {
  const items = collection("busy", "items");
  await items.insertMany(Array.from({ length: 2000 }, (_, _id) => ({ _id, ...(_id < 10 ? everyType : {}) })));
  await using broker = await startBroker({ storage: "memory", port: 0 });
  const connectors = {
    cdc: { ...debezium("busy"), "max.batch.size": "50" },
    events: source("busy"),
    a: sink("rebuilt", "cdc.busy.items", "debezium.mongodb"),
    b: sink("rebuilt", "events.busy.items", "mongodb"),
  };
  let step = 0;
  const change = async () => {
    const once = async () => {
      await items.replaceOne({ _id: 10_000 + step }, {}, { upsert: true });
      await items.updateOne({ _id: step }, { $set: { step } });
      await items.deleteOne({ _id: 500 + step });
    };
    // The driver retries a write only once, which may not outlast an election.
    for (const end = step + 15; step < end; step++) await vi.waitFor(once, patience);
  };
  const rebuilt = async () => {
    for (const name of ["cdc.busy.items", "events.busy.items"])
      await expect.poll(() => contents("rebuilt", name), patience).toEqual(await contents("busy", "items"));
  };
  for (let round = 0; round < 4; round++) {
    // Each worker ends with SIGKILL.
    await using worker = await work("blumfeld", "killed", broker.bootstrap, connectors);
    for (const name of ["cdc", "events"])
      await expect.poll(() => worker.ask("GET", `/connectors/${name}/offsets`), patience).toHaveProperty("offsets.0");
    await change();
    if (round < 3) continue;
    await rebuilt();
    await Promise.all([change(), set.killPrimary()]);
    await change();
    await rebuilt();
  }
}, 300_000);
