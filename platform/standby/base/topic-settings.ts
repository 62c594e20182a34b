// Which settings of a topic go along with its copy.
//
// `own` has the settings that a topic sets itself, and `inherited` those broker defaults that decide which records it
// keeps.
import type { ConfigChange, ConfigEntry, KafkaError } from "@blumfeld/client";
import { followsSetting, promotedEpochSetting } from "@blumfeld/core/model";
import { topicDefinitions } from "@blumfeld/core/model/settings";
import type { Cluster } from "./cluster.ts";
import { type Problem, someNames, throwFirst } from "./failure.ts";

export interface CopiedSettings {
  /** What the topic sets itself. */
  readonly own: Readonly<Record<string, string>>;
  /** What it inherits from its brokers, as far as that decides which records it keeps. */
  readonly inherited: Readonly<Record<string, string>>;
  /** Its tiering and its replication through a bucket, which a copy gets only in a cluster with tiered storage. */
  readonly storage?: Readonly<Record<string, string>>;
}

export interface DescribedTopic extends CopiedSettings {
  /** The value of `blumfeld.follows`. It is empty for a writable topic. */
  readonly follows: string;
  readonly isPromoted: boolean;
}

/** For a topic whose settings this user may not read. Nothing is deleted that the source may still have. */
export const unknownSettings: CopiedSettings = {
  own: { "retention.ms": "-1", "retention.bytes": "-1" },
  inherited: {},
};

const inheritedNames = [
  "cleanup.policy",
  "delete.retention.ms",
  "max.message.bytes",
  "message.timestamp.type",
  "min.compaction.lag.ms",
  "retention.bytes",
  "retention.ms",
];

/** These describe the topic's part in its own cluster. */
const localNames = /^blumfeld\.(follows|promoted)|\.throttled\.replicas$/;
const storageNames = /^(remote\.|local\.retention\.|blumfeld\.replication)/;

const topicsPerRequest = 500;
/** Brokers show some settings only to those who name them. */
const allNames = Object.keys(topicDefinitions);

/**
 * Picks from a topic's configuration the settings that a copy gets, without those that depend on the cluster
 * (`localNames`). It also reads which log the topic follows as a read-only copy (empty for none), and whether it was
 * once such a copy and has been promoted to a writable topic.
 */
function describedTopic(entries: readonly ConfigEntry[]): DescribedTopic {
  const own: Record<string, string> = {};
  const inherited: Record<string, string> = {};
  const storage: Record<string, string> = {};
  const valueNamed = (wanted: string) => entries.find(({ name }) => name === wanted)?.value;
  const isTiered = valueNamed("remote.storage.enable") === "true";
  for (const { name, source, value } of entries) {
    if (value === null || localNames.test(name) || !Object.hasOwn(topicDefinitions, name)) continue;
    if (storageNames.test(name)) {
      // The brokers' values count too where they keep records off the disk.
      if (source === "dynamic-topic" || value === "bucket" || (isTiered && source !== "default")) storage[name] = value;
    } else if (source === "dynamic-topic") own[name] = value;
    else if (inheritedNames.includes(name)) inherited[name] = value;
  }
  const isPromoted = Number(valueNamed(promotedEpochSetting) ?? -1) >= 0;
  return {
    own,
    inherited,
    ...(Object.keys(storage).length > 0 && { storage }),
    follows: valueNamed(followsSetting) ?? "",
    isPromoted,
  };
}

/** Returns the settings or an error for each of these topics. */
export async function describeSettings(
  { admin }: Cluster,
  names: readonly string[],
): Promise<Map<string, DescribedTopic | KafkaError>> {
  const described = new Map<string, DescribedTopic | KafkaError>();
  for (let at = 0; at < names.length; at += topicsPerRequest) {
    const resources = names.slice(at, at + topicsPerRequest).map((name) => ({ type: "topic", name }) as const);
    for (const { entries, error, name } of await admin.describeConfigs(resources, { keys: allNames }))
      described.set(name, error ?? describedTopic(entries));
  }
  return described;
}

export const settingOf = ({ inherited, own }: CopiedSettings, name: string): string | undefined =>
  own[name] ?? inherited[name];

/** A topic whose policy is unknown counts as compacted. */
export const mayBeCompacted = (settings: CopiedSettings): boolean =>
  settingOf(settings, "cleanup.policy")?.includes("compact") ?? true;

/**
 * Returns the changes that make a copy behave like its source. An inherited value is set only if the copy's differs.
 */
export function settingChanges(source: CopiedSettings, copy: CopiedSettings): ConfigChange[] {
  const changes: ConfigChange[] = [];
  for (const [name, value] of Object.entries(source.own))
    if (copy.own[name] !== value) changes.push({ name, operation: "set", value });
  for (const [name, value] of Object.entries(source.inherited))
    if (source.own[name] === undefined && settingOf(copy, name) !== value)
      changes.push({ name, operation: "set", value });
  for (const name of Object.keys(copy.own))
    if (settingOf(source, name) === undefined) changes.push({ name, operation: "delete" });
  return changes;
}

/** The value that a setting has in one of the cluster's brokers. It is empty if there is none. */
export async function brokerSetting({ admin }: Cluster, name: string): Promise<string> {
  const [node] = (await admin.describeCluster()).nodes;
  const described = await admin.describeConfigs([{ type: "broker", name: String(node?.nodeId) }], { keys: [name] });
  throwFirst(described);
  return described[0]?.entries[0]?.value ?? "";
}

export const hasTieredStorage = async (cluster: Cluster): Promise<boolean> =>
  (await brokerSetting(cluster, "remote.log.storage.system.enable")) === "true";

export const usesBucket = ({ storage = {} }: CopiedSettings): boolean =>
  storage["remote.storage.enable"] === "true" || storage["blumfeld.replication.via"] === "bucket";

/** The settings with which a copy is created. Brokers check tiering against the retention, so that is set at once too. */
export function creationSettings(settings: CopiedSettings, hasTiering: boolean): Record<string, string> {
  const { inherited, own, storage } = settings;
  if (!hasTiering) return { ...own };
  const retention = Object.entries(inherited).filter(([name]) => /^(retention|cleanup)\./.test(name));
  return { ...(storage?.["remote.storage.enable"] === "true" && Object.fromEntries(retention)), ...own, ...storage };
}

/** The remark about topics that use a bucket in their source, but not in this cluster. */
export function untieredProblems(names: readonly string[]): Problem[] {
  if (names.length === 0) return [];
  const text = `The source keeps ${someNames(names)} in tiered storage or replicates through a bucket. The copies do not, and need disk space for their whole retention.`;
  return [
    { subject: "tiering", kind: "doubtful", text, repair: "set up tiered storage in the cluster with the copies" },
  ];
}
