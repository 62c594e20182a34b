// StreamsGroupTopologyDescriptionUpdate v0 (KIP-1331): a member describes its topology, after a heartbeat's response asked for it.
import { type ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { answerLater, type Handler } from "../base/request-context.ts";
import { type GroupHandlerParts, mayReadGroup } from "./group-rules.ts";

export function createTopologyDescriptionHandler(
  parts: GroupHandlerParts,
): Handler<typeof ApiKey.StreamsGroupTopologyDescriptionUpdate> {
  const { groups } = parts.coordinators;
  const response = (errorCode: number, errorMessage: string | null = null) => ({
    throttleTimeMs: 0,
    errorCode,
    errorMessage,
  });
  return (request, context) => {
    const { streams } = groups.config;
    if (!streams.isEnabled) return response(ErrorCode.UNSUPPORTED_VERSION);
    if (!mayReadGroup(parts, context, request.groupId)) return response(ErrorCode.GROUP_AUTHORIZATION_FAILED);
    if (!streams.keepsDescriptions)
      return response(ErrorCode.UNSUPPORTED_VERSION, "group.streams.topology.description.plugin.class is not set.");
    if (request.groupId === "" || request.memberId === "")
      return response(ErrorCode.INVALID_REQUEST, "GroupId and MemberId can't be empty.");
    groups.read(
      request.groupId,
      "StreamsGroupTopologyDescriptionUpdate",
      (shard) => shard.administration.keepTopologyDescription(request),
      ({ errorCode, answer }) => context.answer(response(answer?.errorCode ?? errorCode, answer?.message)),
    );
    return answerLater;
  };
}
