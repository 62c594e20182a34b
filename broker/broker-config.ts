// The broker's settings that are read once, at start: listeners, limits for connections and requests, and features. Each has a type and a unit.
import type { Uuid } from "@blumfeld/core/base";

export interface ListenerConfig {
  /** The listener's name, such as `PLAINTEXT` or `INTERNAL`, not its protocol. */
  readonly name: string;
  readonly host: string;
  /** The port to bind. With 0 the system chooses a free port. */
  readonly port: number;
  readonly isInterBroker: boolean;
  /** The host that clients are told in metadata responses. Null: the address to which the listener is bound. */
  readonly advertisedHost: string | null;
  readonly advertisedPort: number | null;
  /** If true, each client is told the address that it has itself connected to. Other nodes are always told `advertisedHost`. */
  readonly isDialledAdvertised?: boolean;
}

export interface BrokerConfig {
  readonly nodeId: number;
  readonly rack: string | null;
  readonly directoryIds: readonly Uuid[];
  readonly listeners: readonly ListenerConfig[];
  /** socket.listen.backlog.size: how many connections may wait to be accepted. */
  readonly backlog?: number;
  readonly requestBytesMax: number;
  readonly connectionsMax: number;
  readonly connectionsPerIpMax: number;
  /** max.connections.per.ip.overrides: for single addresses, how many connections each may have open. */
  readonly connectionsPerIpMaxOf: ReadonlyMap<string, number>;
  readonly connectionRateMax: number;
  /** Returns the connection limits of a single listener: listener.name.….max.connections and ….max.connection.creation.rate. */
  readonly ofListener?: (name: string) => { readonly connectionsMax: number; readonly connectionRateMax: number };
  readonly fetchSessionCountMax: number;
  readonly fetchBytesMax: number;
  readonly isUnstableApiVersionsEnabled: boolean;
  /** For each feature, such as group.version, the lowest and the highest level that this broker supports. */
  readonly supportedFeatures: readonly {
    readonly name: string;
    readonly minVersion: number;
    readonly maxVersion: number;
  }[];
  /** Requests that take longer than this are logged. Null: none are logged. */
  readonly slowRequestMs: number | null;
}
