// The consumer's settings: Kafka's names in camel case with their units, and Kafka's defaults.

import { clientError } from "../base/errors.ts";
import { type ClientOptions, checkedNumber, checkOptionNames } from "../connection/options.ts";
import { type GroupOptions, type ResolvedGroupOptions, resolveGroupOptions } from "./group/options.ts";
import type { ConsumerInterceptor } from "./interceptors.ts";
import type { CopiedPartition, GivenUpOffsets, PositionGap } from "./position-gap.ts";

/** "read_uncommitted" also reads messages of open and aborted transactions; "read_committed" does not. */
export type IsolationLevel = "read_uncommitted" | "read_committed";
/**
 * Where to start without a committed offset. `byDurationMs`: this long before now (KIP-1106). `timestamp`: at the first
 * message with this time or a later one, in milliseconds since 1970.
 */
export type AutoOffsetReset =
  "earliest" | "latest" | "none" | { readonly byDurationMs: number } | { readonly timestamp: number };

/** The settings of a consumer. */
export interface ConsumerOptions extends ClientOptions, GroupOptions {
  /** Where to start without a committed offset. Default "latest". */
  readonly autoOffsetReset?: AutoOffsetReset;
  /** Replaces `autoOffsetReset` for the topics with these names. */
  readonly autoOffsetResetByTopic?: Readonly<Record<string, "earliest" | "latest">>;
  /**
   * Called when the consumer has moved a position by itself, because the record there is gone or the topic was created
   * again. It is called before any message behind the gap is handed out. If it throws, the error is logged.
   */
  readonly onGap?: (gap: PositionGap) => void;
  /**
   * Called when the consumer continues in a standby's or a restored copy of the topic that it was reading. A program
   * that stores topic ids with its offsets takes the new id from here on. If it throws, the error is logged.
   */
  readonly onCopy?: (partition: CopiedPartition) => void;
  /**
   * Called when the consumer passes over lost offsets that an operator has given up, before any message behind them is
   * handed out. If it throws, the read throws that error, and the position stays.
   */
  readonly onGivenUp?: (offsets: GivenUpOffsets) => void;
  /** Whether to read messages of open and aborted transactions. Default "read_uncommitted", which reads them. */
  readonly isolationLevel?: IsolationLevel;
  /** The broker answers a fetch when it has this many bytes, or after fetchWaitMsMax. Default 1. */
  readonly fetchBytesMin?: number;
  /** How long the broker waits for `fetchBytesMin`, in milliseconds. Default 500. */
  readonly fetchWaitMsMax?: number;
  /**
   * While records arrive steadily and the consumer keeps up, it fetches only once in this many milliseconds, which saves
   * CPU time on both sides. Unlike with `fetchBytesMin`, a few records after a pause come at once. Default 0.
   */
  readonly gatherMsMax?: number;
  /** The most bytes in a fetch answer. A single larger batch is still returned. Default 50 MiB. */
  readonly fetchBytesMax?: number;
  /** The most bytes per partition in a fetch answer. Default 1 MiB. */
  readonly partitionBytesMax?: number;
  /**
   * A partition is fetched again while it has fewer fetched bytes than this. The bytes of a fetch count until all its records are handed out. Default: twice
   * `partitionBytesMax`.
   */
  readonly partitionBufferBytes?: number;
  /**
   * The most bytes of fetched records that are not handed out yet, for all partitions together. They take at most twice
   * as much memory, besides the batch that is being read and 1 KiB for each partition. Default 64 MiB.
   */
  readonly bufferBytes?: number;
  /** The most messages that `poll` returns. It returns fewer once they have 32 MiB. Default 500. */
  readonly pollRecordsMax?: number;
  /** Whether batches with a wrong checksum are refused. Default true. */
  readonly checkCrcs?: boolean;
  /** The largest size of a decompressed batch. Default 128 MiB. */
  readonly decompressedBytesMax?: number;
  /** The rack of this consumer, to fetch from the nearest replica (KIP-392). */
  readonly rack?: string;
  /** Your own code, which sees each message before it is handed out, and each committed offset. The interceptors are called in the order of this list. */
  readonly interceptors?: readonly ConsumerInterceptor[];
  /** Whether the brokers may create a missing topic; their `auto.create.topics.enable` must allow it too. Default false. */
  readonly allowAutoTopicCreation?: boolean;
}

const consumerOptionNames: Readonly<Record<Exclude<keyof ConsumerOptions, keyof ClientOptions>, true>> = {
  autoOffsetReset: true,
  autoOffsetResetByTopic: true,
  onGap: true,
  onCopy: true,
  onGivenUp: true,
  isolationLevel: true,
  fetchBytesMin: true,
  fetchWaitMsMax: true,
  gatherMsMax: true,
  fetchBytesMax: true,
  partitionBytesMax: true,
  partitionBufferBytes: true,
  bufferBytes: true,
  pollRecordsMax: true,
  checkCrcs: true,
  decompressedBytesMax: true,
  rack: true,
  allowAutoTopicCreation: true,
  groupId: true,
  groupInstanceId: true,
  sessionTimeoutMs: true,
  heartbeatIntervalMs: true,
  pollIntervalMsMax: true,
  autoCommit: true,
  autoCommitIntervalMs: true,
  assignors: true,
  groupProtocol: true,
  serverAssignor: true,
  interceptors: true,
};

