// The shards of one kind of coordinator, such as the group coordinator. A shard is the coordinator's state for one partition of its internal topic, and exists
// while this broker leads that partition. This class loads shards, appends their records, tells them what is committed, and runs their timers. The
// coordinator's rules are in the shards, never in this class.
import {
  type Clock,
  DiskError,
  expiryNowMs,
  type Logger,
  MalformedMessage,
  mebibyte,
  type TimerHandle,
  type Timers,
} from "@blumfeld/core/base";
import { type Codec, codecById, codecUnavailable } from "@blumfeld/core/compression";
import {
  type CommitPatience,
  type Decision,
  type Reply,
  type Shard,
  ShardRuntime,
  TimerTable,
  UndoLog,
} from "@blumfeld/core/coordinator";
import { javaStringHash } from "@blumfeld/core/java";
import { ErrorCode } from "@blumfeld/core/protocol";
import type { MetadataSource } from "../base/interfaces.ts";
import type { Partition } from "../partition/partition.ts";
import type { PartitionManager, PartitionObserver } from "../partition/partition-manager.ts";
import { loadShard } from "./shard-loader.ts";

/** How many due timers of one coordinator partition are handled before the event loop can do other work. */
const dueTimersPerTurnMax = 500;
/** A timer that matches topics against a regular expression can take tens of milliseconds, so the count alone does not bound a turn. */
const timerTurnMsMax = 10;
/** How often a shard that could not be loaded looks whether its log has been repaired. */
const reloadMs = 1000;
const reloadMsMax = 30_000;

interface LoadFailure {
  readonly reason: string | null;
  readonly waitMs: number;
}

export interface CoordinatorShardsParts {
  readonly partitions: PartitionManager;
  readonly metadata: MetadataSource;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

export interface ShardKind<S extends Shard<Entry, Timer>, Entry, Timer> {
  /** The coordinator's internal topic, such as `__consumer_offsets`. */
  readonly topic: string;
  /** The longest time in ms that a client's response waits for the commit of the coordinator's records. Undefined: no limit. */
  readonly commitWaitMsMax?: number;
  /** The compression type of the batches that the coordinator writes, as the number that a batch's attributes have for it. Default: 0, uncompressed. */
  readonly codecId?: number;
  readonly create: (own: {
    readonly undo: UndoLog;
    readonly timers: TimerTable<Timer>;
    readonly partition: Partition;
  }) => S;
}

interface Running<S extends Shard<Entry, Timer>, Entry, Timer> {
  readonly partition: Partition;
  readonly runtime: ShardRuntime<S, Entry, Timer>;
  isFlushQueued: boolean;
  reload?: TimerHandle;
}

export class CoordinatorShards<S extends Shard<Entry, Timer>, Entry, Timer> implements PartitionObserver {
  readonly kind: ShardKind<S, Entry, Timer>;
  /** The shards whose next batch has to be synced. */
  private readonly syncing = new WeakSet<object>();
  private readonly parts: CoordinatorShardsParts;
  private readonly running = new Map<number, Running<S, Entry, Timer>>();
  private readonly compressor: Codec | undefined;
  private readonly patience: CommitPatience | undefined;
  private timer: TimerHandle | null = null;
  private timerDeadlineMs = Number.POSITIVE_INFINITY;

  constructor(kind: ShardKind<S, Entry, Timer>, parts: CoordinatorShardsParts) {
    this.kind = kind;
    this.parts = parts;
    const { codecId = 0, commitWaitMsMax } = kind;
    this.compressor = codecId === 0 ? undefined : (codecById(codecId) ?? undefined);
    const missing = this.compressor === undefined ? null : codecUnavailable(this.compressor);
    if (missing !== null) {
      // The configured codec is not available in this process. So the coordinator writes its records uncompressed, which every broker can read.
      this.compressor = undefined;
      parts.logger.warn({ topic: kind.topic, codecId }, `records are written uncompressed: ${missing.message}`);
    }
    this.patience =
      commitWaitMsMax === undefined
        ? undefined
        : {
            waitMsMax: commitWaitMsMax,
            monotonicMs: () => parts.clock.monotonicMs(),
            wakeAt: (deadlineMs) => this.arm(deadlineMs),
          };
    parts.partitions.observe(kind.topic, this);
  }

  // --- finding a shard -------------------------------------------------------------------------

