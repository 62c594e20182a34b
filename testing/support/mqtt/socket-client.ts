// An MQTT client on a real socket for tests: sends any bytes, and waits for the packets that the server sends.
import { once } from "node:events";
import { connect as connectSocket, type Socket } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import type { Version } from "@blumfeld/mqtt/packets/packet.ts";
import { type ConnectFields, connect, type ServerPacket, ServerPackets } from "./client-packets.ts";

const waitMsMax = 15_000;

export class SocketClient {
  readonly version: Version;
  readonly socket: Socket;
  private readonly packets: ServerPackets;
  private readonly waiting: ServerPacket[] = [];
  private wake: (() => void) | null = null;
  private isEnded = false;

  private constructor(socket: Socket, version: Version) {
    this.socket = socket;
    this.version = version;
    this.packets = new ServerPackets(version);
    socket.on("error", () => {});
    socket.on("close", () => {
      this.isEnded = true;
      this.wake?.();
    });
    socket.on("data", (chunk: Buffer) => {
      this.waiting.push(...this.packets.push(chunk));
      this.wake?.();
    });
  }

  /** `tls`: the client's certificates, for a URL that begins with `mqtts:`. */
  static async open(url: string, version: Version = 5, tls: ConnectionOptions = {}): Promise<SocketClient> {
    const { hostname, port, protocol } = new URL(url);
    const place = { host: hostname, port: Number(port), noDelay: true };
    const isSecure = protocol === "mqtts:";
    const socket = isSecure ? connectTls({ ...place, ...tls }) : connectSocket(place);
    await once(socket, isSecure ? "secureConnect" : "connect");
    return new SocketClient(socket, version);
  }

  /** Opens a connection and sends a CONNECT. Resolves with the client and the CONNACK. */
  static async connect(url: string, version: Version, fields: ConnectFields): Promise<[SocketClient, ServerPacket]> {
    const client = await SocketClient.open(url, version);
    client.send(connect(version, fields));
    return [client, (await client.next())!];
  }

  send(...packets: readonly Uint8Array[]): void {
    this.socket.write(Buffer.concat(packets));
  }

  /** The next packet. Null if the server has closed the connection. */
  async next(): Promise<ServerPacket | null> {
    const deadline = Date.now() + waitMsMax;
    while (this.waiting.length === 0 && !this.isEnded) {
      const leftMs = deadline - Date.now();
      if (leftMs <= 0) throw new Error(`no packet came within ${waitMsMax} ms`);
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => {
        this.wake = resolve;
        timer = setTimeout(resolve, leftMs);
      });
      clearTimeout(timer);
    }
    return this.waiting.shift() ?? null;
  }

  /** Returns the next `count` packets, including those that have already arrived. Throws if the connection ends before that. */
  async take(count: number): Promise<ServerPacket[]> {
    const packets: ServerPacket[] = [];
    while (packets.length < count) {
      const packet = await this.next();
      if (packet === null) throw new Error(`the connection ended after ${packets.length} of ${count} packets`);
      packets.push(packet);
    }
    return packets;
  }

  /** Ends the connection without a DISCONNECT. */
  drop(): void {
    this.socket.destroy();
  }
}
