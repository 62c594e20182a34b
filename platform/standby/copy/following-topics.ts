// What a standby and a restore do to a Blumfeld cluster: create topics that follow, append copies, and make them
// writable.
//
// A topic *follows* while it is a read-only copy of another log, which its setting `blumfeld.follows` names. An
// *append* is a Produce request that keeps the batches' offsets. It must name the same value, or is refused with
// FENCED_STATE_EPOCH. An append without batches only asks for the log's end. A *promotion* makes the topic writable.
import { type ConfigChange, KafkaError } from "@blumfeld/client";
import { type FailureClass, groupByTopic, sleep } from "@blumfeld/core/base";
import {
  ancestorsSetting,
  copyAcks,
  followsSetting,
  producerIdMinSetting,
  promotedEpochSetting,
} from "@blumfeld/core/model";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import {
  type Cluster,
  CopyFailure,
  commitGroup,
  errorWithCode,
  type Group,
  type TopicPartition,
  throwFirst,
} from "../base/index.ts";

/** One partition's part of a request that appends copies. Without batches, it only asks for the log's end. */
export interface Append extends TopicPartition {
  /** The value of the topic's blumfeld.follows. */
  readonly follows: string;
  /** Where the sender believes the log to end. Nothing is appended otherwise. */
  readonly endOffset?: number;
  readonly batches?: readonly Buffer[];
  readonly logStartOffset?: number;
  readonly abortsTransactions?: boolean;
}

export interface FollowingTopic {
  readonly name: string;
  readonly follows: string;
  readonly partitionCount: number;
}

/** The versions that have tagged fields, and name topics. */
const produceVersions = { versionMin: 9, versionMax: 12 };
const commitMsMax = 10_000;
/** The source may have held elections since its epochs were last read. */
const epochMargin = 100;
/** The lowest producer id is raised in such steps, and stays at least one step above the source's ids. */
const producerIdStep = 1_000_000;
const retryMs = 100;
const groupsAtOnce = 32;

/** The class of an error of the target. A copy skips no record, and a broker's outdated view of a topic passes. */
export const targetFailureClass = ({ code, retriable }: KafkaError): FailureClass =>
  retriable || code === "FENCED_STATE_EPOCH" ? "unavailable" : "configuration";

/** Returns an empty append for each partition of these topics. */
export const appendsOf = (topics: readonly FollowingTopic[]): Append[] =>
  topics.flatMap(({ follows, name, partitionCount }) =>
    Array.from({ length: partitionCount }, (_, partition) => ({ topic: name, partition, follows })),
  );

/** Sends the appends once to their leaders. Returns the committed end of each log afterwards, or its error. */
export function appendCopies<Item extends Append>(
  target: Cluster,
  appends: readonly Item[],
): Promise<Map<Item, number | KafkaError>> {
  return target.askLeaders<Item, number>(appends, async (nodeId, asked, onResult) => {
    const topicData = [...groupByTopic(asked)].map(([name, list]) => ({
      name,
      partitionData: list.map(
        ({ abortsTransactions = false, batches, endOffset = -1, follows, logStartOffset = -1, partition }) => ({
          index: partition,
          records: batches ?? null,
          copy: { follows, endOffset, logStartOffset, abortsTransactions },
        }),
      ),
    }));
    // This special value of `acks` marks the batches as copies. The response has the log's end in `baseOffset`.
    const request = { acks: copyAcks, timeoutMs: commitMsMax, topicData };
    const response = await target.admin.request({ nodeId }, ApiKey.Produce, request, {
      isSentOnce: true,
      ...produceVersions,
    });
    for (const { name, partitionResponses } of response.responses)
      for (const { baseOffset, errorCode, errorMessage, index } of partitionResponses)
        onResult(name, index, errorCode, Number(baseOffset), errorMessage);
  });
}

/** Like `appendCopies`, but repeats the appends with transient errors, and throws any other error. */
export function appendAll<Item extends Append>(target: Cluster, appends: readonly Item[]): Promise<Map<Item, number>> {
  return target.retryUntilDone(
    appends,
    (left) => appendCopies(target, left),
    (error) => targetFailureClass(error) === "unavailable",
  );
}

