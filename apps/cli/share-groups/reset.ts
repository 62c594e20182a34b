// `blum share-group reset`: changes the start offsets of a share group. Without --yes it only shows which records would be read again and which skipped. Never
// changes a group with members.
import type { Admin, ShareGroupOffset } from "@blumfeld/client";
import type { LogPlace } from "@blumfeld/core/model";
import { byPartition, offsetsAt, offsetsOfPlace, type Place } from "@blumfeld/operations/groups/offsets";
import { type ConnectionFlags, withAdmin } from "@blumfeld/terminal/connection/connection";
import { isConfirmed, type PlaceFlags, type PlanFlags, placesIn } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import { offsetText } from "./offset-text.ts";

export interface ShareResetFlags extends ConnectionFlags, PlaceFlags, PlanFlags {
  readonly topic?: string;
}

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

export async function resetShareGroup(io: CliIo, name: string, flags: ShareResetFlags): Promise<void> {
  const goal = goalOf(flags);
  const executed = isConfirmed(flags);
  const partitions = await withAdmin(io, flags, async (admin) => {
    const moves = await plan(admin, name, flags.topic?.split(",") ?? null, goal);
    if (executed) await execute(admin, name, moves);
    return moves;
  });
  const readAgain = partitions.reduce((sum, move) => sum + (move.readAgain ?? 0), 0);
  const skipped = partitions.reduce((sum, move) => sum + (move.skipped ?? 0), 0);
  report(io, flags, { group: name, executed, readAgain, skipped, partitions }, () => {
    const table = textTable(
      [
        { title: "TOPIC", cell: ({ topic }) => topic },
        { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
        { title: "FROM", align: "right", cell: ({ from }) => offsetText(from) },
        { title: "TO", align: "right", cell: ({ to }) => to },
        { title: "READ AGAIN", align: "right", cell: (row) => row.readAgain ?? "-" },
        { title: "SKIPPED", align: "right", cell: (row) => row.skipped ?? "-" },
      ],
      partitions,
    );
    if (executed) return table;
    return `${table}${readAgain} records would be read again, ${skipped} skipped. Nothing was changed. Add --yes to reset the offsets.\n`;
  });
}

function goalOf(flags: ShareResetFlags): LogPlace {
  const [place, ...others] = placesIn(flags);
  if (place !== undefined && others.length === 0) return place;
  const nextStep = "give --to earliest, --to latest, --to an offset or --to 2026-01-31T08:00:00Z";
  throw new CliFailure("a reset needs a position", nextStep, exitCode.usage);
}

async function plan(
  admin: Admin,
  name: string,
  topics: readonly string[] | null,
  goal: LogPlace,
): Promise<ShareMove[]> {
  const places = [...(await placesOf(admin, name, topics))].sort(byPartition);
  if (places.length === 0)
    throw new CliFailure(`share group ${name} has not consumed anything`, "name topics with --topic", exitCode.failed);
  const [aims, firsts, ends] = await Promise.all([
    offsetsOfPlace(admin, places, goal),
    offsetsAt(admin, places, "earliest"),
    offsetsAt(admin, places, "latest"),
  ]);
  return places.map((place, at) => {
    const [end, first] = [ends[at]!, firsts[at]!];
    return moveOf(place, Math.min(Math.max(aims[at]!, first), end), end);
  });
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
  const asked: Place[] = [];
  for (const topic of await admin.describeTopics(topics)) {
    if (topic.error !== null) throw topic.error;
    for (const { partition } of topic.partitions) asked.push({ topic: topic.name, partition });
  }
  // If the group has no start offset for a partition, some brokers return -1 and others an error. Turn both into -1, because both can be reset.
  const offsets = await admin.describeShareGroupOffsets(name, asked);
  return offsets.map((one) => (one.error === null ? one : { ...one, startOffset: -1, lag: null }));
}

async function execute(admin: Admin, name: string, moves: readonly ShareMove[]): Promise<void> {
  const [group] = await admin.describeShareGroups([name]);
  if (group!.error !== null) throw group!.error;
  const nextStep = "stop the group's members first";
  const { length: memberCount } = group!.members;
  if (memberCount > 0)
    throw new CliFailure(
      `share group ${name} has ${memberCount} members, so its start offsets were not changed`,
      nextStep,
    );
  const offsets = moves.map(({ partition, to, topic }) => ({ topic, partition, startOffset: to }));
  const failed = (await admin.alterShareGroupOffsets(name, offsets)).find(({ error }) => error !== null);
  if (failed === undefined) return;
  const place = `${failed.topic}-${failed.partition}`;
  throw new CliFailure(
    `the start offset of share group ${name} for ${place} was not changed: ${failed.error!.message}`,
    nextStep,
  );
}
