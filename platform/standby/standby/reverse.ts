// Lets the old cluster follow the one that has taken over. A topic of which the old cluster has more than the new one
// is deleted and copied again, after the caller has saved the difference. docs/decisions/0084 says why it is not
// truncated.
//
// Here `source` is the cluster that has taken over, whose copies were *promoted* to writable topics, and `target` is
// the old one. A topic *follows* while it is a read-only copy, and its setting `blumfeld.follows` names its source. A
// stored promotion has each partition's end at the switch (`ends`), and its last stable offset then (`stableEnds`).
import { Consumer, type Message } from "@blumfeld/client";
import { assert, mebibyte, readAhead, sideBySide, sleep } from "@blumfeld/core/base";
import type { Cluster, ClusterTopic } from "../base/index.ts";
import { CopyFailure, contradicts, partitionsOf, type TopicPartition, throwFirst } from "../base/index.ts";
import { requireBlumfeld, setFollows } from "../copy/index.ts";
import { type Promotion, StateWriter, sharedEndAfter } from "../state/index.ts";
import { deletedAmong, deleteTopics, noteReversal, noteShape } from "./fail-back.ts";
import { Follower, type FollowerParts } from "./follower.ts";
import { followedIn, followsText, replacedBy } from "./follows.ts";
import { olderRecordsProblem } from "./new-primary.ts";
import { frozenEnds } from "./promote.ts";
import { lastBatches } from "./standby-sink.ts";
import { describedTopics } from "./topic-pairs.ts";

/** Offsets that only the old cluster has. */
export interface OldRange extends TopicPartition {
  readonly fromOffset: number;
  /**
   * Below this offset both clusters have the same batches, but the promotion has aborted transactions that the old
   * cluster may have committed.
   */
  readonly sharedEnd: number;
  readonly endOffset: number;
}

export interface ReversedTopic {
  readonly name: string;
  readonly partitionCount: number;
  readonly ranges: readonly OldRange[];
  /** Whether the old cluster's topic is deleted and copied again. Otherwise it follows from its present end. */
  readonly isCopiedAnew: boolean;
  /** Whether the promoted cluster has deleted the topic, so that the old one deletes it too. */
  readonly isRemoved?: true;
}

/**
 * Returns the promoted topics that the old cluster does not follow yet, each with the offsets that only the old cluster
 * has. `source` is the cluster that was promoted, and `target` the old one.
 */
export async function planReversal(parts: FollowerParts): Promise<ReversedTopic[]> {
  const { selection, source, target } = parts;
  await Promise.all([source.refresh(), target.refresh()]);
  await requireBlumfeld(target);
  const { promotion: promotions } = (await new StateWriter(source).read()).tables;
  const sourceTopics = await describedTopics(source, selection);
  const ofSource = new Map([...sourceTopics].map(([{ name }, described]) => [name, described]));
  const promoted = [...(await describedTopics(target, selection))].filter(
    ([{ name }, described]) =>
      promotions.get(name)?.sourceId === target.id && followedIn(described?.follows ?? "") === null,
  );
  const missing = promoted.map(([{ name }]) => name).filter((name) => !source.topics.has(name));
  const removed = await deletedAmong(source, missing);
  const plan = async ([old, described]: (typeof promoted)[number]): Promise<ReversedTopic[]> => {
    const { name } = old;
    const partitionCount = old.partitions.length;
    const promotion = promotions.get(name)!;
    const isRemoved = removed.has(name);
    if (!isRemoved && ofSource.get(name)?.follows !== "") return [];
    if (promotion.topicId !== source.topics.get(name)?.id) {
      // The promoted topic is gone. The old one goes too, unless it is another, or has itself been promoted since.
      const isLeftOver =
        promotion.sourceTopicId === old.id && !old.ancestors?.some(({ id }) => id === promotion.topicId);
      if (!isLeftOver && described?.follows !== replacedBy(source.id)) return [];
      const ranges = await rangesBeyond(target, old, promotion);
      return [{ name, partitionCount, ranges, isCopiedAnew: true, ...(isRemoved && { isRemoved }) }];
    }
    const ranges = await oldRangesOf(parts, old, promotion);
    const hasMorePartitions = partitionCount > (source.topics.get(name)?.partitions.length ?? 0);
    // The old topic cannot simply continue as a copy if it has more than the promoted one, or was created again.
    const isCopiedAnew = ranges.length > 0 || hasMorePartitions || promotion.sourceTopicId !== old.id;
    return [{ name, partitionCount, ranges, isCopiedAnew }];
  };
  // The comparison reads a batch of each partition, which a producer fills up to a mebibyte by default.
  return (await sideBySide(promoted, plan, { bytesOf: ([old]) => old.partitions.length * mebibyte })).flat();
}

