// Looks at a standby and its source as a planned switch would find them. It changes nothing.
//
// In a *switch*, clients move from the source to the standby (`target`), and a *promotion* makes its read-only copies
// writable. A *cursor* tracks the copy of one partition. A copy has *diverged* if the source no longer has its records.
import { KafkaError } from "@blumfeld/client";
import { counted, sleep } from "@blumfeld/core/base";
import {
  type Cluster,
  contradicts,
  keyOf,
  type Problem,
  type ReadGroups,
  readGroups,
  someNames,
} from "../base/index.ts";
import { type Cursor, failureProblems, groupProblems } from "../copy/index.ts";
import { divergedProblem, Follower, type FollowerParts } from "./follower.ts";
import { lastBatches } from "./standby-sink.ts";

export interface Inspection {
  readonly follower: Follower;
  /** All partitions that follow, with the ends that both clusters had. */
  readonly cursors: readonly Cursor[];
  readonly groups: ReadGroups;
  /** What keeps a switch from being without loss, whatever the clients do. */
  readonly obstacles: readonly Problem[];
  /** The groups that have members in the source, and read the topics. */
  readonly activeGroups: readonly string[];
}

/** A source that cannot be made read-only must get no record for this long. */
export const quietMs = 2_000;
const attemptsMax = 10;
const retryMs = 200;

/**
 * Compares the topics, the last batches and the groups of both clusters, and collects what would keep a switch from
 * being without loss.
 */
export async function inspect(parts: FollowerParts): Promise<Inspection> {
  const { source, target } = parts;
  const follower = new Follower(parts);
  const { pairs, problems } = await follower.compare();
  const cursors: Cursor[] = [];
  // Copies are normally in the phase `cluster`, but an interrupted promotion may have left some in `promoting`.
  for (const phase of ["promoting", "cluster"] as const) {
    follower.phase = phase;
    follower.track(pairs.filter((pair) => pair.phase === phase));
    await compareEnds(follower, source, target);
    cursors.push(...follower.cursors);
  }
  const names = new Set(pairs.map((pair) => pair.source.name));
  const groups = await readGroups(source, (topic) => names.has(topic));
  const obstacles = [
    ...problems.filter(({ kind }) => kind === "missing"),
    ...cursors.filter(({ hasDiverged }) => hasDiverged).map(divergedProblem),
    // With an infinite time, every error counts, including a transient one that has just begun.
    ...failureProblems(cursors, Number.POSITIVE_INFINITY),
    ...groupProblems(groups.failures),
    ...(await busyInStandby(target, groups)),
  ];
  return { follower, cursors, groups, obstacles, activeGroups: await activeGroupsOf(source, groups, names) };
}

/**
 * Reads the ends of both clusters, and compares each copy's last batch with the source's. The results are left in the
 * cursors. After transient errors it tries again a few times.
 */
async function compareEnds(follower: Follower, source: Cluster, target: Cluster): Promise<void> {
  const { cursors } = follower;
  for (let attempt = 1; ; attempt++) {
    for (const cursor of cursors) cursor.failure = null;
    await follower.inspect();
    const compared = cursors.filter(
      ({ endOffset, failure, sourceStart }) => failure === null && endOffset > sourceStart,
    );
    for (const [cursor, found] of await lastBatches(source, compared)) {
      if (found instanceof KafkaError) cursor.fail(found, 0);
      else if (cursor.lastBatch !== null && contradicts(cursor.lastBatch, found, cursor.mayBeCompacted))
        cursor.diverge();
      else if (cursor.sourceEnd < cursor.endOffset) {
        const message = `The source has fewer records of ${keyOf(cursor)} than the standby.`;
        cursor.fail(new KafkaError({ code: "OFFSET_OUT_OF_RANGE", message, retriable: true }), 0);
      }
    }
    if (attempt === attemptsMax || !cursors.some(({ failure }) => failure?.error.retriable)) return;
    await sleep(target.timers, retryMs);
    await Promise.all([source.refresh(), target.refresh()]);
  }
}

/**
 * Returns a problem if groups of the source have members in the standby, because offsets cannot be set for a group with
 * members.
 */
async function busyInStandby(target: Cluster, { groups }: ReadGroups): Promise<Problem[]> {
  const ids = new Set(groups.map(({ id }) => id));
  const busy = (await target.admin.listGroups()).filter(
    ({ groupId, state }) => ids.has(groupId) && !/^(empty|dead)$/i.test(state),
  );
  if (busy.length === 0) return [];
  const text = `The groups ${someNames(busy.map(({ groupId }) => groupId))} already have members in the standby, so their offsets cannot be copied.`;
  return [{ subject: "busy-groups", kind: "doubtful", text, repair: "stop these consumers until the switch is done" }];
}

/** Returns the groups that have members and read one of these topics. */
async function activeGroupsOf(
  { admin }: Cluster,
  { active, groups }: ReadGroups,
  topics: ReadonlySet<string>,
): Promise<string[]> {
  const withOffsets = new Set(groups.map(({ id }) => id));
  // A group that has not committed anything yet is known by its members' partitions.
  const others = [...active].filter((id) => !withOffsets.has(id));
  const described = others.length === 0 ? [] : await admin.describeGroups(others);
  const reading = described.filter(({ members }) =>
    members.some(({ assignment }) => assignment.some(({ topic }) => topics.has(topic))),
  );
  return [...[...withOffsets].filter((id) => active.has(id)), ...reading.map(({ groupId }) => groupId)];
}

export const activeGroupsText = (groups: readonly string[]): string =>
  `${counted(groups.length, "group still has members", "groups still have members")} in the source: ${someNames(groups)}`;
