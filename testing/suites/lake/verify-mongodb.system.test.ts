// `blum verify` on a real MongoDB, with copies in the lake and in a table of SQLite.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCatalog } from "@blumfeld/catalog";
import { startConnect } from "@blumfeld/connect";
import { ConnectClient } from "@blumfeld/connect/client";
import { connectors } from "@blumfeld/connectors";
import { startBroker } from "blumfeld";
import { Decimal128, ObjectId } from "mongodb";
import { expect, onTestFinished, test } from "vitest";
import { startReplicaSet } from "../../commands/compat/connect/mongodb.ts";
import { runBlumWith } from "../../support/run-blum.ts";

const [first, second, third] = ["1", "2", "3"].map((digit) => new ObjectId(digit.repeat(24))) as [
  ObjectId,
  ObjectId,
  ObjectId,
];
const order = {
  big: 9007199254740993n,
  weight: 0.1,
  price: new Decimal128("1.50"),
  paid: true,
  at: new Date(1500),
  bytes: Buffer.of(0, 255),
  address: { city: "Köln", since: new Date(7), floor: 2 },
  lines: [{ count: 1 }, { count: 2, note: "x" }],
};

test("copies are equal to their collection until the source skips changes", { timeout: 120_000 }, async () => {
  const warehouse = mkdtempSync(join(tmpdir(), "blumfeld-verify-"));
  onTestFinished(() => {
    process.exitCode = undefined;
    rmSync(warehouse, { recursive: true });
  });
  await using database = await startReplicaSet(1, ["--setParameter=periodicNoopIntervalSecs=1"]);
  const ofBroker = { "group.initial.rebalance.delay.ms": 0 };
  await using broker = await startBroker({ storage: "memory", port: 0, properties: ofBroker });
  const common = { bootstrapServers: broker.bootstrap, port: 0 };
  await using catalog = await startCatalog({ ...common, properties: { warehouse } });
  const properties = { "blumfeld.catalog.url": catalog.url, "offset.flush.interval.ms": 200 };
  await using worker = await startConnect({ ...common, plugins: connectors, properties });
  const orders = database.client.db("test").collection("orders");
  await orders.insertMany([{ _id: first, ...order, coupon: "spring" }, { _id: second, weight: 2.5 }, { _id: third }]);
  const environment = { BLUM_BOOTSTRAP: broker.bootstrap, BLUM_CONNECT: worker.url, BLUM_CATALOG: catalog.url };
  const blum = (...args: string[]) => runBlumWith({ environment }, ...args);
  const ofSource = ["heartbeat.interval.ms=200", "skipped.operations=u,d"].flatMap((one) => ["--set-source", one]);
  const url = database.uri.replace("/?", "/test?");
  expect(
    await blum("lake", "add", "--database", url, "--name", "shop", "--interval", "0.3", ...ofSource),
  ).toMatchObject({ code: 0 });
  await new ConnectClient({ url: worker.url }).call("PUT", "/connectors/replica/config", {
    "connector.class": "JdbcSink",
    topics: "shop.test.orders",
    "connection.url": `jdbc:sqlite:${join(warehouse, "copies.db")}`,
    "table.name.format": "orders",
    "insert.mode": "upsert",
    "pk.mode": "record_key",
    "auto.create": "true",
    "auto.evolve": "true",
    "key.converter": "JsonConverter",
    "value.converter": "JsonConverter",
    transforms: "row",
    "transforms.row.type": "ExtractNewDocumentState",
  });
  const verify = async (copy: string) => Object.values(await blum("verify", copy, "--wait", "30")).join("");
  const copies = ["shop.orders", "replica"];
  for (const copy of copies)
    await expect
      .poll(() => verify(copy), { timeout: 40_000, interval: 300 })
      .toContain("orders is equal to test.orders: 3 rows, 10 columns");

  await orders.updateOne({ _id: first }, { $unset: { coupon: "" }, $set: { "address.floor": "2" } });
  await orders.deleteOne({ _id: third });
  for (const text of await Promise.all(copies.map(verify))) {
    expect(text).toContain("differs from test.orders in 2 rows");
    expect(text).toMatch(/_id=1{24} +changed +address +.*"floor":"2".*"floor":2,/);
    expect(text).toMatch(/_id=1{24} +changed +coupon +NULL +"spring"\n/);
    expect(text).toMatch(/_id=3{24} +only in the copy\n/);
  }
});
