// The npm package ksqldb-client, which speaks HTTP/2 only: main.mjs GIVEN, where GIVEN is JSON (see clients.ts).
import assert from "node:assert/strict";
import { once } from "node:events";
import http2 from "node:http2";
import { mock } from "node:test";
import KsqldbClient from "ksqldb-client";
import { check, done, eventually } from "./checks.mjs";

const { login, types, url } = JSON.parse(process.argv[2]);
const waitMsMax = 60_000;
const earliest = { properties: { "auto.offset.reset": "earliest" } };

async function connected(address, options = {}) {
  const opened = new KsqldbClient({ host: "http://127.0.0.1", port: Number(new URL(address).port), ...options });
  await opened.connect();
  return opened;
}

async function dataOf(call) {
  const { data, error, status } = await call;
  assert.deepEqual([status, error], [200, undefined]);
  return data;
}

const client = await connected(url);
const execute = async (...args) => (await dataOf(client.executeStatement(...args))).rows[0];
const pull = async (...args) => (await dataOf(client.query(...args))).rows;
const named = (list, name) => list.find((each) => each.name === name);

await check("executeStatement, with variables and settings", async () => {
  const sessionVariables = { topic: "js-things" };
  const options = `KAFKA_TOPIC='\${topic}', PARTITIONS=1, VALUE_FORMAT='JSON'`;
  const made = await execute(`CREATE STREAM js_things (${types.columns}) WITH (${options});`, { sessionVariables });
  assert.deepEqual([made.commandId, made.commandStatus.status], ["stream/`JS_THINGS`/create", "SUCCESS"]);
  const counts = await execute("CREATE TABLE js_counts AS SELECT id, COUNT(*) AS n FROM js_things GROUP BY id;", {
    streamsProperties: earliest.properties,
    commandSequenceNumber: made.commandSequenceNumber,
  });
  assert.match(counts.commandStatus.queryId, /^CTAS_JS_COUNTS_\d+$/);
});

await check("lists", async () => {
  const formats = { keyFormat: "KAFKA", valueFormat: "JSON", isWindowed: false };
  const stream = { type: "STREAM", name: "JS_THINGS", topic: "js-things", ...formats };
  assert.deepEqual(named(await client.listStreams(), "JS_THINGS"), stream);
  const table = { type: "TABLE", name: "JS_COUNTS", topic: "JS_COUNTS", ...formats };
  assert.deepEqual(named(await client.listTables(), "JS_COUNTS"), table);
  assert.deepEqual(named(await client.listTopics(), "js-things"), { name: "js-things", replicaInfo: [1] });
  const query = (await client.listQueries()).find(({ sinks }) => sinks.includes("JS_COUNTS"));
  assert.deepEqual([query.queryType, query.state, query.sinkKafkaTopics], ["PERSISTENT", "RUNNING", ["JS_COUNTS"]]);
});

await check("describeSource", async () => {
  const { fields, readQueries } = await client.describeSource("js_things");
  const expected = Object.keys(types.row).map((name, index) => [name, /^\w+/.exec(types.types[index])[0]]);
  assert.deepEqual(
    fields.map(({ name, schema }) => [name, schema.type]),
    expected,
  );
  assert.deepEqual([fields[0].type, readQueries.length], ["KEY", 1]);
});

await check("insertInto and query, with all types and with nulls", async () => {
  for (const row of [types.row, { id: 2 }])
    assert.deepEqual((await dataOf(client.insertInto("js_things", row))).rows, [{ status: "ok", seq: 0 }]);
  const { metadata, rows } = await dataOf(client.query("SELECT * FROM js_things;"));
  const nulls = Object.fromEntries(Object.keys(types.row).map((name) => [name, null]));
  assert.deepEqual([metadata.columnTypes, rows], [types.types, [types.row, { ...nulls, ID: 2 }]]);
});

await check("query by key, with variables", async () => {
  const find = (id) =>
    pull(`SELECT * FROM \${name} WHERE id = \${id};`, { sessionVariables: { name: "js_counts", id } });
  await eventually(async () => assert.deepEqual(await find(2), [{ ID: 2, N: 1 }]), waitMsMax);
  assert.deepEqual(await find(99), []);
});

await check("streamQuery up to its limit", async () => {
  const rows = [];
  const sql = "SELECT * FROM js_things EMIT CHANGES LIMIT 2;";
  await dataOf(client.streamQuery(sql, (data) => rows.push(...(data.rows ?? [])), earliest));
  assert.deepEqual([rows[0], rows.map(({ ID }) => ID)], [types.row, [1, 2]]);
});

await check("streamQuery gets each of many rows alone", async () => {
  const rows = [];
  const sql = "SELECT EXPLODE(GENERATE_SERIES(1, 300)) AS n FROM js_things EMIT CHANGES LIMIT 300;";
  await dataOf(client.streamQuery(sql, (data) => rows.push(...(data.rows ?? [])), earliest));
  assert.deepEqual(
    rows,
    Array.from({ length: 300 }, (_, index) => ({ N: index + 1 })),
  );
});

await check("streamQuery gets new rows until terminatePushQuery", async () => {
  const parts = [];
  const ended = client.streamQuery("SELECT id FROM js_things EMIT CHANGES;", (data) => parts.push(data));
  const queryId = await eventually(() => parts[0].metadata.queryId, waitMsMax);
  await dataOf(client.insertInto("js_things", { id: 3 }));
  await eventually(() => assert.deepEqual(parts[1].rows, [{ ID: 3 }]), waitMsMax);
  assert.equal((await client.listQueries()).find(({ id }) => id === queryId).queryType, "PUSH");
  await dataOf(client.terminatePushQuery(queryId));
  await dataOf(ended);
  assert.equal((await client.terminatePushQuery(queryId)).status, 400);
});

await check("errors", async () => {
  for (const [call, message] of [
    [client.query("SELECT *;"), /line 1/i],
    [client.streamQuery("SELECT * FROM nowhere EMIT CHANGES;", () => {}), /NOWHERE/],
    [client.executeStatement("DROP STREAM nowhere;"), /NOWHERE/],
    [client.insertInto("js_things", { id: "one" }), /ID/],
  ]) {
    const { data, error } = await call;
    assert.deepEqual([data, error.error_code], [undefined, 40001]);
    assert.match(error.message, message);
  }
});

await check("insertInto an unknown stream", async () => {
  assert.equal((await client.insertInto("nowhere", { id: 1 })).status, 400);
});

await check("insertInto with text beyond ASCII", async () => {
  // The client's promise never settles if its stream is reset, so the check watches the stream too.
  const connect = mock.method(http2, "connect");
  const own = await connected(url);
  const request = mock.method(connect.mock.calls[0].result, "request");
  const inserted = dataOf(own.insertInto("js_things", { id: 4, text: "žuvis" }));
  await new Promise(setImmediate);
  await once(request.mock.calls[0].result, "close");
  await inserted;
});

await check("DROP", async () => {
  for (const statement of ["DROP TABLE js_counts DELETE TOPIC;", "DROP TABLE IF EXISTS js_counts;"])
    assert.equal((await execute(statement)).commandStatus.status, "SUCCESS");
  assert.equal(named(await client.listTables(), "JS_COUNTS"), undefined);
  await client.disconnect();
});

await check("login", async () => {
  const own = await connected(login.url, { authorization: { username: login.user, password: login.password } });
  await dataOf(own.executeStatement("CREATE TYPE js_type AS INT;"));
});

done();
