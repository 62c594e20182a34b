// The transaction coordinator's shard for one partition of `__transaction_state`. Assigns producer ids and epochs to transactional ids, adds partitions to
// transactions, and ends them. The shard only determines the records and the answers: the node writes the markers, and the code in ../runtime writes the
// records.
//
// state           → state            cause
// (none), Empty,
// Complete*       → Empty            InitProducerId
// Empty, Complete*→ Ongoing          AddPartitionsToTxn, AddOffsetsToTxn, or the first write of a client of transactions v2
// Ongoing         → Prepare*         EndTxn
// Ongoing         → PrepareAbort     InitProducerId of another producer, or the timeout: both fence the transaction's producer
// Empty, Complete*→ PrepareAbort     EndTxn of a client of transactions v2 that does not know whether it wrote anything
// Ongoing         → Ongoing          InitProducerId that keeps a prepared transaction: the new producer will commit or abort it
// Prepare*        → Complete*        all markers are written
// Empty, Complete*→ (none)           the id was not used for transactional.id.expiration.ms
import { rareBranch } from "../../base/index.ts";
import { ErrorCode, transactionCoordinatorRecords } from "../../protocol/index.ts";
import { type Decision, type EncodedRecord, type Shard, UndoMap } from "../runtime/index.ts";
import { endTransition } from "./end-transition.ts";
import {
  hasPartitions,
  hasTimedOut,
  isDecided,
  isEpochExhausted,
  isKept,
  noPartitions,
  noProducerEpoch,
  noProducerId,
  ownerOf,
  type ProducerIdAndEpoch,
  producerEpochMax,
  producersOfEnd,
  type Transaction,
  type TransactionPartitions,
  timeoutMsNone,
  transactionOfValue,
  transactionValue,
  withPartitions,
} from "./transaction.ts";
import type { TransactionShardPorts, TransactionTimer } from "./transaction-config.ts";

/** How many expired transactional ids are removed in one step. The others follow immediately afterwards. */
const idsExpiredPerDecisionMax = 500;
/** A step also ends when its ids have so many bytes, because its tombstones must fit into one batch. */
const expiredIdsBytesMax = 256 * 1024;
const expiryKey = "id-expiry";
const flexibleValueFrom = 1;

/** A record of `__transaction_state`: the state of a transactional id, or null if the id was removed. */
export interface TransactionEntry {
  readonly transactionalId: string;
  readonly transaction: Transaction | null;
}

export type TransactionDecision<Answer> = Decision<Answer, TransactionEntry>;

/**
 * The answer to InitProducerId and EndTxn. "needs-producer-id" means that nothing has changed yet: the caller must repeat the request with an unused producer
 * id.
 */
export type ProducerAnswer =
  | ({
      readonly kind: "producer";
      /**
       * Set if the new producer has taken over a prepared transaction, which it must commit or abort. It contains the id and epoch of the producer that wrote
       * the transaction.
       */
      readonly kept?: ProducerIdAndEpoch;
    } & ProducerIdAndEpoch)
  | { readonly kind: "refused"; readonly errorCode: number }
  | { readonly kind: "needs-producer-id" };

export interface InitProducerInput {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  /** The client's previous producer id and epoch; null if it has none. */
  readonly expected: ProducerIdAndEpoch | null;
  readonly isTwoPhaseCommit: boolean;
  readonly keepsPrepared: boolean;
  /** An unused producer id, which the caller has to pass if the last answer was "needs-producer-id". */
  readonly freshProducerId: bigint | null;
}

export interface TransactionInput extends ProducerIdAndEpoch {
  readonly transactionalId: string;
}

export interface AddPartitionsInput extends TransactionInput {
  readonly partitions: TransactionPartitions;
  /** The transaction.version that the client uses. */
  readonly clientVersion: number;
}

export interface EndTransactionInput extends TransactionInput {
  readonly isCommit: boolean;
  readonly clientVersion: number;
  readonly freshProducerId: bigint | null;
}

export class TransactionShard implements Shard<TransactionEntry, TransactionTimer> {
  private readonly ports: TransactionShardPorts;
  private readonly byId: UndoMap<string, Transaction>;
  /** False while the log is being replayed. No timers are started until the whole log has been replayed. */
  private isLoaded = false;

  constructor(ports: TransactionShardPorts) {
    this.ports = ports;
    this.byId = new UndoMap(ports.undo);
  }

  transaction(transactionalId: string): Transaction | undefined {
    return this.byId.get(transactionalId);
  }

  get transactions(): MapIterator<Transaction> {
    return this.byId.values();
  }

