// Copies the records that a follower is about to truncate into a file of its log directory, which `blum dump` reads.
// After an unclean election, or a write with acks=1, these may be the only copy of acknowledged records.
//
// They are plain files, because Apache Kafka refuses a log directory with a folder that it does not know.
import { type Disk, DiskError, type DiskFile, type Logger, mebibyte, OneAtATime, sum } from "@blumfeld/core/base";
import type { PartitionLog } from "@blumfeld/core/log";
import { type Offset, storedNextOffset, wholeSizeAt } from "@blumfeld/core/model";

const prefix = "set-aside.";
const pieceBytes = mebibyte;
/** A file counts as at least this much, which bounds the number of files. */
const fileBytesMin = 64 * 1024;
/** A file is not removed for another before this age. One election may truncate many logs. */
const keptMsMin = 3_600_000;

export interface SetAsideParts {
  readonly disk: Disk;
  readonly logger: Logger;
  readonly wallMs: () => number;
  /** blumfeld.log.set.aside.bytes: the bound for the files of one log directory. */
  readonly bytesMax: () => number;
}

/** A file with the records from the requested offset up to `endOffset`. */
export interface SavedRecords {
  readonly path: string;
  readonly endOffset: number;
}

interface KeptFile {
  readonly path: string;
  readonly bytes: number;
  readonly writtenMs: number;
}

const weightOf = ({ bytes }: KeptFile): number => Math.max(bytes, fileBytesMin);

export class SetAside {
  readonly #parts: SetAsideParts;
  /** By log directory, oldest first. A directory is listed when it is first needed. */
  readonly #files = new Map<string, KeptFile[]>();
  /** One copy runs at a time, which bounds the memory and keeps the sum of the files within its bound. */
  readonly #saves = new OneAtATime();

  constructor(parts: SetAsideParts) {
    this.#parts = parts;
  }

  /** Saves as much as there is room for. Resolves with null if that is nothing, or if the disk fails. */
  save(log: PartitionLog, offset: number): Promise<SavedRecords | null> {
    return this.#saves.run(() => this.#save(log, offset));
  }

  async #save(log: PartitionLog, offset: number): Promise<SavedRecords | null> {
    const { bytesMax, disk, logger, wallMs } = this.#parts;
    if (log.isClosed || bytesMax() === 0) return null;
    const { partition, topic } = log.topicPartition;
    // A file name has at most 255 bytes, and a topic's name up to 249.
    const path = `${log.directory}/${prefix}${Math.floor(wallMs())}.${topic.slice(0, 180)}-${partition}.${offset}.log`;
    let file: DiskFile | null = null;
    try {
      const files = this.#filesIn(log.directory);
      file = disk.open(path, "create");
      const recent = files.filter(({ writtenMs }) => wallMs() - writtenMs < keptMsMin);
      const roomBytes = bytesMax() - sum(recent, (each) => weightOf(each));
      // The copy must not take the space that the replica needs to catch up.
      const endOffset = await copy(log, offset, file, Math.min(roomBytes, disk.freeBytes(log.directory) / 2));
      const bytes = file.sizeBytes();
      if (bytes === 0) throw new DiskError("ENOSPC", path, "write");
      await file.syncAsync();
      await disk.syncDirectoryAsync(log.directory);
      files.push({ path, bytes, writtenMs: wallMs() });
      await this.#removeOldest(files);
      return { path, endOffset };
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warn({ path, code: error.code }, `the records to truncate cannot be set aside: ${error.message}`);
      if (file !== null) await this.#remove(path);
      return null;
    } finally {
      file?.close();
    }
  }

  #filesIn(directory: string): KeptFile[] {
    const { disk } = this.#parts;
    let files = this.#files.get(directory);
    if (files === undefined) {
      const names = disk.listDirectory(directory).map(({ name }) => name);
      const paths = names.filter((name) => name.startsWith(prefix)).map((name) => `${directory}/${name}`);
      files = paths.sort().map((path) => {
        const writtenMs = Number.parseInt(path.slice(directory.length + 1 + prefix.length), 10);
        return { path, bytes: disk.status(path)?.sizeBytes ?? 0, writtenMs };
      });
      this.#files.set(directory, files);
    }
    return files;
  }

  async #removeOldest(files: KeptFile[]): Promise<void> {
    let total = sum(files, (file) => weightOf(file));
    while (
      total > this.#parts.bytesMax() &&
      files.length > 1 &&
      this.#parts.wallMs() - files[0]!.writtenMs >= keptMsMin
    ) {
      const oldest = files.shift()!;
      total -= weightOf(oldest);
      this.#parts.logger.info({ path: oldest.path }, "the oldest records that were set aside are removed for space");
      await this.#remove(oldest.path);
    }
  }

  async #remove(path: string): Promise<void> {
    try {
      await this.#parts.disk.removeAsync(path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#parts.logger.warn({ path, code: error.code }, `a file cannot be removed: ${error.message}`);
    }
  }
}

/** Copies whole batches from `offset` on, up to `bytesMax`. Returns the offset after the last one. */
async function copy(log: PartitionLog, offset: number, file: DiskFile, bytesMax: number): Promise<number> {
  let next = Math.max(offset, log.localLogStartOffset);
  let position = 0;
  while (!log.isClosed && next < log.writtenEndOffset) {
    const slice = log.read(next as Offset, { bytesMax: pieceBytes, upTo: log.writtenEndOffset, minOneBatch: true });
    if (slice.kind !== "slice") break;
    const buffer = Buffer.allocUnsafe(slice.sizeBytes);
    const bytes = buffer.subarray(0, await slice.file.readAsync(buffer, slice.position));
    let length = 0;
    for (let size = wholeSizeAt(bytes, 0); size > 0; size = wholeSizeAt(bytes, length)) {
      if (position + length + size > bytesMax) break;
      next = storedNextOffset(bytes, length);
      length += size;
    }
    if (length === 0) break;
    await file.writeAsync([bytes.subarray(0, length)], position);
    position += length;
  }
  return next;
}
