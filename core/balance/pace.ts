// How fast moves may go: how many run at a broker, and a throttle that follows the cluster's health.
import { addedBy, type Move, targetsOf } from "./picture.ts";

/** Moves that copy nothing end at once, but each makes clients look for a new leader. */
const electionsMax = 50;
/** Differences in response time below this are chance. */
const responseMsNoise = 2;

/** The first of the waiting moves for which the brokers that send and receive have a free place. */
export function movesToStart(waiting: readonly Move[], running: readonly Move[], perBrokerMax: number): Move[] {
  const counts = new Map<number | "elections", number>();
  const placesOf = (move: Move) => {
    const brokers = [...new Set([...targetsOf(move), ...(addedBy(move).length > 0 ? [move.from[0]!] : [])])];
    return brokers.length > 0 ? brokers : ["elections" as const];
  };
  const take = (move: Move): void => {
    for (const place of placesOf(move)) counts.set(place, (counts.get(place) ?? 0) + 1);
  };
  running.forEach(take);
  return waiting.filter((move) => {
    const fits = placesOf(move).every(
      (at) => (counts.get(at) ?? 0) < (at === "elections" ? electionsMax : perBrokerMax),
    );
    if (fits) take(move);
    return fits;
  });
}

export interface Health {
  /** The replicas that are out of sync, apart from those of moving partitions. */
  readonly laggardCount: number;
  /** How long the slowest broker takes to respond. */
  readonly responseMs: number;
}

export interface ThrottleBounds {
  readonly throttleBytesMin: number;
  readonly throttleBytesMax: number;
}

export class Pace {
  private doublings = 0;
  private laggardCount = 0;
  private calmResponseMs: number | null = null;

  /** The bytes per second for each broker, on top of what is written to its moving partitions. */
  bytesPerSecond({ throttleBytesMax, throttleBytesMin }: ThrottleBounds): number {
    return Math.min(throttleBytesMax, throttleBytesMin * 2 ** this.doublings);
  }

  observe({ laggardCount, responseMs }: Health, isMoving: boolean, bounds: ThrottleBounds): void {
    const calmMs = this.calmResponseMs;
    if (!isMoving || calmMs === null) {
      this.doublings = 0;
      this.calmResponseMs = (responseMs + (calmMs ?? responseMs)) / 2;
    } else if (laggardCount > this.laggardCount || responseMs > Math.max(2 * calmMs, calmMs + responseMsNoise))
      this.doublings = Math.max(0, this.doublings - 1);
    else if (this.bytesPerSecond(bounds) < bounds.throttleBytesMax) this.doublings++;
    this.laggardCount = laggardCount;
  }
}
