// Where the files of a backup lie. A name has one folder, as in `000001/0000000000.backup`.

import { isUnavailable, mebibyte } from "@blumfeld/core/base";
import { RemoteStorageError } from "@blumfeld/core/tiering";
import { CopyFailure } from "../base/failure.ts";

export interface BackupStore {
  /** The folder or the bucket, for messages. */
  readonly place: string;
  /** Only an encrypted store may get password hashes and keys. */
  readonly isEncrypted?: boolean;
  /**
   * Stores a file whole and durably. Resolves with false if the name is taken. After a rejection the file may exist.
   * A file without any pieces takes no space, and can only be listed.
   */
  create(name: string, pieces: readonly Buffer[]): Promise<boolean>;
  /** The file's first `bytesMax` bytes, or all. Null if it does not exist. The result may be a view of `memory`. */
  read(name: string, bytesMax?: number, memory?: Buffer): Promise<Buffer | null>;
  /** The names of the folders, sorted. */
  folders(): Promise<string[]>;
  /** The names in a folder, without the folder's own, sorted. */
  files(folder: string): Promise<string[]>;
  /** The sizes of a folder's files, by their names. Without this, a restore reads all files to check them. */
  sizes?(folder: string): Promise<Map<string, number>>;
  remove(name: string): Promise<void>;
  /** Makes sure that a second writer cannot replace this one's files. */
  prepareWriting(): Promise<void>;
  close(): void;
}

function adviceFor(cause: unknown): string {
  if (!(cause instanceof RemoteStorageError)) return "check the place, its free space and the permissions";
  return isUnavailable(cause)
    ? "check the network and the bucket's server, and run the command again"
    : "check the bucket's name and endpoint, the keys and their permissions";
}

/** The disk or the bucket has failed. The same call may succeed later. */
export class StoreFailure extends CopyFailure {
  override readonly name = "StoreFailure";

  constructor(place: string, cause: unknown) {
    super(`the backup in ${place} cannot be reached: ${(cause as Error).message}`, adviceFor(cause), { cause });
  }
}

export class DamagedFile extends CopyFailure {
  override readonly name = "DamagedFile";

  constructor(store: BackupStore, name: string, problem: string) {
    super(`the file ${store.place}/${name} ${problem}`, "`blum backup verify` shows what can still be restored");
  }
}

/** Unlike other damage this may pass, as when a disk is mounted again. */
export class MissingFile extends DamagedFile {
  constructor(store: BackupStore, name: string) {
    super(store, name, "is missing");
  }
}

/** What a numbered file begins with, unless it is encrypted. */
export const plainMagic = Buffer.from("BLUMBAK1");

/** Larger than any file that a backup writes, which has at most one of Kafka's largest batches beyond its usual size. */
export const fileBytesMax = mebibyte * 1024;
