// One random history of a log manager on a faulty disk, with several power losses, from one seed: appends, rolls, flushes, compactions, retention, truncations
// and checkpoints. The power goes at a random disk operation. After each loss, a new manager must open the directory and keep these guarantees:
//
//   - no flushed record is missing: every record of a plain topic, and the last of each key, or a later one, of a compacted topic
//   - every record that is served was appended there and has the same bytes, in batches with correct checksums and rising offsets
//   - the log accepts appends again
import { DiskError, seededRandom } from "@blumfeld/core/base";
import { readBatchRecords } from "@blumfeld/core/compression";
import { type LogConfig, LogManager, logConfigDefaults, type PartitionLog } from "@blumfeld/core/log";
import { batchDamage, iterateBatches, type Offset, partitionIndexOf, RecordBatchBuilder } from "@blumfeld/core/model";
import { drawnDisk, FaultyDisk, type LostNames, type LostWrites } from "@blumfeld/host/simulated";
import { manualTimers, quietLogger } from "./fixtures.ts";

interface Written {
  readonly key: string;
  readonly value: string;
}

class TopicModel {
  readonly name: string;
  /** The records written at each offset, the latest first. After a power loss, a truncated record may come back until another is flushed in its place. */
  readonly written = new Map<number, Written[]>();
  /** All records below this offset have been flushed. */
  durable = 0;
  start = 0;
  /** The highest offset at which the log may start: retention was running, so records below it may be gone. */
  startMax = 0;

  constructor(name: string) {
    this.name = name;
  }

  note(offset: number, record: Written): void {
    const known = this.written.get(offset) ?? [];
    this.written.set(offset, [record, ...known]);
  }
}

interface Served extends Written {
  readonly offset: number;
}

export interface CrashRunReport {
  readonly lives: number;
  readonly appended: number;
  readonly compactions: number;
}

const directory = "/logs";
const small: Partial<LogConfig> = { segmentBytes: 1200, indexIntervalBytes: 150, fileDeleteDelayMs: 1000 };
const configs = {
  plain: { ...logConfigDefaults, ...small },
  compacted: {
    ...logConfigDefaults,
    ...small,
    cleanupPolicy: { delete: false, compact: true },
    minCleanableDirtyRatio: 0.1,
    // Tombstones are never removed, so the last record of each key is always there.
    deleteRetentionMs: 1e12,
  },
} satisfies Record<string, LogConfig>;

class CrashRun {
  readonly disk: FaultyDisk;
  readonly random: ReturnType<typeof seededRandom>;
  readonly models = [new TopicModel("plain"), new TopicModel("compacted")];
  nowMs = 1_700_000_000_000;
  appended = 0;
  compactions = 0;
  private manager: LogManager | null = null;
  private valueCount = 0;
  /** Whether retention has deleted segments since the last start. */
  private hasRetained = false;

  constructor(seed: number) {
    this.random = seededRandom(seed);
    this.disk = new FaultyDisk({ ...drawnDisk(seed ^ 0x5eed), wallMs: () => this.nowMs });
    this.disk.makeDirectory(directory);
    this.disk.syncDirectory("/");
  }

  async live(): Promise<void> {
    await this.open();
    this.disk.stopAfter(1 + this.random.below(400));
    try {
      for (let step = 0; step < 80 && !this.disk.hasStopped; step++) await this.step();
    } catch (error) {
      if (!(error instanceof DiskError) || !this.disk.hasStopped) throw error;
    }
    const writes: LostWrites[] = ["all", "tail", "any", "any", "none"];
    const names: LostNames[] = ["all", "tail", "any", "any", "none"];
    await this.manager!.cleaner.stop();
    // Retention deletes several files. If a crash undid only some of these deletions at random, the gap would look like a lost write. Real journals keep the
    // order of deletions, so after retention a crash undoes only the latest ones.
    const lost = this.pick(names);
    this.disk.crash({ writes: this.pick(writes), names: lost === "any" && this.hasRetained ? "tail" : lost });
    this.hasRetained = false;
    await this.open();
    for (const model of this.models) this.check(model);
    await this.reopenCleanly();
    // Simulates a crash of the process alone: without options, `crash` keeps everything that was written to the disk.
    this.disk.crash();
  }

