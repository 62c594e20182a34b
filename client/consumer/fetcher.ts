// Fetches records of the assigned partitions ahead of the program, within the limit of buffered bytes, and looks up unknown positions. The records are decoded
// later, when the program asks for them.
//
// A fetch that finds no records waits at the broker, and delays later requests on its connection. So each broker has two lanes, each with its own session and
// connection: while the first lane waits, the second fetches partitions that were moved by a seek or whose buffer ran out, and waits only briefly.

import { Gathering, uuidZero } from "@blumfeld/core/base";
import { batchHeaderBytes, isEpochAboveNext, numberFromInt64, topicPartitionKey } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, errorOf, type FetchResponse } from "@blumfeld/core/protocol";
import { clientError, errorFromCode, KafkaError } from "../base/errors.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { type CorruptBatchError, corruptMessageError } from "../log/corrupt-batch.ts";
import { type AssignedPartition, leaderEpochAt, type ResetTarget } from "./assigned-partition.ts";
import { DamageDetours } from "./damage-detours.ts";
import { FetchSession, type FetchTarget } from "./fetch-session.ts";
import type { ResolvedConsumerOptions } from "./options.ts";
import { PositionCheck, type PositionCheckContext } from "./position-check.ts";
import { lookUpPositions } from "./position-lookup.ts";
import { ResponseMemory } from "./response-memory.ts";
import { TopicChange } from "./topic-change.ts";

type PartitionData = FetchResponse["responses"][number]["partitions"][number];

interface FetchLane {
  readonly nodeId: number;
  readonly lane: "fetch" | "fetch-second";
  session: FetchSession;
  isBusy: boolean;
}

interface Flight {
  readonly partition: AssignedPartition;
  readonly generation: number;
}

const versionWithTopicIds = 13;
const noBytes = Buffer.alloc(0);
/**
 * The second lane is a second connection to the same broker, for partitions whose records are needed soon. There, the broker waits for records only for
 * `fetchWaitMsMax` divided by this number.
 */
const secondLaneHaste = 10;
/**
 * A partition's records from one response take some 400 bytes of objects, however few they are. So their number is
 * limited too. A consumer that is behind on a trickle then fetches less often, and more at a time.
 */
const bufferBytesPerChunk = 2048;
/** One is handed out while the next is fetched. */
const chunksMin = 2;
/** A batch whose leader epoch is further ahead of the metadata is taken for damaged, without a wait for its leader. */
const epochLeadMax = 15;

export class Fetcher {
  /** Topics to which `autoOffsetReset` does not apply, because all their records are meant for this group. */
  readonly topicsFromBeginning = new Set<string>();
  readonly partitions = new Map<string, AssignedPartition>();
  readonly #cluster: ClusterClient;
  readonly #options: ResolvedConsumerOptions;
  readonly #onData: () => void;
  readonly #positions: PositionCheck;
  readonly #topicChange: TopicChange;
  readonly #detours: DamageDetours;
  readonly #lanes = new Map<number, readonly [FetchLane, FetchLane]>();
  /** By the brokers' ids. Empty without `gatherMsMax`. */
  readonly #gatherings = new Map<number, Gathering>();
  /** The ids of brokers from which nothing is fetched now. For each of them a timer is running that resumes fetching. */
  readonly #resting = new Set<number>();
  readonly #abort = new AbortController();
  readonly #stopListening: () => void;
  readonly #memory: ResponseMemory;
  #bufferedBytes = 0;
  /** How many bytes the fetches in flight can return at most. */
  #requestedBytes = 0;
  #isScheduled = false;
  #closed = false;
  /** An error that the program has not got yet. The program's next read throws the error and clears this field. */
  error: KafkaError | null = null;

