// Finds the topics that have to be created, deleted or changed so that the cluster is in the desired state.

import { type Admin, KafkaError, type TopicDescription } from "@blumfeld/client";
import { counted } from "@blumfeld/core/base";
import { followsSetting, projectSetting } from "@blumfeld/core/model";
import { throwRefused } from "../base/refused-items.ts";
import { addPartitions, growthWarnings } from "../partitions/growth.ts";
import type { Absent, DesiredTopic } from "./desired-state.ts";
import type { PlannedChange } from "./planned-change.ts";
import { alter, differences, differenceText } from "./setting-changes.ts";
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
  const there = new Set((await admin.listTopics()).map(({ name }) => name));
  const known = [...wanted.keys()].filter((name) => there.has(name));
  const [topics, configs] = await Promise.all([
    known.length === 0 ? [] : admin.describeTopics(known),
    known.length === 0 ? [] : admin.describeConfigs(known.map((name) => ({ type: "topic" as const, name }))),
  ]);
  const grown = new Map<string, number>();
  const changes = [...wanted].flatMap(([name, topic]): PlannedChange[] => {
    const at = known.indexOf(name);
    if (topic === "absent") return at < 0 ? [] : [deletion(topics[at]!)];
    if (at < 0) return [creation(name, topic, project)];
    const described = topics[at]!;
    const { entries } = configs[at]!;
    if (described.error !== null) throw described.error;
    const changed = differences("topic", entries, topic.configs);
    const change = growth(described, topic);
    const details = [...change.details, ...changed.map(differenceText)];
    if (details.length === 0) return [];
    const count = change.partitions;
    if (count !== null) grown.set(name, count);
    const validate = async (to: Admin): Promise<void> => {
      if (count !== null) throwRefused(await to.createPartitions([{ name, count }], { validateOnly: true }));
      if (changed.length > 0) await alter(to, "topic", name, changed, true);
    };
    const make: PlannedChange["make"] = async (to, warn) => {
      if (count !== null) for (const warning of await addPartitions(to, name, count)) warn?.(warning);
      if (changed.length > 0) await alter(to, "topic", name, changed);
    };
    const follows = entries.find((entry) => entry.name === followsSetting)?.value;
    const obstacle = followedPattern.test(follows ?? "") ? followingObstacle : change.obstacle;
    return [
      { action: "change", kind: "topic", name, details, ...(obstacle === null ? {} : { obstacle }), make, validate },
    ];
  });
  for (const [at, change] of changes.entries()) {
    const count = grown.get(change.name);
    if (count !== undefined) changes[at] = { ...change, warnings: await growthWarnings(admin, change.name, count) };
  }
  return changes;
}

function deletion({ authorizedOperations, name }: TopicDescription): PlannedChange {
  const make = async (admin: Admin): Promise<void> => throwRefused(await admin.deleteTopics([name]));
  // Delete on the cluster suffices too, and brokers do not report that permission.
  const mayBeDenied = !isPermitted(authorizedOperations, "delete");
  return { action: "delete", kind: "topic", name, details: ["with all its records"], make, mayBeDenied };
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
  const topic = { name, ...shape, configs: Object.fromEntries(set) };
  const make = async (admin: Admin): Promise<void> => {
    const label = project !== undefined && { [projectSetting]: project };
    await admin.createTopic({ ...topic, configs: { ...topic.configs, ...label } }).catch((error: unknown) => {
      // Apache Kafka and earlier releases do not have the setting.
      if (error instanceof KafkaError && error.code === "INVALID_CONFIG") return admin.createTopic(topic);
      throw error;
    });
  };
  const validate = async (admin: Admin): Promise<void> =>
    throwRefused(await admin.createTopics([topic], { validateOnly: true }));
  return { action: "create", kind: "topic", name, details, make, validate };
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
