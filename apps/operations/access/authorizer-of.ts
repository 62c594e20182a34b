// Decides by a cluster's ACLs what a user may do, with the same rules as the brokers. Users in the brokers' setting super.users may do everything, but that
// setting is not known here.
import { type Acl, aclOperations, aclResourceTypes } from "@blumfeld/client";
import { AclAuthorizer } from "@blumfeld/core/security";

export function authorizerOf(acls: readonly Acl[]): AclAuthorizer {
  const authorizer = new AclAuthorizer({ superUsers: new Set(), isOpenWithoutAcls: false });
  authorizer.replaceAll(
    acls.map((acl, index) => ({
      id: `${index}` as never,
      resourceType: aclResourceTypes[acl.resourceType],
      resourceName: acl.resourceName,
      patternType: acl.patternType === "literal" ? 3 : 4,
      principal: acl.principal,
      host: acl.host,
      operation: aclOperations[acl.operation],
      permissionType: acl.permission === "deny" ? 2 : 3,
    })),
  );
  return authorizer;
}
