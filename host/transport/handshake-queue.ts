// Decides which of the waiting TLS handshakes starts next. A handshake costs the broker up to some milliseconds before the peer has done any work, so a peer
// that leaves its handshakes half-way must not be able to start many.
//
// - Client addresses take turns, so that a flood from one address does not delay the handshakes of others.
// - An address may have only a few handshakes in progress. Each one that succeeds raises this limit by one, so the limit doubles with each round trip for many
//   real clients behind one address.
// - A handshake that stalls lowers the limit by one, down to a single handshake. It gives up its place, so that other clients of its address can start.
// - Of one address, the newest handshake starts first. If there are more than the broker can do, the oldest would reach their deadline before they finish.
import { addressHandshakesAtFirst } from "./tcp-limits.ts";

/** The handshakes from one address. Exists only while some of them have not ended. */
interface Peer<Handshake> {
  readonly address: string;
  newest: Place<Handshake> | null;
  /** How many handshakes have not ended, whatever their state is. */
  count: number;
  underWayCount: number;
  underWayMax: number;
}

/** A handshake's place in the queue. The waiting handshakes of one address form a linked list. */
export interface Place<Handshake> {
  readonly handshake: Handshake;
  readonly peer: Peer<Handshake>;
  older: Place<Handshake> | null;
  newer: Place<Handshake> | null;
  state: "waiting" | "running" | "stalled";
}

export class HandshakeQueue<Handshake> {
  private readonly peers = new Map<string, Peer<Handshake>>();
  /** The addresses that have a waiting handshake and may start it, in the order of their turns. */
  private readonly ready = new Set<Peer<Handshake>>();

  /** Whether `next` would return a handshake. */
  get hasNext(): boolean {
    return this.ready.size > 0;
  }

  get addressCount(): number {
    return this.peers.size;
  }

  add(address: string, handshake: Handshake): Place<Handshake> {
    let peer = this.peers.get(address);
    if (peer === undefined) {
      peer = { address, newest: null, count: 0, underWayCount: 0, underWayMax: addressHandshakesAtFirst };
      this.peers.set(address, peer);
    }
    const place: Place<Handshake> = { handshake, peer, older: peer.newest, newer: null, state: "waiting" };
    if (peer.newest !== null) peer.newest.newer = place;
    peer.newest = place;
    peer.count++;
    this.update(peer);
    return place;
  }

  /** Returns the handshake to start now, which then counts as in progress. Undefined if none may start. */
  next(): Handshake | undefined {
    const [peer] = this.ready;
    if (peer === undefined) return undefined;
    const place = peer.newest!;
    unlink(place);
    place.state = "running";
    peer.underWayCount++;
    this.ready.delete(peer);
    this.update(peer);
    return place.handshake;
  }

  /** Call this at most once, for a handshake that is in progress and has taken much longer than a real client needs. */
  stall(place: Place<Handshake>): void {
    const { peer } = place;
    place.state = "stalled";
    peer.underWayCount--;
    peer.underWayMax = Math.max(1, peer.underWayMax - 1);
    this.update(peer);
  }

  /** Call this once for each handshake, when it has ended, whether it had started or not. */
  remove(place: Place<Handshake>, outcome: "secured" | "failed"): void {
    const { peer } = place;
    peer.count--;
    if (place.state === "waiting") unlink(place);
    else if (place.state === "running") peer.underWayCount--;
    // A stalled handshake that succeeds after all was a slow client's, so its address also gets back what the stall has taken.
    if (outcome === "secured") peer.underWayMax += place.state === "stalled" ? 2 : 1;
    this.update(peer);
  }

  private update(peer: Peer<Handshake>): void {
    if (peer.newest !== null && peer.underWayCount < peer.underWayMax) this.ready.add(peer);
    else this.ready.delete(peer);
    if (peer.count === 0) this.peers.delete(peer.address);
  }
}

function unlink<Handshake>(place: Place<Handshake>): void {
  const { newer, older, peer } = place;
  if (older !== null) older.newer = newer;
  if (newer !== null) newer.older = older;
  else peer.newest = older;
  place.older = null;
  place.newer = null;
}
