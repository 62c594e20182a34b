// OffsetCommit v2–10: stores a group's offsets. v2–4: the request can set how long they are kept. v7: static members. v9: member epochs of consumer groups
// (KIP-848). v10: topics by id. A topic or partition that is missing or forbidden gets an error of its own; the others are committed.
import { type Uuid, uuidZero } from "@blumfeld/core/base";
import type { TopicToCommit } from "@blumfeld/core/coordinator";
import { mustSurvivePowerCut } from "@blumfeld/core/model";
import { type ApiKey, ErrorCode, type OffsetCommitResponseInit, type RequestOf } from "@blumfeld/core/protocol";
import { answerAtTurnEnd, type Handler } from "../base/request-context.ts";
import { AclOperation } from "../base/security-interfaces.ts";
import {
  answeredTogether,
  type GroupHandlerParts,
  isCopyFenced,
  knownPartitions,
  mayReadGroup,
  topicForGroups,
} from "./group-rules.ts";

type AskedTopic = RequestOf<typeof ApiKey.OffsetCommit>["topics"][number];
type AnsweredTopic = OffsetCommitResponseInit["topics"][number];

const topicIdsFrom = 10;

/** Limits a requested retention to 140,000 years, so that the expiry time is still an exact number. */
const retentionMsMax = 2 ** 52;

export function createOffsetCommitHandler(parts: GroupHandlerParts): Handler<typeof ApiKey.OffsetCommit> {
  return (request, context) => {
    const all = (errorCode: number): OffsetCommitResponseInit => ({
      topics: request.topics.map((topic) => withError(topic, errorCode)),
    });
    if (!mayReadGroup(parts, context, request.groupId)) return all(ErrorCode.GROUP_AUTHORIZATION_FAILED);
    const { apiVersion } = context;
    const isById = apiVersion >= topicIdsFrom;
    const answeredId = (topicId: Uuid): Uuid => (isById ? topicId : uuidZero);
    const topics: TopicToCommit[] = [];
    const refusals: AnsweredTopic[] = [];
    for (const topic of request.topics) {
      const found = topicForGroups(parts, context, AclOperation.Read, topic, isById);
      if ("errorCode" in found) {
        refusals.push(withError(topic, found.errorCode));
        continue;
      }
      if (isCopyFenced(parts, found.name, topic.follows)) {
        refusals.push(withError(topic, ErrorCode.FENCED_STATE_EPOCH));
        continue;
      }
      const { known, refused } = knownPartitions(parts, found.name, topic.partitions);
      if (known.length > 0) topics.push({ ...found, partitions: known });
      if (refused.length > 0)
        refusals.push({ name: found.name, topicId: answeredId(found.topicId), partitions: refused });
    }
    if (topics.length === 0) return { topics: answeredTogether(refusals) };
    const committer = {
      memberId: request.memberId,
      groupInstanceId: request.groupInstanceId,
      generationOrEpoch: request.generationIdOrMemberEpoch,
      isTransactional: false,
      apiVersion,
    };
    const retentionMs = Math.max(-retentionMsMax, Math.min(Number(request.retentionTimeMs), retentionMsMax));
    parts.coordinators.groups.write(
      request.groupId,
      "OffsetCommit",
      (shard, nowMs) => shard.offsets.commit({ groupId: request.groupId, committer, retentionMs, topics }, nowMs),
      ({ errorCode, answer }) => {
        const committed: AnsweredTopic[] =
          answer !== undefined && "topics" in answer
            ? answer.topics
            : topics.map((topic) => withError(topic, answer?.errorCode ?? errorCode));
        const own = committed.map((topic) => ({ ...topic, topicId: answeredId(topic.topicId ?? uuidZero) }));
        context.answer({ topics: answeredTogether([...refusals, ...own]) });
      },
    );
    if (mustSurvivePowerCut(request.groupId, request.topics[0]?.partitions[0]?.committedMetadata))
      parts.coordinators.groups.requireSync(request.groupId);
    return answerAtTurnEnd;
  };
}

function withError(
  topic: Pick<AskedTopic, "name"> & { readonly topicId?: AskedTopic["topicId"] } & {
    readonly partitions: readonly { readonly partitionIndex: number }[];
  },
  errorCode: number,
): AnsweredTopic {
  return {
    name: topic.name,
    topicId: topic.topicId,
    partitions: topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  };
}
