// Reads where groups stand in their partitions at one moment, and how old their next records are.

import type { Admin, GroupDescription } from "@blumfeld/client";
import { hasWaitNote, isCheckpointCommit } from "@blumfeld/core/model";
import type { Place } from "../groups/offsets.ts";
import { sumOf } from "./heat.ts";
import { oldSinkGroups } from "./old-sink-groups.ts";
import { briefly, nameOf, offsetsByName } from "./sampling.ts";
import type { NextRecord, WaitingTimes } from "./waiting-times.ts";

export interface Position extends Place {
  /** The committed offset, or the partition's first if that is later or there is none. */
  readonly offset: number;
  /** False for a partition that is assigned to a member, and in which the group has never committed. */
  readonly isCommitted: boolean;
  readonly awaitsDatabase?: boolean;
  readonly first: number;
  readonly end: number;
  /** Records that were deleted unread. */
  readonly lost: number;
}

export interface GroupSample {
  readonly group: string;
  readonly positions: readonly Position[];
  /** Partitions with a committed offset or a member that did not respond. */
  readonly unknown: readonly string[];
  readonly error: Error | null;
}

export interface Waiting extends Position {
  readonly next: NextRecord | undefined;
  readonly ageMs: number | null;
}

export const lagOf = ({ end, offset }: Position): number => Math.max(0, end - offset);
export const isBeyondEnd = ({ end, offset }: Position): boolean => offset > end;
export const totalLagOf = (positions: readonly Position[]): number => sumOf(positions.map(lagOf));

export function oldestOf(waiting: readonly Waiting[]): number | null {
  const ages = waiting.flatMap(({ ageMs }) => ageMs ?? []);
  return ages.length === 0 ? null : Math.max(...ages);
}

/** Two of the usual commit intervals: those of a Connect sink, of Kafka Streams, or of a consumer. */
export const lateMsMinOf = (group: string, isStreams: boolean): number =>
  group.startsWith("connect-") ? 120_000 : isStreams ? 60_000 : 10_000;

/** Whether a record has waited for two of the usual commit intervals. */
export function isLate(group: string, waiting: readonly Waiting[], isStreams = false): boolean {
  return waiting.length > 0 && (oldestOf(waiting) ?? Infinity) >= lateMsMinOf(group, isStreams);
}

/** The partitions that are assigned to the members of `described` count even without a committed offset. */
export async function sampleGroups(
  admin: Admin,
  groups: readonly string[],
  described: readonly GroupDescription[] | Promise<readonly GroupDescription[]> = [],
): Promise<GroupSample[]> {
  const [descriptions, listed] = await Promise.all([described, admin.listOffsetsOfGroups(groups, briefly)]);
  const membersOf = new Map(descriptions.map(({ groupId, members }) => [groupId, members]));
  const ofOldSinks = await oldSinkGroups(admin, listed);
  const found = listed.map(({ error, groupId, offsets }) => {
    const assigned = (membersOf.get(groupId) ?? []).flatMap(({ assignment }) => assignment);
    const all = [
      ...assigned.map((place) => ({ ...place, offset: -1, metadata: null })),
      ...offsets.filter((commit) => commit.offset >= 0 && !isCheckpointCommit(commit) && !ofOldSinks.has(groupId)),
    ];
    return { error, groupId, offsets: [...new Map(all.map((one) => [nameOf(one), one])).values()] };
  });
  const places = found.flatMap(({ offsets }) => offsets);
  const [firsts, ends] = await Promise.all([
    offsetsByName(admin, places, "earliest"),
    offsetsByName(admin, places, "latest"),
  ]);
  return found.map(({ error, groupId: group, offsets }) => {
    const positions: Position[] = [];
    const unknown: string[] = [];
    for (const { metadata, offset, partition, topic } of offsets) {
      const name = nameOf({ topic, partition });
      const first = firsts.get(name);
      const end = ends.get(name);
      if (first === undefined || end === undefined) unknown.push(name);
      else
        positions.push({
          topic,
          partition,
          first,
          end,
          offset: Math.max(offset, first),
          isCommitted: offset >= 0,
          ...(hasWaitNote(metadata) && { awaitsDatabase: true }),
          lost: offset < 0 ? 0 : Math.max(0, first - offset),
        });
    }
    return { group, positions, unknown, error };
  });
}

/** For each group: the partitions in which records wait, the largest lag first. The next record is read in `readMax` of them. */
export async function waitingIn(
  times: WaitingTimes,
  samples: readonly Pick<GroupSample, "positions">[],
  readMax: number,
): Promise<Waiting[][]> {
  const lists = samples.map(({ positions }) =>
    positions.filter((one) => lagOf(one) > 0).sort((one, other) => lagOf(other) - lagOf(one)),
  );
  await times.read(lists.flatMap((behind) => behind.slice(0, readMax)));
  return lists.map((behind) => withAges(times, behind));
}

function withAges(times: WaitingTimes, behind: readonly Position[]): Waiting[] {
  const nowMs = Date.now();
  return behind.flatMap((position) => {
    const next = times.next(position);
    // A lag of one that cannot be read is most likely a transaction's marker.
    if (next === null || (next === undefined && lagOf(position) === 1)) return [];
    return {
      ...position,
      next,
      ageMs: next === undefined || next.timeMs < 0 ? null : Math.max(0, nowMs - next.timeMs),
    };
  });
}
