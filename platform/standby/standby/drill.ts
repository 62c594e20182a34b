// Checks everything that a switch needs, and changes nothing. Requests that would change something are only validated.
//
// In a *switch*, clients move from the source cluster to its standby (`target`), whose read-only copies of the topics
// are *promoted* to writable ones. A topic *follows* while it is such a copy.

import { counted } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { coversName, serviceResources } from "@blumfeld/core/security";
import {
  allTopics,
  type Cluster,
  isSelected,
  type Problem,
  readGroups,
  settingChanges,
  someNames,
} from "../base/index.ts";
import { behindCountOf, promote } from "../copy/index.ts";
import { summariesOf } from "../state/index.ts";
import { removedTopics } from "./fail-back.ts";
import type { FollowerParts } from "./follower.ts";
import { activeGroupsText, type Inspection, inspect } from "./inspection.ts";
import { canFreeze } from "./promote.ts";
import { checkRepeats } from "./repeats.ts";
import { settingsOf } from "./topic-pairs.ts";

const failed = (check: string, problems: readonly Problem[]): Finding[] =>
  problems.map(({ repair, text }) => problem(check, text, repair ?? null));

/**
 * Runs all checks, and returns their findings. One that several checks make is listed once. `groupsToStop` picks the
 * active groups that the switch does not stop by itself.
 */
export async function drill(
  parts: FollowerParts,
  copiesAcls: boolean,
  groupsToStop = async (_: FollowerParts, { activeGroups }: Inspection): Promise<readonly string[]> => activeGroups,
): Promise<Finding[]> {
  const inspection = await inspect(parts);
  const { follower } = inspection;
  const results = [
    ...checkProcess(parts),
    checkTopics(inspection),
    ...(await checkOtherTopics(parts, inspection)),
    ...checkRecords(inspection),
    await checkGroups(parts, inspection),
    ...(await checkRepeats(parts, inspection)),
    ...(await follower.compareState(copiesAcls)),
    ...(await checkPromotion(parts, [...follower.topics.keys()], follower.sourceEpochMax)),
    ...(await checkRole(parts, inspection)),
    ...(await checkSource(parts, { ...inspection, activeGroups: await groupsToStop(parts, inspection) })),
  ];
  return [...new Map(results.map((result) => [result.text, result])).values()];
}

/** Checks that a standby process runs for this source and has finished its first copy, and repeats its problems. */
function checkProcess({ source, state, target }: FollowerParts): Finding[] {
  const summary = summariesOf(state, target.clock.wallMs()).find(({ owner }) => owner === source.id);
  if (summary === undefined)
    return [problem("process", "No standby has ever run for this source.", "blum standby start")];
  const results = summary.problems.map(({ kind, repair, subject, text }) => {
    // `missing` means that the standby is known to lack data. The other kind only means that it may.
    const finding = kind === "missing" || subject === "not-running" ? problem : warning;
    return finding("process", text, repair ?? null);
  });
  if (summary.lagSeconds === null)
    return [problem("process", "The first copy is not complete yet.", "wait for it"), ...results];
  return summary.isRunning
    ? [ok("process", `The standby is running, and is ${summary.lagSeconds.toFixed(1)} s behind.`), ...results]
    : results;
}

/** Checks that each topic of the source is followed, with the same partitions and settings. */
function checkTopics({ follower: { comparison } }: Inspection): Finding {
  const { pairs } = comparison;
  if (pairs.length === 0) return problem("topics", "No topic follows this source.", "blum standby start");
  // A pair is a topic of the source with its copy. Without a phase, the copy has not begun to follow.
  const unequal = pairs.filter(
    (pair) =>
      pair.copy === null ||
      pair.phase === null ||
      pair.copy.partitions.length !== pair.source.partitions.length ||
      settingChanges(settingsOf(pair), pair.copy).length > 0,
  );
  if (unequal.length === 0)
    return ok("topics", `The standby has ${counted(pairs.length, "topic")} with the source's partitions and settings.`);
  const names = someNames(unequal.map(({ source }) => source.name));
  return problem(
    "topics",
    `The standby lacks ${names}, or their partitions or settings.`,
    "a running standby copies them within seconds",
  );
}

/**
 * Reports the obstacles to a switch without loss that the inspection has found, such as a copy that differs from its
 * source. If there are none, it reports how far the partitions are behind.
 */
function checkRecords({ cursors, obstacles }: Inspection): Finding[] {
  if (obstacles.length > 0) return failed("records", obstacles);
  const behind = counted(behindCountOf(cursors), "offset is", "offsets are");
  return [
    ok(
      "records",
      `The last batch of each of ${counted(cursors.length, "partition")} equals the source's, and ${behind} not copied yet.`,
    ),
  ];
}

