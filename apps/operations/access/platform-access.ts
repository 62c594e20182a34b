// ACLs for the platform's resources, such as connectors and files: which entries mean something, and what they allow.
// The cluster stores them with the resource type `user`; people write and read them with their own types.
import { posix, win32 } from "node:path";
import { type Acl, type AclResourceType, aclOperations, aclResourceTypes } from "@blumfeld/client";
import {
  coversFile,
  coversHost,
  coversName,
  isPlatformResourceType,
  type NamedAcl,
  PlatformAcls,
  type PlatformResourceType,
  type PlatformRight,
  platformPattern,
  platformResourceTypes,
  type ResourcePattern,
  storedPattern,
} from "@blumfeld/core/security";
import { authorizerOf } from "./authorizer-of.ts";

export type ResourceType = AclResourceType | PlatformResourceType;
export const resourceTypeNames = [...Object.keys(aclResourceTypes), ...Object.keys(platformResourceTypes)];
export const isResourceType = (type: string): type is ResourceType => resourceTypeNames.includes(type);

/** The pattern as the cluster stores it. */
export function stored(pattern: ResourcePattern<ResourceType>): ResourcePattern<AclResourceType> {
  const { patternType, resourceName, resourceType } = pattern;
  return isPlatformResourceType(resourceType)
    ? storedPattern({ resourceType, resourceName, patternType })
    : { resourceType, resourceName, patternType };
}

/** The reverse of `stored`. A pattern that `stored` would not give back stays as it is, so that it can be removed. */
export function shown(pattern: ResourcePattern<AclResourceType>): ResourcePattern<ResourceType> {
  const own = platformPattern(pattern);
  return own !== null && storedPattern(own).resourceName === pattern.resourceName ? own : pattern;
}

export interface Problem {
  readonly problem: string;
  readonly nextStep: string;
}

/** Null if the operation means something for the type. Brokers accept every operation on their own types. */
export function operationProblem(type: string, operation: string): Problem | null {
  if (!isPlatformResourceType(type)) return null;
  const known: readonly string[] = [...platformResourceTypes[type].operations, "all"];
  if (known.includes(operation)) return null;
  return { problem: `${operation} is not an operation on a ${type}`, nextStep: `use ${known.join(", ")}` };
}

