// Sends batches to the partition leaders: collects ready batches into one produce request per broker, keeps at most `inFlightRequestsMax` requests in flight
// per broker, evaluates the answers and retries. Runs at the end of each round of the Node.js event loop, so that records sent in the same round share
// requests.
//
// A new batch may be sent as soon as one of these is true: the batch is full; `lingerMs` is above 0 and has passed; `lingerMs` is 0 and the batch's broker has
// no produce request in flight, or is distant and had its last one a while ago; a flush is in flight; a call waits for buffer space.
import { clientBackoffMs, type TimerHandle, type Uuid, uuidZero } from "@blumfeld/core/base";
import { batchHeaderBytes, type ProducerFields } from "@blumfeld/core/model";
import { ApiKey, type ProduceRequestInit, type ProduceResponse } from "@blumfeld/core/protocol";
import { clientError, errorFromCode, KafkaError, ofTopic } from "../base/errors.ts";
import type { Answer, BrokerConnection } from "../connection/broker-connection.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { Accumulator, type AccumulatorListener } from "./accumulator.ts";
import type { ProducerBatch } from "./batch.ts";
import { Delivered, Failed, RecordsRefused } from "./calls.ts";
import { IdentityKeeper } from "./identity.ts";
import type { ResolvedProducerOptions } from "./options.ts";
import type { PartitionQueue, ProducerIdentity } from "./partition-queue.ts";
import { type PartitionAnswer, verdictOf } from "./produce-outcome.ts";
import { TransactionManager } from "./transaction-manager.ts";
import { produceVersionMaxV1 } from "./transaction-requests.ts";

interface Shipment {
  readonly batch: ProducerBatch;
  readonly queue: PartitionQueue;
  readonly producer: ProducerFields | null;
  /** The epoch of the leader to which the batch was sent. */
  readonly leaderEpoch: number;
}

interface Node {
  readonly nodeId: number;
  /** Partitions that this broker leads and that have batches to send. */
  readonly ready: Set<PartitionQueue>;
  inFlight: number;
  /** The shortest time that a request has taken, which tells distance from load. */
  roundTripMsMin: number;
  lastSentMs: number;
  /** Whether a timer will look at the batches that wait for their turn. */
  isTimed: boolean;
  isConnecting: boolean;
}

const versionWithTopicIds = 13;
/** With a nearer broker, waiting for the request in flight costs less than further requests would. */
const distantMsMin = 10;
/** The shortest time for which a partition must be missing from the metadata before its records are refused. */
const missingMsMin = 500;
/** How many bytes of a produce request are reserved for everything except batches, such as topic names. */
const requestOverheadBytes = 512;

export class Sender implements AccumulatorListener {
  readonly accumulator: Accumulator;
  readonly #cluster: ClusterClient;
  readonly #options: ResolvedProducerOptions;
  readonly #nodes = new Map<number, Node>();
  /** Partitions that have batches to send but whose leader is unknown. */
  readonly #leaderless = new Set<PartitionQueue>();
  /** Partitions whose open batch still waits for more records, with the time at which this wait (`lingerMs`) ends. The earliest time comes first. */
  readonly #lingering = new Map<PartitionQueue, number>();
  #identity: IdentityKeeper | null;
  #inFlightRequestsMax: number;
  /** The transactions of a producer with a transactional id. They also hold its producer id and epoch. Null without a transactional id. */
  readonly transactions: TransactionManager | null;
  readonly #stopListening: () => void;
  #lingerTimer: TimerHandle | null = null;
  #isScheduled = false;
  #flushing = 0;
  #closed = false;

  constructor(cluster: ClusterClient, options: ResolvedProducerOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#inFlightRequestsMax = options.inFlightRequestsMax;
    this.accumulator = new Accumulator(cluster.context, options, cluster.metadata, this);
    const { transaction } = options;
    this.transactions = transaction === null ? null : new TransactionManager(cluster, transaction, this);
    this.#identity =
      options.idempotent && transaction === null
        ? new IdentityKeeper(
            cluster,
            () => this.#schedule(),
            (error) => this.#onIdentityRefused(error),
          )
        : null;
    this.#stopListening = cluster.metadata.onUpdate(() => this.#onMetadata());
  }

