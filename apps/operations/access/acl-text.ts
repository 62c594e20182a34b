// Parses and formats the parts of ACLs in the form in which users write them: resources such as `topic:orders`, `topic:orders-*` and `cluster`, and operations
// by name.
import { type Acl, type AclOperationName, type AclResourceType, aclOperations } from "@blumfeld/client";
import type { ResourcePattern } from "@blumfeld/core/security";
import { OperationFailure } from "../base/failure.ts";
import {
  entryProblem,
  isResourceType,
  type Problem,
  type ResourceType,
  resourceTypeNames,
  shown,
  stored,
} from "./platform-access.ts";

export function resourceText(pattern: ResourcePattern<AclResourceType>): string {
  const { patternType, resourceName, resourceType } = shown(pattern);
  return `${resourceType}:${resourceName}${patternType === "prefixed" ? "*" : ""}`;
}

/** Parses the resource of an ACL: "topic:orders" is literal, "topic:orders-*" is a prefix, "topic:*" is every topic. */
export function patternOf(resource: string): ResourcePattern<ResourceType> {
  const { resourceName, resourceType } = resourceOf(resource);
  if (resourceName === "*" || !resourceName.endsWith("*"))
    return { resourceType, resourceName, patternType: "literal" };
  return { resourceType, resourceName: resourceName.slice(0, -1), patternType: "prefixed" };
}

export function resourceOf(resource: string): { resourceType: ResourceType; resourceName: string } {
  const colon = resource.indexOf(":");
  const type = colon < 0 ? resource : resource.slice(0, colon);
  if (type === "cluster") return { resourceType: "cluster", resourceName: "kafka-cluster" };
  if (colon > 0 && isResourceType(type)) return { resourceType: type, resourceName: resource.slice(colon + 1) };
  throw new OperationFailure(
    `${resource} is not a resource`,
    `write it as topic:orders; the types are ${resourceTypeNames.join(", ")}`,
    { isInvalidInput: true },
  );
}

/** An entry to create, as the cluster stores it. Refuses one that the services would never apply. */
export function newAcl(resource: string, rest: Omit<Acl, keyof ResourcePattern>): Acl {
  const pattern = patternOf(resource);
  refuse(entryProblem({ ...pattern, ...rest }));
  return { ...stored(pattern), ...rest };
}

export function refuse(found: Problem | null): void {
  if (found !== null) throw new OperationFailure(found.problem, found.nextStep, { isInvalidInput: true });
}

export function operationOf(text: string): AclOperationName {
  const name = text.trim().toLowerCase().replaceAll("_", "-");
  if (Object.hasOwn(aclOperations, name)) return name as AclOperationName;
  throw new OperationFailure(
    `${text} is not an operation`,
    `the operations are ${Object.keys(aclOperations).join(", ")}`,
    { isInvalidInput: true },
  );
}
