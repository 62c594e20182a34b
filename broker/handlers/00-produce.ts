// Produce, versions 3-13. Appends one batch to each partition's log, and answers when they are written (acks 1) or committed (acks -1).
//
// What the versions added:
// 7   zstd (KIP-110)               10  leader hints (KIP-951)           12  transactions v2 (KIP-890)
// 8   record errors (KIP-467)      11  TRANSACTION_ABORTABLE (KIP-890)  13  topic ids (KIP-516)
// 9   flexible versions (KIP-482)
//
// The records are views of the frame: the log uses them without a copy, and has written them by the end of this round of the event loop. Each partition has its
// own error. With acks=0 there is no answer, so an error closes the connection, which makes the client refresh its metadata.
import { mebibyte, type Uuid } from "@blumfeld/core/base";
import { type AppendOutcome, decompressedRecordsBytesMax } from "@blumfeld/core/log";
import {
  batchCodecId,
  batchHeaderBytes,
  batchIsTransactional,
  batchProducerEpoch,
  batchProducerId,
  copyAcks,
  isInternalTopic,
} from "@blumfeld/core/model";
import { type ApiKey, ErrorCode, type ProduceRequest, type ProduceResponseInit } from "@blumfeld/core/protocol";
import { WheelTimer } from "@blumfeld/host/process";
import {
  answerAfterOthers,
  answerAtTurnEnd,
  answerLater,
  type Handler,
  type RequestContext,
} from "../base/request-context.ts";
import { AclOperation, ResourceType } from "../base/security-interfaces.ts";
import type { Partition } from "../partition/partition.ts";
import type { WaitingAppend } from "../partition/waiting.ts";
import type { BrokerParts } from "../parts.ts";
import { BatchDecompressor, type Decompressed } from "./compressed-records.ts";
import { LeaderHints } from "./leader-hints.ts";
import { isUnthrottledJournal, produceCopies } from "./produce-copies.ts";
import { type Place, ProduceOrder } from "./produce-order.ts";
import { firstSequenceIn, RefusedSequences, type Sequence, sequenceOf } from "./refused-sequences.ts";

type Context = RequestContext<typeof ApiKey.Produce>;

const topicIdVersion = 13;
const zstdVersion = 7;
const leaderHintVersion = 10;
const zstdCodecId = 4;
/**
 * How many bytes of decompressed records may be kept for batches that have to wait before they are appended. The records of further waiting batches are
 * decompressed a second time when it is their turn.
 */
const keptBytesMax = 32 * mebibyte;
/** By Kafka's convention, only a client with this id may write to internal topics. */
const adminClientId = "__admin_client";

export function createProduceHandler(parts: BrokerParts): Handler<typeof ApiKey.Produce> {
  const shared = {
    decompressor: new BatchDecompressor(parts),
    order: new ProduceOrder(),
    refused: new RefusedSequences(),
    keptBytes: 0,
  };
  return (request, context) =>
    request.acks === copyAcks && request.topicData[0]?.partitionData[0]?.copy != null
      ? produceCopies(parts, request, context)
      : new Produce(parts, shared, context, request).begin(request);
}

/** The objects that all produce requests of the broker share. */
interface Shared {
  readonly decompressor: BatchDecompressor;
  readonly order: ProduceOrder;
  readonly refused: RefusedSequences;
  /** The total size in bytes of the decompressed records that are kept for waiting batches. At most `keptBytesMax`. */
  keptBytes: number;
}

/** One partition of the request. This object waits in the partition's list of appends, and becomes the partition's part of the response. */
class ProducePartition implements WaitingAppend {
  readonly index: number;
  errorCode: number = ErrorCode.NONE;
  baseOffset = -1;
  logAppendTimeMs = -1;
  logStartOffset = -1;
  recordErrors: readonly { batchIndex: number; batchIndexErrorMessage: string | null }[] = noRecordErrors;
  errorMessage: string | null = null;
  currentLeader: { leaderId: number; leaderEpoch: number } | undefined = undefined;
  requiredOffset = 0;
  needsCommit: boolean;
  isWaiting = false;
  /** The partition where the append waits for its write or commit. Null before the append, and always null with acks 0. */
  waitsAt: Partition | null = null;
  /** How many asynchronous steps (checks, decompression, verification) must finish before the append. One step may start another. */
  questionCount = 0;
  /**
   * The place of this append in the queue of its connection and partition. The queue keeps the batches in order while some of them are checked against the
   * topic's schemas. Null if no queue is needed.
   */
  place: Place | null = null;
  /** Set if this is the first batch of its producer in the log, which forgets the producer again if the write fails. */
  firstSequence: Sequence | null = null;
  private readonly produce: Produce;

