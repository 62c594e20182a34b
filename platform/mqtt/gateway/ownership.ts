// Which gateway has which session. A client may connect to any gateway; its session moves there through the topic of sessions:
//
//   1. The gateway with the new connection writes a claim.
//   2. The owner disconnects its client, and writes the session with the new owner's name.
//   3. The new owner reads that, and answers its client.
//
// If a gateway is gone, the leader of the remaining gateways takes over its sessions. If the lost gateway starts again before that, it continues them itself.
// In both cases the brokers first shut out the producer of its old process. So a process that was only suspended cannot write its old state over the new one.
// A gateway that has shut down in an orderly way is not fenced: it stores nothing more, and its next process may already be using the same transactional id.

import { limits } from "../base/limits.ts";
import { earlierOf, laterOf } from "../base/places.ts";
import { reason } from "../packets/reason-codes.ts";
import type { Session } from "../session/session.ts";
import { restoreSession } from "../session/session-row.ts";
import type { Client } from "./client.ts";
import type { Gateway } from "./gateway.ts";

/** Called with null when the session can be opened on this gateway, or with a reason code if the client is refused. */
type Taken = (code: number | null) => void;

interface Arrival {
  readonly client: Client;
  readonly done: Taken;
  readonly sinceMs: number;
  /** The gateway that was asked to hand over the client's session. Null if none was asked yet. */
  owner: string | null;
}

/**
 * How long a gateway that was never seen in the group may be missing before it counts as lost. It may still be joining: a gateway writes that it exists before
 * it joins the group of gateways.
 */
const joiningMsMax = 60_000;

export class Ownership {
  readonly #gateway: Gateway;
  readonly #arrivals = new Map<string, Arrival>();
  /** For each gateway that is not in the group, since when it has been missing. `seen` has the gateways that were in the group before. */
  readonly #missing = new Map<string, number>();
  readonly #seen = new Set<string>();
  /** The gateways whose sessions this gateway adopts. A gateway stays here until the deletion of its record has been read back. */
  readonly #adopting = new Set<string>();
  /**
   * Client identifiers whose sessions have ended and whose records are being deleted. Until that is done, this gateway may still read older records of these
   * sessions, which must not bring the sessions back.
   */
  readonly #removed = new Set<string>();
  /** Client identifiers whose sessions name an owner that has no record. This happens if a session is handed over to a gateway that is already gone. */
  readonly #orphans = new Set<string>();

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Gets the session of a client identifier from the gateway that has it. Calls back when no other gateway has it any more. */
  take(clientId: string, client: Client, done: Taken): void {
    const { ports, sessions, table } = this.#gateway;
    const earlier = this.#arrivals.get(clientId);
    this.#arrivals.delete(clientId);
    earlier?.done(reason.serverBusy);
    const session = sessions.get(clientId);
    const owner = session === undefined ? table.ownerOf(clientId) : session.nextOwner;
    if (owner === null || owner === ports.members.self) return done(null);
    const isLeaving = session !== undefined;
    this.#arrivals.set(clientId, { client, done, sinceMs: this.#gateway.nowMs(), owner: isLeaving ? null : owner });
    // If this gateway is still handing the session over to another gateway, do not claim it back yet: the claim would reach the other gateway before the
    // session does. `onSession` sends the claim once the other gateway has the session.
    if (!isLeaving) this.#claim(clientId);
  }

