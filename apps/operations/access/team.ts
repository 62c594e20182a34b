// Teams: a prefix, its members, and everything that their work needs. A team is stored as ACLs and quotas only, so it
// works on Apache Kafka too. docs/decisions/0081 gives the reasons.
import type { Acl, AclOperationName } from "@blumfeld/client";
import {
  comparableName,
  coversName,
  defaultKsqlServiceId,
  type ServiceResource,
  type TeamFact,
  teamEntry,
  teamFactIn,
} from "@blumfeld/core/security";
import { newAcl, refuse, resourceOf } from "./acl-text.ts";
import { type DerivedNames, derivedNames, inUpperCase } from "./derived-names.ts";
import { type Problem, type ResourceType, stored } from "./platform-access.ts";

export interface Team {
  readonly name: string;
  /** The beginning of the names of the team's topics, groups, connectors, tables and all else. */
  readonly prefix: string;
  /** Principals, such as `User:ana`. */
  readonly members: readonly string[];
  /** The servers to which the team's connectors and jobs may connect, as `HOST` or `HOST:PORT`. */
  readonly hosts: readonly string[];
  /** The folders on the services' machines that the team's connectors and jobs may use. */
  readonly folders: readonly string[];
  /** What other teams share with this one, such as `topic:orders-paid` or `table:orders.paid`. */
  readonly reads: readonly string[];
  /** Kafka's quotas for each member, such as `producer_byte_rate`. */
  readonly quotas: Readonly<Record<string, number>>;
  readonly ksqlServiceId: string;
}

/** A team with nothing but its name, which is its prefix too. */
export const emptyTeam = (name: string): Team => ({
  name,
  prefix: name,
  members: [],
  hosts: [],
  folders: [],
  reads: [],
  quotas: {},
  ksqlServiceId: defaultKsqlServiceId,
});

/** `ana` stands for `User:ana`. */
export const memberPrincipal = (member: string): string => (/^[A-Z]\w*:/.test(member) ? member : `User:${member}`);

const lists = { Member: "members", Host: "hosts", Folder: "folders", Read: "reads" } as const;

/** The entries that record a team. They allow nothing. */
export function teamMarkers(team: Team): Acl[] {
  const facts: (readonly [kind: string, value: string])[] = [
    ["Prefix", team.prefix],
    ["KsqlService", team.ksqlServiceId],
    ...Object.entries(lists).flatMap(([kind, list]) => team[list].map((value) => [kind, value] as const)),
    ...Object.entries(team.quotas).map(([quota, value]) => ["Quota", `${quota}=${value}`] as const),
  ];
  return facts.map(([kind, value]) => teamEntry({ team: team.name, kind, value }));
}

/** Reads the teams from a cluster's ACLs, sorted by their names. */
export function teamsIn(acls: readonly Acl[]): Team[] {
  const facts = acls.flatMap((acl) => teamFactIn(acl) ?? []);
  const names = facts.filter(({ kind }) => kind === "Prefix").map(({ team }) => team);
  return [...new Set(names)].sort().map((name) =>
    teamOf(
      name,
      facts.filter(({ team }) => team === name),
    ),
  );
}

function teamOf(name: string, facts: readonly TeamFact[]): Team {
  const valuesOf = (wanted: string): string[] =>
    facts
      .filter(({ kind }) => kind === wanted)
      .map(({ value }) => value)
      .sort();
  const quotas = valuesOf("Quota").map((text) => text.split("="));
  return {
    name,
    prefix: valuesOf("Prefix")[0] ?? name,
    members: valuesOf("Member"),
    hosts: valuesOf("Host"),
    folders: valuesOf("Folder"),
    reads: valuesOf("Read"),
    quotas: Object.fromEntries(quotas.map(([quota, value]) => [quota, Number(value)])),
    ksqlServiceId: valuesOf("KsqlService")[0] ?? defaultKsqlServiceId,
  };
}

/** For each type of resource, the derived names that belong to a team besides those with its prefix. */
const ownNames: Readonly<Partial<Record<ResourceType, readonly DerivedNames[]>>> = {
  topic: ["lake-connectors", "heartbeats", "queries", "push-queries"],
  group: ["sink-groups", "lake-groups", "queries", "push-queries"],
  "transactional-id": ["source-transactions", "queries", "push-queries"],
  connector: ["lake-connectors"],
  job: ["query-ids"],
  subject: [],
  table: ["lake-tables"],
  secret: [],
};

