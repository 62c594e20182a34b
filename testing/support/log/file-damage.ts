// Damages the files of a log directory at every place: truncates them at each byte, makes sectors read as zeros or as older bytes, and flips single bits. The
// log must start, must not serve damaged records as intact, and must keep the records before the damage.
import { seededRandom } from "@blumfeld/core/base";
import { codecById } from "@blumfeld/core/compression";
import { DamagedSegment, LogManager, logConfigDefaults, type PartitionLog, type ReadOutcome } from "@blumfeld/core/log";
import {
  batchDamage,
  batchHeaderBytes,
  controlKey,
  endTxnMarkerValue,
  iterateBatches,
  type Offset,
  partitionIndexOf,
  RecordBatchBuilder,
} from "@blumfeld/core/model";
import { MemoryDisk } from "@blumfeld/host/disk";
import { manualTimers, quietLogger } from "./fixtures.ts";

const nowMs = 1_700_000_000_000;
const directory = "/logs";
const folder = `${directory}/topic-0`;
const place = { topic: "topic", partition: partitionIndexOf(0) };
const segmentBytes = 70_000;

interface SubjectBatch {
  readonly base: number;
  readonly position: number;
  /** The base offset of the segment that contains the batch. */
  readonly segment: number;
  readonly bytes: Buffer;
}

/** The directory of a broker that was killed, and what its log contained. */
export interface DamageSubject {
  readonly files: ReadonlyMap<string, Buffer>;
  /** The base offset of the active segment. */
  readonly activeBase: number;
  /** All batches of the log in the order of offsets, each with its bytes. */
  readonly batches: readonly SubjectBatch[];
  readonly byBase: ReadonlyMap<number, SubjectBatch>;
}

export interface DamageReport {
  readonly cases: number;
  readonly findings: readonly string[];
}

function managerOn(disk: MemoryDisk): Promise<LogManager> {
  return LogManager.open({
    disk,
    clock: { wallMs: () => nowMs, monotonicMs: () => 0 },
    timers: manualTimers(),
    random: seededRandom(1),
    logger: quietLogger,
    directories: [directory],
    configOf: () => ({ ...logConfigDefaults, segmentBytes, indexIntervalBytes: 1000 }),
  });
}

/** Writes two segments with every kind of batch. The second has about 64 KiB. */
export async function makeDamageSubject(seed: number): Promise<DamageSubject> {
  const random = seededRandom(seed);
  const disk = new MemoryDisk();
  const manager = await managerOn(disk);
  const log = manager.getOrCreate(place, { topicId: "AAAAAAAAAAAAAAAAAAAAAg" as never });
  let transaction = 0;
  const sequences = new Map<number, number>();
  while (log.segmentCount < 2 || log.sizeBytes < segmentBytes + 64 * 1024 + 500) {
    const producerId = random.below(3) === 0 ? 7 : -1;
    if (producerId === 7 && random.below(4) === 0 && transaction > 0) {
      const builder = new RecordBatchBuilder();
      builder.append(nowMs, controlKey("abort"), endTxnMarkerValue(0));
      log.append(builder.build({ producerId, producerEpoch: 0, transactional: true, control: true }), {
        origin: "coordinator",
        leaderEpoch: 3,
        nowMs,
      });
      transaction = 0;
      continue;
    }
    const builder = new RecordBatchBuilder();
    const count = 1 + random.below(5);
    for (let index = 0; index < count; index++)
      builder.append(nowMs + index, `key ${index}`, `value ${random.uint32()} `.repeat(random.below(20)));
    const baseSequence = sequences.get(producerId) ?? 0;
    sequences.set(producerId, baseSequence + count);
    transaction += producerId === 7 ? 1 : 0;
    const producer = producerId < 0 ? {} : { producerId, producerEpoch: 0, baseSequence, transactional: true };
    log.append(builder.build({ compressor: codecById(random.below(5))!, ...producer }), {
      origin: "client",
      leaderEpoch: 3,
      nowMs,
    });
    log.writePending();
  }
  log.writeEpochs();
  log.flush();
  for (const segment of log.forCleaner.segments) segment.indexes.write();
  await manager.checkpointTick();
  await manager.highWatermarkTick();
  const batches = log.forCleaner.segments.flatMap((segment) => {
    const bytes = Buffer.alloc(segment.writtenBytes);
    segment.log.read(bytes, 0);
    return Array.from(iterateBatches(bytes), (batch) => ({
      base: batch.baseOffset as number,
      position: batch.position,
      segment: segment.baseOffset as number,
      bytes: batch.bytes,
    }));
  });
  const files = new Map<string, Buffer>();
  const collect = (path: string): void => {
    for (const { name, isDirectory } of disk.listDirectory(path)) {
      if (isDirectory) collect(`${path}/${name}`);
      else if (name !== ".lock") files.set(`${path}/${name}`, disk.readFile(`${path}/${name}`));
    }
  };
  collect(directory);
  files.set(`${directory}/cleaner-offset-checkpoint`, Buffer.from("0\n1\ntopic 0 12\n"));
  return {
    files,
    activeBase: log.forCleaner.active.baseOffset,
    batches,
    byBase: new Map(batches.map((batch) => [batch.base, batch])),
  };
}

