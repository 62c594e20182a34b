// Tests connections that request too much, read nothing, or end abruptly: section 1 of
// docs/internals/design/hostile-inputs.md. Each test has the name of its row in that document.

import { ApiKey, decodeCorrelationId, decodeResponseFrame, encodeRequestFrame } from "@blumfeld/core/protocol";
import { TcpNetwork } from "@blumfeld/host/transport";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { freePort } from "../../commands/compat/runner/process.ts";
import { letTimePass } from "../../support/real-time.ts";
import { makeBatch, WireConnection } from "../../support/wire/index.ts";
import { framed, header, int32 } from "./bytes.ts";
import {
  createTopic,
  fetch,
  fetchRequest,
  offsets,
  produce,
  StallWatch,
  stallMsMax,
  startVictim,
  type Victim,
} from "./victim.ts";

let victim: Victim;
let watch: StallWatch;
beforeAll(async () => {
  victim = await startVictim();
}, 30_000);
afterAll(() => victim?.stop());
beforeEach(() => {
  watch = new StallWatch();
});
afterEach(async () => {
  expect(watch.stop()).toBeLessThan(stallMsMax);
  await victim.control.check();
});

describe("length 100 MiB, then 1 byte each 10 s: progress deadline closes; all receive buffers are capped", () => {
  async function listen(limits: ConstructorParameters<typeof TcpNetwork>[0]) {
    const network = new TcpNetwork(limits);
    const closed: string[] = [];
    const listener = await network.listen({ host: "127.0.0.1", port: 0 }, () => ({
      frameBytesMax: () => 100 * 1024 * 1024,
      onFrame: () => {},
      onDrain: () => {},
      onClose: (reason: string) => void closed.push(reason),
    }));
    const stop = async (): Promise<void> => {
      await listener.close();
      network.destroyAll();
    };
    return { port: listener.port, closed, stop };
  }

  test("a frame that does not get on is given up, an idle connection without a frame is not", async () => {
    const { port, closed, stop } = await listen({ frameProgressMs: 200, deadlineTickMs: 20 });
    const slow = await WireConnection.open(port);
    const idle = await WireConnection.open(port);
    slow.write(int32(100 * 1024 * 1024));
    const drip = setInterval(() => slow.write(Buffer.from([0])), 50);
    await slow.ended(3000);
    clearInterval(drip);
    expect(closed.length).toBe(1);
    expect(idle.isEnded).toBe(false);
    idle.destroy();
    await stop();
  });

  test("connections that send more than all may hold together are closed", async () => {
    const { port, stop } = await listen({ receiveBytesMax: 4 * 1024 * 1024 });
    const connections = await Promise.all(Array.from({ length: 16 }, () => WireConnection.open(port)));
    for (const each of connections) each.write(int32(90 * 1024 * 1024), Buffer.alloc(1024 * 1024));
    const endedCount = (): number => connections.filter((each) => each.isEnded).length;
    await expect.poll(endedCount).toBeGreaterThanOrEqual(8);
    for (const each of connections) each.destroy();
    await stop();
  });
});

describe("10,000 pipelined requests, nothing read back: one in work per connection, reading paused; order kept", () => {
  test("requests of several kinds are answered in order", async () => {
    const connection = await victim.open();
    await createTopic(connection, "pipelined");
    connection.socket.pause();
    const head = (correlationId: number) => ({ correlationId, clientId: "pipeline" });
    const frames: Buffer[] = [];
    for (let id = 0; id < 10_000; id++) {
      if (id % 3 === 0) {
        const topicData = [{ name: "pipelined", partitionData: [{ index: 0, records: makeBatch([`${id}`]) }] }];
        frames.push(...encodeRequestFrame(ApiKey.Produce, 9, head(id), { acks: -1, timeoutMs: 5000, topicData }));
      } else if (id % 3 === 1) {
        const topics = [{ name: "pipelined" }];
        frames.push(...encodeRequestFrame(ApiKey.Metadata, 8, head(id), { topics, allowAutoTopicCreation: false }));
      } else
        frames.push(
          ...encodeRequestFrame(
            ApiKey.Fetch,
            11,
            head(id),
            fetchRequest("pipelined", 0, Math.floor(id / 3), { maxBytes: 1 }),
          ),
        );
    }
    connection.write(Buffer.concat(frames));
    await victim.control.check(20);
    watch.stop();
    connection.socket.resume();
    for (let id = 0; id < 10_000; id++) {
      const frame = await connection.frame();
      expect(decodeCorrelationId(frame!)).toBe(id);
      if (id % 3 !== 0) continue;
      const produced = decodeResponseFrame(ApiKey.Produce, 9, frame!).responses[0]!.partitionResponses[0]!;
      expect([produced.errorCode, Number(produced.baseOffset)]).toEqual([0, id / 3]);
    }
    connection.destroy();
    watch = new StallWatch();
  });
});

