// Connects a consumer with the copies of its group's offsets.
import type { ClusterClient } from "../connection/cluster-client.ts";
import { clientOptionsOf } from "../connection/options.ts";
import { WorkerOffsets, type WorkerOffsetsContext } from "../retry/worker-offsets.ts";
import type { GroupSession } from "./group/group-session.ts";
import type { ConsumerOptions } from "./options.ts";
import type { PartitionSet } from "./partition-set.ts";

export function newWorkerOffsets(
  given: ConsumerOptions,
  { context, metadata }: ClusterClient,
  partitions: PartitionSet,
  group: GroupSession,
  newConsumer: (options: ConsumerOptions) => ReturnType<WorkerOffsetsContext["newReader"]>,
): WorkerOffsets {
  const options = clientOptionsOf(given);
  return new WorkerOffsets({
    options,
    groupId: group.committer.metadata.groupId,
    logger: context.programLogger,
    wallMs: () => context.clock.wallMs(),
    newReader: (isolationLevel) =>
      newConsumer({ ...options, isolationLevel, autoOffsetReset: "earliest", allowAutoTopicCreation: false }),
    topicIdOf: (topic) => metadata.topic(topic)?.id,
    owns: (place) => partitions.find(place) !== undefined,
    matches: (topic) => group.matches(topic),
  });
}
