// The space of one data directory, and who may use it. Producers stop where the reserve begins, and the other writers at
// lower levels, so that the last bytes are left for the metadata. Between two measurements the admitted bytes are counted,
// so an append costs no system call. docs/decisions/0068-a-reserve-on-every-disk.md has the reasons.
import { type Clock, type Disk, DiskError, type Logger, mebibyte, type Random } from "../../base/index.ts";
import type { LogSpace, SpaceOutlook, Writer } from "../base/log-space.ts";
import { FillRate, type FillSample } from "./fill-rate.ts";
import { ReserveFile } from "./reserve-file.ts";

const reserveFileBytesMax = 32 * mebibyte;
/** The reserve's file is written only when less than this is free, which spares most developers' machines the work. */
export const reserveFileFreeBytesMax = 8192 * mebibyte;
/** After a refused batch, producers stay refused for this long unless a batch of that size fits. */
export const refusedBatchMs = 30_000;
const recheckBytesMin = 64 * 1024;

/** A twentieth of the volume, but at most 1 GiB. Of a small volume 16 MiB, but at most an eighth. */
export function reserveBytesDefault(totalBytes: number): number {
  const bytesMin = Math.min(totalBytes / 8, 16 * mebibyte);
  return Math.floor(Math.min(Math.max(totalBytes / 20, bytesMin), 1024 * mebibyte));
}

export interface DirectorySpaceParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** blumfeld.log.reserve.bytes. With -1, the reserve depends on the size of the volume. */
  readonly reserveBytes: number;
}

export class DirectorySpace implements LogSpace {
  readonly path: string;
  isRefusingProducers = false;
  private readonly parts: DirectorySpaceParts;
  private readonly file: ReserveFile;
  private readonly fillRate = new FillRate();
  private reserveBytes = 0;
  /** The free space and the reserve's file, less what was admitted since they were measured. */
  private availableBytes = Number.POSITIVE_INFINITY;
  /** Other directories and programs may fill the same volume, so the disk is asked again when the count reaches this. */
  private recheckAtBytes = 0;
  private writtenBytes = 0;
  private refusedBatch = { bytes: 0, untilMs: 0 };
  private growing: Promise<void> | null = null;

  constructor(parts: DirectorySpaceParts, path: string) {
    this.parts = parts;
    this.path = path;
    this.file = new ReserveFile(parts.disk, parts.random, path);
  }

  get missingBytes(): number {
    return Math.max(2 * this.reserveBytes - this.availableBytes, 0);
  }

  admits(writer: Writer, bytes: number): boolean {
    const leftBytes = this.availableBytes - bytes;
    if (writer === "producer" && this.isRefusingProducers) return false;
    if (leftBytes < this.reserveBytes && leftBytes < this.floorOf(writer)) {
      if (writer === "producer") this.refuseBatch(bytes);
      return false;
    }
    this.availableBytes = leftBytes;
    this.writtenBytes += bytes;
    if (leftBytes < this.recheckAtBytes) this.recheck();
    return true;
  }

  describeShortage(): string {
    const state = `${Math.max(this.availableBytes, 0)} bytes are left, and ${this.reserveBytes} are reserved (blumfeld.log.reserve.bytes)`;
    return `the disk of ${this.path} is full: ${state}; delete a topic or records, shorten a retention, or enlarge the disk`;
  }

  measure(): void {
    const measuredBytes = this.read();
    if (measuredBytes === null) return;
    this.setAvailable(measuredBytes);
    if (Number.isFinite(measuredBytes)) this.fillRate.add(this.sampleOf(measuredBytes));
    if (measuredBytes <= this.reserveBytes) this.refuseProducers();
    else if (this.isRefusingProducers && measuredBytes >= this.resumeAtBytes) this.acceptProducers();
  }

  outlook(): SpaceOutlook | null {
    const measuredBytes = this.read();
    if (measuredBytes === null || !Number.isFinite(measuredBytes)) return null;
    const { reserveBytes } = this;
    const usableBytes = this.isRefusingProducers ? 0 : Math.max(measuredBytes - reserveBytes, 0);
    const bytesPerMs = this.fillRate.bytesPerMs(this.sampleOf(measuredBytes));
    const fullInMs =
      bytesPerMs === null ? null : Math.min(Math.round(usableBytes / bytesPerMs), Number.MAX_SAFE_INTEGER);
    return { reserveBytes, usableBytes, fullInMs };
  }