/** Checks that the standby has as many offsets for each group as the source. Their values may lag. */
async function checkGroups({ target }: FollowerParts, { groups: { groups } }: Inspection): Promise<Finding> {
  const copied = new Map(
    (await readGroups(target, () => true)).groups.map(({ id, positions }) => [id, positions.length]),
  );
  const lacking = groups.filter(({ id, positions }) => (copied.get(id) ?? 0) < positions.length).map(({ id }) => id);
  if (lacking.length === 0) return ok("groups", `The standby has the offsets of ${counted(groups.length, "group")}.`);
  return problem(
    "groups",
    `The standby lacks offsets of the groups ${someNames(lacking)}.`,
    "a running standby copies them when it has caught up",
  );
}

/** Names the topics that only one of the clusters would have after a switch, and the copies with fewer replicas. */
async function checkOtherTopics(parts: FollowerParts, { follower: { comparison } }: Inspection): Promise<Finding[]> {
  const { selection, source, target } = parts;
  const namesIn = ({ topics }: Cluster): string[] => [...topics.keys()].filter((name) => isSelected(allTopics, name));
  const about = (names: readonly string[], text: string, nextStep: string): Finding[] =>
    names.length === 0 ? [] : [warning("topics", `${text}: ${someNames(names.toSorted())}.`, nextStep)];
  const removed = (await removedTopics(parts, comparison.orphans)).map(({ name }) => name);
  const own = namesIn(target).filter((name) => !source.topics.has(name) && !removed.includes(name));
  const leftOut = namesIn(source).filter((name) => !isSelected(selection, name) && !target.topics.has(name));
  const thinner = comparison.pairs
    .filter((pair) => pair.copy !== null && pair.copy.replicationFactor < pair.source.replicationFactor)
    .map((pair) => pair.source.name);
  return [
    ...about(
      removed,
      "The source has deleted these topics, and a planned switch back does so too",
      "save what you need",
    ),
    ...about(own, "Only the standby has these topics", "delete them unless they are meant to exist after a switch"),
    ...about(leftOut, "These topics are not copied", "check --topics and --exclude"),
    ...about(thinner, "These topics have fewer replicas in the standby", "add brokers and replicas if it is to last"),
  ];
}

async function checkRole({ target }: FollowerParts, { follower }: Inspection): Promise<Finding[]> {
  const ofServices = [...follower.topics.keys()].filter((name) =>
    serviceResources.some((resource) => resource.resourceType === "topic" && coversName(resource, name)),
  );
  if (ofServices.length === 0 || (await target.admin.describeCluster()).role === "standby") return [];
  const text = `The standby has the services' topics ${someNames(ofServices)}, but not the role standby. So its services do not wait for the switch.`;
  return [warning("role", text, "start them after the switch, or run `blum standby role standby --yes`")];
}

/**
 * Asks the standby's controller whether it would make these topics writable, with leader epochs above the source's
 * highest. It also warns of replicas that are not in sync.
 */
async function checkPromotion(
  { target }: FollowerParts,
  names: readonly string[],
  sourceEpochMax: number,
): Promise<Finding[]> {
  const validateOnly = true;
  const results = [...(await promote(target, names, sourceEpochMax, validateOnly))].map(([name, error]) =>
    problem("promotion", `The standby would refuse to promote ${name}: ${error.message}`, error.nextStep ?? null),
  );
  const described = names.length === 0 ? [] : await target.admin.describeTopics(names);
  const underReplicated = described.filter(({ partitions }) =>
    partitions.some(({ isr, replicas }) => isr.length < replicas.length),
  );
  if (underReplicated.length > 0)
    results.push(
      warning(
        "promotion",
        `Replicas of ${someNames(underReplicated.map(({ name }) => name))} are not in sync in the standby.`,
        "blum doctor",
      ),
    );
  return results.length > 0
    ? results
    : [ok("promotion", "The standby's controller has validated the promotion, and all replicas are in sync.")];
}

/**
 * Warns of what people have to stop before a planned switch: producers if the source cannot be made read-only, and
 * consumers.
 */
async function checkSource(
  { source, target }: FollowerParts,
  { activeGroups, follower }: Inspection,
): Promise<Finding[]> {
  const freezes = await canFreeze(source, [...follower.topics.keys()], target.id);
  return [
    freezes
      ? ok("source", "A planned switch can make the source's topics read-only.")
      : warning(
          "source",
          "The source's topics cannot be made read-only.",
          "stop all producers before a planned switch",
        ),
    ...(activeGroups.length === 0
      ? []
      : [warning("source", `${activeGroupsText(activeGroups)}.`, "stop them before a planned switch")]),
  ];
}
