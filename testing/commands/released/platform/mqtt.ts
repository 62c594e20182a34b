// What the MQTT gateway stores: sessions with their subscriptions, the messages that wait for them, and retained
// messages.
import { packetType, type Version } from "@blumfeld/mqtt/packets/packet.ts";
import {
  ack,
  disconnect,
  type PublishFields,
  pingreq,
  publish,
  subscribe,
} from "../../../support/mqtt/client-packets.ts";
import { SocketClient } from "../../../support/mqtt/socket-client.ts";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "./site.ts";

const devices = [
  { clientId: "old", version: 4, filters: { "old/#": 1, "all/+": 1 } },
  { clientId: "new", version: 5, filters: { "new/#": 2, "all/+": 2 } },
] as const;

/** What each client must get from the current build, up to the message `end`. */
const expected = [
  "old: session present",
  "old: old/a unacknowledged qos 1",
  "old: old/b waiting qos 1",
  "old: all/c for both qos 1",
  "old: old/d later qos 1",
  "old: all/end end qos 1",
  "new: session present",
  "new: new/b waiting qos 2 text/plain subscription 9",
  "new: all/c for both qos 2 subscription 9",
  "new: new/d later qos 2 subscription 9",
  "new: all/end end qos 2 subscription 9",
  "visitor: kept/a second qos 2 retained text/plain",
  "visitor: kept/b größer qos 2 retained",
  "visitor: all/end end qos 2",
];

async function connect(site: Site, version: Version, clientId: string, isClean: boolean) {
  // The longest expiry means that the session never ends.
  const properties = isClean ? {} : { sessionExpirySeconds: 0xffff_ffff };
  return site.until(`the gateway accepts ${clientId}`, async () => {
    const url = `mqtt://127.0.0.1:${site.portOf("mqtt")}`;
    const [client, connack] = await SocketClient.connect(url, version, { clientId, isClean, properties });
    if (connack?.code === 0) return { client, isPresent: connack.isSessionPresent };
    client.drop();
    return false;
  });
}

async function expectPacket(client: SocketClient, type: number): Promise<number> {
  const packet = await client.next();
  if (packet?.type !== type) throw new Error(`expected a packet of type ${type}, and got ${JSON.stringify(packet)}`);
  return packet.packetId;
}

async function publishAll(site: Site, messages: readonly PublishFields[]): Promise<void> {
  const { client } = await connect(site, 5, "writer", true);
  for (const message of messages) {
    client.send(publish(5, { ...message, qos: 2, packetId: 1 }));
    await expectPacket(client, packetType.pubrec);
    client.send(ack(packetType.pubrel, 1));
    await expectPacket(client, packetType.pubcomp);
  }
  client.drop();
}

async function messagesOf(client: SocketClient, name: string): Promise<string[]> {
  const lines: string[] = [];
  for (let packet = await client.next(); packet !== null; packet = await client.next()) {
    if (packet.type !== packetType.publish) continue;
    const { payload, properties, qos, retain, topic } = packet;
    const ids = properties.subscriptionIds?.map((id) => `subscription ${id}`) ?? [];
    const facts = [topic, payload, `qos ${qos}`, retain && "retained", properties.contentType, ...ids];
    lines.push(`${name}: ${facts.filter(Boolean).join(" ")}`);
    if (payload === "end") break;
  }
  client.drop();
  return lines;
}

export const storedSessions: Stored = {
  name: "MQTT sessions",
  async fill(site) {
    await site.startService("mqtt");
    const clients: SocketClient[] = [];
    for (const { clientId, filters, version } of devices) {
      const { client } = await connect(site, version, clientId, false);
      client.send(subscribe(version, 1, filters, { subscriptionIds: [9] }));
      await expectPacket(client, packetType.suback);
      clients.push(client);
    }
    const [old, current] = clients as [SocketClient, SocketClient];
    await publishAll(site, [
      { topic: "old/a", payload: "unacknowledged" },
      { topic: "new/a", payload: "delivered, and must not come again" },
    ]);
    await expectPacket(old, packetType.publish);
    const packetId = await expectPacket(current, packetType.publish);
    current.send(ack(packetType.pubrec, packetId));
    await expectPacket(current, packetType.pubrel);
    current.send(ack(packetType.pubcomp, packetId), pingreq);
    await expectPacket(current, packetType.pingresp);
    for (const client of clients) client.send(disconnect(client.version));
    await site.until("both sessions are stored as disconnected", async () => {
      const rows = new Map((await site.recordsOf("_mqtt_sessions")).map(({ key, value }) => [key, value]));
      return devices.every(({ clientId }) => rows.get(`session:${clientId}`)?.includes('"isConnected":false'));
    });
    for (const client of clients) client.drop();
    const properties = { contentType: "text/plain" };
    await publishAll(site, [
      { topic: "old/b", payload: "waiting" },
      { topic: "new/b", payload: "waiting", properties },
      { topic: "all/c", payload: "for both" },
      { topic: "kept/a", payload: "first", retain: true },
      { topic: "kept/a", payload: "second", retain: true, properties },
      { topic: "kept/b", payload: "größer", retain: true },
      { topic: "kept/c", payload: "withdrawn", retain: true },
      { topic: "kept/c", payload: "", retain: true },
    ]);
    return expected;
  },
  async resume(site, before) {
    await site.startService("mqtt");
    const lines: string[] = [];
    const readers = new Map<string, SocketClient>();
    for (const { clientId, version } of devices) {
      const { client, isPresent } = await connect(site, version, clientId, false);
      lines.push(`${clientId}: session ${isPresent ? "present" : "lost"}`);
      if (isPresent) readers.set(clientId, client);
      else client.drop();
    }
    const { client } = await connect(site, 5, "visitor", true);
    client.send(subscribe(5, 1, { "kept/#": 2, "all/end": 2 }));
    await expectPacket(client, packetType.suback);
    readers.set("visitor", client);
    await publishAll(site, [
      { topic: "old/d", payload: "later" },
      { topic: "new/d", payload: "later" },
      { topic: "all/end", payload: "end" },
    ]);
    for (const [name, reader] of readers) lines.push(...(await messagesOf(reader, name)));
    return differencesOf(before, lines);
  },
  async damage(site) {
    await site.erase("_mqtt_sessions", /^session:old$/);
    await site.erase("_mqtt_retained", /kept\/b/);
    return [/old: session lost/, /kept\/b/];
  },
};
