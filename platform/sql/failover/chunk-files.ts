// The chunks of checkpoints in a shared folder or a bucket, as `execution.checkpointing.dir` names it.
import { basename, dirname } from "node:path";
import { type Disk, mebibyte } from "@blumfeld/core/base";
import { readBody } from "@blumfeld/host/http";
import type { S3Objects } from "@blumfeld/host/remote";
import { bucketIn } from "../jobs/savepoint.ts";

export type Bucket = Pick<S3Objects, "list" | "put" | "read" | "remove" | "close">;

export class ChunkFiles {
  readonly #disk: Disk;
  readonly #connect: (bucket: string) => Bucket;
  readonly #buckets = new Map<string, Bucket>();

  constructor(disk: Disk, connect: (bucket: string) => Bucket) {
    this.#disk = disk;
    this.#connect = connect;
  }

  async write(place: string, name: string, chunk: Buffer): Promise<void> {
    const object = this.#objectAt(place, name);
    if (object !== null) return object.bucket.put(object.key, chunk);
    const path = `${place}/${name}`;
    const folder = dirname(path);
    if (this.#disk.status(folder) === null) {
      this.#disk.makeDirectory(folder);
      this.#disk.makePrivate?.(folder);
      this.#disk.syncDirectory(dirname(folder));
      this.#disk.syncDirectory(place);
    }
    this.#disk.writeFileAtomic(path, chunk);
  }

  async read(place: string, name: string): Promise<Buffer> {
    const object = this.#objectAt(place, name);
    if (object === null) return this.#disk.readFile(`${place}/${name}`, mebibyte);
    return readBody(object.bucket.read(object.key), { bytesMax: mebibyte });
  }

  /** The names that begin with `prefix`, in ascending order. */
  async *list(place: string, prefix: string): AsyncIterable<string> {
    const object = this.#objectAt(place, prefix);
    if (object === null) {
      const folder = dirname(`${place}/${prefix}`);
      const entries = this.#disk.status(folder) === null ? [] : this.#disk.listDirectory(folder);
      const names = entries.map(({ name }) => name).filter((name) => name.startsWith(basename(prefix)));
      yield* names.sort().map((name) => `${dirname(prefix)}/${name}`);
      return;
    }
    let page = await object.bucket.list(object.key, null);
    while (page.length > 0) {
      yield* page.map(({ key }) => prefix + key.slice(object.key.length));
      page = await object.bucket.list(object.key, page.at(-1)!.key);
    }
  }

  remove(place: string, name: string): Promise<void> {
    const object = this.#objectAt(place, name);
    return object === null ? this.#disk.removeAsync(`${place}/${name}`) : object.bucket.remove(object.key);
  }

  /** Removes the folders of a job that has ended, if they are empty. */
  async removeFolders(place: string, jobId: string): Promise<void> {
    const folder = `${place}/${jobId}`;
    if (bucketIn(place) !== null) return;
    for (const path of [`${folder}/shared`, folder])
      if (this.#disk.status(path) !== null && this.#disk.listDirectory(path).length === 0)
        await this.#disk.removeAsync(path);
  }

  close(): void {
    for (const bucket of this.#buckets.values()) bucket.close();
  }

  #objectAt(place: string, name: string): { readonly bucket: Bucket; readonly key: string } | null {
    const found = bucketIn(place);
    if (found === null) return null;
    const bucket = this.#buckets.get(found.bucket) ?? this.#connect(found.bucket);
    this.#buckets.set(found.bucket, bucket);
    return { bucket, key: found.prefix + name };
  }
}
