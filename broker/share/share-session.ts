// Share sessions (KIP-932) remember which partitions a member fetches, so that each fetch names only changes. A session belongs to a member and the connection
// that opened it, and ends with either.
import type { Uuid } from "@blumfeld/core/base";
import { ErrorCode } from "@blumfeld/core/protocol";
import type { ConnectionContext } from "../base/request-context.ts";

export interface ShareSessionItem {
  readonly topicId: Uuid;
  readonly partition: number;
}

export interface Worker {
  readonly setsAside: boolean;
}

/** Whether a share session's end counts as a delivery of its records. A `Worker` means that this worker has crashed. */
export type Leaving = "uncounted" | "counted" | Worker;

export class ShareSession {
  readonly groupId: string;
  readonly memberId: string;
  readonly connection: ConnectionContext;
  /** The session epoch that the member's next request must have. */
  epoch = 1;
  /** Unlike the epoch, this does not count acknowledgements, so each partition has its turn to be the first. */
  fetchCount = 0;
  /** Null unless the last fetch came from a worker. */
  worker: Worker | null = null;
  readonly items = new Map<string, ShareSessionItem>();
  forgetClose: () => void = () => {};

  constructor(groupId: string, memberId: string, connection: ConnectionContext) {
    this.groupId = groupId;
    this.memberId = memberId;
    this.connection = connection;
  }

  /** Kafka counts a session's end as a delivery. Programs with our own client rely on an exit that loses no record. */
  get leaving(): Leaving {
    return this.connection.clientSoftwareName === "blumfeld" ? "uncounted" : "counted";
  }

  add(item: ShareSessionItem): void {
    this.items.set(shareItemKey(item), item);
  }

  /** Whether the session has room for these partitions. If it already contains some of them, those need no further room. */
  hasRoomFor(items: Iterable<ShareSessionItem>): boolean {
    const fresh = new Set<string>();
    for (const item of items) {
      const key = shareItemKey(item);
      if (!this.items.has(key)) fresh.add(key);
      if (this.items.size + fresh.size > shareSessionPartitionCountMax) return false;
    }
    return true;
  }

  remove(item: ShareSessionItem): boolean {
    return this.items.delete(shareItemKey(item));
  }
}

export function shareItemKey({ topicId, partition }: ShareSessionItem): string {
  return topicId + partition;
}

/** The most partitions in one session. A broker usually leads fewer. But a client may name partitions that do not exist, and the session keeps these too. */
export const shareSessionPartitionCountMax = 10_000;

const initialEpoch = 0;
const epochMax = 0x7fff_ffff;

export class ShareSessionCache {
  private readonly sessions = new Map<string, ShareSession>();
  private readonly countMax: () => number;
  /** Called when a session ends: the records that its member had acquired are released. */
  private readonly onEnd: (session: ShareSession, leaving: Leaving) => void;

  constructor(countMax: () => number, onEnd: (session: ShareSession, leaving: Leaving) => void) {
    this.countMax = countMax;
    this.onEnd = onEnd;
  }

  get size(): number {
    return this.sessions.size;
  }

  /** Opens a session, and ends the member's previous one. Returns an error code if there are too many. */
  open(groupId: string, memberId: string, connection: ConnectionContext): ShareSession | number {
    const before = this.sessions.get(keyOf(groupId, memberId));
    if (before !== undefined) this.end(before);
    if (this.sessions.size >= this.countMax()) return ErrorCode.SHARE_SESSION_LIMIT_REACHED;
    const session = new ShareSession(groupId, memberId, connection);
    session.forgetClose = connection.whenClosed(() => this.end(session, session.worker ?? session.leaving));
    this.sessions.set(keyOf(groupId, memberId), session);
    return session;
  }

  /**
   * Continues the session with a request that has this epoch, and raises the epoch that the next request must have. Returns an error code if there is no such
   * session or if it expects another epoch.
   */
  continue(groupId: string, memberId: string, epoch: number): ShareSession | number {
    const session = this.sessions.get(keyOf(groupId, memberId));
    if (session === undefined) return ErrorCode.SHARE_SESSION_NOT_FOUND;
    if (epoch !== session.epoch) return ErrorCode.INVALID_SHARE_SESSION_EPOCH;
    session.epoch = epoch === epochMax ? initialEpoch + 1 : epoch + 1;
    return session;
  }

  find(groupId: string, memberId: string): ShareSession | null {
    return this.sessions.get(keyOf(groupId, memberId)) ?? null;
  }

  end(session: ShareSession, leaving = session.leaving): void {
    const key = keyOf(session.groupId, session.memberId);
    if (this.sessions.get(key) !== session) return;
    this.sessions.delete(key);
    session.forgetClose();
    this.onEnd(session, leaving);
  }
}

function keyOf(groupId: string, memberId: string): string {
  return `${groupId}\0${memberId}`;
}
