// The folder with this server's state. Servers on one machine may have the same setting: each locks a numbered folder.
import type { DiskLock } from "@blumfeld/core/base";
import { FileDisk } from "@blumfeld/host/disk";
import { temporaryDirectory } from "@blumfeld/host/process";

export class StateFolder {
  /** The same after a restart, and different for each server. */
  readonly id: string;
  readonly #disk = new FileDisk();
  readonly #root: string;
  readonly #path: string;
  readonly #lock: DiskLock;
  readonly #isTemporary: boolean;

  /**
   * Locks the first numbered folder that no other server has. `name` must differ between services and between clusters,
   * because their state does not fit one another. `newId` becomes the id if the folder has none yet.
   */
  constructor(directory: string, name: string, newId: string) {
    const disk = this.#disk;
    this.#isTemporary = directory === "";
    this.#root = this.#isTemporary ? `${temporaryDirectory()}/blumfeld-ksql-${name}` : `${directory}/${name}`;
    disk.makeDirectory(this.#root);
    disk.makePrivate(this.#root);
    let number = 0;
    let lock = disk.lock(`${this.#root}/${number}.lock`);
    while (lock === null) {
      number++;
      lock = disk.lock(`${this.#root}/${number}.lock`);
    }
    this.#lock = lock;
    this.#path = `${this.#root}/${number}`;
    disk.makeDirectory(this.#path);
    const idFile = `${this.#path}/id`;
    if (disk.status(idFile) === null) disk.writeFileAtomic(idFile, Buffer.from(newId));
    this.id = disk.readFile(idFile).toString();
  }

  pathOf(folder: string): string {
    return `${this.#path}/${folder}`;
  }

  remove(folder: string): Promise<void> {
    return this.#disk.status(this.pathOf(folder)) === null
      ? Promise.resolve()
      : this.#disk.removeAsync(this.pathOf(folder));
  }

  /** Deletes what earlier processes have left. Call it before a query starts. */
  async keepOnly(folders: ReadonlySet<string>): Promise<void> {
    for (const { isDirectory, name } of this.#disk.listDirectory(this.#path))
      if (isDirectory && !folders.has(name)) await this.remove(name);
  }

  /** Releases the lock. A temporary folder is deleted, and so is the root if no other server has a folder in it. */
  async close(): Promise<void> {
    if (this.#isTemporary) await this.#disk.removeAsync(this.#path);
    const isRootUnused =
      this.#isTemporary && !this.#disk.listDirectory(this.#root).some(({ isDirectory }) => isDirectory);
    this.#lock.release();
    // The root contains the lock file, so it is deleted only after the release.
    if (isRootUnused) await this.#disk.removeAsync(this.#root);
  }
}
