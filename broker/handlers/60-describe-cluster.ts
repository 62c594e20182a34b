// DescribeCluster v0–2 on a broker's listener: the cluster's id, and its brokers with their addresses. v1 distinguishes brokers from controllers (KIP-919); v2
// can include fenced brokers (KIP-1073).
import { type ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { type Handler, RequestError } from "../base/request-context.ts";
import { authorizedClusterOperations } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";
import { anyUnfencedBrokerId, reachableBrokers } from "./reachable-brokers.ts";

export const endpointTypes = { broker: 1, controller: 2 } as const;
export const operationsOmitted = -2147483648;

export function createDescribeClusterHandler(
  parts: Pick<BrokerParts, "authorizer" | "metadata" | "clusterId" | "cluster">,
): Handler<typeof ApiKey.DescribeCluster> {
  return (request, context) => {
    if (request.endpointType !== endpointTypes.broker) {
      const isKnown = request.endpointType === endpointTypes.controller;
      throw new RequestError(
        isKnown ? ErrorCode.MISMATCHED_ENDPOINT_TYPE : ErrorCode.UNSUPPORTED_ENDPOINT_TYPE,
        `this is the endpoint of a broker, but the request is for endpoint type ${request.endpointType}`,
      );
    }
    const { image } = parts.metadata;
    const brokers = reachableBrokers(image, context, request.includeFencedBrokers);
    const role = parts.cluster.settings.get("blumfeld.role") ?? "primary";
    // Other clients have never had to skip a tagged field in this response.
    const tellsRole = role !== "primary" && context.connection.clientSoftwareName === "blumfeld";
    return {
      role: tellsRole ? role : "",
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      errorMessage: null,
      endpointType: endpointTypes.broker,
      clusterId: parts.clusterId,
      controllerId: anyUnfencedBrokerId(image),
      brokers: brokers.map(({ id, host, port, rack, isFenced }) => ({ brokerId: id, host, port, rack, isFenced })),
      clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
        ? authorizedClusterOperations(parts.authorizer, context)
        : operationsOmitted,
    };
  };
}
