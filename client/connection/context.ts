// What all parts of one client share: its settings, its access to network, clock, timers and randomness (`ports`), and its deadlines.
import type { Clock, Logger, Network, Random, Timers, TlsMaterial } from "@blumfeld/core/base";
import type { ClientMetrics } from "../telemetry/client-metrics.ts";
import type { Authenticator } from "./broker-connection.ts";
import type { Deadlines } from "./deadlines.ts";
import type { ResolvedClientOptions } from "./options.ts";

/** The client's access to the network, clock, timers and randomness. */
export interface ClientPorts {
  readonly network: Network;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

export interface ClientContext extends ClientPorts {
  readonly options: ResolvedClientOptions;
  readonly deadlines: Deadlines;
  readonly logger: Logger;
  /** For what the program's own code does wrong. It is `logger` if the program has given one. */
  readonly programLogger: Logger;
  readonly authenticator: Authenticator | null;
  /**
   * Returns the certificates and keys for a new connection. Called for each one, so that changed certificates take effect. Null: connections are not encrypted.
   */
  readonly tls: (() => TlsMaterial) | null;
  readonly softwareVersion: string;
  /** Metrics for the cluster's operator; null: none are collected. */
  readonly metrics: ClientMetrics | null;
}

export const silentLogger: Logger = {
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
  child: () => silentLogger,
};
