// Fetch sessions (KIP-227): a client names its partitions once, and afterwards only what it changes; the broker's responses have only partitions with news. The
// number of sessions is limited. If the limit is reached, a new session may replace another one by the following rules of Kafka. If it may replace none, the
// client gets session id 0 and names all its partitions in each request.
// - The least recently used session may be replaced if nobody has used it for more than two minutes.
// - Otherwise a session may be replaced if it is more than two minutes old and not larger than the new one.
// - A follower's session may replace any consumer's session. A consumer's session never replaces a follower's that is in use.
import type { Clock, Random, Timers } from "@blumfeld/core/base";
import { ErrorCode } from "@blumfeld/core/protocol";
import type { SessionItems } from "./session-items.ts";
import { SessionWatch } from "./session-watch.ts";

export const sessionEvictionMs = 120_000;
export const sessionIdNone = 0;
/**
 * Normally the epoch in a fetch request counts the requests of a session. Two of its values have another meaning: with `sessionEpochInitial` the client asks
 * for a new session, with `sessionEpochFinal` it ends its session or wants none.
 */
export const sessionEpochInitial = 0;
export const sessionEpochFinal = -1;
const int32Max = 0x7fff_ffff;

export class FetchSession {
  readonly id: number;
  readonly isPrivileged: boolean;
  readonly usesTopicIds: boolean;
  readonly createdMs: number;
  lastUsedMs: number;
  /** The session epoch that the client's next request must have. */
  epoch: number;
  readonly items: SessionItems;
  /** The number of partitions when the session was last used. The cache compares these numbers to choose a session to evict. */
  cachedSize: number;
  readonly watch: SessionWatch;

  constructor(
    id: number,
    isPrivileged: boolean,
    usesTopicIds: boolean,
    nowMs: number,
    items: SessionItems,
    timers: Timers,
  ) {
    this.watch = new SessionWatch(items, timers);
    this.id = id;
    this.isPrivileged = isPrivileged;
    this.usesTopicIds = usesTopicIds;
    this.createdMs = nowMs;
    this.lastUsedMs = nowMs;
    this.epoch = nextSessionEpoch(sessionEpochInitial);
    this.items = items;
    this.cachedSize = items.size;
  }
}

export function nextSessionEpoch(epoch: number): number {
  if (epoch < 0) return sessionEpochFinal;
  return epoch === int32Max ? 1 : epoch + 1;
}

export class FetchSessionCache {
  readonly sessionCountMax: number;
  /** How many sessions were evicted to make room for new ones. */
  evictionCount = 0;
  private readonly clock: Clock;
  private readonly random: Random;
  private readonly timers: Timers;
  /** The fetch sessions by their ids. The least recently used one comes first. */
  private readonly sessions = new Map<number, FetchSession>();

  constructor(sessionCountMax: number, { clock, random, timers }: { clock: Clock; random: Random; timers: Timers }) {
    this.timers = timers;
    this.sessionCountMax = sessionCountMax;
    this.clock = clock;
    this.random = random;
  }

  get size(): number {
    return this.sessions.size;
  }

  get partitionCount(): number {
    let count = 0;
    for (const session of this.sessions.values()) count += session.items.size;
    return count;
  }

  /** The topics in a session. Fetches that continue the session do not name them. */
  topicsOf(id: number): string[] {
    return [...new Set(Array.from(this.sessions.get(id)?.items.values() ?? [], ({ topic }) => topic))];
  }

  /** Creates a session. Null if the cache is full and no session may be evicted. */
  create(items: SessionItems, isPrivileged: boolean, usesTopicIds: boolean): FetchSession | null {
    const nowMs = this.clock.monotonicMs();
    if (this.sessions.size >= this.sessionCountMax && !this.evict(isPrivileged, items.size, nowMs)) return null;
    const session = new FetchSession(this.newId(), isPrivileged, usesTopicIds, nowMs, items, this.timers);
    this.sessions.set(session.id, session);
    return session;
  }

  private newId(): number {
    for (;;) {
      const id = this.random.uint32() & int32Max;
      if (id !== sessionIdNone && !this.sessions.has(id)) return id;
    }
  }

  private evict(isPrivileged: boolean, size: number, nowMs: number): boolean {
    const oldest = this.sessions.values().next().value;
    if (oldest === undefined) return false;
    let victim: FetchSession | null = nowMs - oldest.lastUsedMs > sessionEvictionMs ? oldest : null;
    if (victim === null) {
      for (const session of this.sessions.values()) {
        if (nowMs - session.createdMs <= sessionEvictionMs && !(isPrivileged && !session.isPrivileged)) continue;
        if (victim === null || isSmaller(session, victim)) victim = session;
      }
      if (victim === null) return false;
      // If every session was used in the last two minutes, two rules apply: a consumer's session never replaces a follower's, and among sessions of the same
      // kind a smaller one never replaces a larger one.
      if (victim.isPrivileged !== isPrivileged ? victim.isPrivileged : size < victim.cachedSize) return false;
    }
    this.remove(victim.id);
    this.evictionCount++;
    return true;
  }

  remove(id: number): void {
    this.sessions.get(id)?.watch.end();
    this.sessions.delete(id);
  }

  /**
   * Continues the session that an incremental request names: applies the request's changes and raises the session's epoch. Returns the session, or null if it
   * has no partitions any more and is therefore closed. Returns an error code if there is no such session or if the request has the wrong epoch. Also returns
   * one if the session names its topics by id and the request does not, or the other way round.
   */
  continue(
    id: number,
    epoch: number,
    usesTopicIds: boolean,
    change: (session: FetchSession) => void,
  ): FetchSession | null | { readonly errorCode: number } {
    const session = this.sessions.get(id);
    if (session === undefined) return { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND };
    if (session.epoch !== epoch) return { errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH };
    if (session.usesTopicIds !== usesTopicIds) return { errorCode: ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR };
    change(session);
    if (session.items.size === 0) {
      this.remove(id);
      return null;
    }
    session.epoch = nextSessionEpoch(session.epoch);
    session.lastUsedMs = this.clock.monotonicMs();
    session.cachedSize = session.items.size;
    this.sessions.delete(id);
    this.sessions.set(id, session);
    return session;
  }
}

/**
 * Whether the session `one` is evicted before the session `other`. Consumers' sessions are evicted before followers' sessions, and small ones before large
 * ones.
 */
function isSmaller(one: FetchSession, other: FetchSession): boolean {
  if (one.isPrivileged !== other.isPrivileged) return !one.isPrivileged;
  return one.cachedSize !== other.cachedSize ? one.cachedSize < other.cachedSize : one.id < other.id;
}
