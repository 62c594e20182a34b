// The proxy of `blum sniff`. Listens on a separate port for each broker, and replaces the brokers' addresses in responses by its own. So clients connect to
// every broker through the proxy.
import type { TlsMaterial } from "@blumfeld/core/base";
import { type ByteStream, connectStream, listenForStreams, type StreamListener } from "@blumfeld/host/transport";
import type { Address } from "./addresses.ts";
import type { ExchangePrinter } from "./exchange-printer.ts";
import { NoFrame } from "./frame-splitter.ts";
import { type HeldBytes, SniffedConnection } from "./sniffed-connection.ts";

const brokersMax = 1000;
export const connectionsMax = 1000;
const connectMsMax = 10_000;

export interface ProxyOptions {
  readonly listen: Address;
  readonly to: Address;
  /** Returns the TLS settings for connections to the cluster. Null if the cluster does not use TLS. Clients always connect to the proxy without TLS. */
  readonly tls: (() => TlsMaterial) | null;
  /** The host that clients receive as the brokers' host. Null: the host that the client connected to. */
  readonly advertisedHost: string | null;
  readonly printer: ExchangePrinter;
  readonly isWanted: (apiKey: number) => boolean;
  readonly nowMs: () => number;
  /** Reports problems with connections to the user. */
  readonly printProblem: (text: string) => void;
}

export class SniffingProxy {
  readonly #options: ProxyOptions;
  /** The port on which the proxy listens for each broker, by the broker's `host:port`. */
  readonly #ports = new Map<string, Promise<number>>();
  readonly #listeners: StreamListener[] = [];
  readonly #streams = new Set<ByteStream>();
  readonly #held: HeldBytes = { count: 0 };

  constructor(options: ProxyOptions) {
    this.#options = options;
  }

  /** Begins to listen for clients of the broker that the option `to` names. Resolves with the proxy's port for this broker. */
  start(): Promise<number> {
    const { listen, to } = this.#options;
    const port = this.#listen(to, listen.port);
    this.#ports.set(keyOf(to), port);
    return port;
  }

  close(): void {
    for (const listener of this.#listeners) listener.close();
    for (const stream of this.#streams) stream.destroy();
  }

  async #listen(broker: Address, port: number): Promise<number> {
    const { host } = this.#options.listen;
    const listener = await listenForStreams(
      { host, port, connectionsMax },
      (client) => void this.#onClient(client, broker),
    );
    this.#listeners.push(listener);
    return listener.port;
  }

  async #ownAddressOf(address: Address, client: ByteStream): Promise<Address> {
    const key = keyOf(address);
    let port = this.#ports.get(key);
    if (port === undefined) {
      if (this.#ports.size >= brokersMax) throw new Error(`more than ${brokersMax} brokers`);
      port = this.#listen({ ...address }, 0);
      this.#ports.set(key, port);
    }
    // Without `advertisedHost`, return the host that the client has already reached.
    return { host: this.#options.advertisedHost ?? client.localHost, port: await port };
  }

  async #onClient(client: ByteStream, address: Address): Promise<void> {
    const { isWanted, nowMs, printer, printProblem, tls } = this.#options;
    const brokerName = keyOf(address);
    this.#keep(client);
    try {
      const broker = this.#keep(await connectStream(address, connectMsMax, tls?.() ?? null));
      const ownAddressOf = (other: Address, from: ByteStream): Promise<Address> => this.#ownAddressOf(other, from);
      await new SniffedConnection({
        client,
        broker,
        brokerName,
        printer,
        isWanted,
        ownAddressOf,
        nowMs,
        held: this.#held,
      }).run();
    } catch (error) {
      const problem = problemOf(error as NodeJS.ErrnoException);
      if (problem !== null) printProblem(`${client.remoteName} → ${brokerName}: ${problem}`);
    } finally {
      client.end();
    }
  }

  #keep(stream: ByteStream): ByteStream {
    this.#streams.add(stream);
    stream.onClosed(() => this.#streams.delete(stream));
    return stream;
  }
}

function keyOf({ host, port }: Address): string {
  return `${host}:${port}`;
}

/** Returns what to tell the user about a failed connection. Returns null if one side has simply ended the connection. */
function problemOf(error: NodeJS.ErrnoException): string | null {
  if (["ECONNRESET", "EPIPE", "ERR_STREAM_PREMATURE_CLOSE"].includes(error.code ?? "")) return null;
  if (error instanceof NoFrame)
    return `${error.message}: this is not Kafka's protocol, or it is encrypted; connect to the proxy without TLS`;
  return error.message;
}
