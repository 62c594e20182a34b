// Turns the operations that the cluster allows a user into what the page shows: allowed, or which right is missing and the command that gives it.

import { type AclOperationName, type AclResourceType, aclOperations } from "@blumfeld/client";
import { shellWord } from "@blumfeld/core/base";
import type { Permission, Permissions } from "../../contract/index.ts";

export interface AskedRight {
  readonly operation: AclOperationName;
  readonly resourceType: AclResourceType;
  readonly resourceName: string;
}

/** `bits`: the operations that the cluster allows the user on the resource, as the client returns them; null if the cluster does not say it. */
export function permissionOf(bits: number | null, principal: string | null, right: AskedRight): Permission {
  if (bits === null) return { isAllowed: null, missing: null, command: null };
  if ((bits & (1 << aclOperations[right.operation])) !== 0) return allowed;
  const { operation, resourceName, resourceType } = right;
  const resource = resourceType === "cluster" ? "cluster" : `${resourceType}:${resourceName}`;
  const where = resourceType === "cluster" ? "the cluster" : `${resourceType} ${resourceName}`;
  const who = principal ?? "User:ANONYMOUS";
  return {
    isAllowed: false,
    missing: `${titled(operation)} on ${where}`,
    command: `blum acl add allow ${shellWord(who)} ${operation} ${shellWord(resource)}`,
  };
}

export const allowed: Permission = { isAllowed: true, missing: null, command: null };
export const unknownPermission: Permission = { isAllowed: null, missing: null, command: null };

const titled = (operation: string): string => operation[0]!.toUpperCase() + operation.slice(1).replaceAll("-", " ");

/** The permissions for several actions on one resource. */
export function permissionsOf<Action extends string>(
  bits: number | null,
  principal: string | null,
  resource: Omit<AskedRight, "operation">,
  operations: Readonly<Record<Action, AclOperationName>>,
): Permissions<Action> {
  return Object.fromEntries(
    Object.entries<AclOperationName>(operations).map(([action, operation]) => [
      action,
      permissionOf(bits, principal, { ...resource, operation }),
    ]),
  ) as Permissions<Action>;
}
