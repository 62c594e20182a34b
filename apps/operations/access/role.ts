// Roles: named sets of permissions. Granting a role creates ordinary ACLs, so every broker enforces it. The definitions of roles and the grants are stored as
// ACLs too. These ACLs have the resource type `user` and a principal of type `Role`, and nobody can log in as such a principal. docs/decisions/0008 gives the
// reasons.
import type { Acl, AclOperationName } from "@blumfeld/client";
import { coversName, isPlatformResourceType, type ResourcePattern } from "@blumfeld/core/security";
import { entryProblem, type Problem, type ResourceType, stored } from "./platform-access.ts";

/** The operations that a role allows on resources of one type. */
export interface RolePart {
  readonly resourceType: ResourceType;
  readonly operations: readonly AclOperationName[];
  /** What the names of these resources have before the scope, such as `connect-` for the groups of sink connectors. */
  readonly namePrefix?: string;
}

export interface Role {
  readonly name: string;
  readonly parts: readonly RolePart[];
  readonly isBuiltIn: boolean;
}

export interface Grant {
  readonly role: string;
  /** The user who gets the role, for example `User:alice`. */
  readonly principal: string;
  /** The names of the resources for which the grant holds. `orders-*`: names with this prefix; `orders`: this name; `*`: all names. */
  readonly scope: string;
  /** The IP address from which the user must connect, or `*` for any. */
  readonly host: string;
}

/** The valid names of roles. They contain no colon, because a colon separates a role's name from its scope. */
export const roleNamePattern = /^[A-Za-z0-9._-]{1,100}$/;

/** The types of resources that a grant's scope can limit. Resources of other types belong to the whole cluster. */
const isScopedType = (type: ResourceType): boolean =>
  ["topic", "group", "transactional-id"].includes(type) || isPlatformResourceType(type);

const builtIn = (name: string, ...parts: readonly RolePart[]): Role => ({ name, parts, isBuiltIn: true });
const on = (resourceType: ResourceType, ...operations: readonly AclOperationName[]): RolePart => ({
  resourceType,
  operations,
});

/**
 * The roles that exist in every cluster. They do not list operations that Kafka allows anyway: who may `read`, `write`, `delete` or `alter` a resource may also
 * `describe` it, and `alter-configs` includes `describe-configs`.
 */
export const builtInRoles: readonly Role[] = [
  builtIn("developer-read", on("topic", "read", "describe-configs"), on("group", "read")),
  builtIn("developer-write", on("topic", "write", "describe-configs"), on("transactional-id", "write")),
  builtIn("developer-manage", on("connector", "all"), on("job", "all"), on("subject", "all"), {
    ...on("group", "read"),
    namePrefix: "connect-",
  }),
  builtIn("viewer", on("connector", "describe"), on("job", "describe"), on("subject", "read")),
  builtIn(
    "operator",
    on("topic", "create", "delete", "alter", "alter-configs"),
    on("group", "describe", "delete", "alter-configs"),
    on("transactional-id", "describe"),
    // The operation `alter` is not in this role, because it would allow operators to write ACLs.
    on("cluster", "create", "describe", "alter-configs"),
    on("connector", "alter"),
    on("job", "alter"),
  ),
  builtIn(
    "security-admin",
    on("cluster", "alter", "describe"),
    on("user", "create-tokens", "describe-tokens"),
    on("delegation-token", "describe"),
  ),
  builtIn(
    "admin",
    on("topic", "all"),
    on("group", "all"),
    on("transactional-id", "all"),
    // The operation `cluster-action` is not in this role, because only brokers need it.
    on("cluster", "create", "alter", "describe", "alter-configs", "idempotent-write"),
    on("user", "create-tokens", "describe-tokens"),
    on("delegation-token", "describe"),
  ),
];

export function isScoped({ parts }: Role): boolean {
  return parts.some(({ resourceType }) => isScopedType(resourceType));
}

/**
 * The ACLs that give a principal the role's permissions. With a scope other than `*`, permissions that concern the whole cluster are left out, because a scope
 * cannot limit them.
 */
export function entriesOf(role: Role, grant: Omit<Grant, "role">): readonly Acl[] {
  const { host, principal, scope } = grant;
  return role.parts.flatMap((part) => {
    const pattern = patternFor(part, scope);
    if (pattern === null || (host !== "*" && isPlatformResourceType(part.resourceType))) return [];
    return part.operations.map(
      (operation): Acl => ({ ...stored(pattern), principal, host, operation, permission: "allow" }),
    );
  });
}

function patternFor({ namePrefix = "", resourceType }: RolePart, scope: string): ResourcePattern<ResourceType> | null {
  const name = namePrefix + scope;
  if (name === "*")
    return { resourceType, resourceName: resourceType === "cluster" ? "kafka-cluster" : "*", patternType: "literal" };
  if (!isScopedType(resourceType)) return null;
  return name.endsWith("*")
    ? { resourceType, resourceName: name.slice(0, -1), patternType: "prefixed" }
    : { resourceType, resourceName: name, patternType: "literal" };
}

