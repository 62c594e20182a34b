// A small log under a manager, and ways to damage its files, for the tests of checks and repairs.
import { type Disk, seededRandom, type Uuid } from "@blumfeld/core/base";
import {
  checkSegment,
  type LogConfig,
  LogManager,
  logConfigDefaults,
  offsetFileName,
  type PartitionLog,
  repairRange,
} from "@blumfeld/core/log";
import { controlKey, endTxnMarkerValue, type Offset, RecordBatchBuilder } from "@blumfeld/core/model";
import { MemoryDisk } from "@blumfeld/host/disk";
import { batchOf, manualTimers, quietLogger, topicPartition } from "./fixtures.ts";

export const topicId = "q1Sh-9_ISia_zwGINzRvyQ" as Uuid;
export const fileOf = (offset: number, suffix = ".log"): string => `/one/topic-0/${offsetFileName(offset, suffix)}`;
export const rangeOf = (start: number, end: number) => ({ startOffset: start as Offset, endOffset: end as Offset });
const pairAt = (timestamp: number): Buffer =>
  batchOf([
    { key: "a", timestamp },
    { key: "b", timestamp },
  ]);
export const pairBytes = pairAt(0).length;

export class TestReplica {
  readonly disk: Disk;
  readonly timers = manualTimers();
  manager!: LogManager;
  config: LogConfig;

  constructor(config: Partial<LogConfig> = {}, disk: Disk = new MemoryDisk()) {
    this.disk = disk;
    this.config = { ...logConfigDefaults, indexIntervalBytes: 100, minCleanableDirtyRatio: 0, ...config };
  }

  /** Offsets 0 to 23 in batches of two. Segments begin at 0, 8 and 16, and the leader epochs 2 and 4 at 0 and 12. */
  static async filled(config: Partial<LogConfig> = {}, disk?: Disk): Promise<TestReplica> {
    const replica = await new TestReplica(config, disk).start();
    for (let offset = 0; offset < 24; offset += 2) {
      if (offset % 8 === 0) replica.log.roll();
      replica.append(pairAt(1000 + offset), offset < 12 ? 2 : 4);
    }
    return replica;
  }

  get log(): PartitionLog {
    return this.manager.getOrCreate(topicPartition, { topicId, directory: "/one" });
  }

  get ranges(): number[][] {
    return this.log.damage.map(({ endOffset, startOffset }) => [startOffset, endOffset]);
  }

  async start(): Promise<this> {
    this.manager = await LogManager.open({
      disk: this.disk,
      clock: { wallMs: () => 2000, monotonicMs: () => 0 },
      timers: this.timers,
      random: seededRandom(1),
      logger: quietLogger,
      directories: ["/one", "/two"],
      areLocksHeld: true,
      configOf: () => this.config,
      isStray: (_partition, id) => id !== null && id !== topicId,
    });
    return this;
  }

  /** Before a crash, everything is synced and in the checkpoints. */
  async restart(how: "stop" | "crash", meanwhile: () => void = () => {}): Promise<void> {
    if (how === "stop") await this.manager.close({ brokerEpoch: 7 });
    else {
      this.log.flush();
      await this.manager.checkpointTick();
      this.log.release();
    }
    meanwhile();
    await this.start();
  }

  append(batch: Buffer = pairAt(1100), leaderEpoch = 4): void {
    const { log } = this;
    const outcome = log.append(batch, { origin: "coordinator", leaderEpoch, nowMs: 2000 });
    if (outcome.kind === "refused") throw new Error(outcome.message);
    log.writePending();
    log.setHighWatermark(log.logEndOffset);
  }

  /** One offset for each letter, all of one producer: d is data, a an abort, c a commit. A bar begins a segment. */
  transact(script: string): this {
    const options = { transactional: true, producerId: 5, producerEpoch: 0 };
    for (const letter of script) {
      if (letter === "|") this.log.roll();
      else if (letter === "d")
        this.append(batchOf([{ key: `k${this.log.logEndOffset}` }], { ...options, baseSequence: 0 }));
      else {
        const builder = new RecordBatchBuilder({ bytesInitial: 128 });
        builder.append(1000, controlKey(letter === "a" ? "abort" : "commit"), endTxnMarkerValue(0));
        this.append(builder.build({ ...options, control: true, baseSequence: -1 }));
      }
    }
    return this;
  }

  flip(path: string, position: number, bit = 0): void {
    const file = this.disk.open(path, "append");
    file.write([Buffer.of(this.disk.readFile(path)[position]! ^ (1 << bit))], position);
    file.sync();
    file.close();
  }

  /** Returns the files that were rebuilt. */
  async scrub(): Promise<string[]> {
    const rebuilt: string[] = [];
    for (let offset: number | null = 0; offset !== null;) {
      const report = await checkSegment(this.log, offset);
      rebuilt.push(...report.rebuiltFiles);
      offset = report.nextOffset;
    }
    return rebuilt;
  }

  /** The stored batches from an offset on, up to known damage. */
  *batches(from = 0): Generator<Buffer> {
    const { log } = this;
    for (let offset = from as Offset; !this.ranges.some(([start, end]) => start! <= offset && offset < end!);) {
      const slice = log.read(offset, { bytesMax: 10_000, upTo: log.logEndOffset, minOneBatch: true });
      if (slice.kind !== "slice") return;
      const bytes = Buffer.alloc(slice.sizeBytes);
      slice.file.read(bytes, slice.position);
      offset = log.endOffsetOf(slice);
      yield bytes;
    }
  }

  content(from = 0): string {
    return Buffer.concat([...this.batches(from)]).toString("hex");
  }

  async repairFrom(peer: TestReplica): Promise<void> {
    for (const range of this.log.damage) await repairRange(this.log, range, peer.batches(range.startOffset));
  }
}