  /** Whether the id is from before a recovery, which may have lost its later epochs. No epoch of it is safe then. */
  isRetired({ producerId }: ProducerIdAndEpoch): boolean {
    return producerId >= 0n && producerId < (this.ports.config.producerIdMin ?? 0);
  }

  // --- requests --------------------------------------------------------------------------------

  initProducer(ask: InitProducerInput, nowMs: number): TransactionDecision<ProducerAnswer> {
    const { config } = this.ports;
    if (ask.transactionalId === "") return refused(ErrorCode.INVALID_REQUEST);
    if (ask.isTwoPhaseCommit && !config.isTwoPhaseCommitEnabled)
      return refused(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    if (ask.keepsPrepared && !config.isTwoPhaseCommitEnabled) return refused(ErrorCode.UNSUPPORTED_VERSION);
    if (!ask.isTwoPhaseCommit && (ask.timeoutMs <= 0 || ask.timeoutMs > config.timeoutMsMax))
      return refused(ErrorCode.INVALID_TRANSACTION_TIMEOUT);
    if (ask.expected !== null && this.isRetired(ask.expected)) return refused(ErrorCode.PRODUCER_FENCED);
    const timeoutMs = ask.isTwoPhaseCommit ? timeoutMsNone : ask.timeoutMs;
    const known = this.byId.get(ask.transactionalId);
    if (known === undefined && ask.freshProducerId === null) return needsProducerId;
    const before = known ?? emptyTransaction(ask.transactionalId, ask.freshProducerId!);
    if (isDecided(before)) return refused(ErrorCode.CONCURRENT_TRANSACTIONS);
    if (ask.expected !== null && !isOwnProducer(before, ask.expected)) return refused(ErrorCode.PRODUCER_FENCED);
    switch (before.state) {
      case "Ongoing":
        if (ask.keepsPrepared) return keptBy(before, ask, this.isRetired(ownerOf(before)), nowMs);
        rareBranch("schedules", "a new producer aborts the open transaction of its predecessor");
        // Aborts the open transaction and raises the epoch to fence the old producer. The new producer does not get this epoch: its client is told to try
        // again, and then gets the next one.
        return this.fencingAbort(before, nowMs, concurrent);
      default:
        return this.nextProducer(before, ask, timeoutMs, nowMs);
    }
  }

  private nextProducer(
    before: Transaction,
    ask: InitProducerInput,
    timeoutMs: number,
    nowMs: number,
  ): TransactionDecision<ProducerAnswer> {
    const { expected, freshProducerId } = ask;
    const idle = {
      ...before,
      previousProducerId: before.producerId,
      nextProducerId: noProducerId,
      nextProducerEpoch: noProducerEpoch,
      timeoutMs,
      state: "Empty" as const,
      partitions: noPartitions,
      startMs: -1,
      updateMs: nowMs,
    };
    const isCurrent = expected === null || expected.producerEpoch === before.producerEpoch;
    const isLast = expected !== null && expected.producerEpoch === before.lastProducerEpoch;
    // No producer gets the highest epoch. It is only used to fence a producer with the second highest epoch, when the coordinator aborts its transaction. That
    // producer then continues with a new producer id.
    const isFencingEpoch = before.producerEpoch === producerEpochMax;
    const isExhausted = isCurrent ? isEpochExhausted(before.producerEpoch) : isLast && isFencingEpoch;
    if (isExhausted || this.isRetired(before)) {
      if (freshProducerId === null) return needsProducerId;
      const lastProducerEpoch = expected === null ? noProducerEpoch : before.producerEpoch;
      return decided({ ...idle, producerId: freshProducerId, producerEpoch: 0, lastProducerEpoch });
    }
    const bumped = before.producerEpoch + 1;
    if (expected === null) return decided({ ...idle, producerEpoch: bumped, lastProducerEpoch: noProducerEpoch });
    if (before.producerEpoch === noProducerEpoch || isCurrent)
      return decided({ ...idle, producerEpoch: bumped, lastProducerEpoch: before.producerEpoch });
    // `isLast`: the client has sent the epoch before the current one. Either it repeats a request whose response was lost, or the coordinator has aborted its
    // transaction and raised the epoch. In both cases, the current epoch belongs to this client, and it gets that epoch. If another producer had taken over the
    // transactional id, `lastProducerEpoch` would have been reset, and `isLast` would be false.
    return isLast ? decided(idle) : refused(ErrorCode.PRODUCER_FENCED);
  }

  /** Handles AddPartitionsToTxn and AddOffsetsToTxn: adds partitions to the transaction. The answer is an error code. */
  addPartitions(ask: AddPartitionsInput, nowMs: number): TransactionDecision<number> {
    if (this.isRetired(ask)) return { records: [], answer: ErrorCode.PRODUCER_FENCED };
    const before = this.byId.get(ask.transactionalId);
    if (before !== undefined && isDecided(before)) return { records: [], answer: ErrorCode.CONCURRENT_TRANSACTIONS };
    const problem = ownerProblem(before, ask);
    if (problem !== ErrorCode.NONE || before === undefined) return { records: [], answer: problem };
    const isOngoing = before.state === "Ongoing";
    if (isOngoing && hasPartitions(before.partitions, ask.partitions)) return { records: [], answer: ErrorCode.NONE };
    const transaction: Transaction = {
      ...before,
      previousProducerId: before.producerId,
      state: "Ongoing",
      partitions: withPartitions(before.partitions, ask.partitions),
      startMs: isOngoing ? before.startMs : nowMs,
      updateMs: nowMs,
      clientVersion: ask.clientVersion,
    };
    return { records: [entryOf(transaction)], answer: ErrorCode.NONE };
  }

  /**
   * Checks whether writes belong to the ongoing transaction. Returns an error code, or a function that tells whether a partition is part of the transaction.
   */
  verify(ask: TransactionInput): number | ((topic: string, partition: number) => boolean) {
    if (this.isRetired(ask)) return ErrorCode.PRODUCER_FENCED;
    const known = this.byId.get(ask.transactionalId);
    const problem = ownerProblem(known, ask);
    if (problem !== ErrorCode.NONE || known === undefined) return problem;
    if (isDecided(known)) return ErrorCode.CONCURRENT_TRANSACTIONS;
    return (topic, partition) => known.partitions.get(topic)?.includes(partition) ?? false;
  }

  /** Handles EndTxn from a client. The answer has the producer id and epoch for the client's next transaction. */
  endTransaction(ask: EndTransactionInput, nowMs: number): TransactionDecision<ProducerAnswer> {
    if (ask.transactionalId === "") return refused(ErrorCode.INVALID_REQUEST);
    if (this.isRetired(ask)) return refused(ErrorCode.PRODUCER_FENCED);
    const before = this.byId.get(ask.transactionalId);
    if (before === undefined) return refused(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
    const transition = endTransition(before, ask, nowMs);
    if (transition.kind === "needs-producer-id") return needsProducerId;
    if (transition.kind === "refused") return refused(transition.errorCode);
    if (transition.kind === "repeat") return { records: [], answer: producerOf(before) };
    const { transaction } = transition;
    return this.prepared(transaction, producerOf(completed(transaction, nowMs)));
  }

  /** Called when all markers of the transaction are written. The answer is false if this transaction was not waiting for markers. */
  complete(prepared: Transaction, nowMs: number): TransactionDecision<boolean> {
    const before = this.byId.get(prepared.transactionalId);
    const isSame =
      before !== undefined &&
      before.state === prepared.state &&
      before.producerId === prepared.producerId &&
      before.producerEpoch === prepared.producerEpoch;
    if (!isSame || !isDecided(before)) return { records: [], answer: false };
    return { records: [entryOf(completed(before, nowMs))], answer: true };
  }

  // --- called by the runtime -------------------------------------------------------------------

  encode(entry: TransactionEntry): EncodedRecord {
    const { transactionalId, transaction } = entry;
    const key = { transactionalId };
    if (transaction === null)
      return transactionCoordinatorRecords.encode({ type: "TransactionLog", key, valueVersion: 0, value: null });
    const value = transactionValue(transaction);
    if (this.ports.config.transactionVersion >= flexibleValueFrom)
      return transactionCoordinatorRecords.encode({ type: "TransactionLog", key, valueVersion: 1, value });
    const { previousProducerId, nextProducerId, nextProducerEpoch, clientTransactionVersion, ...plain } = value;
    return transactionCoordinatorRecords.encode({ type: "TransactionLog", key, valueVersion: 0, value: plain });
  }

  decode(key: Buffer, value: Buffer | null): TransactionEntry | null {
    const record = transactionCoordinatorRecords.decode(key, value);
    if (record === null) return null;
    const { transactionalId } = record.key;
    if (record.value === null) return { transactionalId, transaction: null };
    const transaction = transactionOfValue(transactionalId, record.value);
    return transaction === null ? null : { transactionalId, transaction };
  }

  replay(entry: TransactionEntry): void {
    const { transactionalId, transaction } = entry;
    if (transaction === null) this.byId.delete(transactionalId);
    else {
      const wasOngoing = this.byId.get(transactionalId)?.state === "Ongoing";
      this.byId.set(transactionalId, transaction);
      if (!this.isLoaded) return;
      if (transaction.state === "Empty") this.ports.timers.cancel(timeoutKey(transaction));
      else if (!wasOngoing && transaction.state === "Ongoing") this.startTimeout(transaction, transaction.startMs);
    }
  }

  /** Called for a transaction marker in the log. Does nothing: this topic has no transactional records, so a marker that a client wrote to it has no effect. */
  replayTransactionEnd(): void {}

  onLoaded(nowMs: number): void {
    this.isLoaded = true;
    for (const transaction of this.byId.values()) {
      if (isDecided(transaction)) this.ports.sendMarkers(transaction);
      else if (transaction.state === "Ongoing") this.startTimeout(transaction, nowMs);
    }
    this.scheduleExpiry(this.ports.config.idExpirationIntervalMs);
  }

  onUnloaded(): void {}

  onTimer(timer: TransactionTimer, nowMs: number, expiryMs = nowMs): TransactionDecision<void> {
    if (timer.kind === "id-expiry") return this.expire(expiryMs);
    const transaction = this.byId.get(timer.transactionalId);
    if (transaction === undefined || transaction.state !== "Ongoing") return nothing;
    if (hasTimedOut(transaction, nowMs) || timer.futureStartMs === transaction.startMs) {
      rareBranch("schedules", "a transaction times out");
      // The transaction has timed out and is aborted. Its timer is set again in case the abort cannot be written.
      this.ports.timers.set(timeoutKey(transaction), abortRetryMs, timer);
      return this.fencingAbort(transaction, nowMs, undefined);
    }
    this.startTimeout(transaction, nowMs);
    return nothing;
  }

  // --- private helpers -------------------------------------------------------------------------

  /**
   * Starts the timer of the transactional id. Each id has only one timer: if it is already running, nothing changes. If the timer finds a newer transaction
   * when it fires, it is set again for that transaction's timeout.
   */
  private startTimeout(transaction: Transaction, nowMs: number): void {
    const { startMs, timeoutMs, transactionalId } = transaction;
    if (timeoutMs === timeoutMsNone) return;
    const { timers } = this.ports;
    const key = timeoutKey(transaction);
    if (timers.has(key)) return;
    // After the clock has stepped back, the date would keep the transaction open too long. The timer alone then decides.
    if (startMs > nowMs) timers.set(key, timeoutMs + 1, { kind: "timeout", transactionalId, futureStartMs: startMs });
    else timers.set(key, Math.max(0, startMs + timeoutMs - nowMs) + 1, { kind: "timeout", transactionalId });
  }

  /**
   * Aborts the transaction and raises the epoch, so that everything the producer still sends is refused. The producer can get the new epoch with an
   * InitProducerId that names its last epoch, unless another producer gets the transactional id first.
   */
  private fencingAbort<Answer>(before: Transaction, nowMs: number, answer: Answer): TransactionDecision<Answer> {
    const transaction: Transaction = {
      ...before,
      ...producersOfEnd(before, 1, noProducerId),
      previousProducerId: before.producerId,
      lastProducerEpoch: ownerOf(before).producerEpoch,
      state: "PrepareAbort",
      updateMs: nowMs,
      clientVersion: this.ports.config.transactionVersion,
    };
    return this.prepared(transaction, answer);
  }

  private prepared<Answer>(transaction: Transaction, answer: Answer): TransactionDecision<Answer> {
    return {
      records: [entryOf(transaction)],
      answer,
      settled: (errorCode) => {
        if (errorCode === null) this.ports.sendMarkers(transaction);
      },
    };
  }

  private expire(nowMs: number): TransactionDecision<void> {
    const { idExpirationMs, idExpirationIntervalMs } = this.ports.config;
    const records: TransactionEntry[] = [];
    let bytes = 0;
    let isFull = false;
    for (const { transactionalId, state, updateMs } of this.byId.values()) {
      if (state !== "Empty" && state !== "CompleteCommit" && state !== "CompleteAbort") continue;
      if (updateMs + idExpirationMs > nowMs) continue;
      records.push({ transactionalId, transaction: null });
      bytes += Buffer.byteLength(transactionalId);
      isFull = records.length === idsExpiredPerDecisionMax || bytes >= expiredIdsBytesMax;
      if (isFull) break;
    }
    this.scheduleExpiry(isFull ? 1 : idExpirationIntervalMs);
    return { records, answer: undefined };
  }

  private scheduleExpiry(delayMs: number): void {
    this.ports.timers.set(expiryKey, delayMs, { kind: "id-expiry" });
  }
}

/** How soon an abort after a timeout is tried again if it could not be written. */
const abortRetryMs = 10_000;
const nothing: TransactionDecision<void> = { records: [], answer: undefined };
const needsProducerId: TransactionDecision<ProducerAnswer> = { records: [], answer: { kind: "needs-producer-id" } };
const concurrent: ProducerAnswer = { kind: "refused", errorCode: ErrorCode.CONCURRENT_TRANSACTIONS };

function refused(errorCode: number): TransactionDecision<ProducerAnswer> {
  return { records: [], answer: { kind: "refused", errorCode } };
}

function entryOf(transaction: Transaction): TransactionEntry {
  return { transactionalId: transaction.transactionalId, transaction };
}

function producerOf({ producerId, producerEpoch }: Transaction): ProducerAnswer {
  return { kind: "producer", producerId, producerEpoch };
}

function decided(transaction: Transaction): TransactionDecision<ProducerAnswer> {
  return { records: [entryOf(transaction)], answer: producerOf(transaction) };
}

function timeoutKey({ transactionalId }: Transaction): string {
  return `timeout ${transactionalId}`;
}

function emptyTransaction(transactionalId: string, producerId: bigint): Transaction {
  return {
    transactionalId,
    producerId,
    previousProducerId: noProducerId,
    nextProducerId: noProducerId,
    producerEpoch: noProducerEpoch,
    lastProducerEpoch: noProducerEpoch,
    nextProducerEpoch: noProducerEpoch,
    timeoutMs: 0,
    state: "Empty",
    partitions: noPartitions,
    startMs: -1,
    updateMs: -1,
    clientVersion: 0,
  };
}

/** Keeps the prepared transaction (KIP-939). The new producer fences the previous one and will commit or abort the transaction. */
function keptBy(
  before: Transaction,
  ask: InitProducerInput,
  isRetired: boolean,
  nowMs: number,
): TransactionDecision<ProducerAnswer> {
  const owner = ownerOf(before);
  const isExhausted = isRetired || isEpochExhausted(owner.producerEpoch);
  if (isExhausted && ask.freshProducerId === null) return needsProducerId;
  const next: ProducerIdAndEpoch = isExhausted
    ? { producerId: ask.freshProducerId!, producerEpoch: 0 }
    : { producerId: owner.producerId, producerEpoch: owner.producerEpoch + 1 };
  const transaction: Transaction = {
    ...before,
    nextProducerId: next.producerId,
    nextProducerEpoch: next.producerEpoch,
    timeoutMs: ask.isTwoPhaseCommit ? timeoutMsNone : before.timeoutMs,
    updateMs: nowMs,
  };
  const { producerEpoch, producerId } = before;
  return {
    records: [entryOf(transaction)],
    answer: { kind: "producer", ...next, kept: { producerId, producerEpoch } },
  };
}

/**
 * Whether the transactional id may still belong to the producer that the client names (`expected`). This is so if `expected` has the current producer id. It is
 * also so if `expected` has the previous producer id, and that id was replaced because its epochs had run out.
 */
function isOwnProducer(known: Transaction, expected: ProducerIdAndEpoch): boolean {
  return (
    known.producerEpoch === noProducerEpoch ||
    expected.producerId === known.producerId ||
    expected.producerId === ownerOf(known).producerId ||
    (expected.producerId === known.previousProducerId && isEpochExhausted(expected.producerEpoch))
  );
}

function ownerProblem(known: Transaction | undefined, ask: TransactionInput): number {
  if (ask.transactionalId === "") return ErrorCode.INVALID_REQUEST;
  if (known === undefined) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  const owner = ownerOf(known);
  const isOwner = owner.producerId === ask.producerId && owner.producerEpoch === ask.producerEpoch;
  if (isOwner) return isKept(known) ? ErrorCode.INVALID_TXN_STATE : ErrorCode.NONE;
  return ask.producerId === owner.producerId || ask.producerId === known.producerId
    ? ErrorCode.PRODUCER_FENCED
    : ErrorCode.INVALID_PRODUCER_ID_MAPPING;
}

function completed(prepared: Transaction, nowMs: number): Transaction {
  const isRotated = prepared.nextProducerId !== noProducerId;
  return {
    ...prepared,
    producerId: isRotated ? prepared.nextProducerId : prepared.producerId,
    previousProducerId: prepared.producerId,
    nextProducerId: noProducerId,
    nextProducerEpoch: noProducerEpoch,
    producerEpoch: isRotated ? Math.max(0, prepared.nextProducerEpoch) : prepared.producerEpoch,
    state: prepared.state === "PrepareCommit" ? "CompleteCommit" : "CompleteAbort",
    partitions: noPartitions,
    updateMs: nowMs,
  };
}
