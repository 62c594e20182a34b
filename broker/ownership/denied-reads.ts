// Tells a missing object from a forbidden one. S3 denies the read of a missing object, unless the keys may list the
// whole bucket. If every denial counted as an absence, a copy with wrong permissions would claim an owner's bucket.
import { bytesSource, type RemoteStorage, RemoteStorageError } from "@blumfeld/core/tiering";

const witnessBytesMax = 4096;

export function isDenied(error: unknown): error is RemoteStorageError {
  return error instanceof RemoteStorageError && error.isDenied;
}

export class DeniedReads {
  private readonly storage: RemoteStorage;
  private readonly witnessKey: string;
  private readonly probeKey: string;

  /** `witnessKey` names an object that usually exists. Where it does not, one is written at `probeKey`. */
  constructor(storage: RemoteStorage, witnessKey: string, probeKey: string) {
    this.storage = storage;
    this.witnessKey = witnessKey;
    this.probeKey = probeKey;
  }

  /** Runs a read of the object. A denial that only hides its absence becomes an error with `isMissing`. */
  async read<Result>(key: string, read: () => Promise<Result>): Promise<Result> {
    try {
      return await read();
    } catch (error) {
      if (!isDenied(error)) throw error;
    }
    const isListed = await this.isListed(key);
    if (isListed === null) await this.expectReadable();
    try {
      // The permission may have come back since the first attempt.
      return await read();
    } catch (cause) {
      if (!isDenied(cause) || isListed === true) throw cause;
      throw new RemoteStorageError(`${key} is missing in ${this.storage.place}`, { isMissing: true, cause });
    }
  }

  /** Null if the keys may not list. */
  private async isListed(key: string): Promise<boolean | null> {
    try {
      for await (const listed of this.storage.list(key)) if (listed.key === key) return true;
      return false;
    } catch (error) {
      if (isDenied(error)) return null;
      throw error;
    }
  }

  /** Rejects unless the keys may read an object that exists. */
  private async expectReadable(): Promise<void> {
    for (const key of [this.witnessKey, this.probeKey]) {
      try {
        return void (await this.storage.readWhole(key, witnessBytesMax));
      } catch (error) {
        if (!(error instanceof RemoteStorageError && (error.isDenied || error.isMissing))) throw error;
      }
    }
    await this.storage.put(this.probeKey, bytesSource(Buffer.from("{}\n")));
    await this.storage.readWhole(this.probeKey, witnessBytesMax);
  }
}
