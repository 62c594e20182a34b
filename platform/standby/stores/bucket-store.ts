// A backup in a bucket of Amazon S3 or of another server with its API.
import { readBody } from "@blumfeld/host/http";
import { type S3Listed, S3Objects, type S3Place } from "@blumfeld/host/remote";
import { CopyFailure } from "../base/failure.ts";
import { type BackupStore, fileBytesMax, StoreFailure } from "./store.ts";

const probeName = "probe";

/** Returns the HTTP status behind an error of the S3 client, if there is one. */
const statusOf = (error: unknown): number | undefined =>
  (error as { cause?: { $metadata?: { httpStatusCode?: number } } }).cause?.$metadata?.httpStatusCode;

export class BucketStore implements BackupStore {
  readonly place: string;
  readonly #objects: S3Objects;

  constructor(at: S3Place) {
    this.#objects = new S3Objects(at);
    this.place = this.#objects.place.replace(/\/$/, "");
  }

  /** Creates the same object twice, to make sure that the server refuses to overwrite one. */
  async prepareWriting(): Promise<void> {
    await this.create(probeName, [Buffer.alloc(1)]);
    if (!(await this.create(probeName, [Buffer.alloc(1)]))) return;
    throw new CopyFailure(
      `the server of ${this.place} ignores If-None-Match, so two backups could overwrite each other's files`,
      "use a newer release of the server, or a folder",
    );
  }

  /** Stores a file unless its name is taken, and returns whether it has. */
  async create(name: string, pieces: readonly Buffer[]): Promise<boolean> {
    try {
      await this.#objects.put(name, Buffer.concat(pieces), { IfNoneMatch: "*" });
      return true;
    } catch (error) {
      // S3 responds with 412 if the object exists. A 409 means that another request is just creating it, and is a
      // failure.
      if (statusOf(error) === 412) return false;
      throw new StoreFailure(this.place, error);
    }
  }

  /** Returns the file's first `bytesMax` bytes, or all of them. Returns null if the file does not exist. */
  async read(name: string, bytesMax?: number): Promise<Buffer | null> {
    try {
      return await readBody(this.#objects.read(name, 0, bytesMax), { bytesMax: fileBytesMax });
    } catch (error) {
      if ((error as { isMissing?: boolean }).isMissing === true) return null;
      // An empty object has no range to read.
      if (statusOf(error) === 416) return Buffer.alloc(0);
      throw new StoreFailure(this.place, error);
    }
  }

  /** Lists the top-level folders, which in a bucket are the parts of the keys before the first slash. */
  async folders(): Promise<string[]> {
    const folders: string[] = [];
    let page = await this.#page("", null);
    while (page.length > 0) {
      for (const [folder = "", name] of page.map(({ key }) => key.split("/")))
        if (name !== undefined && folder !== folders.at(-1)) folders.push(folder);
      // A folder has many pages of files, which need not be listed. `~` sorts after all of their names.
      const last = page.at(-1)?.key ?? "";
      const folderEnd = `${last.split("/")[0]}/~`;
      page = await this.#page("", folderEnd > last && last.includes("/") ? folderEnd : last);
    }
    return folders;
  }

  async files(folder: string): Promise<string[]> {
    return [...(await this.sizes(folder)).keys()];
  }

  async sizes(folder: string): Promise<Map<string, number>> {
    const sizes = new Map<string, number>();
    const prefix = `${folder}/`;
    let page = await this.#page(prefix, null);
    while (page.length > 0) {
      for (const { bytes, key } of page) sizes.set(key.slice(prefix.length), bytes);
      page = await this.#page(prefix, page.at(-1)?.key ?? "");
    }
    return sizes;
  }

  remove(name: string): Promise<void> {
    return this.#objects.remove(name).catch((error: unknown) => Promise.reject(new StoreFailure(this.place, error)));
  }

  close(): void {
    this.#objects.close();
  }

  /** Lists one page of the keys with this prefix, beginning after the key `after`. It is empty at the end. */
  async #page(prefix: string, after: string | null): Promise<readonly S3Listed[]> {
    try {
      return await this.#objects.list(prefix, after);
    } catch (error) {
      throw new StoreFailure(this.place, error);
    }
  }
}
