// Turns a change of roles or teams into the ACLs and quotas that have to be created and deleted. Roles and teams may
// need the same entry, so each change compares what all of them need before and after it.
import { type Acl, type Admin, KafkaError } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import type { ServiceResource } from "@blumfeld/core/security";
import { OperationFailure } from "../base/failure.ts";
import { refuse } from "./acl-text.ts";
import { patternText, protectedResources, protectingEntries, protectionMarker } from "./protection.ts";
import { entriesOf, type Grant, grantEntry, grantProblem, isSame, type Role, rolesIn } from "./role.ts";
import { checkTeam, memberEntries, type Team, teamMarkers, teamsIn } from "./team.ts";

/** Who has which role and is in which team. */
export interface Grants {
  readonly roles: readonly Role[];
  readonly grants: readonly Grant[];
  readonly teams: readonly Team[];
}

export interface ClusterAccess extends Grants {
  readonly acls: readonly Acl[];
  readonly protectedResources: readonly ServiceResource[];
  /** The users' quotas that are in force, if they were read. */
  readonly userQuotas?: ReadonlyMap<string, AccessChange["quotas"][number]["values"]> | undefined;
}

export interface AccessChange {
  readonly created: readonly Acl[];
  readonly deleted: readonly Acl[];
  /** A quota with the value null is removed. */
  readonly quotas: readonly { readonly user: string; readonly values: Readonly<Record<string, number | null>> }[];
}

const options = { timeoutMs: 15_000 };
/** Kafka's controller refuses more than 10,000. */
const aclsPerRequestMax = 5_000;

export const accessIn = (acls: readonly Acl[], resources: readonly ServiceResource[]): ClusterAccess => ({
  ...rolesIn(acls),
  teams: teamsIn(acls),
  acls,
  protectedResources: resources,
});

export async function readAccess(admin: Admin): Promise<ClusterAccess> {
  const acls = await admin.describeAcls({}, options);
  const access = accessIn(acls, await protectedResources(admin, acls));
  const hasQuotas = access.teams.some(({ quotas }) => Object.keys(quotas).length > 0);
  return hasQuotas ? { ...access, userQuotas: await readUserQuotas(admin) } : access;
}

async function readUserQuotas(admin: Admin): Promise<ClusterAccess["userQuotas"]> {
  try {
    const ofUsers = (await admin.describeQuotas(options)).filter(({ entity }) => entity.clientId === undefined);
    return new Map(ofUsers.flatMap(({ entity: { user }, values }) => (user ? [[user, values]] : [])));
  } catch (error) {
    // Teams can be listed without the permission to see quotas.
    if (error instanceof KafkaError && error.code === "CLUSTER_AUTHORIZATION_FAILED") return undefined;
    throw error;
  }
}

const keyOf = (acl: Acl): string =>
  JSON.stringify([
    acl.resourceType,
    acl.resourceName,
    acl.patternType,
    acl.principal,
    acl.host,
    acl.operation,
    acl.permission,
  ]);

/** The entries of `acls` that are not among `others`, each once. */
function without(acls: readonly Acl[], others: readonly Acl[]): Acl[] {
  const rest = new Map(acls.map((acl) => [keyOf(acl), acl]));
  for (const other of others) rest.delete(keyOf(other));
  return [...rest.values()];
}

function allowingEntries({ grants, roles, teams }: Grants): Acl[] {
  return [
    ...grants.flatMap((grant) => roles.flatMap((role) => (role.name === grant.role ? entriesOf(role, grant) : []))),
    ...teams.flatMap((team) => team.members.flatMap((member) => memberEntries(team, member))),
  ];
}

const markers = ({ grants, teams }: Grants): Acl[] => [...grants.map(grantEntry), ...teams.flatMap(teamMarkers)];

/** An entry that allows nothing. It records that `acl` was there before a role or a team needed it, and so outlasts them. */
const handMadeMarker = (acl: Acl): Acl => ({
  resourceType: "user",
  resourceName: "HandMade",
  patternType: "literal",
  principal: `HandMade:${keyOf(acl)}`,
  host: "*",
  operation: "describe",
  permission: "allow",
});

const isOnEveryName = ({ patternType, resourceName }: Acl): boolean =>
  patternType === "literal" && resourceName === "*";

