// One listener of the broker: binds its address, accepts or refuses connections, and creates a session for each.
import { type Connection, type Network, type NetworkListener, Roster } from "@blumfeld/core/base";
import type { ListenerConfig } from "../broker-config.ts";
import type { ListenerSecurity } from "../security/listener-security.ts";
import type { Router } from "../session/router.ts";
import { Session } from "../session/session.ts";
import type { ConnectionLimits } from "./connection-limits.ts";
import type { PublishedPorts } from "./published-ports.ts";

let sessionCount = 0;

export interface ListenerOptions {
  readonly backlog?: number | undefined;
  readonly publishedPorts?: PublishedPorts | undefined;
  /**
   * If true, the listener accepts connections even when the broker has reached its limit for all connections together. This is for the listener that brokers
   * use among themselves: they must reach each other however many clients there are.
   */
  readonly isProtected: boolean;
  /**
   * Whether requests can be answered already. While this returns false, connections are refused. The port is bound earlier, because the node must know its port
   * before it can answer requests, for example to register as a broker. Default: always true.
   */
  readonly isReady?: () => boolean;
  /** Encryption and authentication for new connections. Default: none. */
  readonly security?: ListenerSecurity | undefined;
}

export class Listener {
  readonly config: ListenerConfig;
  private readonly network: Network;
  private readonly router: Router;
  private readonly limits: ConnectionLimits;
  private readonly sessions = new Roster<Session>();
  private readonly options: ListenerOptions;
  private bound: NetworkListener | null = null;

  constructor(
    config: ListenerConfig,
    network: Network,
    router: Router,
    limits: ConnectionLimits,
    options: ListenerOptions,
  ) {
    this.options = options;
    this.config = config;
    this.network = network;
    this.router = router;
    this.limits = limits;
  }

  /** Binds the listener's address. Rejects with the system's error code if the address cannot be bound. */
  async start(): Promise<void> {
    const { advertisedHost, host, isDialledAdvertised = false, isInterBroker, name } = this.config;
    const { backlog, isProtected, isReady, security } = this.options;
    const key = { name, isProtected };
    const tls = security?.tlsFor(name);
    this.bound = await this.network.listen(
      {
        host: this.config.host,
        port: this.config.port,
        ...(backlog === undefined ? {} : { backlog }),
        admit: (address) => (isReady?.() === false ? -1 : this.limits.admit(address, key)),
        dismissed: (address) => this.limits.release(address, key),
        ...(tls === undefined ? {} : { tls }),
        unsecured: (client, reason) =>
          this.router.log.warn(
            "handshake",
            { listener: name, client },
            `the connection was closed during the TLS handshake: ${reason}`,
          ),
      },
      (connection) => {
        const session = new Session(
          connection,
          this.router,
          {
            id: ++sessionCount,
            listenerName: name,
            isInterBroker,
            authentication: security?.authenticationFor(name, connection.remoteAddress) ?? null,
            dialled: isDialledAdvertised
              ? { host: this.dialledHostOf(connection), registeredHost: advertisedHost ?? host }
              : null,
          },
          (ended) => {
            this.sessions.delete(ended);
            this.limits.release(connection.remoteAddress, key);
          },
        );
        this.sessions.add(session);
        const principal = security?.principalOf(name, connection.tls);
        if (principal === null)
          session.close("no rule of ssl.principal.mapping.rules matches the client's certificate");
        else if (principal !== undefined) session.onAuthenticated(principal);
        return session;
      },
    );
  }

  private dialledHostOf(connection: Connection): string {
    const { advertisedPort, name } = this.config;
    return (
      this.options.publishedPorts?.hostFor(name, advertisedPort ?? this.port, connection) ?? connection.localAddress
    );
  }

  /** The port to which the listener is bound, also if the configured port is 0 (any free port). */
  get port(): number {
    return this.bound?.port ?? this.config.port;
  }

  get sessionCount(): number {
    return this.sessions.size;
  }

  /** Stops listening: new connections are refused, and open ones stay open. */
  async stopAccepting(): Promise<void> {
    await this.bound?.close();
  }

  /** Closes the connections after their queued answers are sent. */
  closeSessions(): void {
    for (const session of this.sessions.all()) session.end();
  }
}
