// The producer's settings: Kafka's names in camel case with their units, and Kafka's defaults except for `lingerMs`. The default of `lingerMs` is 0: a batch
// that is not full is sent as soon as its broker has no other produce request of this producer in flight. So batches grow with the load, and a single record is
// sent at once. A value above 0 works like Kafka's linger.ms.
import { mebibyte } from "@blumfeld/core/base";
import { type Codec, type CodecName, codecByName } from "@blumfeld/core/compression";
import { clientError } from "../base/errors.ts";
import { type ClientOptions, checkedNumber, checkOptionNames } from "../connection/options.ts";
import type { ProducerInterceptor } from "./interceptors.ts";
import type { Partitioner } from "./partitioner.ts";
import type { TransactionOptions } from "./transaction-manager.ts";

/** Which replicas must have a record before it is acknowledged: all in-sync replicas ("all" or -1), the leader (1), or none (0). */
export type Acks = "all" | 0 | 1 | -1;

/** The settings of a producer. */
export interface ProducerOptions extends ClientOptions {
  /** Which replicas must have a record before it is acknowledged. Default "all". */
  readonly acks?: Acks;
  /** If true, retries neither duplicate nor reorder records. Default true, unless acks is 0 or 1. */
  readonly idempotent?: boolean;
  /**
   * If true, a producer to which the cluster refuses a producer id continues without idempotence, and logs that. It
   * then has one request in flight to each broker, so that retries keep the order. Default false: its sends reject.
   */
  readonly idempotenceOptional?: boolean;
  /**
   * The size at which a batch is closed. Default 16,384. If you leave this out, a batch that queues behind others may grow to sixteen times that size: under
   * load, a few large batches cost a third as much as many small ones.
   */
  readonly batchBytes?: number;
  /** How long a batch waits for more records. Default 0: a batch is sent as soon as its broker has no other produce request of this producer in flight. */
  readonly lingerMs?: number;
  /** Memory for records that are not yet acknowledged. When it is full, `send` waits. Default 32 MiB. */
  readonly bufferBytes?: number;
  /** How long `send` waits for buffer space or for the topic's metadata. Default 60,000. */
  readonly blockMsMax?: number;
  /** The largest produce request. Default 1 MiB. */
  readonly requestBytesMax?: number;
  /** The most produce requests in flight to one broker. Default 5, which is also the most that an idempotent producer may have. */
  readonly inFlightRequestsMax?: number;
  /** How often a batch is retried. Default: as often as deliveryTimeoutMs allows. */
  readonly retriesMax?: number;
  /** The time from `send` to the acknowledgement or the error; at least lingerMs + requestTimeoutMs. Default 120,000, or that sum if it is larger. */
  readonly deliveryTimeoutMs?: number;
  readonly compression?: CodecName;
  /** How strongly the codec compresses. Default: the codec's own level. */
  readonly compressionLevel?: number;
  /**
   * How the partition of a record is chosen. "default": by the murmur2 hash of the key, as in Kafka's Java client. Records without a key go to the topic's
   * sticky partition, which changes from time to time, so that batches become larger.
   */
  readonly partitioner?: "default" | "round-robin" | Partitioner;
  /** Your own code that runs before a record is batched and after it is acknowledged. */
  readonly interceptors?: readonly ProducerInterceptor[];
  /** Whether records without a key prefer partitions with short queues (KIP-794). Default true. */
  readonly partitionerAdaptive?: boolean;
  /** Whether records without a key go to partitions whose leader is in `rack`, as long as there is one. Default false. */
  readonly partitionerRackAware?: boolean;
  /** The rack in which this producer runs, as in the brokers' `broker.rack`. */
  readonly rack?: string;
  /** Whether the brokers may create a missing topic; their `auto.create.topics.enable` must allow it too. Default true. */
  readonly allowAutoTopicCreation?: boolean;
  /** The metadata of a topic is no longer refreshed after this long without a record for it. Default 300,000. */
  readonly metadataIdleMsMax?: number;
  /**
   * Whether a partition without another in-sync replica syncs the records to its disk before it acknowledges them, so that
   * they survive a power cut. Transactions do that anyway. Apache Kafka ignores this. Default false.
   */
  readonly durable?: boolean;
  /** Sends records in transactions. A new producer with the same id fences the older one. */
  readonly transactionalId?: string;
  /** How long a transaction may take, in milliseconds. After that, the coordinator aborts it and fences its producer. Default 60,000. */
  readonly transactionTimeoutMs?: number;
  /** Lets another system decide, after `prepare`, whether a transaction is committed or aborted (KIP-939). Transactions then do not time out. Default false. */
  readonly twoPhaseCommit?: boolean;
}

