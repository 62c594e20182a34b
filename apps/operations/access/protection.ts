// Keeps broad grants away from the services' own topics and groups, and from the audit log. A grant on `*` means all
// names in Kafka, so each such grant gets entries that deny these resources. docs/decisions/0081 gives the reasons.
import { type Acl, type AclOperationName, type Admin, KafkaError } from "@blumfeld/client";
import {
  denialsAgainst,
  ksqlServerResources,
  namesExactly,
  type ResourcePattern,
  type ServiceResource,
  serviceResources,
} from "@blumfeld/core/security";

const markerPrefix = "Protected:";
const markerResource = { resourceType: "user", resourceName: "Protected", patternType: "literal" } as const;
const options = { timeoutMs: 15_000 };

export const patternText = ({ patternType, resourceName, resourceType }: ResourcePattern): string =>
  `${resourceType}:${resourceName}${patternType === "prefixed" ? "*" : ""}`;

/** An entry that allows nothing, and only records that a resource with another name than the default is protected. */
export const protectionMarker = (resource: ServiceResource): Acl => ({
  ...markerResource,
  principal: markerPrefix + patternText(resource),
  host: "*",
  operation: "describe",
  permission: "allow",
});

/** Null if the text is no topic, group or transactional id. */
export function serviceResourceIn(text: string): ServiceResource | null {
  const [, type, resourceName, star] = /^(topic|group|transactional-id):([^*]+)(\*)?$/.exec(text) ?? [];
  if (resourceName === undefined) return null;
  const resourceType = type as ServiceResource["resourceType"];
  return { resourceType, resourceName, patternType: star === undefined ? "literal" : "prefixed" };
}

/** The resources with default names, those that `blum acl protect` has recorded, and those that the cluster shows. */
export async function protectedResources(admin: Admin, acls: readonly Acl[]): Promise<ServiceResource[]> {
  const recorded = acls.flatMap(({ principal, resourceName }) =>
    resourceName === markerResource.resourceName ? (serviceResourceIn(principal.slice(markerPrefix.length)) ?? []) : [],
  );
  const [topics, auditTopic] = await Promise.all([
    admin.listTopics(options),
    brokerSetting(admin, "blumfeld.audit.topic"),
  ]);
  const ofKsql = topics.flatMap(({ name }) => {
    const serviceId = /^_confluent-ksql-(.*)_blumfeld_commands$/.exec(name)?.[1];
    return serviceId === undefined ? [] : ksqlServerResources(serviceId);
  });
  const audit = auditTopic === null ? null : serviceResourceIn(`topic:${auditTopic}`);
  const all = [...recorded, ...ofKsql, ...(audit === null ? [] : [audit]), ...serviceResources];
  return [...new Map(all.map((resource) => [patternText(resource), resource])).values()];
}

/** Null if the brokers do not have the setting, or do not show it to this user. */
export async function brokerSetting(admin: Admin, name: string): Promise<string | null> {
  const [node] = (await admin.describeCluster(options)).nodes;
  if (node === undefined) return null;
  const [broker] = await admin.describeConfigs([{ type: "broker", name: String(node.nodeId) }], {
    ...options,
    keys: [name],
  });
  const error = broker?.error;
  if (error instanceof KafkaError && error.code !== "CLUSTER_AUTHORIZATION_FAILED") throw error;
  return broker?.entries.find((entry) => entry.name === name)?.value ?? null;
}

const allowing = (acls: readonly Acl[], principal: string): Acl[] =>
  acls.filter((acl) => acl.principal === principal && acl.permission === "allow");

/**
 * Whether a principal is an administrator, or a service's user. The first may change all ACLs and the second may act as
 * any user, so an entry that denies them something would protect nothing, and could stop a service.
 */
export function isTrusted(acls: readonly Acl[], principal: string): boolean {
  const own = allowing(acls, principal);
  const has = (operation: AclOperationName, type: string, name: string): boolean =>
    own.some(
      (acl) => acl.resourceType === type && acl.resourceName === name && [operation, "all"].includes(acl.operation),
    );
  const isAdministrator = has("alter", "cluster", "kafka-cluster") && has("alter-configs", "cluster", "kafka-cluster");
  return isAdministrator || (has("create-tokens", "user", "*") && !has("alter", "cluster", "kafka-cluster"));
}

/**
 * The entries that keep `granted`, which are entries of one principal, away from the resources. `acls`: all entries of
 * the cluster. A resource that one of the principal's entries names exactly is meant to be reached.
 */
export function protectingEntries(
  granted: readonly Acl[],
  acls: readonly Acl[],
  resources: readonly ServiceResource[],
): Acl[] {
  const principal = granted[0]?.principal;
  if (principal === undefined || isTrusted(acls, principal)) return [];
  const own = allowing(acls, principal);
  return resources
    .filter((resource) => !own.some((entry) => namesExactly(entry, resource)))
    .flatMap((resource) => denialsAgainst(granted, principal, resource));
}
