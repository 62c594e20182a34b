// Computes the metadata with which a cluster continues from one disk: all brokers are fenced, no partition has a
// leader yet, and only replicas that still exist count as in sync.
import { groupBy } from "@blumfeld/core/base";
import {
  directoryUnassigned,
  imageRecords,
  leaderNone,
  leaderRecovered,
  type MetadataImage,
  type PartitionFields,
  partitionRecord,
  type TopicImage,
} from "@blumfeld/core/controller";
import type { MetadataRecordInit } from "@blumfeld/core/protocol";
import { leaps } from "./leaps.ts";
import type { FoundFolder } from "./partition-folders.ts";
import type { PartitionOutcome } from "./recovery-report.ts";

const brokerResourceType = 4;

export interface Remains {
  readonly image: MetadataImage;
  readonly nodeId: number;
  readonly folders: readonly FoundFolder[];
  /** The other brokers that have their disks. */
  readonly survivors: readonly number[];
  readonly without: readonly number[];
  /** The broker for partitions whose replicas are all given up. */
  readonly heirId: number;
}

export interface RebuiltPartition {
  readonly topic: TopicImage;
  readonly index: number;
  readonly fields: PartitionFields;
  readonly outcome: PartitionOutcome;
  readonly folder: FoundFolder | undefined;
}

/** A folder in use that has lost its topic's id is known by its name, as at a start. */
export function topicOf({ topics }: MetadataImage, folder: FoundFolder): TopicImage | undefined {
  if (folder.topicId !== null) return topics.byId.get(folder.topicId);
  return folder.isStray ? undefined : topics.get(folder.topic);
}

export function rebuildPartitions(remains: Remains): RebuiltPartition[] {
  const { folders, image } = remains;
  const copies = groupBy(folders, (folder) => `${topicOf(image, folder)?.id} ${folder.partition}`);
  return [...image.topics.byName.values()].flatMap((topic) =>
    topic.partitions.map((before, index) => {
      const own = copies.get(`${topic.id} ${index}`) ?? [];
      const folder = own.find(({ endOffset }) => endOffset > 0) ?? own[0];
      const outcome = outcomeOf(remains, before, folder);
      return { topic, index, folder, outcome, fields: fieldsOf(remains, before, folder, outcome) };
    }),
  );
}

export const isLedHere = (outcome: PartitionOutcome): boolean => outcome === "leads" || outcome === "leads-behind";

function outcomeOf(
  { nodeId, survivors }: Remains,
  before: PartitionFields,
  folder: FoundFolder | undefined,
): PartitionOutcome {
  if (before.replicas.some((id) => survivors.includes(id))) return "compared";
  if (folder === undefined) return "lost";
  return !folder.isStray && [...before.isr, ...before.elr].includes(nodeId) ? "leads" : "leads-behind";
}

function fieldsOf(
  remains: Remains,
  before: PartitionFields,
  folder: FoundFolder | undefined,
  outcome: PartitionOutcome,
): PartitionFields {
  const { heirId, image, nodeId, survivors, without } = remains;
  const { isElrEnabled } = image.features;
  const replicas = before.replicas.filter((id) => !without.includes(id));
  const isMoveKept = replicas.length === before.replicas.length;
  if (folder !== undefined && !replicas.includes(nodeId)) replicas.push(nodeId);
  if (replicas.length === 0) replicas.push(heirId);
  const holders = replicas.filter((id) => (id === nodeId ? folder !== undefined : survivors.includes(id)));
  const candidates = holders.length > 0 ? holders : replicas;
  const byTrust = [before.leader, ...before.isr, ...before.elr, ...before.lastKnownElr, ...candidates];
  const likeliest = byTrust.find((id) => candidates.includes(id))!;
  const inSync = candidates.filter((id) => id === likeliest || before.isr.includes(id));
  return {
    replicas,
    // If nobody is in sync, the controller compares the replicas' logs. It can do that only with eligible leader replicas.
    isr: isElrEnabled && !isLedHere(outcome) ? [] : inSync,
    elr: [],
    lastKnownElr: isElrEnabled ? [likeliest] : [],
    leader: leaderNone,
    leaderEpoch: Math.max(before.leaderEpoch, folder?.lastEpoch ?? 0) + leaps.leaderEpoch,
    partitionEpoch: before.partitionEpoch + leaps.leaderEpoch,
    leaderRecoveryState: leaderRecovered,
    directories: replicas.map(() => directoryUnassigned),
    addingReplicas: isMoveKept ? before.addingReplicas : [],
    removingReplicas: isMoveKept ? before.removingReplicas : [],
  };
}

export function* rebuiltRecords(
  { image, nodeId, without }: Remains,
  partitions: readonly RebuiltPartition[],
  nextProducerId: number,
): Generator<MetadataRecordInit> {
  const replaced = ["PartitionRecord", "ProducerIdsRecord", "RegisterControllerRecord"];
  for (const record of imageRecords(image)) {
    if (record.type === "RegisterBrokerRecord") {
      // A broker that replaces an earlier registration of its own would leave the in-sync replicas.
      if ([nodeId, ...without].includes(record.value.brokerId!)) continue;
      yield { ...record, value: { ...record.value, fenced: true, inControlledShutdown: false } };
    } else if (!replaced.includes(record.type)) yield record;
  }
  for (const { fields, index, topic } of partitions)
    yield partitionRecord(topic, index, fields, image.features.metadataVersion);
  const value = { brokerId: -1, brokerEpoch: -1n, nextProducerId: BigInt(nextProducerId) };
  yield { type: "ProducerIdsRecord", version: 0, value };
  // The lost nodes may have given out later epochs of any transactional id, so all of its producers are fenced.
  const fence = { name: "blumfeld.transaction.producer.id.min", value: String(nextProducerId) };
  yield { type: "ConfigRecord", version: 0, value: { resourceType: brokerResourceType, resourceName: "", ...fence } };
}
