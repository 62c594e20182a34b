// Lets a standby continue with a *new primary*, whose topics have replaced those of its *former* source by a switch, a
// fail-back or a restore. A copy is a reader like any other: it continues by the ancestors, and stops if it is ahead.

import { KafkaError, type PartitionOffset } from "@blumfeld/client";
import { divergenceOf, divergenceText, type LogIdentity } from "@blumfeld/core/model";
import {
  type Cluster,
  type ClusterTopic,
  type CopiedSettings,
  keyOf,
  type Problem,
  partitionsOf,
  settingOf,
  type TopicPartition,
} from "../base/index.ts";
import { isPurgedAfterUse, wholeBatches } from "../copy/index.ts";
import { isRunning, type StoredState } from "../state/index.ts";
import type { Followed } from "./follows.ts";

export interface Succession {
  /** The new primary's topic. */
  readonly topic: ClusterTopic;
  readonly isWritable: boolean;
  readonly copy: ClusterTopic;
  /** What the copy follows so far. */
  readonly followed: Followed;
}

const descendsFrom = ({ ancestors = [] }: LogIdentity, topicId: string): boolean =>
  ancestors.some(({ id }) => id === topicId);

const problemOf = ({ name }: ClusterTopic, reason: string, repair: string): Problem => ({
  subject: `former-source:${name}`,
  kind: "missing",
  text: `The copy of ${name} does not continue with this source, because ${reason}.`,
  repair,
});

const copyAgain = (copy: ClusterTopic, target: Cluster): string =>
  `save what you need from it, and run \`blum topic delete ${copy.name} -b ${target.address}\`; the standby then copies the topic again`;

/** Says why the source must not take the former one's place now, whatever records the copy has. */
export async function successorProblem(
  source: Cluster,
  state: StoredState,
  { copy, followed, isWritable, topic }: Succession,
): Promise<Problem | null> {
  if (followed.phase === "promoting")
    return problemOf(copy, "its promotion has not finished", "run `blum standby promote` again");
  const wasReplaced = descendsFrom(copy, topic.id) && !descendsFrom(topic, followed.topicId);
  if (!isWritable || wasReplaced || (await source.admin.describeCluster()).role === "rehearsal")
    return problemOf(
      copy,
      `${source.address} is not the primary of that topic`,
      "finish its switch or restore, or name the primary with --from",
    );
  const former = followed.clusterId === source.id ? undefined : state.tables.standby.get(followed.clusterId);
  // That process could append more after the copy's ends were compared.
  if (former !== undefined && isRunning(former, source.clock.wallMs()))
    return problemOf(copy, `the standby of ${former.sourceAddress} still runs`, "stop that process");
  return null;
}

/** Says what the copy has that the new primary's topic lacks. That may be all that is left of it, so a person decides. */
export async function aheadProblem(target: Cluster, { copy, followed, topic }: Succession): Promise<Problem | null> {
  const repair = copyAgain(copy, target);
  if (copy.partitions.length > topic.partitions.length)
    return problemOf(
      copy,
      `it has ${copy.partitions.length} partitions, and the source ${topic.partitions.length}`,
      repair,
    );
  for (const [item, offset] of await target.offsets(partitionsOf(copy), "end")) {
    if (offset instanceof KafkaError)
      return problemOf(copy, `its end cannot be read (${offset.code})`, `run \`blum doctor -b ${target.address}\``);
    const divergence = divergenceOf({ topicId: followed.topicId, partition: item.partition, offset }, topic);
    if (divergence !== null)
      return problemOf(copy, `it has ${keyOf(item)} up to offset ${offset}, but ${divergenceText(divergence)}`, repair);
  }
  return null;
}

/** Each cluster applies retention at its own moments, so a source may still have a record that its copy has deleted. */
async function hasExpired(source: Cluster, record: PartitionOffset, settings: CopiedSettings | null): Promise<boolean> {
  if (settings === null || settingOf(settings, "cleanup.policy")?.includes("delete") === false) return false;
  const retentionMs = Number(settingOf(settings, "retention.ms") ?? -1);
  const topicId = source.topics.get(record.topic)?.id;
  if (retentionMs < 0 || topicId === undefined) return false;
  const [fetched] = (await source.fetch([{ ...record, topicId, bytesMax: 1 }])).values();
  if (fetched === undefined || fetched instanceof KafkaError) return false;
  const [batch] = wholeBatches(fetched.records).batches;
  return batch !== undefined && source.clock.wallMs() - batch.maxTimestamp > retentionMs;
}

/**
 * A restore or a forced switch can bring back records that the copy has deleted, and a log cannot grow at its start.
 */
export async function olderRecordsProblem(
  source: Cluster,
  target: Cluster,
  copy: ClusterTopic,
  settings: CopiedSettings | null,
): Promise<Problem | null> {
  if (isPurgedAfterUse(copy.name, settings)) return null;
  const partitions = partitionsOf(copy);
  const [ofSource, ofCopy] = await Promise.all([
    source.allOffsets(partitions, "start"),
    target.allOffsets(partitions, "start"),
  ]);
  let item: TopicPartition | undefined;
  for (const one of partitions) {
    const offset = ofCopy.get(one)! - 1;
    if (offset < ofSource.get(one)! || (await hasExpired(source, { ...one, offset }, settings))) continue;
    item = one;
    break;
  }
  if (item === undefined) return null;
  return {
    subject: `older:${copy.name}`,
    kind: "doubtful",
    text: `The new primary has ${keyOf(item)} from offset ${ofSource.get(item)} on, but the standby has already deleted the records before offset ${ofCopy.get(item)}.`,
    repair: `if the copy must have them too, ${copyAgain(copy, target)}`,
  };
}