  constructor(produce: Produce, index: number, needsCommit: boolean) {
    this.produce = produce;
    this.index = index;
    this.needsCommit = needsCommit;
  }

  onAppendDone(errorCode: number): void {
    if (errorCode !== ErrorCode.NONE) {
      this.refuse(errorCode);
      if (errorCode === ErrorCode.KAFKA_STORAGE_ERROR) this.produce.onWriteFailed(this);
    }
    this.produce.onPartitionDone(this);
  }

  refuse(errorCode: number, message: string | null = null): void {
    this.errorCode = errorCode;
    this.errorMessage = message;
    this.baseOffset = -1;
    this.logAppendTimeMs = -1;
  }
}

const noRecordErrors: readonly never[] = [];

class Produce extends WheelTimer {
  private readonly parts: BrokerParts;
  private readonly shared: Shared;
  private readonly context: Context;
  private readonly acks: number;
  private readonly isDurable: boolean;
  private readonly timeoutMs: number;
  private readonly transactionalId: string | null;
  private readonly responses: { name: string; topicId: Uuid; partitionResponses: ProducePartition[] }[] = [];
  /** How many partitions of the request have no result yet. */
  private waitingCount = 0;
  private isComplete = false;
  /** Null until it is needed, since it reads the clock. */
  private mayBeReplaced: boolean | null = null;
  /** True if one of the request's appends has to wait for an asynchronous step, such as decompression on the thread pool. */
  private isLater = false;
  /**
   * True if the connection may read no other request until this one has appended its records. Otherwise the records of the later request would be appended
   * first.
   */
  private isAlone = false;

  constructor(parts: BrokerParts, shared: Shared, context: Context, request: ProduceRequest) {
    super();
    this.parts = parts;
    this.shared = shared;
    this.context = context;
    this.acks = request.acks;
    this.isDurable = request.isDurable;
    this.timeoutMs = request.timeoutMs;
    this.transactionalId = request.transactionalId;
  }

  begin(request: ProduceRequest): ReturnType<Handler<typeof ApiKey.Produce>> {
    const refusedAll = this.requestProblem(request);
    for (const topic of request.topicData) {
      const name = this.topicName(topic.name, topic.topicId);
      const partitionResponses: ProducePartition[] = [];
      this.responses.push({ name: name ?? topic.name, topicId: topic.topicId, partitionResponses });
      const problem = refusedAll !== ErrorCode.NONE ? refusedAll : this.topicProblem(name);
      for (const { index, records } of topic.partitionData) {
        const part = new ProducePartition(this, index, this.acks === -1);
        partitionResponses.push(part);
        if (problem !== ErrorCode.NONE) part.refuse(problem);
        else this.appendTo(part, name!, records);
      }
    }
    if (this.isLater) return this.isAlone ? answerLater : answerAfterOthers;
    if (this.acks === 0) return this.endUnanswered();
    if (this.waitingCount === 0) return this.response();
    return answerAtTurnEnd;
  }

  /** Checks what concerns the whole request. Returns the error code for all its partitions; 0 if there is no error. */
  private requestProblem(request: ProduceRequest): number {
    if (!hasTransactionalBatch(request)) return ErrorCode.NONE;
    const mayWrite =
      this.transactionalId !== null &&
      this.parts.authorizer.authorize(
        this.context,
        AclOperation.Write,
        ResourceType.TransactionalId,
        this.transactionalId,
      );
    return mayWrite ? ErrorCode.NONE : ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  }

