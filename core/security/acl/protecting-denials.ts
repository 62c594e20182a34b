// Computes the entries that keep broad grants, such as those on `*`, away from the services' own resources.
import { coversName, type NamedAcl, type ResourcePattern } from "./platform-resources.ts";
import type { ServiceResource } from "./service-resources.ts";

const changes = ["write", "create", "delete", "alter", "alter-configs"] as const;

export interface Denial extends NamedAcl<ServiceResource["resourceType"]> {
  readonly operation: "all" | (typeof changes)[number];
}

/** Whether an entry is about this resource itself, and not about many names among which it happens to be. */
export const namesExactly = (entry: ResourcePattern, resource: ResourcePattern): boolean =>
  entry.resourceType === resource.resourceType &&
  (resource.patternType === "prefixed"
    ? entry.resourceName.startsWith(resource.resourceName)
    : entry.resourceName === resource.resourceName);

export const reaches = (entry: ResourcePattern, resource: ResourcePattern): boolean =>
  entry.resourceType === resource.resourceType &&
  (coversName(entry, resource.resourceName) || namesExactly(entry, resource));

/** The entries that apply to a principal: its own, and those for everybody. */
export const entriesApplyingTo = <Entry extends NamedAcl>(
  acls: readonly Entry[],
  principal: string,
  permission: NamedAcl["permission"],
): Entry[] => acls.filter((acl) => acl.permission === permission && [principal, "User:*"].includes(acl.principal));

/** The entries that take from a principal what `granted` allows on the resource. */
export function denialsAgainst(granted: readonly NamedAcl[], principal: string, resource: ServiceResource): Denial[] {
  const reaching = granted.filter((entry) => entry.permission === "allow" && reaches(entry, resource));
  const allows = (wanted: string): boolean => reaching.some(({ operation }) => [wanted, "all"].includes(operation));
  // A consumer with a pattern fails on a topic that it may describe but not read, so such a topic is hidden altogether.
  const operations = resource.isReadable !== true && allows("read") ? ["all" as const] : changes.filter(allows);
  const { patternType, resourceName, resourceType } = resource;
  const entry = { resourceType, resourceName, patternType, principal, host: "*" };
  return operations.map((operation) => ({ ...entry, operation, permission: "deny" }));
}

function coversPattern(entry: ResourcePattern, pattern: ResourcePattern): boolean {
  if (entry.resourceType !== pattern.resourceType || !coversName(entry, pattern.resourceName)) return false;
  return pattern.patternType === "literal" || entry.patternType === "prefixed" || entry.resourceName === "*";
}

/** Those of `wanted` that deny a name, an operation or a host which `acls` do not deny yet, each once. */
export function missingDenials<Entry extends NamedAcl>(acls: readonly NamedAcl[], wanted: readonly Entry[]): Entry[] {
  const missing: Entry[] = [];
  for (const denial of wanted) {
    const implies = (entry: NamedAcl): boolean =>
      coversPattern(entry, denial) &&
      [denial.operation, "all"].includes(entry.operation) &&
      [denial.host, "*"].includes(entry.host);
    if (!entriesApplyingTo([...acls, ...missing], denial.principal, "deny").some(implies)) missing.push(denial);
  }
  return missing;
}
