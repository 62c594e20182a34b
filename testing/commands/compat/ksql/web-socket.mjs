// GET /ws/query with the npm package ws: web-socket.mjs GIVEN, where GIVEN is JSON (see clients.ts).
import assert from "node:assert/strict";
import { once } from "node:events";
import WebSocket from "ws";
import { check, done, eventually } from "./checks.mjs";

const { login, types, url } = JSON.parse(process.argv[2]);
const waitMsMax = 60_000;

async function run(ksql) {
  const headers = { "content-type": "application/json" };
  const response = await fetch(`${url}/ksql`, { method: "POST", headers, body: JSON.stringify({ ksql }) });
  const body = await response.json();
  assert.equal(response.status, 200, body.message);
  return body[0];
}

function open(request, address = url, options = {}) {
  const text = typeof request === "string" ? request : JSON.stringify(request);
  const socket = new WebSocket(
    `${address.replace("http", "ws")}/ws/query?request=${encodeURIComponent(text)}`,
    options,
  );
  const messages = [];
  socket.on("message", (data) => messages.push(data.toString()));
  const closed = once(socket, "close").then(([code, reason]) => ({ code, reason: reason.toString(), messages }));
  const received = (count) => eventually(() => JSON.parse(messages[count - 1]), waitMsMax);
  return { socket, closed, received };
}

const pushIds = async () =>
  (await run("SHOW QUERIES;")).queries.map(({ id }) => id).filter((id) => id.startsWith("transient_WS_"));

await run(`CREATE STREAM ws_things (${types.columns}) WITH (KAFKA_TOPIC='ws', PARTITIONS=1, VALUE_FORMAT='JSON');
  INSERT INTO ws_things (id, text) VALUES (1, 'žuvis');
  CREATE TABLE ws_table (id INT PRIMARY KEY, n INT) WITH (KAFKA_TOPIC='ws-table', PARTITIONS=1, VALUE_FORMAT='JSON');
  INSERT INTO ws_table VALUES (1, 5);`);

for (const [name, ksql] of [
  ["a pull query", "SELECT id, text FROM ws_things;"],
  ["a push query with a limit", "SELECT id, text FROM ws_things EMIT CHANGES LIMIT 1;"],
])
  await check(`${name} sends its fields and rows, and closes with 1000`, async () => {
    const { code, messages, reason } = await open({ ksql, streamsProperties: { "auto.offset.reset": "earliest" } })
      .closed;
    const [fields, ...rows] = messages.map((text) => JSON.parse(text));
    assert.deepEqual(
      fields.map((field) => `${field.name} ${field.schema.type}`),
      ["ID INTEGER", "TEXT STRING"],
    );
    assert.deepEqual([rows, code, reason], [[{ row: { columns: [1, "žuvis"] } }], 1000, "done"]);
  });

await check("a table's changes have tombstones, and TERMINATE closes with 1000", async () => {
  const { closed, received } = open({ ksql: "SELECT * FROM ws_table EMIT CHANGES;" });
  assert.deepEqual(await received(2), { row: { columns: [1, 5] } });
  await run("DELETE FROM ws_table WHERE id = 1;");
  assert.deepEqual(await received(3), { row: { columns: [1, null], tombstone: true } });
  assert.equal((await run(`TERMINATE ${(await pushIds())[0]};`)).wasTerminated, true);
  assert.equal((await closed).code, 1000);
});

for (const how of ["close", "terminate"])
  await check(`the client's ${how} ends the query`, async () => {
    const { received, socket } = open({ ksql: "SELECT id FROM ws_things EMIT CHANGES;" });
    await received(1);
    assert.equal((await pushIds()).length, 1);
    socket[how]();
    await eventually(async () => assert.deepEqual(await pushIds(), []), waitMsMax);
  });

await check("PRINT", async () => {
  const { code, messages } = await open({ ksql: "PRINT 'ws-table' FROM BEGINNING LIMIT 1;" }).closed;
  assert.match(messages.join(""), /^rowtime: .+, key: 1, value: \{"N":5\}, partition: 0$/m);
  assert.equal(code, 1000);
});

for (const [name, request, reason] of [
  ["invalid JSON", "{", /JSON/],
  ["no statement", {}, /ksql/],
  ["a syntax error", { ksql: "SELECT FROM;" }, /line 1/i],
  ["an unknown stream with a long name", { ksql: `SELECT * FROM \`${"ž".repeat(200)}\`;` }, /žžž/],
  ["a statement that is no query", { ksql: "SHOW STREAMS;" }, /\/ksql/],
])
  await check(`${name} closes with 1003`, async () => {
    const closed = await open(request).closed;
    assert.equal(closed.code, 1003);
    assert.match(JSON.parse(closed.messages[0]).error, reason);
    assert.notEqual(closed.reason, "");
  });

await check("a query that fails closes with 1011", async () => {
  await run(`CREATE STREAM ws_broken (a INT, b INT) WITH (KAFKA_TOPIC='ws-table', VALUE_FORMAT='DELIMITED');`);
  const streamsProperties = { "auto.offset.reset": "earliest", "ksql.fail.on.deserialization.error": true };
  const { code, reason } = await open({ ksql: "SELECT * FROM ws_broken EMIT CHANGES;", streamsProperties }).closed;
  assert.equal(code, 1011, reason);
  assert.match(reason, /ws-table/);
});

await check("an oversized message closes with 1009", async () => {
  const { closed, received, socket } = open({ ksql: "SELECT id FROM ws_things EMIT CHANGES;" });
  await received(1);
  socket.send("x".repeat(100_000));
  assert.equal((await closed).code, 1009);
});

await check("an oversized request is refused with 431", () =>
  assert.rejects(open({ ksql: " ".repeat(50_000) }).closed, /431/),
);

await check("login", async () => {
  const request = { ksql: "SELECT * FROM ksql_processing_log;" };
  await assert.rejects(open(request, login.url).closed, /401/);
  assert.equal((await open(request, login.url, { auth: `${login.user}:${login.password}` }).closed).code, 1000);
});

done();