/** The entries that deny a principal the protected resources which its roles, teams and entries on `*` would reach. */
function protectionOf(principal: string, access: ClusterAccess, granted: readonly Acl[]): Acl[] {
  const managed = new Set(granted.map(keyOf));
  const broad = access.acls.filter(
    (acl) => acl.principal === principal && (managed.has(keyOf(acl)) || isOnEveryName(acl)),
  );
  return protectingEntries(broad, access.acls, access.protectedResources);
}

/** `renewed`: entries that are created if they are missing, even if nothing has changed about them. */
function changeTo(access: ClusterAccess, next: Grants, renewed: readonly Acl[]): AccessChange {
  const before = allowingEntries(access);
  const after = allowingEntries(next);
  const existing = new Set(access.acls.map(keyOf));
  const unneeded = without([...markers(access), ...before], [...markers(next), ...after]);
  const removed = unneeded.map((acl) => (existing.has(keyOf(handMadeMarker(acl))) ? handMadeMarker(acl) : acl));
  const handMade = without(renewed, [...markers(next), ...before]).filter((acl) => existing.has(keyOf(acl)));
  const added = without([...renewed, ...handMade.map(handMadeMarker)], access.acls);
  const changed = { ...access, acls: [...without(access.acls, removed), ...added] };
  const created = [...added];
  const deleted = [...removed];
  for (const principal of new Set([...renewed, ...removed].map((acl) => acl.principal))) {
    const needed = protectionOf(principal, changed, after);
    if (principal === "User:*") {
      refuseForEverybody(
        protectingEntries(
          renewed.filter((acl) => acl.principal === principal),
          changed.acls,
          access.protectedResources,
        ),
      );
      continue;
    }
    created.push(...without(needed, access.acls));
    deleted.push(...without(protectionOf(principal, access, before), needed));
  }
  return {
    created,
    deleted: deleted.filter((acl) => existing.has(keyOf(acl))),
    quotas: quotaChanges(access, next, []),
  };
}

/** An entry that denies `User:*` would also lock out the services and the administrators. */
function refuseForEverybody([reached]: readonly Acl[]): void {
  if (reached === undefined) return;
  throw new OperationFailure(
    `this grant would let every user reach ${patternText(reached)}, which belongs to a service`,
    "grant the role to each user, or choose a longer prefix",
    { isInvalidInput: true },
  );
}

/** Kafka has quotas for users but none for teams. A member of several teams gets the highest of their quotas. */
function quotasOf({ teams }: Grants): Map<string, Record<string, number>> {
  const quotas = new Map<string, Record<string, number>>();
  for (const team of teams)
    for (const member of team.members.filter((principal) => principal.startsWith("User:"))) {
      const user = member.slice("User:".length);
      const values = quotas.get(user) ?? {};
      for (const [name, value] of Object.entries(team.quotas)) values[name] = Math.max(value, values[name] ?? 0);
      quotas.set(user, values);
    }
  return quotas;
}

/** `renewed`: the members who also get those of their quotas that are recorded but not in force, as after a restore. */
function quotaChanges(access: ClusterAccess, next: Grants, renewed: readonly string[]): AccessChange["quotas"] {
  const before = quotasOf(access);
  const after = quotasOf(next);
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((user) => {
    const had = before.get(user) ?? {};
    const gets = after.get(user) ?? {};
    const isRenewed = access.userQuotas !== undefined && renewed.includes(`User:${user}`);
    const inForce = isRenewed ? (access.userQuotas.get(user) ?? {}) : had;
    const names = Object.keys({ ...had, ...gets }).filter((name) => had[name] !== gets[name] || !(name in inForce));
    return names.length === 0
      ? []
      : [{ user, values: Object.fromEntries(names.map((name) => [name, gets[name] ?? null])) }];
  });
}

/** Throws an OperationFailure if the role cannot be granted in this way. */
export function granting(access: ClusterAccess, role: Role, grant: Grant): AccessChange {
  refuse(grantProblem(role, grant));
  const next = { ...access, grants: [...access.grants, grant] };
  return changeTo(access, next, [grantEntry(grant), ...entriesOf(role, grant)]);
}

export function revoking(access: ClusterAccess, grant: Grant): AccessChange {
  return changeTo(access, { ...access, grants: access.grants.filter((other) => !isSame(other, grant)) }, []);
}

/** Creates a team, or replaces the one with its name. Throws an OperationFailure if that is not possible. */
export function settingTeam(access: ClusterAccess, team: Team): AccessChange {
  const others = access.teams.filter(({ name }) => name !== team.name);
  checkTeam(team, others);
  const entries = [...teamMarkers(team), ...team.members.flatMap((member) => memberEntries(team, member))];
  const next = { ...access, teams: [...others, team] };
  return { ...changeTo(access, next, entries), quotas: quotaChanges(access, next, team.members) };
}