/** Null if the role can be granted in this way. */
export function grantProblem(role: Role, grant: Grant): Problem | null {
  // An operator may be limited to an address, and then gets only the permissions that brokers enforce.
  const host = role.name === "operator" ? "*" : grant.host;
  for (const part of role.parts) {
    const pattern = patternFor(part, grant.scope);
    const found = pattern && entryProblem({ ...grant, ...pattern, host, operation: "all", permission: "allow" });
    if (found !== null) return found;
  }
  if (entriesOf(role, grant).length > 0) return null;
  const problem = `${role.name} applies to the whole cluster, so it has no scope ${grant.scope}`;
  return { problem, nextStep: "omit the scope" };
}

/** What a grant gives less or more than its user may expect. Null: nothing. */
export function grantNote({ parts }: Role, { host, scope }: Grant): string | null {
  const types = parts.map(({ resourceType }) => resourceType).filter(isPlatformResourceType);
  if (host !== "*" && types.length > 0)
    return `A grant that is limited to an address gives no permission on a ${types.join(" or a ")}.`;
  if (parts.some((part) => part.namePrefix !== undefined && coversName(patternFor(part, scope)!, "connect-cluster")))
    return "This scope includes the group connect-cluster. If Connect's workers use it, add an ACL that denies it.";
  return null;
}

export function partText({ namePrefix, operations, resourceType }: RolePart): string {
  return `${resourceType}:${operations.join(",")}${namePrefix === undefined ? "" : ` (${namePrefix}SCOPE)`}`;
}

const rolePrefix = "Role:";
const partPrefix = "RolePart:";

/**
 * Returns an ACL that only records that a principal has a role, so that the role can be listed and revoked later. The permissions themselves are in other ACLs.
 */
export function grantEntry({ host, principal, role, scope }: Grant): Acl {
  return {
    resourceType: "user",
    resourceName: principal,
    patternType: "literal",
    principal: `${rolePrefix}${role}:${scope}`,
    host,
    operation: "describe",
    permission: "allow",
  };
}

/** Returns the ACLs that store the definition of a role. These ACLs themselves allow nothing. */
export function definitionEntries({ name, parts }: Role): readonly Acl[] {
  return parts.flatMap(({ operations, resourceType }) =>
    operations.map(
      (operation): Acl => ({
        resourceType: "user",
        resourceName: `${rolePrefix}${name}`,
        patternType: "literal",
        principal: `${partPrefix}${resourceType}`,
        host: "*",
        operation,
        permission: "allow",
      }),
    ),
  );
}

/** Reads roles and grants from a cluster's ACLs. The result includes the built-in roles. */
export function rolesIn(acls: readonly Acl[]): { readonly roles: readonly Role[]; readonly grants: readonly Grant[] } {
  const grants: Grant[] = [];
  const own = new Map<string, Map<ResourceType, AclOperationName[]>>();
  for (const { host, operation, principal, resourceName, resourceType } of acls) {
    if (resourceType !== "user") continue;
    if (principal.startsWith(rolePrefix)) {
      const [role, ...scope] = principal.slice(rolePrefix.length).split(":");
      grants.push({ role: role!, principal: resourceName, scope: scope.join(":"), host });
    } else if (principal.startsWith(partPrefix) && resourceName.startsWith(rolePrefix)) {
      const name = resourceName.slice(rolePrefix.length);
      const parts = own.get(name) ?? new Map<ResourceType, AclOperationName[]>();
      const type = principal.slice(partPrefix.length) as ResourceType;
      parts.set(type, [...(parts.get(type) ?? []), operation]);
      own.set(name, parts);
    }
  }
  const ownRoles = [...own].map(
    ([name, parts]): Role => ({
      name,
      isBuiltIn: false,
      parts: [...parts].map(([resourceType, operations]) => ({ resourceType, operations: operations.sort() })),
    }),
  );
  // A custom role keeps its meaning when a later release adds a built-in role of the same name.
  const builtIns = builtInRoles.filter(({ name }) => !own.has(name));
  return { roles: [...builtIns, ...ownRoles.sort((a, b) => (a.name < b.name ? -1 : 1))], grants };
}

/** Returns the ACLs to delete when a grant is revoked: those that the grant created, except the ones that other grants of the same principal need. */
export function entriesToRevoke(
  grant: Grant,
  { grants, roles }: { readonly roles: readonly Role[]; readonly grants: readonly Grant[] },
): readonly Acl[] {
  const byName = new Map(roles.map((role) => [role.name, role]));
  const entriesBy = (of: Grant): readonly Acl[] => {
    const role = byName.get(of.role);
    return role === undefined ? [] : entriesOf(role, of);
  };
  const others = grants.filter((other) => other.principal === grant.principal && !isSame(other, grant));
  const kept = new Set(others.flatMap(entriesBy).map((entry) => JSON.stringify(entry)));
  return [grantEntry(grant), ...entriesBy(grant).filter((entry) => !kept.has(JSON.stringify(entry)))];
}

export function isSame(one: Grant, other: Grant): boolean {
  return JSON.stringify(grantEntry(one)) === JSON.stringify(grantEntry(other));
}
