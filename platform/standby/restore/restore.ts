// Carries out a restore. The topics follow the backup until they are complete, so no producer writes into a
// half-restored topic, and the same command continues an interrupted restore where its logs end.
//
// A topic *follows* the backup while its setting `blumfeld.follows` names this restore. It is then read-only, and takes
// only *appends*: batches that keep their offsets. An append without batches asks for the log's end.

import { sleep, someOf } from "@blumfeld/core/base";
import { ancestorsSetting, ancestorsText, followsSetting, restoringPrefix } from "@blumfeld/core/model";
import { textCharsMax } from "@blumfeld/service/notices";
import { possibleReplicas } from "@blumfeld/service/topic-table";
import { folderOf, type Generation, partitionKey, remarkOf } from "../backup/index.ts";
import {
  aclKey,
  brokerSetting,
  type Cluster,
  type CopiedSettings,
  CopyFailure,
  creationSettings,
  describeAcls,
  describeSettings,
  hasTieredStorage,
  keyOf,
  type Problem,
  settingChanges,
  settingOf,
  someNames,
  throwFirst,
  timeText,
  untieredProblems,
  usesBucket,
} from "../base/index.ts";
import {
  appendAll,
  appendsOf,
  commitGroups,
  type FollowingTopic,
  groupProblems,
  makeWritable,
  raiseProducerIds,
  requireBlumfeld,
} from "../copy/index.ts";
import { loadAcls, loadState } from "../inventory/index.ts";
import { restoreOwner, StateWriter } from "../state/index.ts";
import { type BackupStore, DamagedFile, MissingFile } from "../stores/store.ts";
import { catalogTopic, loadWarehouse } from "../warehouse/index.ts";
import { copyRecords, finishLogs, type RestoredLog } from "./copy-records.ts";
import { damageFailure } from "./moment.ts";
import { damageProblem, type PlannedTopic, type RestorePlan } from "./plan.ts";
import { ownerRemarks, strandedRemarks } from "./stranded-work.ts";

export interface RestoreTarget extends FollowingTopic {
  readonly topic: PlannedTopic;
  /** "new": the cluster has no such topic. "begun": an interrupted restore has created it. */
  readonly state: "new" | "begun";
  /** The retention.ms that keeps the restored records as long as the source would have; null if the source's does. */
  readonly retentionMs: number | null;
  /** The value of `blumfeld.ancestors`. Null for a topic with a new name, which is another log. */
  readonly ancestors: string | null;
}

export interface RestoreOptions {
  readonly acceptsLoss: boolean;
  /** The file that gets the keys of the secrets, if the brokers do not keep them. */
  readonly secretsKeyFile?: string | undefined;
  /** Called with a sentence for each thing that has not come back, or that cannot continue. */
  readonly onRemark?: (remark: string) => void;
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
}

/** Up to this age a restore loses only records that the source would have deleted within the hour. */
const ageMsMax = 3_600_000;
const pauseMs = 50;
const shownPositionsMax = 100;

/** The value of `blumfeld.follows` during a restore. It has all that is needed to make the same plan again. */
const followsOf = ({ atMs, generation, lastSequence }: RestorePlan, { topicId }: PlannedTopic): string =>
  `${restoringPrefix}${topicId}:${generation}:${lastSequence}:${atMs}`;

export interface InterruptedRestore {
  readonly atMs: number;
  readonly within: Generation;
}

/**
 * Finds the restores that have begun and not ended, by the names of their topics. Each such topic's `blumfeld.follows`
 * tells the time that is restored, and the generation and last file of the backup that the plan was made from.
 */
export async function interruptedRestores(cluster: Cluster): Promise<Map<string, InterruptedRestore>> {
  await cluster.refresh();
  const restores = new Map<string, InterruptedRestore>();
  for (const [name, described] of await describeSettings(cluster, [...cluster.topics.keys()])) {
    const follows = "follows" in described ? described.follows : "";
    const [, generation, lastSequence, atMs] = /^backup:.*:(\d+):(\d+):(\d+)$/.exec(follows) ?? [];
    if (atMs !== undefined)
      restores.set(name, {
        atMs: Number(atMs),
        within: { generation: Number(generation), lastSequence: Number(lastSequence) },
      });
  }
  return restores;
}

/**
 * Returns the topics that the plan leads to in the cluster. `nameOf` gives each its name there. Throws if one exists,
 * unless the same restore has begun it: nothing is ever overwritten. `replaced` has topics that count as absent, because
 * the caller deletes them before the restore.
 */
