// Tests topics as streams: server-sent events and WebSockets.
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { Admin, Producer } from "@blumfeld/client";
import type { RunningService } from "@blumfeld/service";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { RestClient } from "@blumfeld/testing/support/service/rest-client.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { WebSocket } from "ws";
import { startRestProxy } from "./index.ts";
import { sendRecords } from "./stream/socket-stream.ts";
import type { TopicStream } from "./stream/topic-stream.ts";

let broker: Subject;
let proxy: RunningService;
let producer: Producer;
let cluster: string;

beforeAll(async () => {
  broker = await startSubject({});
  const properties = { "consumer.metadata.max.age.ms": 200 };
  proxy = await startRestProxy({ bootstrapServers: broker.bootstrap, port: 0, properties });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopics(
    ["events", "sockets", "credit", "growing", "uneven"].map((name) => ({ name, partitions: 2 })),
  );
  cluster = `/v3/clusters/${(await admin.describeCluster()).clusterId}`;
}, startMsMax);
afterAll(async () => {
  await producer?.close();
  await proxy?.close();
  await broker?.close();
});

interface Event {
  readonly id: string;
  readonly data: Record<string, unknown>;
}

/** Resolves with the first `count` events, and closes the connection. */
function events(path: string, count: number, headers: Record<string, string> = {}): Promise<Event[]> {
  return new Promise((resolve, reject) => {
    const found: Event[] = [];
    const options = { agent: false, headers: { accept: "text/event-stream", ...headers } } as const;
    const asked = request(`${proxy.url}${cluster}${path}`, options, (response) => {
      expect([response.statusCode, response.headers["content-type"]]).toEqual([200, "text/event-stream"]);
      let text = "";
      response.on("data", (chunk: Buffer) => {
        text += chunk;
        const parts = text.split("\n\n");
        text = parts.pop()!;
        for (const part of parts) {
          const data = /^data: (.*)$/m.exec(part)?.[1];
          if (data !== undefined)
            found.push({ id: /^id: (.*)$/m.exec(part)![1]!, data: JSON.parse(data) as Event["data"] });
        }
        if (found.length < count) return;
        asked.destroy();
        resolve(found.slice(0, count));
      });
    });
    asked.on("error", reject).end();
  });
}

const send = (topic: string, values: readonly (string | Buffer)[], partition = 0): Promise<unknown> =>
  producer.send(values.map((value, index) => ({ topic, partition, key: `k${index}`, value })));

test("each event is a record with the place where a new stream goes on", async () => {
  await send("events", ['{"a": "x\\ny"}', "plain\ntext", Buffer.of(255, 0)]);
  await send("events", ["1"], 1);
  const all = await events("/topics/events/records?from=beginning&partitions=0", 3);
  expect(all.map(({ data }) => data.value)).toEqual([
    { type: "JSON", data: { a: "x\ny" } },
    { type: "STRING", data: "plain\ntext" },
    { type: "BINARY", data: "/wA=" },
  ]);
  expect(all[0]).toMatchObject({
    id: "0:1",
    data: { partition_id: 0, offset: 0, key: { type: "STRING", data: "k0" } },
  });
  const rest = await events("/topics/events/records?partitions=0", 2, { "last-event-id": all[0]!.id });
  expect(rest).toEqual(all.slice(1));
  const both = await events("/topics/events/records?place=0:2,1:0&format=binary", 2);
  expect(both.map(({ data }) => data.value)).toEqual(
    expect.arrayContaining([
      { type: "BINARY", data: "/wA=" },
      { type: "BINARY", data: "MQ==" },
    ]),
  );
  expect(both[1]!.id).toBe("0:3,1:1");
});

test("a stream of many partitions tells its place after the records", async () => {
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopic({ name: "wide", partitions: 60 });
  await send("wide", ["1"], 3);
  const response = await fetch(`${proxy.url}${cluster}/topics/wide/records?from=beginning`);
  let text = "";
  for await (const chunk of response.body!) {
    text += Buffer.from(chunk).toString();
    if (/data: .*\n\nid: 0:0,1:0,2:0,3:1,.*\n\n/.test(text)) break;
  }
  expect(text).toContain("id: 0:0,1:0,2:0,3:1,");
}, 20_000);

