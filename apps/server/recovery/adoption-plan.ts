// Chooses the folders that a node offers to its cluster at its next start, and what their topics are to be like.
import { groupBy, type Random, randomUuid, type Uuid } from "@blumfeld/core/base";
import type { MetadataImage } from "@blumfeld/core/controller";
import { consumerOffsetsTopic, shareGroupStateTopic, transactionStateTopic } from "@blumfeld/core/model";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { leaps } from "./leaps.ts";
import type { FoundFolder } from "./partition-folders.ts";
import { topicOf } from "./rebuilt-metadata.ts";
import type { RecoveryOptions } from "./recovery-report.ts";
import type { StoredMetadata } from "./stored-metadata.ts";

export interface PlannedTopic {
  readonly name: string;
  readonly topicId: Uuid;
  /** "copied": the cluster has these partitions, so the folders become another topic. "left": they are not offered. */
  readonly outcome: "offered" | "adopted" | "copied" | "left";
  readonly partitionCount: number;
  readonly replicationFactor: number;
  readonly configs: readonly { readonly name: string; readonly value: string }[];
  readonly areConfigsKnown: boolean;
  readonly leaderEpoch: number;
  readonly folders: readonly FoundFolder[];
}

export interface AdoptionSources {
  readonly settings: BrokerSettings;
  readonly options: RecoveryOptions;
  readonly random: Random;
  readonly stored: StoredMetadata;
  /** The node's metadata, followed by what earlier recoveries have kept. */
  readonly images: readonly MetadataImage[];
}

/** Keys are spread over the partitions of these topics by their count, so that must not be guessed from the folders. */
const internalTopics = new Map<string, "offsets.topic" | "transaction.state.log" | "share.coordinator.state.topic">([
  [consumerOffsetsTopic, "offsets.topic"],
  [transactionStateTopic, "transaction.state.log"],
  [shareGroupStateTopic, "share.coordinator.state.topic"],
]);

/** `folders` has the better of two copies first, and so has the result. */
export function planAdoptions(sources: AdoptionSources, folders: readonly FoundFolder[]): PlannedTopic[] {
  const { image } = sources.stored;
  const isSuperseded = (folder: FoundFolder): boolean => {
    const partition = topicOf(image, folder)?.partitions[folder.partition];
    return folder.isStray && partition !== undefined && (partition.leader >= 0 || partition.leaderEpoch > 0);
  };
  const idOf = (folder: FoundFolder): Uuid | null => topicOf(image, folder)?.id ?? folder.topicId;
  const groups = groupBy(folders, (folder) => `${idOf(folder) ?? folder.topic} ${isSuperseded(folder)}`);
  return [...groups.values()].map((group) => {
    const best = [...groupBy(group, ({ partition }) => partition).values()].map(([first]) => first!);
    return planTopic(sources, best, idOf(group[0]!), isSuperseded(group[0]!));
  });
}

function planTopic(
  sources: AdoptionSources,
  folders: readonly FoundFolder[],
  id: Uuid | null,
  isSuperseded: boolean,
): PlannedTopic {
  const { images, options, random, settings, stored } = sources;
  const first = folders[0]!;
  const image = images.find((each) => topicOf(each, first) !== undefined);
  const known = image === undefined ? undefined : topicOf(image, first);
  const name = known?.name ?? first.topic;
  const internal = internalTopics.get(name);
  const isDeleted = id !== null && stored.deletedTopicIds.has(id);
  const isReplaced = name.startsWith("__") && (stored.image.topics.get(name)?.id ?? id) !== id;
  const isWanted = !isReplaced && (options.topics?.includes(name) ?? !(isSuperseded || isDeleted));
  const usual = options.mode === "join" ? "offered" : "adopted";
  // A second topic must not take over the first one's place in a bucket, or its source.
  const configs = isSuperseded ? undefined : image?.configs.topic(name);
  const partitionCount =
    known?.partitions.length ?? (internal === undefined ? 0 : settings.get(`${internal}.num.partitions`));
  const epochs = [
    ...folders.map(({ lastEpoch }) => lastEpoch),
    ...(known?.partitions ?? []).map(({ leaderEpoch }) => leaderEpoch),
  ];
  return {
    name,
    folders,
    topicId: isSuperseded || id === null ? randomUuid(random) : id,
    outcome: isWanted ? (isSuperseded ? "copied" : usual) : "left",
    partitionCount: Math.max(partitionCount, ...folders.map(({ partition }) => partition + 1)),
    replicationFactor:
      known?.partitions[0]?.replicas.length ?? settings.get(`${internal ?? "default"}.replication.factor`),
    configs: [...(configs ?? safeConfigs(name))].map(([key, value]) => ({ name: key, value })),
    areConfigsKnown: configs !== undefined,
    leaderEpoch: Math.max(...epochs) + leaps.leaderEpoch,
  };
}

/** The cluster's default retention could delete the records as soon as they are back. */
function safeConfigs(name: string): Map<string, string> {
  if (name === consumerOffsetsTopic || name === transactionStateTopic) return new Map([["cleanup.policy", "compact"]]);
  return new Map([
    ["cleanup.policy", "delete"],
    ["retention.ms", "-1"],
    ["retention.bytes", "-1"],
  ]);
}
