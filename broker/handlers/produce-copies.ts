// Produce with acks -2: appends batches of another log at their own offsets, to a topic that follows it (blumfeld.follows).
//
// The sender names the value of that setting and the offset at which it believes the log to end. So a sender that is late,
// repeated or replaced changes nothing. In the response, `baseOffset` is the committed end of the log, from which the
// sender continues. A request without records only asks for that end. docs/internals/design/standby.md describes the whole.
import { batchSetBaseOffset, type Offset, standbyJournalPrefix } from "@blumfeld/core/model";
import { type ApiKey, ErrorCode, type ProduceRequest, type ProduceResponseInit } from "@blumfeld/core/protocol";
import { answerAtTurnEnd, type Handler, type RequestContext } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import { markerBatch } from "../coordinators/transaction-markers.ts";
import type { Partition } from "../partition/partition.ts";
import type { WaitingAppend } from "../partition/waiting.ts";
import type { BrokerParts } from "../parts.ts";

type Context = RequestContext<typeof ApiKey.Produce>;
type AskedPartition = ProduceRequest["topicData"][number]["partitionData"][number];
type Copy = NonNullable<AskedPartition["copy"]>;

interface Outcome {
  readonly index: number;
  errorCode: number;
  errorMessage: string | null;
  baseOffset: number;
}

type Problem = Pick<Outcome, "errorCode"> & Partial<Pick<Outcome, "errorMessage">>;

