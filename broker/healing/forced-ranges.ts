// Follows the ranges that were given up while a replica was away. If that replica returns with the records, readers get
// them or not depending on who leads, which the operator must learn.
import { type Clock, OneAtATime, type TimerHandle, type Timers } from "@blumfeld/core/base";
import type { PartitionLog } from "@blumfeld/core/log";
import { batchBaseOffset, batchRecordCount, isOldMessage, wholeSizeAt } from "@blumfeld/core/model";
import type { Partition } from "../partition/partition.ts";
import type { ForcedRange, HealingJournal } from "./healing-journal.ts";
import { type RepairSource, type SourceParts, SourceUnavailable, sourcesOf } from "./repair-sources.ts";
import { holds, type OffsetRange, readSound } from "./sound-batches.ts";

export interface ForcedRangesParts extends SourceParts {
  readonly journal: HealingJournal;
  readonly signal: AbortSignal;
  readonly spawn: (work: Promise<void>) => void;
  readonly clock: Clock;
  readonly timers: Timers;
}

const retryMs = 60_000;

export class ForcedRanges {
  private readonly parts: ForcedRangesParts;
  private readonly turns = new OneAtATime();
  private readonly retries = new Map<ForcedRange, TimerHandle>();

  constructor(parts: ForcedRangesParts) {
    this.parts = parts;
  }

  add(partition: Partition, { endOffset, startOffset }: OffsetRange): void {
    this.parts.journal.forced.push({ topicId: partition.topicId, partition: partition.index, startOffset, endOffset });
    this.look(partition);
  }

  /** Call this when a replica of the partition may have returned. */
  look(partition: Partition): void {
    for (const range of this.parts.journal.forced)
      if (range.topicId === partition.topicId && range.partition === partition.index)
        this.schedule(partition, range, 0);
  }

  private schedule(partition: Partition, range: ForcedRange, delayMs: number): void {
    const { signal, spawn, timers } = this.parts;
    if (signal.aborted) return;
    const compare = (): void => {
      this.retries.delete(range);
      spawn(this.turns.run(() => this.compare(partition, range)));
    };
    this.retries.get(range)?.cancel();
    this.retries.set(range, timers.after(delayMs, compare));
  }

  private async compare(partition: Partition, range: ForcedRange): Promise<void> {
    const { journal } = this.parts;
    const { log } = partition;
    if (log === null || log.isClosed || !journal.forced.includes(range)) return;
    let isSettled = true;
    for (const source of sourcesOf(this.parts, partition, log)) {
      try {
        if (!(await hasOtherRecords(source, log, range))) continue;
        this.report(partition, range, source);
        isSettled = true;
        break;
      } catch (error) {
        if (!(error instanceof SourceUnavailable)) throw error;
        isSettled = false;
      }
    }
    if (!isSettled) {
      if (!this.retries.has(range)) this.schedule(partition, range, retryMs);
      return;
    }
    journal.forced = journal.forced.filter((other) => other !== range);
    await journal.save();
  }

  private report({ name, topic }: Partition, range: ForcedRange, source: RepairSource): void {
    const { clock, journal, logger, nodeId } = this.parts;
    const { endOffset, partition, startOffset } = range;
    const detail = `the replicas differ: ${source.name} has records that broker ${nodeId} has given up. Reassign the partition away from the replicas that you do not want, and back`;
    logger.error({ partition: name, startOffset, endOffset }, detail);
    journal.add({ topic, partition, startOffset, endOffset, state: "given-up", detail, sinceMs: clock.wallMs() });
  }

  close(): void {
    for (const timer of this.retries.values()) timer.cancel();
  }
}

/** A source that has given the range up too has only empty batches, and the same markers as this log. */
async function hasOtherRecords(source: RepairSource, log: PartitionLog, range: OffsetRange): Promise<boolean> {
  for await (const { records } of source.pieces(range))
    for (let at = 0; at < records.length; at += wholeSizeAt(records, at)) {
      const batch = records.subarray(at, at + wholeSizeAt(records, at));
      const offset = batchBaseOffset(batch, 0);
      if (!holds(range, offset) || (!isOldMessage(batch, 0) && batchRecordCount(batch, 0) === 0)) continue;
      const own = await readSound(log, offset);
      if (own !== null && !own.includes(batch)) return true;
    }
  return false;
}
