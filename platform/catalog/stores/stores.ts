// Chooses the store for each location, and keeps the connections to buckets.
import { DiskError, mebibyte } from "@blumfeld/core/base";
import { RemoteStorageError } from "@blumfeld/core/tiering";
import { FileDisk } from "@blumfeld/host/disk";
import { S3Objects } from "@blumfeld/host/remote";
import { FileMissing, LakeUnavailable, type Properties, type Store, TableProblem } from "@blumfeld/iceberg/format";
import { bucketStore } from "./bucket-store.ts";
import { folderStore } from "./folder-store.ts";
import { bucketPlaceOf, environmentKeys, localPath, objectOf, storedLocation } from "./locations.ts";

const readBytesMax = 512 * mebibyte;
/** A catalog may hand out new keys with each table that it loads. */
const connectionsMax = 256;

/** Throws a store's error as a LakeUnavailable, which callers retry. A TableProblem stays what it is. */
function throwUnavailable(cause: unknown): never {
  throw cause instanceof TableProblem ? cause : new LakeUnavailable((cause as Error).message, { cause });
}

const isMissing = (cause: Error): boolean =>
  (cause instanceof DiskError && cause.code === "ENOENT") || (cause instanceof RemoteStorageError && cause.isMissing);

export class Stores {
  readonly #disk = new FileDisk();
  readonly #folders = folderStore(this.#disk, readBytesMax);
  /** The least recently used first. */
  readonly #buckets = new Map<string, S3Objects>();

  /**
   * Returns a store for locations of any kind. `propertiesFor` returns the properties for a location, or rejects if the
   * location must not be used.
   */
  open(propertiesFor: (location: string) => Promise<Properties> | Properties): Store {
    const storeFor = async (location: string): Promise<Store> => this.#storeOf(location, await propertiesFor(location));
    return {
      async create(location, draftSuffix) {
        const upload = await (await storeFor(location)).create(location, draftSuffix).catch(throwUnavailable);
        return {
          write: (pieces) => upload.write(pieces).catch(throwUnavailable),
          finish: () => upload.finish().catch(throwUnavailable),
          abort: () => upload.abort().catch(throwUnavailable),
        };
      },
      async read(location, range) {
        const bytes = await (await storeFor(location)).read(location, range).catch((cause: Error) => {
          if (isMissing(cause)) throw new FileMissing(location, cause.message, { cause });
          return throwUnavailable(cause);
        });
        if (range === undefined || bytes.length === range.end - range.start) return bytes;
        throw new LakeUnavailable(`${location} has ${bytes.length} bytes between ${range.start} and ${range.end}`);
      },
      remove: async (location) => (await storeFor(location)).remove(location).catch(throwUnavailable),
      async *list(folder, prefix) {
        const store = await storeFor(`${folder}/${prefix}`);
        try {
          yield* store.list(folder, prefix);
        } catch (cause) {
          throwUnavailable(cause);
        }
      },
    };
  }

  close(): void {
    for (const objects of this.#buckets.values()) objects.close();
  }

  /** The size of a file in bytes. Null if it does not exist. */
  async sizeOf(given: string, properties: Properties): Promise<number | null> {
    // A location in the made-up bucket under which a catalog serves a folder is mapped back to that folder.
    const location = storedLocation(given, properties);
    const path = localPath(location);
    if (path !== null) {
      const status = this.#disk.status(path);
      return status === null || status.isDirectory ? null : status.sizeBytes;
    }
    const { key } = objectOf(location);
    const [first] = await this.#objectsOf(location, properties).list(key, null).catch(throwUnavailable);
    return first?.key === key ? first.bytes : null;
  }

  /**
   * Chooses the store for a location: the local disk, a local folder that a catalog serves under the name of a bucket,
   * or a real bucket.
   */
  #storeOf(location: string, properties: Properties): Store {
    if (localPath(location) !== null) return this.#folders;
    if (storedLocation(location, properties) !== location) return this.#servedFolder(properties);
    return bucketStore(this.#objectsOf(location, properties), properties, readBytesMax);
  }

  /**
   * The store for a folder on this machine that a catalog serves under the name of a made-up bucket. It translates that
   * bucket's locations to the folder's, and those of a listing back.
   */
  #servedFolder(properties: Properties): Store {
    const folders = this.#folders;
    const stored = (location: string): string => storedLocation(location, properties);
    return {
      create: (location, draftSuffix) => folders.create(stored(location), draftSuffix),
      read: (location, range) => folders.read(stored(location), range),
      remove: (location) => folders.remove(stored(location)),
      async *list(folder, prefix) {
        for await (const file of folders.list(stored(folder), prefix)) yield folder + file.slice(stored(folder).length);
      },
    };
  }

  /**
   * The connection to a location's bucket. Connections are reused, and the least recently used one is closed if there
   * are too many.
   */
  #objectsOf(location: string, properties: Properties): S3Objects {
    const place = bucketPlaceOf(location, properties);
    // With null for the keys, the S3 library asks the cloud's metadata service for them. That is allowed only if
    // `client.credentials-provider` is set. Otherwise they must be in the environment.
    const settingsToSuggest =
      "s3.access-key-id and s3.secret-access-key, or client.credentials-provider=DefaultCredentialsProvider";
    const credentials =
      place.credentials ?? (properties["client.credentials-provider"] ? null : environmentKeys(settingsToSuggest));
    const name = JSON.stringify(place);
    const objects = this.#buckets.get(name) ?? new S3Objects({ ...place, credentials });
    // Inserting it again moves it to the end, so the map begins with the least recently used connection.
    this.#buckets.delete(name);
    this.#buckets.set(name, objects);
    for (const [oldest, unused] of this.#buckets) {
      if (this.#buckets.size <= connectionsMax) break;
      this.#buckets.delete(oldest);
      unused.close();
    }
    return objects;
  }
}
