// Lets a restore download a small file once, although it reads its header, checks it, and copies it. A backup's files
// never change, but they do get lost or damaged, so this is only for one run of a command.
import { mebibyte } from "@blumfeld/core/base";
import type { BackupStore } from "./store.ts";

/** A larger file takes longer for its bytes than for its request. */
const fileBytesMax = 256 * 1024;

/** When the memory is used up, further files are not kept. The plan reads the same files again and again. */
export function rememberingStore(inner: BackupStore, keptBytesMax = 32 * mebibyte): BackupStore {
  const kept = new Map<string, { readonly bytes: Buffer; readonly isWhole: boolean }>();
  let keptBytes = 0;
  return {
    place: inner.place,
    isEncrypted: inner.isEncrypted === true,
    async read(name, bytesMax, memory) {
      const wantedBytes = bytesMax ?? Number.POSITIVE_INFINITY;
      const known = kept.get(name);
      // Each caller gets a copy, because a restore changes the markers of the transactions that it aborts.
      if (known !== undefined && (known.isWhole || known.bytes.length >= wantedBytes))
        return Buffer.from(known.bytes.subarray(0, bytesMax));
      const bytes = await inner.read(name, bytesMax, memory);
      if (bytes === null || bytes.length > fileBytesMax) return bytes;
      const addedBytes = bytes.length - (kept.get(name)?.bytes.length ?? 0);
      if (keptBytes + addedBytes > keptBytesMax) return bytes;
      keptBytes += addedBytes;
      kept.set(name, { bytes: Buffer.from(bytes), isWhole: bytes.length < wantedBytes });
      return bytes;
    },
    ...(inner.sizes && { sizes: inner.sizes.bind(inner) }),
    folders: () => inner.folders(),
    files: (folder) => inner.files(folder),
    create: (name, pieces) => inner.create(name, pieces),
    remove: (name) => inner.remove(name),
    prepareWriting: () => inner.prepareWriting(),
    close: () => inner.close(),
  };
}
