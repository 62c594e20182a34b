// A simulated MQTT client with a session that outlives its connections. It does what the standard asks of clients: it sends again what was not acknowledged,
// and delivers each message of QoS 2 once.
import type { Client } from "@blumfeld/mqtt/gateway/client.ts";
import type { Gateway } from "@blumfeld/mqtt/gateway/gateway.ts";
import { packetType } from "@blumfeld/mqtt/packets/packet.ts";
import { ack, connect, publish, type ServerPacket, ServerPackets, subscribe } from "./client-packets.ts";
import { simulatedChannel } from "./simulated-channel.ts";
import type { Process, VirtualClock } from "./virtual-clock.ts";

interface Outgoing {
  readonly topic: string;
  readonly payload: string;
  readonly qos: number;
  packetId: number;
  isReceived: boolean;
}

export class SimulatedClient {
  readonly id: string;
  /** The payloads that the program behind the client got, in their order. */
  readonly received: string[] = [];
  readonly queue: Outgoing[] = [];
  isSubscribed = false;
  private readonly clock: VirtualClock;
  private readonly filter: string | null;
  private readonly underWay = new Map<number, Outgoing>();
  /** Packet identifiers of messages of QoS 2 that were received and whose PUBREL has not come yet. */
  private readonly unreleased = new Set<number>();
  private server: Client | null = null;
  /** The current connection. `isAlive` becomes false when it ends. Packets of the client that have not arrived by then are lost. */
  private link: Process = { isAlive: false };
  private isReady = false;
  private lastId = 0;

  constructor(id: string, clock: VirtualClock, filter: string | null) {
    this.id = id;
    this.clock = clock;
    this.filter = filter;
  }

  get isConnected(): boolean {
    return this.link.isAlive;
  }

  get isDone(): boolean {
    return this.queue.length === 0 && this.underWay.size === 0;
  }

  connect(gateway: Gateway, process: Process): void {
    const link = { isAlive: true };
    this.link = link;
    const packets = new ServerPackets(4);
    const ended = (): void => {
      if (this.link !== link) return;
      link.isAlive = false;
      this.server = null;
      this.isReady = false;
    };
    const received = (packet: Buffer): void => {
      for (const one of packets.push(packet)) if (link.isAlive) this.onPacket(one);
    };
    const server = gateway.accept(simulatedChannel(this.clock, process, { received, ended }));
    this.server = server;
    this.send(connect(4, { clientId: this.id, isClean: false }));
  }

  /** Breaks the connection. The gateway hears of it a little later. */
  drop(process: Process): void {
    const { server } = this;
    this.link.isAlive = false;
    this.server = null;
    this.isReady = false;
    if (server !== null) this.clock.at(2, process, () => server.onClose());
  }

  /** Sends queued messages while fewer than ten are unacknowledged. */
  pump(): void {
    while (this.isReady && this.underWay.size < 10 && this.queue.length > 0) {
      const next = this.queue.shift()!;
      do this.lastId = (this.lastId % 20) + 1;
      while (this.underWay.has(this.lastId));
      next.packetId = this.lastId;
      this.underWay.set(next.packetId, next);
      this.send(publish(4, next));
    }
  }

  private send(packet: Buffer): void {
    const { link, server } = this;
    this.clock.at(1, link, () => server?.onBytes(packet));
  }

  private onPacket({ code, isSessionPresent, packetId, payload, qos, type }: ServerPacket): void {
    const outgoing = this.underWay.get(packetId);
    switch (type) {
      case packetType.connack:
        if (code !== 0) return;
        if (!isSessionPresent) this.unreleased.clear();
        this.isReady = true;
        for (const one of this.underWay.values())
          this.send(one.isReceived ? ack(packetType.pubrel, one.packetId) : publish(4, { ...one, isDuplicate: true }));
        if (this.filter !== null && !this.isSubscribed) this.send(subscribe(4, 1000, { [this.filter]: 2 }));
        return this.pump();
      case packetType.suback:
        this.isSubscribed = true;
        return;
      case packetType.publish:
        if (qos === 2 && this.unreleased.has(packetId)) return this.send(ack(packetType.pubrec, packetId));
        this.received.push(payload);
        if (qos === 2) this.unreleased.add(packetId);
        if (qos > 0) this.send(ack(qos === 1 ? packetType.puback : packetType.pubrec, packetId));
        return;
      case packetType.pubrel:
        this.unreleased.delete(packetId);
        return this.send(ack(packetType.pubcomp, packetId));
      case packetType.pubrec:
        if (outgoing !== undefined) outgoing.isReceived = true;
        return this.send(ack(packetType.pubrel, packetId));
      case packetType.puback:
      case packetType.pubcomp:
        this.underWay.delete(packetId);
        return this.pump();
    }
  }
}