const producerOptionNames: Readonly<Record<Exclude<keyof ProducerOptions, keyof ClientOptions>, true>> = {
  acks: true,
  idempotent: true,
  idempotenceOptional: true,
  batchBytes: true,
  lingerMs: true,
  bufferBytes: true,
  blockMsMax: true,
  requestBytesMax: true,
  inFlightRequestsMax: true,
  retriesMax: true,
  deliveryTimeoutMs: true,
  compression: true,
  compressionLevel: true,
  partitioner: true,
  interceptors: true,
  partitionerAdaptive: true,
  partitionerRackAware: true,
  rack: true,
  metadataIdleMsMax: true,
  allowAutoTopicCreation: true,
  durable: true,
  transactionalId: true,
  transactionTimeoutMs: true,
  twoPhaseCommit: true,
};

export interface ResolvedProducerOptions {
  readonly acks: number;
  readonly isDurable: boolean;
  readonly idempotent: boolean;
  readonly idempotenceOptional: boolean;
  readonly batchBytes: number;
  /**
   * The size at which a batch is closed if another batch of its partition is still waiting to be sent. It may be larger than `batchBytes`, because a few large
   * batches cost less than many small ones.
   */
  readonly batchBytesBacklogged: number;
  readonly lingerMs: number;
  readonly bufferBytes: number;
  readonly blockMsMax: number;
  readonly requestBytesMax: number;
  readonly inFlightRequestsMax: number;
  readonly retriesMax: number;
  readonly deliveryTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly retryBackoffMs: number;
  readonly retryBackoffMsMax: number;
  readonly codec: Codec | null;
  readonly compressionLevel: number | undefined;
  readonly compressedAsyncBytesMin: number;
  readonly partitioner: "default" | "round-robin" | Partitioner;
  readonly partitionerAdaptive: boolean;
  readonly preferredRack: string | null;
  readonly metadataIdleMsMax: number;
  readonly transaction: TransactionOptions | null;
  /** Whether batches are marked as part of a transaction. */
  readonly isTransactional: boolean;
}

const idempotentInFlightMax = 5;
const batchBytesDefault = 16_384;
const batchBytesBacklogged = 16 * batchBytesDefault;
const int32Max = 0x7fff_ffff;

function refuse(message: string): never {
  throw clientError("CLIENT_INVALID_OPTION", message);
}

function resolveAcks(acks: Acks | undefined): number {
  if (acks === undefined || acks === "all" || acks === -1) return -1;
  if (acks !== 0 && acks !== 1) refuse(`acks=${String(acks)} is not "all", 0 or 1`);
  return acks;
}

function resolveCodec(options: ProducerOptions): Codec | null {
  const codec = codecByName(options.compression ?? "none");
  if (codec === null) refuse(`compression=${options.compression} is not none, gzip, snappy, lz4 or zstd`);
  const { compressionLevel: level } = options;
  if (level !== undefined) {
    if (codec.levels === null) refuse(`compressionLevel=${level}: the codec ${codec.name} has no levels`);
    checkedNumber("compressionLevel", level, 0, codec.levels.minimum, codec.levels.maximum);
  }
  return codec.id === 0 ? null : codec;
}

/**
 * Returns the delivery timeout. As in Kafka's Java client, it must be at least `onceMs`, which is the time for lingering and one request: a lower setting is
 * refused, and the default is raised.
 */
function resolveDeliveryTimeout(given: number | undefined, onceMs: number): number {
  const minimum = Math.min(onceMs, int32Max);
  const deliveryTimeoutMs = checkedNumber("deliveryTimeoutMs", given, Math.max(120_000, minimum), 1);
  if (deliveryTimeoutMs < minimum)
    refuse(
      `deliveryTimeoutMs=${deliveryTimeoutMs} is below lingerMs + requestTimeoutMs = ${minimum}; raise it, or lower one of the other two`,
    );
  return deliveryTimeoutMs;
}

