// The receipt of a broker's last claim on the bucket, as a file in each log directory. It names the directory in which it
// was written, so a copy of the directory gives itself away. Apache Kafka ignores the file.
import { type DirectoryIdentity, type Disk, DiskError } from "@blumfeld/core/base";
import type { Claimant, Receipt } from "@blumfeld/core/tiering";
import { fieldsOf, isTerm } from "./owner-objects.ts";

export const receiptFileName = "bucket-owner.json";
const receiptBytesMax = 4096;
/** A disk in memory cannot be copied, so all its directories may look alike. */
const noIdentity: DirectoryIdentity = { ids: ["unknown"], createdMs: null, mount: null };
/** File systems round times differently. */
const timeSlackMs = 2000;

export class Receipts {
  /** The log directories that work, by path. */
  readonly identities = new Map<string, DirectoryIdentity>();
  /** What the directories have durably. */
  stored: Claimant["receipt"] = null;
  private readonly disk: Disk;

  constructor(disk: Disk, paths: readonly string[]) {
    this.disk = disk;
    for (const path of paths) {
      try {
        this.identities.set(path, disk.identityOf?.(path) ?? noIdentity);
        this.load(path);
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
      }
    }
  }

  /** Whether every directory is younger than its `meta.properties`, as after `cp -a`, `tar` or `rsync -a`. */
  get areDirectoriesRestored(): boolean {
    return [...this.identities].every(([path, { createdMs }]) => {
      const formattedMs = this.disk.status(`${path}/meta.properties`)?.modifiedMs;
      return createdMs !== null && formattedMs !== undefined && createdMs > formattedMs + timeSlackMs;
    });
  }

  /** Keeps the last receipt if no directory takes the new one: a full disk must not stop the uploads that free it. */
  async store(receipt: Receipt): Promise<void> {
    if (await this.writeAll(({ ids }) => ({ ...receipt, directory: ids[0] }))) this.stored = receipt;
  }

  /** Makes the directories count as a copy from now on. */
  async revoke(): Promise<void> {
    this.stored = "copied";
    await this.writeAll(() => ({ directory: null }));
  }

  private load(path: string): void {
    const fields = fieldsOf(this.disk.readFile(`${path}/${receiptFileName}`, receiptBytesMax));
    const { directory, serial, term } = fields;
    const isHere = this.identities.get(path)?.ids.some((id) => id === directory) === true;
    const isOwn = isHere && isTerm(term) && typeof serial === "number";
    if (!isOwn) this.stored ??= "copied";
    else if (this.stored === null || this.stored === "copied" || serial > this.stored.serial)
      this.stored = { term, serial };
  }

  private async writeAll(contentOf: (identity: DirectoryIdentity) => object): Promise<boolean> {
    const writes = [...this.identities].map(([path, identity]) => this.write(path, contentOf(identity)));
    return (await Promise.all(writes)).includes(true);
  }

  /** Like `writeFileAtomic`, whose syncs would block the event loop of a busy broker. */
  private async write(path: string, content: object): Promise<boolean> {
    const target = `${path}/${receiptFileName}`;
    try {
      const file = this.disk.open(`${target}.tmp`, "append");
      try {
        file.truncate(0);
        await file.writeAsync([Buffer.from(`${JSON.stringify(content)}\n`)], 0);
        await file.syncAsync();
      } finally {
        file.close();
      }
      this.disk.rename(`${target}.tmp`, target);
      await this.disk.syncDirectoryAsync(path);
      return true;
    } catch (error) {
      if (error instanceof DiskError) return false;
      throw error;
    }
  }
}