  private topicName(name: string, topicId: Uuid): string | null {
    if (this.context.apiVersion < topicIdVersion) return name;
    return this.parts.metadata.image.topics.byId.get(topicId)?.name ?? null;
  }

  private topicProblem(name: string | null): number {
    if (name === null) return ErrorCode.UNKNOWN_TOPIC_ID;
    if (!this.parts.authorizer.authorize(this.context, AclOperation.Write, ResourceType.Topic, name))
      return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    return ErrorCode.NONE;
  }

  private appendTo(part: ProducePartition, topic: string, records: Buffer | null): void {
    const partition = this.parts.partitions.get(topic, part.index);
    const problem = this.partitionProblem(partition, topic, part.index, records);
    if (problem !== ErrorCode.NONE) {
      part.refuse(problem, partition && this.parts.partitions.folderProblemOf(partition));
      return;
    }
    if (this.acks === 1 && this.mayHaveSuccessor(partition!)) part.needsCommit = true;
    const hasLine = this.shared.order.hasLine(this.context.connection, partition!);
    if (hasSchemas(partition!, records!)) this.checkAndAppend(part, partition!, records!, hasLine);
    else if (hasLine) this.waitInLine(part, partition!, records!, { isChecked: false, decompressed: "later" });
    else this.decompressAndAppend(part, partition!, records!);
  }

  /** Appends records whose topic has schemas: at once if they are known to fit, otherwise after a check. */
  private checkAndAppend(part: ProducePartition, partition: Partition, records: Buffer, hasLine: boolean): void {
    const { schemaValidator } = this.parts;
    const { leaderLog, topic } = partition;
    const isKnown = schemaValidator?.knows(topic, leaderLog.config) === true;
    const decompressed = isKnown ? this.shared.decompressor.decompressAtOnce(records) : "later";
    const isAccepted =
      decompressed !== "later" && schemaValidator!.acceptsAtOnce(records, decompressed, topic, leaderLog.config);
    if (isAccepted && !hasLine) this.verifyAndAppend(part, partition, records, decompressed);
    else this.waitInLine(part, partition, records, { isChecked: !isAccepted, decompressed });
  }

  /**
   * Appends the records when all earlier batches of the same connection and partition were appended or refused. `isChecked`: whether the records must still be
   * checked against the topic's schemas. `decompressed`: the decompressed records; "later" if the batch is not decompressed yet.
   */
  private waitInLine(
    part: ProducePartition,
    partition: Partition,
    records: Buffer,
    { decompressed, isChecked }: { readonly decompressed: Decompressed | "later"; readonly isChecked: boolean },
  ): void {
    const { schemaValidator } = this.parts;
    if (isChecked && schemaValidator === null) {
      part.refuse(
        ErrorCode.INVALID_CONFIG,
        "this broker cannot check records by schemas, as the topic's settings demand",
      );
      return;
    }
    const { connection } = this.context;
    const sequence = sequenceOf(records);
    const check = isChecked
      ? schemaValidator!.check(records, partition.topic, partition.leaderLog.config)
      : { batch: Buffer.from(records), refusal: null, release: () => {} };
    const place = this.shared.order.join(connection, partition);
    part.place = place;
    const keptBytes = decompressed === "later" ? 0 : (decompressed?.length ?? 0);
    const isKept = decompressed !== "later" && this.shared.keptBytes + keptBytes <= keptBytesMax;
    const kept = isKept ? this.shared.decompressor.keep(decompressed) : "later";
    if (kept !== "later") this.shared.keptBytes += keptBytes;
    const outcome = place.first.then(() => check.refusal);
    this.resolveLater(part, partition, outcome, ErrorCode.UNKNOWN_SERVER_ERROR, (refusal) => {
      if (refusal === null) {
        if (kept === "later") this.decompressAndAppend(part, partition, check.batch);
        else this.verifyAndAppend(part, partition, check.batch, kept);
        return;
      }
      if (refusal.errorCode === ErrorCode.REQUEST_TIMED_OUT && sequence !== null)
        this.shared.refused.add(connection, partition, sequence);
      this.refuseAppend(part, refusal);
    });
    // `release` allows the memory of `check.batch` to be reused after this round of the event loop. This is safe once `outcome` has settled: in the same round,
    // the log writes the batch, the batch is copied because it needs more time, or it is refused.
    const release = (): void => {
      check.release();
      if (kept !== "later") this.shared.keptBytes -= keptBytes;
    };
    void outcome.finally(release).catch(() => {});
  }

