// Tests that the proxy answers invalid requests quickly and clearly, and that clients with such requests do not disturb others.
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { Admin, Consumer } from "@blumfeld/client";
import type { RunningService } from "@blumfeld/service";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { answersIn, RestClient } from "@blumfeld/testing/support/service/rest-client.ts";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import { restLimits } from "./base/limits.ts";
import { startRestProxy } from "./index.ts";

let broker: Subject;
let proxy: RunningService;
let rest: RestClient;
let records: string;
const json = { "content-type": "application/vnd.kafka.json.v2+json" };

beforeAll(async () => {
  broker = await startSubject({});
  proxy = await startRestProxy({ bootstrapServers: broker.bootstrap, port: 0 });
  rest = new RestClient(proxy.url);
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopic({ name: "t", partitions: 1 });
  records = `/v3/clusters/${(await admin.describeCluster()).clusterId}/topics/t/records`;
}, startMsMax);
afterEach(async () => {
  // Whatever a test has sent, the proxy must still serve the next client.
  expect((await rest.ask("POST", "/topics/t", { body: { records: [{ value: 1 }] }, headers: json })).status).toBe(200);
});
afterAll(async () => {
  await proxy?.close();
  await broker?.close();
});

const deep = "[".repeat(100_000) + "]".repeat(100_000);

test("JSON nested 100,000 deep is refused, in each API", async () => {
  const v2 = await rest.ask("POST", "/topics/t", { body: `{"records":[{"value":${deep}}]}`, headers: json });
  expect([v2.status, v2.text]).toEqual([400, expect.stringContaining("nested deeper than 1000 levels")]);
  const [first, ...others] = answersIn(
    (await rest.ask("POST", records, { body: `{"value":{"type":"JSON","data":${deep}}}{}` })).text,
  );
  expect([first!.error_code, others]).toEqual([400, []]);
  expect((await rest.ask("POST", "/consumers/g", { body: `{"name":${deep}}` })).status).toBe(400);
});

test("a request with more records than are kept in memory is checked whole, then written in order", async () => {
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopic({ name: "sliced", partitions: 2 });
  const count = restLimits.keptRecordsMax + restLimits.sliceRecordsMax + 1;
  const partitionOf = (index: number): number => (index < 10_000 ? index % 2 : 0);
  const list = Array.from({ length: count }, (_, index) => ({
    value: btoa(`${index}`),
    partition: partitionOf(index),
  }));
  const wrong = await rest.ask("POST", "/topics/sliced", { body: { records: [...list, { value: "*" }] } });
  expect(wrong.status).toBe(422);
  const { body } = await rest.ask("POST", "/topics/sliced", { body: { records: list } });
  const { offsets } = body as { offsets: { partition: number; offset: number }[] };
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap });
  await consumer.assignTopics(["sliced"], "beginning");
  const places: string[] = [];
  for await (const { offset, partition, value } of consumer.messages({ until: "end" }))
    places[Number(value)] = `${partition} ${offset}`;
  const expected = list
    .map((_, index) => `${partitionOf(index)} ${index < 10_000 ? index >> 1 : index - 5_000}`)
    .join();
  expect(places.join() === expected).toBe(true);
  expect(offsets.map(({ offset, partition }) => `${partition} ${offset}`).join() === expected).toBe(true);
});

test("JSON with more objects than fit into memory is refused before they are made", async () => {
  const answer = await rest.ask("POST", "/consumers/g", { body: `[${"{},".repeat(1_000_000)}{}]` });
  expect([answer.status, answer.text]).toEqual([413, expect.stringContaining("more than 1000000 objects")]);
});

