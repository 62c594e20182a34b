// One of a broker's log directories: its lock, its clean-shutdown file and its checkpoints. Each checkpoint names all partitions of the directory and is always
// written as a whole.

import { type Disk, DiskError, type DiskLock, type Logger, OneAtATime } from "../../base/index.ts";
import { crc32c, type Offset, type TopicPartitionKey, topicPartitionKey } from "../../model/index.ts";
import {
  decodeCleanShutdown,
  decodeOffsetCheckpoint,
  encodeCleanShutdown,
  encodeOffsetCheckpoint,
  MalformedCheckpoint,
  type OffsetCheckpointEntry,
} from "../files/checkpoint-files.ts";
import { directoryFile, fileSuffix, isPartitionFile } from "../files/file-names.ts";
import { ReplacedFile } from "../files/replaced-file.ts";
import { differsInOneBit, encodeSealed, readIfThere, readSealed } from "../files/sealed-file.ts";
import type { LogInventory } from "../health/log-inventory.ts";
import type { PartitionLog } from "../partition-log.ts";
import { type DirectoryInventory, inventoryOf, validInventory } from "./directory-inventory.ts";

/** Thrown if another process uses the directory, or if it cannot serve as a log directory. The broker does not start. */
export class LogDirectoryProblem extends Error {
  override name = "LogDirectoryProblem";
}

export class LogDirectory {
  readonly path: string;
  hadCleanShutdown = false;
  /** The broker epoch that the last clean shutdown has stored in this directory; -1 if the last shutdown was not clean. */
  previousBrokerEpoch = -1;
  isOffline = false;
  private readonly disk: Disk;
  private readonly logger: Logger;
  private lock: DiskLock | null = null;
  /** Checksum and length of each checkpoint's last written content, so that an unchanged one is not written again. */
  private readonly written = new Map<string, string>();
  /** The writes of checkpoints that are in progress on the thread pool, by checkpoint name. */
  private readonly underWay = new Map<string, object>();
  private readonly files = new Map<string, ReplacedFile>();
  private readonly startOffsetsWrites = new OneAtATime();

  /** True if the last clean stop was not that of this release, so that Blumfeld's own files are out of date. */
  private wasForeign = false;
  private readonly isLockHeld: boolean;

  constructor(disk: Disk, logger: Logger, path: string, isLockHeld = false) {
    this.isLockHeld = isLockHeld;
    this.disk = disk;
    this.logger = logger;
    this.path = path;
  }

  /**
   * Creates the directory if it is missing, and takes its lock. Throws LogDirectoryProblem if another process has the lock, and DiskError if the disk fails.
   */
  open(): void {
    if (this.disk.status(this.path) === null) {
      this.disk.makeDirectory(this.path);
      // Syncs the parent directory. Without this, a power failure could remove the new log directory from it.
      this.disk.syncDirectory(parentOf(this.path));
    }
    if (!this.isLockHeld) this.lock = this.disk.lock(this.file(directoryFile.lock));
    if (this.lock === null && !this.isLockHeld) {
      const holder = this.disk.lockHolder?.(this.file(directoryFile.lock)) ?? "another process";
      throw new LogDirectoryProblem(
        `${this.path} is in use by ${holder}, which holds ${directoryFile.lock} in it; stop that process or choose another log.dirs`,
      );
    }
    const mark = this.file(directoryFile.cleanShutdown);
    if (this.disk.status(mark) !== null) {
      this.hadCleanShutdown = true;
      this.previousBrokerEpoch = decodeCleanShutdown(this.disk.readFile(mark, 4096));
    }
  }

  /**
   * Removes the clean-shutdown file, because the directory is in use from now on. Unless the next shutdown is clean too, the next start must check the logs.
   */
  removeCleanShutdownMark(): void {
    if (!this.hadCleanShutdown) return;
    this.disk.removeFile(this.file(directoryFile.cleanShutdown));
    // Without this sync, a power failure could bring the clean-shutdown file back, and the next start would trust logs that were not closed.
    this.disk.syncDirectory(this.path);
  }

  /** What the previous process has recorded about each log. Call this before `readCheckpoint`. */
  readInventory(): Map<TopicPartitionKey, LogInventory> {
    const path = this.file(directoryFile.inventory);
    const found = readSealed<DirectoryInventory>(this.disk, path);
    if (found === null && this.disk.status(path) !== null)
      this.logger.warn({ path }, "the inventory is damaged, so this start cannot tell whether files are missing");
    this.wasForeign = this.hadCleanShutdown && found?.brokerEpoch !== this.previousBrokerEpoch;
    return validInventory(found, this.hadCleanShutdown ? this.previousBrokerEpoch : null);
  }

