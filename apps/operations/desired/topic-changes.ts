// Finds the topics that have to be created, deleted or changed so that the cluster is in the desired state.

import type { Admin, NewTopic, TopicDescription } from "@blumfeld/client";
import { counted, groupBy } from "@blumfeld/core/base";
import { followsSetting, projectSetting } from "@blumfeld/core/model";
import { growTopics, warningsOfGrowths } from "../partitions/growth.ts";
import { inBatch, refusalsByName } from "./change-batches.ts";
import type { Absent, DesiredTopic } from "./desired-state.ts";
import type { Batch, PlannedChange } from "./planned-change.ts";
import { type Alteration, alter, differences, differenceText } from "./setting-changes.ts";
import { isPermitted } from "./validation.ts";

/** A standby would undo the change, or have partitions that its source lacks. */
const followedPattern = /^(cluster|promoting):/;
const followingObstacle = "the topic follows another cluster; change it there, or promote it first";

/** New topics get the name of the `project`, by which a later plan finds those that it no longer declares. */
export async function topicChanges(
  admin: Admin,
  wanted: ReadonlyMap<string, DesiredTopic | Absent>,
  project?: string,
): Promise<PlannedChange[]> {
  if (wanted.size === 0) return [];
  const counts = new Map((await admin.listTopics()).map(({ name, partitions }) => [name, partitions]));
  const known = [...wanted.keys()].filter((name) => counts.has(name));
  const growths = known.flatMap((name) => {
    const topic = wanted.get(name)!;
    const count = topic === "absent" ? 0 : (topic.partitions ?? 0);
    return count > counts.get(name)! ? { name, count } : [];
  });
  const [topics, configs, dangers] = await Promise.all([
    known.length === 0 ? [] : admin.describeTopics(known),
    known.length === 0 ? [] : admin.describeConfigs(known.map((name) => ({ type: "topic" as const, name }))),
    warningsOfGrowths(admin, growths),
  ]);
  const created = [...wanted.keys()].filter((name) => !counts.has(name) && wanted.get(name) !== "absent");
  const newNames = groupBy(created, metricNameOf);
  return [...wanted].flatMap(([name, topic]): PlannedChange[] => {
    const at = known.indexOf(name);
    if (topic === "absent") return at < 0 ? [] : [deletion(topics[at]!)];
    if (at < 0) return [{ ...creation(name, topic, project), ...collisionOf(name, newNames) }];
    const described = topics[at]!;
    const { entries } = configs[at]!;
    if (described.error !== null) throw described.error;
    const changed = differences("topic", entries, topic.configs);
    const change = growth(described, topic);
    const details = [...change.details, ...changed.map(differenceText)];
    if (details.length === 0) return [];
    const sent = inBatch(alterations, { type: "topic", name, changed, count: change.partitions }, afterDeletions);
    const warnings = dangers.get(name);
    const follows = entries.find((entry) => entry.name === followsSetting)?.value;
    const obstacle = followedPattern.test(follows ?? "") ? followingObstacle : change.obstacle;
    const more = { ...(obstacle !== null && { obstacle }), ...(warnings && { warnings }) };
    return [{ action: "change", kind: "topic", name, details, ...more, ...sent }];
  });
}

const metricNameOf = (topic: string): string => topic.replaceAll(".", "_");

/** A broker compares a new name only with those of existing topics, and not with the others of its request. */
function collisionOf(name: string, newNames: ReadonlyMap<string, readonly string[]>): { obstacle?: string } {
  const [first] = newNames.get(metricNameOf(name))!;
  return first === name ? {} : { obstacle: `it collides with ${first}, because metrics write a dot as an underscore` };
}

/** A deletion may make room for the other changes, or free a name that collides with a new one. */
const afterDeletions = 1;
/** Stands in for the broker's num.partitions when the size of a request is estimated. */
const assumedPartitionCount = 100;

const namesOf = (topics: readonly { readonly name: string }[]): string[] => topics.map(({ name }) => name);

interface TopicAlteration extends Alteration {
  /** The new total number of partitions. Null if no partitions are added. */
  readonly count: number | null;
}

const growthsIn = (items: readonly TopicAlteration[]) =>
  items.flatMap(({ count, name }) => (count === null ? [] : { name, count }));