/** Returns the offsets that the promoted topic has never had, without reading it. */
async function rangesBeyond(target: Cluster, old: ClusterTopic, promotion: Promotion): Promise<OldRange[]> {
  return [...(await target.allOffsets(partitionsOf(old), "end"))].flatMap(([{ partition, topic }, endOffset]) => {
    const sharedEnd = sharedEndAfter(promotion, { topicId: old.id, partition, offset: endOffset });
    return sharedEnd < endOffset ? { topic, partition, fromOffset: sharedEnd, sharedEnd, endOffset } : [];
  });
}

/**
 * Returns the offsets of a topic that only the old cluster has. These are usually those beyond the ends at the
 * promotion. The last batch before those ends is compared too, and if it differs, the whole partition counts.
 */
async function oldRangesOf(
  { source, target }: FollowerParts,
  old: ClusterTopic,
  promotion: Promotion,
): Promise<OldRange[]> {
  const starts = await target.allOffsets(partitionsOf(old), "start");
  const ends = await target.allOffsets([...starts.keys()], "end");
  // `endOffset` is the offset up to which both clusters should have the same batches.
  const shared = [...starts].map(([item, start]) => {
    const oldEnd = ends.get(item) ?? start;
    const endOffset = sharedEndAfter(promotion, { topicId: old.id, partition: item.partition, offset: oldEnd });
    return { ...item, start, oldEnd, endOffset };
  });
  const ofOld = await target.retryUntilDone(shared, (left) => lastBatches(target, left));
  const ofNew = await source.retryUntilDone(shared, (left) => lastBatches(source, left));
  return shared.flatMap((item) => {
    const { endOffset, oldEnd, partition, start, topic } = item;
    // These are fingerprints of batches, whose first element is the base offset.
    const newBatch = ofNew.get(item) ?? null;
    const oldBatch = ofOld.get(item) ?? null;
    const mayBeCompacted = true;
    // If the old cluster has lost records and got others, nobody knows where the two begin to differ.
    const differs = newBatch !== null && newBatch[0] < endOffset && contradicts(newBatch, oldBatch, mayBeCompacted);
    if (differs) return oldEnd > 0 ? { topic, partition, fromOffset: start, sharedEnd: start, endOffset: oldEnd } : [];
    if (oldEnd <= endOffset) return [];
    // The range begins with the first transaction that the promotion has aborted.
    const fromOffset = Math.max(start, Math.min(endOffset, promotion.stableEnds[partition] ?? 0));
    return { topic, partition, fromOffset, sharedEnd: Math.max(fromOffset, endOffset), endOffset: oldEnd };
  });
}

/**
 * Yields the committed records in these ranges of the old cluster that consumers of the promoted one do not get. The
 * ranges are of one topic. Below a range's `sharedEnd` both clusters have the same batches, but the promotion may have
 * aborted a transaction that the old cluster has committed. So that part is read from both, and compared.
 */
export async function* onlyInOld(
  { source, target }: FollowerParts,
  ranges: readonly OldRange[],
): AsyncGenerator<Message[]> {
  const shared = ranges
    .filter(({ fromOffset, sharedEnd }) => fromOffset < sharedEnd)
    .map((range) => ({ ...range, endOffset: range.sharedEnd }));
  const visible = new Set<string>();
  const nameOf = ({ offset, partition }: Message): string => `${partition} ${offset}`;
  for await (const messages of committedIn(source, shared))
    for (const message of messages) visible.add(nameOf(message));
  for await (const messages of committedIn(target, ranges))
    yield messages.filter((message) => !visible.has(nameOf(message)));
}

