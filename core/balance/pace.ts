// How fast moves may go: how many run at a broker, and a throttle that follows the cluster's health.
import { addedBy, type Move, targetsOf } from "./cluster-state.ts";

/** Moves that copy nothing end at once, but each makes clients look for a new leader. */
const electionsMax = 50;
/** Differences in response time below this are chance. */
const responseMsNoise = 2;

/**
 * Chooses the waiting moves that can start now, in their order. A broker sends or receives at most `perBrokerMax`
 * replicas at a time, and the moves that copy nothing share one limit.
 */
export function movesToStart(waiting: readonly Move[], running: readonly Move[], perBrokerMax: number): Move[] {
  const counts = new Map<number | "elections", number>();
  // A move counts against each broker that writes a copy, and against the old preferred leader if it adds a broker.
  const slotsOf = (move: Move) => {
    const senders = addedBy(move).length > 0 ? move.from.slice(0, 1) : [];
    const brokers = [...new Set([...targetsOf(move), ...senders])];
    return brokers.length > 0 ? brokers : ["elections" as const];
  };
  const hasRoom = (slot: number | "elections"): boolean =>
    (counts.get(slot) ?? 0) < (slot === "elections" ? electionsMax : perBrokerMax);
  const occupy = (move: Move): void => {
    for (const slot of slotsOf(move)) counts.set(slot, (counts.get(slot) ?? 0) + 1);
  };
  for (const move of running) occupy(move);
  const starting: Move[] = [];
  for (const move of waiting) {
    if (!slotsOf(move).every(hasRoom)) continue;
    occupy(move);
    starting.push(move);
  }
  return starting;
}

export interface Health {
  /** The replicas that are out of sync, apart from those of moving partitions. */
  readonly outOfSyncCount: number;
  /** How long the slowest broker takes to respond. */
  readonly responseMs: number;
}

export interface ThrottleBounds {
  readonly throttleBytesMin: number;
  readonly throttleBytesMax: number;
}

/** The rate at which replicas are copied. It begins at its minimum, and follows the cluster's health. */
export class AdaptiveThrottle {
  private doublings = 0;
  private outOfSyncCount = 0;
  /** The average response time while nothing moves. Null before the first observation. */
  private idleResponseMs: number | null = null;

  /** The bytes per second for each broker, on top of what is written to its moving partitions. */
  bytesPerSecond({ throttleBytesMax, throttleBytesMin }: ThrottleBounds): number {
    return Math.min(throttleBytesMax, throttleBytesMin * 2 ** this.doublings);
  }

  /**
   * Takes the next sample of the cluster's health. While moves run, the rate halves if more replicas are out of sync or
   * responses have become slow, and doubles otherwise. While none runs, the rate returns to its minimum.
   */
  observe({ outOfSyncCount, responseMs }: Health, isMoving: boolean, bounds: ThrottleBounds): void {
    const idleMs = this.idleResponseMs;
    if (!isMoving || idleMs === null) {
      this.doublings = 0;
      // The response time without moves is the baseline. Each new sample makes up half of it.
      this.idleResponseMs = (responseMs + (idleMs ?? responseMs)) / 2;
    } else if (outOfSyncCount > this.outOfSyncCount || responseMs > Math.max(2 * idleMs, idleMs + responseMsNoise))
      this.doublings = Math.max(0, this.doublings - 1);
    else if (this.bytesPerSecond(bounds) < bounds.throttleBytesMax) this.doublings++;
    this.outOfSyncCount = outOfSyncCount;
  }
}
