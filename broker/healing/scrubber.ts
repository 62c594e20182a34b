// Reads every segment of every replica, so that damage is found while sound copies exist. The background pass is paced,
// and continues after a restart. A check that an operator asks for runs beside it, as fast as the disk allows.
import { type Clock, housekeepingMs, type Logger, sleep, sum, type Timers } from "@blumfeld/core/base";
import { checkSegment } from "@blumfeld/core/log";
import { offsetOf } from "@blumfeld/core/model";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import type { Partition } from "../partition/partition.ts";
import type { PartitionManager } from "../partition/partition-manager.ts";
import type { HealingJournal, ReportedRange } from "./healing-journal.ts";

export interface ScrubberParts {
  readonly partitions: Pick<PartitionManager, "all" | "writeTurn">;
  readonly journal: HealingJournal;
  readonly settings: Pick<BrokerSettings, "get">;
  readonly signal: AbortSignal;
  /** Runs background work, and logs its failure. */
  readonly spawn: (work: Promise<void>) => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Files are most often harmed while a broker is stopped, so each start brings a pass, once the replicas have caught up. */
export const firstPassDelayMs = 30_000;
export const checkpointEveryMs = 30_000;
/** Opening a segment and its indexes costs about as much CPU time as checking this many bytes. */
export const segmentCostBytes = 1024 * 1024;
/** The same for each batch. Without it, batches of one small record would take five times the CPU time of large ones. */
export const batchCostBytes = 384;
/** Shorter pauses are added up. Each pause costs a wake-up, after which the CPU's caches are cold. */
export const pauseMsMin = 500;
/** A pass waits for stalling disks for at most this share of the interval, so that it also ends if they never recover. */
const patienceShare = 1 / 24;

type Pace = (bytes: number, batchCount: number) => Promise<void>;

export class Scrubber {
  /** Of the check that was asked for last. */
  readonly progress = { isScrubbing: false, checkedBytes: 0, totalBytes: 0 };
  scrubbedBytes = 0;
  private readonly parts: ScrubberParts;
  private readonly requested = new Set<Partition>();
  private isAllRequested = false;
  /** The sum of the logs' end offsets when the last pass began. */
  private lastEndSum = 0;
  private readonly unread = new WeakMap<Partition, ReportedRange>();

  constructor(parts: ScrubberParts) {
    this.parts = parts;
  }

  /** The segments that could not be checked, and so must not pass for sound: the last one of each partition. */
  failures(): ReportedRange[] {
    return [...this.parts.partitions.all()].flatMap((partition) => this.unread.get(partition) ?? []);
  }

  async run(): Promise<void> {
    const { clock, settings, signal, timers } = this.parts;
    if (settings.get("blumfeld.log.scrub.bytes.per.second") === 0) return;
    await sleep(
      timers,
      Math.min(housekeepingMs(timers, firstPassDelayMs), settings.get("blumfeld.log.scrub.interval.ms")),
      signal,
    );
    while (!signal.aborted) {
      const dueMs = clock.monotonicMs() + settings.get("blumfeld.log.scrub.interval.ms");
      await this.pass();
      await sleep(timers, Math.max(1, dueMs - clock.monotonicMs()), signal);
    }
  }

  private newPace(): Pace {
    const { partitions, settings, signal, timers } = this.parts;
    let owedMs = 0;
    let patienceMs = patienceShare * settings.get("blumfeld.log.scrub.interval.ms");
    return async (bytes, batchCount) => {
      owedMs += (1000 * (bytes + batchCount * batchCostBytes)) / settings.get("blumfeld.log.scrub.bytes.per.second");
      if (owedMs >= pauseMsMin) {
        await sleep(timers, owedMs, signal);
        owedMs = 0;
      }
      // A read with O_DIRECT locks its file while it is in the device's queue, and appends wait for that lock.
      while (patienceMs >= pauseMsMin && partitions.writeTurn.isStalling && !signal.aborted) {
        await sleep(timers, pauseMsMin, signal);
        patienceMs -= pauseMsMin;
      }
    };
  }

