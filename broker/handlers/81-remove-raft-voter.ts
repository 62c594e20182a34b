// RemoveRaftVoter v0 (KIP-853). The quorum's leader removes the voter, which may be itself, but never the last one. A broker forwards the request to the
// leader.
import { ApiKey } from "@blumfeld/core/protocol";
import type { Handler } from "../base/request-context.ts";
import type { BrokerParts } from "../parts.ts";
import { createQuorumLeaderHandler } from "./forward.ts";
import { raftVoterRefusal } from "./raft-voters.ts";

export function createRemoveRaftVoterHandler(
  parts: Pick<BrokerParts, "authorizer" | "cluster" | "clusterId" | "controllerChannel">,
): Handler<typeof ApiKey.RemoveRaftVoter> {
  const atLeader = createQuorumLeaderHandler(parts, ApiKey.RemoveRaftVoter, (request) =>
    parts.cluster.removeRaftVoter?.(request),
  );
  return (request, context) => {
    const refused = raftVoterRefusal(parts, context, request.clusterId);
    if (refused !== null) return { throttleTimeMs: 0, errorCode: refused.errorCode, errorMessage: refused.message };
    return atLeader(request, context);
  };
}