  /** Measures, and lets the reserve's file grow if it is not whole. Call this about once a second. */
  tick(): Promise<void> {
    this.measure();
    if (this.availableBytes < reserveFileFreeBytesMax)
      this.growing ??= this.file.grow(this.fileBytes).finally(() => {
        this.growing = null;
      });
    return this.growing ?? Promise.resolve();
  }

  /** Frees up to `bytes` of the reserve's file, for a write that has found the disk full. Returns false if nothing is left. */
  release(bytes: number): boolean {
    try {
      if (!this.file.shrink(bytes)) return false;
    } catch (error) {
      if (error instanceof DiskError) return false;
      throw error;
    }
    this.recheck();
    return true;
  }

  /** Resolves when the reserve's file is not being written any more. */
  async close(): Promise<void> {
    this.file.stop();
    await this.growing;
  }

  private get fileBytes(): number {
    return Math.min(this.reserveBytes, reserveFileBytesMax);
  }

  /** The distance from the reserve keeps a directory from changing its state with every deleted segment. */
  private get resumeAtBytes(): number {
    const { bytes, untilMs } = this.refusedBatch;
    const batchBytes = this.parts.clock.monotonicMs() < untilMs ? bytes : 0;
    return this.reserveBytes + Math.max(this.reserveBytes / 4, batchBytes);
  }

  /** The bytes that a writer must leave. The last two levels lie within the file, which is all that another program leaves. */
  private floorOf(writer: Writer): number {
    switch (writer) {
      // The count is only an estimate, so a measurement usually stops producers before this level does.
      case "producer":
        return (this.reserveBytes * 7) / 8;
      // Followers must be able to copy what a leader with an equal disk has accepted, or they would fall out of sync.
      case "replica":
        return this.reserveBytes / 2;
      case "cleaner":
        return this.fileBytes / 2;
      case "coordinator":
        return this.fileBytes / 4;
    }
  }

  /** Never raises the count: admitted bytes may not have reached the disk yet. */
  private recheck(): void {
    const measuredBytes = this.read() ?? Number.POSITIVE_INFINITY;
    this.setAvailable(Math.min(this.availableBytes, measuredBytes));
    if (measuredBytes <= this.reserveBytes) this.refuseProducers();
  }

  private setAvailable(bytes: number): void {
    this.availableBytes = bytes;
    this.recheckAtBytes = bytes - Math.max(this.reserveBytes / 8, recheckBytesMin);
  }

  /** Returns the available bytes; null if the disk does not respond. Also follows a volume whose size has changed. */
  private read(): number | null {
    const { disk, reserveBytes } = this.parts;
    try {
      const totalBytes = disk.totalBytes(this.path);
      // Disks in memory report the largest size, and some FUSE file systems none.
      if (totalBytes === 0 || totalBytes >= Number.MAX_SAFE_INTEGER) return Number.POSITIVE_INFINITY;
      this.reserveBytes = reserveBytes < 0 ? reserveBytesDefault(totalBytes) : reserveBytes;
      return this.file.sizeBytes + (this.file.isDrawnOn ? 0 : disk.freeBytes(this.path));
    } catch (error) {
      if (error instanceof DiskError) return null;
      throw error;
    }
  }

  private sampleOf(availableBytes: number): FillSample {
    return { nowMs: this.parts.clock.monotonicMs(), availableBytes, writtenBytes: this.writtenBytes };
  }

  private refuseBatch(bytes: number): void {
    this.refusedBatch = { bytes, untilMs: this.parts.clock.monotonicMs() + refusedBatchMs };
    this.refuseProducers();
  }

  private refuseProducers(): void {
    if (this.isRefusingProducers) return;
    this.isRefusingProducers = true;
    this.parts.logger.error({ directory: this.path }, `producers are refused, because ${this.describeShortage()}`);
  }

  private acceptProducers(): void {
    this.isRefusingProducers = false;
    this.parts.logger.warn(
      { directory: this.path },
      `the disk of ${this.path} has room again, and producers are accepted`,
    );
  }
}
