// What an old primary (`target`) remembers while it follows the cluster that has replaced it, so that it comes back as
// it was: with its replicas and tiering, and without what was removed meanwhile.

import { KafkaError } from "@blumfeld/client";
import type { Uuid } from "@blumfeld/core/base";
import { possibleReplicas } from "@blumfeld/service/topic-table";
import {
  brokerSetting,
  type Cluster,
  type ClusterTopic,
  type CopiedSettings,
  creationSettings,
  describeSettings,
  hasTieredStorage,
  isSelected,
  mayBeCompacted,
} from "../base/index.ts";
import { inheritShared, recordShared, sharedWith } from "../inventory/index.ts";
import { readState } from "../state/index.ts";
import type { FollowerParts } from "./follower.ts";
import { followedIn } from "./follows.ts";
import { settingsOf, type TopicPair } from "./topic-pairs.ts";

type FormerShape = Pick<ClusterTopic, "replicationFactor"> & Pick<CopiedSettings, "storage">;

const reversalKind = "reversal";
const shapeKind = "shape";

const isFailBack = ({ source, state }: FollowerParts): boolean => sharedWith(state, source.id, reversalKind).size > 0;

export async function noteReversal(parts: FollowerParts): Promise<void> {
  const { source, state, target } = parts;
  const [ofSource] = await Promise.all([readState(source.admin), state.read()]);
  const promotions = [...ofSource.tables.promotion.values()].filter(({ sourceId }) => sourceId === target.id);
  const latest = String(promotions.reduce((ms, { atMs }) => Math.max(ms, atMs), 0));
  // A second reversal after the same switch must not undo what the standby has recorded since the first.
  if (sharedWith(state, source.id, reversalKind).get("promotedMs") === latest) return;
  await inheritShared(parts, ofSource);
  await recordShared(state, source.id, reversalKind, [["promotedMs", latest]]);
}

/** A fail-back in stages lasts until the last of the source's topics is promoted. */
export async function endFailBack(parts: FollowerParts): Promise<void> {
  const { selection, source, state, target } = parts;
  if (!isFailBack(parts)) return;
  const others = [...target.topics.keys()].filter((name) => !isSelected(selection, name) && source.topics.has(name));
  for (const described of (await describeSettings(target, others)).values())
    if ("follows" in described && followedIn(described.follows)?.clusterId === source.id) return;
  await recordShared(state, source.id, reversalKind, [["promotedMs", null]]);
}

/** Call it before a topic is deleted in order to be copied again. */
export async function noteShape({ source, state, target }: FollowerParts, old: ClusterTopic): Promise<void> {
  const described = (await describeSettings(target, [old.name])).get(old.name);
  if (described instanceof KafkaError) throw described;
  const shape: FormerShape = { replicationFactor: old.replicationFactor, storage: described?.storage ?? {} };
  await recordShared(state, source.id, shapeKind, [[old.name, JSON.stringify(shape)]]);
}

/** Returns the function that gives a new copy its replicas and settings. */
export async function shapesOfCopies(
  parts: FollowerParts,
): Promise<(pair: TopicPair) => { replicationFactor: number; configs: Record<string, string> }> {
  const { source, state, target } = parts;
  const replicasMax = await possibleReplicas(target.admin);
  const hasTiering = await hasTieredStorage(target);
  const shapes = sharedWith(state, source.id, shapeKind);
  // A topic that was created in a small standby has few replicas for lack of brokers, and not by choice.
  const sourceReplicasMax = isFailBack(parts) ? await possibleReplicas(source.admin) : Number.POSITIVE_INFINITY;
  const usualReplicas = Number(await brokerSetting(target, "default.replication.factor"));
  return (pair) => {
    const { name, replicationFactor } = pair.source;
    const settings = settingsOf(pair);
    const former: Partial<FormerShape> = JSON.parse(shapes.get(name) ?? "{}");
    const replicasMin = former.replicationFactor ?? (replicationFactor < sourceReplicasMax ? 1 : usualReplicas);
    const storage = { ...settings.storage, ...former.storage };
    if (mayBeCompacted(settings)) delete storage["remote.storage.enable"];
    return {
      replicationFactor: Math.min(replicasMax, Math.max(replicasMin, replicationFactor)),
      configs: creationSettings({ ...settings, storage }, hasTiering),
    };
  };
}

/** Whether a topic is really gone, and not just hidden from this user. */
export async function deletedAmong({ admin }: Cluster, names: readonly string[]): Promise<Set<string>> {
  const described = names.length === 0 ? [] : await admin.describeTopics(names);
  return new Set(names.filter((_, at) => described[at]?.error?.code === "UNKNOWN_TOPIC_OR_PARTITION"));
}

/**
 * The copies without a source that a planned fail-back deletes. An ordinary standby keeps them in case of a mistake,
 * and so does a switch that names them.
 */
export async function removedTopics(parts: FollowerParts, orphans: readonly ClusterTopic[]): Promise<ClusterTopic[]> {
  const unnamed = (isFailBack(parts) ? orphans : []).filter(({ name }) => !parts.selection.topics.includes(name));
  const deleted = await deletedAmong(
    parts.source,
    unnamed.map(({ name }) => name),
  );
  return unnamed.filter(({ name }) => deleted.has(name));
}

export async function deleteTopics({ admin }: Cluster, ids: readonly Uuid[]): Promise<void> {
  const results = ids.length === 0 ? [] : await admin.deleteTopics(ids.map((id) => ({ id })));
  // A topic may be gone already, because the client repeats a request whose response was lost.
  for (const { error } of results) if (error && error.code !== "UNKNOWN_TOPIC_ID") throw error;
}
