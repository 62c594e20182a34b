// An open file of the simulated disk.
import { DiskError, type DiskFile, type FileBytes } from "@blumfeld/core/base";
import type { FaultyContent } from "./faulty-content.ts";
import { lentCopy } from "./lent-copy.ts";
import type { SystemRules } from "./system-rules.ts";

type FileOperation = "read" | "write" | "sync" | "truncate";

/** What a file needs of its FaultyDisk. */
interface FileOwner {
  readonly lifeCount: number;
  readonly rules: SystemRules;
  readonly options: { readonly later?: (operation: FileOperation, path: string) => Promise<void> };
  begin(operation: FileOperation, path: string): void;
  rename(from: string, to: string): void;
  syncContent(content: FaultyContent, path: string): void;
  writeContent(content: FaultyContent, path: string, chunks: readonly Uint8Array[], position: number): void;
}

export class FaultyFile implements DiskFile {
  path: string;
  private readonly disk: FileOwner;
  private readonly content: FaultyContent;
  private readonly isWritable: boolean;
  private readonly life: number;
  private isClosed = false;

  constructor(disk: FileOwner, path: string, content: FaultyContent, isWritable: boolean) {
    this.disk = disk;
    this.path = path;
    this.content = content;
    this.isWritable = isWritable;
    this.life = disk.lifeCount;
  }

  sizeBytes(): number {
    this.check(false);
    return this.content.sizeBytes;
  }
  read(target: Uint8Array, position: number): number {
    this.check(false);
    this.disk.begin("read", this.path);
    return this.content.read(target, position);
  }
  async readAsync(target: Uint8Array, position: number): Promise<number> {
    this.check(false);
    const end = this.disk.rules.use(this.content);
    await this.disk.options.later?.("read", this.path);
    end();
    this.disk.begin("read", this.path);
    return this.content.read(target, position);
  }
  write(chunks: readonly Uint8Array[], position: number): void {
    this.check(true);
    this.disk.writeContent(this.content, this.path, chunks, position);
  }
  async writeAsync(chunks: readonly Uint8Array[], position: number): Promise<void> {
    this.check(true);
    const end = this.disk.rules.use(this.content);
    await this.disk.options.later?.("write", this.path);
    end();
    this.disk.writeContent(this.content, this.path, chunks, position);
  }
  sync(): void {
    this.check(false);
    this.disk.syncContent(this.content, this.path);
  }
  async syncAsync(): Promise<void> {
    this.check(false);
    const end = this.disk.rules.use(this.content);
    await this.disk.options.later?.("sync", this.path);
    end();
    this.disk.syncContent(this.content, this.path);
  }
  truncate(sizeBytes: number): void {
    this.check(true);
    this.disk.begin("truncate", this.path);
    this.content.truncate(sizeBytes);
  }
  lend(position: number, length: number): FileBytes | null {
    const bytes = Buffer.alloc(length);
    return this.read(bytes, position) === length ? lentCopy(bytes) : null;
  }
  renameTo(path: string): void {
    this.disk.rename(this.path, path);
    this.path = path;
  }
  close(): void {
    this.isClosed = true;
  }
  async closeAsync(): Promise<void> {
    this.close();
  }

  private check(isWrite: boolean): void {
    if (this.isClosed || this.life !== this.disk.lifeCount || (isWrite && !this.isWritable))
      throw new DiskError("EBADF", this.path, "use");
  }
}
