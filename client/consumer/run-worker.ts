// Connects a consumer with what makes its run a worker: retries, redelivered dead letters, and named outputs.
import { commitMetadataText } from "@blumfeld/core/model";
import { clientError } from "../base/errors.ts";
import { topicNameOf } from "../base/records.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { clientOptionsOf } from "../connection/options.ts";
import { FailedMessages } from "../retry/failed-messages.ts";
import { withOriginalPlaces } from "../retry/redelivery.ts";
import type { GroupSession } from "./group/group-session.ts";
import type { Message } from "./message.ts";
import type { ConsumerOptions } from "./options.ts";
import type { PartitionSet } from "./partition-set.ts";
import type { RunMessages } from "./run-options.ts";
import type { RetriesContext } from "./run-retries.ts";

/** The default of the brokers' offset.metadata.max.bytes, less room for the number of partitions. */
const metadataBytesMax = 4096 - 32;

interface WorkerOptions extends Pick<RunMessages, "outputs" | "retry"> {
  readonly eachMessage?: ((message: Message, context: never) => unknown) | undefined;
  readonly transaction?: unknown;
  readonly database?: unknown;
}

/** What the run's commits tell the console; null if it has nothing to tell. */
export function commitMetadataOf({ database, outputs, retry, transaction }: WorkerOptions): string | null {
  if ((outputs ?? retry ?? transaction ?? database) === undefined) return null;
  if (outputs !== undefined && !Array.isArray(outputs))
    throw clientError("CLIENT_INVALID_OPTION", "the option outputs of run must be an array of topics");
  const names = outputs?.map(topicNameOf) ?? [];
  const metadata = commitMetadataText({ kind: "worker", outputs: names, deadLetter: retry?.deadLetter ?? null });
  if (metadata.length <= metadataBytesMax) return metadata;
  const problem = `the option outputs of run needs ${metadata.length} bytes in each commit`;
  throw clientError("CLIENT_INVALID_OPTION", `${problem}, and ${metadataBytesMax} are allowed; name fewer topics`);
}

/** Call this before anything else wraps the program's handler: only the program may see a message's original place. */
export function withRedelivery<Options extends WorkerOptions>(
  options: Options,
  group: GroupSession | null,
  cluster: ClusterClient,
  partitions: PartitionSet,
): Options {
  const { eachMessage, retry } = options;
  if (eachMessage === undefined || retry?.deadLetter === undefined || group?.topicNames == null) return options;
  const { groupId } = group.committer.metadata;
  // With the option `database`, the run stores the positions, so the handler has no reason to.
  const isWanted = retry.redelivery ?? (options.database === undefined ? undefined : true);
  const redelivery = {
    groupId,
    sources: group.topicNames,
    running: partitions.redelivered,
    hasSought: () => partitions.hasSought,
    offsetWatch: partitions.offsetWatch,
    isWanted,
    logger: cluster.context.programLogger,
  };
  return {
    ...options,
    retry: { ...retry, redelivery: isWanted },
    eachMessage: withOriginalPlaces(eachMessage, redelivery),
  };
}

export function retriesContext(
  given: ConsumerOptions,
  { context: { clock, deadlines } }: ClusterClient,
  partitions: PartitionSet,
  group: GroupSession,
): Omit<RetriesContext, "copies" | "isClosing"> {
  const { groupId } = group.committer.metadata;
  return {
    failed: (retry) => new FailedMessages(clientOptionsOf(given), retry, groupId, () => clock.wallMs()),
    after: (delayMs, callback) => deadlines.after(delayMs, callback),
    topics: () => (group.isSubscribed ? group.topicNames : [...new Set(partitions.all.map(({ topic }) => topic))]),
    addTopics: (names) => group.addTopics(names),
    readFromBeginning: (topic) => void partitions.fetcher.topicsFromBeginning.add(topic),
    isSubscribed: () => group.isSubscribed,
    usesOffsets: () => partitions.hasSought || partitions.offsetWatch.isRead,
    isAutoCommitted: given.autoCommit !== false,
  };
}