  /** A whole checkpoint that differs from its sealed copy in more than a bit was written by another release, or just before a crash. */
  private checkpointBytes(path: string): Buffer {
    const bytes = readIfThere(this.disk, path);
    const text = this.wasForeign ? null : readSealed<string>(this.disk, path + fileSuffix.sealed);
    const copy = Buffer.from(text ?? "", "latin1");
    const isCut = bytes.length < copy.length && bytes.equals(copy.subarray(0, bytes.length));
    if (!isCut && !differsInOneBit(bytes, copy)) return bytes;
    this.logger.warn({ path }, "the checkpoint differs from its copy, which has a checksum and is used instead");
    return copy;
  }

  readCheckpoint(name: string): Map<TopicPartitionKey, Offset> {
    const offsets = new Map<TopicPartitionKey, Offset>();
    const path = this.file(name);
    const isRestorable = name === directoryFile.logStartOffsets && this.disk.status(path + fileSuffix.sealed) !== null;
    if (this.disk.status(path) === null && !isRestorable) return offsets;
    try {
      for (const { topicPartition, offset } of decodeOffsetCheckpoint(this.checkpointBytes(path))) {
        offsets.set(topicPartitionKey(topicPartition.topic, topicPartition.partition), offset);
      }
    } catch (error) {
      if (!(error instanceof MalformedCheckpoint)) throw error;
      // The broker starts without the damaged checkpoint. It then checks more than necessary, but no records are lost.
      this.logger.warn({ path }, `the checkpoint is ignored: ${error.message}`);
      offsets.clear();
    }
    return offsets;
  }

  /** Writes the recovery points, log start offsets and high watermarks. Throws DiskError if the disk fails. */
  writeCheckpoints(logs: readonly PartitionLog[]): void {
    if (this.isOffline) return;
    // Recovery does not read the segments below the recovery points, so their transaction indexes must be listed.
    const inventory = inventoryOf(logs, null);
    const hasAborted = inventory.logs.some(([, { aborted }]) => aborted !== undefined);
    // The sizes from before a truncation would make a power failure look like damage.
    const isOutdated = logs.some((log) => log.forCleaner.isRecoveryPointLowered);
    if (hasAborted || (isOutdated && this.isNeeded(directoryFile.inventory, inventory.logs)))
      this.writeFile(directoryFile.inventory, encodeSealed(inventory));
    for (const checkpoint of [recoveryPoints(logs), logStartOffsets(logs), highWatermarks(logs)])
      this.writeCheckpoint(checkpoint);
  }

  /**
   * Writes the recovery points and high watermarks. Unlike `writeCheckpoints`, it waits for the device on the thread pool, so it does not block the event loop.
   */
  async writeCheckpointsAsync(logs: readonly PartitionLog[]): Promise<void> {
    const checkpoints = [recoveryPoints(logs), highWatermarks(logs)];
    for (const checkpoint of checkpoints) await this.writeCheckpointAsync(checkpoint);
    const inventory = inventoryOf(logs, null);
    if (this.isNeeded(directoryFile.inventory, inventory.logs))
      await this.writeFileAsync(directoryFile.inventory, encodeSealed(inventory));
  }

  /** Waits for earlier writes of this file instead of giving way to them, because DeleteRecords relies on its end. */
  writeLogStartOffsetsAsync(logs: readonly PartitionLog[]): Promise<void> {
    const write = async (): Promise<void> => {
      const checkpoint = logStartOffsets(logs);
      const copy = this.sealedCopy(checkpoint);
      // Both writes begin at once, so that a synchronous write overtakes both.
      const writes = [this.writeCheckpointAsync(checkpoint), copy && this.writeFileAsync(copy.name, copy.bytes)];
      await Promise.allSettled(writes);
      await Promise.all(writes);
    };
    return this.startOffsetsWrites.run(write);
  }

  writeHighWatermarksAsync(logs: readonly PartitionLog[]): Promise<void> {
    return this.writeCheckpointAsync(highWatermarks(logs));
  }

  /** Writes cleaner-offset-checkpoint: for each compacted log, the offset below which it is compacted. Throws DiskError if the disk fails. */
  writeCleanedOffsets(logs: readonly PartitionLog[]): void {
    if (this.isOffline) return;
    const entries: OffsetCheckpointEntry[] = [];
    for (const { topicPartition, cleanedOffset } of logs)
      if (cleanedOffset !== null) entries.push({ topicPartition, offset: cleanedOffset });
    this.writeCheckpoint({ name: directoryFile.cleanedOffsets, entries });
  }

  /** Writes everything that a clean stop leaves, the clean-shutdown file last. The logs must be closed. */
  writeCleanStop(logs: readonly PartitionLog[], brokerEpoch: number): void {
    this.writeCheckpoints(logs);
    this.writeCleanedOffsets(logs);
    const inventory = inventoryOf(logs, brokerEpoch);
    if (this.isNeeded(directoryFile.inventory, inventory.logs))
      this.writeFile(directoryFile.inventory, encodeSealed(inventory));
    this.disk.writeFileAtomic(this.file(directoryFile.cleanShutdown), encodeCleanShutdown(brokerEpoch));
  }

  release(): void {
    try {
      this.lock?.release();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.logger.warn({ path: this.path, code: error.code }, "the lock file could not be removed");
    }
    this.lock = null;
  }

