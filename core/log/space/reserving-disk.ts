// A disk that draws on a directory's reserve: an operation that finds the disk full gets a piece of the reserve's file, and
// is repeated. So metadata, checkpoints and recovery need no handling of their own. A failed sync is never repeated,
// because a second one could report success for data that is lost.
import {
  type DirectoryEntry,
  type DirectoryIdentity,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskLock,
  type FileBytes,
  type FileStatus,
} from "../../base/index.ts";
import { isFull } from "../base/environment.ts";
import type { DirectorySpace } from "./directory-space.ts";

/** The first piece. It is small, because another program may take what the operation leaves. Each further one is twice as large. */
export const releaseBytesMin = 32 * 1024;

type Reserve = Pick<DirectorySpace, "path" | "release">;

export class ReservingDisk implements Disk {
  private readonly disk: Disk;
  private readonly reserves: readonly Reserve[];

  constructor(disk: Disk, reserves: readonly Reserve[]) {
    this.disk = disk;
    this.reserves = reserves;
  }

  makeDirectory(path: string): void {
    withRoom(this.reserveOf(path), () => this.disk.makeDirectory(path));
  }

  rename(from: string, to: string): void {
    withRoom(this.reserveOf(to), () => this.disk.rename(from, to));
  }

  renameAsync(from: string, to: string): Promise<void> {
    return withRoomLater(this.reserveOf(to), () => this.disk.renameAsync(from, to));
  }

  writeFileAtomic(path: string, bytes: Uint8Array): void {
    withRoom(this.reserveOf(path), () => this.disk.writeFileAtomic(path, bytes));
  }

  open(path: string, mode: "read" | "append" | "create"): DiskFile {
    const reserve = mode === "read" ? undefined : this.reserveOf(path);
    if (reserve === undefined) return this.disk.open(path, mode);
    const file = withRoom(reserve, () => this.disk.open(path, mode));
    return new ReservingFile(file, reserve);
  }

  async openAsync(path: string, mode: "read" | "append" | "create"): Promise<DiskFile> {
    const reserve = mode === "read" ? undefined : this.reserveOf(path);
    const file = await withRoomLater(reserve, () => this.disk.openAsync(path, mode));
    return reserve === undefined ? file : new ReservingFile(file, reserve);
  }

  /** An attempt that fails may keep the system's lock, so room is made before the only one. */
  lock(path: string, silentMs?: number): DiskLock | null {
    const reserve = this.reserveOf(path);
    if (reserve !== undefined && this.disk.freeBytes(reserve.path) < releaseBytesMin) reserve.release(releaseBytesMin);
    return this.disk.lock(path, silentMs);
  }

  private reserveOf(path: string): Reserve | undefined {
    return this.reserves.find((reserve) => path.startsWith(`${reserve.path}/`));
  }

  // --- operations that need no space -----------------------------------------------------------

  listDirectory(path: string): DirectoryEntry[] {
    return this.disk.listDirectory(path);
  }
  listDirectoryAsync(path: string): Promise<DirectoryEntry[]> {
    return this.disk.listDirectoryAsync(path);
  }
  status(path: string): FileStatus | null {
    return this.disk.status(path);
  }
  makePrivate(path: string): void {
    this.disk.makePrivate?.(path);
  }
  removeFile(path: string): void {
    this.disk.removeFile(path);
  }
  removeAsync(path: string): Promise<void> {
    return this.disk.removeAsync(path);
  }
  syncDirectory(path: string): void {
    this.disk.syncDirectory(path);
  }
  syncDirectoryAsync(path: string): Promise<void> {
    return this.disk.syncDirectoryAsync(path);
  }
  readFile(path: string, bytesMax?: number): Buffer {
    return this.disk.readFile(path, bytesMax);
  }
  isCongested(): boolean {
    return this.disk.isCongested?.() ?? false;
  }
  isBusy(): boolean {
    return this.disk.isBusy?.() ?? false;
  }
  identityOf(directory: string): DirectoryIdentity | null {
    return this.disk.identityOf?.(directory) ?? null;
  }
  freeBytes(path: string): number {
    return this.disk.freeBytes(path);
  }
  totalBytes(path: string): number {
    return this.disk.totalBytes(path);
  }
  lockHolder(path: string): string | null {
    return this.disk.lockHolder?.(path) ?? null;
  }
}

class ReservingFile implements DiskFile {
  private readonly file: DiskFile;
  private readonly reserve: Reserve;

  constructor(file: DiskFile, reserve: Reserve) {
    this.file = file;
    this.reserve = reserve;
  }

  /** Every append passes here, so the first attempt creates no closure. */
  write(chunks: readonly Uint8Array[], position: number): void {
    for (let attempt = 0; ; attempt++) {
      try {
        return this.file.write(chunks, position);
      } catch (error) {
        makeRoom(this.reserve, error, attempt);
      }
    }
  }

  writeAsync(chunks: readonly Uint8Array[], position: number): Promise<void> {
    return withRoomLater(this.reserve, () => this.file.writeAsync(chunks, position));
  }

  /** A file whose bytes are lent to a connection is truncated by making a copy. */
  truncate(sizeBytes: number): void {
    withRoom(this.reserve, () => this.file.truncate(sizeBytes));
  }

  renameTo(path: string): void {
    withRoom(this.reserve, () => this.file.renameTo(path));
  }

  // --- operations that need no space, and syncs ------------------------------------------------

  get path(): string {
    return this.file.path;
  }
  sizeBytes(): number {
    return this.file.sizeBytes();
  }
  read(target: Uint8Array, position: number): number {
    return this.file.read(target, position);
  }
  readAsync(target: Uint8Array, position: number): Promise<number> {
    return this.file.readAsync(target, position);
  }
  readUncached(target: Uint8Array, position: number): Promise<number> {
    return this.file.readUncached?.(target, position) ?? this.file.readAsync(target, position);
  }
  sync(): void {
    this.file.sync();
  }
  syncAsync(): Promise<void> {
    return this.file.syncAsync();
  }
  lend(position: number, length: number, isCached: boolean): FileBytes | null {
    return this.file.lend?.(position, length, isCached) ?? null;
  }
  close(): void {
    this.file.close();
  }
  closeAsync(): Promise<void> {
    return this.file.closeAsync();
  }
}

function withRoom<Result>(reserve: Reserve | undefined, operation: () => Result): Result {
  for (let attempt = 0; ; attempt++) {
    try {
      return operation();
    } catch (error) {
      makeRoom(reserve, error, attempt);
    }
  }
}

async function withRoomLater<Result>(reserve: Reserve | undefined, operation: () => Promise<Result>): Promise<Result> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await operation();
    } catch (error) {
      makeRoom(reserve, error, attempt);
    }
  }
}

/** Throws `error` again, unless it is that of a full disk and some of the reserve was left to free. */
function makeRoom(reserve: Reserve | undefined, error: unknown, attempt: number): void {
  const isCurable = error instanceof DiskError && isFull(error) && !error.operation.startsWith("sync");
  if (!isCurable || reserve?.release(releaseBytesMin * 2 ** attempt) !== true) throw error;
}
