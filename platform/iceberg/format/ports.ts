// What tables need from outside: a catalog that orders their commits, and a store for their files.

import type { CallBounds, FailureClass } from "@blumfeld/core/base";
import type { TableMetadata } from "./metadata.ts";
import type { NewTable } from "./new-table.ts";
import type { Requirement } from "./requirements.ts";
import type { Update } from "./updates.ts";

/** The catalog or the store has failed or did not respond. The request may have had its effect, or may still have it. */
export class LakeUnavailable extends Error {
  override readonly name = "LakeUnavailable";

  get failureClass(): FailureClass {
    return "unavailable";
  }
}

/** The store has responded that it has no such file. A newer snapshot may not need it, so callers may try again. */
export class FileMissing extends LakeUnavailable {
  readonly location: string;

  constructor(location: string, message = `${location} does not exist`, options?: ErrorOptions) {
    super(message, options);
    this.location = location;
  }
}

export interface Commit {
  readonly requirements: readonly Requirement[];
  readonly updates: readonly Update[];
}

export interface LoadedTable {
  readonly metadata: TableMetadata;
  /** Has the keys that the catalog has handed out with the table. */
  readonly store: Store;
}

/** A table's name is its namespaces and its own name, with dots between them. */
export interface Catalog {
  /** Null if the table does not exist. */
  load(name: string): Promise<LoadedTable | null>;
  /** Creates the table and its namespaces, unless they exist. */
  create(name: string, table: NewTable): Promise<void>;
  /** Rejects with a CommitConflict if a requirement does not hold. */
  commit(name: string, commit: Commit): Promise<TableMetadata>;
}

/** Files by their full locations, such as `s3://bucket/orders/data/a.parquet`. None is ever changed. */
export interface Store {
  /**
   * With `draftSuffix`, the file appears whole when its upload finishes, and then replaces an existing one, as an object in a
   * bucket does. Until then a folder keeps it under its name with this suffix, which must differ for each upload.
   */
  create(location: string, draftSuffix?: string): Promise<Upload>;
  /** The whole file, or the bytes from `start` up to `end`. Rejects with a FileMissing if there is none. */
  read(location: string, range?: { readonly start: number; readonly end: number }): Promise<Buffer>;
  /** It is no error if the file does not exist. */
  remove(location: string): Promise<void>;
  /** The locations in a folder whose names begin with `prefix`. */
  list(folder: string, prefix: string): AsyncIterable<string>;
}

/** For removing many files side by side. It leaves most of a store's connections to the commits. */
export const removalBounds: CallBounds<unknown> = { countMax: 16 };

export type FileSource = Pick<Store, "read">;

export interface Upload {
  write(pieces: readonly Uint8Array[]): Promise<void>;
  /** Resolves when the file is durable. */
  finish(): Promise<void>;
  abort(): Promise<void>;
}

export async function writeWhole(store: Store, location: string, bytes: Uint8Array): Promise<void> {
  const upload = await store.create(location);
  await upload.write([bytes]);
  await upload.finish();
}