export function produceCopies(
  parts: BrokerParts,
  request: ProduceRequest,
  context: Context,
): ReturnType<Handler<typeof ApiKey.Produce>> {
  // Copies are not validated and may have any producer's id, so the right to write does not suffice.
  const mayCopy = parts.authorizer.authorize(context, AclOperation.Alter, ResourceType.Cluster, clusterResourceName);
  let hasDeleted = false;
  const waiting = new Map<WaitingAppend, Partition>();
  const responses = request.topicData.map(({ name, partitionData, topicId }) => {
    const topic = name === "" ? (parts.metadata.image.topics.byId.get(topicId)?.name ?? "") : name;
    const mayWrite = parts.authorizer.authorize(context, AclOperation.Write, ResourceType.Topic, topic);
    const partitionResponses = partitionData.map((asked): Outcome => {
      const outcome = { index: asked.index, errorCode: ErrorCode.NONE, errorMessage: null, baseOffset: -1 };
      if (!mayCopy) return { ...outcome, errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED };
      if (!mayWrite) return { ...outcome, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
      if (asked.copy === null) return { ...outcome, errorCode: ErrorCode.INVALID_REQUIRED_ACKS };
      const partition = parts.partitions.get(topic, asked.index);
      if (partition === null) return { ...outcome, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER };
      const problem = problemOf(partition, asked.copy) ?? append(partition, asked.copy, asked.records, context.nowMs);
      if (problem !== null) return { ...outcome, ...problem };
      awaitCommit(partition, asked.copy, outcome);
      return outcome;
    });
    return { name, topicId, partitionResponses };
  });

  function response(): ProduceResponseInit {
    if (mayCopy && !hasNamedQuota(parts, context)) return { responses, throttleTimeMs: 0 };
    return { responses, throttleTimeMs: parts.quotas.onProduce(context as RequestContext, context.requestBytes) };
  }

  function awaitCommit(partition: Partition, copy: Copy, outcome: Outcome): void {
    const requiredOffset = partition.leaderLog.logEndOffset;
    const commit: WaitingAppend = {
      requiredOffset,
      needsCommit: true,
      onAppendDone: (errorCode) => {
        outcome.errorCode = errorCode;
        if (errorCode === ErrorCode.NONE) {
          outcome.baseOffset = requiredOffset;
          const logStartOffset = Math.min(Number(copy.logStartOffset), requiredOffset);
          hasDeleted ||= logStartOffset > (partition.log?.logStartOffset ?? logStartOffset);
          partition.log?.raiseLogStartOffset(logStartOffset as Offset);
        }
        waiting.delete(commit);
        if (waiting.size > 0) return;
        timer.cancel();
        if (!hasDeleted) return context.answer(response());
        // The sender names a log start offset only once, so a crash must not undo it.
        const respond = (): void => context.answer(response());
        parts.logManager.saveLogStartOffsets().then(respond, respond);
      },
    };
    waiting.set(commit, partition);
    partition.wait(commit);
  }

  if (waiting.size === 0) return response();
  const timer = parts.timers.after(request.timeoutMs, () => {
    for (const [commit, partition] of [...waiting]) {
      partition.forgetAppend(commit);
      commit.onAppendDone(ErrorCode.REQUEST_TIMED_OUT);
    }
  });
  return answerAtTurnEnd;
}

function problemOf(partition: Partition, copy: Copy): Problem | null {
  const errorCode = partition.leaderProblem(-1);
  if (errorCode !== ErrorCode.NONE) return { errorCode };
  const { follows } = partition.leaderLog.config;
  if (follows === "" || follows !== copy.follows) {
    const errorMessage = `the topic ${partition.topic} follows ${follows || "nothing"}, and not ${copy.follows}`;
    return { errorCode: ErrorCode.FENCED_STATE_EPOCH, errorMessage };
  }
  return partition.isBelowMinIsr ? { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS } : null;
}

/** Appends nothing if the log ends elsewhere than the sender believes. The sender learns that from the response. */
function append(partition: Partition, copy: Copy, records: Buffer | null, nowMs: number): Problem | null {
  const log = partition.leaderLog;
  if (Number(copy.endOffset) !== log.logEndOffset) return null;
  const batches = copy.abortsTransactions ? abortMarkers(partition, nowMs) : records;
  if (batches === null || batches.length === 0) return null;
  const outcome = partition.append(batches, { origin: "copy", nowMs });
  if (outcome.kind === "refused") return { errorCode: outcome.errorCode, errorMessage: outcome.message };
  partition.traffic.bytesIn += batches.length;
  partition.traffic.recordsIn += outcome.lastOffset - outcome.firstOffset + 1;
  return null;
}

/** No coordinator of this cluster knows the copied transactions, so those that are open would stay open forever. */
function abortMarkers({ leaderLog: log }: Partition, nowMs: number): Buffer {
  const open = log.activeProducers().filter(({ currentTransactionStartOffset }) => currentTransactionStartOffset >= 0);
  const markers = open.map(({ coordinatorEpoch, producerEpoch, producerId }, index) => {
    const marker = { producerId, producerEpoch, coordinatorEpoch: Math.max(coordinatorEpoch, 0), isCommit: false };
    const batch = markerBatch(marker, nowMs);
    batchSetBaseOffset(batch, 0, log.logEndOffset + index);
    return batch;
  });
  return Buffer.concat(markers);
}

/**
 * A standby gets its source's default quota, which is meant for one producer, and has to write as much as all of them.
 * So copies are throttled only by a quota that names their user or their client id.
 */
function hasNamedQuota({ metadata }: BrokerParts, { clientId, principal }: Context): boolean {
  if (metadata.image.quotas.byEntity.size === 0) return false;
  const user = ["user", principal.name] as const;
  const client = ["client-id", clientId ?? ""] as const;
  const entities = [[user], [client], [user, client], [user, ["client-id", null]], [["user", null], client]] as const;
  return entities.some((entity) =>
    metadata.image.quotas.get(new Map<string, string | null>(entity))?.has("producer_byte_rate"),
  );
}

/** Whether a request writes only a standby's journal, which has the same batches as its copies, and the same exemption. */
export function isUnthrottledJournal(
  parts: BrokerParts,
  context: Context,
  topics: readonly { readonly name: string }[],
): boolean {
  return (
    topics.length === 1 &&
    topics[0]!.name.startsWith(standbyJournalPrefix) &&
    parts.authorizer.authorize(context, AclOperation.Alter, ResourceType.Cluster, clusterResourceName) &&
    !hasNamedQuota(parts, context)
  );
}
