// A proxy that stands for a server's machine. The machine can vanish without a reset, and return at another loopback address.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { deafen, portOf, socketsOf } from "./kernel-sockets.ts";

export class MovingPeer implements Disposable {
  /** The same at every address. */
  port = 0;
  readonly #serverPort: number;
  readonly #listeners: Server[] = [];
  readonly #outer = new Set<Socket>();
  readonly #inner = new Set<Socket>();

  private constructor(serverPort: number) {
    this.#serverPort = serverPort;
  }

  static async start(serverPort: number): Promise<MovingPeer> {
    const peer = new MovingPeer(serverPort);
    await peer.comeBack();
    return peer;
  }

  /** Where its name leads. */
  get address(): string {
    return `127.0.0.${10 + this.#listeners.length}`;
  }

  /** The server behind the proxy loses its sessions, as the successor in a failover would not have them. */
  vanish(): void {
    for (const socket of socketsOf([process.pid])) if (portOf(socket.local) === this.port) deafen(socket);
    for (const socket of this.#inner) socket.destroy();
  }

  async comeBack(): Promise<void> {
    const listener = createServer({ noDelay: true }, (outer) => {
      const inner = connect({ host: "127.0.0.1", port: this.#serverPort, noDelay: true });
      this.#outer.add(outer.on("error", () => inner.destroy()).on("close", () => this.#outer.delete(outer)));
      this.#inner.add(inner.on("error", () => outer.destroy()).on("close", () => this.#inner.delete(inner)));
      outer.pipe(inner).pipe(outer);
    });
    this.#listeners.push(listener);
    await once(listener.listen(this.port, this.address), "listening");
    this.port = (listener.address() as AddressInfo).port;
  }

  [Symbol.dispose](): void {
    for (const listener of this.#listeners) listener.close();
    for (const socket of [...this.#outer, ...this.#inner]) socket.destroy();
  }
}
