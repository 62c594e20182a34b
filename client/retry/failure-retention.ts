// Makes a topic for dead letters or retries keep its records at least as long as the topics that they come from.
import type { Logger } from "@blumfeld/core/base";
import type { Admin } from "../admin/admin.ts";
import type { DescribedConfigs } from "../admin/configs.ts";
import type { NewTopic } from "../admin/topics.ts";
import { KafkaError } from "../base/errors.ts";

/** The options of `retainFailedRecords`. */
export interface FailureRetention {
  /** The topic for the failed records, as it is to be created if it is missing. */
  readonly topic: NewTopic;
  /** The topics that the records come from. */
  readonly sources: readonly string[];
  /** The shortest retention, whatever the sources have. */
  readonly retentionMsMin?: number;
  readonly logger: Pick<Logger, "info" | "warn">;
  readonly signal?: AbortSignal;
}

type TopicAdmin = Pick<Admin, "alterConfigs" | "createTopics" | "describeConfigs">;

interface Retention {
  /** Infinity if records never expire. */
  readonly ms: number;
  /** Whether `ms` is the cluster's default. */
  readonly isDefault: boolean;
  /** What a new topic gets. */
  readonly defaultMs: number;
  readonly isCompacted: boolean;
  /** Whether a new topic would be compacted. */
  readonly isCompactionDefault: boolean;
}

/** Kafka's default of seven days, for brokers that do not tell theirs. */
const usualRetentionMs = 604_800_000;
const unitsMs: Readonly<Record<string, number>> = {
  "log.retention.ms": 1,
  "log.retention.minutes": 60_000,
  "log.retention.hours": 3_600_000,
};

/**
 * Gives a topic for failed records the retention of its sources. A missing topic is created only if the cluster's
 * default may be too short. A `retention.ms` that was set on the topic is never changed. If it is too short, if the
 * topic is compacted, or if the brokers refuse a request, this logs a warning: the failed records still have to be written.
 */
export async function retainFailedRecords(admin: TopicAdmin, options: FailureRetention): Promise<void> {
  const { logger, sources, topic } = options;
  try {
    await lengthenRetention(admin, options);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    logger.warn(
      { topic: topic.name, error: error.message },
      `${topic.name} may delete failed records earlier than ${sources.join(", ")} would; compare their retention.ms, or grant DescribeConfigs on these topics and AlterConfigs on ${topic.name}`,
    );
  }
}

async function lengthenRetention(admin: TopicAdmin, options: FailureRetention): Promise<void> {
  const { logger, retentionMsMin = 0, signal, sources, topic } = options;
  const { name } = topic;
  const describe = async (names: readonly string[]): Promise<Retention[]> => {
    const resources = names.map((each) => ({ type: "topic", name: each }) as const);
    const described = await admin.describeConfigs(resources, {
      keys: ["retention.ms", "cleanup.policy"],
      includeSynonyms: true,
      signal,
    });
    return described.flatMap((each) => retentionOf(each) ?? []);
  };
  let [own] = await describe([name]);
  if (own?.isCompacted) {
    const repair = `blum topic alter ${name} --set cleanup.policy=delete --set retention.ms=-1`;
    const cost = "keeps only the last failed record of each key, and refuses those without a key";
    logger.warn({ topic: name }, `${name} is compacted, so it ${cost}; to keep all, run: ${repair}`);
  }
  const ofSources = await describe(sources);
  const neededMs = Math.max(retentionMsMin, ...ofSources.map(({ ms }) => ms));
  const value = Number.isFinite(neededMs) ? String(neededMs) : "-1";
  if (own === undefined) {
    const wouldCompact = ofSources[0]?.isCompactionDefault;
    const isDefaultEnough = neededMs === 0 || ofSources.some(({ isDefault, ms }) => isDefault && ms === neededMs);
    if (isDefaultEnough && !wouldCompact) return;
    const defaultMs = ofSources[0]?.defaultMs ?? usualRetentionMs;
    // Unlike a later change, this needs no permission to alter the topic.
    const configs = {
      ...topic.configs,
      ...(wouldCompact && { "cleanup.policy": "delete" }),
      ...(neededMs > defaultMs && { "retention.ms": value }),
    };
    const { error } = (await admin.createTopics([{ ...topic, configs }], { signal }))[0]!;
    // Too many replicas say nothing about retention. The caller meets this error when it creates the topic.
    if (error !== null && !["TOPIC_ALREADY_EXISTS", "INVALID_REPLICATION_FACTOR"].includes(error.code)) throw error;
    [own] = await describe([name]);
  }
  if (own === undefined || own.ms >= neededMs) return;
  if (!own.isDefault) {
    const advice = `set retention.ms=${value} to keep them as long as those of ${sources.join(", ")}`;
    return logger.warn({ topic: name }, `${name} deletes failed records after ${own.ms} ms; ${advice}`);
  }
  const changes = [{ name: "retention.ms", operation: "set", value }] as const;
  const { error } = (await admin.alterConfigs([{ type: "topic", name, changes }], { signal }))[0]!;
  if (error !== null) throw error;
  logger.info({ topic: name, retentionMs: value }, "a topic for failed records has got the retention of its sources");
}

/** Null if the topic does not exist. */
function retentionOf({ entries, error }: DescribedConfigs): Retention | null {
  if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION") return null;
  if (error !== null) throw error;
  const retention = entries.find(({ name }) => name === "retention.ms");
  const policy = entries.find(({ name }) => name === "cleanup.policy");
  const ofBroker = retention?.synonyms.find(({ name }) => name in unitsMs);
  const defaultMs =
    ofBroker === undefined ? usualRetentionMs : limitOf(Number(ofBroker.value) * unitsMs[ofBroker.name]!);
  const compacts = (value: string | null | undefined): boolean => value?.includes("compact") === true;
  const common = {
    defaultMs,
    isCompacted: compacts(policy?.value),
    isCompactionDefault: compacts(policy?.synonyms.find(({ name }) => name === "log.cleanup.policy")?.value),
  };
  if (policy?.value?.includes("delete") === false) return { ms: Number.POSITIVE_INFINITY, isDefault: false, ...common };
  const ms = limitOf(Number(retention?.value ?? defaultMs));
  return { ms, isDefault: retention?.source !== "dynamic-topic", ...common };
}

/** Besides -1, Java's Long.MAX_VALUE is a common way to write "forever". */
const limitOf = (ms: number): number => (ms < 0 || !Number.isSafeInteger(ms) ? Number.POSITIVE_INFINITY : ms);
