// Two MQTT devices with lasting sessions: one has a plain subscription, and one is the only member of a shared one.
import { packetType } from "@blumfeld/mqtt/packets/packet.ts";
import { ack, connect, publish, ServerPackets, subscribe } from "../../../support/mqtt/client-packets.ts";
import { SocketClient } from "../../../support/mqtt/socket-client.ts";
import { requireSuccess } from "../machine/users.ts";
import { housekeeping } from "../waiting.ts";
import type { World } from "../world.ts";
import type { Part, Work } from "./part.ts";

const version = 5;
const neverExpires = { sessionExpirySeconds: 0xffff_ffff };
const failureCodeMin = 0x80;

async function expectSuccess(client: SocketClient, request: string): Promise<void> {
  const { code, codes } = (await client.take(1))[0]!;
  const worst = Math.max(code, ...codes);
  if (worst >= failureCodeMin) throw new Error(`${request} got the reason code 0x${worst.toString(16)}`);
}

/** With `received`, the session lasts, and the ids of its messages are added to that list. */
async function open(world: World, clientId: string, received?: number[]): Promise<SocketClient> {
  const { sasl, tls } = world.users.loginOf("app");
  const client = await SocketClient.open(world.machine.site.urlOf("mqtt"), version, tls);
  const packets = new ServerPackets(version);
  client.socket.on("data", (chunk: Buffer) => {
    for (const { packetId, payload, type } of packets.push(chunk)) {
      if (type !== packetType.publish) continue;
      received?.push(Number(payload));
      client.send(ack(packetType.puback, packetId));
    }
  });
  const session = received === undefined ? { isClean: true } : { isClean: false, properties: neverExpires };
  client.send(connect(version, { ...sasl, ...session, clientId, keepAliveSeconds: 0 }));
  await expectSuccess(client, "CONNECT");
  return client;
}

/** A message of QoS 2 from a lasting session needs a transaction, so a gateway that is about to end cannot accept it. */
export async function gatewayCommits(world: World): Promise<boolean> {
  try {
    const probe = await open(world, "probe", []);
    probe.send(publish(version, { topic: "probe", payload: "", qos: 2, packetId: 1 }));
    await expectSuccess(probe, "PUBLISH");
    probe.drop();
    // A clean start removes the session again.
    (await open(world, "probe")).drop();
    return true;
  } catch (error) {
    if (/ECONNREFUSED|ECONNRESET|the connection ended|got the reason code/.test(String(error))) return false;
    throw error;
  }
}

type Publication = Parameters<typeof publish>[1];

export async function publishAll(world: World, clientId: string, messages: readonly Publication[]): Promise<void> {
  const writer = await open(world, clientId);
  for (const message of messages) {
    writer.send(publish(version, { ...message, qos: 1, packetId: 1 }));
    await expectSuccess(writer, "PUBLISH");
  }
  writer.drop();
}

async function startDevice(world: World, name: string, filter: string): Promise<Work> {
  const changes = [{ name: "retention.ms", operation: "set", value: "-1" }] as const;
  await using admin = world.users.admin();
  requireSuccess(await admin.alterConfigs([{ type: "topic", name: "mqtt-messages", changes }]));
  const ids: number[] = [];
  let device = await open(world, name, ids);
  device.send(subscribe(version, 1, { [filter]: 1 }));
  await expectSuccess(device, "SUBSCRIBE");
  async function reconnect(): Promise<void> {
    if (device.socket.destroyed) device = await open(world, name, ids);
  }
  return {
    accept: (rows) =>
      publishAll(
        world,
        `${name}-writer`,
        rows.map(({ id }) => ({ topic: name, payload: `${id}` })),
      ),
    async output() {
      await reconnect();
      return [...ids];
    },
    holds: {
      async stopped() {
        device.drop();
        await housekeeping();
        return reconnect;
      },
    },
  };
}

const filters = { "mqtt-plain": "mqtt-plain", "mqtt-shared": "$share/devices/mqtt-shared" };

export const mqttSubscriptions = Object.entries(filters).map(
  ([name, filter]): Part => ({
    name,
    guarantee: { delivery: "at least once" },
    holds: ["stopped"],
    start: (world) => startDevice(world, name, filter),
  }),
);