  /** One of Blumfeld's own files is not created before it has entries. */
  private isNeeded(name: string, entries: readonly unknown[]): boolean {
    return (
      !this.isOffline && (entries.length > 0 || this.files.has(name) || this.disk.status(this.file(name)) !== null)
    );
  }

  /** Two checkpoints have a copy with a checksum, because an offset that is too high in them would delete records or tombstones. */
  private sealedCopy({ entries, name }: Checkpoint): { name: string; bytes: Buffer } | null {
    const isSealed = name === directoryFile.logStartOffsets || name === directoryFile.cleanedOffsets;
    if (!isSealed || !this.isNeeded(name + fileSuffix.sealed, entries)) return null;
    return { name: name + fileSuffix.sealed, bytes: encodeSealed(encodeOffsetCheckpoint(entries).toString("latin1")) };
  }

  private writeCheckpoint(checkpoint: Checkpoint): void {
    const copy = this.sealedCopy(checkpoint);
    if (copy !== null) this.writeFile(copy.name, copy.bytes);
    this.writeFile(checkpoint.name, encodeOffsetCheckpoint(checkpoint.entries));
  }

  private writeCheckpointAsync({ entries, name }: Checkpoint): Promise<void> {
    return this.writeFileAsync(name, encodeOffsetCheckpoint(entries));
  }

  private writeFile(name: string, bytes: Buffer): void {
    const print = printOf(bytes);
    // An earlier write of this checkpoint may be in progress on the thread pool. It would finish after this one and
    // bring back older offsets. So it is cancelled.
    this.files.get(name)?.overtake();
    const isOvertaking = this.underWay.delete(name);
    if (this.written.get(name) === print && !isOvertaking) return;
    this.disk.writeFileAtomic(this.file(name), bytes);
    this.written.set(name, print);
  }

  /**
   * Writes the checkpoint on the thread pool if its content has changed. Does nothing while an earlier write of this checkpoint is in progress: the next call
   * writes what has changed since.
   */
  private async writeFileAsync(name: string, bytes: Buffer): Promise<void> {
    if (this.isOffline || this.underWay.has(name)) return;
    const print = printOf(bytes);
    if (this.written.get(name) === print) return;
    const write = {};
    this.underWay.set(name, write);
    const file = this.files.get(name) ?? new ReplacedFile(this.disk);
    this.files.set(name, file);
    const isCurrent = (): boolean => this.underWay.get(name) === write && !this.isOffline;
    try {
      if (!(await file.replaceAsync(this.file(name), bytes, isCurrent))) return;
      await this.disk.syncDirectoryAsync(this.path);
      if (isCurrent()) this.written.set(name, print);
    } finally {
      if (this.underWay.get(name) === write) this.underWay.delete(name);
    }
  }

  private file(name: string): string {
    return `${this.path}/${name}`;
  }
}

/** Removes only the partition's files from a folder that also holds other files. The log must be closed. */
export function removeFilesOf(disk: Disk, log: PartitionLog): void {
  for (const entry of disk.listDirectory(log.path))
    if (isPartitionFile(entry)) disk.removeFile(`${log.path}/${entry.name}`);
}

interface Checkpoint {
  readonly name: string;
  readonly entries: readonly OffsetCheckpointEntry[];
}

function checkpointOf(
  name: string,
  logs: readonly PartitionLog[],
  offsetOf: (log: PartitionLog) => Offset,
): Checkpoint {
  return { name, entries: logs.map((log) => ({ topicPartition: log.topicPartition, offset: offsetOf(log) })) };
}

const recoveryPoints = (logs: readonly PartitionLog[]): Checkpoint =>
  checkpointOf(directoryFile.recoveryPoints, logs, (log) => log.recoveryPoint);

const highWatermarks = (logs: readonly PartitionLog[]): Checkpoint =>
  checkpointOf(directoryFile.highWatermarks, logs, (log) => log.highWatermark);

/**
 * The content of log-start-offset-checkpoint. A log that begins with its first local segment needs no entry there. A tiered log may begin earlier, in remote
 * storage, so it always has an entry.
 */
const logStartOffsets = (logs: readonly PartitionLog[]): Checkpoint =>
  checkpointOf(
    directoryFile.logStartOffsets,
    logs.filter((log) => log.isTiered || log.logStartOffset > log.firstSegmentOffset),
    (log) => log.logStartOffset,
  );

function printOf(bytes: Buffer): string {
  return `${bytes.length} ${crc32c(bytes)}`;
}

/** A backslash separates names only in a path that begins with a Windows drive or share. A root keeps its separator. */
function parentOf(path: string): string {
  const slashed = /^([A-Za-z]:|\\\\)/.test(path) ? path.replaceAll("\\", "/") : path;
  const end = slashed.lastIndexOf("/");
  if (end < 0) return ".";
  return path.slice(0, end === 0 || path[end - 1] === ":" ? end + 1 : end);
}
