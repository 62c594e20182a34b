// Implements the Disk interface (core/base/ports.ts) with simulated faults, all from one seed: writes that are short, torn, refused or out of space; reads and
// syncs that fail; slow operations; crashes that lose or reorder whatever was not synced, including file names. It guarantees only what POSIX does: a file's
// bytes are safe after `sync`, a name after `syncDirectory`.
//
//   const disk = new FaultyDisk({ seed: 7 });
//   disk.faults = { writeError: 0.01, syncError: 0.001 };     // probabilities
//   disk.failNext("sync", /\.log$/, "EIO");                    // or a single failure
//   disk.crash({ writes: "any", names: "any" });               // invalidates every handle and lock

import {
  type DirectoryEntry,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskLock,
  type FileStatus,
  seededRandom,
} from "@blumfeld/core/base";
import { namesOf } from "../disk/memory-disk.ts";
import { foldedName } from "../system/file-names.ts";
import { fileRulesOf } from "../system/file-rules.ts";
import { FaultyContent, type LostWrites } from "./faulty-content.ts";
import { FaultyDirectory, type LostNames, type Node } from "./faulty-directory.ts";
import { FaultyFile } from "./faulty-file.ts";
import { SystemRules } from "./system-rules.ts";

export type FaultyOperation = "read" | "write" | "sync" | "rename" | "remove" | "open" | "truncate";
export type DelayedOperation = FaultyOperation | "sync directory";

/** The probability of each fault, from 0 to 1. */
export interface DiskFaults {
  readonly readError?: number;
  /** The probability that a write fails before anything is written. */
  readonly writeError?: number;
  /** The probability that a write fails after a part of it was written. */
  readonly shortWrite?: number;
  readonly syncError?: number;
  readonly renameError?: number;
}

export interface FaultyDiskOptions {
  readonly seed?: number;
  /** The system whose rules for names and renames hold: "linux" (the default), "darwin" or "win32". */
  readonly platform?: string;
  /** The total size of all files. A write beyond it fails with ENOSPC after writing as much as fits. */
  readonly bytesMax?: number;
  readonly wallMs?: () => number;
  /**
   * An operation on the thread pool first waits for the promise that this function returns. A simulator creates it with its own timers. Default: the
   * operations take no time.
   */
  readonly later?: (operation: DelayedOperation, path: string) => Promise<void>;
  /** Whether writers should use the thread pool. Default: never. */
  readonly isCongested?: () => boolean;
  /** Called before each operation. A simulator may let time pass here, or count operations. */
  readonly onOperation?: (operation: FaultyOperation, path: string) => void;
}

export interface CrashOptions {
  readonly writes?: LostWrites;
  readonly names?: LostNames;
}

export class FaultyDisk implements Disk {
  faults: DiskFaults = {};
  bytesMax: number;
  /** The number of operations so far. */
  operationCount = 0;
  readonly options: FaultyDiskOptions;
  readonly random: ReturnType<typeof seededRandom>;
  readonly rules: SystemRules;
  private readonly root = new FaultyDirectory();
  private readonly locks = new Set<string>();
  private readonly planned: { operation: FaultyOperation; path: RegExp; code: string }[] = [];
  /** The number of crashes so far. File handles that were opened before the latest crash are invalid. */
  private life = 0;
  private crashAt = Number.POSITIVE_INFINITY;

  constructor(options: FaultyDiskOptions = {}) {
    this.options = options;
    this.rules = new SystemRules(options.platform ?? "linux");
    this.random = seededRandom(options.seed ?? 1);
    this.bytesMax = options.bytesMax ?? Number.POSITIVE_INFINITY;
  }

  /** Makes the next operation of this type on a matching path fail with `code`. */
  failNext(operation: FaultyOperation, path: RegExp, code: string): void {
    this.planned.push({ operation, path, code });
  }

  /** Simulates a power failure: the next `operations` operations succeed, and all later ones fail. To use the disk again after that, call `crash`. */
  stopAfter(operations: number): void {
    this.crashAt = this.operationCount + operations;
  }

  get hasStopped(): boolean {
    return this.operationCount >= this.crashAt;
  }

  /** Simulates a crash. Default: only the process ends, and the system still writes everything. */
  crash({ writes = "none", names = "none" }: CrashOptions = {}): void {
    this.root.crash(names, writes, this.random);
    this.locks.clear();
    this.rules.closeAll();
    this.planned.length = 0;
    this.life++;
    this.crashAt = Number.POSITIVE_INFINITY;
  }

  /** Flips one bit of the file, like a faulty device. */
  flipBit(path: string, position: number, bit: number): void {
    this.content(path, "flip").flipBit(position, bit);
  }

  get usedBytes(): number {
    const bytesOf = (node: Node): number => {
      if (node instanceof FaultyContent) return node.sizeBytes;
      let bytes = 0;
      for (const child of node.entries.values()) bytes += bytesOf(child);
      return bytes;
    };
    return bytesOf(this.root);
  }