  /** The partition of the internal topic to which `key`, such as a group id, belongs; null if that topic does not exist yet. */
  partitionOf(key: string): number | null {
    const topic = this.parts.metadata.image.topics.get(this.kind.topic);
    return topic === undefined ? null : javaPartition(key, topic.partitions.length);
  }

  /** The coordinator's state for the partition of the internal topic to which `key` belongs; null if this broker does not have it. */
  shardOf(key: string): ShardRuntime<S, Entry, Timer> | null {
    const partition = this.partitionOf(key);
    return partition === null ? null : this.shardAt(partition);
  }

  shardAt(partition: number): ShardRuntime<S, Entry, Timer> | null {
    return this.running.get(partition)?.runtime ?? null;
  }

  /** The partition of the internal topic to which `key` belongs; null if this broker does not lead that partition. */
  leaderOf(key: string): Partition | null {
    const partition = this.partitionOf(key);
    return partition === null ? null : (this.running.get(partition)?.partition ?? null);
  }

  /** The coordinator's state, one object for each partition of its internal topic that this broker leads, including those that are still loading. */
  *shards(): Generator<ShardRuntime<S, Entry, Timer>> {
    for (const { runtime } of this.running.values()) yield runtime;
  }

  /**
   * Calls `decide` with the coordinator's state for the partition of the internal topic to which `key` belongs. Writes the records that `decide` returns.
   * `reply` gets the answer that `decide` returns, or an error: NOT_COORDINATOR if this broker does not have that state.
   */
  write<Answer>(
    key: string,
    what: string,
    decide: (shard: S, nowMs: number) => Decision<Answer, Entry>,
    reply: Reply<Answer>,
  ): void {
    const shard = this.shardOf(key);
    if (shard === null) reply({ errorCode: ErrorCode.NOT_COORDINATOR });
    else shard.write(what, decide, reply);
  }

  /** Call this after `write`. Its records then count as written only once they would survive a power cut. */
  requireSync(key: string): void {
    const shard = this.shardOf(key);
    if (shard !== null) this.syncing.add(shard);
  }

  // --- leadership ------------------------------------------------------------------------------

  onLeader(partition: Partition): void {
    this.load(partition, { reason: null, waitMs: reloadMs });
  }

  /** A failure that repeats is logged once, and tried again less and less often. */
  private load(partition: Partition, last: LoadFailure): void {
    this.end(partition.index);
    const { clock, logger, timers } = this.parts;
    const undo = new UndoLog();
    const timerTable = new TimerTable<Timer>(
      () => clock.monotonicMs(),
      (deadlineMs) => this.arm(deadlineMs),
    );
    const running: Running<S, Entry, Timer> = {
      partition,
      isFlushQueued: false,
      runtime: new ShardRuntime<S, Entry, Timer>({
        shard: this.kind.create({ undo, timers: timerTable, partition }),
        undo,
        timers: timerTable,
        log: {
          append: (batch, version) => this.append(running, batch, version),
          batchBytesMax: batchBytesMaxOf(partition),
          compressor: this.compressor,
        },
        patience: this.patience,
        requestFlush: () => this.queueFlush(running),
        wallMs: () => clock.wallMs(),
        expiryMs: () => expiryNowMs(clock),
        onFault: (error, what) =>
          logger.error(
            { partition: partition.name, what, err: error },
            `a coordinator failed because of an internal error: ${error instanceof Error ? error.stack : String(error)}`,
          ),
      }),
    };
    this.running.set(partition.index, running);
    running.runtime.startLoading();
    void loadShard(running.runtime, partition, { clock, timers, logger }).catch((error: unknown) => {
      if (running.runtime.currentState !== "loading") return;
      running.runtime.failLoading();
      const reason = error instanceof MalformedMessage ? error.message : String(error);
      const next =
        error instanceof DiskError ? "; its clients wait until the damage is repaired or another replica leads" : "";
      const isRepeat = reason === last.reason;
      if (!isRepeat)
        logger.error(
          { partition: partition.name, err: error },
          `the coordinator's log cannot be read: ${reason}${next}`,
        );
      const waitMs = isRepeat ? Math.min(2 * last.waitMs, reloadMsMax) : reloadMs;
      if (error instanceof DiskError) this.reloadWhenSound(running, { reason, waitMs });
    });
  }