/** Opens the directory with one file changed. `recheck` removes the recovery point, so that every batch is checked. */
async function openDamaged(
  subject: DamageSubject,
  path: string,
  bytes: Buffer,
  recheck: boolean,
): Promise<PartitionLog> {
  const disk = new MemoryDisk();
  disk.makeDirectory(folder);
  for (const [name, content] of subject.files) {
    if (recheck && name.endsWith("recovery-point-offset-checkpoint") && name !== path) continue;
    disk.writeFileAtomic(name, name === path ? bytes : content);
  }
  const manager = await managerOn(disk);
  return manager.getOrCreate(place, { topicId: null });
}

/** Reads the log from its start as a consumer does. Returns the batches before the first damage, and a description of the damage, or null if there is none. */
function served(
  log: PartitionLog,
  mayHaveHoles: boolean,
): { batches: { base: number; bytes: Buffer }[]; damage: string | null } {
  const batches: { base: number; bytes: Buffer }[] = [];
  let offset: number = log.logStartOffset;
  for (;;) {
    const outcome = readAt(log, offset);
    // Refusing a range that the start has reported is right. The batches behind it are judged too.
    const known = log.damage.find(({ startOffset }) => startOffset === offset);
    if (outcome instanceof DamagedSegment && known !== undefined && mayHaveHoles) {
      offset = known.endOffset;
      continue;
    }
    if (outcome instanceof DamagedSegment) return { batches, damage: outcome.message };
    if (outcome.kind !== "slice") return { batches, damage: null };
    const bytes = Buffer.alloc(outcome.sizeBytes);
    outcome.file.read(bytes, outcome.position);
    const from = offset;
    for (const batch of iterateBatches(bytes)) {
      const damage = batchDamage(bytes, batch.position);
      if (damage !== null) return { batches, damage };
      batches.push({ base: batch.baseOffset, bytes: batch.bytes });
      offset = batch.lastOffset + 1;
    }
    // The read has returned no whole batch after the client's position, so a client cannot go on here. The damage counts as noticed, because the client has not
    // taken any damaged bytes for records.
    if (offset <= from) return { batches, damage: "no way on" };
  }
}

function readAt(log: PartitionLog, offset: number): ReadOutcome | DamagedSegment {
  try {
    return log.read(offset as Offset, { bytesMax: 1 << 20, upTo: log.logEndOffset, minOneBatch: true });
  } catch (error) {
    if (error instanceof DamagedSegment) return error;
    throw error;
  }
}

async function findingOf(
  subject: DamageSubject,
  path: string,
  bytes: Buffer,
  recheck: boolean,
  /** Every batch of the damaged segment that ends before this position must still be there. */
  intactTo: number,
  /** Whether the start may keep the damage as a known range, instead of truncating the log there. */
  mayHaveHoles = false,
): Promise<string | null> {
  const log = await openDamaged(subject, path, bytes, recheck);
  const { batches, damage } = served(log, mayHaveHoles && path.endsWith(".log"));
  const isLog = path.endsWith(".log");
  if (damage !== null && (recheck || !isLog)) return `serves a damaged batch: ${damage}`;
  const { byBase: wanted } = subject;
  for (const { base, bytes: got } of batches) {
    const original = wanted.get(base);
    // Kafka's format has the base offset and the leader epoch outside the checksum, so a change there cannot be detected.
    if (original === undefined || !original.bytes.subarray(16).equals(got.subarray(16)))
      if (!isOffsetFlip(subject, got)) return `serves at offset ${base} what was not written there`;
  }
  const damagedBase = isLog ? Number(path.slice(path.lastIndexOf("/") + 1, -4)) : Number.POSITIVE_INFINITY;
  const have = new Set(batches.map(({ base }) => base));
  for (const batch of subject.batches) {
    if (batch.segment > damagedBase) continue;
    if (batch.segment === damagedBase && batch.position + batch.bytes.length > intactTo) continue;
    if (!have.has(batch.base)) return `offset ${batch.base}, before the damage, is gone`;
  }
  return null;
}

/**
 * Whether this is one of the original batches with another offset or leader epoch. The checksum does not cover these two, so such a change cannot be detected.
 */
function isOffsetFlip(subject: DamageSubject, got: Buffer): boolean {
  return subject.batches.some(
    ({ bytes }) => bytes.length === got.length && bytes.subarray(16).equals(got.subarray(16)),
  );
}