export async function restoreTargets(
  cluster: Cluster,
  plan: RestorePlan,
  nameOf: (name: string) => string,
  replaced: readonly string[] = [],
): Promise<RestoreTarget[]> {
  await cluster.refresh();
  await requireBlumfeld(cluster);
  const existing = await describeSettings(
    cluster,
    plan.topics.map(({ name }) => nameOf(name)).filter((name) => cluster.topics.has(name) && !replaced.includes(name)),
  );
  const ageMs = cluster.clock.wallMs() - plan.atMs;
  const knowsAncestors = await hasAncestorsSetting(cluster, plan);
  const taken: string[] = [];
  const targets = plan.topics.map((topic): RestoreTarget => {
    const name = nameOf(topic.name);
    const follows = followsOf(plan, topic);
    const found = existing.get(name);
    const isBegun = found !== undefined && "follows" in found && found.follows === follows;
    if (found !== undefined && !isBegun) taken.push(name);
    const retentionMs = extendedRetentionMs(topic, ageMs);
    return {
      name,
      follows,
      partitionCount: topic.partitionCount,
      topic,
      state: found === undefined ? "new" : "begun",
      retentionMs,
      ancestors: name === topic.name && knowsAncestors ? ancestorsOf(topic) : null,
    };
  });
  if (taken.length === 0) return targets;
  throw new CopyFailure(
    `the cluster already has ${someNames(taken)}, and a restore never overwrites a topic`,
    "restore one topic under another name with --topics NAME --as NEW_NAME, leave these out with --exclude, or delete them first",
  );
}

/** Whether the brokers have `blumfeld.ancestors`. Those of release 0.4 refuse a topic with it. */
async function hasAncestorsSetting({ admin }: Cluster, { topics }: RestorePlan): Promise<boolean> {
  const configs = { [ancestorsSetting]: "" };
  const trial = { name: `restore-${topics[0]?.topicId}`, partitions: 1, replicationFactor: 1, configs };
  const [result] = await admin.createTopics([trial], { validateOnly: true });
  return result?.error?.code !== "INVALID_CONFIG";
}

function ancestorsOf({ ancestors = [], partitions, topicId }: PlannedTopic): string {
  const ends = partitions.map(({ endOffset }) => endOffset);
  const stableEnds = partitions.map(({ stableEnd }) => stableEnd);
  return ancestorsText(topicId, ends, ancestors, stableEnds);
}

/**
 * Restored records keep their timestamps, so the source's retention could delete them at once. Returns a retention that
 * is longer by the age of the restored moment, or null if the records do not expire or that age is negligible.
 */
function extendedRetentionMs({ settings }: PlannedTopic, ageMs: number): number | null {
  const keptMs = Number(settingOf(settings, "retention.ms") ?? -1);
  // A retention of 2^50 ms is over 35,000 years, and means forever, as -1 does. Adding to it could lose digits.
  const expires = keptMs >= 0 && keptMs < 2 ** 50 && settingOf(settings, "cleanup.policy") !== "compact";
  // The age is negligible if it is at most an hour, and at most a tenth of the retention.
  return expires && ageMs > Math.min(ageMsMax, keptMs / 10) ? keptMs + ageMs : null;
}

/**
 * Restores the topics and makes them writable. A notice says that they are incomplete until then. Returns what the
 * restored data lacks or may lack, which the cluster also keeps as notices.
 */
