// Listens in place of a server whose process has not started yet, and then gives that process the listening sockets and
// the waiting connections. Nothing is proxied, so connections keep their peer addresses, and TLS begins in the server.
import type { Server, Socket } from "node:net";
import { createServer } from "node:net";
import { type Accepted, onAccepted } from "../transport/accepted.ts";
import { type ListenPlace, listenOn } from "../transport/listening.ts";
import type { BoundPlace } from "./http-server.ts";
import type { PortChannel, PortMessage } from "./port-channel.ts";

export interface HeldPortOptions extends BoundPlace, Pick<ListenPlace, "isExact"> {
  /**
   * Gets the first bytes of each connection. Returns the whole response, or null if the connection has to wait for the
   * server. A connection that sends nothing causes no call. `isLocal` says whether the peer is on this machine.
   */
  respond(first: Buffer, isLocal: boolean): string | null;
}

const firstBytesMax = 4096;
const waitingCountMax = 4096;
const waitMsMax = 120_000;

export class HeldPort implements BoundPlace {
  readonly host: string;
  readonly port: number;
  readonly #options: HeldPortOptions;
  readonly #servers: Server[];
  /** The connections, each with the bytes that were read from it. */
  readonly #waiting = new Map<Socket, Buffer>();

  private constructor(options: HeldPortOptions, bound: BoundPlace, servers: readonly Server[]) {
    this.host = bound.host;
    this.port = bound.port;
    this.#options = options;
    this.#servers = [...servers];
    for (const server of servers) onAccepted(server, (accepted) => this.#accept(accepted));
  }

  /** Rejects with the system's error code, such as `EADDRINUSE`. */
  static async open(options: HeldPortOptions): Promise<HeldPort> {
    const bound = await listenOn(options, () => createServer({ pauseOnConnect: true }));
    return new HeldPort(options, bound, bound.servers);
  }

  /** False once the port is handed over or closed. */
  get isHeld(): boolean {
    return this.#servers.length > 0;
  }

  /** Hands the port over when the process at the other end calls `HttpServer.inherit`. */
  offerTo(channel: PortChannel, onFailure: (error: unknown) => void): void {
    channel.on("message", ({ port }) => {
      if (port !== "wanted") return;
      // If the process dies halfway, its successor must be able to bind the port.
      channel.on("disconnect", () => this.close());
      this.#handOver(channel).catch(onFailure);
    });
  }

  /** Ends the waiting connections with this response, because the server could not start. */
  refuse(response: string): void {
    for (const socket of this.#waiting.keys()) this.#end(socket, response);
  }

  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
    for (const socket of this.#waiting.keys()) socket.destroy();
  }

  async #handOver(channel: PortChannel): Promise<void> {
    const send = (message: PortMessage, handle?: Server | Socket): Promise<void> =>
      new Promise((resolve, reject) => channel.send(message, handle, (error) => (error ? reject(error) : resolve())));
    for (const server of this.#servers) await send({ port: "listener" }, server);
    for (const server of this.#servers.splice(0)) server.close();
    for (const [socket, first] of this.#waiting) {
      if (socket.destroyed) continue;
      socket.pause().setTimeout(0);
      await send({ port: "connection", first: first.toString("base64") }, socket);
      this.#waiting.delete(socket);
    }
    await send({ port: "done" });
  }

  #accept(accepted: Accepted): void {
    if (this.#waiting.size >= waitingCountMax) return accepted.close();
    const buffer = Buffer.alloc(firstBytesMax);
    const socket = accepted.toSocket({
      buffer: () => buffer,
      callback: (length) => {
        this.#onFirstBytes(socket, buffer.subarray(0, length));
        // This stops the reading at once, so all further bytes stay in the system's buffer for the server.
        return false;
      },
    });
    this.#waiting.set(socket, Buffer.alloc(0));
    socket.on("error", () => socket.destroy());
    socket.on("close", () => this.#waiting.delete(socket));
    socket.setTimeout(waitMsMax, () => socket.destroy());
    socket.resume();
  }

  #onFirstBytes(socket: Socket, first: Buffer): void {
    const isLocal = socket.remoteAddress !== undefined && socket.remoteAddress === socket.localAddress;
    const response = this.#options.respond(first, isLocal);
    if (response === null) this.#waiting.set(socket, first);
    else this.#end(socket, response);
  }

  #end(socket: Socket, response: string): void {
    this.#waiting.delete(socket);
    socket.end(response, () => socket.destroy());
  }
}