export interface ResolvedConsumerOptions {
  readonly autoOffsetReset: AutoOffsetReset;
  /** Whether `autoOffsetReset` is "latest" only by default. */
  readonly isStartUnchosen?: boolean;
  readonly autoOffsetResetByTopic: ReadonlyMap<string, "earliest" | "latest">;
  readonly onGap: ConsumerOptions["onGap"];
  readonly onCopy: ConsumerOptions["onCopy"];
  readonly onGivenUp?: ConsumerOptions["onGivenUp"];
  readonly isReadCommitted: boolean;
  readonly fetchBytesMin: number;
  readonly fetchWaitMsMax: number;
  readonly gatherMsMax: number;
  readonly fetchBytesMax: number;
  readonly partitionBytesMax: number;
  readonly partitionBufferBytes: number;
  readonly bufferBytes: number;
  readonly pollRecordsMax: number;
  readonly checkCrcs: boolean;
  readonly decompressedBytesMax: number;
  readonly rack: string;
  readonly allowAutoTopicCreation: boolean;
  readonly group: ResolvedGroupOptions | null;
}

const int32Max = 0x7fff_ffff;
const mebibyte = 1024 * 1024;

function resolveResetsByTopic(options: ConsumerOptions): ResolvedConsumerOptions["autoOffsetResetByTopic"] {
  const resets = new Map(Object.entries(options.autoOffsetResetByTopic ?? {}));
  for (const [topic, reset] of resets)
    if (reset !== "earliest" && reset !== "latest")
      throw clientError("CLIENT_INVALID_OPTION", `autoOffsetResetByTopic.${topic}=${reset} is not earliest or latest`);
  return resets;
}

export function resolveConsumerOptions(options: ConsumerOptions): ResolvedConsumerOptions {
  checkOptionNames(options, consumerOptionNames);
  const isolation = options.isolationLevel ?? "read_uncommitted";
  if (isolation !== "read_uncommitted" && isolation !== "read_committed") {
    throw clientError(
      "CLIENT_INVALID_OPTION",
      `isolationLevel=${String(isolation)} is not read_uncommitted or read_committed`,
    );
  }
  const autoOffsetReset = options.autoOffsetReset ?? "latest";
  if (typeof autoOffsetReset === "object" && "timestamp" in autoOffsetReset)
    checkedNumber("autoOffsetReset.timestamp", autoOffsetReset.timestamp ?? Number.NaN, 0, 0);
  else if (typeof autoOffsetReset === "object")
    checkedNumber("autoOffsetReset.byDurationMs", autoOffsetReset.byDurationMs, 0, 0);
  else if (!["earliest", "latest", "none"].includes(autoOffsetReset)) {
    throw clientError(
      "CLIENT_INVALID_OPTION",
      `autoOffsetReset=${autoOffsetReset} is not earliest, latest, none, { byDurationMs } or { timestamp }`,
    );
  }
  const partitionBytesMax = checkedNumber("partitionBytesMax", options.partitionBytesMax, mebibyte, 1, int32Max);
  const fetchBytesMax = checkedNumber("fetchBytesMax", options.fetchBytesMax, 50 * mebibyte, 1, int32Max);
  return {
    autoOffsetReset,
    isStartUnchosen: options.autoOffsetReset === undefined,
    autoOffsetResetByTopic: resolveResetsByTopic(options),
    onGap: options.onGap,
    onCopy: options.onCopy,
    onGivenUp: options.onGivenUp,
    isReadCommitted: isolation === "read_committed",
    fetchBytesMin: checkedNumber("fetchBytesMin", options.fetchBytesMin, 1, 0, int32Max),
    fetchWaitMsMax: checkedNumber("fetchWaitMsMax", options.fetchWaitMsMax, 500, 0, int32Max),
    gatherMsMax: checkedNumber("gatherMsMax", options.gatherMsMax, 0, 0, int32Max),
    fetchBytesMax,
    partitionBytesMax,
    partitionBufferBytes: checkedNumber("partitionBufferBytes", options.partitionBufferBytes, 2 * partitionBytesMax, 1),
    bufferBytes: checkedNumber("bufferBytes", options.bufferBytes, 64 * mebibyte, 1),
    pollRecordsMax: checkedNumber("pollRecordsMax", options.pollRecordsMax, 500, 1),
    checkCrcs: options.checkCrcs ?? true,
    decompressedBytesMax: checkedNumber(
      "decompressedBytesMax",
      options.decompressedBytesMax,
      128 * mebibyte,
      1,
      int32Max,
    ),
    rack: options.rack ?? "",
    allowAutoTopicCreation: options.allowAutoTopicCreation ?? false,
    group: resolveGroupOptions(options, { rack: options.rack }),
  };
}