/**
 * Throws if the cluster cannot have topics that follow. Otherwise returns its lowest producer id. Only Blumfeld has the
 * setting for that, so reading it serves as the test.
 */
export async function requireBlumfeld(target: Cluster): Promise<number> {
  const producerIdMin = await producerIdMinOf(target).catch((error: unknown) => {
    if (!(error instanceof KafkaError && error.code === "CLUSTER_AUTHORIZATION_FAILED")) throw error;
    throw new CopyFailure(
      `a restore or a standby needs an administrator of the cluster at ${target.address}: ${error.message}`,
      "ask an administrator to run this command",
    );
  });
  if (producerIdMin !== null) return producerIdMin;
  throw new CopyFailure(
    `the cluster at ${target.address} cannot keep the offsets of copies; it is Apache Kafka, or an earlier release of Blumfeld`,
    "name a Blumfeld cluster with --bootstrap; `blum mirror` copies to any cluster, but changes the offsets",
  );
}

/** Returns the lowest producer id that the cluster gives out, or null if its brokers do not have that setting. */
export async function producerIdMinOf({ admin }: Cluster): Promise<number | null> {
  const [node] = (await admin.describeCluster()).nodes;
  const broker = { type: "broker", name: String(node?.nodeId) } as const;
  const described = await admin.describeConfigs([broker], { keys: [producerIdMinSetting] });
  throwFirst(described);
  const value = described[0]?.entries.find(({ name }) => name === producerIdMinSetting)?.value;
  return value ? Number(value) : null;
}

/**
 * Raises the lowest producer id that the cluster gives out to well above `sourceIdMax`, the highest one seen in the
 * source. Producers keep their ids when they move over, and must not collide with new ones. If `lastSeenIdMin` is high
 * enough already, no request is sent. Returns the lowest id afterwards.
 */
export async function raiseProducerIds(target: Cluster, lastSeenIdMin: number, sourceIdMax: number): Promise<number> {
  if (sourceIdMax < 0 || lastSeenIdMin >= sourceIdMax + producerIdStep) return lastSeenIdMin;
  // The next multiple of the step could be just above `sourceIdMax`, so the one after it is taken.
  const wanted = (Math.floor(sourceIdMax / producerIdStep) + 2) * producerIdStep;
  // The standby of another source may have raised it further.
  const current = await requireBlumfeld(target);
  if (current >= wanted) return current;
  const changes = [{ name: producerIdMinSetting, operation: "set", value: String(wanted) }] as const;
  throwFirst(await target.admin.alterConfigs([{ type: "broker", name: "", changes }]));
  return wanted;
}

/** Sets blumfeld.follows, or removes it where the value is empty. */
export function setFollows(
  { admin }: Cluster,
  topics: readonly Pick<FollowingTopic, "name" | "follows">[],
  validateOnly = false,
): ReturnType<Cluster["admin"]["alterConfigs"]> {
  if (topics.length === 0) return Promise.resolve([]);
  const alterations = topics.map(({ follows, name }) => ({
    type: "topic" as const,
    name,
    changes: [
      { name: followsSetting, operation: follows === "" ? ("delete" as const) : ("set" as const), value: follows },
    ],
  }));
  return admin.alterConfigs(alterations, { validateOnly });
}

/**
 * Commits the groups' positions, and waits for coordinators. Returns the errors by group. Transient errors are retried
 * for up to `waitMsMax`. `followsOf` returns a topic's value of `blumfeld.follows`.
 */
export async function commitGroups(
  target: Cluster,
  groups: readonly Group[],
  followsOf: (topic: string) => string,
  waitMsMax: number,
): Promise<Map<string, KafkaError>> {
  const failures = new Map<string, KafkaError>();
  const untilMs = target.clock.monotonicMs() + waitMsMax;
  const queue = [...groups];
  const work = async (): Promise<void> => {
    while (queue.length > 0) {
      const group = queue.pop()!;
      const error = await commitGroup(target, group, followsOf);
      if (error === null) continue;
      if (targetFailureClass(error) === "unavailable" && target.clock.monotonicMs() < untilMs) {
        await sleep(target.timers, retryMs);
        queue.push(group);
      } else failures.set(group.id, error);
    }
  };
  await Promise.all(Array.from({ length: groupsAtOnce }, work));
  return failures;
}

