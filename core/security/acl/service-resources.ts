// The topics, groups and transactional ids in which the services keep their own state, by their default names. They hold
// the passwords of connectors and the owners of work, so whoever can use them can act as other users.
import { createHash } from "node:crypto";
import type { ResourcePattern } from "./platform-resources.ts";

export interface ServiceResource extends ResourcePattern<"topic" | "group" | "transactional-id"> {
  /** Whether it has nothing secret, so that only changes are kept away from it. */
  readonly isReadable?: boolean;
}

const defaultAuditTopic = "audit-log";
export const defaultSecretsTopic = "_secrets";
export const sqlJobsTopic = "_sql_jobs";
export const sqlCheckpointsTopic = "_sql_checkpoints";
export const sqlGatewaysGroup = "_sql_gateways";
export const defaultKsqlServiceId = "default_";

const named = (resourceType: ServiceResource["resourceType"], ...names: readonly string[]): ServiceResource[] =>
  names.map((name) => ({
    resourceType,
    resourceName: name.replace(/\*$/, ""),
    patternType: name.endsWith("*") ? "prefixed" : "literal",
  }));

/** The command topic, the notices and the group of the ksqlDB servers with this service id. */
export function ksqlServerResources(serviceId: string): ServiceResource[] {
  const names = `_confluent-ksql-${serviceId}_blumfeld_*`;
  return [...named("topic", names), ...named("group", names), ...named("transactional-id", names)];
}

export const serviceResources: readonly ServiceResource[] = [
  ...named("topic", defaultAuditTopic, defaultSecretsTopic, "connect-configs", "connect-offsets", "connect-status"),
  ...named("topic", "_schemas", "_dek_registry_keys", "_catalog", "_mqtt_sessions", "_mqtt_retained"),
  ...named("topic", "__standby_cut_*", "__lake_files"),
  { resourceType: "topic", resourceName: "_standby", patternType: "literal", isReadable: true },
  { resourceType: "topic", resourceName: "_balancer", patternType: "literal", isReadable: true },
  ...named("group", "connect-cluster", "schema-registry", "_catalog", "_balancer", "mqtt-gateways"),
  ...named("transactional-id", "connect-cluster-connect-cluster", "schema-registry", "schema-registry-keys"),
  ...named("transactional-id", "_catalog", "_balancer", "mqtt-gateways-*"),
  ...named("topic", sqlJobsTopic, sqlCheckpointsTopic),
  ...named("group", sqlGatewaysGroup),
  ...named("transactional-id", "_sql_*"),
  ...ksqlServerResources(defaultKsqlServiceId),
];

/**
 * A user's name as it stands in the names of that user's push queries in ksqlDB. A name that has other characters than
 * a topic's gets a hash, so that no two are equal.
 */
export function userInTopicName(user: string): string {
  const plain = user.replace(/[^A-Za-z\d-]/g, "-").slice(0, 60);
  return plain === user ? user : `${plain}_${createHash("sha256").update(user).digest("hex").slice(0, 16)}`;
}