function resolveTransaction(options: ProducerOptions, blockMsMax: number): TransactionOptions | null {
  const { transactionalId, transactionTimeoutMs, twoPhaseCommit } = options;
  if (transactionalId === undefined) {
    if (twoPhaseCommit === true) refuse("twoPhaseCommit needs the option transactionalId");
    return null;
  }
  if (transactionalId === "") refuse("transactionalId is empty");
  if (options.idempotent === false) refuse("transactionalId needs idempotent=true");
  if (twoPhaseCommit === true && transactionTimeoutMs !== undefined)
    refuse(
      `transactionTimeoutMs=${transactionTimeoutMs} has no effect with twoPhaseCommit, whose transactions have no timeout; remove it`,
    );
  const timeoutMs = checkedNumber("transactionTimeoutMs", transactionTimeoutMs, 60_000, 1, int32Max);
  return { transactionalId, timeoutMs: twoPhaseCommit === true ? null : timeoutMs, blockMsMax };
}

/**
 * Batches of at least this size are compressed on the thread pool. For 64 KiB of JSON, compression on the event loop blocks it for 1.2 ms with gzip and 0.2 ms
 * with zstd; with the thread pool, for 0.24 and 0.04 ms. For smaller batches, handing them to the thread pool costs as much as it saves.
 */
const compressedAsyncBytesMin = 64 * 1024;

export function resolveProducerOptions(options: ProducerOptions): ResolvedProducerOptions {
  checkOptionNames(options, producerOptionNames);
  const acks = resolveAcks(options.acks);
  const idempotent = options.idempotent ?? (acks === -1 || options.transactionalId !== undefined);
  if (idempotent && acks !== -1)
    refuse(`acks=${acks} is not possible with an idempotent producer; set acks to "all" or idempotent to false`);
  const inFlightRequestsMax = checkedNumber("inFlightRequestsMax", options.inFlightRequestsMax, 5, 1, 1000);
  if (idempotent && inFlightRequestsMax > idempotentInFlightMax) {
    refuse(
      `inFlightRequestsMax=${inFlightRequestsMax} is above ${idempotentInFlightMax}, the maximum of an idempotent producer`,
    );
  }
  const lingerMs = checkedNumber("lingerMs", options.lingerMs, 0, 0);
  const requestTimeoutMs = checkedNumber("requestTimeoutMs", options.requestTimeoutMs, 30_000, 1);
  const deliveryTimeoutMs = resolveDeliveryTimeout(options.deliveryTimeoutMs, lingerMs + requestTimeoutMs);
  const requestBytesMax = checkedNumber("requestBytesMax", options.requestBytesMax, 1_048_576, 1024, int32Max);
  const blockMsMax = checkedNumber("blockMsMax", options.blockMsMax, 60_000, 0);
  const transaction = resolveTransaction(options, blockMsMax);
  return {
    acks,
    isDurable: options.durable === true,
    idempotent,
    idempotenceOptional: options.idempotenceOptional ?? false,
    batchBytes: Math.min(
      checkedNumber("batchBytes", options.batchBytes, batchBytesDefault, 0, int32Max),
      requestBytesMax,
    ),
    batchBytesBacklogged: Math.min(options.batchBytes ?? batchBytesBacklogged, requestBytesMax),
    lingerMs,
    bufferBytes: checkedNumber("bufferBytes", options.bufferBytes, 32 * mebibyte, 1024),
    blockMsMax,
    requestBytesMax,
    inFlightRequestsMax,
    retriesMax: checkedNumber("retriesMax", options.retriesMax, int32Max, 0),
    deliveryTimeoutMs,
    requestTimeoutMs,
    retryBackoffMs: checkedNumber("retryBackoffMs", options.retryBackoffMs, 100, 0),
    retryBackoffMsMax: checkedNumber("retryBackoffMsMax", options.retryBackoffMsMax, 1000, 0),
    codec: resolveCodec(options),
    compressionLevel: options.compressionLevel,
    // The thread pool takes real time, so with simulated time every batch is compressed on the event loop.
    compressedAsyncBytesMin: options.ports?.timers === undefined ? compressedAsyncBytesMin : Number.POSITIVE_INFINITY,
    partitioner: options.partitioner ?? "default",
    partitionerAdaptive: options.partitionerAdaptive ?? true,
    preferredRack: preferredRackOf(options),
    metadataIdleMsMax: checkedNumber("metadataIdleMsMax", options.metadataIdleMsMax, 300_000, 0),
    transaction,
    isTransactional: transaction !== null,
  };
}

function preferredRackOf({
  partitionerRackAware,
  rack = "",
}: Pick<ProducerOptions, "partitionerRackAware" | "rack">): string | null {
  if (partitionerRackAware !== true) return null;
  if (rack.trim() !== "") return rack;
  throw clientError("CLIENT_INVALID_OPTION", "partitionerRackAware needs the producer's rack; set rack (client.rack)");
}
