// Checks that a transactional write belongs to an open transaction (KIP-890), before the transaction's first batch in a partition. Clients of transactions v1
// have added the partition themselves; for clients of v2 this class adds it. Partitions that one producer writes in the same request are added together.
import { sleep } from "@blumfeld/core/base";
import { epochBumpVersion } from "@blumfeld/core/coordinator";
import { transactionStateTopic } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import type { TransactionVerifier } from "../base/interfaces.ts";
import type { BrokerParts } from "../parts.ts";
import { RemoteVerifier, type TransactionQuestion } from "./remote-verifier.ts";
import { type AddressParts, addressOfPartition, type ShardAddress } from "./shard-address.ts";
import type { TransactionCoordinator } from "./transaction-coordinator.ts";

/** The first version of Produce with which the broker itself adds partitions to transactions. */
const produceAddsFrom = 12;
/** The first version of Produce whose clients understand TRANSACTION_ABORTABLE. */
const abortableFrom = 11;
/**
 * From this version of TxnOffsetCommit on, the broker itself adds the partition to the transaction. From `offsetsAbortableFrom` on, clients understand
 * TRANSACTION_ABORTABLE.
 */
const offsetsAddFrom = 5;
const offsetsAbortableFrom = 4;

export interface WriteToVerify {
  readonly topic: string;
  readonly partition: number;
  readonly producerId: number;
  readonly producerEpoch: number;
}

type Parts = AddressParts & Pick<BrokerParts, "clock" | "cluster" | "timers">;

interface Asked {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly partitions: Map<string, number[]>;
  readonly answer: Promise<number>;
}

export class ProduceVerifier implements TransactionVerifier {
  private readonly parts: Parts;
  private readonly coordinator: TransactionCoordinator;
  /** The partitions that the current request has named so far for one producer. They are added to its transaction together. Null if there are none. */
  private gathering: Asked | null = null;
  private readonly remote: RemoteVerifier;

  constructor(parts: Parts, coordinator: TransactionCoordinator) {
    this.parts = parts;
    this.coordinator = coordinator;
    this.remote = new RemoteVerifier(parts.timers);
  }

  verify(transactionalId: string | null, write: WriteToVerify, apiVersion: number): null | Promise<number> {
    if (transactionalId === null) return null;
    if (apiVersion >= produceAddsFrom) return this.add(transactionalId, write).then(producerErrorOfAdding);
    if (!this.parts.cluster.settings.get("transaction.partition.verification.enable")) return null;
    const code = this.check(transactionalId, write);
    if (typeof code !== "number") return code.then((later) => producerError(later, apiVersion >= abortableFrom));
    return code === ErrorCode.NONE ? null : Promise.resolve(producerError(code, apiVersion >= abortableFrom));
  }

  /** Checks whether group offsets may be committed as part of a transaction (TxnOffsetCommit), in the same way as for records of a produce request. */
  async verifyOffsets(transactionalId: string, write: WriteToVerify, apiVersion: number): Promise<number> {
    if (apiVersion >= offsetsAddFrom) return offsetsError(await this.add(transactionalId, write));
    if (!this.parts.cluster.settings.get("transaction.partition.verification.enable")) return ErrorCode.NONE;
    const code = await this.check(transactionalId, write);
    if (code === ErrorCode.TRANSACTION_ABORTABLE && apiVersion < offsetsAbortableFrom)
      return ErrorCode.INVALID_TXN_STATE;
    return offsetsError(code);
  }

  /** Returns 0 if the open transaction includes the partition, otherwise an error code. Returns a promise if another broker coordinates the transaction. */
  check(transactionalId: string, write: WriteToVerify): number | Promise<number> {
    const { producerEpoch, producerId, topic, partition } = write;
    const at = this.addressOf(transactionalId);
    if (at !== "here") {
      const partitions = new Map([[topic, [partition]]]);
      const question = { transactionalId, producerId, producerEpoch, verifyOnly: true, partitions };
      return this.remote.ask(at.peers, at.address, question);
    }
    const verdict = this.coordinator.verify({
      transactionalId,
      producerId: BigInt(write.producerId),
      producerEpoch,
    });
    if (typeof verdict === "number") return verdict;
    return verdict(topic, partition) ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE;
  }

