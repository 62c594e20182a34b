// Computes a group's lag in any Kafka cluster: in records, from the partitions' end offsets, and in seconds, from the timestamp of the next record to read.
// Fetches one batch from each partition that is behind to get that timestamp. Commits nothing and joins no group.

import type { Admin, GroupOffset } from "@blumfeld/client";
import { positionsAmong } from "@blumfeld/core/model";
import { WaitingTimes } from "@blumfeld/operations/diagnosis/waiting-times";
import { offsetsAt, type Place } from "@blumfeld/operations/groups/offsets";
import { type ConnectionFlags, clientOptionsOf, timeoutMsOf } from "@blumfeld/terminal/connection/connection";
import type { CliIo } from "@blumfeld/terminal/io";

export interface PartitionLag extends Place {
  /** The committed offset, or -1 if nothing is committed. */
  readonly offset: number;
  /** The partition's end offset, or -1 if the partition does not exist any more or the user may not describe it. */
  readonly endOffset: number;
  /** How many records the group still has to read: the end offset minus the committed offset. Null if nothing is committed or the end offset is unknown. */
  readonly lag: number | null;
  /** The age of the next record to read, in seconds. 0 if the group has read everything, null if unknown. */
  readonly lagSeconds: number | null;
}

/** The most partitions that are fetched at the same time. The limit is needed because each may return a batch. */
const partitionsAtOnceMax = 500;
/** The most bytes from one partition in one response, unless its first batch is larger. */
const partitionBytesMax = 64 * 1024;

export async function lagOf(
  admin: Admin,
  io: CliIo,
  flags: ConnectionFlags,
  committed: readonly GroupOffset[],
  nowMs: number,
): Promise<PartitionLag[]> {
  return (await lagsOf(admin, io, flags, [committed], nowMs))[0]!;
}

/** Returns a list for each group, with the lag of each partition. */
export async function lagsOf(
  admin: Admin,
  io: CliIo,
  flags: ConnectionFlags,
  committedByGroup: readonly (readonly GroupOffset[])[],
  nowMs: number,
): Promise<PartitionLag[][]> {
  const groups = committedByGroup.map(positionsAmong);
  const places = await placesThatAre(admin, groups.flat());
  const ends = await offsetsAt(admin, [...places.values()], "latest");
  const endOf = new Map([...places.keys()].map((key, at) => [key, ends[at]!]));
  const behind = new Map<string, Behind>();
  for (const { offset, partition, topic } of groups.flat()) {
    const end = endOf.get(`${topic}-${partition}`) ?? -1;
    if (offset >= 0 && offset < end) behind.set(`${topic}-${partition}@${offset}`, { topic, partition, offset, end });
  }
  const timestamps = await nextTimestamps(admin, io, flags, behind);
  return groups.map((committed) =>
    committed.map(({ offset, partition, topic }): PartitionLag => {
      const endOffset = endOf.get(`${topic}-${partition}`) ?? -1;
      if (offset < 0 || endOffset < 0) return { topic, partition, offset, endOffset, lag: null, lagSeconds: null };
      const lag = Math.max(0, endOffset - offset);
      if (lag === 0) return { topic, partition, offset, endOffset, lag, lagSeconds: 0 };
      const timestamp = timestamps.get(`${topic}-${partition}@${offset}`);
      const lagSeconds = timestamp === undefined ? null : timestamp === null ? 0 : secondsSince(timestamp, nowMs);
      return { topic, partition, offset, endOffset, lag, lagSeconds };
    }),
  );
}

/** Returns those partitions that still exist. A group may have committed offsets for a deleted topic, and requests for that topic would wait in vain. */
async function placesThatAre(admin: Admin, committed: readonly Place[]): Promise<Map<string, Place>> {
  const names = [...new Set(committed.map(({ topic }) => topic))];
  const described = names.length === 0 ? [] : await admin.describeTopics(names);
  const countOf = new Map(
    described.map(({ error, name, partitions }) => [name, error === null ? partitions.length : 0]),
  );
  const places = new Map<string, Place>();
  for (const { partition, topic } of committed)
    if (partition < countOf.get(topic)!) places.set(`${topic}-${partition}`, { topic, partition });
  return places;
}

