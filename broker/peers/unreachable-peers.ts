// Remembers why a node cannot connect to other nodes, for its log and for `blum doctor`. A request's own error often
// lacks the reason, because its time limit ends before the attempt to connect does.
import type { Clock, Logger } from "@blumfeld/core/base";
import { formatHostAndPort } from "@blumfeld/core/model/settings";
import type { PeerAddress } from "./peers.ts";

/** Shorter failures are normal while nodes start. */
const quietMs = 5000;
/** A node that was not needed for this long may be back. */
const staleMs = 10_000;

const reasons: Readonly<Record<string, string>> = {
  ENOTFOUND: "its host name is unknown",
  EAI_AGAIN: "its host name could not be looked up",
  ECONNREFUSED: "nothing listens there",
  EHOSTUNREACH: "there is no route to its host",
  ENETUNREACH: "there is no route to its network",
  ETIMEDOUT: "the connection timed out",
};

/** Explains the system's error code, and keeps it for those who search for it. */
export const connectReasonOf = (code: string): string => (code in reasons ? `${reasons[code]} (${code})` : code);

export interface UnreachablePeer {
  readonly nodeId: number;
  readonly address: string;
  readonly reason: string;
}

export const unreachableText = ({ address, nodeId, reason }: UnreachablePeer): string =>
  `${nodeId < 0 ? "the node" : `node ${nodeId}`} at ${address} cannot be reached: ${reason}`;

interface Trouble {
  readonly sinceMs: number;
  readonly lastMs: number;
  readonly peer: UnreachablePeer;
  readonly loggedReason: string | null;
}

export class UnreachablePeers {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #troubles = new Map<string, Trouble>();

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  onFailed({ host, id, port }: PeerAddress, reason: string): void {
    const nowMs = this.#clock.monotonicMs();
    this.#forgetStale(nowMs);
    const peer = { nodeId: id, address: formatHostAndPort(host, port), reason };
    const { loggedReason = null, sinceMs = nowMs } = this.#troubles.get(peer.address) ?? {};
    const isLasting = nowMs - sinceMs >= quietMs;
    if (isLasting && reason !== loggedReason) this.#logger.warn({ peer: id }, unreachableText(peer));
    this.#troubles.set(peer.address, { sinceMs, lastMs: nowMs, peer, loggedReason: isLasting ? reason : null });
  }

  onReached({ host, port }: PeerAddress): void {
    this.#troubles.delete(formatHostAndPort(host, port));
  }

  list(): UnreachablePeer[] {
    this.#forgetStale(this.#clock.monotonicMs());
    return [...this.#troubles.values()].flatMap(({ loggedReason, peer }) => (loggedReason === null ? [] : peer));
  }

  #forgetStale(nowMs: number): void {
    for (const [address, { lastMs }] of this.#troubles) if (nowMs - lastMs > staleMs) this.#troubles.delete(address);
  }
}
