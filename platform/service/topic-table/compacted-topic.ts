// The compacted topic that stores a table: creates it if it is missing, and refuses one in which records could vanish or lose their order.
import { type Admin, type ClientOptions, type ConfigEntry, KafkaError, type ProducerOptions } from "@blumfeld/client";
import { type Logger, mebibyte, sleep, type Timers } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { possibleReplicas } from "./replicas.ts";

/** A compacted topic that a service uses as a table: only the latest record of each key counts. */
export interface CompactedTopic {
  readonly topic: string;
  /**
   * The number of partitions. Default 1, which keeps the order of all records: an existing topic with more partitions is refused. With another value, an
   * existing topic may have any number of partitions. -1: the brokers' default.
   */
  readonly partitions?: number;
  /** The number of replicas that the topic gets if it is created. Default 3. */
  readonly replicationFactor?: number;
  /**
   * If the cluster has fewer brokers than `replicationFactor`, the new topic may have fewer replicas, but at least this
   * many. An open table then adds the others when it can. Default: `replicationFactor`.
   */
  readonly replicationFactorMin?: number;
  /** Further settings that the topic gets if it is created. */
  readonly configs?: Readonly<Record<string, string>>;
  /** The options of the producer that writes to the topic. */
  readonly client?: ClientOptions & Pick<ProducerOptions, "requestBytesMax">;
  /** Whether to create a missing topic. Default true. */
  readonly mayCreate?: boolean;
}

const replicationFactorDefault = 3;
/** The newest segment is never compacted, so its size bounds the history that a start has to read. */
const segmentBytesMin = 4 * mebibyte;

/** The number of replicas to which the topic is brought, or null if the service cannot have created it with fewer. */
export function replicasToReach(wanted: CompactedTopic): number | null {
  const {
    mayCreate = true,
    replicationFactor = replicationFactorDefault,
    replicationFactorMin = replicationFactor,
  } = wanted;
  return mayCreate && replicationFactorMin < replicationFactor ? replicationFactor : null;
}

/** Makes sure that the topic exists and can hold a table. Returns the number of its partitions. */
export async function ensureCompactedTopic(
  admin: Admin,
  wanted: CompactedTopic,
  logger: Logger | undefined,
  timers: Timers = systemTimers,
): Promise<number> {
  const count = (await existingPartitions(admin, wanted.topic)) ?? (await create(admin, wanted, logger));
  const { partitions = 1, topic } = wanted;
  if (partitions === 1 && count !== 1) {
    throw refusal(
      `topic ${topic} has ${count} partitions, and its records need the order that only one partition keeps`,
      `Name another topic, or copy the records into a new topic with one partition.`,
    );
  }
  const entries = await checkCleanup(admin, topic, logger, timers);
  await sizeSegments(admin, topic, entries, logger);
  return count;
}

/** Gives small segments to a topic that somebody else creates, and that each start reads from its beginning. */
export async function keepSegmentsSmall(admin: Admin, topic: string, logger: Logger): Promise<void> {
  const keys = ["segment.bytes", "max.message.bytes"];
  const { entries, error } = (await admin.describeConfigs([{ type: "topic", name: topic }], { keys }))[0]!;
  if (error === null) await sizeSegments(admin, topic, entries, logger);
  else logger.info({ topic, error: error.message }, "the size of the topic's segments is unknown, and stays");
}

async function existingPartitions(admin: Admin, topic: string): Promise<number | null> {
  const [described] = await admin.describeTopics([topic]);
  const { error, partitions } = described!;
  if (error === null) return partitions.length;
  if (error.code === "UNKNOWN_TOPIC_OR_PARTITION") return null;
  throw error;
}