  /** Loads from the beginning, because compaction may meanwhile remove tombstones of what has been loaded. */
  private reloadWhenSound(running: Running<S, Entry, Timer>, failure: LoadFailure): void {
    const { partition } = running;
    running.reload = this.parts.timers.after(failure.waitMs, () => {
      if (partition.log?.damage.length === 0) this.load(partition, failure);
      else this.reloadWhenSound(running, failure);
    });
  }

  onResigned(partition: Partition): void {
    this.end(partition.index);
    if (this.running.size > 0 || this.timer === null) return;
    this.timer.cancel();
    this.timer = null;
    this.timerDeadlineMs = Number.POSITIVE_INFINITY;
  }

  onHighWatermark(partition: Partition): void {
    const running = this.running.get(partition.index);
    if (running?.partition === partition) running.runtime.onHighWatermark(partition.log?.highWatermark ?? 0);
  }

  private end(index: number): void {
    const running = this.running.get(index);
    if (running === undefined) return;
    this.running.delete(index);
    running.reload?.cancel();
    running.runtime.close();
  }

  // --- appending -------------------------------------------------------------------------------

  private queueFlush(running: Running<S, Entry, Timer>): void {
    if (running.isFlushQueued) return;
    running.isFlushQueued = true;
    this.parts.timers.atTurnEnd(() => {
      running.isFlushQueued = false;
      running.runtime.flush();
    });
  }

  private append(
    running: Running<S, Entry, Timer>,
    batch: Buffer,
    transactionVersion?: number,
  ): { kind: "appended"; endOffset: number } | { kind: "refused"; errorCode: number } {
    const { partition, runtime } = running;
    const problem = partition.leaderProblem(-1);
    if (problem !== ErrorCode.NONE) return { kind: "refused", errorCode: problem };
    if (partition.isBelowMinIsr) return { kind: "refused", errorCode: ErrorCode.NOT_ENOUGH_REPLICAS };
    const nowMs = this.parts.clock.wallMs();
    const marker = transactionVersion === undefined ? {} : { transactionVersion };
    const outcome = partition.append(batch, { origin: "coordinator", nowMs, ...marker }, this.syncing.delete(runtime));
    if (outcome.kind === "refused") {
      this.parts.logger.error({ partition: partition.name, code: outcome.errorCode }, outcome.message);
      return { kind: "refused", errorCode: outcome.errorCode };
    }
    const endOffset = outcome.lastOffset + 1;
    partition.wait({
      requiredOffset: endOffset,
      needsCommit: true,
      onAppendDone: (errorCode) => {
        // Only a failed write is reported here, because the coordinator must then undo the changes that these records made. The coordinator learns of committed
        // records from the high watermark. After any other error, this broker no longer leads the partition, and drops the coordinator's state for it anyway.
        if (errorCode !== ErrorCode.KAFKA_STORAGE_ERROR) return;
        runtime.onAppendLost(partition.log?.logEndOffset ?? 0, errorCode);
      },
    });
    return { kind: "appended", endOffset };
  }

  // --- timers ----------------------------------------------------------------------------------

  private arm(deadlineMs: number): void {
    if (deadlineMs >= this.timerDeadlineMs) return;
    this.timer?.cancel();
    this.timerDeadlineMs = deadlineMs;
    const delayMs = Math.max(0, deadlineMs - this.parts.clock.monotonicMs());
    this.timer = this.parts.timers.after(delayMs, this.onTime);
  }

  private readonly onTime = (): void => {
    this.timer = null;
    this.timerDeadlineMs = Number.POSITIVE_INFINITY;
    const { clock } = this.parts;
    const untilMs = clock.monotonicMs() + timerTurnMsMax;
    const hasTime = (): boolean => clock.monotonicMs() < untilMs;
    for (const { runtime } of [...this.running.values()]) runtime.onTime(dueTimersPerTurnMax, hasTime);
    for (const { runtime } of this.running.values()) {
      const deadlineMs = runtime.nextDeadlineMs();
      if (deadlineMs !== null) this.arm(deadlineMs);
    }
  };
}

function batchBytesMaxOf(partition: Partition): number {
  return partition.log?.config.messageBytesMax ?? mebibyte;
}

/** The partition of an internal topic to which the key belongs, as in Kafka: the absolute value of the key's hash, modulo the partition count. */
export function javaPartition(key: string, partitionCount: number): number {
  const hash = javaStringHash(key);
  return (hash === -0x8000_0000 ? 0 : Math.abs(hash)) % partitionCount;
}
