// Reads the options of every kind of outgoing connection back from the kernel, and tries names with several addresses.

import { once } from "node:events";
import { type AddressInfo, createServer, type LookupFunction, type Socket } from "node:net";
import { runSink, type SinkConnector } from "@blumfeld/connect";
import { jdbcSink, mongoSink, rabbitmqSink, redisSink } from "@blumfeld/connectors";
import { HttpClient } from "@blumfeld/host/http";
import { S3Objects } from "@blumfeld/host/remote";
import { connectStream, dialTcp, TcpNetwork } from "@blumfeld/host/transport";
import { expect, onTestFinished, test } from "vitest";
import { optionsOf, portOf, socketsOf } from "../../support/kernel-sockets.ts";

const host = "127.0.0.1";
const wanted = { noDelay: true, keepAliveSeconds: 30 };
const tls = {
  identities: [],
  trusted: null,
  versionMin: "TLSv1.2",
  versionMax: "TLSv1.3",
  ciphers: null,
  clientAuth: "none",
  isHostChecked: true,
} as const;
const handler = () => ({ onFrame() {}, onClose() {} }) as never;

async function listen(address: string, port: number, onSocket: (socket: Socket) => void = () => {}): Promise<number> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on("error", () => {}));
    onSocket(socket);
  });
  await once(server.listen(port, address), "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return (server.address() as AddressInfo).port;
}

const optionsAt = (end: "local" | "remote", port: number) =>
  socketsOf([process.pid])
    .filter((socket) => !socket.isListening && portOf(socket[end]) === port)
    .map(optionsOf)[0];

const get = (url: string, options = {}) =>
  new HttpClient(options).fetch(url, { method: "GET", headers: {}, signal: AbortSignal.timeout(5000) });

const sink = (connector: unknown, config: Record<string, string>) =>
  runSink(connector as SinkConnector, config, [{ key: "k", value: { id: 1 } }], { retriesMax: 0 });

const jdbc = (scheme: string) => (port: number) =>
  sink(jdbcSink, { "connection.url": `jdbc:${scheme}://${host}:${port}/shop`, "retry.backoff.ms": "1" });

test.each(
  Object.entries<(port: number) => Promise<unknown>>({
    Kafka: (port) => new TcpNetwork().connect({ host, port, timeoutMs: 5000 }, handler),
    "Kafka with TLS": (port) => new TcpNetwork().connect({ host, port, timeoutMs: 5000, tls }, handler),
    "a stream of bytes": (port) => connectStream({ host, port }, 5000),
    HTTP: (port) => get(`http://${host}:${port}`),
    HTTPS: (port) => get(`https://${host}:${port}`),
    "a proxy": (port) => get(`https://${host}:1`, { proxy: { host, port } }),
    S3: (port) => {
      const credentials = { accessKeyId: "dummy", secretAccessKey: "dummy" };
      const place = { bucket: "b", prefix: "", endpoint: `http://${host}:${port}`, region: null, isPathStyle: true };
      return new S3Objects({ ...place, credentials }).put("key", Buffer.from("value"));
    },
    PostgreSQL: jdbc("postgresql"),
    MySQL: jdbc("mysql"),
    Redis: (port) => sink(redisSink, { "redis.hosts": `${host}:${port}` }),
    MongoDB: (port) =>
      sink(mongoSink, {
        "connection.uri": `mongodb://${host}:${port}/?serverSelectionTimeoutMS=3000`,
        database: "shop",
      }),
    RabbitMQ: (port) =>
      sink(rabbitmqSink, {
        "rabbitmq.host": host,
        "rabbitmq.port": `${port}`,
        "rabbitmq.exchange": "e",
        "rabbitmq.routing.key": "k",
      }),
  }),
)("a connection to %s has TCP_NODELAY and keep-alive", async (_, connect) => {
  const port = await listen(host, 0);
  // The server never answers, so the client fails in the end.
  let failure: unknown;
  connect(port).catch((error: unknown) => {
    failure = error;
  });
  await expect.poll(() => optionsAt("remote", port) ?? failure, { timeout: 10_000 }).toEqual(wanted);
});

test("so has a connection that a broker has accepted", async () => {
  const network = new TcpNetwork();
  const listener = await network.listen({ host, port: 0 }, handler);
  const client = dialTcp({ host, port: listener.port });
  await expect.poll(() => optionsAt("local", listener.port)).toEqual(wanted);
  client.destroy();
  network.destroyAll();
  await listener.close();
});

test("an address that accepts and closes is tried last from then on", async () => {
  const addresses = ["127.0.0.4", "127.0.0.5"];
  const port = await listen(addresses[0]!, 0, (socket) => socket.destroy());
  await listen(addresses[1]!, port, (socket) => socket.end("hello"));
  const lookup: LookupFunction = (_host, _options, found) =>
    found(
      null,
      addresses.map((address) => ({ address, family: 4 })),
    );
  const answers: number[] = [];
  while (answers.length < 3) {
    const socket = dialTcp({ host: "broker.test", port, lookup }).resume();
    await once(socket, "close");
    answers.push(socket.bytesRead);
  }
  expect(answers).toEqual([0, 5, 5]);
});
