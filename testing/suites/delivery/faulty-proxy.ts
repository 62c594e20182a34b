// A TCP proxy on loopback between a connector and its server. A fault begins when a chosen string passes, such as the
// id of a row, so it hits the same place in every protocol and at every speed.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

type Direction = "request" | "response";

interface Link {
  readonly client: Socket;
  readonly server: Socket;
  /** The end of what has passed in each direction, because a marker may be split between two reads. */
  readonly tails: Record<Direction, string>;
  isMuted: boolean;
}

interface Trigger {
  readonly direction: Direction;
  /** The strings that still have to pass, in this order. */
  readonly markers: string[];
  readonly fault: "outage" | "mute";
}

const tailCharsMax = 64;

export class FaultyProxy implements Disposable {
  /** How many connections were refused during outages. */
  refusedCount = 0;
  readonly #listener = createServer((client) => this.#accept(client));
  readonly #links = new Set<Link>();
  readonly #serverPort: () => number;
  #trigger: Trigger | null = null;
  #isDown = false;

  private constructor(serverPort: () => number) {
    this.#serverPort = serverPort;
  }

  static async start(serverPort: () => number): Promise<FaultyProxy> {
    const proxy = new FaultyProxy(serverPort);
    await once(proxy.#listener.listen(0, "127.0.0.1"), "listening");
    return proxy;
  }

  get port(): number {
    return (this.#listener.address() as AddressInfo).port;
  }

  /** Whether the fault that was last planned has begun. */
  get hasFired(): boolean {
    return this.#trigger === null;
  }

  /** Begins an outage when `marker` is about to pass. The bytes with the marker are lost. */
  failAt(direction: Direction, marker: string): void {
    this.#trigger = { direction, markers: [marker], fault: "outage" };
  }

  /** Delivers the request with the last of these markers, and drops all later responses on its connection. */
  muteAfter(markers: readonly string[]): void {
    this.#trigger = { direction: "request", markers: [...markers], fault: "mute" };
  }

  /** Closes all connections, and refuses new ones until `restore`. */
  fail(): void {
    this.#isDown = true;
    this.disconnect();
  }

  restore(): void {
    this.#isDown = false;
  }

  disconnect(): void {
    for (const link of this.#links) this.#close(link);
  }

  [Symbol.dispose](): void {
    this.#listener.close();
    this.disconnect();
  }

  #accept(client: Socket): void {
    // A socket's error is followed by `close`, which ends the link.
    client.on("error", () => {});
    if (this.#isDown) {
      this.refusedCount++;
      client.resetAndDestroy();
      return;
    }
    const server = connect({ host: "127.0.0.1", port: this.#serverPort(), noDelay: true });
    const link: Link = { client, server, tails: { request: "", response: "" }, isMuted: false };
    this.#links.add(link);
    client.setNoDelay(true);
    client.on("data", (bytes: Buffer) => this.#pass(link, "request", bytes));
    server.on("data", (bytes: Buffer) => this.#pass(link, "response", bytes));
    server.on("error", () => {});
    // `end` still delivers the last bytes, such as an acknowledgement just before the connection is closed.
    client.on("close", () => server.end());
    server.on("close", () => client.end());
  }

  #pass(link: Link, direction: Direction, bytes: Buffer): void {
    const fault = this.#faultAt(link, direction, bytes);
    if (fault === "outage") this.fail();
    if (fault === "mute") link.isMuted = true;
    if (!this.#links.has(link)) return;
    if (direction === "request") link.server.write(bytes);
    else if (!link.isMuted) link.client.write(bytes);
  }

  #faultAt(link: Link, direction: Direction, bytes: Buffer): Trigger["fault"] | null {
    const trigger = this.#trigger;
    if (trigger?.direction !== direction) return null;
    let text = link.tails[direction] + bytes.toString("latin1");
    for (const marker of [...trigger.markers]) {
      const index = text.indexOf(marker);
      if (index < 0) {
        link.tails[direction] = text.slice(-tailCharsMax);
        return null;
      }
      text = text.slice(index + marker.length);
      trigger.markers.shift();
    }
    this.#trigger = null;
    return trigger.fault;
  }

  #close(link: Link): void {
    this.#links.delete(link);
    link.client.destroy();
    link.server.destroy();
  }
}
