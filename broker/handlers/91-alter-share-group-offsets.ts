// AlterShareGroupOffsets v0 (KIP-932): sets the start offsets of an empty share group, and creates the group if it is missing. The share state of these
// partitions is reset.
import { type Uuid, uuidZero } from "@blumfeld/core/base";
import { batchOf, type SharedTopic } from "@blumfeld/core/coordinator";
import {
  type AlterShareGroupOffsetsRequest,
  type AlterShareGroupOffsetsResponseInit,
  type ApiKey,
  ErrorCode,
} from "@blumfeld/core/protocol";
import type { Handler } from "../base/request-context.ts";
import { AclOperation } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";
import type { ShareBroker } from "../share/share-broker.ts";
import type { ShareGroupStates } from "../share/share-group-states.ts";
import { type GroupHandlerParts, isCopyFenced, knownPartitions, mayReadGroup, topicForGroups } from "./group-rules.ts";

type Parts = BrokerParts &
  GroupHandlerParts & { readonly shareBroker: ShareBroker; readonly shareStates: ShareGroupStates };
type Response = AlterShareGroupOffsetsResponseInit;
type Topic = NonNullable<Response["responses"]>[number];
type Row = NonNullable<Topic["partitions"]>[number];

interface AlteredTopic {
  readonly topicName: string;
  readonly topicId: Uuid;
  readonly partitions: AlterShareGroupOffsetsRequest["topics"][number]["partitions"];
  readonly refused: readonly Row[];
  /** For each partition number, the partition's position in the request. The response lists the partitions in the same order. */
  readonly places: ReadonlyMap<number, number>;
}

export function createAlterShareGroupOffsetsHandler(parts: Parts): Handler<typeof ApiKey.AlterShareGroupOffsets> {
  return async (request, context) => {
    const { groupId } = request;
    const failed = (errorCode: number, errorMessage: string | null = null): Response => ({
      throttleTimeMs: 0,
      errorCode,
      errorMessage,
      responses: [],
    });
    if (!parts.coordinators.groups.config.isShareProtocolEnabled) return failed(ErrorCode.UNSUPPORTED_VERSION);
    if (!mayReadGroup(parts, context, groupId)) return failed(ErrorCode.GROUP_AUTHORIZATION_FAILED);
    if (groupId === "") return failed(ErrorCode.INVALID_GROUP_ID);
    const responses: Topic[] = [];
    const altered: AlteredTopic[] = [];
    for (const topic of request.topics) {
      const { topicName } = topic;
      const named = { name: topicName, topicId: uuidZero };
      const found = topicForGroups(parts, context, AclOperation.Read, named, false);
      if ("errorCode" in found || isCopyFenced(parts, topicName, topic.follows)) {
        const errorCode = "errorCode" in found ? found.errorCode : ErrorCode.FENCED_STATE_EPOCH;
        const partitions = topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode }));
        responses.push({ topicName, topicId: uuidZero, partitions });
        continue;
      }
      const { known, refused } = knownPartitions(parts, topicName, topic.partitions);
      const places = new Map(topic.partitions.map(({ partitionIndex }, place) => [partitionIndex, place]));
      altered.push({ topicName, topicId: found.topicId, partitions: known, refused, places });
    }
    const sharedOf = (topics: readonly AlteredTopic[]): Map<Uuid, SharedTopic> =>
      new Map(
        topics
          .filter(({ partitions }) => partitions.length > 0)
          .map(({ partitions, topicId, topicName }) => [
            topicId,
            { name: topicName, partitions: new Set(partitions.map(({ partitionIndex }) => partitionIndex)) },
          ]),
      );
    const stateEpoch = await parts.shareStates.alterOffsets(groupId, sharedOf(altered));
    if (typeof stateEpoch !== "number") return failed(stateEpoch.errorCode, stateEpoch.message);
    const rows = await Promise.all(altered.map((topic) => alterTopic(parts, groupId, stateEpoch, topic)));
    const done = altered.map((topic, at) => ({
      ...topic,
      partitions: topic.partitions.filter((_, index) => rows[at]![index]!.errorCode === ErrorCode.NONE),
    }));
    const shared = sharedOf(done);
    if (shared.size > 0) {
      const confirmed = await parts.shareStates.confirm(groupId, shared);
      if (confirmed !== ErrorCode.NONE) return failed(confirmed);
    }
    responses.push(
      ...altered.map(({ places, refused, topicId, topicName }, at) => ({
        topicName,
        topicId,
        partitions: [...refused, ...rows[at]!].sort(
          (left, right) => places.get(left.partitionIndex)! - places.get(right.partitionIndex)!,
        ),
      })),
    );
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, responses };
  };
}

/** Resets the share state of one topic's partitions. Returns the results in the order of `partitions`. */
async function alterTopic(
  parts: Parts,
  groupId: string,
  stateEpoch: number,
  { partitions, topicId }: AlteredTopic,
): Promise<Row[]> {
  const rows = await Promise.all(
    partitions.map(async ({ deliveries, partitionIndex, startOffset }) => {
      const key = { groupId, topicId, partition: partitionIndex };
      const batches = deliveries.map(batchOf);
      const { errorCode, errorMessage } = await parts.shareStates.reset(key, stateEpoch, Number(startOffset), batches);
      return { partitionIndex, errorCode, errorMessage };
    }),
  );
  parts.shareBroker.hosted.forget(groupId, new Set([topicId]));
  return rows;
}
