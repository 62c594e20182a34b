// Takes a mark of a consumer's input: the time, and where its partitions ended after that time.

import { sum, unlessAborted } from "@blumfeld/core/base";
import type { InputEnds } from "@blumfeld/core/freshness";
import { topicPartitionKey } from "@blumfeld/core/model";
import { murmur2 } from "@blumfeld/core/protocol";
import { lookUpOffsets, offsetSpecs } from "../base/offset-lookup.ts";
import type { WaitOptions } from "../base/waiting.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { PartitionSet } from "./partition-set.ts";

/** The options of `Consumer.inputEnds`. */
export interface InputEndsOptions extends WaitOptions {
  /** The topics whose partitions are counted. Default: those of the subscription, or else those of the assignment. */
  readonly topics?: readonly string[] | undefined;
}

/** A later mark is worth more than a long wait for this one. */
const lookupMsMax = 10_000;

const hashOf = (key: string): number => murmur2(Buffer.from(key));

export async function lookUpInputEnds(
  cluster: ClusterClient,
  set: PartitionSet,
  currentTopics: () => Promise<readonly string[]>,
  signal: AbortSignal | undefined,
): Promise<InputEnds> {
  const { context, metadata } = cluster;
  const timeMs = context.clock.wallMs();
  const topics = new Set(await unlessAborted(currentTopics(), signal));
  for (const topic of topics) metadata.touch(topic);
  // A partition that was added may have records long before the consumer would look for it by itself.
  await unlessAborted(metadata.refresh(), signal);
  const refusal = [...topics].map((topic) => metadata.refusal(topic)).find((error) => error?.retriable === false);
  if (refusal !== undefined) throw refusal;
  const all = [...topics].flatMap((topic) =>
    (metadata.topic(topic)?.partitions ?? []).map(({ partition }) => topicPartitionKey(topic, partition)),
  );
  const own = set.all.filter(({ partition, topic }) => topics.has(topic) && metadata.partition(topic, partition));
  const questions = own.map(({ partition, topic }) => ({ topic, partition, timestamp: offsetSpecs.latest }));
  const found = await lookUpOffsets(cluster, questions, { isReadCommitted: false, timeoutMs: lookupMsMax, signal });
  const ends = own.map(({ partition, progress, topic }, at) => {
    const hasOpenTransaction = progress !== null && progress.lastStableOffset < progress.highWatermark;
    const stableOffset = hasOpenTransaction && progress.lastStableOffset >= 0 ? progress.lastStableOffset : undefined;
    return { topic, partition, offset: found[at]!.offset, stableOffset };
  });
  const ownHash = sum(own, ({ key }) => hashOf(key));
  const partitions = { own: own.length, all: all.length, ownHash, allHash: sum(all, hashOf) };
  const deletedTopics = [...topics].filter(
    (topic) =>
      metadata.refusal(topic)?.code === "UNKNOWN_TOPIC_OR_PARTITION" && set.all.some((each) => each.topic === topic),
  );
  return { timeMs, ends, partitions, ...(deletedTopics.length > 0 && { deletedTopics }) };
}