/** Null unless the entry is about the platform and the services would never apply it. */
export function entryProblem(entry: NamedAcl): Problem | null {
  const { host, operation, permission, resourceName: name, resourceType: type } = entry;
  if (!isPlatformResourceType(type)) return null;
  if (permission === "allow" && host !== "*")
    return {
      problem: `a permission on a ${type} cannot be limited to the address ${host}`,
      nextStep: "omit the address: services also act for users who are not connected",
    };
  if (name === "")
    return { problem: `the ${type} has no name`, nextStep: `write ${type}:NAME, or '${type}:*' for all` };
  if (type === "file" && name !== "*" && !posix.isAbsolute(name) && !win32.isAbsolute(name))
    return { problem: `${name} is not an absolute path`, nextStep: "write it as 'file:/data/*'" };
  if (type === "host" && name.includes("/"))
    return { problem: `${name} is not a host`, nextStep: "write host:db:5432, or host:db for all ports" };
  if (type === "mqtt-topic" && /#.|[^/][#+]|\+[^/]/s.test(name))
    return { problem: `${name} is not a topic filter`, nextStep: "+ and # each fill a level, and # comes last" };
  return operationProblem(type, operation);
}

/** Whether an entry applies to a resource. `user`: the name that `{user}` stands for; null: any. */
export function covers(pattern: ResourcePattern, name: string, user: string | null): boolean {
  if (pattern.resourceType === "file")
    return coversFile(pattern, name, win32.isAbsolute(name) && name[0] !== "/" ? "\\" : "/");
  if (pattern.resourceType === "host") return coversHost(pattern, name.toLowerCase());
  if (pattern.resourceType !== "mqtt-topic" || pattern.resourceName === "*") return coversName(pattern, name);
  const literal = (text: string): string => text.replace(/[^\w/]/g, "\\$&");
  const parts: Readonly<Record<string, string>> = {
    "/#": "(/.*)?",
    "#": ".*",
    "+": "[^/#]*",
    "{client}": "[^/#+]+",
    "{user}": user === null ? "[^/#+]+" : literal(user),
  };
  const source = pattern.resourceName.replace(
    /\/#|\{user\}|\{client\}|[^\w/]/g,
    (part) => parts[part] ?? literal(part),
  );
  return (
    pattern.resourceName === name ||
    new RegExp(`^${source}${pattern.patternType === "literal" ? "$" : ""}`, "s").test(name)
  );
}

export interface Decision {
  readonly principal: string;
  readonly isAllowed: boolean;
  /** The entry that decides, as the cluster stores it. Null: there is none. */
  readonly because: Acl | null;
  readonly reason: string;
}

/** The MQTT gateway asks for an entry that allows a name only once the cluster has such an entry. */
export const limitsMqttNames = (acls: readonly Acl[]): boolean =>
  acls.some((acl) => acl.permission === "allow" && platformPattern(acl)?.resourceType === "mqtt-topic");

/** What the services decide for a principal, apart from ownership. `acls`: all entries of the cluster. */
export function decisionFor(acls: readonly Acl[], principal: string, right: PlatformRight): Decision {
  const onCluster = acls.filter(({ resourceType }) => resourceType === "cluster");
  const authorizer = authorizerOf(onCluster);
  const host = [...new Set(onCluster.map((acl) => acl.host))].find((host) =>
    [aclOperations.alter, aclOperations["alter-configs"]].every((operation) =>
      authorizer.authorize({ principal, host }, operation, aclResourceTypes.cluster, "kafka-cluster"),
    ),
  );
  if (host !== undefined) {
    const reason = host === "*" ? "administrator" : `administrator, in services that run at ${host}`;
    return { principal, isAllowed: true, because: null, reason };
  }
  const entries = new PlatformAcls(acls)
    .entriesFor(principal, right.type, right.operation)
    .filter((entry) => covers(entry, right.name, principal.slice("User:".length)));
  const entry = entries.find(({ permission }) => permission === "deny") ?? entries[0];
  if (entry === undefined && right.type === "mqtt-topic" && !limitsMqttNames(acls))
    return { principal, isAllowed: true, because: null, reason: "no entry limits the names of MQTT topics" };
  if (entry === undefined) return { principal, isAllowed: false, because: null, reason: "no entry allows it" };
  const isAllowed = entry.permission === "allow";
  const reason = `${isAllowed ? "allowed" : "denied"} by an entry for ${entry.principal}`;
  return { principal, isAllowed, because: { ...entry, ...stored(entry) } as Acl, reason };
}

/** The principals for which an entry or the role of an administrator decides about a right. */
export function decisionsAbout(acls: readonly Acl[], right: PlatformRight): Decision[] {
  const relevant = acls.filter(
    (acl) => acl.resourceType === "cluster" || platformPattern(acl)?.resourceType === right.type,
  );
  const named = new Set(["User:*", ...relevant.map(({ principal }) => principal)]);
  // An entry for everybody on `devices/{user}/#` applies to the user whom a level of the topic names.
  const levels = right.type === "mqtt-topic" ? right.name.split("/").map((level) => `User:${level}`) : [];
  return [...new Set([...named, ...levels])]
    .map((principal) => decisionFor(relevant, principal, right))
    .filter(({ because, isAllowed, principal }) =>
      named.has(principal) ? isAllowed || because !== null : because?.resourceName.includes("{user}"),
    );
}

const byOwner = "Its owner may too, unless an entry denies it. If it has no owner, only administrators may change it.";
const byList =
  "If the service has a list of allowed locations, that list decides for all users whom no entry denies it.";

/** Who else has rights on resources of a type, without an entry that says so. */
export const otherRights: Readonly<Partial<Record<PlatformResourceType, string>>> = {
  connector: byOwner,
  job: byOwner,
  subject: "Permissions on a topic also apply to its subjects, unless an entry denies them.",
  table: "Whoever may write a table may read it. The store decides who may read its files.",
  "mqtt-topic": "The user also needs the same permission on the Kafka topic that holds the messages.",
  file: byList,
  host: byList,
};
