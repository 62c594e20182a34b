// The manifest of a store on disk: the file that says which runs (files of sorted entries) and logs belong to the store. It is replaced as a whole when a run
// was written, so the store changes from one complete state to the next.
import { type Disk, DiskError } from "@blumfeld/core/base";
import { crc32c } from "@blumfeld/core/model";
import { StateDamagedError } from "../base/damaged.ts";
import type { RunFacts } from "./run.ts";

/**
 * A range of keys that was deleted. The deletion applies only to files of the store whose number is at most `upTo`: runs (files of sorted entries) and logs.
 * Bounds are in Base64.
 */
export interface DeletedRange {
  readonly from?: string;
  readonly to?: string;
  readonly upTo: number;
  /** The number of the commit that deleted this range of keys. */
  readonly commit: number;
}

export interface Manifest {
  /** The runs (files of sorted entries), from the newest to the oldest. */
  readonly runs: readonly RunFacts[];
  /** The highest number that a run (a file of sorted entries) or a log has had so far. The next new file gets the number after it. */
  readonly lastNumber: number;
  /** The store's commit logs are numbered. This is the number of the oldest one that is still needed. */
  readonly logFrom: number;
  /** The number of the last commit whose changes are in the runs (files of sorted entries). */
  readonly commitNumber: number;
  /** For a store that is the only copy: the number of the last commit that `flush` has made durable. */
  readonly flushedCommit?: number;
  readonly offsets: Readonly<Record<string, number>>;
  readonly deletedRanges: readonly DeletedRange[];
}

const name = "manifest";
const formatVersion = "1";

export const emptyManifest: Manifest = {
  runs: [],
  lastNumber: 0,
  logFrom: 1,
  commitNumber: 0,
  offsets: {},
  deletedRanges: [],
};

function encodeManifest(manifest: Manifest): Buffer {
  const text = JSON.stringify(manifest);
  return Buffer.from(`${formatVersion} ${crc32c(Buffer.from(text))}\n${text}\n`);
}

/** Replaces the manifest. After a power failure the old manifest may be back, or the new one may be damaged. `syncManifest` prevents that. */
export function writeManifest(disk: Disk, directory: string, manifest: Manifest): void {
  const temporary = `${directory}/${name}.new`;
  const file = disk.open(temporary, "append");
  const bytes = encodeManifest(manifest);
  file.write([bytes], 0);
  file.truncate(bytes.length);
  file.close();
  disk.rename(temporary, `${directory}/${name}`);
}

export function syncManifest(disk: Disk, directory: string, manifest: Manifest): void {
  disk.writeFileAtomic(`${directory}/${name}`, encodeManifest(manifest));
}

/** Reads the manifest. Null if there is none. */
export function readManifest(disk: Disk, directory: string): Manifest | null {
  const path = `${directory}/${name}`;
  let text: string;
  try {
    text = disk.readFile(path).toString();
  } catch (error) {
    if (error instanceof DiskError && error.code === "ENOENT") return null;
    throw error;
  }
  const [head, json = ""] = text.split("\n");
  if (head !== `${formatVersion} ${crc32c(Buffer.from(json))}`)
    throw new StateDamagedError(path, "it does not match its checksum");
  return JSON.parse(json) as Manifest;
}