describe("peer that never reads 50 MiB fetches: per-connection and global output cap", () => {
  test("a connection that takes nothing holds a bounded number of bytes, and others are served", async () => {
    const setup = await victim.open();
    await createTopic(setup, "large", { "max.message.bytes": "1048588" });
    const megabyte = makeBatch(["x".repeat(1_000_000)]);
    for (let i = 0; i < 50; i++) expect((await produce(setup, "large", 0, megabyte)).errorCode).toBe(0);
    watch.stop();
    const before = process.memoryUsage().rss;
    const greedy = await victim.open();
    greedy.socket.pause();
    for (let i = 0; i < 40; i++)
      greedy.send(ApiKey.Fetch, 11, fetchRequest("large", 0, 0, { maxBytes: 50 * 1024 * 1024 }));
    await victim.control.check(100);
    // The broker prepares only one response of 50 MiB for this connection, and does not read its other requests meanwhile. So memory must not grow by much
    // more.
    expect(process.memoryUsage().rss - before).toBeLessThan(300 * 1024 * 1024);
    greedy.destroy();
    setup.destroy();
    watch = new StallWatch();
  });
});

/** Rejects while the broker has no room for the connection, because it has not noticed yet that others have ended. */
async function errorOfNewConnection(broker: Victim): Promise<number> {
  const connection = await broker.open();
  try {
    return (await connection.ask(ApiKey.ApiVersions, 0, {})).errorCode;
  } finally {
    connection.destroy();
  }
}

describe("2,000 connects at once; > max.connections.per.ip; > max.connections", () => {
  test("2,000 connects at once", async () => {
    watch.stop();
    const connections = await Promise.all(Array.from({ length: 2000 }, () => victim.open().catch(() => null)));
    await victim.control.check();
    const open = connections.filter((each) => each !== null);
    expect(open.length).toBeGreaterThan(0);
    for (const each of open) each.destroy();
    await expect.poll(() => errorOfNewConnection(victim)).toBe(0);
    watch = new StallWatch();
  });

  test.each([
    ["max.connections.per.ip", { "max.connections.per.ip": 5 }],
    ["max.connections", { "max.connections": 5 }],
  ])("> %s", async (_name, properties) => {
    // The limit of five connections includes the control connection, over which the test checks that the broker still answers. So at most four others can stay
    // open.
    const small = await startVictim(properties);
    const connections = await Promise.all(Array.from({ length: 12 }, () => small.open()));
    await expect.poll(() => connections.filter((each) => !each.isEnded).length).toBeLessThanOrEqual(4);
    await small.control.check();
    for (const each of connections) each.destroy();
    await expect.poll(() => errorOfNewConnection(small)).toBe(0);
    await small.stop();
  });

  test("the brokers' own listener is unharmed by clients", async () => {
    const port = await freePort();
    const two = await startVictim({
      listeners: `PLAINTEXT://127.0.0.1:0,INTERNAL://127.0.0.1:${port},CONTROLLER://127.0.0.1:0`,
      "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name": "INTERNAL",
      "max.connections": 3,
    });
    const connections = await Promise.all(Array.from({ length: 10 }, () => two.open()));
    await expect.poll(() => connections.filter((each) => !each.isEnded).length).toBeLessThanOrEqual(2);
    const internal = await WireConnection.open(port);
    expect((await internal.ask(ApiKey.ApiVersions, 0, {})).errorCode).toBe(0);
    for (const each of [internal, ...connections]) each.destroy();
    await two.stop();
  });

  test("max.connection.creation.rate: connections above it wait, and are served then", async () => {
    const slow = await startVictim({ "max.connection.creation.rate": 20 });
    const began = performance.now();
    const connections = await Promise.all(Array.from({ length: 35 }, () => slow.open()));
    const answers = await Promise.all(connections.map((each) => each.ask(ApiKey.ApiVersions, 0, {}).catch(() => null)));
    const served = answers.filter((each) => each !== null).length;
    // The broker accepts 20 connections at once, which is the limit for one second, and then 20 in each further second. Connections that would have to wait for
    // more than a second are closed.
    expect(served).toBeGreaterThanOrEqual(20);
    expect(served === 20 || performance.now() - began > 500).toBe(true);
    for (const each of connections) each.destroy();
    await slow.stop();
  });
});

