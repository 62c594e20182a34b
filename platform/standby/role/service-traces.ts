// Recognizes the services of a cluster by their topics and groups, and tells whether anybody has used them yet.

import { Consumer } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import { type Cluster, describeSettings, registryTopic } from "../base/index.ts";

const serviceTopicPatterns = [
  /^(_schemas|_dek_registry_keys|_catalog|_secrets|mqtt-messages)$/,
  /^(_mqtt_|_sql_|_confluent-ksql-)/,
  /(^|[-_.]|kafka)connect([-_.]cluster)?[-_.](configs?|offsets?|status(es)?)$/,
  /ksql_processing_log$/,
];
/** A worker's topic with a name of its own in the middle. A user's `connect-order-status` looks the same. */
const namedWorkerTopic = /^((?:|.*[-_.]|.*kafka)connect[-_.].+)[-_.](?:configs?|offsets?|status(?:es)?)$/;
/** The keys of the records that a service writes by itself at its start. */
const housekeepingKey = /^(session-key$|gateway:|\["signing-key"|\{"keytype":"NOOP"|"stream\/`KSQL_PROCESSING_LOG`)/;
/** The instances of a service find each other in a group of such a type. */
const serviceProtocol = /^(sr|connect|mqtt-gateway|blumfeld-.*)$/;
/** The consumers of sinks, of ksqlDB's queries, and of MQTT's shared subscriptions. */
const serviceClientId = /^(connector-consumer-|ksql-[0-9a-f]{12}|mqtt$|mqtt-beside-)/;
const registryClientId = /^(registry|sr-)/;

/** The services' topics among these. An ambiguous name counts only beside another topic of the same worker. */
export function serviceTopicsIn(topics: Iterable<string>): string[] {
  const names = [...topics];
  const workerOf = (name: string): string | undefined => namedWorkerTopic.exec(name)?.[1];
  const byWorker = groupBy(names, workerOf);
  const hasSibling = (name: string): boolean =>
    workerOf(name) !== undefined && byWorker.get(workerOf(name))!.length > 1;
  return names.filter((name) => hasSibling(name) || serviceTopicPatterns.some((pattern) => pattern.test(name)));
}

/** Whether a service's topic may hold work that acts by itself. Schemas go along with any copy, and do nothing. */
export const holdsWork = (serviceTopic: string): boolean => serviceTopic !== registryTopic;

export const workTopicsIn = (topics: Iterable<string>): string[] => serviceTopicsIn(topics).filter(holdsWork);

export interface ServiceTopics {
  /** Copies, and topics that a copy has replaced. */
  readonly readOnly: string[];
  readonly used: string[];
  /** They have nothing that a user has put there, so a copy may take their place. */
  readonly unused: string[];
}

export async function serviceTopicsOf(cluster: Cluster): Promise<ServiceTopics> {
  await cluster.refresh();
  const topics: ServiceTopics = { readOnly: [], used: [], unused: [] };
  for (const [name, described] of await describeSettings(cluster, serviceTopicsIn(cluster.topics.keys()))) {
    if (!("follows" in described)) topics.used.push(name);
    else if (described.follows !== "") topics.readOnly.push(name);
    else if (described.isPromoted || (await hasUsersRecords(cluster, name))) topics.used.push(name);
    else topics.unused.push(name);
  }
  return topics;
}

async function hasUsersRecords(cluster: Cluster, topic: string): Promise<boolean> {
  const consumer = new Consumer({ ...cluster.options, isolationLevel: "read_uncommitted" });
  try {
    await consumer.assignTopics([topic], "beginning");
    for await (const { key } of consumer.messages({ until: "end" }))
      if (!housekeepingKey.test(String(key))) return true;
    return false;
  } finally {
    await consumer.close();
  }
}

/** The groups that have members, all of which belong to services. A registry with schemas keeps serving on a standby. */
export async function activeServiceGroups({ admin }: Cluster, withRegistry = false): Promise<string[]> {
  const active = (await admin.listGroups()).filter(({ state }) => !/^(empty|dead)$/i.test(state));
  const described = active.length === 0 ? [] : await admin.describeGroups(active.map(({ groupId }) => groupId));
  return described
    .filter(({ members }) => members.some(({ clientId }) => withRegistry || !registryClientId.test(clientId)))
    .filter(
      ({ members, protocolType }) =>
        serviceProtocol.test(protocolType) || members.every(({ clientId }) => serviceClientId.test(clientId)),
    )
    .map(({ groupId }) => groupId);
}
