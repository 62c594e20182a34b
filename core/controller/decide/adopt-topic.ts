// Adds a topic to the metadata whose folders a broker already has. The topic keeps its id, and that broker is its only
// replica in sync. A partition that has ever had a leader in this cluster is never changed.
import { producerIdMinSetting } from "../../model/index.ts";
import type { AssignReplicasToDirsRequest, MetadataRecordInit } from "../../protocol/index.ts";
import {
  configResourceType,
  directoryUnassigned,
  leaderNone,
  leaderRecovered,
  type PartitionFields,
  partitionRecord,
} from "../image/index.ts";
import { decideTopicConfigs } from "./alter-configs.ts";
import { newNameRefusal, newPartitionCountMax } from "./create-topics.ts";
import { type DecideContext, type Decision, decisionOf } from "./decision.ts";

export type TopicAdoption = NonNullable<AssignReplicasToDirsRequest["adoptions"]>[number];

export interface AdoptionAnswer {
  readonly errorMessage: string | null;
  readonly endOffset: number;
}

/** Leaves room for the suffix within the 249 characters of a topic's name. */
const stemCharactersMax = 230;
const namesTriedMax = 100;

export function adoptTopic(context: DecideContext, brokerId: number, topic: TopicAdoption): Decision<AdoptionAnswer> {
  const head = headRecords(context, topic);
  if (typeof head === "string") return decisionOf({ errorMessage: head, endOffset: context.nextOffset });
  const records = [...head, ...partitionRecords(context, brokerId, topic)];
  if (records.length > 0) records.push(...producerIdRecords(context, Number(topic.producerIdMin)));
  return decisionOf({ errorMessage: null, endOffset: context.nextOffset + records.length }, records);
}

/** The records of the topic itself, or the reason why it cannot be adopted. */
function headRecords(context: DecideContext, topic: TopicAdoption): readonly MetadataRecordInit[] | string {
  const { partitionCount, topicId } = topic;
  const known = context.image.topics.byId.get(topicId);
  const countMax = (known?.partitions.length ?? 0) + newPartitionCountMax;
  if (partitionCount < 1 || partitionCount > countMax)
    return `it has ${partitionCount} partitions, not 1 to ${countMax}`;
  if (known !== undefined) return [];
  const name = namesFor(topic.name).find((each) => newNameRefusal(context, each) === null);
  if (name === undefined) return `${newNameRefusal(context, topic.name)?.errorMessage}`;
  const settings = new Map(topic.configs.map((config) => [config.name, config.value]));
  const configs = decideTopicConfigs(context, { type: configResourceType.topic, name }, settings);
  if ("errorCode" in configs) return `${configs.errorMessage}`;
  return [{ type: "TopicRecord", version: 0, value: { name, topicId } }, ...configs.records];
}

function namesFor(name: string): string[] {
  // Nothing would read an internal topic under another name.
  if (name.startsWith("__")) return [name];
  const other = `${name.slice(0, stemCharactersMax)}-recovered`;
  return [name, other, ...Array.from({ length: namesTriedMax }, (_, index) => `${other}${index + 2}`)];
}

function* partitionRecords(
  context: DecideContext,
  brokerId: number,
  topic: TopicAdoption,
): Generator<MetadataRecordInit> {
  const { features, topics } = context.image;
  const epochs = new Map(topic.partitions.map(({ leaderEpoch, partitionIndex }) => [partitionIndex, leaderEpoch]));
  for (let index = 0; index < topic.partitionCount; index++) {
    const before = topics.byId.get(topic.topicId)?.partitions[index];
    const leaderEpoch = epochs.get(index);
    const isOffered = leaderEpoch !== undefined;
    if (before !== undefined && !(isOffered && isVacant(before))) continue;
    // Another broker may still bring the folder of a partition that is not offered, so nobody may lead that one.
    const isr = isOffered ? [brokerId] : [];
    const followers = isOffered ? followersOf(context, brokerId, index).slice(0, topic.replicationFactor - 1) : [];
    const replicas = [brokerId, ...followers];
    const partition: PartitionFields = {
      replicas,
      isr,
      leader: leaderNone,
      leaderEpoch: leaderEpoch ?? 0,
      partitionEpoch: (before?.partitionEpoch ?? -1) + 1,
      leaderRecoveryState: leaderRecovered,
      elr: [],
      lastKnownElr: features.isElrEnabled ? isr : [],
      addingReplicas: [],
      removingReplicas: [],
      directories: replicas.map(() => directoryUnassigned),
    };
    yield partitionRecord({ id: topic.topicId }, index, partition, features.metadataVersion);
  }
}

/** Any other partition is created with a leader, and loses it only with a new epoch. */
function isVacant({ leader, leaderEpoch }: PartitionFields): boolean {
  return leader === leaderNone && leaderEpoch === 0;
}

/** The other brokers, in turns from one partition to the next, with the active ones first. */
function followersOf({ image: { cluster } }: DecideContext, brokerId: number, index: number): number[] {
  const ids = [...cluster.brokers.keys()].filter((id) => id !== brokerId);
  const turned = ids.map((_, place) => ids[(place + index) % ids.length]!);
  return turned.sort((one, other) => Number(cluster.isActive(other)) - Number(cluster.isActive(one)));
}

/** The adopted logs remember their producers, and would drop the batches of a new one with the same id as duplicates. */
function producerIdRecords({ image, settings }: DecideContext, idMin: number): MetadataRecordInit[] {
  const stored = Number(image.configs.broker("").get(producerIdMinSetting) ?? 0);
  if (idMin <= Math.max(stored, settings.get(producerIdMinSetting))) return [];
  const resource = { resourceType: configResourceType.broker, resourceName: "" };
  return [{ type: "ConfigRecord", version: 0, value: { ...resource, name: producerIdMinSetting, value: `${idMin}` } }];
}
