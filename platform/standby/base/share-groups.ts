// Reads and sets the delivery state of share groups. Apache Kafka and release 0.4 ignore the tags for the state beyond
// the start offsets.
import type { KafkaError } from "@blumfeld/client";
import { groupByTopic } from "@blumfeld/core/base";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { type Cluster, errorWithCode } from "./cluster.ts";
import type { Delivery, GroupPosition } from "./groups.ts";

type Outcome = { readonly errorCode: number; readonly errorMessage: string | null };

const errorIn = (id: string, { errorCode, errorMessage }: Outcome): KafkaError | null =>
  errorCode === ErrorCode.NONE ? null : errorWithCode(errorCode, `the share group ${id}`, errorMessage);

/** Returns a position or an error for each partition. Throws the error of the whole group. */
export async function readShareGroup(
  { admin }: Cluster,
  groupId: string,
): Promise<(GroupPosition & { error: KafkaError | null })[]> {
  const request = { groups: [{ groupId, topics: null, withDeliveries: true }] };
  const { groups } = await admin.request({ groupId }, ApiKey.DescribeShareGroupOffsets, request, {
    errorCodesOf: (response) =>
      response.groups
        .flatMap((group) => [group, ...group.topics.flatMap(({ partitions }) => partitions)])
        .map(({ errorCode }) => errorCode),
  });
  return groups.flatMap((group) => {
    const error = errorIn(groupId, group);
    if (error !== null) throw error;
    // Release 0.4 also lists each deleted topic of the same name. The present topic comes last.
    const topics = new Map(group.topics.map(({ partitions, topicName }) => [topicName, partitions]));
    return [...topics].flatMap(([topicName, partitions]) =>
      partitions.map((row) => {
        const deliveries = row.deliveries?.map(
          (one): Delivery => [Number(one.firstOffset), Number(one.lastOffset), one.deliveryState, one.deliveryCount],
        );
        return {
          topic: topicName,
          partition: row.partitionIndex,
          offset: Number(row.startOffset),
          metadata: "",
          ...(deliveries && { deliveries }),
          error: errorIn(groupId, row),
        };
      }),
    );
  });
}

/** Replaces the group's state in these partitions. Returns the first error, or null. */
export async function commitShareGroup(
  { admin }: Cluster,
  groupId: string,
  positions: readonly GroupPosition[],
  followsOf: (topic: string) => string,
): Promise<KafkaError | null> {
  const topics = [...groupByTopic(positions)].map(([topicName, list]) => ({
    topicName,
    follows: followsOf(topicName),
    partitions: list.map(({ deliveries = [], offset, partition }) => ({
      partitionIndex: partition,
      startOffset: offset,
      deliveries: deliveries.map(([firstOffset, lastOffset, deliveryState, deliveryCount]) => ({
        firstOffset,
        lastOffset,
        deliveryState,
        deliveryCount,
      })),
    })),
  }));
  const response = await admin.request(
    { groupId },
    ApiKey.AlterShareGroupOffsets,
    { groupId, topics },
    { errorCodesOf: ({ errorCode }) => [errorCode] },
  );
  const outcomes = [response, ...response.responses.flatMap(({ partitions }) => partitions)];
  return outcomes.map((outcome) => errorIn(groupId, outcome)).find((error) => error !== null) ?? null;
}
