// The transaction coordinator on this broker: a shard for each partition of `__transaction_state` that it leads, the producer ids, the markers that end
// transactions, and the check that a write belongs to a transaction.
import type { Timers } from "@blumfeld/core/base";
import {
  type AddPartitionsInput,
  type Decision,
  type EndTransactionInput,
  type InitProducerInput,
  memberErrorOfAppend,
  type ProducerAnswer,
  type Transaction,
  type TransactionConfig,
  type TransactionEntry,
  type TransactionInput,
  TransactionShard,
  type TransactionTimer,
} from "@blumfeld/core/coordinator";
import { transactionStateTopic } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { RequestError } from "../base/request-context.ts";
import type { Partition } from "../partition/partition.ts";
import type { BrokerParts } from "../parts.ts";
import { CommitHolds } from "./commit-holds.ts";
import { CoordinatorShards } from "./coordinator-shards.ts";
import type { GroupCoordinator } from "./group-coordinator.ts";
import { transactionConfigFrom } from "./transaction-config-source.ts";
import { MarkerSender } from "./transaction-marker-sender.ts";
import { TransactionMarkers } from "./transaction-markers.ts";
import { ProduceVerifier } from "./transaction-verifier.ts";

export type ProducerOutcome =
  | { readonly errorCode: number; readonly producer: null }
  | { readonly errorCode: 0; readonly producer: Extract<ProducerAnswer, { kind: "producer" }> };

export class TransactionCoordinator {
  readonly host: CoordinatorShards<TransactionShard, TransactionEntry, TransactionTimer>;
  readonly config: TransactionConfig;
  readonly markers: TransactionMarkers;
  readonly verifier: ProduceVerifier;
  readonly holds: CommitHolds;
  private readonly parts: BrokerParts;
  private readonly sender: MarkerSender;
  private readonly completions: Completions;

  constructor(parts: BrokerParts, groups: GroupCoordinator["host"]) {
    this.parts = parts;
    this.config = transactionConfigFrom(parts);
    this.markers = new TransactionMarkers(parts, groups);
    this.sender = new MarkerSender(parts, this.markers);
    this.completions = new Completions(parts.timers);
    const { config } = this;
    this.host = new CoordinatorShards<TransactionShard, TransactionEntry, TransactionTimer>(
      {
        topic: transactionStateTopic,
        create: ({ undo, timers, partition }) =>
          new TransactionShard({
            undo,
            timers,
            config,
            sendMarkers: (transaction) => this.sendMarkers(partition, transaction),
          }),
      },
      parts,
    );
    this.holds = new CommitHolds(parts, () => [...this.host.shards()]);
    this.verifier = new ProduceVerifier(parts, this);
  }

  async initProducer(ask: Omit<InitProducerInput, "freshProducerId">): Promise<ProducerOutcome> {
    return this.withProducerId(
      ask.transactionalId,
      "InitProducerId",
      (freshProducerId) => (shard, nowMs) => shard.initProducer({ ...ask, freshProducerId }, nowMs),
    );
  }

  async endTransaction(ask: Omit<EndTransactionInput, "freshProducerId">): Promise<ProducerOutcome> {
    return this.retryWhileCompleting(
      ask.transactionalId,
      () =>
        this.withProducerId(
          ask.transactionalId,
          "EndTxn",
          (freshProducerId) => (shard, nowMs) => shard.endTransaction({ ...ask, freshProducerId }, nowMs),
          ask.isCommit,
        ),
      ({ errorCode }) => errorCode,
    );
  }

  async addPartitions(ask: AddPartitionsInput): Promise<number> {
    return this.retryWhileCompleting(
      ask.transactionalId,
      () => this.addPartitionsAtOnce(ask),
      (errorCode) => errorCode,
    );
  }

  /**
   * Calls `attempt` again as long as the coordinator is still completing the previous transaction of this transactional id, but no longer than
   * `add.partitions.to.txn.retry.backoff.max.ms`.
   *
   * Without these retries, a producer that was replaced by a newer one might never learn that it is fenced. Each of its requests could come just when a
   * transaction of the newer producer is being completed. The old producer would then only be told to try again.
   */
  private async retryWhileCompleting<Answer>(
    transactionalId: string,
    attempt: () => Promise<Answer>,
    errorCodeOf: (answer: Answer) => number,
  ): Promise<Answer> {
    const { clock, cluster } = this.parts;
    const untilMs = clock.monotonicMs() + cluster.settings.get("add.partitions.to.txn.retry.backoff.max.ms");
    for (;;) {
      const answer = await attempt();
      if (errorCodeOf(answer) !== ErrorCode.CONCURRENT_TRANSACTIONS || clock.monotonicMs() >= untilMs) return answer;
      await this.completions.next(transactionalId, cluster.settings.get("add.partitions.to.txn.retry.backoff.ms"));
    }
  }

