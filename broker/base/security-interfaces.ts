// Principals, and the interface through which the broker asks an authorizer whether a request is allowed. The authorizer itself is passed in at start.
import type { ApiKey, RequestOf, ResponseInitOf } from "@blumfeld/core/protocol";
import { AclOperation, ResourceType } from "@blumfeld/core/security";

export { AclOperation, ResourceType };

export interface Principal {
  /** "User" for all principals that Kafka itself creates. */
  readonly principalType: string;
  readonly name: string;
  /** True if the client has logged in with a delegation token: then it cannot get further tokens. */
  readonly isByToken?: boolean;
}

export const anonymousPrincipal: Principal = { principalType: "User", name: "ANONYMOUS" };

/** The resource name of the cluster itself, as in ACLs. */
export const clusterResourceName = "kafka-cluster";

/** The part of a request's origin that authorisation depends on. */
export interface RequestOrigin {
  readonly principal: Principal;
  readonly clientAddress: string;
  readonly listenerName: string;
}

export type ResponseWatcher = (response: ResponseInitOf<ApiKey>) => void;

export interface Authorizer {
  /** Whether an authorizer is configured. Without one, some responses have the error SECURITY_DISABLED. */
  readonly isConfigured: boolean;
  authorize(origin: RequestOrigin, operation: AclOperation, resourceType: ResourceType, resourceName: string): boolean;
  /** Whether the client may do the operation on at least one resource of the type. */
  authorizeByResourceType(origin: RequestOrigin, operation: AclOperation, resourceType: ResourceType): boolean;
  /** A variant of this authorizer that has the same rules, but writes nothing to the audit log. Undefined if this authorizer writes nothing there either. */
  readonly unnoted?: Authorizer;
  /** For a request that changes something: returns the function that writes its outcome to the audit log. */
  watchChanges?(origin: RequestOrigin, key: ApiKey, request: RequestOf<ApiKey>): ResponseWatcher | undefined;
}

/**
 * Returns an authorizer with the same rules that does not write to the audit log. It is for questions that are no attempt to access something, for example
 * which topics a client may see.
 */
export function unnoted(authorizer: Authorizer): Authorizer {
  return authorizer.unnoted ?? authorizer;
}

/** Used if authorizer.class.name is not set: everyone may do everything, as in Kafka. */
export const allowAll: Authorizer = {
  isConfigured: false,
  authorize: () => true,
  authorizeByResourceType: () => true,
};

/** The operations that exist for each resource type. The `…AuthorizedOperations` fields of responses can list only these. */
const operationsOf: Readonly<Record<ResourceType, readonly AclOperation[]>> = {
  [ResourceType.Topic]: [
    AclOperation.Read,
    AclOperation.Write,
    AclOperation.Create,
    AclOperation.Delete,
    AclOperation.Alter,
    AclOperation.Describe,
    AclOperation.DescribeConfigs,
    AclOperation.AlterConfigs,
  ],
  [ResourceType.Group]: [
    AclOperation.Read,
    AclOperation.Delete,
    AclOperation.Describe,
    AclOperation.DescribeConfigs,
    AclOperation.AlterConfigs,
  ],
  [ResourceType.Cluster]: [
    AclOperation.Create,
    AclOperation.Alter,
    AclOperation.Describe,
    AclOperation.ClusterAction,
    AclOperation.DescribeConfigs,
    AclOperation.AlterConfigs,
    AclOperation.IdempotentWrite,
  ],
  [ResourceType.TransactionalId]: [AclOperation.Write, AclOperation.Describe, AclOperation.TwoPhaseCommit],
  [ResourceType.DelegationToken]: [AclOperation.Describe],
  [ResourceType.User]: [AclOperation.CreateTokens, AclOperation.DescribeTokens],
};

/** The allowed operations on the cluster; 0 if the client may not describe the cluster. */
export function authorizedClusterOperations(authorizer: Authorizer, origin: RequestOrigin): number {
  const decider = unnoted(authorizer);
  const mayKnow = decider.authorize(origin, AclOperation.Describe, ResourceType.Cluster, clusterResourceName);
  return mayKnow ? authorizedOperations(authorizer, origin, ResourceType.Cluster, clusterResourceName) : 0;
}

/** A bit field of the allowed operations on a resource, in the form of the `…AuthorizedOperations` fields. */
export function authorizedOperations(
  authorizer: Authorizer,
  origin: RequestOrigin,
  resourceType: ResourceType,
  resourceName: string,
): number {
  let bits = 0;
  const decider = unnoted(authorizer);
  for (const operation of operationsOf[resourceType]) {
    if (decider.authorize(origin, operation, resourceType, resourceName)) bits |= 1 << operation;
  }
  return bits;
}

/** The keys that the program around a broker keeps in files, which backups and standbys copy. They are texts by name. */
export interface KeyFiles {
  read(): Readonly<Record<string, string>>;
  /** Adds the keys of another cluster to this one's. Rejects if they are invalid or cannot be stored. */
  merge(files: Readonly<Record<string, string>>): Promise<void>;
}
