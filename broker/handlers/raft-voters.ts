// The checks that every change of the quorum's voters must pass.
import { ErrorCode } from "@blumfeld/core/protocol";
import type { RequestContext } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";

export function raftVoterRefusal(
  parts: Pick<BrokerParts, "authorizer" | "cluster" | "clusterId">,
  context: Pick<RequestContext, "principal" | "clientAddress" | "listenerName">,
  clusterId: string | null,
): { readonly errorCode: ErrorCode; readonly message: string } | null {
  if (!parts.authorizer.authorize(context, AclOperation.Alter, ResourceType.Cluster, clusterResourceName)) {
    const errorCode = ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
    return { errorCode, message: "the request requires the Alter permission on the cluster" };
  }
  if (clusterId !== null && clusterId !== parts.clusterId) {
    return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID, message: `this is cluster ${parts.clusterId}` };
  }
  if (parts.cluster.kraftVersion < 1) {
    return {
      errorCode: ErrorCode.UNSUPPORTED_VERSION,
      message: "voters can be changed only with kraft.version 1 or newer",
    };
  }
  return null;
}