test.each(["schema.registry.", "client.", "client.schema.registry."])(
  "the registry gets the login from %sbasic.auth.…, and port is the proxy's port",
  async (prefix) => {
    const logins: unknown[] = [];
    const server = createServer(({ headers }, response) => {
      logins.push(headers.authorization);
      response.end(JSON.stringify({ id: 1, version: 1, schemaType: "JSON", schema: '{"format":"date"}' }));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close().closeAllConnections());
    const properties = {
      port: "0",
      "schema.registry.url": `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      [`${prefix}basic.auth.credentials.source`]: "USER_INFO",
      [`${prefix}basic.auth.user.info`]: "a:b",
      "blumfeld.json.schema.check.formats": "true",
    };
    await using other = await startRestProxy({ bootstrapServers: broker.bootstrap, properties });
    const { text } = await new RestClient(other.url).ask("POST", records, { body: { value: { data: "soon" } } });
    expect(text).toContain("have the format date");
    expect(logins).toEqual([`Basic ${btoa("a:b")}`]);
    expect(other.url).not.toContain(":8082");
  },
);

test("a body that is larger than the limit is refused before it has arrived", async () => {
  const head = `POST /topics/t HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/vnd.kafka.json.v2+json\r\n`;
  expect(
    await rest.raw(`${head}Content-Length: ${restLimits.produceBodyBytesMax + 1}\r\nConnection: close\r\n\r\n{`),
  ).toMatch(/^HTTP\/1.1 413 /);
});

test("in a stream, the records before one that is no UTF-8 are stored, and one with an unknown field does not harm the next", async () => {
  const record = '{"value":{"type":"STRING","data":"x"}}';
  const body = Buffer.concat([
    Buffer.from(`${record} {"what":1} ${record}\n{"value":{"type":"STRING","data":"`),
    Buffer.of(0xff),
    Buffer.from(`"}}${record}`),
  ]);
  const answers = answersIn((await rest.ask("POST", records, { body })).text);
  expect(answers.map(({ error_code }) => error_code)).toEqual([200, 400, 200, 400]);
});

test("a half-sent record is told, and one without an end is refused at its limit", async () => {
  const half = answersIn((await rest.ask("POST", records, { body: '{}{"value":{"type":"STRING","data":"x' })).text);
  expect(half.map(({ error_code }) => error_code)).toEqual([200, 400]);
  const body = Buffer.alloc(restLimits.streamedRecordBytesMax + 2 * 1024 * 1024, '{"a":"');
  const endless = answersIn((await rest.ask("POST", records, { body })).text);
  expect(endless).toEqual([{ error_code: 400, message: expect.stringContaining("larger than") }]);
}, 30_000);

test("a client that reads only when it has sent everything learns what was wrong", async () => {
  const body = Buffer.alloc(32 * 1024 * 1024, " ");
  body.write("nonsense");
  const answer = await new Promise<string>((resolve, reject) => {
    const { hostname, port } = new URL(proxy.url);
    let text = "";
    const socket = connect(Number(port), hostname, () => {
      socket.pause();
      socket.write(`POST ${records} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n`);
      socket.write(body, () => socket.resume());
    });
    socket.on("data", (chunk) => {
      text += chunk;
      if (text.endsWith("\r\n0\r\n\r\n")) socket.destroy();
    });
    socket.on("error", reject).on("close", () => resolve(text));
  });
  expect(answer).toContain('"error_code":400');
}, 20_000);

test("a stream that goes on for too long ends with 408", async () => {
  const brief = await startRestProxy({
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: { "streaming.connection.max.duration.ms": 2_000 },
  });
  const answer = await new Promise<string>((resolve) => {
    const { hostname, port } = new URL(brief.url);
    let text = "";
    const socket = connect(Number(port), hostname, () =>
      socket.write(`POST ${records} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n`),
    );
    socket.on("data", (chunk) => {
      text += chunk;
      if (text.endsWith("\r\n0\r\n\r\n")) socket.destroy();
    });
    socket.on("close", () => resolve(text));
  });
  await brief.close();
  expect(answer).toMatch(/"error_code":200.*"error_code":408/s);
});

test("a record that Kafka does not take for its size is 413, and the others are stored", async () => {
  const large = `{"value":{"type":"STRING","data":"${"x".repeat(2_000_000)}"}}`;
  const answers = answersIn((await rest.ask("POST", records, { body: `{}${large}{}` })).text);
  expect(answers.map(({ error_code }) => error_code)).toEqual([200, 413, 200]);
});

test("bytes that are no UTF-8, keys that objects have anyway, an empty body", async () => {
  const bytes = Buffer.from('{"records":[{"value":"?"}]}');
  bytes[bytes.indexOf("?")] = 0xff;
  expect((await rest.ask("POST", "/topics/t", { body: bytes, headers: json })).status).toBe(400);
  expect((await rest.ask("POST", "/topics/t", { body: '{"__proto__":{"records":[]}}', headers: json })).status).toBe(
    422,
  );
  expect((await rest.ask("POST", "/topics/t", { headers: json })).status).toBe(422);
  expect(answersIn((await rest.ask("POST", records)).text)).toMatchObject([{ error_code: 422 }]);
});