  private decompressAndAppend(part: ProducePartition, partition: Partition, records: Buffer): void {
    const decompressed = this.shared.decompressor.decompressAtOnce(records);
    if (decompressed === "later") this.decompressAsync(part, partition, records);
    else this.verifyAndAppend(part, partition, records, decompressed);
  }

  /** Decompresses the batch on the thread pool, then continues with it. Copies it first, because the frame's memory is reused before the decompression ends. */
  private decompressAsync(part: ProducePartition, partition: Partition, records: Buffer): void {
    const kept = Buffer.from(records);
    const outputBytesMax = decompressedRecordsBytesMax(partition.leaderLog.config);
    const decompressing = this.shared.decompressor.decompressAsync(kept, outputBytesMax);
    this.resolveLater(part, partition, decompressing, ErrorCode.UNKNOWN_SERVER_ERROR, (decompressed) => {
      if (decompressed === "too-large") part.refuse(ErrorCode.MESSAGE_TOO_LARGE);
      else this.verifyAndAppend(part, partition, kept, decompressed);
    });
  }

  private verifyAndAppend(
    part: ProducePartition,
    partition: Partition,
    records: Buffer,
    decompressed: Decompressed,
  ): void {
    if (batchIsTransactionalAt(records) && this.parts.transactionVerifier !== null)
      this.verify(part, partition, records, decompressed);
    else this.append(part, partition, records, "not-needed", decompressed);
  }

  /**
   * Waits for `answer`, and calls `goOn` with it if this broker then still leads the partition. If `answer` rejects, the partition's batch is refused with
   * `failureCode`.
   */
  private resolveLater<Answer>(
    part: ProducePartition,
    partition: Partition,
    answer: Promise<Answer>,
    failureCode: ErrorCode,
    goOn: (answer: Answer) => void,
  ): void {
    this.isLater = true;
    this.isAlone ||= part.place === null;
    part.questionCount++;
    this.waitFor(part, null);
    const settle = (act: () => void): void => {
      part.questionCount--;
      try {
        const problem = partition.leaderProblem(-1);
        if (problem !== ErrorCode.NONE) part.refuse(problem);
        else act();
      } catch (error) {
        this.parts.logger.error({ err: error, partition: partition.name }, "a produce request failed");
        part.refuse(ErrorCode.UNKNOWN_SERVER_ERROR);
      }
      if (part.questionCount === 0) part.place?.leave();
      // If the batch was refused, or if acks is 0, the request does not wait for a write or a commit, and `waitsAt` is null. Once all checks of the batch have
      // ended too, the partition's result is final.
      if (part.waitsAt === null && part.questionCount === 0) this.onPartitionDone(part);
    };
    answer.then(
      (value) => settle(() => goOn(value)),
      () => settle(() => part.refuse(failureCode)),
    );
  }

  /** Checks the request in Kafka's order: metadata, the batch's form, acks, internal topics, leadership, in-sync replicas. */
  private partitionProblem(partition: Partition | null, topic: string, index: number, records: Buffer | null): number {
    if (this.parts.metadata.image.topics.partition(topic, index) === undefined)
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (records === null || records.length === 0) return ErrorCode.INVALID_RECORD;
    if (
      this.context.apiVersion < zstdVersion &&
      records.length >= batchHeaderBytes &&
      batchCodecId(records, 0) === zstdCodecId
    )
      return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    if (this.acks < -1 || this.acks > 1) return ErrorCode.INVALID_REQUIRED_ACKS;
    if (isInternalTopic(topic) && this.context.clientId !== adminClientId) return ErrorCode.INVALID_TOPIC_EXCEPTION;
    if (partition === null) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const problem = partition.leaderProblem(-1);
    if (problem !== ErrorCode.NONE) return problem;
    if (this.mayHaveSuccessor(partition) && partition.hasSilentFollower(this.silentMsMax))
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    return this.acks === -1 && partition.isBelowMinIsr ? ErrorCode.NOT_ENOUGH_REPLICAS : ErrorCode.NONE;
  }