  private addressOf(transactionalId: string): ShardAddress {
    const partition = this.coordinator.host.partitionOf(transactionalId);
    return partition === null ? "here" : addressOfPartition(this.parts, transactionStateTopic, partition);
  }

  /**
   * Adds the partition to the transaction, together with the other partitions that the same producer writes in this request. Resolves with an error code, 0 for
   * success.
   */
  add(transactionalId: string, write: WriteToVerify): Promise<number> {
    const { producerEpoch, producerId, topic, partition } = write;
    const open = this.gathering;
    const isSame =
      open !== null &&
      open.transactionalId === transactionalId &&
      open.producerId === producerId &&
      open.producerEpoch === producerEpoch;
    if (isSame) {
      const indexes = open.partitions.get(topic);
      if (indexes === undefined) open.partitions.set(topic, [partition]);
      else if (!indexes.includes(partition)) indexes.push(partition);
      return open.answer;
    }
    const partitions = new Map([[topic, [partition]]]);
    // This callback runs only after the request's handler has named all partitions of the request. Until then they are collected in `partitions`. So a single
    // call adds all of them to the transaction.
    const answer = Promise.resolve().then(() => {
      if (this.gathering === asked) this.gathering = null;
      if (this.addressOf(transactionalId) !== "here")
        return this.addAtOtherBroker({ transactionalId, producerId, producerEpoch, verifyOnly: false, partitions });
      return this.coordinator.addPartitions({
        transactionalId,
        producerId: BigInt(producerId),
        producerEpoch,
        partitions,
        clientVersion: epochBumpVersion,
      });
    });
    const asked: Asked = { transactionalId, producerId, producerEpoch, partitions, answer };
    this.gathering = asked;
    return answer;
  }

  /**
   * Asks the transaction's coordinator, which is on another broker, to add the partitions. If the coordinator is still completing the producer's previous
   * transaction, asks again, but no longer than `add.partitions.to.txn.retry.backoff.max.ms`.
   */
  private async addAtOtherBroker(question: TransactionQuestion): Promise<number> {
    const { clock, cluster, timers } = this.parts;
    const untilMs = clock.monotonicMs() + cluster.settings.get("add.partitions.to.txn.retry.backoff.max.ms");
    for (;;) {
      const at = this.addressOf(question.transactionalId);
      // The transaction's coordinator was on another broker, but has just moved to this one. After this error, the client sends its request again, and this
      // broker then asks its own coordinator.
      if (at === "here") return ErrorCode.NOT_COORDINATOR;
      const code = await this.remote.ask(at.peers, at.address, question);
      if (code !== ErrorCode.CONCURRENT_TRANSACTIONS || clock.monotonicMs() >= untilMs) return code;
      await sleep(timers, cluster.settings.get("add.partitions.to.txn.retry.backoff.ms"));
    }
  }
}

/**
 * Newer producers let the broker add partitions to their transactions. If that fails, this function translates the error for them. CONCURRENT_TRANSACTIONS
 * stays as it is, because these producers know this error. It means that their previous transaction is still being completed.
 */
function producerErrorOfAdding(code: number): number {
  return code === ErrorCode.CONCURRENT_TRANSACTIONS ? code : producerError(code, true);
}

/** Translates an error for producers. Where a retry may help, they get NOT_ENOUGH_REPLICAS, because every producer sends the batch again after this error. */
function producerError(code: number, knowsAbortable: boolean): number {
  switch (code) {
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH;
    case ErrorCode.TRANSACTION_ABORTABLE:
      return knowsAbortable ? code : ErrorCode.INVALID_TXN_STATE;
    case ErrorCode.CONCURRENT_TRANSACTIONS:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.NOT_COORDINATOR:
      return ErrorCode.NOT_ENOUGH_REPLICAS;
    default:
      return code;
  }
}

function offsetsError(code: number): number {
  switch (code) {
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH;
    case ErrorCode.NOT_COORDINATOR:
      // The transaction coordinator has moved to another broker. The client asked the group coordinator, which has not moved: with NOT_COORDINATOR the client
      // would look for another group coordinator.
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    default:
      return code;
  }
}
