// Reads the records that groups will read next, to learn since when they have been waiting. A record's time never changes, so each is read once.
import type { Admin, LogBatch } from "@blumfeld/client";
import { groupBy, mebibyte, sideBySide } from "@blumfeld/core/base";
import type { Place } from "../groups/offsets.ts";

export interface NextRecord {
  readonly offset: number;
  readonly timeMs: number;
  readonly bytes: number;
  /** What a record of its batch takes in the log, on average. */
  readonly storedBytes: number;
}

export interface WaitingPlace extends Place {
  /** The next offset that the group reads. */
  readonly offset: number;
  /** The offset at which the partition ends. If there are no records between `offset` and this one, the group has read everything. */
  readonly end: number;
}

/**
 * How many partitions one request reads, and how many bytes of each. The first attempt reads only a little of many partitions. If the next batch of a partition
 * is larger than `bytesMax`, a broker may leave it out. The later attempts ask for these batches again, with more bytes for each partition.
 */
const attempts = [
  { partitionsMax: 50, bytesMax: 1_024 },
  { partitionsMax: 40, bytesMax: 65_536 },
  { partitionsMax: 10, bytesMax: 262_144 },
] as const;
const keptMax = 20_000;
/** A broker returns the first batch of a response whatever its size. */
const firstBatchBytes = 131_072;
/** The requests share a connection, and their timeouts run together. These two allow a link of 5 Mbit/s. */
const bytesUnderWayMax = 8 * mebibyte;
const timeoutMs = 15_000;

export class WaitingTimes {
  readonly #admin: Admin;
  #known = new Map<string, NextRecord | null>();

  constructor(admin: Admin) {
    this.#admin = admin;
  }

  /**
   * The record that the group reads next. Null if only offsets without a record for consumers are left, such as those of transaction markers. Undefined if the
   * record was not read yet.
   */
  next({ end, offset, partition, topic }: WaitingPlace): NextRecord | null | undefined {
    const known = this.#known.get(`${topic}-${partition}@${offset}`);
    return known === undefined ? this.#known.get(`${topic}-${partition}@${offset}-${end}`) : known;
  }

  /** Reads the records that are not known yet. Partitions that cannot be read stay unknown. */
  async read(places: readonly WaitingPlace[], signal?: AbortSignal): Promise<void> {
    const missing = places.filter((place) => this.next(place) === undefined);
    if (this.#known.size + missing.length > keptMax) this.#known = new Map();
    const open = new Map(missing.map((place) => [`${place.topic}-${place.partition}@${place.offset}`, place]));
    for (const attempt of attempts)
      await this.#ask(
        [...open.values()].filter((place) => this.next(place) === undefined),
        attempt,
        signal,
      );
  }

  async #ask(
    places: readonly WaitingPlace[],
    { bytesMax, partitionsMax }: (typeof attempts)[number],
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const ask = async (some: readonly WaitingPlace[]): Promise<void> => {
      const parts = await this.#admin.readLogs(
        some.map(({ offset, partition, topic }) => ({ topic, partition, offset, bytesMax })),
        { signal, timeoutMs },
      );
      for (const [at, { batches, error, nextOffset }] of parts.entries()) {
        if (error !== null) continue;
        const { end, offset, partition, topic } = some[at]!;
        const found = firstRecord(batches, offset);
        if (found !== null) this.#known.set(`${topic}-${partition}@${offset}`, found);
        else if (nextOffset >= end) this.#known.set(`${topic}-${partition}@${offset}-${end}`, null);
      }
    };
    const bounds = {
      bytesOf: (some: readonly WaitingPlace[]) => firstBatchBytes + some.length * bytesMax,
      bytesMax: bytesUnderWayMax,
    };
    await sideBySide(requestsOf(places, partitionsMax), ask, bounds);
  }
}

/** A request can name a partition only once, but groups may wait at different offsets of it. */
function* requestsOf(places: readonly WaitingPlace[], partitionsMax: number): Generator<readonly WaitingPlace[]> {
  const counts = new Map<string, number>();
  const rounds = groupBy(places, ({ partition, topic }) => {
    const name = `${topic}-${partition}`;
    return counts.set(name, (counts.get(name) ?? 0) + 1).get(name);
  });
  for (const round of rounds.values())
    for (let at = 0; at < round.length; at += partitionsMax) yield round.slice(at, at + partitionsMax);
}

/** The first record that a consumer of committed records would get from this offset on: no transaction's marker, and no record of an aborted transaction. */
function firstRecord(batches: readonly LogBatch[], offset: number): NextRecord | null {
  for (const batch of batches) {
    if (batch.mark !== null || batch.transactionEnd === "aborted") continue;
    const cursor = batch.cursor();
    while (cursor.next())
      if (cursor.offset >= offset)
        return {
          offset: cursor.offset,
          timeMs: cursor.timestamp,
          bytes: Math.max(0, cursor.keyLength) + Math.max(0, cursor.valueLength),
          storedBytes: batch.view.sizeBytes / batch.view.recordCount,
        };
  }
  return null;
}
