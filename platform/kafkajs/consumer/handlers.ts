// Calls the program's eachMessage or eachBatch for one batch and reports which offsets are resolved. Does not fetch, commit or schedule.
import { errorFromAnswer } from "../base/client-errors.ts";
import type { ConsumerRunConfig, EachBatchPayload } from "../types/consumer.ts";
import type { Offsets, OffsetsByTopicPartition, TopicPartition } from "../types/metadata.ts";
import type { Batch } from "./batch.ts";
import type { NextOffset } from "./offsets.ts";

/** A batch that a handler is working on, or that waits for a handler. */
export interface Work {
  readonly batch: Batch;
  isRunning: boolean;
  /** True if the program has called seek for this partition. The rest of the batch is then skipped. */
  isSought: boolean;
  /** True if this member has to give up the partition. If it has lost the partition already, `isLost` is true too. */
  isRevoked: boolean;
  /**
   * True if the group has already taken the partition from this member. Another member may own it by now, so nothing that the handler resolves is committed.
   */
  isLost: boolean;
  /** True if the handler was told to stop early. Then only the offsets that it has resolved itself count as processed, and not the whole batch. */
  isCutShort: boolean;
  /** When the handler was last called, or last reported as slow. */
  calledAtMs: number;
}

/** What the class `ConsumerRun` provides to the functions in this file, which call the program's handlers. */
export interface HandlerContext {
  readonly isRunning: boolean;
  resolve(offset: NextOffset): void;
  commit(offsets: Offsets): Promise<void>;
  /** Commits if autoCommitInterval or autoCommitThreshold is reached. Otherwise returns null, so that handlers need not wait. */
  commitIfDue(): Promise<void> | null;
  uncommitted(): OffsetsByTopicPartition;
  pause(where: TopicPartition): () => void;
  isPaused(where: TopicPartition): boolean;
}

const rebalanceInProgress = 27;

/** The `heartbeat()` that handlers can call. As in kafkajs, it throws when the group rebalances, so that the handler learns of that. */
async function heartbeat(work: Work): Promise<void> {
  if (!work.isRevoked) return;
  work.isCutShort = true;
  throw errorFromAnswer(rebalanceInProgress)!;
}

export async function handleMessages(
  work: Work,
  eachMessage: NonNullable<ConsumerRunConfig["eachMessage"]>,
  host: HandlerContext,
): Promise<void> {
  const { batch } = work;
  const { partition, topic } = batch;
  const last = batch.messages.at(-1);
  const calls = { heartbeat: () => heartbeat(work), pause: () => host.pause(batch) };
  for (const message of batch.messages) {
    if (!host.isRunning || work.isSought || work.isRevoked || host.isPaused(batch)) return;
    work.calledAtMs = Date.now();
    await eachMessage({ topic, partition, message, heartbeat: calls.heartbeat, pause: calls.pause });
    // If the handler has called seek, keep the offset that it has chosen, and do not overwrite it with that of the next message.
    if (work.isSought || work.isLost) return;
    host.resolve({ topic, partition, offset: message === last ? batch.nextOffset : Number(message.offset) + 1 });
    const commit = host.commitIfDue();
    if (commit !== null) await commit;
  }
}

export async function handleBatch(
  work: Work,
  { eachBatch, eachBatchAutoResolve = true }: ConsumerRunConfig,
  host: HandlerContext,
): Promise<void> {
  const { batch } = work;
  const { partition, topic } = batch;
  // A listener of START_BATCH_PROCESS may have stopped or paused the consumer.
  if (!host.isRunning || host.isPaused(batch)) return;
  const lastOffset = batch.messages.at(-1)?.offset;
  const payload: EachBatchPayload = {
    batch,
    // After the batch's last message there may be transaction markers, which handlers do not see. If the handler resolves that message, the markers count as
    // resolved too.
    resolveOffset: (offset) => {
      if (work.isSought || work.isLost) return;
      const next = String(offset) === lastOffset ? batch.nextOffset : Number(offset) + 1;
      host.resolve({ topic, partition, offset: next });
    },
    heartbeat: () => heartbeat(work),
    pause: () => host.pause(batch),
    commitOffsetsIfNecessary: async (offsets) => {
      await (offsets === undefined ? host.commitIfDue() : host.commit(offsets));
    },
    uncommittedOffsets: () => host.uncommitted(),
    isRunning: () => {
      work.isCutShort ||= !host.isRunning;
      return host.isRunning;
    },
    isStale: () => {
      const isStale = work.isSought || work.isRevoked;
      work.isCutShort ||= isStale;
      return isStale;
    },
  };
  await eachBatch!(payload);
  if (eachBatchAutoResolve && !work.isCutShort && !work.isSought && !work.isLost)
    host.resolve({ topic, partition, offset: batch.nextOffset });
}