  // --- methods of the interface Disk -----------------------------------------------------------

  listDirectory(path: string): DirectoryEntry[] {
    const node = this.find(path);
    if (node === null) throw new DiskError("ENOENT", path, "list");
    if (node instanceof FaultyContent) throw new DiskError("ENOTDIR", path, "list");
    return Array.from(node.entries, ([name, child]) => ({ name, isDirectory: child instanceof FaultyDirectory }));
  }

  async listDirectoryAsync(path: string): Promise<DirectoryEntry[]> {
    return this.listDirectory(path);
  }

  status(path: string): FileStatus | null {
    const node = this.find(path);
    if (node === null) return null;
    const isDirectory = node instanceof FaultyDirectory;
    return { sizeBytes: isDirectory ? 0 : node.sizeBytes, modifiedMs: node.modifiedMs, isDirectory };
  }

  makeDirectory(path: string): void {
    let directory = this.root;
    for (const name of namesOf(path)) {
      let node = this.childOf(directory, name);
      if (node === undefined) {
        this.rules.checkName(name, path, "make directory");
        node = new FaultyDirectory();
        node.modifiedMs = this.wallMs();
        directory.change([name, node]);
      }
      if (node instanceof FaultyContent) throw new DiskError("EEXIST", path, "make directory");
      directory = node;
    }
  }

  removeFile(path: string): void {
    this.begin("remove", path);
    const { directory, name, node } = this.place(path, "remove");
    if (node === undefined) throw new DiskError("ENOENT", path, "remove");
    if (node instanceof FaultyDirectory) throw new DiskError("EISDIR", path, "remove");
    directory.change([name, null]);
  }

  private removeDirectory(path: string): void {
    if (this.find(path) === null) return;
    this.begin("remove", path);
    const { directory, name } = this.place(path, "remove directory");
    directory.change([name, null]);
  }

  async removeAsync(path: string): Promise<void> {
    await this.delay("remove", path);
    const status = this.status(path);
    if (status?.isDirectory) this.removeDirectory(path);
    else if (status !== null) this.removeFile(path);
  }

  rename(from: string, to: string): void {
    this.begin("rename", from);
    const source = this.place(from, "rename");
    const { node } = source;
    if (node === undefined) throw new DiskError("ENOENT", from, "rename");
    const target = this.place(to, "rename");
    if (target.node === node) return;
    if (this.rules.refusesRename(node, target.node)) throw new DiskError("EPERM", from, "rename");
    if (target.node instanceof FaultyDirectory && node instanceof FaultyContent)
      throw new DiskError("EISDIR", to, "rename");
    if (target.node instanceof FaultyDirectory && target.node.entries.size > 0)
      throw new DiskError("ENOTEMPTY", to, "rename");
    if (target.node instanceof FaultyContent && node instanceof FaultyDirectory)
      throw new DiskError("ENOTDIR", to, "rename");
    if (source.directory === target.directory) source.directory.change([source.name, null], [target.name, node]);
    else {
      target.directory.change([target.name, node]);
      source.directory.change([source.name, null]);
    }
  }

  async renameAsync(from: string, to: string): Promise<void> {
    await this.delay("rename", from);
    this.rename(from, to);
  }

  syncDirectory(path: string): void {
    const node = this.find(path);
    if (!(node instanceof FaultyDirectory)) throw new DiskError("ENOENT", path, "sync directory");
    this.begin("sync", path);
    node.sync();
  }

  async syncDirectoryAsync(path: string): Promise<void> {
    await this.delay("sync directory", path);
    this.syncDirectory(path);
  }

  readFile(path: string, bytesMax = Number.POSITIVE_INFINITY): Buffer {
    const content = this.content(path, "read");
    if (content.sizeBytes > bytesMax) throw new DiskError("EFBIG", path, "read");
    this.begin("read", path);
    const bytes = Buffer.alloc(content.sizeBytes);
    content.read(bytes, 0);
    return bytes;
  }

  writeFileAtomic(path: string, bytes: Uint8Array): void {
    const temporary = `${path}.tmp`;
    const parent = path.slice(0, path.lastIndexOf("/"));
    const file = this.open(temporary, "append");
    file.truncate(0);
    file.write([bytes], 0);
    file.sync();
    file.close();
    this.rename(temporary, path);
    this.syncDirectory(parent);
  }

  open(path: string, mode: "read" | "append" | "create"): DiskFile {
    const { directory, name, node } = this.place(path, "open");
    if (node instanceof FaultyDirectory) throw new DiskError("EISDIR", path, "open");
    if (node !== undefined && mode === "create") throw new DiskError("EEXIST", path, "open");
    if (node === undefined && mode === "read") throw new DiskError("ENOENT", path, "open");
    this.begin("open", path);
    if (node !== undefined) return new FaultyFile(this, path, node, mode !== "read");
    const content = new FaultyContent();
    content.modifiedMs = this.wallMs();
    directory.change([name, content]);
    return new FaultyFile(this, path, content, true);
  }

