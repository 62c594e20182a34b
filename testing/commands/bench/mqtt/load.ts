// The load for the MQTT measurements. Its packets are encoded only once and sent over plain sockets, so that the load takes little CPU time compared with the
// servers.
import { once } from "node:events";
import { connect as connectSocket, type Socket } from "node:net";
import { type ConnectFields, connect, publish, subscribe } from "../../../support/mqtt/client-packets.ts";

/** A sensor's reading, about 100 bytes of JSON. All readings have the same length. */
const payloadOf = (index: number): string =>
  JSON.stringify({
    sensor: `hall-${10 + (index % 64)}`,
    at: 1_760_000_000_000 + index * 250,
    celsius: 10.5 + (index % 30),
    humidity: 20 + (index % 70),
    status: "ok",
    firmware: "2.4.1",
  });
/** The topic name of one of 64 sensors. The gateway makes it the record's key. */
const topicOf = (index: number): string => `bench/hall-${10 + (index % 64)}`;
const chunkBytes = 64 * 1024;
const waitMsMax = 60_000;

type MqttLogin = Pick<ConnectFields, "username" | "password">;

async function open(port: number, clientId: string, login: MqttLogin = {}): Promise<Socket> {
  const socket = connectSocket({ host: "127.0.0.1", port, noDelay: true });
  await once(socket, "connect");
  socket.write(connect(4, { clientId, ...login }));
  await once(socket, "data");
  return socket;
}

/** Sends messages of QoS 0 from one client to another. Returns how many arrive in a second. */
export async function throughput(port: number, count: number, login: MqttLogin = {}): Promise<number> {
  const reader = await open(port, "bench-reader", login);
  const writer = await open(port, "bench-writer", login);
  reader.write(subscribe(4, 1, { "bench/#": 0 }));
  await once(reader, "data");
  const packetOf = (index: number): Buffer => publish(4, { topic: topicOf(index), payload: payloadOf(index) });
  const packet = packetOf(0);
  const perChunk = Math.floor(chunkBytes / packet.length);
  const chunk = Buffer.concat(Array.from({ length: perChunk }, (_, index) => packetOf(index)));
  const wantedBytes = Math.ceil(count / perChunk) * chunk.length;
  let receivedBytes = 0;
  const startMs = performance.now();
  const arrived = new Promise<void>((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`${receivedBytes} of ${wantedBytes} bytes came`)), waitMsMax);
    reader.on("data", (data: Buffer) => {
      receivedBytes += data.length;
      if (receivedBytes < wantedBytes) return;
      clearTimeout(timer);
      resolve();
    });
  });
  for (let sentBytes = 0; sentBytes < wantedBytes; sentBytes += chunk.length)
    if (!writer.write(chunk)) await once(writer, "drain");
  await arrived;
  const seconds = (performance.now() - startMs) / 1_000;
  reader.destroy();
  writer.destroy();
  return receivedBytes / packet.length / seconds;
}

/** Encodes `count` messages of QoS 1. All packets have the same length, and their packet identifiers count up from 1. */
function encodeAll(count: number): Buffer {
  const packets = Array.from({ length: 64 }, (_, at) =>
    publish(4, { topic: topicOf(at), payload: payloadOf(at), qos: 1, packetId: 1 }),
  );
  const { length } = packets[0]!;
  const all = Buffer.alloc(count * length, Buffer.concat(packets));
  // The packet identifier stands directly before the payload.
  const idFromEnd = payloadOf(0).length + 2;
  for (let at = 0; at < count; at++) all.writeUInt16BE(packetIdOf(at), (at + 1) * length - idFromEnd);
  return all;
}

const packetIdOf = (index: number): number => (index % 65_535) + 1;

/** Sends messages of QoS 1 at a steady rate. Returns the 99th percentile of the time to the PUBACK, in ms. */
export async function latency(port: number, perSecond: number, seconds: number): Promise<number> {
  const socket = await open(port, "bench-latency");
  const countMax = perSecond * seconds;
  const packets = encodeAll(countMax);
  const packetBytes = packets.length / countMax;
  const sentMs = new Float64Array(65_536);
  const times: number[] = [];
  let rest: Buffer = Buffer.alloc(0);
  socket.on("data", (data: Buffer) => {
    const nowMs = performance.now();
    rest = Buffer.concat([rest, data]);
    // A PUBACK has four bytes; the last two are the packet identifier.
    const whole = rest.length - (rest.length % 4);
    for (let at = 0; at < whole; at += 4) times.push(nowMs - sentMs[rest.readUInt16BE(at + 2)]!);
    rest = rest.subarray(whole);
  });
  const startMs = performance.now();
  let count = 0;
  for (let nowMs = startMs; nowMs - startMs < seconds * 1_000; nowMs = performance.now()) {
    const first = count;
    for (; count < ((nowMs - startMs) * perSecond) / 1_000; count++) sentMs[packetIdOf(count)] = nowMs;
    if (count > first) socket.write(packets.subarray(first * packetBytes, count * packetBytes));
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  for (const endMs = performance.now() + waitMsMax; times.length < count && performance.now() < endMs;)
    await new Promise((resolve) => setTimeout(resolve, 10));
  socket.destroy();
  if (times.length < count) throw new Error(`${times.length} of ${count} messages were acknowledged`);
  return times.sort((one, other) => one - other)[Math.floor(times.length * 0.99)]!;
}

/** Opens connections that then do nothing. Resolves when all have their CONNACK. */
export async function openIdle(port: number, count: number): Promise<{ close(): void }> {
  const sockets: Socket[] = [];
  const openSome = async (first: number): Promise<void> => {
    for (let index = first; index < count; index += 50) sockets.push(await open(port, `idle-${index}`));
  };
  await Promise.all(Array.from({ length: 50 }, (_, first) => openSome(first)));
  return { close: () => sockets.forEach((socket) => void socket.destroy()) };
}