  private pick<T>(of: readonly T[]): T {
    return of[this.random.below(of.length)]!;
  }

  private async open(): Promise<void> {
    this.manager = await LogManager.open({
      disk: this.disk,
      clock: { wallMs: () => this.nowMs, monotonicMs: () => this.nowMs },
      timers: manualTimers(),
      random: this.random,
      logger: quietLogger,
      directories: [directory],
      configOf: (topic) => (topic === "plain" ? configs.plain : configs.compacted),
    });
    for (const { name } of this.models) this.log(name);
  }

  private log(topic: string): PartitionLog {
    return this.manager!.getOrCreate({ topic, partition: partitionIndexOf(0) }, { topicId: null });
  }

  private async step(): Promise<void> {
    this.nowMs += this.random.below(50);
    const model = this.pick(this.models);
    const log = this.log(model.name);
    const dice = this.random.below(20);
    if (dice < 9) await this.append(model, log);
    else if (dice < 11) {
      log.roll();
      log.writePending();
    } else if (dice < 13) await (this.random.below(2) === 0 ? log.flush() : log.flushAsync());
    else if (dice < 15) {
      const before = this.manager!.cleaner.figures.passCount;
      await this.manager!.cleanerTick();
      this.compactions += this.manager!.cleaner.figures.passCount - before;
    } else if (dice < 16) await this.manager!.checkpointTick();
    else if (dice < 17) await this.manager!.removalTick();
    else if (dice < 18 && model.name === "plain") this.retain(model, log);
    else if (dice < 19 && model.name === "plain") this.truncate(model, log);
    this.note(model, log);
  }

  private note(model: TopicModel, log: PartitionLog): void {
    if (!this.disk.hasStopped) model.durable = Math.max(model.durable, log.recoveryPoint);
  }

  private async append(model: TopicModel, log: PartitionLog): Promise<void> {
    for (let left = 1 + this.random.below(4); left > 0; left--) {
      const builder = new RecordBatchBuilder();
      const base = log.logEndOffset;
      const count = 1 + this.random.below(4);
      for (let index = 0; index < count; index++) {
        const record = { key: `key ${this.random.below(12)}`, value: `value ${this.valueCount++}`.padEnd(40, ".") };
        builder.append(this.nowMs, record.key, record.value);
        model.note(base + index, record);
      }
      log.append(builder.build(), { origin: "client", leaderEpoch: 0, nowMs: this.nowMs });
      this.appended += count;
    }
    if (this.random.below(3) === 0) await log.writePendingAsync();
    else log.writePending();
    log.setHighWatermark(log.writtenEndOffset);
  }

  private retain(model: TopicModel, log: PartitionLog): void {
    log.updateConfig({ ...configs.plain, retentionBytes: 3000 + this.random.below(3000) });
    this.hasRetained = true;
    model.startMax = log.logEndOffset;
    log.deleteOldSegments(this.nowMs);
    model.start = model.startMax = Math.max(model.start, log.logStartOffset);
  }

  private truncate(model: TopicModel, log: PartitionLog): void {
    const { logEndOffset, logStartOffset } = log;
    let offset: number = logStartOffset + this.random.below(logEndOffset - logStartOffset + 1);
    // Truncating inside a batch would remove the whole batch, so the offset moves back to a batch's start.
    const bases = batchBases(log);
    while (offset > logStartOffset && offset < logEndOffset && !bases.has(offset)) offset--;
    model.durable = Math.min(model.durable, offset);
    log.truncateTo(offset as Offset);
  }