  /**
   * Called when the stored session of a client identifier has changed. Makes this gateway's sessions agree with it. If a client waits here for the session,
   * claims the session from its owner, or lets the client go on if no other gateway has the session any more.
   */
  onSession(clientId: string): void {
    const { ports, sessions, table } = this.#gateway;
    const owner = table.ownerOf(clientId);
    if (table.isPersistent(clientId)) this.#gateway.room.release(clientId);
    if (owner !== ports.members.self) this.#removed.delete(clientId);
    if (this.#isUnknown(owner)) this.#orphans.add(clientId);
    const own = sessions.get(clientId);
    // The new owner has the session now. This gateway has kept the session until now, and forgets it here.
    if (own !== undefined && own.nextOwner !== null && own.nextOwner === owner) this.#gateway.forget(own);
    const arrival = this.#arrivals.get(clientId);
    if (arrival !== undefined && owner !== null && owner !== ports.members.self) {
      // If this gateway has already asked `owner` for the session, `owner` will hand it over. Otherwise, `owner` has got the session only now, so ask it for
      // the session.
      if (owner === arrival.owner) return;
      arrival.owner = owner;
      return this.#claim(clientId);
    }
    this.#reconcile(clientId, owner);
    // If `nextOwner` is set, this gateway is handing the session over to another one. The record that it has just read is older than that decision. So the
    // client that has connected here must wait until the other gateway gives the session back.
    if (arrival === undefined || typeof sessions.get(clientId)?.nextOwner === "string") return;
    this.#arrivals.delete(clientId);
    arrival.done(arrival.client.isClosed ? reason.serverBusy : null);
  }

  /** Makes this gateway's sessions agree with the topic of sessions. `owner`: the gateway that has the session according to its latest record. */
  #reconcile(clientId: string, owner: string | null): void {
    const { ports, sessions, state } = this.#gateway;
    const session = sessions.get(clientId);
    if (owner === null) return;
    if (owner === ports.members.self) {
      if (session !== undefined) session.isRegistered = true;
      else if (!this.#removed.has(clientId)) this.#restore(clientId, null);
      return;
    }
    // According to the latest record that this gateway has read, another gateway owns the session. But if `isRegistered` is false, this gateway has written a
    // newer record itself and not read it back yet. Then it keeps the session.
    if (session?.isRegistered !== true || session.nextOwner !== null) return;
    state.cancel(session);
    this.#gateway.forget(session);
    session.client?.disconnect(reason.sessionTakenOver);
  }

  /** Called when this gateway has ended the session and its record is being deleted. */
  onRemoved(clientId: string): void {
    this.#removed.add(clientId);
  }

  /** Called when another gateway has a connection for this client identifier, and wants the session. */
  onClaim(clientId: string, run: string): void {
    const session = this.#gateway.sessions.get(clientId);
    if (run !== this.#gateway.ports.members.self && session !== undefined && session.nextOwner === null)
      this.#release(session, run);
  }

  /** Refuses clients whose sessions do not arrive from another gateway in time, and looks for gateways that are gone. Called every second. */
  tick(nowMs: number): void {
    for (const [clientId, { client, done, sinceMs }] of this.#arrivals) {
      if (!client.isClosed && nowMs - sinceMs < limits.handoverMsMax) continue;
      this.#arrivals.delete(clientId);
      done(reason.serverUnavailable);
    }
    const lost = this.#lostRuns(nowMs);
    if (this.#gateway.ports.members.isLeader)
      for (const run of lost) {
        const isOverdue = nowMs - this.#missing.get(run)! > joiningMsMax;
        const isLeftToSuccessor = (): boolean => !isOverdue && this.#hasSuccessor(run, lost);
        if (!isLeftToSuccessor()) this.adopt(run, isLeftToSuccessor);
      }
    this.#adoptOrphans();
  }

  /** The gateways that count as gone. */
  #lostRuns(nowMs: number): ReadonlySet<string> {
    const { members } = this.#gateway.ports;
    const { gateways } = this.#gateway.table;
    for (const run of [...this.#seen, ...this.#missing.keys(), ...this.#adopting]) {
      if (gateways.has(run)) continue;
      this.#seen.delete(run);
      this.#missing.delete(run);
      this.#adopting.delete(run);
      // A session may have been handed over to that gateway while its other sessions were being adopted.
      for (const clientId of this.#gateway.table.ownedBy(run)) this.#orphans.add(clientId);
    }
    const lost = new Set<string>();
    for (const [run, { clusterId, isStopped }] of gateways) {
      const isAlive = run === members.self ? true : members.isAlive(run);
      if (isAlive === null) continue;
      if (isAlive) {
        this.#seen.add(run);
        this.#missing.delete(run);
        continue;
      }
      const sinceMs = this.#missing.get(run) ?? nowMs;
      this.#missing.set(run, sinceMs);
      // A record that a backup or a standby has brought along is of a gateway that will never join here.
      const isCopied = clusterId !== undefined && clusterId !== this.#gateway.settings.clusterId;
      if (isStopped || isCopied || this.#seen.has(run) || nowMs - sinceMs > joiningMsMax) lost.add(run);
    }
    return lost;
  }

  /**
   * Whether a lost gateway has started again. The new process continues the sessions itself. It has the same transactional id as the old one, so fencing that
   * id would stop it.
   */
  #hasSuccessor(run: string, lost: ReadonlySet<string>): boolean {
    const { ports, table } = this.#gateway;
    const name = table.gateways.get(run)?.name;
    return [...table.gateways].some(
      ([other, row]) => row.name === name && other !== ports.members.self && !lost.has(other),
    );
  }

  #isUnknown(owner: string | null): boolean {
    return owner !== null && owner !== this.#gateway.ports.members.self && !this.#gateway.table.gateways.has(owner);
  }

  /** The leader continues the sessions whose owner has no record. That owner had shut down or was fenced before its record was deleted. */
  #adoptOrphans(): void {
    const { ports, sessions, table } = this.#gateway;
    for (const clientId of this.#orphans) {
      if (!this.#isUnknown(table.ownerOf(clientId))) this.#orphans.delete(clientId);
      else if (ports.members.isLeader && !sessions.has(clientId) && !this.#removed.has(clientId))
        this.#restore(clientId, null);
    }
  }

  /** Continues the sessions of a gateway that is gone. `isLeftToSuccessor`: whether a new process of that gateway will continue them instead. */
  adopt(run: string, isLeftToSuccessor: () => boolean = () => false): void {
    const { ports, table } = this.#gateway;
    const row = table.gateways.get(run);
    if (row === undefined || this.#adopting.has(run)) return;
    this.#adopting.add(run);
    const onRead = (error: unknown): void => {
      if (error !== null) {
        this.#adopting.delete(run);
        ports.logger.warn({ gateway: row.name, err: error }, "the sessions of a lost gateway cannot be adopted yet");
        return;
      }
      // After fencing, the sessions are adopted in any case, because the new process may have been fenced too.
      if (row.isStopped && isLeftToSuccessor()) return void this.#adopting.delete(run);
      const clientIds = table.ownedBy(run);
      const positions = this.#gateway.places.positionsOf(table.gateways.get(run)?.positions ?? row.positions);
      // An earlier process of this gateway was fenced before this one began to read. If its positions are later all the same, a topic was created again.
      // Another gateway may simply have read further than this one.
      const isPredecessor = row.name === this.#gateway.settings.name && !this.#seen.has(run);
      const latest = isPredecessor ? this.#gateway.distributor.head : null;
      for (const clientId of clientIds)
        if (!this.#gateway.sessions.has(clientId)) this.#restore(clientId, positions, latest);
      this.#gateway.progress.deleteRow(run);
      ports.logger.info(
        { gateway: row.name, sessions: clientIds.length },
        "continues the sessions of a gateway that is gone",
      );
    };
    if (row.isStopped) ports.members.readToEnd(onRead);
    else ports.members.seal(row.transactionalId, onRead);
  }

  /**
   * Makes a session from its stored form. `livePositions` is null, unless this gateway takes the session over from a gateway that is gone. Then it contains the
   * offsets up to which the lost gateway had passed records on to its live sessions, that is, those that get each record as soon as it arrives. A live session
   * goes on from there. `latest`: the session's positions and the starts of its subscriptions are moved back to these, where they are later.
   */
  #restore(clientId: string, livePositions: Float64Array | null, latest: Float64Array | null = null): void {
    const { places, sessions, settings, subscribing, table } = this.#gateway;
    const stored = table.get(clientId)!;
    const receipts = table.receiptsOf(clientId);
    const { session, subscriptions, withRetained } = restoreSession(clientId, stored, {
      places,
      limits: settings.sessionLimits,
      receipts,
    });
    if (stored.isLive && livePositions !== null) session.positions = laterOf(session.positions!, livePositions);
    if (latest !== null) {
      session.positions = earlierOf(session.positions!, latest);
      for (const one of subscriptions) if (one.start !== null) one.start = earlierOf(one.start, latest);
    }
    sessions.set(clientId, session);
    for (const subscription of subscriptions) subscribing.restore(subscription);
    // It is not stored which retained messages the client has already got, so all of them are sent.
    for (const subscription of withRetained) subscribing.sendRetained(subscription);
    this.#gateway.leave(session, stored.isConnected);
  }

  #claim(clientId: string): void {
    const { ports, settings } = this.#gateway;
    const record = { topic: settings.sessionsTopic, key: `claim:${clientId}`, value: ports.members.self };
    ports.ledger.commit([record, { ...record, value: null }], (failure) => {
      if (failure !== null) ports.logger.warn({ clientId, error: failure.message }, "a session could not be claimed");
    });
  }

  #release(session: Session, run: string): void {
    const { sessions, state } = this.#gateway;
    session.nextOwner = run;
    session.client?.disconnect(reason.sessionTakenOver);
    // If the session was to last only as long as its connection, it has just ended.
    if (sessions.get(session.clientId) !== session) return;
    state.save(session);
  }
}
