// Checks topic names: valid characters, names that cannot exist side by side, and names that Kafka reserves.

/**
 * The most characters that a topic's name may have. A partition's folder name is the topic, `-`, the partition and, during deletion, a suffix. This limit keeps
 * it within 255 bytes.
 */
const topicNameCharactersMax = 249;

const topicNamePattern = /^[a-zA-Z0-9._-]+$/;

/** Why `name` is not a valid topic name, as a clause for an error message; null if it is valid. */
export function topicNameProblem(name: string): string | null {
  if (name === "") return "a topic name cannot be empty";
  if (name === "." || name === "..") return `a topic name cannot be '${name}'`;
  if (name.length > topicNameCharactersMax) {
    return `a topic name of ${name.length} characters is too long; the maximum is ${topicNameCharactersMax}`;
  }
  if (!topicNamePattern.test(name)) {
    return "a topic name can contain only ASCII letters, digits, '.', '_' and '-'";
  }
  return null;
}

/** Whether `name` contains `.` or `_`. Metrics write both as `_`, so such a name can collide with another. */
export function topicNameMayCollide(name: string): boolean {
  return name.includes(".") || name.includes("_");
}

/** Replaces each `.` by `_`, as metrics do. If two topics then have the same name, their metrics cannot be told apart. */
export function topicNameCollisionForm(name: string): string {
  return name.replaceAll(".", "_");
}

/** Whether the names differ but are the same in metrics, like `a.b` and `a_b`. */
export function topicNamesCollide(one: string, other: string): boolean {
  return one !== other && topicNameCollisionForm(one) === topicNameCollisionForm(other);
}

export const consumerOffsetsTopic = "__consumer_offsets";
export const transactionStateTopic = "__transaction_state";
export const shareGroupStateTopic = "__share_group_state";
/** The quorum's own log. Clients do not see it as a topic and cannot create a topic with this name. */
export const clusterMetadataTopic = "__cluster_metadata";

const internalTopics: ReadonlySet<string> = new Set([
  consumerOffsetsTopic,
  transactionStateTopic,
  shareGroupStateTopic,
]);

/** The topics that only coordinators write. Metadata responses mark them as internal, and clients cannot produce to them. */
export function isInternalTopic(name: string): boolean {
  return internalTopics.has(name);
}

/** Whether brokers keep their own state in this topic. That of tiered storage is one of them, although Kafka does not count it as internal. */
export function isBrokerStateTopic(name: string): boolean {
  return internalTopics.has(name) || name === "__remote_log_metadata";
}
