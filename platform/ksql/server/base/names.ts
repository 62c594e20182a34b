// The names of a service's topics and groups. They begin as ksqlDB's do, because ACLs and dashboards know those.
import { userInTopicName } from "@blumfeld/core/security";

const prefixOf = (serviceId: string): string => `_confluent-ksql-${serviceId}`;

export const commandTopicOf = (serviceId: string): string => `${prefixOf(serviceId)}_blumfeld_commands`;
/** Holds the settings of a headless server's first start. */
export const configTopicOf = (serviceId: string): string => `${prefixOf(serviceId)}_blumfeld_configs`;
export const noticeTopicOf = (serviceId: string): string => `${prefixOf(serviceId)}_blumfeld_notices`;
export const serversGroupOf = (serviceId: string): string => `${prefixOf(serviceId)}_blumfeld_servers`;
/** ksqlDB's own command topic. Nothing here writes to it. */
export const originalCommandTopicOf = (serviceId: string): string => `${prefixOf(serviceId)}_command_topic`;

export const applicationIdOf = (serviceId: string, queryId: string): string => `${prefixOf(serviceId)}query_${queryId}`;
/**
 * Returns the topic that gets the results of a table while it is rebuilt. The name ends in `-topic`, so that
 * `isInternalOf` accepts it, and it is deleted with the query's other internal topics.
 */
export const stagingTopicOf = (applicationId: string): string => `${applicationId}-Rebuild-topic`;
/** The members of a query's group have this client id as long as they write to the staging topic. */
export const stagingSuffix = "-staging";
const pushPrefixOf = (serviceId: string): string => `${prefixOf(serviceId)}transient_`;

/**
 * Returns the id of a push query's Streams application. The user's name comes first, so that one prefix ACL gives a
 * user their own push queries and no others.
 */
export function pushApplicationIdOf(serviceId: string, user: string | null, queryId: string, nowMs: number): string {
  const own = user === null ? "" : `${userInTopicName(user)}.`;
  return `${pushPrefixOf(serviceId)}${own}${queryId}_${nowMs}`;
}

/**
 * Returns the id of the push query's application to which a group, an internal topic or a subject belongs, or null for
 * any other name. Such an id ends with the 13 digits of its start time in milliseconds.
 */
export function pushApplicationIn(serviceId: string, name: string): string | null {
  return name.startsWith(pushPrefixOf(serviceId)) ? (/^(.*_\d{13})(?:-|$)/.exec(name)?.[1] ?? null) : null;
}

/**
 * Whether `name` is an internal topic of the application, or a subject of such a topic. One application id may be the
 * beginning of another, so the name counts only if no longer id among `others` fits it too.
 */
export function isInternalOf(applicationId: string, name: string, others: readonly string[]): boolean {
  const owns = (id: string) => name.startsWith(`${id}-`);
  return (
    owns(applicationId) &&
    /-(changelog|repartition|topic)(-pk|-fk|-vh)?(-key|-value)?$/.test(name) &&
    !others.some((other) => other.length > applicationId.length && owns(other))
  );
}