test("a stream ends if its WebSocket was closed before it began", async () => {
  const wait = (signal: AbortSignal) =>
    new Promise((resolve) => {
      if (signal.aborted) resolve(false);
    });
  const stream = { place: "0:0", wait } as unknown as TopicStream;
  const socket = { signal: AbortSignal.abort(), onText: () => {}, send: () => Promise.resolve(), close: () => {} };
  await expect(sendRecords(stream, socket, new AbortController().signal, null)).resolves.toBeUndefined();
});

/** Opens a WebSocket. `place`: where its stream begins. `values` has the values of the records that it has got so far. */
async function opened(path: string) {
  const socket = new WebSocket(`${proxy.url.replace("http:", "ws:")}${cluster}${path}`);
  const values: unknown[] = [];
  const place = await new Promise<string>((resolve, reject) => {
    socket.on("error", reject).on("message", (text) => {
      const message = JSON.parse(String(text)) as { place: string; records: { value: { data: unknown } }[] };
      values.push(...message.records.map(({ value }) => value.data));
      resolve(message.place);
    });
  });
  return { place, values, [Symbol.dispose]: () => socket.close() };
}

test("no record of a partition that is added later is missed, by a running stream or by the next one", async () => {
  using running = await opened("/topics/growing/records");
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createPartitions([{ name: "growing", count: 3 }]);
  await send("growing", ["in the new one"], 2);
  await expect.poll(() => running.values, { timeout: 30_000 }).toEqual(["in the new one"]);
  using next = await opened(`/topics/growing/records?place=${running.place}`);
  expect(next.place).toBe("0:0,1:0,2:0");
}, 40_000);

test("a stream from an offset begins at the end of a partition that has not reached this offset", async () => {
  await send("uneven", ["a", "b", "c", "d"], 0);
  await send("uneven", ["old"], 1);
  using stream = await opened("/topics/uneven/records?from=3");
  expect(stream.place).toBe("0:3,1:1");
  await send("uneven", ["new"], 1);
  await expect.poll(() => stream.values.toSorted(), { timeout: 30_000 }).toEqual(["d", "new"]);
}, 40_000);

test("a reader that takes nothing holds up nobody, and a reader that is gone frees its stream", async () => {
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopic({ name: "stuck", partitions: 1 });
  const count = 24;
  await send(
    "stuck",
    Array.from({ length: count }, () => "x".repeat(500_000)),
  );
  const path = "/topics/stuck/records?from=beginning";
  const stuck = request(`${proxy.url}${cluster}${path}`, { agent: false }).end();
  const [response] = (await once(stuck, "response")) as [IncomingMessage];
  using other = await opened(path);
  await expect.poll(() => other.values.length, { timeout: 30_000 }).toBe(count);
  const metrics = async (): Promise<string> => (await fetch(`${proxy.url}/metrics`)).text();
  await expect.poll(metrics, { timeout: 30_000 }).toMatch(/^blumfeld_rest_streams 2$/m);
  response.destroy();
  await expect.poll(metrics, { timeout: 30_000 }).toMatch(/^blumfeld_rest_streams 1$/m);
});

test("a stream waits for new records", async () => {
  const waiting = events("/topics/events/records", 1);
  const timer = setInterval(() => void send("events", ['"new"']), 100);
  const [event] = await waiting.finally(() => clearInterval(timer));
  expect(event!.data.value).toEqual({ type: "JSON", data: "new" });
});

/** Opens a WebSocket, and returns a function that waits for its next message with records. */
function open(path: string, headers: Record<string, string> = {}) {
  const socket = new WebSocket(`${proxy.url.replace("http", "ws")}${cluster}${path}`, { headers });
  const messages: { place: string; records: { offset: number }[] }[] = [];
  const wakers: (() => void)[] = [];
  socket.on("message", (data: Buffer) => {
    messages.push(JSON.parse(data.toString()));
    for (const wake of wakers.splice(0)) wake();
  });
  const next = async () => {
    for (;;) {
      const message = messages.shift();
      if (message !== undefined && message.records.length > 0) return message;
      if (message === undefined) await new Promise<void>((resolve) => wakers.push(resolve));
    }
  };
  const closed = new Promise<[number, string]>((resolve) =>
    socket.on("close", (code, reason) => resolve([code, reason.toString()])),
  );
  return { socket, messages, next, closed };
}

