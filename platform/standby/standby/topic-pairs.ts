// Compares the topics of a source with those of its standby, and decides for each what is to be done. It changes
// nothing.
//
// `target` is the standby. A topic there *follows* while it is a read-only copy, and its setting `blumfeld.follows`
// names the source's cluster and topic. The setting is empty for a writable topic, such as a copy that was *promoted*.
// A *pair* is a topic of the source with its copy, and its `phase` is null if the copy does not follow yet.
import { KafkaError } from "@blumfeld/client";
import { pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { ancestorsSetting, areRelatives, replacedPrefix, roleSetting } from "@blumfeld/core/model";
import {
  brokerSetting,
  type Cluster,
  type ClusterTopic,
  type CopiedSettings,
  type DescribedTopic,
  describeSettings,
  isRefusal,
  isSelected,
  type Problem,
  partitionsOf,
  type Selection,
  someNames,
  unknownSettings,
  unmatched,
} from "../base/index.ts";
import type { Promotion, StoredState } from "../state/index.ts";
import { followedIn, type Phase, replacedBy } from "./follows.ts";
import { aheadProblem, successorProblem } from "./new-primary.ts";

export interface TopicPair {
  readonly source: ClusterTopic;
  /** Null if this user may not read them. */
  readonly settings: CopiedSettings | null;
  /** Null if the standby has no such topic yet. */
  readonly copy: (ClusterTopic & DescribedTopic) | null;
  /** Null if the standby's topic does not follow this one yet: it is missing, empty, or the copy of an ancestor. */
  readonly phase: Phase | null;
}

export interface Comparison {
  readonly pairs: readonly TopicPair[];
  /** Topics that follow this source, but whose source topic is gone or has been created again. */
  readonly orphans: readonly (ClusterTopic & DescribedTopic)[];
  /** Topics that were promoted, and that the source has not begun to follow. */
  readonly promoted: ReadonlyMap<string, Promotion>;
  readonly problems: readonly Problem[];
  /** The other clusters that copies still follow, although this source has replaced their topics. */
  readonly formerSourceIds?: readonly string[];
}

/** Returns the selected topics of a cluster with their settings, or with null where this user may not read them. */
export async function describedTopics(
  cluster: Cluster,
  selection: Selection,
): Promise<Map<ClusterTopic, DescribedTopic | null>> {
  const topics = [...cluster.topics.values()].filter(({ name }) => isSelected(selection, name));
  const names = topics.map(({ name }) => name);
  const settings = await describeSettings(cluster, names);
  const described = new Map<ClusterTopic, DescribedTopic | null>();
  for (const topic of topics) {
    const found = settings.get(topic.name);
    if (found instanceof KafkaError) {
      if (isRefusal(found)) described.set(topic, null);
      // The topic has just been created or deleted, and the brokers disagree for a moment.
      else if (found.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw found;
    } else if (found !== undefined) described.set(topic, found);
  }
  return described;
}

/** For each topic whose copy follows a relative of it, by name: what keeps the copy from continuing, if anything. */
async function judgeSuccessions(
  source: Cluster,
  target: Cluster,
  state: StoredState,
  ofSource: Awaited<ReturnType<typeof describedTopics>>,
  copies: ReadonlyMap<string, NonNullable<TopicPair["copy"]>>,
) {
  const successions = [...ofSource].flatMap(([topic, described]) => {
    const copy = copies.get(topic.name);
    const followed = followedIn(copy?.follows ?? "");
    if (copy === undefined || followed === null || followedIn(described?.follows ?? "")?.clusterId === target.id)
      return [];
    const isSuccessor = followed.topicId !== topic.id && areRelatives(followed.topicId, topic.id);
    return isSuccessor ? { topic, copy, followed, isWritable: !described?.follows } : [];
  });
  const judge = async (succession: (typeof successions)[number]) => {
    const { clusterId } = succession.followed;
    const refusal = await successorProblem(source, state, succession);
    const formerSourceId = refusal === null && clusterId !== source.id ? clusterId : null;
    return [
      succession.topic.name,
      { formerSourceId, problem: refusal ?? (await aheadProblem(target, succession)) },
    ] as const;
  };
  return new Map(await sideBySide(successions, judge, pipelinedCalls));
}

/**
 * Sorts the source's topics into those that the standby follows or can follow, those that were promoted, and those
 * whose name is taken by another topic. It also finds the copies whose source is gone.
 */
export async function compareTopics(
  source: Cluster,
  target: Cluster,
  selection: Selection,
  state: StoredState,
): Promise<Comparison> {
  const [ofSource, ofTarget] = await Promise.all([
    describedTopics(source, selection),
    describedTopics(target, selection),
  ]);
  const copies = new Map(
    [...ofTarget].flatMap(([topic, described]) =>
      described ? [[topic.name, { ...topic, ...described }] as const] : [],
    ),
  );
  const pairs: TopicPair[] = [];
  const promoted = new Map<string, Promotion>();
  const problems: Problem[] = [];
  const related = new Set<string>();
  const formerSourceIds: string[] = [];
  const hasAncestors = [...ofSource.values()].some((described) => described?.own[ancestorsSetting] !== undefined);
  // Brokers of release 0.4, which have no role, refuse that setting.
  const isOlder = hasAncestors && (await brokerSetting(target, roleSetting)) === "";
  const verdicts = await judgeSuccessions(source, target, state, ofSource, copies);
  for (const [topic, described] of ofSource) {
    const settings = isOlder && described !== null ? withoutAncestors(described) : described;
    const { name } = topic;
    // The source's topic is itself a copy of this cluster's, as after the direction of copying was reversed.
    if (followedIn(settings?.follows ?? "")?.clusterId === target.id) continue;
    const copy = copies.get(name) ?? null;
    const followed = followedIn(copy?.follows ?? "");
    const promotion = state.tables.promotion.get(name);
    const verdict = verdicts.get(name);
    if (verdict !== undefined) {
      const { formerSourceId, problem } = verdict;
      if (formerSourceId !== null) formerSourceIds.push(formerSourceId);
      if (problem === null) pairs.push({ source: topic, settings, copy, phase: null });
      else problems.push(problem);
      related.add(name);
      continue;
    }
    if (followed?.clusterId === source.id) {
      // With another id, the copy is an orphan, which is reported below.
      if (followed.topicId === topic.id) pairs.push({ source: topic, settings, copy, phase: followed.phase });
      continue;
    }
    // The standby has a topic of this name, but its settings could not be read.
    if (copy === null && target.topics.has(name)) continue;
    // It was deleted here after a planned switch, and must not come back from the old cluster.
    if (copy === null && settings?.follows === replacedBy(target.id)) continue;
    const isPromoted = copy?.follows === "" && promotion?.sourceId === source.id && promotion.topicId === copy.id;
    if (isPromoted) promoted.set(name, promotion);
    else if (copy === null || (await isUnused(target, copy, topic)))
      pairs.push({ source: topic, settings, copy, phase: null });
    else problems.push(conflictProblem(copy, target));
  }
  const orphans = [...copies.values()].filter(({ follows, name }) => {
    const followed = followedIn(follows);
    return followed?.clusterId === source.id && source.topics.get(name)?.id !== followed.topicId && !related.has(name);
  });
  problems.push(...orphans.map(({ name }) => orphanProblem(name, source.topics.has(name), target)));
  const unreadable = pairs.filter(({ settings }) => settings === null).map((pair) => pair.source.name);
  const hidden = [...ofTarget].filter(([, described]) => described === null).map(([{ name }]) => name);
  if (hidden.length > 0)
    problems.push({
      subject: "hidden-copies",
      kind: "missing",
      text: `This user may not read the settings of ${someNames(hidden)} in the standby, so these topics are not followed.`,
      repair: "log in to the standby as an administrator",
    });
  problems.push(...settingsProblems(unreadable), ...selectionProblems(source, selection));
  return { pairs, orphans, promoted, problems, ...(formerSourceIds.length > 0 && { formerSourceIds }) };
}

function withoutAncestors(described: DescribedTopic): DescribedTopic {
  const { [ancestorsSetting]: _, ...own } = described.own;
  return { ...described, own };
}

export const settingsOf = ({ settings }: TopicPair): CopiedSettings => settings ?? unknownSettings;

/**
 * Whether a topic of the standby has never had a record, and can become the copy. A client or a script may have created
 * it before the standby did.
 */
async function isUnused(target: Cluster, copy: ClusterTopic & DescribedTopic, source: ClusterTopic): Promise<boolean> {
  if (copy.follows !== "" || copy.isPromoted || copy.partitions.length > source.partitions.length) return false;
  return [...(await target.offsets(partitionsOf(copy), "end")).values()].every((end) => end === 0);
}

/** The problem of a topic that cannot be followed, because the standby has another one of its name. */
function conflictProblem({ follows, name }: ClusterTopic & DescribedTopic, { address }: Cluster): Problem {
  const subject = `exists:${name}`;
  // This cluster was the source until a planned switch, which has left the topic read-only.
  if (follows.startsWith(replacedPrefix))
    return {
      subject,
      kind: "missing",
      text: `The topic ${name} was replaced by its standby, and follows nothing yet.`,
      repair: "blum standby reverse",
    };
  return {
    subject,
    kind: "missing",
    text: `The topic ${name} is not followed, because this cluster has another topic of that name.`,
    repair: `delete that one with \`blum topic delete ${name} -b ${address}\`, or leave it out with --exclude ${name}`,
  };
}

/** The problem of a copy whose source topic was deleted, or deleted and created again. */
function orphanProblem(name: string, isRecreated: boolean, { address }: Cluster): Problem {
  return {
    subject: `${isRecreated ? "recreated" : "deleted"}:${name}`,
    kind: isRecreated ? "missing" : "doubtful",
    text: isRecreated
      ? `The source has deleted the topic ${name} and created it again. The standby keeps the old records, and does not follow the new topic.`
      : `The source has deleted the topic ${name}, or no longer shows it to this user. The standby keeps it.`,
    repair: `save what you need from it, and then run \`blum topic delete ${name} -b ${address}\` in the standby`,
  };
}

/** Returns a warning if there are topics whose settings may not be read, so that their copies get cautious defaults. */
export function settingsProblems(unreadable: readonly string[]): Problem[] {
  if (unreadable.length === 0) return [];
  const text = `This user may not read the settings of ${someNames(unreadable)} in the source. The copies keep their records forever, and are not compacted.`;
  return [{ subject: "settings", kind: "doubtful", text, repair: "allow the user DescribeConfigs on these topics" }];
}

/** Returns a problem if entries of `--topics` match no topic of the source. */
export function selectionProblems(source: Cluster, { topics }: Selection): Problem[] {
  const patterns = unmatched(topics, [...source.topics.keys()]);
  if (patterns.length === 0) return [];
  const text = `No topic that this user may see in the source matches ${someNames(patterns)}.`;
  return [
    {
      subject: "unmatched",
      kind: "doubtful",
      text,
      repair: "check --topics, and the user's permission to describe the topics",
    },
  ];
}
