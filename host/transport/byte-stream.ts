// A TCP connection as a stream of bytes, for a proxy that connects two peers. Reads and writes at the pace of the slower side, so that no bytes pile up in
// memory. Passes the bytes on unchanged, whatever their protocol.
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import type { TlsMaterial } from "@blumfeld/core/base";
import { listenOn } from "./listening.ts";
import { dialTcp, dialTls } from "./outgoing.ts";
import { dialOptions } from "./tls-context.ts";

export interface Place {
  readonly host: string;
  readonly port: number;
}

export class ByteStream implements AsyncIterable<Buffer> {
  /** `host:port` of the remote side. */
  readonly remoteName: string;
  /** The address of this machine that the connection uses. */
  readonly localHost: string;
  readonly #socket: Socket;

  constructor(socket: Socket) {
    this.#socket = socket;
    this.remoteName = `${plainHost(socket.remoteAddress)}:${socket.remotePort}`;
    this.localHost = plainHost(socket.localAddress);
    // The caller that awaits the stream gets the error. Without this listener the error would end the process.
    socket.on("error", () => {});
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  /** Iterates over the received bytes. Ends when the remote side closes the connection. Rejects if the connection breaks. */
  [Symbol.asyncIterator](): AsyncIterator<Buffer> {
    return this.#socket[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  }

  /** Sends `bytes`. Resolves when more can be sent, or when the connection is closed. */
  async send(bytes: Buffer): Promise<void> {
    if (this.#socket.destroyed || this.#socket.write(bytes)) return;
    await new Promise<void>((resolve) => {
      const go = (): void => {
        this.#socket.off("drain", go);
        this.#socket.off("close", go);
        resolve();
      };
      this.#socket.on("drain", go);
      this.#socket.on("close", go);
    });
  }

  /** Closes the connection after sending what was written. */
  end(): void {
    this.#socket.destroySoon();
  }

  onClosed(callback: () => void): void {
    this.#socket.once("close", callback);
  }

  destroy(): void {
    this.#socket.destroy();
  }
}

function plainHost(address: string | undefined): string {
  return (address ?? "").replace(/^::ffff:/, "");
}

export interface StreamListener {
  readonly port: number;
  /** Accepts no more connections. Open ones stay open. */
  close(): void;
}

/** Accepts TCP connections and passes each one to `onStream`. Port 0: any free port. Connections beyond `connectionsMax` are closed at once. */
export async function listenForStreams(
  { connectionsMax, host, port }: Place & { readonly connectionsMax: number },
  onStream: (stream: ByteStream) => void,
): Promise<StreamListener> {
  const serverOf = (): Server => {
    const server = createServer({ noDelay: true }, (socket) => onStream(new ByteStream(socket)));
    server.maxConnections = connectionsMax;
    return server;
  };
  const { port: bound, servers } = await listenOn({ host, port }, serverOf);
  return {
    port: bound,
    close: () => {
      for (const server of servers) server.close();
    },
  };
}

/** Connects to an address. The connection is encrypted if `material` is not null. */
export async function connectStream(
  { host, port }: Place,
  timeoutMs: number,
  material: TlsMaterial | null = null,
): Promise<ByteStream> {
  const socket = material === null ? dialTcp({ host, port }) : dialTls({ host, port, ...dialOptions(host, material) });
  try {
    await once(socket, material === null ? "connect" : "secureConnect", { signal: AbortSignal.timeout(timeoutMs) });
  } catch (error) {
    socket.destroy();
    if ((error as Error).name !== "AbortError") throw error;
    throw new Error(`${host}:${port} did not accept the connection within ${timeoutMs} ms`);
  }
  return new ByteStream(socket);
}
