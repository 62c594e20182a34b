// Chooses the host that a listener with the advertised host `auto` names to a client. Behind a container's published
// port, the connection's local address is not the one that the client has dialled.
import type { Logger } from "@blumfeld/core/base";

type Origin = "direct" | "host" | "elsewhere";

/** A listener whose clients have come through a published port, and were sent to their own loopback address. */
export interface PublishedPort {
  readonly listener: string;
  readonly port: number;
  /** The last such client that may be on another machine; null if there was none. */
  readonly remoteClient: string | null;
}

export class PublishedPorts {
  readonly #originOf: (local: string, remote: string) => Origin;
  readonly #logger: Logger;
  readonly #used = new Map<string, PublishedPort>();

  constructor(originOf: (local: string, remote: string) => Origin, logger: Logger) {
    this.#originOf = originOf;
    this.#logger = logger;
  }

  hostFor(
    listener: string,
    port: number,
    { localAddress, remoteAddress }: Record<"localAddress" | "remoteAddress", string>,
  ): string {
    const origin = this.#originOf(localAddress, remoteAddress);
    if (origin === "direct") return localAddress;
    const earlier = this.#used.get(listener)?.remoteClient ?? null;
    if (origin === "elsewhere" && earlier === null)
      this.#logger.warn(
        { listener, client: remoteAddress },
        `a client that may be on another machine was sent to 127.0.0.1:${port}; for such clients, set KAFKA_ADVERTISED_LISTENERS=${listener}://HOST:PORT to the address that they connect to, or BLUM_PUBLISHED_PORTS=off if they reach this container directly`,
      );
    this.#used.set(listener, { listener, port, remoteClient: origin === "elsewhere" ? remoteAddress : earlier });
    // With `localhost`, librdkafka would also try ::1, where a port is often not published.
    return "127.0.0.1";
  }

  list(): PublishedPort[] {
    return [...this.#used.values()];
  }
}