  private check(model: TopicModel): void {
    const log = this.log(model.name);
    // A power failure can take a segment's name and keep later ones. The log reports that gap, and is truncated there
    // like a follower's. That must not cost a flushed record.
    const lost = log.forCleaner.segments.find(({ holes, writtenBytes }) => holes.length > 0 && writtenBytes === 0);
    if (lost !== undefined) log.truncateTo(lost.baseOffset);
    const served = servedRecords(log);
    const fail = (message: string): never => {
      throw new Error(`${model.name}: ${message}`);
    };
    for (const { offset, key, value } of served) {
      const known = model.written.get(offset) ?? [];
      const allowed = offset < model.durable ? known.slice(0, 1) : known;
      if (!allowed.some((record) => record.key === key && record.value === value))
        fail(`offset ${offset} serves ${key}=${value.slice(0, 12)}, which was not written there last`);
    }
    if (model.name === "plain") {
      const offsets = new Set(served.map(({ offset }) => offset));
      for (let offset = model.startMax; offset < model.durable; offset++)
        if (model.written.has(offset) && !offsets.has(offset))
          fail(`offset ${offset} is gone, flushed was ${model.durable}`);
    } else {
      const last = new Map<string, number>();
      for (let offset = 0; offset < model.durable; offset++) {
        const record = model.written.get(offset)?.[0];
        if (record !== undefined) last.set(record.key, offset);
      }
      const found = new Map(served.map(({ key, offset }) => [key, offset]));
      for (const [key, offset] of last)
        if ((found.get(key) ?? -1) < offset) fail(`${key} of offset ${offset} is gone, flushed was ${model.durable}`);
    }
    // From now on, the model has only the records that were found after the crash. Lost records are treated as if they had never been written.
    model.written.clear();
    for (const { offset, key, value } of served) model.written.set(offset, [{ key, value }]);
    model.durable = Math.min(model.durable, log.logEndOffset);
    model.start = model.startMax = log.logStartOffset;
  }

  /** Stops the log manager cleanly and starts it again: the same records must be there. */
  private async reopenCleanly(): Promise<void> {
    if (this.random.below(3) !== 0) return;
    const before = this.models.map(({ name }) => servedRecords(this.log(name)));
    await this.manager!.close({ brokerEpoch: 1 });
    await this.open();
    for (const [index, model] of this.models.entries()) {
      const after = servedRecords(this.log(model.name));
      if (JSON.stringify(after) !== JSON.stringify(before[index]))
        throw new Error(`${model.name}: a clean stop changed what is served`);
    }
    await this.manager!.close({ brokerEpoch: 1 });
  }
}

/** Reads the log from start to end as a consumer does. Throws if a batch is damaged or out of order. */
export function servedRecords(log: PartitionLog): Served[] {
  const served: Served[] = [];
  let offset: number = log.logStartOffset;
  let next = 0;
  for (;;) {
    const outcome = log.read(offset as Offset, { bytesMax: 4096, upTo: log.logEndOffset, minOneBatch: true });
    if (outcome.kind !== "slice") break;
    const bytes = Buffer.alloc(outcome.sizeBytes);
    if (outcome.file.read(bytes, outcome.position) < bytes.length) throw new Error("a slice past the file's end");
    let count = 0;
    for (const batch of iterateBatches(bytes)) {
      const damage = batchDamage(bytes, batch.position);
      if (damage !== null) throw new Error(`a damaged batch is served at offset ${batch.baseOffset}: ${damage}`);
      if (batch.baseOffset < next) throw new Error(`offset ${batch.baseOffset} is served twice`);
      const records = readBatchRecords(batch, { outputBytesMax: 1 << 24 });
      if (!Array.isArray(records)) throw new Error(`records of offset ${batch.baseOffset}: ${records}`);
      for (const record of records) {
        if (record.offset >= log.logStartOffset)
          served.push({ offset: record.offset, key: String(record.key), value: String(record.value) });
      }
      offset = next = batch.lastOffset + 1;
      count++;
    }
    if (count === 0) throw new Error(`nothing whole at offset ${offset}`);
  }
  return served;
}

function batchBases(log: PartitionLog): ReadonlySet<number> {
  const bases = new Set<number>();
  for (let offset: number = log.logStartOffset; ; offset++) {
    const outcome = log.read(offset as Offset, { bytesMax: 1, upTo: log.logEndOffset, minOneBatch: true });
    if (outcome.kind !== "slice") return bases;
    bases.add(outcome.firstBatchOffset);
  }
}

/**
 * Runs the random history of appends, compactions and power losses that `seed` determines. Throws an error that says which guarantee the log broke, for example
 * that a flushed record is missing.
 */
export async function runCrashHistory(seed: number): Promise<CrashRunReport> {
  const run = new CrashRun(seed);
  const lives = 1 + run.random.below(4);
  for (let life = 0; life < lives; life++) await run.live();
  return { lives, appended: run.appended, compactions: run.compactions };
}