  onBatch(queue: PartitionQueue, isFull: boolean): void {
    if (!isFull && this.#options.lingerMs > 0 && !this.#isUrgent) {
      if (queue.waiting.length === 1 && !this.#lingering.has(queue)) this.#linger(queue);
      return;
    }
    if (!queue.isReady || !this.#isScheduled) this.#makeReady(queue);
  }

  onPressure(): void {
    for (const queue of this.#lingering.keys()) this.#makeReady(queue);
    this.#lingering.clear();
    this.#schedule();
  }

  /** Call this when the batch's delivery timeout has passed. If the batch is in flight, its memory is kept until the request ends. */
  onExpired(batch: ProducerBatch, queue: PartitionQueue): void {
    const { deliveryTimeoutMs } = this.#options;
    const reason = batch.storageProblem === null ? "" : `: ${batch.storageProblem}`;
    const error = clientError(
      "CLIENT_DELIVERY_TIMEOUT",
      `${batch.recordCount} records for ${batch.topic}-${batch.partition} were not confirmed within ${deliveryTimeoutMs} ms${reason}`,
    );
    if (!batch.isOnWire) return this.#lost(batch, queue, error);
    batch.finish(new Failed(error));
    this.transactions?.onBatchFailed(ofTopic(error, batch.topic), batch.hasSequence);
  }

  /** Resolves when every record sent before has been acknowledged or refused. */
  async flush(): Promise<void> {
    this.#flushing++;
    try {
      this.onPressure();
      await this.accumulator.admitted();
      this.onPressure();
      const batches = [...this.accumulator.incomplete].filter((batch) => !batch.isDone);
      if (batches.length === 0) return;
      await new Promise<void>((resolve) => {
        let left = batches.length;
        for (const batch of batches) {
          batch.whenDone(() => {
            left--;
            if (left === 0) resolve();
          });
        }
        this.#schedule();
      });
    } finally {
      this.#flushing--;
    }
  }

  /** Fails every record that is not in flight, because its transaction failed. */
  failUnsent(error: KafkaError): void {
    for (const batch of this.accumulator.failUnsent(error)) {
      if (batch.hasSequence) this.transactions?.onSequenceLost();
    }
  }

  schedule(): void {
    this.#schedule();
  }

  close(error: KafkaError): void {
    this.#closed = true;
    this.transactions?.close();
    this.#lingerTimer?.cancel();
    this.#stopListening();
    this.accumulator.close(error);
  }

  get packedBytesMax(): number {
    return this.#options.batchBytesBacklogged - batchHeaderBytes;
  }

  get #isUrgent(): boolean {
    return this.#flushing > 0 || this.accumulator.isFull;
  }

  #makeReady(queue: PartitionQueue): void {
    const partition = this.#cluster.metadata.partition(queue.topic, queue.partition);
    if (partition !== undefined) queue.missingSinceMs = null;
    else if (this.#isGone(queue)) return this.#giveUp(queue);
    const leaderId = partition?.leaderId ?? -1;
    if (leaderId < 0) {
      this.#leaderless.add(queue);
      this.#cluster.metadata.touch(queue.topic);
      this.#cluster.metadata.requestRefresh();
      return;
    }
    this.#nodeOf(leaderId).ready.add(queue);
    queue.isReady = true;
    if (!this.#isScheduled) this.#schedule();
  }

  /**
   * Whether the partition no longer exists, because its topic was deleted, or created again with fewer partitions. The brokers learn of such changes at
   * different times, so a single answer without the partition proves nothing.
   */
  #isGone(queue: PartitionQueue): boolean {
    const now = this.#cluster.context.clock.monotonicMs();
    queue.missingSinceMs ??= now;
    const topic = this.#cluster.metadata.topic(queue.topic);
    const isMadeAgain = topic !== undefined && topic.id !== queue.topicId;
    return (
      now - queue.missingSinceMs >= (isMadeAgain ? missingMsMin : Math.max(missingMsMin, this.#options.blockMsMax))
    );
  }

  #giveUp(queue: PartitionQueue): void {
    const count = this.#cluster.metadata.topic(queue.topic)?.partitions.length ?? 0;
    const what =
      count === 0
        ? `the cluster no longer has the topic ${queue.topic}`
        : `topic ${queue.topic} now has ${count} partitions and no partition ${queue.partition}`;
    queue.missingSinceMs = null;
    for (const batch of [...queue.waiting]) this.#lost(batch, queue, clientError("UNKNOWN_TOPIC_OR_PARTITION", what));
  }

  #unready(node: Node, queue: PartitionQueue): void {
    node.ready.delete(queue);
    queue.isReady = false;
  }

  #nodeOf(nodeId: number): Node {
    let node = this.#nodes.get(nodeId);
    if (node === undefined) {
      node = {
        nodeId,
        ready: new Set(),
        inFlight: 0,
        roundTripMsMin: Number.POSITIVE_INFINITY,
        lastSentMs: 0,
        isTimed: false,
        isConnecting: false,
      };
      this.#nodes.set(nodeId, node);
    }
    return node;
  }

  #schedule(): void {
    if (this.#isScheduled || this.#closed) return;
    this.#isScheduled = true;
    this.#cluster.context.timers.atTurnEnd(() => {
      this.#isScheduled = false;
      if (this.#closed) return;
      for (const node of this.#nodes.values()) if (node.ready.size > 0) this.#drain(node);
    });
  }

  #linger(queue: PartitionQueue): void {
    const dueMs = queue.waiting[0]!.createdMs + this.#options.lingerMs;
    this.#lingering.set(queue, dueMs);
    if (this.#lingerTimer === null) this.#armLinger(dueMs);
  }

  #armLinger(dueMs: number): void {
    const { clock, timers } = this.#cluster.context;
    this.#lingerTimer = timers.after(Math.max(0, dueMs - clock.monotonicMs()), () => {
      this.#lingerTimer = null;
      const now = clock.monotonicMs();
      for (const [queue, due] of this.#lingering) {
        if (due > now) return this.#armLinger(due);
        this.#lingering.delete(queue);
        if (queue.waiting.length > 0) this.#makeReady(queue);
      }
    });
  }

  #onMetadata(): void {
    for (const queue of [...this.#leaderless]) {
      this.#leaderless.delete(queue);
      if (queue.waiting.length > 0) this.#makeReady(queue);
    }
    // If a broker cannot be reached, or throttles this client, some of its partitions may have another leader by now. The batches for these partitions then go
    // to the new leader.
    for (const node of this.#nodes.values()) if (node.isConnecting) this.#moveOn(node);
    this.#schedule();
  }

  #moveOn(node: Node): void {
    for (const queue of [...node.ready]) {
      const leaderId = this.#cluster.metadata.partition(queue.topic, queue.partition)?.leaderId ?? -1;
      if (leaderId === node.nodeId) continue;
      this.#unready(node, queue);
      this.#makeReady(queue);
    }
  }

  #onIdentityRefused(error: KafkaError): void {
    if (!this.#options.idempotenceOptional || this.#closed) {
      this.#failEverything(error);
      return;
    }
    const message =
      "the producer got no producer id and continues without idempotence, so a retry may duplicate records";
    this.#cluster.context.logger.warn({ error: error.message }, message);
    this.#identity = null;
    this.#inFlightRequestsMax = 1;
    this.#schedule();
  }

  #drain(node: Node): void {
    const connection = this.#cluster.readyConnection(node.nodeId);
    if (connection === null) return this.#connect(node);
    const keeper = this.transactions ?? this.#identity;
    const identity = keeper?.identity ?? null;
    if (keeper !== null && identity === null) return;
    while (node.inFlight < this.#inFlightRequestsMax && node.ready.size > 0) {
      const shipments = this.#gather(node, identity);
      if (shipments.length === 0) return;
      this.#ship(node, connection, shipments);
    }
  }

  #connect(node: Node): void {
    if (node.isConnecting) return;
    node.isConnecting = true;
    this.#cluster
      .connection(node.nodeId)
      .catch((error: unknown) => {
        this.#cluster.context.logger.debug(
          { broker: node.nodeId, error: String(error) },
          "the producer has no connection to the partition's leader",
        );
        this.#reroute(node);
      })
      .finally(() => {
        node.isConnecting = false;
        this.#schedule();
      });
  }

  /** Call this when the broker cannot be reached: asks for new metadata, since its partitions may have another leader by now. */
  #reroute(node: Node): void {
    if (this.#closed) return;
    this.#cluster.metadata.requestRefresh();
    if (this.#cluster.metadata.brokers.has(node.nodeId)) return;
    for (const queue of [...node.ready]) {
      this.#unready(node, queue);
      this.#leaderless.add(queue);
    }
  }

  /** Takes the batches for the next request to this broker: at most one of each ready partition, up to the size of a request. */
  #gather(node: Node, identity: ProducerIdentity | null): Shipment[] {
    const shipments: Shipment[] = [];
    const { metadata, context } = this.#cluster;
    const now = context.clock.monotonicMs();
    let bytes = requestOverheadBytes;
    for (const queue of node.ready) {
      const known = metadata.partition(queue.topic, queue.partition);
      if (known?.leaderId !== node.nodeId) {
        this.#unready(node, queue);
        this.#makeReady(queue);
        continue;
      }
      const batch = queue.waiting[0];
      if (batch === undefined) {
        this.#unready(node, queue);
        continue;
      }
      if (batch.notBeforeMs > now) {
        this.#unready(node, queue);
        context.deadlines.after(batch.notBeforeMs - now, () => this.#makeReady(queue));
        continue;
      }
      if (!this.#maySend(node, queue, batch) || !queue.mayGo(identity)) continue;
      if (this.transactions?.mayProduce(queue.topic, queue.partition) === false) continue;
      if (shipments.length > 0 && bytes + batch.sizeBytes > this.#options.requestBytesMax) break;
      if (batch.isPacking || batch.shouldPack(this.#options)) {
        this.#unready(node, queue);
        if (!batch.isPacking) void this.#pack(queue, batch);
        continue;
      }
      const { producer } = queue.take(identity);
      this.accumulator.sealed(batch, batch.seal(this.#options, producer));
      this.#lingering.delete(queue);
      shipments.push({ batch, queue, producer, leaderEpoch: known.leaderEpoch });
      bytes += batch.sizeBytes;
      if (queue.waiting.length === 0) this.#unready(node, queue);
      else if (this.#options.lingerMs > 0 && !this.#isUrgent && queue.open === queue.waiting[0]) {
        this.#unready(node, queue);
        this.#linger(queue);
      }
    }
    // Partitions with a batch in this request move to the end of the set, so that the others come first in the next request. Otherwise full requests could
    // starve them.
    for (const { queue } of shipments) if (node.ready.delete(queue)) node.ready.add(queue);
    return shipments;
  }

  /** Compresses a large batch on the thread pool. Only its own partition waits for that. */
  async #pack(queue: PartitionQueue, batch: ProducerBatch): Promise<void> {
    await batch.pack(this.#options);
    if (!this.#closed) this.#makeReady(queue);
  }

  #maySend(node: Node, queue: PartitionQueue, batch: ProducerBatch): boolean {
    if (batch.isClosed || batch.attempts > 0 || queue.waiting.length > 1 || this.#isUrgent) return true;
    if (batch.uncompressedBytes >= this.#options.batchBytes) return true;
    if (this.#options.lingerMs > 0) return !this.#lingering.has(queue);
    return node.inFlight === 0 || this.#isTurnOfDistant(node);
  }

  /** Spreads the requests that may be in flight evenly over the round trip, so that no record waits for a whole one. */
  #isTurnOfDistant(node: Node): boolean {
    if (node.roundTripMsMin < distantMsMin || !Number.isFinite(node.roundTripMsMin) || node.isTimed) return false;
    const { clock, deadlines } = this.#cluster.context;
    const waitMs = node.lastSentMs + node.roundTripMsMin / this.#inFlightRequestsMax - clock.monotonicMs();
    if (waitMs <= 0) return true;
    node.isTimed = true;
    deadlines.after(waitMs, () => {
      node.isTimed = false;
      this.#schedule();
    });
    return false;
  }

  #ship(node: Node, connection: BrokerConnection, shipments: Shipment[]): void {
    const { acks, requestTimeoutMs } = this.#options;
    const { body, hasAllIds } = this.#produceRequest(shipments);
    const isV1 = this.transactions?.isV2 === false;
    const { clock, metrics } = this.#cluster.context;
    const sentMs = clock.monotonicMs();
    if (metrics !== null)
      for (const { batch } of shipments)
        if (batch.attempts === 1) metrics.took("record.queue.time", sentMs - batch.createdMs);
    const versionMax = isV1 ? produceVersionMaxV1 : hasAllIds ? undefined : versionWithTopicIds - 1;
    node.inFlight++;
    node.lastSentMs = sentMs;
    connection
      .request(ApiKey.Produce, body, { versionMax, noAnswer: acks === 0, timeoutMs: requestTimeoutMs })
      .then((answer) => {
        node.roundTripMsMin = Math.min(node.roundTripMsMin, clock.monotonicMs() - sentMs);
        return acks === 0 ? this.#unconfirmed(shipments) : this.#onAnswer(shipments, answer);
      })
      .catch((error: unknown) => this.#onRequestFailed(shipments, error))
      .finally(() => {
        node.inFlight--;
        this.#schedule();
      });
  }

  #produceRequest(shipments: readonly Shipment[]): { body: ProduceRequestInit; hasAllIds: boolean } {
    const topics = new Map<
      string,
      { name: string; topicId: Uuid; partitionData: { index: number; records: Buffer }[] }
    >();
    let hasAllIds = true;
    for (const { batch } of shipments) {
      let topic = topics.get(batch.topic);
      if (topic === undefined) {
        const topicId = this.#cluster.metadata.topic(batch.topic)?.id ?? uuidZero;
        hasAllIds &&= topicId !== uuidZero;
        topic = { name: batch.topic, topicId, partitionData: [] };
        topics.set(batch.topic, topic);
      }
      topic.partitionData.push({ index: batch.partition, records: batch.bytes });
    }
    const { acks, isDurable, requestTimeoutMs } = this.#options;
    const transactionalId = this.transactions?.transactionalId ?? null;
    const body = { transactionalId, acks, timeoutMs: requestTimeoutMs, topicData: [...topics.values()], isDurable };
    return { body, hasAllIds };
  }

  #unconfirmed(shipments: readonly Shipment[]): void {
    for (const { batch, queue } of shipments) {
      queue.leftWire(batch);
      this.accumulator.finish(batch, new Delivered(batch.topic, batch.partition, -1, -1));
    }
  }

  #onAnswer(shipments: readonly Shipment[], answer: Answer<typeof ApiKey.Produce>): void {
    const { responses, nodeEndpoints } = answer.body;
    const byPartition = new Map<string, PartitionAnswer>();
    for (const topic of responses) {
      const name = topic.name !== "" ? topic.name : this.#cluster.metadata.topicName(topic.topicId);
      for (const partition of topic.partitionResponses) byPartition.set(`${name}-${partition.index}`, partition);
    }
    for (const shipment of shipments) {
      const { batch } = shipment;
      const partition = byPartition.get(`${batch.topic}-${batch.partition}`);
      if (partition === undefined) {
        this.#retryOrFail(
          shipment,
          clientError("NETWORK_EXCEPTION", "the broker's response does not contain the batch"),
        );
      } else this.#judge(shipment, partition, nodeEndpoints);
    }
  }

  #judge(shipment: Shipment, answer: PartitionAnswer, endpoints: ProduceResponse["nodeEndpoints"]): void {
    const { batch, queue } = shipment;
    const verdict = verdictOf({
      errorCode: answer.errorCode,
      recordCount: batch.recordCount,
      hasSequence: batch.hasSequence,
      isTransactional: this.transactions !== null,
      isNextToAcknowledge: queue.isNextToAcknowledge(batch),
      mayRetry: this.#mayRetry(batch),
    });
    queue.leftWire(batch);
    if (verdict.kind === "delivered") {
      queue.acknowledged(batch);
      const baseOffset = verdict.isRepeat && answer.baseOffset < 0n ? -1 : Number(answer.baseOffset);
      const logAppendTimeMs = Number(answer.logAppendTimeMs);
      this.accumulator.delivered(batch, new Delivered(batch.topic, batch.partition, baseOffset, logAppendTimeMs));
      return;
    }
    const where = `${batch.topic}-${batch.partition}`;
    const error = errorFromCode(answer.errorCode, where, answer.errorMessage);
    if (verdict.kind === "split" && this.#split(shipment)) return;
    if (verdict.kind === "retry") {
      batch.storageProblem = error.code === "KAFKA_STORAGE_ERROR" ? answer.errorMessage : null;
      const { leaderId, leaderEpoch } = answer.currentLeader;
      const endpoint = endpoints.find(({ nodeId }) => nodeId === leaderId) ?? null;
      const hint = { leaderId, leaderEpoch, endpoint };
      const { metadata } = this.#cluster;
      // Several batches are in flight when a leader moves, and only the first response brings news.
      const isKnownMove =
        leaderEpoch > shipment.leaderEpoch &&
        leaderEpoch === metadata.partition(batch.topic, batch.partition)?.leaderEpoch;
      const isHinted = isKnownMove || metadata.applyLeaderHint(batch.topic, batch.partition, hint);
      if (verdict.refreshMetadata && !isHinted) metadata.requestRefresh();
      if (verdict.renumber) this.#renumber(queue);
      return this.#putBack(shipment, isHinted);
    }
    const messages = answer.recordErrors.map(
      ({ batchIndex, batchIndexErrorMessage }) => [batchIndex, batchIndexErrorMessage ?? ""] as const,
    );
    const outcome = messages.length === 0 ? undefined : new RecordsRefused(error, where, new Map(messages));
    this.#lost(batch, queue, error, outcome);
  }

  /** Handles a request that has failed as a whole. Nobody knows whether the broker has written its batches, so those that may be retried are sent again. */
  #onRequestFailed(shipments: readonly Shipment[], error: unknown): void {
    if (this.#closed) return;
    if (!(error instanceof KafkaError)) throw error;
    if (error.retriable) this.#cluster.metadata.requestRefresh();
    for (const shipment of shipments) if (shipment.batch.isOnWire) this.#retryOrFail(shipment, error);
  }

  #retryOrFail(shipment: Shipment, error: KafkaError): void {
    const { batch, queue } = shipment;
    queue.leftWire(batch);
    if (error.retriable && this.#mayRetry(batch)) return this.#putBack(shipment, false);
    this.#lost(batch, queue, error);
  }

  /** Call this when a batch has failed for good: removes the batch, settles its calls, and deals with the gap that it leaves in the sequence numbers. */
  #lost(batch: ProducerBatch, queue: PartitionQueue, error: KafkaError, outcome = new Failed(error)): void {
    const { hasSequence, isDone } = batch;
    queue.remove(batch);
    this.accumulator.finish(batch, outcome);
    // If `isDone` is true, the batch expired while its request was in flight, and its records were already reported as failed at that time. By now the producer
    // may be in its next transaction, which must not fail because of this batch.
    if (this.transactions !== null) {
      if (!isDone) this.transactions.onBatchFailed(ofTopic(error, batch.topic), hasSequence);
    } else if (hasSequence) this.#renumber(queue);
  }

  #mayRetry(batch: ProducerBatch): boolean {
    if (this.transactions?.mayRetry === false) return false;
    return !batch.isDone && batch.attempts <= this.#options.retriesMax;
  }

  #putBack({ batch, queue }: Shipment, isAtOnce: boolean): void {
    const { clock, random } = this.#cluster.context;
    const { retryBackoffMs, retryBackoffMsMax } = this.#options;
    const pauseMs = clientBackoffMs(
      { initialMs: retryBackoffMs, maxMs: retryBackoffMsMax },
      batch.attempts - 1,
      random,
    );
    batch.notBeforeMs = isAtOnce ? 0 : clock.monotonicMs() + pauseMs;
    queue.putBack(batch);
    this.#makeReady(queue);
  }

  #split({ batch, queue }: Shipment): boolean {
    const halves = batch.split(this.#options);
    if (halves === null) return false;
    this.#cluster.context.logger.info(
      { topic: batch.topic, partition: batch.partition, sizeBytes: batch.sizeBytes },
      "a batch above the broker's size limit is split in two and sent again",
    );
    this.accumulator.replaced(batch, halves);
    for (const half of halves) {
      half.expiry = this.#cluster.context.deadlines.after(
        Math.max(1, batch.createdMs + this.#options.deliveryTimeoutMs - this.#cluster.context.clock.monotonicMs()),
        () => this.onExpired(half, queue),
      );
      queue.putBack(half);
    }
    this.#makeReady(queue);
    return true;
  }

  /** Call this when a lost batch has left a gap in the partition's sequences: the partition continues under a new epoch, with sequences from 0. */
  #renumber(queue: PartitionQueue): void {
    if (this.#identity === null || queue.mustRenumber) return;
    queue.requireRenumbering();
    this.#identity.bump();
    if (queue.waiting.length > 0) this.#makeReady(queue);
  }

  #failEverything(error: KafkaError): void {
    this.close(error);
  }
}