const alterations: Batch<TopicAlteration> = {
  recordsOf: ({ changed, count }) => changed.length + (count ?? 0),
  async validate(admin, items) {
    const growths = growthsIn(items);
    const [grown, altered] = await Promise.all([
      growths.length === 0 ? [] : admin.createPartitions(growths, { validateOnly: true }),
      alter(admin, items, true),
    ]);
    return refusalsByName(namesOf(items), grown).map((refusal, at) => refusal ?? altered[at]!);
  },
  async make(admin, items, warn) {
    const grown = await growTopics(admin, growthsIn(items));
    for (const warning of grown.flatMap(({ warnings }) => warnings)) warn(warning);
    // A topic whose growth is refused also keeps its settings.
    const refusals = refusalsByName(namesOf(items), grown);
    const rest = items.filter((_, at) => refusals[at] === null);
    const altered = await alter(admin, rest, false);
    return items.map((item, at) => refusals[at] ?? altered[rest.indexOf(item)] ?? null);
  },
};

const deletions: Batch<string> = {
  make: async (admin, names) => refusalsByName(names, await admin.deleteTopics(names)),
};

interface Creation extends NewTopic {
  readonly project: string | undefined;
}

const creations: Batch<Creation> = {
  recordsOf: ({ configs = {}, partitions = assumedPartitionCount }) => 2 + partitions + Object.keys(configs).length,
  validate: async (admin, topics) =>
    refusalsByName(namesOf(topics), await admin.createTopics(topics, { validateOnly: true })),
  async make(admin, topics) {
    const labelled = topics.map(({ project, ...topic }) =>
      project === undefined ? topic : { ...topic, configs: { ...topic.configs, [projectSetting]: project } },
    );
    const results = await admin.createTopics(labelled);
    // Apache Kafka and earlier releases do not have the setting.
    const invalid = new Set(namesOf(results.filter(({ error }) => error?.code === "INVALID_CONFIG")));
    const repeated = invalid.size === 0 ? [] : await admin.createTopics(topics.filter(({ name }) => invalid.has(name)));
    return refusalsByName(namesOf(topics), [...results.filter(({ name }) => !invalid.has(name)), ...repeated]);
  },
};

function deletion({ authorizedOperations, name }: TopicDescription): PlannedChange {
  // Delete on the cluster suffices too, and brokers do not report that permission.
  const mayBeDenied = !isPermitted(authorizedOperations, "delete");
  return {
    action: "delete",
    kind: "topic",
    name,
    details: ["with all its records"],
    mayBeDenied,
    ...inBatch(deletions, name),
  };
}

function creation(
  name: string,
  { configs, partitions, replicationFactor }: DesiredTopic,
  project?: string,
): PlannedChange {
  const set = Object.entries(configs).filter((pair): pair is [string, string] => pair[1] !== null);
  const shape = {
    ...(partitions === undefined ? {} : { partitions }),
    ...(replicationFactor === undefined ? {} : { replicationFactor }),
  };
  const details = [
    ...(partitions === undefined ? [] : [counted(partitions, "partition")]),
    ...(replicationFactor === undefined ? [] : [counted(replicationFactor, "replica")]),
    ...set.map(([setting, value]) => `${setting}=${value}`),
  ];
  const topic = { name, ...shape, configs: Object.fromEntries(set), project };
  return { action: "create", kind: "topic", name, details, ...inBatch(creations, topic, afterDeletions) };
}

interface Growth {
  readonly details: readonly string[];
  /** The new total number of partitions. Null if no partitions are added. */
  readonly partitions: number | null;
  readonly obstacle: string | null;
}

function growth({ name, partitions }: TopicDescription, wanted: DesiredTopic): Growth {
  const count = partitions.length;
  const replicas = partitions[0]?.replicas.length ?? 0;
  const details: string[] = [];
  let obstacle: string | null = null;
  if (wanted.replicationFactor !== undefined && wanted.replicationFactor !== replicas) {
    details.push(`replicas ${replicas} → ${wanted.replicationFactor}`);
    obstacle = `replicas are moved, not set: \`blum cluster reassign ${name} BROKERS --replication-factor ${wanted.replicationFactor} --yes\``;
  }
  if (wanted.partitions === undefined || wanted.partitions === count) return { details, partitions: null, obstacle };
  details.push(`partitions ${count} → ${wanted.partitions}`);
  if (wanted.partitions > count) return { details, partitions: wanted.partitions, obstacle };
  return {
    details,
    partitions: null,
    obstacle: "partitions cannot be removed; create a new topic with fewer, as `blum topic repartition` does",
  };
}