  /**
   * Whether another replica may lead by now, because this broker has lost the controller. Only its followers can then show
   * that it still leads, by fetching. So acks=1 waits for them too, and writes are refused if they have stopped.
   */
  private mayHaveSuccessor(partition: Partition): boolean {
    if (partition.inSyncCount <= 1) return false;
    this.mayBeReplaced ??= this.parts.cluster.mayBeReplaced;
    return this.mayBeReplaced;
  }

  /** A leader notes a follower's fetches of an idle partition only every five seconds. */
  private get silentMsMax(): number {
    return Math.max(this.parts.cluster.settings.get("broker.session.timeout.ms"), 7_000);
  }

  private append(
    part: ProducePartition,
    partition: Partition,
    records: Buffer,
    verification: "not-needed" | "verified",
    decompressed: Decompressed,
  ): void {
    if (this.shared.refused.isAhead(this.context.connection, partition, records)) {
      const space = this.parts.logManager.spaceOf(partition.leaderLog.directory);
      if (space.isRefusingProducers) part.refuse(ErrorCode.KAFKA_STORAGE_ERROR, space.describeShortage());
      else part.refuse(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
      return;
    }
    const isDivided = partition.leaderLog.config.delayedDelivery !== null;
    const divide = isDivided ? this.parts.delayedDelivery.dividerOf(partition) : undefined;
    const { nowMs } = this.context;
    part.firstSequence = firstSequenceIn(partition.leaderLog, records);
    const how = { origin: "client", nowMs, verification, decompressed, divide } as const;
    const outcome = partition.append(records, how, this.isDurable);
    if (outcome.kind === "refused") {
      // The disk may have room again when the producer's next batch arrives, which must not overtake this one.
      const sequence = outcome.errorCode === ErrorCode.KAFKA_STORAGE_ERROR ? sequenceOf(records) : null;
      if (sequence !== null) this.shared.refused.add(this.context.connection, partition, sequence);
      this.refuseAppend(part, outcome);
      return;
    }
    part.baseOffset = outcome.firstOffset;
    part.logAppendTimeMs = outcome.logAppendTimeMs;
    part.logStartOffset = outcome.logStartOffset;
    part.requiredOffset = outcome.lastOffset + 1;
    if (this.acks === 0) return;
    this.waitFor(part, partition);
    partition.wait(part);
    if (partition.uploads !== null && part.needsCommit) {
      this.context.isPipelined = true;
      this.parts.replication!.bucket!.heldBack.onBatch(
        this.context.connection,
        this.context.clientId ?? "",
        this,
        records.length,
      );
    }
    // Without followers the commit depends on no other broker, so it needs no timeout.
    if (part.needsCommit && partition.waitsForFollowers && this.wheelTick < 0)
      this.parts.requestWheel.set(this, this.timeoutMs);
  }

  private refuseAppend(part: ProducePartition, outcome: Extract<AppendOutcome, { kind: "refused" }>): void {
    part.refuse(outcome.errorCode, outcome.clientMessage);
    part.logStartOffset = outcome.logStartOffset;
    if (outcome.recordErrors.length === 0) return;
    part.recordErrors = outcome.recordErrors.map(({ batchIndex, message }) => ({
      batchIndex,
      batchIndexErrorMessage: message,
    }));
  }

  /**
   * Appends a transactional batch once the transaction coordinator knows of this partition. It must know before any record of the transaction is written to the
   * partition (KIP-890).
   */
  private verify(part: ProducePartition, partition: Partition, records: Buffer, decompressed: Decompressed): void {
    const producerId = batchProducerId(records, 0);
    const producerEpoch = batchProducerEpoch(records, 0);
    if (partition.leaderLog.hasOngoingTransaction(producerId, producerEpoch)) {
      this.append(part, partition, records, "verified", decompressed);
      return;
    }
    const batch = { topic: partition.topic, partition: partition.index, producerId, producerEpoch };
    const verdict = this.parts.transactionVerifier!.verify(this.transactionalId, batch, this.context.apiVersion);
    if (verdict === null) {
      this.append(part, partition, records, "verified", decompressed);
      return;
    }
    // The records are copied, because the frame's memory is reused before the coordinator responds.
    const kept = Buffer.from(records);
    const keptDecompressed = this.shared.decompressor.keep(decompressed);
    this.resolveLater(part, partition, verdict, ErrorCode.COORDINATOR_NOT_AVAILABLE, (errorCode) => {
      if (errorCode !== ErrorCode.NONE) part.refuse(errorCode);
      else this.append(part, partition, kept, "verified", keptDecompressed);
    });
  }

  // --- answering ---------------------------------------------------------------------------------

  get isWaiting(): boolean {
    return this.waitingCount > 0;
  }

  private waitFor(part: ProducePartition, partition: Partition | null): void {
    if (!part.isWaiting) this.waitingCount++;
    part.isWaiting = true;
    part.waitsAt = partition;
  }

  onWriteFailed({ firstSequence, waitsAt }: ProducePartition): void {
    if (firstSequence !== null && waitsAt !== null)
      this.shared.refused.add(this.context.connection, waitsAt, firstSequence);
  }

  onPartitionDone(part: ProducePartition): void {
    if (!part.isWaiting) return;
    part.isWaiting = false;
    if (--this.waitingCount === 0) this.complete();
  }

  override onDeadline(): void {
    for (const { partitionResponses } of this.responses)
      for (const part of partitionResponses) {
        if (!part.isWaiting) continue;
        part.isWaiting = false;
        part.waitsAt?.forgetAppend(part);
        part.refuse(ErrorCode.REQUEST_TIMED_OUT);
      }
    this.waitingCount = 0;
    this.complete();
  }

  private complete(): void {
    if (this.isComplete) return;
    this.isComplete = true;
    this.parts.requestWheel.cancel(this);
    if (this.acks !== 0) this.context.answer(this.response());
    else if (this.isLater) this.context.answer(this.endUnanswered());
  }

  private response(): ProduceResponseInit {
    const { parts, context } = this;
    const hints = this.context.apiVersion >= leaderHintVersion ? new LeaderHints(parts.metadata.image, context) : null;
    if (hints !== null) {
      for (const topic of this.responses) {
        for (const part of topic.partitionResponses)
          part.currentLeader = hints.of(topic.name, part.index, part.errorCode);
      }
    }
    const throttleTimeMs = isUnthrottledJournal(parts, context, this.responses)
      ? 0
      : parts.quotas.onProduce(context as RequestContext, context.requestBytes);
    return { responses: this.responses, throttleTimeMs, nodeEndpoints: hints?.endpoints ?? [] };
  }

  private endUnanswered(): null {
    const { context, parts } = this;
    const throttleMs = parts.quotas.onProduce(context as RequestContext, context.requestBytes);
    if (throttleMs > 0) context.connection.mute(throttleMs);
    const hasError = this.responses.some((topic) =>
      topic.partitionResponses.some((part) => part.errorCode !== ErrorCode.NONE),
    );
    if (hasError) this.context.connection.close("a produce request with acks=0 failed");
    return null;
  }
}

/**
 * Whether the records are checked against the topic's schemas. A batch that is too large is not checked, because the log refuses it anyway, whatever is in it.
 */
const hasSchemas = ({ leaderLog: { config }, topic }: Partition, records: Buffer): boolean =>
  config.schemaValidation !== null && records.length <= config.messageBytesMax && !isInternalTopic(topic);

function batchIsTransactionalAt(records: Buffer | null): boolean {
  return records !== null && records.length >= batchHeaderBytes && batchIsTransactional(records, 0);
}

function hasTransactionalBatch(request: ProduceRequest): boolean {
  return request.topicData.some((topic) => topic.partitionData.some(({ records }) => batchIsTransactionalAt(records)));
}