/** Yields the records that a consumer with `read_committed` gets in these ranges of one topic. */
async function* committedIn(cluster: Cluster, ranges: readonly OldRange[]): AsyncGenerator<Message[]> {
  if (ranges.length === 0) return;
  const consumer = new Consumer({ ...cluster.options, isolationLevel: "read_committed", autoOffsetReset: "earliest" });
  try {
    consumer.assign(ranges.map(({ fromOffset, partition, topic }) => ({ topic, partition, startAt: fromOffset })));
    const until = ranges.map(({ endOffset, partition, topic }) => ({ topic, partition, offset: endOffset }));
    const ends = new Map(ranges.map(({ endOffset, partition }) => [partition, endOffset]));
    // The last batch may go beyond the range.
    for await (const batch of consumer.batches({ until }))
      yield [...batch].filter(({ offset, partition }) => offset < (ends.get(partition) ?? 0));
  } finally {
    await consumer.close();
  }
}

/**
 * Makes the planned topics read-only in the old cluster, and lets them follow the promoted one. `keep` is called before
 * a topic is deleted, and must have stored the records of its ranges durably when it resolves.
 */
export async function reverse(
  parts: FollowerParts,
  planned: readonly ReversedTopic[],
  keep: (topic: ReversedTopic) => Promise<void>,
): Promise<ReversedTopic[]> {
  const { selection, source, target } = parts;
  const frozen = planned.map(({ name, partitionCount }) => ({ name, partitionCount, follows: replacedBy(source.id) }));
  throwFirst(await setFollows(target, frozen));
  // This waits until the topics are read-only everywhere, and their open transactions have ended.
  await frozenEnds(target, frozen);
  // Producers may have written since the plan was made. Now they cannot.
  const topics = (await planReversal(parts)).filter(({ name }) => frozen.some((topic) => topic.name === name));
  await noteReversal(parts);
  for (const topic of topics.filter(({ isCopiedAnew }) => isCopiedAnew)) {
    await keep(topic);
    const old = target.topics.get(topic.name)!;
    if (!topic.isRemoved) await noteShape(parts, old);
    assert(old.id !== source.topics.get(topic.name)?.id, "a reversal never deletes the promoted topic");
    await deleteTopics(target, [old.id]);
  }
  const following = topics
    .filter(({ isCopiedAnew }) => !isCopiedAnew)
    .map(({ name }) => ({
      name,
      follows: followsText({ phase: "cluster", clusterId: source.id, topicId: source.topics.get(name)?.id ?? "" }),
    }));
  await noticeOlderRecords(parts, following);
  throwFirst(await setFollows(target, following));
  const kept = topics.filter(({ isRemoved }) => !isRemoved);
  await followAll(
    { ...parts, selection: { topics: kept.map(({ name }) => name), excluded: selection.excluded } },
    kept,
  );
  return topics;
}

/** A forced switch can lose a deletion of records, and the old cluster does not get those records back. */
async function noticeOlderRecords(parts: FollowerParts, topics: readonly { name: string }[]): Promise<void> {
  const { selection, source, state, target } = parts;
  const { promotion: promotions } = (await new StateWriter(source).read()).tables;
  // After a planned switch, the starts differ only because each cluster applies retention at its own moments.
  const names = new Set(topics.map(({ name }) => name).filter((name) => promotions.get(name)?.isComplete !== true));
  const forced = [...(await describedTopics(source, selection))].filter(([{ name }]) => names.has(name));
  const problems = readAhead(forced, ([{ name }, settings]) =>
    olderRecordsProblem(source, target, target.topics.get(name)!, settings),
  );
  for await (const problem of problems) if (problem !== null) await state.raise(source.id, problem);
}

/**
 * Makes all these topics follow, and copies one round. It creates the deleted ones at once, before a client of the old
 * cluster can create them as ordinary topics. Throws if they do not all follow within the client's timeout.
 */
async function followAll(parts: FollowerParts, topics: readonly ReversedTopic[]): Promise<void> {
  const { target } = parts;
  const follower = new Follower(parts);
  const untilMs = target.clock.monotonicMs() + target.timeoutMs;
  while (topics.some(({ name }) => !follower.topics.has(name))) {
    const problem = [...follower.topicProblems, ...follower.comparison.problems][0];
    if (target.clock.monotonicMs() >= untilMs)
      throw new CopyFailure(
        `the old cluster does not follow yet. ${problem?.text ?? ""}`,
        problem?.repair ?? "`blum standby start` tries it again",
      );
    await follower.settleTopics();
    await sleep(target.timers, 50);
  }
  // Only the process that has created a copy knows that it is new. If the standby began the copying later, it would
  // report the offsets that the source deleted long ago as a loss. So the copying begins here.
  const budgetMs = 1_000;
  const withStarts = true;
  await follower.copy(budgetMs, withStarts);
}
