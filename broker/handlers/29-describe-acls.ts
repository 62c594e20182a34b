// DescribeAcls v1–3: the ACLs in the metadata that match the filter. If the broker has no authorizer, the response has error 54 (SECURITY_DISABLED), as in
// Kafka.

import { matchesAclFilter } from "@blumfeld/core/controller";
import { type ApiKey, type DescribeAclsResponseDescribeAclsResourceInit, ErrorCode } from "@blumfeld/core/protocol";
import { type Handler, RequestError } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";

export function createDescribeAclsHandler(
  parts: Pick<BrokerParts, "authorizer" | "metadata">,
): Handler<typeof ApiKey.DescribeAcls> {
  const { authorizer, metadata } = parts;
  return (request, context) => {
    if (!authorizer.authorize(context, AclOperation.Describe, ResourceType.Cluster, clusterResourceName)) {
      throw new RequestError(
        ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
        "describing ACLs requires the Describe permission on the cluster",
      );
    }
    if (!authorizer.isConfigured) {
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.SECURITY_DISABLED,
        errorMessage: "No Authorizer is configured on the broker",
        resources: [],
      };
    }
    type Resource = Omit<DescribeAclsResponseDescribeAclsResourceInit, "acls"> & {
      acls: DescribeAclsResponseDescribeAclsResourceInit["acls"][number][];
    };
    const resources = new Map<string, Resource>();
    for (const entry of metadata.image.acls.byId.values()) {
      if (!matchesAclFilter(request, entry)) continue;
      const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = entry;
      const key = `${resourceType} ${patternType} ${resourceName}`;
      let resource = resources.get(key);
      if (resource === undefined) {
        resource = { resourceType, resourceName, patternType, acls: [] };
        resources.set(key, resource);
      }
      resource.acls.push({ principal, host, operation, permissionType });
    }
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null, resources: [...resources.values()] };
  };
}
