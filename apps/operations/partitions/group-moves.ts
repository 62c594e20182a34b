// Moves groups from the source of a repartitioning to its target. A group moves only if it is exactly at a cut.

import { assert, sum } from "@blumfeld/core/base";
import { parseCommitMetadata } from "@blumfeld/core/model";
import { throwRefused } from "../base/refused-items.ts";
import type { Copier } from "./copier.ts";
import type { Cut } from "./journal.ts";
import { querySwitchOf } from "./ksql-groups.ts";
import { recordIn } from "./ranges.ts";
import { type Reader, readersOf } from "./readers.ts";
import { type Offsets, type SizedTopic, topicOffsets } from "./topic-offsets.ts";

export interface GroupMove {
  readonly groupId: string;
  /** "waiting": a later run can move it. "manual": the command cannot move it. */
  readonly state: "moved" | "waiting" | "manual";
  readonly nextStep: string;
}

const areEqual = (left: Offsets, right: Offsets): boolean => left.every((offset, index) => offset === right[index]);

/** A partition without a committed offset has -1. */
async function committedIn({ context }: Copier, groupId: string, { count, name }: SizedTopic): Promise<Offsets> {
  const places = Array.from({ length: count }, (_, partition) => ({ topic: name, partition }));
  const found = await context.admin.listGroupOffsets(groupId, places, { requireStable: true });
  throwRefused(found);
  const offsets = places.map(() => -1);
  for (const { offset, partition } of found) offsets[partition] = offset;
  return offsets;
}

/** Copies up to the offsets of each stopped group that the copy has not passed, and stores a cut there. */
export async function cutAtStoppedGroups(copier: Copier, ends: Offsets): Promise<void> {
  const { admin, entries, source } = copier.context;
  // In a topic that has grown, a group may have read a key's newer records without the older ones.
  if (entries.setup!.layout.counts.length > 1) return;
  const starts = await topicOffsets(admin, source, "earliest");
  const total = ({ offsets }: Reader): number => sum(offsets, ({ offset }) => offset);
  const stopped = (await readersOf(admin, source.name))
    .filter(({ hasMembers, kind }) => !hasMembers && kind !== "share")
    // A worker may have its real position in a database, and metadata may describe more than the offset does.
    .filter(({ offsets }) => offsets.every(({ metadata }) => parseCommitMetadata(metadata).kind === "none"))
    .sort((left, right) => total(left) - total(right));
  for (const { groupId } of stopped) {
    const committed = await committedIn(copier, groupId, source);
    const stops = committed.map((offset, partition) => Math.max(offset, starts[partition]!));
    if (stops.some((stop, partition) => stop < copier.progress.source[partition]! || stop > ends[partition]!)) continue;
    await copier.copyTo(stops);
    await copier.store({ [`cut:${groupId}`]: { source: committed, target: copier.progress.target } });
  }
}

export async function moveGroups(copier: Copier): Promise<GroupMove[]> {
  const moves: GroupMove[] = [];
  for (const reader of await readersOf(copier.context.admin, copier.context.source.name))
    moves.push({ groupId: reader.groupId, ...(await moveGroup(copier, reader)) });
  return moves;
}

type Outcome = Omit<GroupMove, "groupId">;

async function moveGroup(copier: Copier, { groupId, hasMembers, kind, retryTopics }: Reader): Promise<Outcome> {
  const { admin, client, entries, source, target } = copier.context;
  const query = querySwitchOf(groupId, target.name);
  if (query !== null) return { state: "manual", nextStep: query.nextStep };
  if (kind === "streams")
    return { state: "manual", nextStep: `its state is divided by partition: reset it, and let it read ${target.name}` };
  if (kind === "share") {
    const offsets = entries.finished!.target.join(", ");
    return {
      state: "manual",
      nextStep: `let this share group finish, and set its offsets in ${target.name} to ${offsets}`,
    };
  }
  const moved: Outcome = { state: "moved", nextStep: `let it read ${target.name} with read_committed` };
  const committed = await committedIn(copier, groupId, source);
  const earlier = entries[`moved:${groupId}`];
  if (earlier !== undefined && areEqual(earlier.source, committed)) return moved;
  const cut = await cutAt(copier, groupId, committed);
  if ("state" in cut) return cut;
  for (const topic of retryTopics) {
    const from = (await committedIn(copier, groupId, topic)).map((offset) => Math.max(offset, 0));
    const retry = await recordIn(client, { topic: topic.name, from, to: await topicOffsets(admin, topic, "latest") });
    if (retry !== null) return { state: "waiting", nextStep: `let it handle the failed message at ${retry}` };
  }
  if (hasMembers) return { state: "waiting", nextStep: "stop its members" };
  const present = await committedIn(copier, groupId, target);
  const isUnused = present.every((offset, partition) =>
    [-1, cut.target[partition], earlier?.target[partition]].includes(offset),
  );
  if (!isUnused)
    return {
      state: "manual",
      nextStep: `it has other offsets in ${target.name} already: delete them to have it moved`,
    };
  assert(cut.target.length === target.count, "a cut has an offset for each partition of the target");
  assert(
    cut.target.every((offset) => offset >= 0),
    "a group is moved only to offsets",
  );
  const offsets = cut.target.map((offset, partition) => ({ topic: target.name, partition, offset }));
  const refusal = (await admin.alterGroupOffsets(groupId, offsets)).find(({ error }) => error !== null)?.error;
  if (refusal != null) return { state: "waiting", nextStep: `its offsets were refused: ${refusal.message}` };
  await copier.store({ [`moved:${groupId}`]: { source: committed, target: cut.target } });
  return moved;
}

/** The cut at these offsets, or why there is none. */
async function cutAt(copier: Copier, groupId: string, committed: Offsets): Promise<Cut | Outcome> {
  const { client, entries, source } = copier.context;
  const own = entries[`cut:${groupId}`];
  if (own !== undefined && areEqual(own.source, committed)) return own;
  const end = entries.finished!;
  const from = committed.map((offset) => Math.max(offset, 0));
  const unread = await recordIn(client, { topic: source.name, from, to: end.source });
  if (unread !== null)
    return { state: "waiting", nextStep: `it has not committed ${unread}: let it read to the end, and stop it` };
  const to = from.map((offset, partition) => Math.min(offset, copier.progress.source[partition]!));
  const late = await recordIn(client, { topic: source.name, from: end.source, to });
  if (late === null) return end;
  return {
    state: "manual",
    nextStep: `it has read the late record at ${late}: to move it with repeats, set its offsets to ${end.source.join(", ")}`,
  };
}
