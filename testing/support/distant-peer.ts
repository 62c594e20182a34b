// A TCP proxy on loopback that puts a distance before a server, and counts the round trips that follow one another.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

export class DistantPeer implements Disposable {
  /** The delay of each response. It can be changed at any time. */
  roundTripMs = 0;
  /** The server's port on 127.0.0.1. A broker has to know the proxy's port first, so it can be set later. */
  serverPort: number;
  /**
   * The longest chain of requests of which each was sent after the response to the one before it. Requests that are
   * sent side by side count once, if all of them arrive within `roundTripMs`.
   */
  roundTrips = 0;
  /** The bytes that the server has sent. */
  downloadedBytes = 0;
  readonly #listener = createServer({ noDelay: true, allowHalfOpen: true }, (client) => this.#accept(client));
  readonly #sockets = new Set<Socket>();
  #countNumber = 0;

  private constructor(serverPort: number) {
    this.serverPort = serverPort;
  }

  static async start(serverPort = 0): Promise<DistantPeer> {
    const peer = new DistantPeer(serverPort);
    await once(peer.#listener.listen(0, "127.0.0.1"), "listening");
    return peer;
  }

  get port(): number {
    return (this.#listener.address() as AddressInfo).port;
  }

  /** Sets the distance, and counts from zero. */
  begin(roundTripMs: number): void {
    this.roundTripMs = roundTripMs;
    this.roundTrips = 0;
    this.downloadedBytes = 0;
    this.#countNumber++;
  }

  [Symbol.dispose](): void {
    this.#listener.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #accept(client: Socket): void {
    const server = connect({ host: "127.0.0.1", port: this.serverPort, noDelay: true });
    for (const socket of [client, server]) {
      this.#sockets.add(socket);
      // An error is followed by `close`.
      socket.on("error", () => {}).on("close", () => this.#sockets.delete(socket));
    }
    let request = { countNumber: -1, depth: 0 };
    let delivered = Promise.resolve();
    const later = (deliver: () => void): void => {
      const due = new Promise((resolve) => (this.roundTripMs > 0 ? setTimeout(resolve, this.roundTripMs) : resolve(0)));
      delivered = delivered.then(() => due).then(deliver);
    };
    client.on("data", (bytes: Buffer) => {
      request = { countNumber: this.#countNumber, depth: this.roundTrips + 1 };
      server.write(bytes);
    });
    server.on("data", (bytes: Buffer) => {
      const { countNumber, depth } = request;
      this.downloadedBytes += bytes.length;
      later(() => {
        if (countNumber === this.#countNumber) this.roundTrips = Math.max(this.roundTrips, depth);
        client.write(bytes);
      });
    });
    client.on("end", () => server.end()).on("close", () => server.destroy());
    server.on("close", () => later(() => client.end()));
  }
}