/** The entries that give one member the team's permissions. */
export function memberEntries(team: Team, principal: string): Acl[] {
  const allow = (operation: AclOperationName) => ({ principal, host: "*", operation, permission: "allow" }) as const;
  const { ksqlServiceId, prefix } = team;
  const spellings = [prefix, prefix.replace(/\W/g, "_"), ...inUpperCase(prefix)];
  const own = Object.entries(ownNames).flatMap(([type, kinds]) => {
    const derived = kinds.flatMap((kind) => derivedNames[kind]({ prefix, principal, ksqlServiceId }));
    return [...new Set([...spellings, ...derived])].map(
      (resourceName): Acl => ({
        ...stored({ resourceType: type as ResourceType, resourceName, patternType: "prefixed" }),
        ...allow("all"),
      }),
    );
  });
  return [
    ...own,
    ...team.hosts.map((host) => newAcl(`host:${host}`, allow("read"))),
    ...team.folders.map((folder) => newAcl(`file:${folder.replace(/[/\\]*$/, "/")}*`, allow("all"))),
    ...team.reads.map((resource) => newAcl(resource, allow("read"))),
    ...team.reads.filter(isTopic).map((resource) => newAcl(resource, allow("describe-configs"))),
  ];
}

const isTopic = (resource: string): boolean => resource.startsWith("topic:");

/** Whether a resource such as `topic:payments-orders` has the team's prefix. */
export function belongsTo({ prefix }: Team, resource: string): boolean {
  const { resourceName, resourceType } = resourceOf(resource);
  const name = resourceType === "table" ? resourceName.replace(/^lake\./, "") : resourceName;
  return comparableName(name.replace(/\*$/, "")).startsWith(comparableName(prefix));
}

/** The topics that the team's prefix gives it. Those of the services stay theirs. */
export function topicsOf(team: Team, topics: readonly string[], ofServices: readonly ServiceResource[]): string[] {
  const isProtected = (name: string): boolean =>
    ofServices.some((resource) => resource.resourceType === "topic" && coversName(resource, name));
  return topics.filter((name) => belongsTo(team, `topic:${name}`) && !isProtected(name));
}

const namePattern = /^[A-Za-z\d][\w.-]{0,59}$/;
/** The services put these words before the names of all teams. */
const sharedBeginnings = ["lake-", "connect-", "CSAS_", "CTAS_", "CST_", "INSERTQUERY_"];
const userQuotas = ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"];

export function overlaps(one: string, other: string): boolean {
  const left = comparableName(one);
  const right = comparableName(other);
  return left.startsWith(right) || right.startsWith(left);
}

/** Throws an OperationFailure if the team cannot exist beside the others. */
export function checkTeam(team: Team, others: readonly Team[]): void {
  refuse(nameProblem(team, others) ?? listProblem(team));
  // Hosts and folders are checked as their entries are made.
  memberEntries(team, "User:member");
}

function nameProblem({ ksqlServiceId, name, prefix }: Team, others: readonly Team[]): Problem | null {
  const wrong = [name, prefix].find((text) => !namePattern.test(text));
  if (wrong !== undefined)
    return {
      problem: `'${wrong}' cannot be a team's name or prefix`,
      nextStep: "use up to 60 letters, digits, dots, dashes and underscores, with a letter or a digit first",
    };
  if (!/^[\w.-]{1,100}$/.test(ksqlServiceId))
    return {
      problem: `'${ksqlServiceId}' is not a valid service id of ksqlDB`,
      nextStep: "give the servers' ksql.service.id",
    };
  const nextStep = "choose another prefix; upper and lower case count as equal, and so do dots, dashes and underscores";
  const shared = sharedBeginnings.find((beginning) => overlaps(prefix, beginning));
  if (shared !== undefined)
    return { problem: `the prefix ${prefix} overlaps with ${shared}, which the services use for all teams`, nextStep };
  const other = others.find((one) => overlaps(prefix, one.prefix));
  if (other === undefined) return null;
  return {
    problem: `the prefix ${prefix} overlaps with ${other.prefix}, the prefix of the team ${other.name}`,
    nextStep,
  };
}

function listProblem({ folders, members, quotas, reads }: Team): Problem | null {
  const member = members.find((principal) => !/^[^:\s]+:\S(.*\S)?$/.test(principal) || principal.endsWith(":*"));
  if (member !== undefined)
    return { problem: `'${member}' cannot be a member`, nextStep: "name each user, such as ana or User:ana" };
  // The entry for an empty path would be one for the whole disk.
  if (folders.includes(""))
    return { problem: "a folder's path is empty", nextStep: "write it in full, such as /data/payments" };
  const read = reads.find((resource) => !/^(topic|table):[^*]+\*?$/.test(resource));
  if (read !== undefined)
    return { problem: `${read} cannot be shared`, nextStep: "write topic:NAME or table:NAMESPACE.NAME" };
  const quota = Object.entries(quotas).find(([name, value]) => !userQuotas.includes(name) || !(value > 0));
  if (quota === undefined) return null;
  return {
    problem: `${quota.join("=")} is not a valid quota of a user`,
    nextStep: `give a number above 0 for ${userQuotas.join(", ")}`,
  };
}
