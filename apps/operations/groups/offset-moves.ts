// Moves the committed offsets of an empty group: first the plan, which says what would be read again and what skipped, then the change itself. `blum group
// reset` and the web console both use it, so that each can undo what the other has done.

import type { Admin, GroupOffset, NewGroupOffset } from "@blumfeld/client";
import type { LogPlace } from "@blumfeld/core/model";
import { OperationFailure } from "../base/failure.ts";
import { offsetsAt, type Place, partitionsOf } from "./offsets.ts";
import { planOffsets } from "./plan-offsets.ts";
import { refuseShareGroup } from "./share-group-name.ts";
import { type Before, keepBefore, keptBefore } from "./undo.ts";

/**
 * The offsets that a reset gives to a group: those at a place in the log such as its end or a time, the current ones shifted by a number, or those from before
 * the last reset.
 */
export type OffsetGoal =
  | { readonly kind: "place"; readonly place: LogPlace }
  | { readonly kind: "shift"; readonly shift: number }
  | { readonly kind: "undo" };

/** A partition whose committed offset the reset changes, with the new offset. */
export interface OffsetMove extends GroupOffset {
  /** The offset to commit. -1: delete the committed offset. */
  readonly to: number;
  readonly toLeaderEpoch: number;
  readonly toMetadata: string;
  readonly readAgain: number;
  readonly skipped: number;
}

/** What a reset of a group's offsets would do. */
export interface OffsetPlan {
  /** With --undo: the time of the reset that is being undone. Null without --undo. */
  readonly atMs: number | null;
  readonly moves: readonly OffsetMove[];
}

export async function planMoves(
  admin: Admin,
  name: string,
  topics: readonly string[] | null,
  goal: Exclude<OffsetGoal, { kind: "undo" }>,
): Promise<OffsetPlan> {
  const places = await placesOf(admin, await admin.listGroupOffsets(name), topics);
  if (places.length === 0)
    throw new OperationFailure(`group ${name} has no committed offsets`, "name topics with --topic");
  const current = ({ offset }: GroupOffset, first: number): number => (offset < 0 ? first : offset);
  const planned = await planOffsets(
    admin,
    places,
    goal.kind === "place" ? goal.place : (place, { first }) => current(place, first) + goal.shift,
  );
  const moves = places.map((place, at): OffsetMove => {
    const { first, offset: to } = planned[at]!;
    return { ...place, to, toLeaderEpoch: -1, toMetadata: "", ...between(current(place, first), to) };
  });
  return { atMs: null, moves };
}

export async function planUndo(admin: Admin, name: string, topics: readonly string[] | null): Promise<OffsetPlan> {
  const kept = await keptBefore(admin, name);
  const before = kept.before.filter(({ topic }) => topics === null || topics.includes(topic));
  const committed = await admin.listGroupOffsets(name);
  const now = new Map(committed.map((one) => [`${one.topic}-${one.partition}`, one]));
  const firsts = await offsetsAt(admin, before, "earliest");
  const moves = before.map((was: Before, at): OffsetMove => {
    const { topic, partition } = was;
    const present = now.get(`${topic}-${partition}`) ?? nothingCommitted({ topic, partition });
    const first = firsts[at]!;
    const moved = between(present.offset < 0 ? first : present.offset, was.offset < 0 ? first : was.offset);
    return { ...present, to: was.offset, toLeaderEpoch: was.leaderEpoch, toMetadata: was.metadata, ...moved };
  });
  return { atMs: kept.atMs, moves };
}

function between(from: number, to: number): { readonly readAgain: number; readonly skipped: number } {
  return { readAgain: Math.max(0, from - to), skipped: Math.max(0, to - from) };
}

/**
 * Carries out the reset. Before it stores or changes anything, it checks that the group has no members, because only an empty group accepts offsets from a
 * client that is no member.
 */
export async function carryOut(
  admin: Admin,
  name: string,
  moves: readonly OffsetMove[],
  isKept: boolean,
  nowMs: number,
): Promise<void> {
  const [group] = await admin.describeGroups([name]);
  if (group?.error?.code === "GROUP_ID_NOT_FOUND") await refuseShareGroup(admin, name, "reset");
  const memberCount = group?.error === null ? group.members.length : 0;
  if (memberCount > 0)
    throw new OperationFailure(
      `group ${name} has ${memberCount} members, so its offsets were not changed`,
      "stop the group's members first",
    );
  if (isKept) await keepBefore(admin, name, moves, nowMs);
  const offsets: NewGroupOffset[] = moves
    .filter(({ to }) => to >= 0)
    .map(({ partition, to, toLeaderEpoch, toMetadata, topic }) => {
      return { topic, partition, offset: to, leaderEpoch: toLeaderEpoch, metadata: toMetadata };
    });
  const gone = moves.filter(({ offset, to }) => to < 0 && offset >= 0);
  const results = [
    ...(offsets.length === 0 ? [] : await admin.alterGroupOffsets(name, offsets)),
    ...(gone.length === 0 ? [] : await admin.deleteGroupOffsets(name, gone)),
  ];
  const failed = results.find(({ error }) => error !== null);
  if (failed === undefined) return;
  throw new OperationFailure(
    `the offset of group ${name} for ${failed.topic}-${failed.partition} was not changed: ${failed.error!.message}`,
    "stop the group's members first",
  );
}

/**
 * Returns the group's committed offsets for all partitions of these topics, with -1 for partitions that have none. If `topics` is null, returns only the
 * offsets that are committed.
 */
async function placesOf(
  admin: Admin,
  committed: readonly GroupOffset[],
  topics: readonly string[] | null,
): Promise<readonly GroupOffset[]> {
  if (topics === null) return committed;
  const known = new Map(committed.map((one) => [`${one.topic}-${one.partition}`, one]));
  const partitions = await partitionsOf(admin, topics);
  return partitions.map((place) => known.get(`${place.topic}-${place.partition}`) ?? nothingCommitted(place));
}

function nothingCommitted(place: Place): GroupOffset {
  return { ...place, offset: -1, leaderEpoch: -1, metadata: "", error: null };
}