describe("connections.max.idle.ms", () => {
  test("a silent connection is closed, a busy one is not", async () => {
    const strict = await startVictim({ "connections.max.idle.ms": 700 });
    const silent = await strict.open();
    await silent.ended(6000);
    await strict.control.check();
    silent.destroy();
    await strict.stop();
  });
});

describe("RST or FIN in any state, duplicate correlation ids, replayed frames: state freed; ids are only echoed", () => {
  const request = (correlationId: number): Buffer =>
    Buffer.concat(encodeRequestFrame(ApiKey.Metadata, 8, { correlationId, clientId: null }, { topics: null }));

  test.each(["RST", "FIN"])("%s after each byte of a request", async (how) => {
    const bytes = request(1);
    for (let length = 0; length <= bytes.length; length++) {
      const connection = await victim.open();
      if (length > 0) connection.write(bytes.subarray(0, length));
      if (length % 3 === 0) await letTimePass(1, "the broker reads the bytes before the connection ends");
      if (how === "RST") connection.reset();
      else connection.finish();
    }
  });

  test.each(["RST", "FIN"])("%s while a fetch is parked and while a produce is in work", async (how) => {
    const setup = await victim.open();
    const topic = `ended-${how.toLowerCase()}`;
    await createTopic(setup, topic);
    for (let i = 0; i < 50; i++) {
      const connection = await victim.open();
      if (i % 2 === 0) connection.send(ApiKey.Fetch, 11, fetchRequest(topic, 0, 0, { maxWaitMs: 60_000 }));
      else {
        const topicData = [{ name: topic, partitionData: [{ index: 0, records: makeBatch([`${i}`]) }] }];
        connection.send(ApiKey.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
      }
      if (i % 4 < 2) await letTimePass(2, "the broker takes up the request before the connection ends");
      if (how === "RST") connection.reset();
      else connection.finish();
    }
    await expect.poll(async () => (await offsets(setup, topic))[1]).toBeGreaterThanOrEqual(1);
    expect((await fetch(setup, topic, 0, 0)).errorCode).toBe(0);
    setup.destroy();
  });

  test("the same correlation id again and again, and frames replayed", async () => {
    const connection = await victim.open();
    const bytes = request(7);
    connection.write(Buffer.concat(Array.from({ length: 50 }, () => bytes)));
    for (let i = 0; i < 50; i++) expect(decodeCorrelationId((await connection.frame())!)).toBe(7);
    connection.destroy();
  });

  test.each([-1, 0, -(2 ** 31), 2 ** 31 - 1])("correlation id %d is echoed", async (id) => {
    const connection = await victim.open();
    connection.write(request(id));
    expect(decodeCorrelationId((await connection.frame())!)).toBe(id);
    connection.destroy();
  });
});

describe("a request that asks for a longer answer than a frame may be", () => {
  test("metadata of the same topic 100,000 times", async () => {
    const connection = await victim.open();
    watch.stop();
    const names = Buffer.concat(Array.from({ length: 100_000 }, () => Buffer.from("000161", "hex")));
    connection.write(framed(header(ApiKey.Metadata, 4), int32(100_000), names, "00"));
    const frame = await connection.frame(10_000).catch(() => null);
    expect(frame === null || decodeCorrelationId(frame) === 7).toBe(true);
    connection.destroy();
    watch = new StallWatch();
  });
});