function secondsSince(timestamp: number, nowMs: number): number | null {
  return timestamp < 0 ? null : Math.max(0, nowMs - timestamp) / 1000;
}

interface Behind extends Place {
  readonly offset: number;
  readonly end: number;
}

/**
 * Reads at all offsets side by side, which finds nearly all timestamps. A consumer can read a partition at only one offset
 * at a time, and looks for the others, such as those behind a deleted start or many transaction markers.
 */
async function nextTimestamps(
  admin: Admin,
  io: CliIo,
  flags: ConnectionFlags,
  behind: ReadonlyMap<string, Behind>,
): Promise<Map<string, number | null>> {
  const times = new WaitingTimes(admin);
  const signal = AbortSignal.timeout(timeoutMsOf(flags));
  await times.read([...behind.values()], signal).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  const rest = new Map([...behind].filter(([, place]) => !times.next(place)));
  const timestamps =
    rest.size === 0 || signal.aborted ? new Map<string, number | null>() : await timestampsAt(io, flags, rest, signal);
  for (const [key, place] of behind) if (!rest.has(key)) timestamps.set(key, times.next(place)!.timeMs);
  return timestamps;
}

/**
 * Returns, for each offset in `behind`, the timestamp of the first record at or after this offset. The timestamp is null if only transaction markers follow. An
 * offset that was not reached before the timeout is missing from the result.
 */
async function timestampsAt(
  io: CliIo,
  flags: ConnectionFlags,
  behind: ReadonlyMap<string, Behind>,
  signal: AbortSignal,
): Promise<Map<string, number | null>> {
  const { Consumer } = await import("@blumfeld/client");
  const consumer = new Consumer({
    ...(await clientOptionsOf(io, flags)),
    autoOffsetReset: "earliest",
    partitionBytesMax,
  });
  const timestamps = new Map<string, number | null>();
  try {
    for (const round of roundsOf(behind)) {
      const open = new Map(round.map((one) => [`${one.topic}-${one.partition}`, one]));
      // Unassign the previously read partitions first, because the same partition may now be read from another offset.
      consumer.assign([]);
      consumer.assign(round.map(({ offset, partition, topic }) => ({ topic, partition, startAt: offset })));
      const until = round.map(({ end, partition, topic }) => ({ topic, partition, offset: end }));
      for await (const batch of consumer.batches({ until, signal })) {
        const where = `${batch.topic}-${batch.partition}`;
        const asked = open.get(where);
        if (asked === undefined) continue;
        for (const { timestamp } of batch) {
          timestamps.set(`${where}@${asked.offset}`, timestamp);
          open.delete(where);
          break;
        }
        if (open.size === 0) break;
        if (!open.has(where)) consumer.assign([...open.values()].map(({ partition, topic }) => ({ topic, partition })));
      }
      for (const [where, { offset }] of open) timestamps.set(`${where}@${offset}`, null);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    await consumer.close();
  }
  return timestamps;
}

/** Splits the offsets into rounds that contain each partition at most once, because a consumer reads a partition from one offset at a time. */
function roundsOf(behind: ReadonlyMap<string, Behind>): Behind[][] {
  const rounds: Map<string, Behind>[] = [];
  for (const one of behind.values()) {
    const where = `${one.topic}-${one.partition}`;
    let round = rounds.find((some) => !some.has(where) && some.size < partitionsAtOnceMax);
    if (round === undefined) {
      round = new Map();
      rounds.push(round);
    }
    round.set(where, one);
  }
  return rounds.map((round) => [...round.values()]);
}

/** Formats a duration: `0`, `850 ms`, `12 s`, `3 min 20 s`, `5 h 2 min`, `3 d 4 h`. */
export function secondsText(seconds: number | null): string {
  if (seconds === null) return "-";
  if (seconds === 0) return "0";
  if (seconds < 1) return `${Math.max(1, Math.round(seconds * 1000))} ms`;
  const whole = Math.floor(seconds);
  if (whole < 60) return `${whole} s`;
  if (whole < 3600) return `${Math.floor(whole / 60)} min ${whole % 60} s`;
  if (whole < 86_400) return `${Math.floor(whole / 3600)} h ${Math.floor((whole % 3600) / 60)} min`;
  return `${Math.floor(whole / 86_400)} d ${Math.floor((whole % 86_400) / 3600)} h`;
}