export async function restore(
  store: BackupStore,
  cluster: Cluster,
  plan: RestorePlan,
  targets: readonly RestoreTarget[],
  options: RestoreOptions,
): Promise<Problem[]> {
  const formerAcls = plan.acls.length === 0 ? null : await describeAcls(cluster);
  const state = new StateWriter(cluster);
  const names = targets.map(({ name }) => name);
  const subject = `unfinished:${names[0]}:${plan.atMs}`;
  try {
    await state.read();
    await state.raise(restoreOwner, {
      subject,
      kind: "missing",
      text: `The restore of ${someNames(names)} has not finished, so consumers see only a part of the records.`,
      repair: "if that command has ended, run it again",
    });
    // Records must not be readable before the ACLs that protect them are there.
    const aclProblems = await loadAcls(cluster, plan.acls);
    const found = [...aclProblems, ...(await restoreData(store, cluster, plan, targets, options))];
    // The plan and the copy may have met the same damage.
    const planned = plan.problems.filter((one) => !found.some((other) => other.subject === one.subject));
    const problems = [...planned, ...found];
    for (const problem of problems)
      await state.raise(restoreOwner, {
        ...problem,
        subject: `${problem.subject}:${names[0]}`,
        text: `${someNames(names)} was restored as of ${timeText(plan.atMs)}. ${problem.text}`,
      });
    // The topics have all records now. The notice is withdrawn before they become writable: after that the command
    // cannot be run again, so a crash in between would leave the notice forever.
    await state.withdraw(restoreOwner, (one) => one === subject);
    await makeWritable(cluster, targets, plan.leaderEpochMax);
    return problems;
  } catch (error) {
    if (error instanceof MissingFile)
      throw new CopyFailure(
        `${error.message}, although it was there when the restore began`,
        "check the backup's disk or bucket, and run the command again, which continues; to give up, delete the topics",
      );
    if (!(error instanceof DamagedFile)) throw error;
    // The same command would fail again, and the topics would be in the way of a restore of another moment.
    throwFirst(await cluster.admin.deleteTopics(names));
    await state.withdraw(restoreOwner, (one) => one === subject);
    const kept = new Set((formerAcls ?? plan.acls).map(aclKey));
    const createdAcls = plan.acls.filter((acl) => !kept.has(aclKey(acl)));
    if (createdAcls.length > 0) throwFirst(await cluster.admin.deleteAcls(createdAcls));
    throw damageFailure(`${error.message}, so the restore has removed the topics and ACLs that it had created`);
  } finally {
    await state.close();
  }
}

/** Restores topics, records, other state and groups, in this order. Each log continues where it ends. */
async function restoreData(
  store: BackupStore,
  cluster: Cluster,
  plan: RestorePlan,
  targets: readonly RestoreTarget[],
  options: RestoreOptions,
): Promise<Problem[]> {
  const problems: Problem[] = [];
  const hasTiering = await hasTieredStorage(cluster);
  const untiered = targets.filter(({ topic }) => !hasTiering && usesBucket(topic.settings));
  for (const problem of untieredProblems(untiered.map(({ name }) => name))) options.onRemark?.(remarkOf(problem));
  await createTopics(cluster, plan, targets, hasTiering);
  const logs = new Map<string, RestoredLog>();
  const byName = new Map(targets.map((one) => [one.name, one.topic]));
  for (const [append, sentOffset] of await appendAll(cluster, appendsOf(targets))) {
    const topic = byName.get(append.topic);
    const planned = topic?.partitions[append.partition];
    if (topic !== undefined && planned !== undefined)
      logs.set(partitionKey(topic.number, append.partition), { ...append, ...planned, sentOffset });
  }
  const damages = await copyRecords(store, cluster, plan, logs, options);
  if (damages.length > 0) problems.push(damageProblem(damages));
  await finishLogs(cluster, [...logs.values()]);
  // New producers must not get the ids of those that wrote the restored records.
  await raiseProducerIds(cluster, 0, plan.producerIdMax);
  problems.push(...(await restoreState(store, cluster, plan, targets, options)));
  return [...problems, ...(await restoreGroups(cluster, plan, targets))];
}

/** Restores what lies outside of topics, and tells the caller what has not come back. */
async function restoreState(
  store: BackupStore,
  cluster: Cluster,
  plan: RestorePlan,
  targets: readonly RestoreTarget[],
  { onRemark, secretsKeyFile }: RestoreOptions,
): Promise<Problem[]> {
  // A topic under a new name is only a copy to look at, and must not change the groups that use the original.
  const names = targets.filter(({ name, topic }) => name === topic.name).map(({ name }) => name);
  const groups = names.length === 0 ? [] : plan.groups.map(({ id }) => id);
  const { problems, remarks } = await loadState(cluster, plan.state, {
    groups: plan.isWhole ? undefined : groups,
    secretsKeyFile,
  });
  if (names.includes(catalogTopic)) {
    const { generation, warehouse } = plan;
    for (const problem of await loadWarehouse(store, folderOf(generation), warehouse, cluster)) {
      const wasOmitted = warehouse?.omitted.includes(problem) ?? true;
      (wasOmitted ? remarks : problems).push(problem);
    }
  }
  const absent = plan.unchosenTopics.filter((name) => !cluster.topics.has(name));
  const stranded = [...strandedRemarks(names, groups, absent), ...ownerRemarks(names, [...remarks, ...problems])];
  for (const remark of [...remarks.map(remarkOf), ...stranded]) onRemark?.(remark);
  return problems;
}

/**
 * Returns the settings for a restored topic, which are the source's. If `retentionMs` is set, it replaces
 * `retention.ms`, so that old records are not deleted right after the restore.
 */