  constructor(cluster: ClusterClient, options: ResolvedConsumerOptions, onData: () => void) {
    this.#cluster = cluster;
    this.#options = options;
    this.#memory = new ResponseMemory(this.partitions, options.bufferBytes);
    this.#onData = onData;
    const host: PositionCheckContext = {
      resetTarget: (topic) => this.resetTarget(topic),
      freed: (bytes) => this.freed(bytes),
      fail: (error) => this.#fail(error),
      onGap: options.onGap,
    };
    this.#positions = new PositionCheck(cluster, host);
    this.#topicChange = new TopicChange(cluster, host, options);
    this.#detours = new DamageDetours(cluster);
    this.#stopListening = cluster.metadata.onUpdate(() => this.schedule());
  }

  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /**
   * Looks for partitions to fetch at the end of the current round of the Node.js event loop. Call this when positions, pauses or buffered bytes have changed.
   */
  schedule(): void {
    if (this.#isScheduled || this.#closed) return;
    this.#isScheduled = true;
    this.#cluster.context.timers.atTurnEnd(() => {
      this.#isScheduled = false;
      if (!this.#closed) this.#pump();
    });
  }

  /** Call this when buffered records have been handed out or dropped. */
  freed(bytes: number): void {
    this.#bufferedBytes -= bytes;
    this.schedule();
  }

  /** Call this when a buffered batch is damaged. Returns whether to drop it, because it will be fetched again. */
  retries(partition: AssignedPartition, error: CorruptBatchError): boolean {
    return this.#detours.retries(partition, partition.sourceNodeId, error);
  }

