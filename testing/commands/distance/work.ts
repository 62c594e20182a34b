// The forms of the work with a distant peer that `costs` counts and `bench distance` times.
import type { Figure } from "../bench/measure.ts";

/** The round trips of `bench distance`, in milliseconds. */
export const distances = { database: 2, bucket: 50, commandLine: 80 };

export interface Counts {
  /** As `DistantPeer` counts them. */
  readonly roundTrips: number;
  /** The requests to a bucket. */
  readonly calls?: number;
}

/** `costs` runs it with `size` items, and with ten times as many. */
export interface CountedWork {
  /** Such as "a restore". */
  readonly name: string;
  /** What the size counts, such as "checkpoints". */
  readonly items: string;
  readonly size: number;
  countsMax(size: number): Counts;
  /** Throws if the work's result is wrong. */
  count(size: number, attempt: number): Promise<Counts>;
}

/** `bench distance-NAME` runs it. */
export interface TimedWork {
  readonly name: string;
  readonly figures: readonly Figure[];
  /** Returns a value for each figure. Throws if the work's result is wrong. */
  measure(): Promise<number[]>;
}

export interface Works {
  readonly counted: readonly CountedWork[];
  readonly timed: readonly TimedWork[];
}