function wantedSettings({ ancestors, retentionMs, topic: { settings } }: RestoreTarget): CopiedSettings {
  const own = { ...settings.own };
  if (retentionMs !== null) own["retention.ms"] = String(retentionMs);
  if (ancestors === null) delete own[ancestorsSetting];
  else own[ancestorsSetting] = ancestors;
  return { ...settings, own };
}

/** Creates the topics that do not exist yet as read-only ones, waits for their leaders, and adjusts their settings. */
async function createTopics(
  cluster: Cluster,
  { brokerCount = Number.POSITIVE_INFINITY }: RestorePlan,
  targets: readonly RestoreTarget[],
  hasTiering: boolean,
): Promise<void> {
  const replicasMax = await possibleReplicas(cluster.admin);
  const usualReplicas = Number(await brokerSetting(cluster, "default.replication.factor"));
  // A topic that was on all brokers of its source has had no more replicas for lack of brokers, and not by choice.
  const wantedReplicas = ({ replicationFactor }: PlannedTopic): number =>
    replicationFactor < brokerCount ? replicationFactor : Math.max(replicationFactor, usualReplicas);
  const topics = targets
    .filter(({ state }) => state === "new")
    .map((one) => ({
      name: one.name,
      partitions: one.partitionCount,
      replicationFactor: Math.min(replicasMax, wantedReplicas(one.topic)),
      configs: { ...creationSettings(wantedSettings(one), hasTiering), [followsSetting]: one.follows },
    }));
  // TOPIC_ALREADY_EXISTS is ignored, because the client repeats a request whose response was lost. If the topic really
  // is somebody else's, it will refuse the copies.
  const created = topics.length === 0 ? [] : await cluster.admin.createTopics(topics);
  throwFirst(created.filter(({ error }) => error?.code !== "TOPIC_ALREADY_EXISTS"));
  // Empty appends are repeated until every partition has a leader that accepts them.
  await appendAll(cluster, appendsOf(targets));
  await adjustSettings(cluster, targets);
}

/**
 * Sets what differs from the source's topics because the brokers have other defaults. A broker that is asked may not
 * know a new topic yet, so this asks again for those.
 */
async function adjustSettings(cluster: Cluster, targets: readonly RestoreTarget[]): Promise<void> {
  let left = targets;
  while (left.length > 0) {
    const names = left.map(({ name }) => name);
    const described = await describeSettings(cluster, names);
    const alterations = left.flatMap((target) => {
      const settingsOrError = described.get(target.name);
      if (settingsOrError === undefined) return [];
      if ("own" in settingsOrError)
        return {
          type: "topic",
          name: target.name,
          changes: settingChanges(wantedSettings(target), settingsOrError),
        } as const;
      if (settingsOrError.code === "UNKNOWN_TOPIC_OR_PARTITION") return [];
      throw settingsOrError;
    });
    const changed = alterations.filter(({ changes }) => changes.length > 0);
    if (changed.length > 0) throwFirst(await cluster.admin.alterConfigs(changed));
    left = left.filter(({ name }) => !alterations.some((alteration) => alteration.name === name));
    if (left.length > 0) await sleep(cluster.timers, pauseMs);
  }
}

/**
 * Commits the groups' offsets under the topics' new names. Returns a problem with the offsets that could not be
 * committed.
 */
async function restoreGroups(
  cluster: Cluster,
  { groups }: RestorePlan,
  targets: readonly RestoreTarget[],
): Promise<Problem[]> {
  const byFormerName = new Map(targets.map((one) => [one.topic.name, one]));
  const follows = new Map(targets.map((one) => [one.name, one.follows]));
  const renamed = groups.map((group) => ({
    ...group,
    positions: group.positions.map((position) => ({
      ...position,
      topic: byFormerName.get(position.topic)?.name ?? position.topic,
    })),
  }));
  const failures = await commitGroups(cluster, renamed, (topic) => follows.get(topic) ?? "", cluster.timeoutMs);
  const lacking = renamed
    .filter(({ id }) => failures.has(id))
    .flatMap(({ id, positions }) =>
      positions.map((position) => `${id} at offset ${position.offset} of ${keyOf(position)}`),
    );
  const repairWith = (count: number) =>
    `stop their members, and set the offsets with \`blum group reset\`: ${someOf(lacking, count)}`;
  // A notice does not keep a repair that is too long.
  let count = shownPositionsMax;
  while (count > 1 && repairWith(count).length > textCharsMax) count--;
  const repair = repairWith(count);
  return groupProblems(failures).map((problem) => ({ ...problem, repair }));
}
