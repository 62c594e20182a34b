// AddRaftVoter v0–1 (KIP-853). The quorum's leader adds the new voter if that node answers, supports the kraft.version and has caught up. A broker forwards the
// request to the leader.
import { ApiKey } from "@blumfeld/core/protocol";
import type { Handler } from "../base/request-context.ts";
import type { BrokerParts } from "../parts.ts";
import { createQuorumLeaderHandler } from "./forward.ts";
import { raftVoterRefusal } from "./raft-voters.ts";

export function createAddRaftVoterHandler(
  parts: Pick<BrokerParts, "authorizer" | "cluster" | "clusterId" | "controllerChannel">,
): Handler<typeof ApiKey.AddRaftVoter> {
  const atLeader = createQuorumLeaderHandler(parts, ApiKey.AddRaftVoter, (request) =>
    parts.cluster.addRaftVoter?.(request),
  );
  return (request, context) => {
    const refused = raftVoterRefusal(parts, context, request.clusterId);
    if (refused !== null) return { throttleTimeMs: 0, errorCode: refused.errorCode, errorMessage: refused.message };
    return atLeader(request, context);
  };
}