  /** Cancels requests in flight and closes the fetch sessions. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#stopListening();
    this.#abort.abort(clientError("CLIENT_CLOSED", "the consumer is closed"));
    for (const lane of [...this.#lanes.values()].flat()) {
      const session = lane.session.closing();
      const connection = this.#cluster.readyConnection(lane.nodeId, lane.lane);
      if (session === null || connection === null || lane.isBusy) continue;
      const body = { ...session, maxWaitMs: 0, minBytes: 0, maxBytes: 0 };
      await connection.request(ApiKey.Fetch, body, { timeoutMs: 1000 }).catch(() => {});
    }
  }

  #pump(): void {
    const { clock, deadlines } = this.#cluster.context;
    const now = clock.monotonicMs();
    const byNode = new Map<number, AssignedPartition[]>();
    const toReset: AssignedPartition[] = [];
    const toCheck: AssignedPartition[] = [];
    for (const partition of this.partitions.values()) {
      if (partition.isChecking || this.#topicChange.isPending(partition)) continue;
      const isUnsure = this.#isUnsure(partition);
      const isWanted = partition.reset === null ? isUnsure || this.#isFetchable(partition) : !partition.isResetting;
      if (!isWanted) continue;
      if (partition.notBeforeMs > now) {
        deadlines.after(partition.notBeforeMs - now, () => this.schedule());
        continue;
      }
      if (partition.reset !== null) {
        toReset.push(partition);
        continue;
      }
      if (isUnsure) {
        toCheck.push(partition);
        continue;
      }
      const nodeId = this.#nodeFor(partition, now);
      if (nodeId < 0) continue;
      const group = byNode.get(nodeId);
      if (group === undefined) byNode.set(nodeId, [partition]);
      else group.push(partition);
    }
    if (toReset.length > 0) void this.#reset(toReset);
    if (toCheck.length > 0) void this.#check(toCheck);
    for (const [nodeId, partitions] of byNode) {
      if (this.#isResting(nodeId, partitions, now)) continue;
      const lane = this.#lanesOf(nodeId).find(({ isBusy }) => !isBusy);
      if (lane !== undefined) void this.#fetch(lane, partitions);
    }
  }

  /**
   * Whether the partition has a new leader whose log may lack records that the consumer has read. The consumer then asks that leader before it fetches more.
   */
  #isUnsure(partition: AssignedPartition): boolean {
    const { fetchOffset, isFetching, isPaused, isStarting, reset } = partition;
    if (reset !== null || fetchOffset < 0 || isFetching || isPaused || isStarting) return false;
    return this.#positions.isDue(partition);
  }

  async #check(partitions: readonly AssignedPartition[]): Promise<void> {
    await this.#positions.check(partitions, this.#abort.signal);
    this.#onData();
    this.schedule();
  }

  /** Whether the broker throttles the consumer, or records are gathering there. Other brokers are still asked meanwhile. */
  #isResting(nodeId: number, partitions: readonly AssignedPartition[], now: number): boolean {
    const gatheringMs = (this.#gatherings.get(nodeId)?.endMs ?? now) - now;
    const gathers = gatheringMs > 0 && partitions.every((partition) => this.#isAtEnd(partition));
    const leftMs = Math.max(this.#cluster.throttleLeftMs(nodeId, "fetch"), gathers ? gatheringMs : 0);
    if (leftMs > 0 && !this.#resting.has(nodeId)) {
      this.#resting.add(nodeId);
      this.#cluster.context.deadlines.after(leftMs, () => {
        this.#resting.delete(nodeId);
        this.schedule();
      });
    }
    return leftMs > 0;
  }

  #isAtEnd({ fetchOffset, progress }: AssignedPartition): boolean {
    if (progress === null) return false;
    return fetchOffset >= (this.#options.isReadCommitted ? progress.lastStableOffset : progress.highWatermark);
  }

  #onRecords(nodeId: number): void {
    const { gatherMsMax } = this.#options;
    if (gatherMsMax === 0) return;
    if (!this.#gatherings.has(nodeId)) this.#gatherings.set(nodeId, new Gathering(gatherMsMax));
    this.#gatherings.get(nodeId)!.onBatch(this.#cluster.context.clock.monotonicMs());
  }

  #isFetchable(partition: AssignedPartition): boolean {
    if (partition.isPaused || partition.isFetching || partition.isStarting || partition.endsInDamage) return false;
    if (partition.fetchOffset < 0) {
      this.#fail(clientError("CLIENT_NO_POSITION", `${partition.key} has no position, and autoOffsetReset is none`));
      partition.notBeforeMs = this.#cluster.context.clock.monotonicMs() + this.#cluster.context.options.retryBackoffMs;
      return false;
    }
    if (partition.fetchOffset >= partition.fetchLimit) return false;
    const { bufferBytes, partitionBufferBytes } = this.#options;
    const chunksMax = Math.max(chunksMin, bufferBytes / bufferBytesPerChunk / this.partitions.size);
    return partition.bufferedBytes < partitionBufferBytes && partition.chunkCount < chunksMax;
  }

  #lanesOf(nodeId: number): readonly [FetchLane, FetchLane] {
    let lanes = this.#lanes.get(nodeId);
    if (lanes === undefined) {
      lanes = [
        { nodeId, lane: "fetch", session: new FetchSession(), isBusy: false },
        { nodeId, lane: "fetch-second", session: new FetchSession(), isBusy: false },
      ];
      this.#lanes.set(nodeId, lanes);
    }
    return lanes;
  }

  /** The broker to fetch from: the leader, or the follower that it named; -1 if unknown. */
  #nodeFor(partition: AssignedPartition, now: number): number {
    const { metadata } = this.#cluster;
    if (partition.preferredReplica >= 0) {
      const isGood = partition.preferredReplicaUntilMs > now && metadata.brokers.has(partition.preferredReplica);
      if (isGood) return partition.preferredReplica;
      partition.preferredReplica = -1;
    }
    metadata.touch(partition.topic);
    const leaderId = metadata.partition(partition.topic, partition.partition)?.leaderId ?? -1;
    if (leaderId >= 0) return leaderId;
    const refusal = metadata.refusal(partition.topic);
    if (refusal !== undefined && !refusal.retriable) this.#fail(refusal);
    metadata.requestRefresh();
    return -1;
  }

  async #fetch(lane: FetchLane, partitions: readonly AssignedPartition[]): Promise<void> {
    const { fetchBytesMin, fetchWaitMsMax, fetchBytesMax, partitionBytesMax, bufferBytes } = this.#options;
    const room = bufferBytes - this.#bufferedBytes - this.#requestedBytes;
    if (room <= 0) return;
    const maxBytes = Math.min(fetchBytesMax, room);
    const flights = new Map<string, Flight>();
    const targets: FetchTarget[] = partitions.map((partition) => {
      flights.set(partition.key, { partition, generation: partition.generation });
      partition.isFetching = true;
      // A partition that was assigned again has to learn its end offset, also if it gets no new records.
      if (partition.progress === null) lane.session.requireAnswer(partition.key);
      return {
        topic: partition.topic,
        topicId: this.#cluster.metadata.topic(partition.topic)?.id ?? uuidZero,
        partition: partition.partition,
        fetchOffset: partition.requestOffset,
        leaderEpoch: this.#cluster.metadata.partition(partition.topic, partition.partition)?.leaderEpoch ?? -1,
        bytesMax: partitionBytesMax,
      };
    });
    lane.isBusy = true;
    const expectedBytes = Math.min(maxBytes, partitionBytesMax * targets.length);
    this.#requestedBytes += expectedBytes;
    try {
      // After an `await`, the request would need a further round of the event loop to be sent.
      const connection =
        this.#cluster.connectionNow(lane.nodeId, lane.lane) ??
        (await this.#cluster.connection(lane.nodeId, lane.lane, this.#abort.signal));
      const body = {
        maxWaitMs: lane.lane === "fetch" ? fetchWaitMsMax : Math.ceil(fetchWaitMsMax / secondLaneHaste),
        minBytes: fetchBytesMin,
        maxBytes,
        isolationLevel: this.#options.isReadCommitted ? 1 : 0,
        rackId: this.#options.rack,
        ...lane.session.build(targets),
      };
      const versionMax = lane.session.hasAllTopicIds ? undefined : versionWithTopicIds - 1;
      const timeoutMs = this.#cluster.context.options.requestTimeoutMs + fetchWaitMsMax;
      const answer = await connection.request(ApiKey.Fetch, body, { versionMax, timeoutMs });
      this.#requestedBytes -= expectedBytes;
      this.#land(flights);
      if (!this.#closed) this.#onAnswer(lane, flights, answer.body);
    } catch (error) {
      this.#requestedBytes -= expectedBytes;
      this.#land(flights);
      this.#onFailure(lane, flights, error);
    } finally {
      lane.isBusy = false;
      this.schedule();
    }
  }

  #land(flights: ReadonlyMap<string, Flight>): void {
    for (const { partition, generation } of flights.values()) {
      // A seek, for example, changes the partition's generation and makes this fetch outdated. A newer fetch may already be in flight, and `isFetching` belongs
      // to that one.
      if (partition.generation === generation) partition.isFetching = false;
    }
  }

  #onFailure(lane: FetchLane, flights: ReadonlyMap<string, Flight>, error: unknown): void {
    if (this.#closed) return;
    if (!(error instanceof KafkaError)) throw error;
    lane.session.onFailure();
    if (error.retriable) this.#cluster.metadata.requestRefresh();
    else this.#fail(error);
    this.#delay(flights, (flight) => {
      flight.partition.preferredReplica = -1;
    });
  }

  #delay(flights: ReadonlyMap<string, Flight>, also?: (flight: Flight) => void): void {
    const { clock, options } = this.#cluster.context;
    for (const flight of flights.values()) {
      flight.partition.notBeforeMs = clock.monotonicMs() + options.retryBackoffMs;
      also?.(flight);
    }
  }

  #onAnswer(lane: FetchLane, flights: ReadonlyMap<string, Flight>, answer: FetchResponse): void {
    if (!lane.session.onAnswer(answer.errorCode, answer.sessionId)) {
      const { retriable } = errorOf(answer.errorCode);
      if (!retriable) this.#fail(errorFromCode(answer.errorCode, "Fetch"));
      if (answer.errorCode !== ErrorCode.FETCH_SESSION_ID_NOT_FOUND) {
        this.#cluster.metadata.requestRefresh();
        this.#delay(flights);
      }
      return;
    }
    let hasData = false;
    let responseBytes = 0;
    for (const response of answer.responses) {
      const topic = response.topic !== "" ? response.topic : lane.session.topicName(response.topicId);
      if (topic === undefined) continue;
      for (const data of response.partitions) {
        const flight = flights.get(topicPartitionKey(topic, data.partitionIndex));
        if (flight === undefined || flight.partition.isRevoked) continue;
        if (flight.partition.generation !== flight.generation) continue;
        hasData = this.#onPartition(lane.nodeId, flight.partition, data, answer) || hasData;
        if (responseBytes === 0 && data.records?.length) responseBytes = data.records.buffer.byteLength;
      }
    }
    this.#memory.onResponse(responseBytes);
    if (responseBytes > 0) this.#onRecords(lane.nodeId);
    if (hasData) this.#onData();
  }

  /** Processes the answer for one partition. Returns true if the answer has something for a program that waits for messages. */
  #onPartition(nodeId: number, partition: AssignedPartition, data: PartitionData, answer: FetchResponse): boolean {
    if (data.errorCode !== ErrorCode.NONE) {
      this.#onPartitionError(partition, data, answer);
      if (data.errorCode === ErrorCode.CORRUPT_MESSAGE)
        this.#onDamage(nodeId, partition, corruptMessageError(partition, Number(data.soundStartOffset)));
      return false;
    }
    if (data.preferredReadReplica >= 0) {
      const { clock, options } = this.#cluster.context;
      partition.preferredReplica = data.preferredReadReplica;
      partition.preferredReplicaUntilMs = clock.monotonicMs() + options.metadataAgeMsMax;
    }
    const records = data.records ?? noBytes;
    partition.isOutOfRange = false;
    const knownEpoch = this.#cluster.metadata.partition(partition.topic, partition.partition)?.leaderEpoch ?? -1;
    if (this.#isOfNewLeader(partition, records, knownEpoch)) return false;
    const aborted = (data.abortedTransactions ?? []).map(({ producerId, firstOffset }) => ({
      producerId: Number(producerId),
      firstOffset: Number(firstOffset),
    }));
    const progress = {
      highWatermark: numberFromInt64(data.highWatermark) ?? -1,
      lastStableOffset: numberFromInt64(data.lastStableOffset) ?? -1,
      logStartOffset: numberFromInt64(data.logStartOffset) ?? -1,
    };
    const added = partition.addRecords(records, aborted, progress, {
      nodeId,
      checksOrder: this.#options.checkCrcs,
      leaderEpochMax: knownEpoch < 0 ? Number.POSITIVE_INFINITY : knownEpoch,
    });
    if (added instanceof KafkaError) {
      this.#onDamage(nodeId, partition, added);
      this.#delay(new Map([["", { partition, generation: 0 }]]));
      return false;
    }
    this.#bufferedBytes += added;
    // The program is woken even if no records came, because it may be waiting for a change of the end offset or the high watermark.
    return true;
  }

  /**
   * Whether the records have a later leader epoch than the leader in the metadata. The election of that new leader may have truncated the log, so the records
   * are dropped and fetched again after the position check.
   */
  #isOfNewLeader(partition: AssignedPartition, records: Buffer, known: number): boolean {
    if (partition.epochs.last < 0 || records.length < batchHeaderBytes) return false;
    const epoch = leaderEpochAt(records, 0);
    if (known < 0 || epoch <= known) return false;
    // No checksum covers the epoch, and no leader would ever come for a damaged one.
    if (epoch > known + epochLeadMax || epoch === partition.awaitedEpoch || isEpochAboveNext(records, 0)) return false;
    partition.awaitedEpoch = epoch;
    this.#cluster.metadata.noteLeaderEpoch(partition.topic, partition.partition, epoch);
    return true;
  }

  #onPartitionError(partition: AssignedPartition, data: PartitionData, answer: FetchResponse): void {
    const { clock, options } = this.#cluster.context;
    const error = errorFromCode(data.errorCode, `${partition.key} at offset ${partition.fetchOffset}`);
    partition.notBeforeMs = clock.monotonicMs() + options.retryBackoffMs;
    if (data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return this.#outOfRange(partition, error);
    const { leaderId, leaderEpoch } = data.currentLeader;
    const endpoint = answer.nodeEndpoints.find(({ nodeId }) => nodeId === leaderId) ?? null;
    const hint = { leaderId, leaderEpoch, endpoint };
    if (this.#cluster.metadata.applyLeaderHint(partition.topic, partition.partition, hint)) partition.notBeforeMs = 0;
    else if (error.retriable) this.#cluster.metadata.requestRefresh();
    partition.preferredReplica = -1;
    if (!error.retriable) this.#fail(error);
  }

  #onDamage(nodeId: number, partition: AssignedPartition, error: CorruptBatchError): void {
    // The buffered records come first. They may have damage of their own, from which this fetch offset stems.
    if (!partition.hasData && !this.#detours.retries(partition, nodeId, error)) this.#fail(error);
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE. If a follower gave this answer, it may merely lag behind, so the partition is fetched from the leader again. If the leader
   * gave it, retention or a truncation has removed the offset.
   */
  #outOfRange(partition: AssignedPartition, error: KafkaError): void {
    if (partition.preferredReplica >= 0) {
      partition.preferredReplica = -1;
      return;
    }
    if (partition.isOverlapping) {
      partition.isOverlapping = false;
      return;
    }
    // Do nothing while records are buffered: they come before the offset that is out of range, so the program gets them first. The partition is then fetched
    // again, with the same error.
    if (partition.hasData) return;
    // A restore may not have got as far as the position yet.
    if (this.#cluster.metadata.topic(partition.topic)?.isRestoring) return this.#cluster.metadata.requestRefresh();
    // Brokers that do not fence by leader epoch also answer OFFSET_OUT_OF_RANGE after an election has truncated the log. So check first whether the leader's
    // log still contains the position.
    if (!partition.isOutOfRange && partition.epochs.last >= 0) {
      partition.isOutOfRange = true;
      partition.leaderEpochChecked = -1;
      partition.notBeforeMs = 0;
      return;
    }
    const target = this.resetTarget(partition.topic);
    if (target === null) return this.#fail(error);
    this.#cluster.context.logger.info(
      { topic: partition.topic, partition: partition.partition, offset: partition.fetchOffset },
      "the offset is out of range: the position is reset",
    );
    this.freed(partition.requireReset(target, { offset: partition.fetchOffset, isRecreated: false }));
  }

  /** Where reading starts according to `autoOffsetReset`. Null for "none": the program has to decide. */
  resetTarget(topic: string): ResetTarget | null {
    if (this.topicsFromBeginning.has(topic)) return "earliest";
    const autoOffsetReset = this.#options.autoOffsetResetByTopic.get(topic) ?? this.#options.autoOffsetReset;
    if (autoOffsetReset === "none") return null;
    if (typeof autoOffsetReset === "string") return autoOffsetReset;
    if ("timestamp" in autoOffsetReset) return { timestamp: autoOffsetReset.timestamp };
    return { timestamp: this.#cluster.context.clock.wallMs() - autoOffsetReset.byDurationMs };
  }

  async #reset(partitions: readonly AssignedPartition[]): Promise<void> {
    const { isReadCommitted, onGap } = this.#options;
    const options = { isReadCommitted, signal: this.#abort.signal };
    const outcome = await lookUpPositions(this.#cluster, partitions, options, onGap);
    if (this.#closed) return;
    if (outcome instanceof KafkaError) this.#fail(outcome);
    else this.freed(outcome);
    this.#onData();
    this.schedule();
  }

  #fail(error: KafkaError): void {
    this.error ??= error;
    this.#onData();
  }
}
