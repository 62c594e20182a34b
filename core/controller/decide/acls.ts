// CreateAcls and DeleteAcls (KIP-140, KIP-801): validates new entries, skips those that exist already, and finds the entries that a filter deletes.
import { parseSubnet, randomUuid, type Uuid } from "../../base/index.ts";
import {
  type CreateAclsRequest,
  type CreateAclsResponseInit,
  type DeleteAclsRequest,
  type DeleteAclsResponseInit,
  ErrorCode,
  type MetadataRecordInit,
} from "../../protocol/index.ts";
import { type AclEntry, metadataVersions } from "../image/index.ts";
import { matchesAclFilter, PatternType } from "./acl-filter.ts";
import { type DecideContext, type Decision, DecisionRefused, decisionOf, type Refusal, refusal } from "./decision.ts";

/** The maximum number of records that one request about ACLs may write; Kafka's limit. */
const aclRecordsPerRequestMax = 10_000;
/** The only valid name of a resource of the type CLUSTER. */
const clusterName = "kafka-cluster";
const clusterType = 4;
/** The lowest valid code for an ACL's fields, such as its operation. The codes below it are UNKNOWN and ANY, which are valid only in filters. */
const firstRealCode = 2;
const resourceTypeMax = 7;
const operationMax = 15;
const permissionMax = 3;

type Creation = CreateAclsRequest["creations"][number];
type Filter = DeleteAclsRequest["filters"][number];

const done = refusal(ErrorCode.NONE, null);

export function createAcls(context: DecideContext, request: CreateAclsRequest): Decision<CreateAclsResponseInit> {
  const present = new Set<string>();
  for (const entry of context.image.acls.byId.values()) present.add(keyOf(entry));
  const records: MetadataRecordInit[] = [];
  const results = request.creations.map((creation): Refusal => {
    const problem = creationProblem(creation);
    if (problem !== null) return refusal(ErrorCode.INVALID_REQUEST, problem);
    const ofHost = hostRefusal(creation.host, context.image.features.metadataVersion);
    if (ofHost !== null) return ofHost;
    const entry = entryOf(randomUuid(context.random), creation);
    if (present.has(keyOf(entry))) return done;
    present.add(keyOf(entry));
    records.push({ type: "AccessControlEntryRecord", version: 0, value: entry });
    return done;
  });
  requireFew(records.length);
  return decisionOf({ throttleTimeMs: 0, results }, records);
}

export function deleteAcls(context: DecideContext, request: DeleteAclsRequest): Decision<DeleteAclsResponseInit> {
  const removed = new Set<Uuid>();
  const filterResults = request.filters.map((filter) => {
    const problem = filterProblem(filter);
    if (problem !== null) return { ...refusal(ErrorCode.INVALID_REQUEST, problem), matchingAcls: [] };
    const matches: AclEntry[] = [];
    for (const entry of context.image.acls.byId.values()) {
      if (!removed.has(entry.id) && matchesAclFilter(filter, entry)) matches.push(entry);
    }
    for (const { id } of matches) removed.add(id);
    return { ...done, matchingAcls: matches.map(({ id: _, ...entry }) => ({ ...done, ...entry })) };
  });
  requireFew(removed.size);
  const records = [...removed].map(
    (id): MetadataRecordInit => ({ type: "RemoveAccessControlEntryRecord", version: 0, value: { id } }),
  );
  return decisionOf({ throttleTimeMs: 0, filterResults }, records);
}

function requireFew(count: number): void {
  if (count <= aclRecordsPerRequestMax) return;
  throw new DecisionRefused(
    ErrorCode.POLICY_VIOLATION,
    `the request would change ${count} access control entries; one request may change ${aclRecordsPerRequestMax}`,
  );
}

function entryOf(id: Uuid, creation: Creation): AclEntry {
  return {
    id,
    resourceType: creation.resourceType,
    resourceName: creation.resourceName,
    patternType: creation.resourcePatternType,
    principal: creation.principal,
    host: creation.host,
    operation: creation.operation,
    permissionType: creation.permissionType,
  };
}

/**
 * A text that identifies an ACL: two entries have the same text if they differ only in their ids. JSON keeps the fields apart, whatever characters the names
 * contain.
 */
function keyOf(entry: Omit<AclEntry, "id">): string {
  const { host, operation, patternType, permissionType, principal, resourceName, resourceType } = entry;
  return JSON.stringify([resourceType, patternType, resourceName, principal, host, operation, permissionType]);
}

function creationProblem(creation: Creation): string | null {
  const { operation, permissionType, principal, resourceName, resourcePatternType, resourceType } = creation;
  if (resourceType === clusterType && resourceName !== clusterName)
    return `The only valid name for the CLUSTER resource is ${clusterName}`;
  if (resourceName === "") return "Resource name should not be empty";
  if (!isReal(resourceType, resourceTypeMax)) return `Invalid resourceType ${resourceType}`;
  if (resourcePatternType !== PatternType.Literal && resourcePatternType !== PatternType.Prefixed)
    return `Invalid patternType ${resourcePatternType}`;
  if (!isReal(operation, operationMax)) return `Invalid operation ${operation}`;
  if (!isReal(permissionType, permissionMax)) return `Invalid permissionType ${permissionType}`;
  return principalProblem(principal);
}

/** A node of an earlier release would ignore an entry for a subnet, even one that denies. */
function hostRefusal(host: string, metadataVersion: number): Refusal | null {
  if (!host.includes("/")) return null;
  if (metadataVersion < metadataVersions.subnetAcls)
    return refusal(ErrorCode.UNSUPPORTED_VERSION, `The subnet ${host} as a host needs metadata.version 4.4-IV1.`);
  if (parseSubnet(host) !== null) return null;
  return refusal(
    ErrorCode.INVALID_REQUEST,
    `Invalid CIDR notation '${host}'; write it like 10.0.0.0/8 or 2001:db8::/32.`,
  );
}

function isReal(code: number, max: number): boolean {
  return code >= firstRealCode && code <= max;
}

function principalProblem(principal: string): string | null {
  const colon = principal.indexOf(":");
  if (colon < 0) return `Could not parse principal from \`${principal}\`: no colon between its type and its name`;
  return colon === 0 || colon === principal.length - 1
    ? `Could not parse principal from \`${principal}\`: type and name must not be empty`
    : null;
}

function filterProblem({ operation, patternTypeFilter, permissionType, resourceTypeFilter }: Filter): string | null {
  if (resourceTypeFilter < 1 || resourceTypeFilter > resourceTypeMax)
    return `Unknown resourceType ${resourceTypeFilter}`;
  if (patternTypeFilter < 1 || patternTypeFilter > PatternType.Prefixed)
    return `Unknown patternType ${patternTypeFilter}`;
  if (operation < 1 || operation > operationMax) return `Unknown operation ${operation}`;
  return permissionType < 1 || permissionType > permissionMax ? `Unknown permissionType ${permissionType}` : null;
}
