// What the transaction coordinator needs from outside: its settings, read at each use so that dynamic changes apply to the next request, and a function that
// writes markers.
import type { TimerTable, UndoLog } from "../runtime/index.ts";
import type { Transaction } from "./transaction.ts";

export interface TransactionConfig {
  /** transaction.max.timeout.ms: the longest timeout that a producer may ask for. */
  readonly timeoutMsMax: number;
  readonly isTwoPhaseCommitEnabled: boolean;
  /** transactional.id.expiration.ms: a transactional id is removed if it was not used for this long. */
  readonly idExpirationMs: number;
  readonly idExpirationIntervalMs: number;
  /** blumfeld.transaction.producer.id.min: producers with a lower id are fenced. */
  readonly producerIdMin?: number;
  /** The finalized level of transaction.version. It determines the format of records, and whether an abort by the coordinator raises the epoch. */
  readonly transactionVersion: number;
}

export type TransactionTimer =
  | { readonly kind: "timeout"; readonly transactionalId: string; readonly futureStartMs?: number }
  | { readonly kind: "id-expiry" };

export interface TransactionShardPorts {
  readonly undo: UndoLog;
  readonly timers: TimerTable<TransactionTimer>;
  readonly config: TransactionConfig;
  /** Called when a transaction's end is committed: writes its markers, and then reports to the coordinator that the transaction is complete. */
  readonly sendMarkers: (transaction: Transaction) => void;
}
