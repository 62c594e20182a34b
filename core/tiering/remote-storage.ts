// The interface of remote storage (KIP-405), which stores named objects. An object is written as a whole and read in ranges. host/remote implements the
// interface for directories and for the S3 API. This file also defines the names of the objects: each file of a segment is one object, in Kafka's format.
import type { RemotePartition, RemoteSegment } from "./remote-segment.ts";

/** Thrown if an operation on remote storage fails. `isMissing`: the object does not exist. Other errors may be temporary, and the operation is tried again. */
export class RemoteStorageError extends Error {
  override name = "RemoteStorageError";
  readonly isMissing: boolean;
  /** Whether the store has accepted the keys, but denied them this request. S3 may say so of a missing object too. */
  readonly isDenied: boolean;
  constructor(
    message: string,
    options: { readonly isMissing?: boolean; readonly isDenied?: boolean; readonly cause?: unknown } = {},
  ) {
    super(message, { cause: options.cause });
    this.isDenied = options.isDenied ?? false;
    this.isMissing = options.isMissing ?? false;
  }
}

/** Bytes to upload, which are read during the upload. */
export interface RemoteSource {
  readonly sizeBytes: number;
  /** All the bytes, if they are in memory. */
  readonly bytes?: Buffer;
  /**
   * Fills `target` with the source's bytes from `position` on and returns how many bytes there were, like DiskFile.readAsync. `target` must not be used until
   * the promise settles.
   */
  readAsync(target: Uint8Array, position: number): Promise<number>;
}

export function bytesSource(bytes: Buffer): RemoteSource {
  const readAsync = async (target: Uint8Array, position: number) =>
    bytes.copy(target, 0, position, position + target.length);
  return { sizeBytes: bytes.length, bytes, readAsync };
}

/** The storage for the segments' files. If an operation fails, it rejects with RemoteStorageError. */
export interface RemoteStorage {
  /** The location as shown to users, such as `s3://bucket/prefix` or a path. */
  readonly place: string;
  /**
   * Writes an object and replaces an existing one. Readers see the whole object or nothing. A retry reads `source` again from its start. When `signal` aborts,
   * the promise rejects at once with the signal's reason, without waiting for the storage or the source.
   */
  put(key: string, source: RemoteSource, signal?: AbortSignal): Promise<void>;
  /** Fills `target` with the object's bytes from `position` on. Returns how many bytes there were. */
  read(key: string, target: Buffer, position: number, signal?: AbortSignal): Promise<number>;
  /** Reads the whole object. Rejects if it is larger than `bytesMax`. */
  readWhole(key: string, bytesMax: number): Promise<Buffer>;
  /** Removes the objects with these keys. It is no error if an object does not exist. */
  remove(keys: readonly string[]): Promise<void>;
  /** The objects at any depth below a folder, whose name ends with a slash. A store that can deny takes any prefix. */
  list(folder: string): AsyncIterable<{ readonly key: string; readonly modifiedMs: number }>;
  /** The time that `list` would give for the object. Only a store that can deny a listing needs this. */
  modifiedMsOf?(key: string): Promise<number>;
  /** Closes the storage. Operations that are in progress reject. */
  close(): void;
}

const remoteFileSuffixes = [
  ".log",
  ".index",
  ".timeindex",
  ".txnindex",
  ".snapshot",
  ".leader-epoch-checkpoint",
] as const;
export type RemoteFileSuffix = (typeof remoteFileSuffixes)[number];

/** The folder with the objects of a partition's segments. */
export function remoteFolder({ partition, topic, topicId }: RemotePartition): string {
  return `${topic}-${topicId}/${partition}/`;
}

/** The key of a segment's file in remote storage: `<topic>-<topic id>/<partition>/<start offset, 20 digits>-<segment id><suffix>` */
export function remoteKey({ id, of, startOffset }: RemoteSegment, suffix: RemoteFileSuffix): string {
  return `${remoteFolder(of)}${String(startOffset).padStart(20, "0")}-${id}${suffix}`;
}

/** The keys of all objects that a segment may have. */
export function remoteKeys(segment: RemoteSegment): string[] {
  return remoteFileSuffixes.map((suffix) => remoteKey(segment, suffix));
}
