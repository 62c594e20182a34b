// The routes that no client library calls: status, PRINT, and rows in Protobuf.
import assert from "node:assert/strict";
import { Admin } from "@blumfeld/client";
import protobuf from "protobufjs";
import { type Checklist, eventually } from "./checklist.ts";
import type { Server } from "./server.ts";

export async function checkRoutes(list: Checklist, server: Server, bootstrapServers: string): Promise<void> {
  await server.run(`
    CREATE STREAM parcels (id INT KEY, weight DOUBLE, tags ARRAY<STRING>, sizes MAP<STRING, BIGINT>, goal STRUCT<city STRING>)
      WITH (KAFKA_TOPIC='parcels', PARTITIONS=1, VALUE_FORMAT='AVRO');
    SET 'auto.offset.reset' = 'earliest';
    CREATE TABLE weights AS SELECT id, SUM(weight) AS weight FROM parcels GROUP BY id;
    INSERT INTO parcels VALUES (1, 2.5, ARRAY['a', 'ž'], MAP('w' := 5000000000), STRUCT(city := 'Riga'));
    INSERT INTO parcels (id, weight) VALUES (2, 1);
    INSERT INTO parcels (id, weight) VALUES (3, 4);`);
  await checkStatus(list, server, bootstrapServers);
  await checkPrint(list, server);
  await checkProtobuf(list, server);
}

async function checkStatus(list: Checklist, server: Server, bootstrapServers: string): Promise<void> {
  await list.check("/, /info and /v1/metadata name the cluster and the service", async () => {
    await using admin = new Admin({ bootstrapServers });
    const { clusterId } = await admin.describeCluster();
    const info = { version: "8.1.0", kafkaClusterId: clusterId, ksqlServiceId: "default_", serverStatus: "RUNNING" };
    for (const path of ["/", "/info"]) assert.deepEqual(await server.get(path), { KsqlServerInfo: info });
    const identity = {
      scope: { path: [], clusters: { "kafka-cluster": clusterId, "ksql-cluster": "default_" } },
      id: "",
    };
    assert.deepEqual(await server.get("/v1/metadata/id"), identity);
    assert.deepEqual(await server.get("/v1/metadata"), { version: info.version, clusterId: identity });
  });
  await list.check("/healthcheck, /chc and /clusterStatus", async () => {
    const well = { isHealthy: true };
    const details = { metastore: well, kafka: well, commandRunner: well };
    assert.deepEqual(await server.get("/healthcheck"), { ...well, details, serverState: "READY" });
    for (const path of ["/chc/live", "/chc/ready"]) assert.deepEqual(await server.get(path), {});
    const { clusterStatus } = await server.get<{ clusterStatus: Record<string, { hostAlive: boolean }> }>(
      "/clusterStatus",
    );
    assert.deepEqual([Object.keys(clusterStatus), clusterStatus[server.host]!.hostAlive], [[server.host], true]);
  });
  await list.check("/status finds each command that it lists", async () => {
    const { commandStatuses } = await server.get<{ commandStatuses: Record<string, string> }>("/status");
    assert.equal(commandStatuses["table/`WEIGHTS`/create"], "SUCCESS");
    for (const id of Object.keys(commandStatuses))
      assert.equal((await server.get<{ status: string }>(`/status/${id}`)).status, "SUCCESS");
    assert.match((await server.get<{ queryId: string }>("/status/table/WEIGHTS/create")).queryId, /^CTAS_WEIGHTS_/);
  });
  await list.check("/is_valid_property", async () => {
    assert.equal(await server.get("/is_valid_property/auto.offset.reset"), true);
    await assert.rejects(server.get("/is_valid_property/listeners"), /status 400/);
  });
}

async function checkPrint(list: Checklist, server: Server): Promise<void> {
  const keysIn = (text: string) =>
    [...text.matchAll(/^rowtime: .*, key: (\d+), value/gm)].map(([, key]) => Number(key));
  for (const [path, member] of [
    ["/query", "ksql"],
    ["/query-stream", "sql"],
  ] as const)
    await list.check(`PRINT on ${path} finds the formats, and samples`, async () => {
      const text = await (
        await server.post(path, { [member]: "PRINT parcels FROM BEGINNING INTERVAL 2 LIMIT 2;" })
      ).text();
      assert.match(text, /^Key format: .*KAFKA_INT.*\nValue format: AVRO/);
      assert.match(text, /^rowtime: [\d/]{10} [\d:.]{12} Z, key: 1, value: \{.*"Riga".*\}, partition: 0$/m);
      assert.deepEqual(keysIn(text), [1, 3]);
    });
  await list.check("PRINT without FROM BEGINNING shows only new records", async () => {
    const response = await server.post("/query", { ksql: "PRINT parcels LIMIT 1;" });
    await server.run("INSERT INTO parcels (id, weight) VALUES (4, 1);");
    assert.deepEqual(keysIn(await response.text()), [4]);
  });
}

async function checkProtobuf(list: Checklist, server: Server): Promise<void> {
  type Element = { header?: { protoSchema: string }; row?: { protobufBytes: string } };
  const decoded = async (path: string, sql: string) => {
    const accept = "application/vnd.ksql.v1+protobuf";
    const body = { [path === "/query" ? "ksql" : "sql"]: `SET 'auto.offset.reset' = 'earliest'; ${sql}` };
    const response = await server.post(path, body, { accept });
    assert.deepEqual([response.status, response.headers.get("content-type")], [200, accept]);
    const [first, ...rest] = (await response.json()) as Element[];
    const type = protobuf.parse(first!.header!.protoSchema, { keepCase: true }).root.lookupType("ConnectDefault1");
    const objectOf = (base64: string) => type.toObject(type.decode(Buffer.from(base64, "base64")), { longs: Number });
    return rest.flatMap(({ row }) => (row === undefined ? [] : objectOf(row.protobufBytes)));
  };
  const parcel = { ID: 1, WEIGHT: 2.5, TAGS: ["a", "ž"], SIZES: [{ key: "w", value: 5e9 }], GOAL: { CITY: "Riga" } };
  for (const path of ["/query", "/query-stream"])
    await list.check(`protobufjs reads the rows of ${path} with the header's schema`, async (signal) => {
      for (const emit of ["", "EMIT CHANGES"])
        assert.deepEqual(await decoded(path, `SELECT * FROM parcels ${emit} LIMIT 2;`), [parcel, { ID: 2, WEIGHT: 1 }]);
      await eventually(signal, async () =>
        assert.deepEqual(await decoded(path, "SELECT * FROM weights WHERE id = 3;"), [{ ID: 3, WEIGHT: 4 }]),
      );
    });
}