  private async pass(): Promise<void> {
    const { clock, journal, partitions, timers } = this.parts;
    const pace = this.newPace();
    await pace(0, 0);
    const start = journal.cursor ?? { name: "", offset: 0 };
    const written = [...partitions.all()].filter(({ log }) => log !== null && log.writtenEndOffset > 0);
    const byName = new Map(written.map((partition) => [partition.name, partition]));
    const endSum = sum(written, ({ log }) => log!.writtenEndOffset);
    // An idle broker still reads everything, but writes nothing. After a crash, the next pass only starts over.
    const isIdle = endSum === this.lastEndSum;
    const save = () => (isIdle ? journal.saveAtClose() : journal.save());
    this.lastEndSum = endSum;
    let savedMs = clock.monotonicMs();
    for (const name of [...byName.keys()].filter((one) => one >= start.name).sort())
      for await (const offset of this.segmentsOf(byName.get(name)!, name === start.name ? start.offset : 0, pace)) {
        journal.cursor = { name, offset };
        if (clock.monotonicMs() - savedMs >= housekeepingMs(timers, checkpointEveryMs)) {
          await save();
          savedMs = clock.monotonicMs();
        }
        await pace(segmentCostBytes, 0);
      }
    journal.cursor = null;
    journal.lastPassMs = clock.wallMs();
    if (written.length > 0) await save();
  }

  /** Adds these topics (null: all) to the requested check, or begins one. */
  request(topics: readonly string[] | null): void {
    const { parts, progress, requested } = this;
    if (!progress.isScrubbing) progress.checkedBytes = progress.totalBytes = 0;
    const names = topics && new Set(topics);
    for (const partition of parts.partitions.all()) {
      if (requested.has(partition) || names?.has(partition.topic) === false) continue;
      requested.add(partition);
      progress.totalBytes += partition.log?.sizeBytes ?? 0;
    }
    this.isAllRequested ||= topics === null;
    if (!progress.isScrubbing) parts.spawn(this.checkRequested());
  }

  private async checkRequested(): Promise<void> {
    const { progress, requested } = this;
    const { clock, journal, logger } = this.parts;
    const count = async (bytes: number): Promise<void> => {
      progress.checkedBytes = Math.min(progress.checkedBytes + bytes, progress.totalBytes);
    };
    progress.isScrubbing = true;
    for (const partition of requested) {
      requested.delete(partition);
      for await (const _ of this.segmentsOf(partition, 0, count));
    }
    progress.isScrubbing = false;
    progress.checkedBytes = progress.totalBytes;
    logger.info({ bytes: progress.totalBytes }, "the requested check of the replicas has ended");
    if (!this.isAllRequested) return;
    this.isAllRequested = false;
    journal.lastPassMs = clock.wallMs();
    await journal.save();
  }

  /** Checks one segment after another, and yields the offset at which the next begins. */
  private async *segmentsOf(partition: Partition, from: number, pace: Pace): AsyncGenerator<number> {
    // Producers may be faster than the scrubber, so what they add is left to the next pass.
    const endOffset = partition.log?.writtenEndOffset ?? 0;
    this.unread.delete(partition);
    for (let offset = Math.max(from, partition.log?.firstSegmentOffset ?? 0); offset <= endOffset;) {
      this.parts.signal.throwIfAborted();
      offset = (await this.check(partition, offset, pace)) ?? endOffset + 1;
      yield offset;
    }
  }

  private async check(partition: Partition, offset: number, pace: Pace): Promise<number | null> {
    const { clock, logger, signal } = this.parts;
    const { index, log, name, topic } = partition;
    if (log === null || log.isClosed) return null;
    const onBytes: Pace = async (bytes, batchCount) => {
      this.scrubbedBytes += bytes;
      await pace(bytes, batchCount);
      signal.throwIfAborted();
    };
    try {
      const { nextOffset } = await checkSegment(log, offsetOf(offset), onBytes);
      return nextOffset;
    } catch (error) {
      signal.throwIfAborted();
      const nextOffset = log.segmentBaseOffsets.find((base) => base > offset) ?? null;
      const range = { startOffset: offset, endOffset: nextOffset ?? log.writtenEndOffset };
      const detail = `the segment could not be checked: ${String(error)}`;
      logger.error({ partition: name, ...range }, detail);
      this.unread.set(partition, {
        topic,
        partition: index,
        ...range,
        state: "waiting",
        sinceMs: clock.wallMs(),
        detail,
      });
      return nextOffset;
    }
  }
}
