// Gives a sink's group the offsets back that have expired while the sink was stopped or had failed, or that a
// switch or a restore has set back.
import type { Consumer, TopicPartitionInput } from "@blumfeld/client";
import { continuationOf } from "@blumfeld/core/model";
import type { ConsumerWatch } from "@blumfeld/service/notices";
import type { TaskControl } from "../base/task-control.ts";

export interface RestoreParts {
  readonly control: TaskControl;
  readonly consumer: Consumer;
  readonly watch: ConsumerWatch;
  /** How long the cluster keeps the offsets of an empty group. Null: unknown. */
  readonly offsetsRetentionMs: () => Promise<number | null>;
}

/** Call this for newly assigned partitions, before the task opens them: it may ask for their committed offsets. */
export async function restoreOffsets(parts: RestoreParts, partitions: readonly TopicPartitionInput[]): Promise<void> {
  const { consumer, control, watch } = parts;
  const { clock, id, logger, signal } = control;
  const marked = partitions.filter((place) => watch.copyOf(consumer, place) !== null);
  if (marked.length === 0) return;
  const committed = await consumer.committed(marked, { signal });
  const groupOffsets = new Map(marked.map((place, at) => [place, committed[at]?.offset ?? null]));
  const differing = marked.filter((place) => groupOffsets.get(place) !== watch.copyOf(consumer, place)?.offset);
  // This loads the ids of the topics, which the consumer need not know before its first fetch.
  for (const topic of new Set(differing.map((place) => place.topic))) await consumer.partitionsFor(topic, { signal });
  const retentionMs = committed.includes(null) ? await parts.offsetsRetentionMs() : null;
  const offsets = differing.flatMap((place) => {
    const copy = watch.copyOf(consumer, place);
    if (copy === null) return [];
    const groupOffset = groupOffsets.get(place) ?? null;
    const { isInherited } = copy;
    const isLost = continuationOf({ copy, groupOffset, isInherited, nowMs: clock.wallMs(), retentionMs }) === "copy";
    return isLost ? { ...place, offset: copy.offset, metadata: watch.commitMetadataOf(place) } : [];
  });
  if (offsets.length === 0) return;
  for (const restored of offsets) consumer.seek(restored, restored.offset);
  await consumer.commit(offsets);
  logger.warn(
    { ...id, partitionCount: offsets.length },
    "the group has lost its offsets, so the sink continues at their copies; to begin again, reset the connector's offsets",
  );
}
