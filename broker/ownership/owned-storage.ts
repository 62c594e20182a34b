// The bucket as the parts of a broker get it: anyone may read, and only the owner uploads and deletes. No part can
// forget to ask, because none has another way to the bucket.
import { unlessAborted } from "@blumfeld/core/base";
import { type RemoteStorage, RemoteStorageError } from "@blumfeld/core/tiering";
import type { BucketOwnership } from "./bucket-ownership.ts";

export function ownedStorage(storage: RemoteStorage, ownership: BucketOwnership): RemoteStorage {
  const refused = (what: string, key: string | undefined): RemoteStorageError =>
    new RemoteStorageError(
      `cannot ${what} ${key}: this broker only reads ${storage.place}, because ${ownership.refusal}`,
    );
  return {
    place: storage.place,
    async put(key, source, signal) {
      if (!(await unlessAborted(ownership.mayWrite(), signal))) throw refused("write", key);
      await storage.put(key, source, signal);
    },
    async remove(keys) {
      if (!(await ownership.mayDelete())) throw refused("remove", keys[0]);
      await storage.remove(keys);
    },
    read: (key, ...rest) => ownership.read(key, () => storage.read(key, ...rest)),
    readWhole: (key, bytesMax) => ownership.read(key, () => storage.readWhole(key, bytesMax)),
    list: (folder) => storage.list(folder),
    close() {
      ownership.close();
      storage.close();
    },
  };
}
