// The options of `consumer.run`.
import type { Logger } from "@blumfeld/core/base";
import { clientError } from "../base/errors.ts";
import type { TopicInput } from "../base/records.ts";
import type { Database } from "../database/database.ts";
import { checkHandlers, type FailureDecision, type RunContext, warnOfUnknownOptions } from "../handlers/handler-run.ts";
import type { Producer } from "../producer/producer.ts";
import type { Transaction } from "../producer/transaction.ts";
import type { RetryOptions } from "../retry/options.ts";
import type { Message, MessageBatch } from "./message.ts";

interface CommonRunOptions {
  /** When the signal aborts, the run ends as soon as the running handlers are done. */
  readonly signal?: AbortSignal;
  /** The number of handlers that may run at a time. Default 1. */
  readonly concurrency?: number;
  /** The topics that the handler writes. The console draws them as the outputs of this worker. */
  readonly outputs?: readonly TopicInput[];
  /** With a producer here, the options are `TransactionalRunOptions`. */
  readonly transaction?: undefined;
  /** With a database here, the options are `DatabaseRunOptions`. */
  readonly database?: undefined;
}

/** The options of `run` with a handler for messages. */
export interface RunMessages extends CommonRunOptions {
  /** The message is processed when this returns, or when its promise resolves. */
  readonly eachMessage: (message: Message, context: RunContext) => unknown;
  readonly eachBatch?: undefined;
  /**
   * Which messages are handled one after another. "partition" (default): those of the same partition. "key": those with the same key in a partition. "none":
   * any messages may be handled at the same time.
   */
  readonly orderBy?: "partition" | "key" | "none";
  /** Decides what to do when the handler fails. Default: "stop". `attempts`: how often the handler was called for this message. */
  readonly onError?: (error: unknown, message: Message, attempts: number) => FailureDecision | Promise<FailureDecision>;
  /** Retries failed messages, then sends them to a dead-letter topic. Without such a topic, `onError` decides after the last attempt. */
  readonly retry?: RetryOptions;
}

/** The options of `run` with a handler for batches. */
export interface RunBatches extends CommonRunOptions {
  /**
   * Gets what has been fetched for a partition, up to about `pollRecordsMax` records or 1 MiB. It never gets only a part of
   * a producer's batch. The batches of a partition are handled one after another.
   */
  readonly eachBatch: (batch: MessageBatch, context: RunContext) => unknown;
  readonly eachMessage?: undefined;
  readonly orderBy?: undefined;
  /** Decides what to do when the handler fails. Default: "stop". `attempts`: how often the handler was called for this batch. */
  readonly onError?: (
    error: unknown,
    batch: MessageBatch,
    attempts: number,
  ) => FailureDecision | Promise<FailureDecision>;
  readonly retry?: undefined;
}

/** The options of `run`. */
export type RunOptions = RunMessages | RunBatches;

/** What a handler gets in a run with the option `transaction`. */
export interface TransactionContext extends RunContext {
  /** Send the results with this. The run adds the offsets and commits when the handler has returned. */
  readonly transaction: Pick<Transaction, "send" | "sendOffsets">;
}

type InTransaction<Options extends RunOptions> = Pick<Options, "signal" | "onError" | "outputs" | "retry"> & {
  /** A producer with a `transactionalId`. Each call of the handler is one transaction of it. */
  readonly transaction: Producer;
  readonly database?: undefined;
};

/** The options of a `run` that writes the results of each message or batch exactly once. */
export type TransactionalRunOptions =
  | (InTransaction<RunMessages> & {
      readonly eachMessage: (message: Message, context: TransactionContext) => unknown;
      readonly eachBatch?: undefined;
    })
  | (InTransaction<RunBatches> & {
      readonly eachBatch: (batch: MessageBatch, context: TransactionContext) => unknown;
      readonly eachMessage?: undefined;
    });

/** What a handler gets in a run with the option `database`. */
export interface DatabaseContext<Client> extends RunContext {
  /** Write the results with this. The run adds its position and commits when the handler has returned. */
  readonly transaction: Client;
}

type InDatabase<Options extends RunOptions, Client> = Omit<
  Options,
  "database" | "eachBatch" | "eachMessage" | "orderBy"
> & {
  /** Each call of the handler is one transaction of this database. */
  readonly database: Database<Client>;
  readonly orderBy?: "partition";
};

/** The options of a `run` that changes a PostgreSQL database exactly once for each message or batch. */
export type DatabaseRunOptions<Client> =
  | (InDatabase<RunMessages, Client> & {
      readonly eachMessage: (message: Message, context: DatabaseContext<Client>) => unknown;
      readonly eachBatch?: undefined;
    })
  | (InDatabase<RunBatches, Client> & {
      readonly eachBatch: (batch: MessageBatch, context: DatabaseContext<Client>) => unknown;
      readonly eachMessage?: undefined;
    });

const optionNames = [
  "concurrency",
  "database",
  "eachBatch",
  "eachMessage",
  "onError",
  "orderBy",
  "outputs",
  "retry",
  "signal",
  "transaction",
];

/** Refuses what the types forbid, for programs in JavaScript. */
export function checkRunOptions(
  options: RunOptions | TransactionalRunOptions | DatabaseRunOptions<unknown>,
  logger: Logger,
): void {
  const { eachBatch, eachMessage, onError, retry } = options as RunOptions;
  if ((eachMessage === undefined) === (eachBatch === undefined))
    throw clientError("CLIENT_INVALID_ARGUMENT", "run needs either the option eachMessage or eachBatch");
  if (eachBatch !== undefined && retry !== undefined)
    throw clientError("CLIENT_INVALID_OPTION", "the option retry of run needs eachMessage instead of eachBatch");
  if (options.database !== undefined && options.transaction !== undefined)
    throw clientError("CLIENT_INVALID_OPTION", "run cannot have both database and transaction; send with an Outbox");
  checkHandlers({ eachBatch, eachMessage, onError });
  warnOfUnknownOptions(options, optionNames, logger);
}