  /**
   * Like `addPartitions`, but without retries. It is for requests of other brokers, which retry themselves. Such a request may name several transactions. If
   * this method retried, one transaction that cannot complete would delay the results of all others.
   */
  async addPartitionsAtOnce(ask: AddPartitionsInput): Promise<number> {
    const { errorCode, answer } = await this.write(ask.transactionalId, "AddPartitionsToTxn", (shard, nowMs) =>
      shard.addPartitions(ask, nowMs),
    );
    return answer ?? errorCode;
  }

  /**
   * Returns a function that tells for each partition whether it belongs to the transaction. If the transaction as a whole has an error, returns its code
   * instead.
   */
  verify(ask: TransactionInput): number | ((topic: string, partition: number) => boolean) {
    const shard = this.host.shardOf(ask.transactionalId);
    if (shard === null) return ErrorCode.NOT_COORDINATOR;
    let verdict: ReturnType<TransactionShard["verify"]> = ErrorCode.NOT_COORDINATOR;
    shard.read(
      "AddPartitionsToTxn",
      (state) => state.verify(ask),
      (outcome) => {
        verdict = "answer" in outcome ? outcome.answer : outcome.errorCode;
      },
    );
    return verdict;
  }

  private write<Answer>(
    transactionalId: string,
    what: string,
    decide: (shard: TransactionShard, nowMs: number) => Decision<Answer, TransactionEntry>,
  ): Promise<{ errorCode: number; answer?: Answer }> {
    return new Promise((resolve) => {
      this.host.write(transactionalId, what, decide, (outcome) => {
        if ("answer" in outcome) resolve({ errorCode: 0, answer: outcome.answer });
        else resolve({ errorCode: memberErrorOfAppend(outcome.errorCode) });
      });
    });
  }

  /**
   * Passes a request to the coordinator's state for this transactional id. If a new producer id is needed to answer, gets one from the controller, and passes
   * the request on once more.
   */
  private async withProducerId(
    transactionalId: string,
    what: string,
    decide: (
      freshProducerId: bigint | null,
    ) => (shard: TransactionShard, nowMs: number) => Decision<ProducerAnswer, TransactionEntry>,
    isCommit = false,
  ): Promise<ProducerOutcome> {
    let freshProducerId: bigint | null = null;
    for (;;) {
      while (isCommit && this.holds.isHeld) await this.holds.released();
      const { errorCode, answer } = await this.write(transactionalId, what, decide(freshProducerId));
      if (answer === undefined) return { errorCode, producer: null };
      if (answer.kind === "refused") return { errorCode: answer.errorCode, producer: null };
      if (answer.kind === "producer") return { errorCode: 0, producer: answer };
      try {
        freshProducerId = await this.parts.cluster.nextProducerId();
      } catch (error) {
        if (!(error instanceof RequestError)) throw error;
        // The controller gave no producer id, perhaps because a new controller is taking over. Clients retry after this error.
        return { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, producer: null };
      }
    }
  }

  private sendMarkers(partition: Partition, transaction: Transaction): void {
    const shard = this.host.shardAt(partition.index);
    if (shard === null) return;
    this.sender.send(transaction, partition.leaderEpoch, {
      isWanted: () => shard.currentState === "active",
      isRetired: shard.shard.isRetired(transaction),
      complete: (done) =>
        shard.write(
          "WriteTxnMarkers",
          (state, nowMs) => state.complete(transaction, nowMs),
          ({ errorCode }) => {
            done(errorCode);
            if (errorCode === ErrorCode.NONE) this.completions.notify(transaction.transactionalId);
          },
        ),
    });
  }
}

/** Lets requests wait, each for a short time, until the current transaction of a transactional id is complete. */
class Completions {
  private readonly timers: Timers;
  private readonly waiting = new Map<string, Set<() => void>>();

  constructor(timers: Timers) {
    this.timers = timers;
  }

  /** Resolves when a transaction of this transactional id completes, or after `waitMs`. */
  next(transactionalId: string, waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const waiting = this.waiting.get(transactionalId) ?? new Set();
      this.waiting.set(transactionalId, waiting);
      const finish = (): void => {
        timer.cancel();
        waiting.delete(finish);
        if (waiting.size === 0) this.waiting.delete(transactionalId);
        resolve();
      };
      const timer = this.timers.after(waitMs, finish);
      waiting.add(finish);
    });
  }

  notify(transactionalId: string): void {
    for (const finish of [...(this.waiting.get(transactionalId) ?? [])]) finish();
  }
}