async function create(admin: Admin, wanted: CompactedTopic, logger: Logger | undefined): Promise<number> {
  const {
    configs = {},
    mayCreate = true,
    partitions = 1,
    replicationFactor = replicationFactorDefault,
    topic,
  } = wanted;
  if (!mayCreate) {
    throw refusal(
      `topic ${topic} does not exist`,
      `Create it with cleanup.policy=compact and partitions=${partitions}.`,
    );
  }
  const brokers = await possibleReplicas(admin, replicationFactor);
  const replicas = Math.min(replicationFactor, Math.max(brokers, wanted.replicationFactorMin ?? replicationFactor));
  if (replicas < replicationFactor)
    logger?.info({ topic, replicas, replicationFactor, brokers }, "the new topic gets fewer replicas than configured");
  const createWith = (defaults: Readonly<Record<string, string>>) =>
    admin.createTopics([
      {
        name: topic,
        partitions,
        replicationFactor: replicas,
        configs: { ...defaults, ...configs, "cleanup.policy": "compact" },
      },
    ]);
  // Brokers refuse a batch that is larger than a segment, and this user may lack the right to correct the size later.
  const batchBytesMax = Math.max(wanted.client?.requestBytesMax ?? 0, Number(configs["max.message.bytes"] ?? 0));
  let [created] = await createWith({ "segment.bytes": String(Math.max(segmentBytesMin, batchBytesMax)) });
  // Hosted clusters may demand larger segments, or refuse the setting.
  const code = created!.error?.code;
  if (code === "POLICY_VIOLATION" || code === "INVALID_CONFIG") [created] = await createWith({});
  if (created!.error === null) return partitions < 0 ? created!.partitions : partitions;
  // Another instance of the service has created the topic at the same time.
  if (created!.error.code === "TOPIC_ALREADY_EXISTS") return (await existingPartitions(admin, topic)) ?? partitions;
  throw created!.error;
}

/** How often, and at which intervals, a topic that exists is asked for until the broker that answers knows it too. */
const unknownRetriesMax = 300;
const unknownRetryMs = 100;

async function describeCleanup(admin: Admin, topic: string, timers: Timers): ReturnType<Admin["describeConfigs"]> {
  const keys = ["cleanup.policy", "segment.bytes", "max.message.bytes"];
  for (let retries = 0; ; retries++) {
    const described = await admin.describeConfigs([{ type: "topic", name: topic }], { keys });
    if (described[0]!.error?.code !== "UNKNOWN_TOPIC_OR_PARTITION" || retries === unknownRetriesMax) return described;
    await sleep(timers, unknownRetryMs);
  }
}

/** Returns the topic's settings, as far as this user may see them. */
async function checkCleanup(
  admin: Admin,
  topic: string,
  logger: Logger | undefined,
  timers: Timers,
): Promise<readonly ConfigEntry[]> {
  const [described] = await describeCleanup(admin, topic, timers);
  const { entries, error } = described!;
  if (error?.code === "TOPIC_AUTHORIZATION_FAILED" || error?.code === "CLUSTER_AUTHORIZATION_FAILED") {
    logger?.warn({ topic }, "this user may not see whether the topic is compacted: make sure that it is");
    return [];
  }
  if (error !== null) throw error;
  const policy = entries.find(({ name }) => name === "cleanup.policy")?.value ?? "delete";
  if (policy === "compact") return entries;
  throw refusal(
    `topic ${topic} has cleanup.policy=${policy}, which deletes records that are still needed`,
    `Run: blum topic alter ${topic} --set cleanup.policy=compact`,
  );
}

/**
 * Gives the topic small segments that still hold its largest batch. A size that somebody else has chosen for the topic
 * stays.
 */
async function sizeSegments(
  admin: Admin,
  topic: string,
  entries: readonly ConfigEntry[],
  logger: Logger | undefined,
): Promise<void> {
  const segment = entries.find(({ name }) => name === "segment.bytes");
  const batch = entries.find(({ name }) => name === "max.message.bytes");
  if (segment === undefined || batch === undefined) return;
  const present = Number(segment.value);
  const wanted = Math.max(segmentBytesMin, Number(batch.value));
  const isDue = segment.source === "dynamic-topic" ? present === segmentBytesMin && present < wanted : present > wanted;
  if (!isDue) return;
  const changes = [{ name: "segment.bytes", operation: "set" as const, value: String(wanted) }];
  const [altered] = await admin.alterConfigs([{ type: "topic", name: topic, changes }]);
  if (altered!.error === null) return;
  // Segments that are too large only slow a start down, but those that are too small refuse writes.
  logger?.[present < wanted ? "warn" : "info"](
    { topic, error: altered!.error.message },
    `the size of the topic's segments could not be set. Run: blum topic alter ${topic} --set segment.bytes=${wanted}`,
  );
}

function refusal(message: string, nextStep: string): KafkaError {
  return new KafkaError({ code: "INVALID_CONFIG", message: `${message}. ${nextStep}`, retriable: false, nextStep });
}