class Findings {
  cases = 0;
  readonly findings: string[] = [];

  async note(name: string, work: Promise<string | null>): Promise<void> {
    this.cases++;
    const finding = await work.catch((error: unknown) => `throws ${(error as Error).stack?.slice(0, 300)}`);
    if (finding !== null && this.findings.length < 20) this.findings.push(`${name}: ${finding}`);
  }
}

/** Truncates each file at every `stride`-th byte of its last 64 KiB. Small files get a smaller stride. `shift` moves all places. */
export async function cutEverywhere(subject: DamageSubject, stride: number, shift = 0): Promise<DamageReport> {
  const found = new Findings();
  for (const [path, bytes] of subject.files) {
    // Truncate only the active segment, because a crash can shorten no other one. If a closed segment were shortened, the next start would drop the rest of the
    // log after it.
    if (path.endsWith(".log") && !path.endsWith(`${subject.activeBase}.log`)) continue;
    const step = bytes.length < 2000 ? Math.min(stride, Math.max(3, Math.floor(stride / 16))) : stride;
    for (let at = Math.max(0, bytes.length - 64 * 1024) + (shift % step); at < bytes.length; at += step)
      await found.note(`${path} cut at ${at}`, findingOf(subject, path, bytes.subarray(0, at), true, at));
  }
  return found;
}

/** Damages every `stride`-th sector of 512 bytes, moved by `shift`: each reads as zeros, or as the sector that precedes it. */
export async function staleSectors(subject: DamageSubject, stride: number, shift = 0): Promise<DamageReport> {
  const found = new Findings();
  for (const [path, bytes] of subject.files) {
    for (let at = 512 * (shift % stride); at < bytes.length; at += 512 * stride) {
      for (const how of ["zeros", "old"] as const) {
        const damaged = Buffer.from(bytes);
        if (how === "zeros") damaged.fill(0, at, Math.min(at + 512, bytes.length));
        else bytes.copy(damaged, at, Math.max(at - 512, 0), at);
        const recheck = path.endsWith(".log") || found.cases % 2 === 0;
        const mayHaveHoles = how === "old" && at > 0 && sparesBatch(subject, path, damaged, at);
        const finding = findingOf(subject, path, damaged, recheck, at, mayHaveHoles);
        await found.note(`${path} sector ${at / 512} ${how}`, finding);
      }
    }
  }
  return found;
}

/**
 * Whether a batch that reaches into the sector at `at` is unchanged by chance. The damage then covers no whole sector,
 * so a start cannot tell it from decay.
 */
function sparesBatch({ batches }: DamageSubject, path: string, damaged: Buffer, at: number): boolean {
  return batches.some(({ bytes, position, segment }) => {
    const end = position + bytes.length;
    const isInSector = path.endsWith(`${String(segment).padStart(20, "0")}.log`) && position < at + 512 && end > at;
    return isInSector && bytes.equals(damaged.subarray(position, end));
  });
}

/**
 * Flips one bit of one file at a time, and opens the log. Half of the time, the start checks every batch; otherwise it trusts what the recovery point says was
 * flushed.
 */
export async function flipBits(subject: DamageSubject, count: number, seed: number): Promise<DamageReport> {
  const found = new Findings();
  const random = seededRandom(seed);
  const files = [...subject.files];
  const totalBytes = files.reduce((sum, [, { length }]) => sum + length, 0);
  for (let index = 0; index < count; index++) {
    // Every other time, the flipped bit may be anywhere in the data, so it is usually in a large file. The other times, the file is chosen first, so that small
    // files such as checkpoints are damaged too.
    const [path, bytes] =
      index % 2 === 1 ? files[random.below(files.length)]! : fileAt(files, random.below(totalBytes));
    if (bytes.length === 0) continue;
    const position = random.below(bytes.length);
    const damaged = Buffer.from(bytes);
    damaged[position]! ^= 1 << random.below(8);
    const intactTo = path.endsWith(".log") ? batchStart(subject, path, position) : 0;
    const recheck = index % 4 < 2;
    const name = `${path} byte ${position} of ${bytes.length}, seed ${seed}, case ${index}`;
    await found.note(name, findingOf(subject, path, damaged, recheck, recheck ? intactTo : 0, true));
  }
  return found;
}

/** Returns the file that contains the byte number `at`, counted through all files one after another. */
function fileAt(files: readonly (readonly [string, Buffer])[], at: number): readonly [string, Buffer] {
  let before = 0;
  for (const file of files) {
    before += file[1].length;
    if (at < before) return file;
  }
  return files[0]!;
}

function batchStart(subject: DamageSubject, path: string, position: number): number {
  const segment = Number(path.slice(path.lastIndexOf("/") + 1, -4));
  const holder = subject.batches.findLast((batch) => batch.segment === segment && batch.position <= position);
  return holder?.position ?? batchHeaderBytes;
}
