// A disk in memory with the habits of Windows: it ignores case, and renames no folder while a file in it is open.
import { type Disk, DiskError, type DiskFile } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";

export class DesktopDisk extends MemoryDisk {
  /** The error code with which the rename of a path fails, as if another program used it; null lets it pass. */
  renameErrorOf: (from: string) => string | null = () => null;
  readonly #openFiles = new Set<DiskFile>();

  /** Lists all names in lower case, as some drivers do. */
  static create(): DesktopDisk {
    const lower = (value: unknown): unknown => (typeof value === "string" ? value.toLowerCase() : value);
    return new Proxy(new DesktopDisk(), {
      get(disk, name) {
        const member: unknown = Reflect.get(disk, name);
        return typeof member === "function" ? (...values: unknown[]) => member.apply(disk, values.map(lower)) : member;
      },
    });
  }

  override open(...values: Parameters<Disk["open"]>): DiskFile {
    const file = super.open(...values);
    const close = file.close.bind(file);
    file.close = () => {
      this.#openFiles.delete(file);
      close();
    };
    this.#openFiles.add(file);
    return file;
  }

  override rename(from: string, to: string): void {
    const isInUse = [...this.#openFiles].some(({ path }) => path.startsWith(`${from}/`));
    const code = isInUse ? "EPERM" : this.renameErrorOf(from);
    if (code !== null) throw new DiskError(code, from, "rename");
    super.rename(from, to);
  }
}
