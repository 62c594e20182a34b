// Connects `run` with its option `transaction`: each call of the handler becomes a transaction that also commits the
// offset after its message or batch. A message is done only when that transaction is committed.
import { rareBranch } from "@blumfeld/core/base";
import { clientError, KafkaError } from "../base/errors.ts";
import type { RunContext } from "../handlers/handler-run.ts";
import { TransactionError } from "../producer/transaction-error.ts";
import type { CommittedOffset, GroupMetadata } from "./group/group-offsets.ts";
import type { Message, MessageBatch } from "./message.ts";
import type { RunOptions, TransactionalRunOptions, TransactionContext } from "./run-options.ts";

type Item = Message | MessageBatch;

export interface TransactionalRunHost {
  readonly isReadCommitted: boolean;
  /** The offset to commit when this item is done. */
  offsetAfter(item: Item): CommittedOffset;
  groupMetadata(): GroupMetadata;
}

/** The errors by which the group's coordinator says that the member is not, or not yet, in the current generation. */
const membershipCodes: ReadonlySet<string> = new Set([
  "UNKNOWN_MEMBER_ID",
  "ILLEGAL_GENERATION",
  "STALE_MEMBER_EPOCH",
  "REBALANCE_IN_PROGRESS",
]);
const producerCodes: ReadonlySet<string> = new Set([
  "TRANSACTION_ABORTABLE",
  "INVALID_PRODUCER_ID_MAPPING",
  "UNKNOWN_PRODUCER_ID",
]);

/** Whether the transaction has failed for a reason that has nothing to do with the message. */
function isPassing(error: TransactionError): boolean {
  const isRetriable = error.cause instanceof KafkaError && error.cause.retriable;
  return isRetriable || membershipCodes.has(error.code) || producerCodes.has(error.code);
}

function checkOptions(options: TransactionalRunOptions, host: TransactionalRunHost): void {
  const refuse = (why: string): never => {
    throw clientError("CLIENT_INVALID_OPTION", `run with the option transaction ${why}`);
  };
  const {
    concurrency = 1,
    orderBy = "partition",
    retry,
  } = options as Pick<RunOptions, "concurrency" | "orderBy" | "retry">;
  if (typeof options.transaction?.transaction !== "function") refuse("needs a Producer with a transactionalId in it");
  if (concurrency !== 1) refuse(`cannot have concurrency=${concurrency}: a producer has one transaction at a time`);
  if (orderBy !== "partition") refuse(`cannot have orderBy=${orderBy}: each transaction commits all earlier offsets`);
  if (retry !== undefined)
    refuse("cannot have the option retry; send a failed message on in the handler's transaction");
  if (!host.isReadCommitted)
    refuse('needs a consumer with isolationLevel: "read_committed", or it would process aborted records');
}

/** Returns the options of an ordinary run whose handler and `onError` do what the option `transaction` promises. */
export function inTransactions(options: TransactionalRunOptions, host: TransactionalRunHost): RunOptions {
  checkOptions(options, host);
  const { signal, transaction: producer } = options;
  const handler = (options.eachMessage ?? options.eachBatch) as (item: Item, context: TransactionContext) => unknown;
  const ownOnError = options.onError as ((error: unknown, item: Item, attempts: number) => unknown) | undefined;

  const handle = async (item: Item, context: RunContext): Promise<void> => {
    await producer.transaction(async (transaction) => {
      const offset = host.offsetAfter(item);
      await handler(item, {
        transaction,
        client: context.client,
        get signal() {
          return context.signal;
        },
      });
      // If the partition was lost, this member may have joined again and own it once more. The coordinator would then
      // accept the offset, although another member has handled the message in between.
      context.signal.throwIfAborted();
      await transaction.sendOffsets([offset], host.groupMetadata());
    });
  };
  const onError = (error: unknown, item: Item, attempts: number): unknown => {
    if (!(error instanceof TransactionError)) return ownOnError?.(error, item, attempts);
    if (error.fate !== "abort") return "stop";
    if (!isPassing(error)) return ownOnError?.(error, item, attempts);
    rareBranch("sim-client", "run repeats a transaction that the cluster has refused");
    return "retry";
  };
  const handlers = options.eachMessage === undefined ? { eachBatch: handle } : { eachMessage: handle };
  return { ...handlers, onError, signal } as RunOptions;
}
