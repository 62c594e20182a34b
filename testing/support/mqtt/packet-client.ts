// A simulated MQTT client that sends exactly the packets that a test gives it, and returns the packets that it got.
import type { Client } from "@blumfeld/mqtt/gateway/client.ts";
import type { Version } from "@blumfeld/mqtt/packets/packet.ts";
import { type ConnectFields, connect, type ServerPacket, ServerPackets } from "./client-packets.ts";
import { simulatedChannel } from "./simulated-channel.ts";
import type { SimulatedCluster } from "./simulated-cluster.ts";

/** How long `exchange` lets the simulation run. No exchange takes that long. */
const exchangeMs = 500;

export class PacketClient {
  isEnded = false;
  private readonly cluster: SimulatedCluster;
  private readonly server: Client;
  private got: ServerPacket[] = [];

  constructor(cluster: SimulatedCluster, gateway: string, version: Version = 5) {
    const { gateway: core, process } = cluster.running.get(gateway)!;
    const packets = new ServerPackets(version);
    this.cluster = cluster;
    this.server = core.accept(
      simulatedChannel(cluster.clock, process, {
        received: (bytes) => void this.got.push(...packets.push(bytes)),
        ended: () => {
          this.isEnded = true;
        },
      }),
    );
  }

  /** Connects, and returns the client with its CONNACK. */
  static open(
    cluster: SimulatedCluster,
    gateway: string,
    fields: ConnectFields,
  ): readonly [client: PacketClient, connack: ServerPacket | undefined] {
    const client = new PacketClient(cluster, gateway);
    const [connack, ...rest] = client.exchange(connect(5, fields));
    client.got = rest;
    return [client, connack];
  }

  /** Sends the packets. No simulated time passes. */
  send(...packets: readonly Buffer[]): void {
    for (const packet of packets) this.server.onBytes(packet);
  }

  /** Sends the packets, and runs the simulation until all responses must have come. Returns the packets that the client got. */
  exchange(...packets: readonly Buffer[]): readonly ServerPacket[] {
    this.send(...packets);
    this.cluster.clock.run(exchangeMs);
    return this.got.splice(0);
  }

  drop(): void {
    this.server.onClose();
    this.cluster.clock.run(exchangeMs);
  }
}
