// ApiVersions, versions 0-5. Offers the APIs that this listener has handlers for, and names the cluster's features. Never sees an unsupported version: the
// router answers those in version 0.
import { type ApiKey, apiVersionsResponse, ErrorCode, type ListenerKind } from "@blumfeld/core/protocol";
import type { Handler } from "../base/request-context.ts";
import type { BrokerParts } from "../parts.ts";
import type { HandlerTable } from "./handler-table.ts";

const clientSoftwareVersion = 3;
/** What a client's software name and version may be (KIP-511): letters, digits, `-` and `.`, beginning and ending with a letter or a digit. */
const softwarePattern = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

export function createApiVersionsHandler(
  parts: Pick<BrokerParts, "metadata" | "cluster" | "clusterId" | "config">,
  table: HandlerTable,
  listener: ListenerKind = "broker",
): Handler<typeof ApiKey.ApiVersions> {
  let served: Set<number> | null = null;
  return (request, context) => {
    // From version 5 on, a client may name the cluster and the broker that it expects: both or neither (KIP-1242).
    const { clusterId, nodeId } = request;
    if ((clusterId === null) !== (nodeId === -1)) return { errorCode: ErrorCode.INVALID_REQUEST, apiKeys: [] };
    if (context.apiVersion >= clientSoftwareVersion) {
      const { clientSoftwareName, clientSoftwareVersion } = request;
      if (!softwarePattern.test(clientSoftwareName) || !softwarePattern.test(clientSoftwareVersion))
        return { errorCode: ErrorCode.INVALID_REQUEST, apiKeys: [] };
      context.connection.clientSoftwareName = clientSoftwareName;
      context.connection.clientSoftwareVersion = clientSoftwareVersion;
    }
    const isMisrouted = clusterId !== null && (clusterId !== parts.clusterId || nodeId !== parts.config.nodeId);
    if (isMisrouted && listener === "broker") return { errorCode: ErrorCode.REBOOTSTRAP_REQUIRED, apiKeys: [] };
    served ??= new Set(table.served().map((api) => api.key));
    const offered = served;
    const { features, highestOffset } = parts.metadata.image;
    // The level of kraft.version is in the quorum's state, not among the cluster's feature records.
    const { kraftVersion } = parts.cluster;
    const quorumFeature = kraftVersion > 0 ? [{ name: "kraft.version", level: kraftVersion }] : [];
    const answer = apiVersionsResponse(context.apiVersion, {
      listener,
      includeUnstable: parts.config.isUnstableApiVersionsEnabled,
      supportedFeatures: parts.config.supportedFeatures,
      finalizedFeatures: [...[...features.finalized].map(([name, level]) => ({ name, level })), ...quorumFeature],
      finalizedFeaturesEpoch: highestOffset,
    });
    return { ...answer, apiKeys: answer.apiKeys.filter((one) => offered.has(one.apiKey)) };
  };
}
