// State stores of the stream engine: sorted keys and values, in memory and on disk.
export { ChangeList } from "./base/change-list.ts";
export { StateDamagedError } from "./base/damaged.ts";
export {
  type DeletedRangeOptions,
  inPages,
  type KeyRange,
  keyBytesMax,
  pageBytesMax,
  prefixEnd,
  type RangeOptions,
  type StateChange,
  type StateChanges,
  type StateEntry,
  type StateReader,
  type StateSnapshot,
  type StateStore,
} from "./base/store.ts";
export { StateWriteError } from "./base/write-error.ts";
export { copyBytes, hashBytes, ownBytes } from "./disk/bytes.ts";
export { BlockCache, type DiskStoreOptions, MemtableRoom, openDiskStore } from "./disk/open-disk-store.ts";
export { MemoryStore } from "./memory-store.ts";
