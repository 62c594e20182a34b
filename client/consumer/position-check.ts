// Checks whether the leader's log still has the records that this consumer has read (KIP-320). After an unclean election, the new leader may have lost some of
// them, and have other records at the same offsets. The consumer would then skip these other records. To prevent that, the consumer takes the leader epoch of
// the last record that it has read, and asks the leader where this epoch ends in the leader's log. It asks when a partition gets a new leader, and when a
// position is set together with a leader epoch. Until the leader answers, nothing of that partition is fetched or handed out.
import { groupByTopic } from "@blumfeld/core/base";
import { ApiKey, ErrorCode, type ResponseOf } from "@blumfeld/core/protocol";
import { errorFromCode, KafkaError } from "../base/errors.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { AssignedPartition, ResetTarget } from "./assigned-partition.ts";
import { LogTruncatedError, type LogTruncation } from "./log-truncated.ts";
import type { PositionGap } from "./position-gap.ts";

type EpochEnd = ResponseOf<typeof ApiKey.OffsetForLeaderEpoch>["topics"][number]["partitions"][number];

export interface PositionCheckContext {
  /**
   * Returns where to continue if the leader's log no longer has the records that were read, and the leader cannot tell where its log begins to differ. Null:
   * the program has to decide, so it gets an error.
   */
  resetTarget(topic: string): ResetTarget | null;
  /** Called with the number of buffered bytes that were dropped. */
  freed(bytes: number): void;
  fail(error: KafkaError): void;
  readonly onGap?: ((gap: PositionGap) => void) | undefined;
}

interface Question {
  readonly partition: AssignedPartition;
  readonly generation: number;
  /** The partition's leader epoch in the metadata. The request contains it, so that a leader with another epoch refuses the request. */
  readonly leaderEpoch: number;
}

/**
 * The lowest version of OffsetForLeaderEpoch that is used. For earlier versions (brokers before Kafka 2.3), a client needs a permission on the cluster that
 * consumers usually lack.
 */
const versionMin = 3;

export class PositionCheck {
  readonly #cluster: ClusterClient;
  readonly #host: PositionCheckContext;

  constructor(cluster: ClusterClient, host: PositionCheckContext) {
    this.#cluster = cluster;
    this.#host = host;
  }

  /** Whether a new leader has to be asked: the partition has got one since the last check, and the epoch of the last record that was read is known. */
  isDue(partition: AssignedPartition): boolean {
    const leader = this.#cluster.metadata.partition(partition.topic, partition.partition);
    if (leader === undefined || leader.leaderId < 0 || leader.leaderEpoch < 0) return false;
    if (leader.leaderEpoch === partition.leaderEpochChecked) return false;
    if (partition.epochs.last >= 0) return true;
    partition.leaderEpochChecked = leader.leaderEpoch;
    return false;
  }