test("a WebSocket gets the records, and the next one goes on where it has ended", async () => {
  await send("sockets", ["1", "2", "3"]);
  const first = open("/topics/sockets/records?from=beginning&credit=2&partitions=0");
  const message = await first.next();
  const records = [...message.records];
  let { place } = message;
  while (records.length < 2) {
    const more = await first.next();
    records.push(...more.records);
    place = more.place;
  }
  expect([place, records.map(({ offset }) => offset)]).toEqual(["0:2", [0, 1]]);
  first.socket.close();
  const second = open(`/topics/sockets/records?place=${place}&partitions=0`);
  expect((await second.next()).records).toMatchObject([{ offset: 2, value: { type: "JSON", data: 3 } }]);
  second.socket.close();
});

test("no more records are sent than the client has asked for", async () => {
  await send(
    "credit",
    Array.from({ length: 50 }, (_, index) => `${index}`),
  );
  const { closed, next, socket } = open("/topics/credit/records?from=beginning&credit=5");
  const take = async (count: number): Promise<number> => {
    let left = count;
    while (left > 0) left -= (await next()).records.length;
    return left;
  };
  expect(await take(5)).toBe(0);
  socket.send('{"credit":7}');
  expect(await take(7)).toBe(0);
  socket.send("nonsense");
  expect(await closed).toEqual([1008, 'The message is not of the form {"credit":N}']);
});

test("pages of other sites, topics that are not there, requests for other protocols", async () => {
  const refused = (path: string, headers = {}): Promise<number | undefined> =>
    new Promise((resolve) => {
      const { socket } = open(path, headers);
      socket.on("error", () => {}).on("unexpected-response", (_, response) => resolve(response.resume().statusCode));
    });
  expect(await refused("/topics/events/records", { origin: "http://elsewhere.test" })).toBe(403);
  expect(await refused("/nothing")).toBe(404);
  expect((await open("/topics/none/records").closed)[0]).toBe(1008);
  const rest = new RestClient(proxy.url);
  const body = '{"records":[{"value":1}]}';
  const head = `POST /topics/events HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/vnd.kafka.json.v2+json\r\nContent-Length: ${body.length}`;
  const upgrade = "Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk";
  const last = "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
  const pipelined = await rest.raw(`GET / HTTP/1.1\r\nHost: localhost\r\n${upgrade}\r\n\r\n${last}`);
  expect(pipelined.match(/HTTP\/1\.1 200 OK/g)).toHaveLength(2);
  // Java's client waits for the response to a POST, and then goes on with the same connection.
  const socket = connect(Number(new URL(proxy.url).port), "127.0.0.1");
  socket.write(`${head}\r\n${upgrade}\r\n\r\n${body}`);
  await once(socket, "readable");
  socket.write(last);
  expect((await text(socket)).match(/HTTP\/1\.1 200 OK/g)).toHaveLength(2);
  for (const from of ["someday", "begin%201"])
    expect(await rest.ask("GET", `${cluster}/topics/events/records?from=${from}`)).toMatchObject({ status: 400 });
});

test("streams end in good order when the proxy stops", async () => {
  const other = await startRestProxy({ bootstrapServers: broker.bootstrap, port: 0 });
  const socket = new WebSocket(`${other.url.replace("http", "ws")}${cluster}/topics/events/records`);
  const closed = new Promise<number>((resolve) => socket.on("close", resolve));
  await new Promise((resolve) => socket.once("message", resolve));
  const response = await fetch(`${other.url}${cluster}/topics/events/records`);
  const reading = response.text();
  await other.close();
  expect(await reading).toContain("id: ");
  expect(await closed).toBe(1000);
});