/** The team's topics and its other work stay. */
export function deletingTeam(access: ClusterAccess, name: string): AccessChange {
  return changeTo(access, { ...access, teams: access.teams.filter((team) => team.name !== name) }, []);
}

/** Protects the services' resources, and `added`, from all existing roles, teams and entries on `*`. */
export function protecting(
  access: ClusterAccess,
  added: readonly ServiceResource[] = [],
  exceptPrincipals: readonly string[] = [],
): AccessChange {
  const wider = { ...access, protectedResources: [...access.protectedResources, ...added] };
  const granted = allowingEntries(access);
  const principals = new Set(access.acls.map(({ principal }) => principal));
  for (const principal of ["User:*", ...exceptPrincipals]) principals.delete(principal);
  const denying = [...principals].flatMap((principal) => protectionOf(principal, wider, granted));
  return { created: without([...added.map(protectionMarker), ...denying], access.acls), deleted: [], quotas: [] };
}

/** The cluster as it is after a change. */
export function accessAfter(access: ClusterAccess, change: AccessChange): ClusterAccess {
  const after = accessIn([...without(access.acls, change.deleted), ...change.created], access.protectedResources);
  if (access.userQuotas === undefined) return after;
  const userQuotas = new Map(access.userQuotas);
  for (const { user, values } of change.quotas) userQuotas.set(user, { ...userQuotas.get(user), ...values });
  return { ...after, userQuotas };
}

/** The entries come last, because they record the change: after a failure, the same command makes the rest. */
export async function applyAccessChange(admin: Admin, change: AccessChange): Promise<void> {
  const [refusal] = await applyAccessChanges(admin, [change]);
  if (refusal) throw refusal;
}

/**
 * Has the effect of making the changes one after another, with one request for the quotas, one for the new ACLs and one
 * for the old ones. Returns the error of each change, or null. A refused change takes no part in the later requests.
 */
export async function applyAccessChanges(
  admin: Admin,
  changes: readonly AccessChange[],
): Promise<(KafkaError | null)[]> {
  const refusals = new Map<AccessChange, KafkaError>();
  const open = () => changes.filter((change) => !refusals.has(change));
  const noteRefusal = (error: KafkaError | null, isConcerned: (change: AccessChange) => boolean): void => {
    if (error !== null) for (const change of open().filter(isConcerned)) refusals.set(change, error);
  };
  const altered = Array.from(
    groupBy(
      changes.flatMap(({ quotas }) => quotas),
      ({ user }) => user,
    ),
    ([user, all]) => ({
      entity: { user },
      values: Object.fromEntries(all.flatMap(({ values }) => Object.entries(values))),
    }),
  );
  for (const { entity, error } of altered.length === 0 ? [] : await admin.alterQuotas(altered, options))
    noteRefusal(error, ({ quotas }) => quotas.some(({ user }) => user === entity.user));
  for (const list of ["created", "deleted"] as const) {
    // The last change that names an ACL decides whether it exists.
    const acls = new Map<string, Acl>();
    for (const change of open()) {
      for (const acl of change[list === "created" ? "deleted" : "created"]) acls.delete(keyOf(acl));
      for (const acl of change[list]) acls.set(keyOf(acl), acl);
    }
    const all = [...acls.values()];
    for (let at = 0; at < all.length; at += aclsPerRequestMax) {
      const some = all.slice(at, at + aclsPerRequestMax);
      const results = await (list === "created" ? admin.createAcls(some, options) : admin.deleteAcls(some, options));
      for (const [index, { error }] of results.entries())
        noteRefusal(error, (change) => change[list].some((acl) => keyOf(acl) === keyOf(some[index]!)));
    }
  }
  return changes.map((change) => refusals.get(change) ?? null);
}

/** Tells a person what a change keeps a grant away from. Null if there is nothing. */
export function protectionNote({ created }: AccessChange): string | null {
  const denied = created.filter(({ permission }) => permission === "deny");
  if (denied.length === 0) return null;
  const topics = new Set(denied.filter(({ resourceType }) => resourceType === "topic").map(patternText));
  const names = topics.size > 0 ? topics : new Set(denied.map(patternText));
  return `Entries that deny keep this away from what belongs to the services: ${[...names].join(", ")}.`;
}
