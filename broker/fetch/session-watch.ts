// Knows which partitions of a fetch session are due, so that a fetch costs only as much as has changed. A partition
// stops being due when the client has all that it offers. It is then watched, and is due again when it changes or when
// a request names it.
import type { Timers } from "@blumfeld/core/base";
import { ErrorCode } from "@blumfeld/core/protocol";
import type { Partition } from "../partition/partition.ts";
import type { WaitingFetch } from "../partition/waiting.ts";
import type { FetchItem } from "./fetch-item.ts";
import { type FetchBounds, readableEndOffset } from "./fetch-plan.ts";
import type { SessionItems } from "./session-items.ts";

/**
 * All partitions are due again after this time. That lets the leader record that a follower of idle partitions is still
 * caught up, and finds the changes that wake no fetch, such as a log start offset that retention has raised.
 */
export const sweepMsMax = 5_000;
/** With a short replica.lag.time.max.ms, they are due this many times within it, so that idle followers stay in sync. */
const sweepsPerLagTime = 4;

/** Who continues the session. If any of it differs from the previous request, all partitions are due. */
export interface SessionReader {
  readonly replicaId: number;
  readonly brokerEpoch: number;
  readonly rackId: string;
  readonly isReadCommitted: boolean;
  readonly takesPointers: boolean;
}

export interface SessionRequest {
  readonly reader: SessionReader;
  readonly nowMs: number;
  readonly lagMsMax: number;
  readonly mayRead: (topic: string) => boolean;
}

/** The registration of one partition of the session with that partition. */
class Registration implements WaitingFetch {
  readonly watch: SessionWatch;
  readonly item: FetchItem;
  readonly partition: Partition;
  readonly isFollower: boolean;
  readonly takesPointers: boolean;

  constructor(watch: SessionWatch, item: FetchItem, partition: Partition, reader: SessionReader) {
    this.watch = watch;
    this.item = item;
    this.partition = partition;
    this.isFollower = reader.replicaId >= 0;
    this.takesPointers = reader.takesPointers;
  }

  onReadable(): void {
    this.watch.onChange(this, true);
  }

  onMoved(): void {
    this.watch.onChange(this, false);
  }
}

export class SessionWatch {
  private readonly items: SessionItems;
  private readonly timers: Timers;
  /** In the order in which they are served. One that returned records moves to the end, so that none is neglected. */
  private readonly due = new Set<FetchItem>();
  private readonly registrations = new Map<FetchItem, Registration>();
  /** The topics of the partitions that are not due. Each request must still be allowed to read them. */
  private readonly topics = new Set<string>();
  private reader: SessionReader | null = null;
  private sweepAtMs = 0;
  /** The session's fetch that waits for records; null between two fetches. */
  private waiter: WaitingFetch | null = null;
  private isWakeQueued = false;

  constructor(items: SessionItems, timers: Timers) {
    this.items = items;
    this.timers = timers;
    this.sweep();
  }

  dueItems(): FetchItem[] {
    return [...this.due];
  }

  /** Call this for a partition that a request names. */
  mark(item: FetchItem): void {
    this.due.add(item);
  }

  /** Call this for a partition that has left the session. */
  forget(item: FetchItem): void {
    this.due.delete(item);
    this.unregister(item);
  }

  /** Call this at the beginning of each request, before `dueItems`. */
  begin({ lagMsMax, mayRead, nowMs, reader }: SessionRequest): void {
    this.waiter = null;
    const isSame = this.reader !== null && isSameReader(this.reader, reader);
    if (!isSame) this.end();
    this.reader = reader;
    if (isSame && nowMs < this.sweepAtMs && this.mayReadAll(mayRead)) return;
    this.sweepAtMs = nowMs + Math.min(sweepMsMax, lagMsMax / sweepsPerLagTime);
    this.sweep();
  }

  private mayReadAll(mayRead: (topic: string) => boolean): boolean {
    for (const topic of this.topics) if (!mayRead(topic)) return false;
    return true;
  }

  private sweep(): void {
    for (const item of this.items.values()) this.due.add(item);
    this.topics.clear();
  }

  /** Calls the fetch's `onReadable` at the end of each turn in which a partition of the session got more to read. */
  wait(fetch: WaitingFetch): void {
    this.waiter = fetch;
    for (const item of this.due) this.register(item);
  }

  leave(fetch: WaitingFetch): void {
    if (this.waiter === fetch) this.waiter = null;
  }

  onChange({ item, partition }: Registration, isReadable: boolean): void {
    this.due.add(item);
    if (this.waiter === null) return this.unregister(item);
    if (!item.isRefusedEarly) item.partition ??= partition;
    if (!isReadable || this.isWakeQueued) return;
    this.isWakeQueued = true;
    this.timers.atTurnEnd(this.wake);
  }

  private readonly wake = (): void => {
    this.isWakeQueued = false;
    this.waiter?.onReadable();
  };

  /** Call this with the partitions that a response was made from, before they are released. */
  settle(items: readonly FetchItem[], bounds: FetchBounds): void {
    for (const item of items) {
      if (item.recordsBytes > 0) {
        if (this.due.delete(item)) this.due.add(item);
      } else if (!isUpToDate(item, bounds)) {
        if (item.errorCode !== ErrorCode.NONE) this.unregister(item);
      } else if (this.due.delete(item)) {
        this.topics.add(item.topic);
        this.register(item);
      }
    }
  }

  /** Ends all registrations. */
  end(): void {
    for (const item of this.registrations.keys()) this.unregister(item);
  }

  private register(item: FetchItem): void {
    const { partition } = item;
    if (this.registrations.get(item)?.partition === partition) return;
    this.unregister(item);
    if (partition === null) return;
    const registration = new Registration(this, item, partition, this.reader!);
    this.registrations.set(item, registration);
    partition.park(registration);
  }

  private unregister(item: FetchItem): void {
    const registration = this.registrations.get(item);
    if (registration === undefined) return;
    this.registrations.delete(item);
    registration.partition.unpark(registration);
  }
}

function isSameReader(one: SessionReader, other: SessionReader): boolean {
  return (
    one.replicaId === other.replicaId &&
    one.brokerEpoch === other.brokerEpoch &&
    one.takesPointers === other.takesPointers &&
    one.rackId === other.rackId &&
    one.isReadCommitted === other.isReadCommitted
  );
}

/**
 * Whether another fetch of the partition would tell neither side anything. This looks at the partition as it is, and
 * not at what the fetch found, because the partition may have changed while records were read for the response.
 */
function isUpToDate(item: FetchItem, bounds: FetchBounds): boolean {
  const { currentLeaderEpoch, fetchOffset, partition } = item;
  if (partition === null || item.errorCode !== ErrorCode.NONE) return false;
  if (item.divergingEpoch !== null || item.preferredReadReplica >= 0) return false;
  if (partition.fetchProblem(currentLeaderEpoch, bounds.onlyFromLeader) !== ErrorCode.NONE) return false;
  const log = partition.log!;
  if (fetchOffset !== readableEndOffset(log, bounds)) return false;
  if (item.sentHighWatermark !== log.highWatermark || item.sentLogStartOffset !== log.logStartOffset) return false;
  if (bounds.replicaId < 0) return true;
  // Only a fetch that the leader looks at adds the follower to the in-sync replicas, or moves the high watermark.
  const replicas = partition.leaderReplicas;
  return (
    fetchOffset === log.highWatermark &&
    replicas?.isr.includes(bounds.replicaId) === true &&
    replicas.follower(bounds.replicaId)?.logEndOffset === fetchOffset
  );
}
