// Moves the start offsets of an empty share group: first the plan, which says what would be delivered again and what
// skipped, then the change itself.
import type { Admin, ShareGroupOffset } from "@blumfeld/client";
import type { LogPlace } from "@blumfeld/core/model";
import { OperationFailure } from "../base/failure.ts";
import { byPartition, type Place, partitionsOf } from "./offsets.ts";
import { planOffsets } from "./plan-offsets.ts";

export interface ShareMove extends Place {
  /** The current start offset. -1: the group has consumed nothing from this partition yet. */
  readonly from: number;
  readonly to: number;
  /**
   * How many records that the group has already processed would be delivered to it again. Null if the group has no start offset. If the group has processed
   * records out of order, the real number may be lower.
   */
  readonly readAgain: number | null;
  /**
   * How many records the reset skips although the group has not processed them yet. These records are never delivered. Null if the group has no start offset.
   */
  readonly skipped: number | null;
}

export async function planShareMoves(
  admin: Admin,
  name: string,
  topics: readonly string[] | null,
  goal: LogPlace,
): Promise<ShareMove[]> {
  const places = [...(await placesOf(admin, name, topics))].sort(byPartition);
  if (places.length === 0)
    throw new OperationFailure(`share group ${name} has not consumed anything`, "name topics with --topic");
  const planned = await planOffsets(admin, places, goal);
  return planned.map(({ end, offset }, at) => moveOf(places[at]!, offset, end));
}

/**
 * Computes what a reset changes for one partition: how many records are delivered again, and how many never. The group may already have processed some records
 * after its start offset. A reset forgets this, so these records are delivered again too.
 */
export function moveOf(
  { lag, partition, startOffset: from, topic }: Pick<ShareGroupOffset, "topic" | "partition" | "startOffset" | "lag">,
  to: number,
  end: number,
): ShareMove {
  if (from < 0) return { topic, partition, from, to, readAgain: null, skipped: null };
  const open = Math.max(0, end - from);
  const left = Math.min(lag ?? open, open);
  const finishedAhead = open - left;
  if (to <= from) return { topic, partition, from, to, readAgain: from - to + finishedAhead, skipped: 0 };
  const readAgain = Math.min(finishedAhead, Math.max(0, end - to));
  return { topic, partition, from, to, readAgain, skipped: Math.min(to - from, left) };
}

/** Returns all partitions of these topics. With null: the partitions for which the group has a start offset, without those of deleted topics. */
async function placesOf(admin: Admin, name: string, topics: readonly string[] | null): Promise<ShareGroupOffset[]> {
  if (topics === null) {
    const known = await admin.describeShareGroupOffsets(name);
    const failed = known.find(({ error }) => error !== null && error.code !== "UNKNOWN_TOPIC_OR_PARTITION");
    if (failed !== undefined) throw failed.error!;
    return known.filter(({ error }) => error === null);
  }
  // If the group has no start offset for a partition, some brokers return -1 and others an error. Turn both into -1, because both can be reset.
  const offsets = await admin.describeShareGroupOffsets(name, await partitionsOf(admin, topics));
  return offsets.map((one) => (one.error === null ? one : { ...one, startOffset: -1, lag: null }));
}

export async function carryOutShareMoves(admin: Admin, name: string, moves: readonly ShareMove[]): Promise<void> {
  const [group] = await admin.describeShareGroups([name]);
  if (group!.error !== null) throw group!.error;
  const nextStep = "stop the group's members first";
  const { length: memberCount } = group!.members;
  if (memberCount > 0)
    throw new OperationFailure(
      `share group ${name} has ${memberCount} members, so its start offsets were not changed`,
      nextStep,
    );
  const offsets = moves.map(({ partition, to, topic }) => ({ topic, partition, startOffset: to }));
  const failed = (await admin.alterShareGroupOffsets(name, offsets)).find(({ error }) => error !== null);
  if (failed === undefined) return;
  const place = `${failed.topic}-${failed.partition}`;
  throw new OperationFailure(
    `the start offset of share group ${name} for ${place} was not changed: ${failed.error!.message}`,
    nextStep,
  );
}