  async openAsync(path: string, mode: "read" | "append" | "create"): Promise<DiskFile> {
    await this.delay("open", path);
    return this.open(path, mode);
  }

  freeBytes(_path: string): number {
    return Math.max(this.totalBytes(_path) - this.usedBytes, 0);
  }

  totalBytes(_path: string): number {
    return Math.min(this.bytesMax, Number.MAX_SAFE_INTEGER);
  }

  isCongested(): boolean {
    return this.options.isCongested?.() ?? false;
  }

  lock(path: string): DiskLock | null {
    const key = foldedName(path, fileRulesOf(this.options.platform ?? "linux"));
    if (this.locks.has(key)) return null;
    this.open(path, "append").close();
    this.locks.add(key);
    const { life } = this;
    return {
      release: () => {
        if (life === this.life && this.locks.delete(key) && this.find(path) !== null) this.removeFile(path);
      },
    };
  }

  // --- called by the simulated files -----------------------------------------------------------

  get lifeCount(): number {
    return this.life;
  }

  wallMs(): number {
    return (this.options.wallMs ?? Date.now)();
  }

  /** Counts the operation, and throws if a failure is due. */
  begin(operation: FaultyOperation, path: string): void {
    if (this.hasStopped) throw new DiskError("EIO", path, `${operation} after the simulated power failure`);
    this.operationCount++;
    this.options.onOperation?.(operation, path);
    const index = this.planned.findIndex((plan) => plan.operation === operation && plan.path.test(path));
    if (index >= 0) throw new DiskError(this.planned.splice(index, 1)[0]!.code, path, operation);
    const chance = { read: this.faults.readError, rename: this.faults.renameError, write: this.faults.writeError };
    const own = (chance as Partial<Record<FaultyOperation, number>>)[operation] ?? 0;
    if (own > 0 && this.random.fraction() < own) throw new DiskError("EIO", path, operation);
  }

  writeContent(content: FaultyContent, path: string, chunks: readonly Uint8Array[], position: number): void {
    const bytes = Buffer.concat(chunks);
    this.begin("write", path);
    let fits = bytes.length;
    if (Number.isFinite(this.bytesMax)) {
      const growth = Math.max(position + bytes.length - content.sizeBytes, 0);
      const room = Math.max(this.bytesMax - this.usedBytes, 0);
      fits = Math.max(bytes.length - Math.max(growth - room, 0), 0);
    }
    const isShort = (this.faults.shortWrite ?? 0) > 0 && this.random.fraction() < this.faults.shortWrite!;
    const count = isShort ? Math.min(fits, this.random.below(bytes.length + 1)) : fits;
    content.write(bytes.subarray(0, count), position);
    content.modifiedMs = this.wallMs();
    if (isShort) throw new DiskError("EIO", path, "write");
    if (count < bytes.length) throw new DiskError("ENOSPC", path, "write");
  }

  syncContent(content: FaultyContent, path: string): void {
    try {
      this.begin("sync", path);
      const chance = this.faults.syncError ?? 0;
      if (chance > 0 && this.random.fraction() < chance) throw new DiskError("EIO", path, "sync");
    } catch (error) {
      if (!this.hasStopped) content.loseDirtyPages();
      throw error;
    }
    content.sync();
  }

  /** Waits before an operation on a path. One that was waiting at a crash must not change what the next process finds. */
  private async delay(operation: DelayedOperation, path: string): Promise<void> {
    const { life } = this;
    await this.options.later?.(operation, path);
    if (life !== this.life) throw new DiskError("EIO", path, `${operation} after the simulated crash`);
  }

  private content(path: string, operation: string): FaultyContent {
    const node = this.find(path);
    if (node === null) throw new DiskError("ENOENT", path, operation);
    if (node instanceof FaultyDirectory) throw new DiskError("EISDIR", path, operation);
    return node;
  }

  private find(path: string): Node | null {
    let node: Node = this.root;
    for (const name of namesOf(path)) {
      const child: Node | undefined = node instanceof FaultyDirectory ? this.childOf(node, name) : undefined;
      if (child === undefined) return null;
      node = child;
    }
    return node;
  }

  private place(path: string, operation: string): { directory: FaultyDirectory; name: string; node: Node | undefined } {
    const names = namesOf(path);
    const name = names.pop();
    if (name === undefined) throw new DiskError("EISDIR", path, operation);
    let directory = this.root;
    for (const parent of names) {
      const node = this.childOf(directory, parent);
      if (node === undefined) throw new DiskError("ENOENT", path, operation);
      if (node instanceof FaultyContent) throw new DiskError("ENOTDIR", path, operation);
      directory = node;
    }
    this.rules.checkName(name, path, operation);
    const spelling = this.rules.spellingIn(directory, name);
    return { directory, name: spelling, node: directory.entries.get(spelling) };
  }

  private childOf(directory: FaultyDirectory, name: string): Node | undefined {
    return directory.entries.get(this.rules.spellingIn(directory, name));
  }
}
