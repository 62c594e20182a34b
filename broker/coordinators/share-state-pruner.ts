// Deletes old records of `__share_group_state`. Of each share partition, only the last snapshot and the records after it are needed, but the log is never
// compacted. So there are regular passes. Each writes a new snapshot for every share partition that has had none since the previous pass. Then all records from
// before the previous pass can be deleted. Never reads the log.
import type { TimerHandle } from "@blumfeld/core/base";
import type { ShareKey, ShareStateShard } from "@blumfeld/core/coordinator";
import { offsetOf, shareGroupStateTopic } from "@blumfeld/core/model";
import { ErrorCode, type ShareCoordinatorRecord } from "@blumfeld/core/protocol";
import type { Partition } from "../partition/partition.ts";
import type { PartitionObserver } from "../partition/partition-manager.ts";
import type { BrokerParts } from "../parts.ts";
import type { CoordinatorShards } from "./coordinator-shards.ts";

/**
 * Old records of `__share_group_state` are deleted only if there are at least this many, plus two for each share partition. New snapshots must be written
 * before a deletion, and for fewer records these would cost more than the deletion saves.
 */
const prunedCountMin = 100;
/** How many snapshots of share partitions are written at the same time. */
const snapshotsPerTurnMax = 500;

type PrunerContext = CoordinatorShards<ShareStateShard, ShareCoordinatorRecord, never>;
type Runtime = NonNullable<ReturnType<PrunerContext["shardAt"]>>;

/**
 * What is remembered about the last pruning of a partition of `__share_group_state`: the log end offset at that time, and the snapshot epoch that each share
 * partition had.
 */
interface Pass {
  readonly endOffset: number;
  readonly epochs: ReadonlyMap<string, number>;
}

export class ShareStatePruner implements PartitionObserver {
  private readonly parts: Pick<BrokerParts, "cluster" | "logger" | "partitions" | "timers">;
  private readonly host: PrunerContext;
  private readonly led = new Set<Partition>();
  private readonly passes = new WeakMap<Runtime, Pass>();
  private timer: TimerHandle | null = null;

  /**
   * Create the pruner after `host` has registered as an observer of the partitions: then the coordinator's state for a partition already exists when the pruner
   * is notified.
   */
  constructor(parts: Pick<BrokerParts, "cluster" | "logger" | "partitions" | "timers">, host: PrunerContext) {
    this.parts = parts;
    this.host = host;
    parts.partitions.observe(shareGroupStateTopic, this);
  }

  onLeader(partition: Partition): void {
    this.led.add(partition);
    this.arm();
  }

  onResigned(partition: Partition): void {
    this.led.delete(partition);
    if (this.led.size > 0) return;
    this.timer?.cancel();
    this.timer = null;
  }

  onHighWatermark(): void {}

  private arm(): void {
    if (this.timer !== null || this.led.size === 0) return;
    const intervalMs = this.parts.cluster.settings.get("share.coordinator.state.topic.prune.interval.ms");
    this.timer = this.parts.timers.after(intervalMs, () => void this.onTime());
  }

  private async onTime(): Promise<void> {
    for (const partition of [...this.led]) {
      try {
        await this.prune(partition);
      } catch (error) {
        this.parts.logger.error(
          { partition: partition.name, err: error },
          `the share group state cannot be pruned: ${error}`,
        );
      }
    }
    this.timer = null;
    this.arm();
  }

  private async prune(partition: Partition): Promise<void> {
    const runtime = this.host.shardAt(partition.index);
    const { log } = partition;
    if (runtime === null || runtime.currentState !== "active" || log === null || !this.led.has(partition)) return;
    const before = this.passes.get(runtime);
    // Old records are deleted at the end of this function. All snapshots that replace them must be committed by then. Some of these snapshots exist before this
    // pass, but may not be committed yet. `asked` waits for that.
    const found = await asked(runtime, (shard) => {
      const epochs = shard.snapshotEpochs();
      const cold = before === undefined ? [] : shard.keysWithoutSnapshotSince(before.epochs);
      return { pass: { endOffset: log.logEndOffset, epochs }, cold };
    });
    if (found === null) return;
    const isWorthwhile =
      before !== undefined && before.endOffset - log.logStartOffset >= prunedCountMin + 2 * found.pass.epochs.size;
    if (!isWorthwhile) {
      this.passes.set(runtime, found.pass);
      return;
    }
    for (let at = 0; at < found.cold.length; at += snapshotsPerTurnMax) {
      const isWritten = await snapshots(runtime, found.cold.slice(at, at + snapshotsPerTurnMax));
      if (!isWritten) return;
    }
    this.passes.set(runtime, found.pass);
    if (this.host.shardAt(partition.index) !== runtime || !partition.isLeader || partition.log !== log) return;
    const { kind } = log.deleteRecordsBefore(offsetOf(before.endOffset));
    if (kind === "deleted") partition.wakeFetches();
    else this.parts.logger.warn({ partition: partition.name }, `the share group state cannot be pruned: ${kind}`);
  }
}

/**
 * Calls `look` with the share coordinator's state for one partition of `__share_group_state`. Resolves with the result of `look`, but only once all earlier
 * changes of this state are committed. Resolves with null if this broker no longer has the state.
 */
function asked<Answer>(runtime: Runtime, look: (shard: ShareStateShard) => Answer): Promise<Answer | null> {
  return new Promise((resolve) =>
    runtime.write(
      "share state pruning",
      (shard) => ({ records: [], answer: look(shard) }),
      (outcome) => resolve("answer" in outcome ? outcome.answer : null),
    ),
  );
}

/** Writes each snapshot separately, because one batch may not have room for all of them. */
async function snapshots(runtime: Runtime, keys: readonly ShareKey[]): Promise<boolean> {
  const codes = await Promise.all(
    keys.map(
      (key) =>
        new Promise<number>((resolve) =>
          runtime.write(
            "share state snapshot",
            (shard, nowMs) => shard.snapshot(key, nowMs),
            ({ errorCode }) => resolve(errorCode),
          ),
        ),
    ),
  );
  return codes.every((code) => code === ErrorCode.NONE);
}
