// Connections from this node to other brokers and controllers. Requests of different kinds, such as heartbeats and replication, use separate connections to the
// same address (see `lane`), so that they never wait for each other. This class does not interpret responses, and does not retry. If a connection has failed,
// the next request waits until the back-off for that address is over. Responses refer to the received bytes, which are valid only in the round of the event
// loop in which they arrive.
import type { Clock, Logger, Network, Random, Timers } from "@blumfeld/core/base";
import type { ApiKey, RequestInitOf, ResponseOf } from "@blumfeld/core/protocol";
import type { PeerSecurity } from "../security/peer-security.ts";
import { PeerFailure } from "./peer-failure.ts";
import { PeerLink, type PeerLinkOptions } from "./peer-link.ts";
import type { UnreachablePeers } from "./unreachable-peers.ts";

export interface PeerAddress {
  /** The node's id; negative if it is not known yet, as for a bootstrap server. */
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

export interface PeerRequestOptions {
  /** The time limit from the call to the response, including the time to connect. */
  readonly timeoutMs: number;
  /** True if `timeoutMs` comes from a setting for this kind of request. Then request.timeout.ms does not limit it. */
  readonly hasOwnSetting?: boolean;
  /** The kind of request, if it needs its own connection. Requests to the same address and with the same lane share a connection, and are answered in order. */
  readonly lane?: string;
  /** The highest version to use, if the cluster's features limit it. */
  readonly versionMax?: number;
}

export interface Peers {
  /**
   * Resolves with the decoded response in the round of the event loop in which it arrives. Buffers in it are valid only in that round: copy or append them at
   * once. Uses the highest version that both nodes support. Rejects with PeerFailure if no valid response arrives.
   */
  request<Key extends ApiKey>(
    to: PeerAddress,
    key: Key,
    request: RequestInitOf<Key>,
    options: PeerRequestOptions,
  ): Promise<ResponseOf<Key>>;
  /** Closes the connections to a node that is gone or has moved. */
  forget(id: number): void;
  /** Rejects all requests in flight and all later ones. */
  close(): Promise<void>;
}

/**
 * The most connections to other nodes that stay open. Beyond this, the one that was idle longest is closed. A cluster of 200 nodes stays below it, with five
 * connections (lanes) to each node.
 */
export const peerLinkCountMax = 1_024;
const peerReconnectMsMin = 50;
const peerReconnectMsMax = 1_000;
/** Kafka's defaults of `socket.connection.setup.timeout.ms`, `….max.ms` and `request.timeout.ms`. */
export const peerTimesDefault: PeerTimes = { setupMs: 10_000, setupMsMax: 30_000, requestMsMax: 30_000 };

export interface PeerTimes {
  /** The time limit for opening a connection; doubled at each failure in a row, up to `setupMsMax`. */
  readonly setupMs: number;
  readonly setupMsMax: number;
  /** The time limit for requests that have no timeout setting of their own. */
  readonly requestMsMax: number;
}

export interface PeerConnectionsOptions {
  /** The client id with which this node appears in the logs and quotas of other nodes. The name of the connection (its lane) is appended. */
  readonly clientId: string;
  readonly network: Network;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly times?: PeerTimes;
  readonly unreachable?: UnreachablePeers;
  /** Encryption and login of the connections. Default: none. */
  readonly security?: PeerSecurity;
}

export class PeerConnections implements Peers {
  private readonly options: PeerConnectionsOptions;
  /** The connections, least recently used first. */
  private readonly links = new Map<string, PeerLink>();
  private isClosed = false;

  constructor(options: PeerConnectionsOptions) {
    this.options = options;
  }

  request<Key extends ApiKey>(
    to: PeerAddress,
    key: Key,
    request: RequestInitOf<Key>,
    options: PeerRequestOptions,
  ): Promise<ResponseOf<Key>> {
    if (this.isClosed) return Promise.reject(new PeerFailure("closed", to, "this node is closing"));
    const { requestMsMax } = this.options.times ?? peerTimesDefault;
    const timeoutMs = options.hasOwnSetting ? options.timeoutMs : Math.min(options.timeoutMs, requestMsMax);
    return this.link(to, options.lane ?? "control").request(key, request, { ...options, timeoutMs });
  }

  private link(to: PeerAddress, lane: string): PeerLink {
    const name = `${to.id} ${to.host}:${to.port} ${lane}`;
    const known = this.links.get(name);
    if (known !== undefined) {
      this.links.delete(name);
      this.links.set(name, known);
      return known;
    }
    this.makeRoom();
    const { setupMs, setupMsMax } = this.options.times ?? peerTimesDefault;
    const options: PeerLinkOptions = {
      ...this.options,
      clientId: `${this.options.clientId}-${lane}`,
      reconnectMsMin: peerReconnectMsMin,
      reconnectMsMax: peerReconnectMsMax,
      setupMs,
      setupMsMax,
    };
    const link = new PeerLink(to, options);
    this.links.set(name, link);
    return link;
  }

  private makeRoom(): void {
    if (this.links.size < peerLinkCountMax) return;
    for (const [name, link] of this.links) {
      if (!link.isIdle) continue;
      link.close("the connection was closed to make room for another");
      this.links.delete(name);
      return;
    }
  }

  forget(id: number): void {
    for (const [name, link] of [...this.links]) {
      if (link.address.id !== id) continue;
      this.links.delete(name);
      link.close("the node left the cluster or has a new address");
    }
  }

  close(): Promise<void> {
    this.isClosed = true;
    for (const link of this.links.values()) link.close("this node is closing");
    this.links.clear();
    return Promise.resolve();
  }
}