/**
 * Aborts the copied transactions that are open, and makes the topics writable. Nobody else may be copying into them.
 * `sourceEpochMax` is the highest leader epoch that clients may know from the source. `ancestors` has the new values of
 * `blumfeld.ancestors`, by topic.
 */
export async function makeWritable(
  target: Cluster,
  topics: readonly FollowingTopic[],
  sourceEpochMax: number,
  ancestors?: ReadonlyMap<string, string>,
): Promise<void> {
  const appends = appendsOf(topics);
  await abortOpenTransactions(target, appends);
  // Retries work on partitions, so each topic is represented by its first one.
  const firstPartitions = topics.map(({ name }) => ({ topic: name, partition: 0 }));
  await target.retryUntilDone(firstPartitions, async (left) => {
    const names = left.map(({ topic }) => topic);
    const validateOnly = false;
    const errors = await promote(target, names, sourceEpochMax, validateOnly, ancestors);
    return new Map(left.map((item) => [item, errors.get(item.topic) ?? true]));
  });
  await waitUntilWritable(target, appends);
}

/**
 * Waits until each leader refuses copies, which shows that it knows that the topic is writable. Producers that start
 * right afterwards are then not refused. The usual outcomes are reversed here: FENCED_STATE_EPOCH is the success, and
 * an accepted append becomes a retriable error.
 */
async function waitUntilWritable(target: Cluster, appends: readonly Append[]): Promise<void> {
  await target.retryUntilDone(appends, async (left) => {
    const results = new Map<Append, true | KafkaError>();
    for (const [append, result] of await appendCopies(target, left)) {
      if (result instanceof KafkaError) results.set(append, result.code === "FENCED_STATE_EPOCH" ? true : result);
      else results.set(append, errorWithCode(ErrorCode.LEADER_NOT_AVAILABLE, append.topic, "it is still read-only"));
    }
    return results;
  });
}

/**
 * Asks the leaders to abort the open transactions in these partitions, and repeats that until the logs' ends stay the
 * same.
 */
async function abortOpenTransactions(target: Cluster, appends: readonly Append[]): Promise<void> {
  // A leader aborts only if the request names the log's present end. If the response has another end, abort markers
  // were written or an election has removed some, so that partition is asked again.
  let ends = await appendAll(target, appends);
  while (ends.size > 0) {
    const asked = [...ends].map(([append, endOffset]) => ({ ...append, endOffset, abortsTransactions: true }));
    const results = await appendAll(target, asked);
    ends = new Map([...results].filter(([append, end]) => end !== append.endOffset));
  }
}

/**
 * Asks the controller to make the topics writable, and returns the errors by topic. Their leader epochs are raised
 * above those of both clusters, because a client that moves over ignores metadata with a lower epoch than it has seen.
 */
export async function promote(
  target: Cluster,
  names: readonly string[],
  sourceEpochMax: number,
  validateOnly: boolean,
  ancestors?: ReadonlyMap<string, string>,
): Promise<Map<string, KafkaError>> {
  if (names.length === 0) return new Map();
  const alterations = names.map((name) => {
    const epochs = (target.topics.get(name)?.partitions ?? []).map(({ leaderEpoch }) => leaderEpoch);
    const epoch = epochs.reduce((highest, one) => Math.max(highest, one), sourceEpochMax) + epochMargin;
    const changes: ConfigChange[] = [
      { name: followsSetting, operation: "delete" },
      { name: promotedEpochSetting, operation: "set", value: String(epoch) },
    ];
    const value = ancestors?.get(name);
    if (value !== undefined) changes.push({ name: ancestorsSetting, operation: "set", value });
    return { type: "topic", name, changes } as const;
  });
  const results = await target.admin.alterConfigs(alterations, { validateOnly });
  return new Map(results.flatMap(({ error, name }) => (error === null ? [] : [[name, error]])));
}