  /**
   * Asks each leader, with one request, whether its log still has the records that were read from these partitions. Where it does not, moves the position back.
   */
  async check(partitions: readonly AssignedPartition[], signal: AbortSignal): Promise<void> {
    const byLeader = new Map<number, Question[]>();
    for (const partition of partitions) {
      const { leaderEpoch, leaderId } = this.#cluster.metadata.partition(partition.topic, partition.partition)!;
      const question = { partition, generation: partition.generation, leaderEpoch };
      partition.isChecking = true;
      const list = byLeader.get(leaderId);
      if (list === undefined) byLeader.set(leaderId, [question]);
      else list.push(question);
    }
    await Promise.all([...byLeader].map(([leaderId, questions]) => this.#ask(leaderId, questions, signal)));
  }

  async #ask(leaderId: number, questions: readonly Question[], signal: AbortSignal): Promise<void> {
    let ends: ReadonlyMap<string, EpochEnd> | null = null;
    let failure: KafkaError | null = null;
    try {
      ends = await this.#endsOf(leaderId, questions, signal);
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof KafkaError)) throw error;
      failure = error;
    }
    const truncations: LogTruncation[] = [];
    for (const question of questions) {
      const { generation, partition } = question;
      // The answer no longer applies: the program has called `seek`, or the partition is no longer assigned.
      if (partition.generation !== generation) continue;
      partition.isChecking = false;
      const end = ends?.get(partition.key);
      if (failure === null && ends === null) partition.leaderEpochChecked = question.leaderEpoch;
      else if (end === undefined || end.errorCode !== ErrorCode.NONE)
        this.#retry(
          partition,
          failure ?? errorFromCode(end?.errorCode ?? ErrorCode.LEADER_NOT_AVAILABLE, partition.key),
        );
      else truncations.push(...this.#judge(question, end));
    }
    if (truncations.length > 0) this.#host.fail(new LogTruncatedError(truncations));
  }

  /**
   * Asks the leader where each epoch ends in its log. Returns null if the broker does not support this request: the consumer then keeps its positions without
   * this check.
   */
  async #endsOf(
    leaderId: number,
    questions: readonly Question[],
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, EpochEnd> | null> {
    const { requestTimeoutMs } = this.#cluster.context.options;
    const connection = await this.#cluster.connection(leaderId, "main", signal, requestTimeoutMs);
    if ((connection.versions.get(ApiKey.OffsetForLeaderEpoch)?.maxVersion ?? 0) < versionMin) return null;
    const places = questions.map(({ leaderEpoch, partition: { epochs, partition, topic } }) => ({
      topic,
      partition,
      currentLeaderEpoch: leaderEpoch,
      leaderEpoch: epochs.last,
    }));
    const topics = [...groupByTopic(places)].map(([topic, partitions]) => ({ topic, partitions }));
    // Replica id -1: the request comes from a client, not from a replica.
    const { body } = await connection.request(ApiKey.OffsetForLeaderEpoch, { replicaId: -1, topics }, { signal });
    return new Map(
      body.topics.flatMap(({ partitions, topic }) =>
        partitions.map((end) => [`${topic}-${end.partition}`, end] as const),
      ),
    );
  }

  #retry(partition: AssignedPartition, error: KafkaError): void {
    const { clock, options } = this.#cluster.context;
    partition.notBeforeMs = clock.monotonicMs() + options.retryBackoffMs;
    if (error.retriable) this.#cluster.metadata.requestRefresh();
    else this.#host.fail(error);
  }

  /**
   * Compares the leader's answer with the epochs of the records that were read. If the leader's log differs before the position, moves the position back to
   * where both still agree. Returns the truncation if the program has to decide where to continue; otherwise an empty list.
   */
  #judge({ leaderEpoch, partition }: Question, end: EpochEnd): LogTruncation[] {
    const { epochs, fetchOffset, partition: index, position, topic } = partition;
    const endOffset = Number(end.endOffset);
    // The leader's answer contains an epoch if its log has records of the epoch that it was asked about, or of an earlier one. Without an epoch in the answer,
    // nobody knows where the leader's log begins to differ from the records that were read.
    const isKnown = endOffset >= 0 && end.leaderEpoch >= 0;
    const sameUntil = isKnown ? epochs.sameUntil(fetchOffset, end.leaderEpoch, endOffset) : -1;
    partition.leaderEpochChecked = leaderEpoch;
    if (sameUntil >= fetchOffset) return [];
    const target = this.#host.resetTarget(topic);
    if (sameUntil < position) {
      if (target === null) return [this.#refuse(partition, isKnown ? sameUntil : null, end.leaderEpoch)];
      this.#cluster.context.logger.warn(
        { topic, partition: index, position, goesTo: isKnown ? sameUntil : target },
        "the log was truncated below this consumer's position after a leader election: the consumer reads again from the offset where the logs differ",
      );
    }
    if (isKnown) this.#host.freed(partition.truncate(sameUntil, end.leaderEpoch));
    else this.#host.freed(partition.requireReset(target!, { offset: position, isRecreated: false }));
    if (isKnown && sameUntil < position)
      this.#tell({
        topic,
        partition: index,
        reason: "beyondEnd",
        offset: position,
        nextOffset: partition.position,
        isTruncation: true,
      });
    // The position has moved back. The last record before it may be from an earlier epoch than `end.leaderEpoch`. The leader's answer does not tell whether the
    // leader's log has that record. So the leader must be asked again, this time for the end of the earlier epoch.
    const isSettled = epochs.last < 0 || epochs.last >= end.leaderEpoch;
    partition.leaderEpochChecked = isSettled ? leaderEpoch : -1;
    return [];
  }

  #tell(gap: PositionGap): void {
    try {
      this.#host.onGap?.(gap);
    } catch (error) {
      this.#cluster.context.programLogger.warn({ error: String(error) }, "onGap has thrown");
    }
  }

  /** Stops handing out the partition's messages. Each read throws LogTruncatedError until the program calls `seek`. */
  #refuse(partition: AssignedPartition, divergentOffset: number | null, leaderEpoch: number): LogTruncation {
    const { clock, options } = this.#cluster.context;
    const { partition: index, position, topic } = partition;
    this.#host.freed(partition.truncate(position, leaderEpoch));
    partition.leaderEpochChecked = -1;
    partition.notBeforeMs = clock.monotonicMs() + options.retryBackoffMs;
    return { topic, partition: index, position, divergentOffset, leaderEpoch };
  }
}
