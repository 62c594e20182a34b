// Savepoints: copies of a job's last checkpoint, each in a folder of its own, from which another job can begin.
import { fileURLToPath } from "node:url";
import { type Disk, mebibyte } from "@blumfeld/core/base";
import { openDiskStore, type StateChange, type StateReader, type StateStore } from "@blumfeld/state";
import { SqlError } from "../errors.ts";
import {
  Checkpoints,
  isHeldBlock,
  operatorKeys,
  ownershipChange,
  ownPrefix,
  partsChange,
  readParts,
  scriptChange,
  timeZoneChange,
} from "./checkpoints.ts";
import type { Claimed } from "./state-parts.ts";

/** State is copied in parts of about this many entries or bytes. Other work of the process has its turn after each part. */
const entriesMax = 1000;
const bytesMax = 32 * 1024;

/**
 * The size of the memtable of a store that is written in bulk and seldom read. A store sorts and writes a memtable of
 * this size in about 20 ms.
 */
export const bulkMemtableBytes = 4 * mebibyte;

/** Lets other work of the process run between two parts of a long copy. Resolves when the copy can continue, and rejects if it has to stop. */
export type Turn = () => Promise<void>;

interface CopyOptions {
  /** The operators whose state is not copied. Each operator is identified by a number. */
  readonly leavesOut: ReadonlySet<number>;
  /** Entries that are written to the copied state last, in one step with the positions of the sources. */
  readonly last: readonly StateChange[];
}

/**
 * Copies a job's state. The entries that make it a complete checkpoint are written last, in one step. So if the process ends before that, the copy counts as
 * empty.
 */
async function copyState(from: StateReader, to: StateStore, turn: Turn, options: CopyOptions): Promise<void> {
  const { last, leavesOut } = options;
  const own: StateChange[] = [];
  let changes: StateChange[] = [];
  let bytes = 0;
  for (const entry of from.range()) {
    const number = entry.key.readUInt16BE(0);
    if (leavesOut.has(number)) continue;
    if (number === ownPrefix && !isHeldBlock(entry.key)) {
      own.push(entry);
      continue;
    }
    bytes += entry.key.length + entry.value.length;
    if (changes.push(entry) < entriesMax && bytes < bytesMax) continue;
    to.restore(changes, new Map());
    changes = [];
    bytes = 0;
    await turn();
  }
  to.write([...changes, ...own, ...last], from.offsets());
}

/** The folder that a setting names, as a path or as a URI such as `file:///var/savepoints`. */
export function folderOf(setting: string, text: string): string {
  if (/^file:/i.test(text)) return fileURLToPath(text.replace(/^file:\/*/i, "file:///"));
  if (!/^[a-z][a-z0-9+.-]+:/i.test(text)) return text;
  throw new SqlError("validate", `${setting} is '${text}': it must be a folder on this machine`);
}

/** The bucket that a text such as `s3://bucket/checkpoints` names. Null if it names none. */
export function bucketIn(text: string): { readonly bucket: string; readonly prefix: string } | null {
  const [, bucket, path] = /^s3[ap]?:\/\/([^/]+)\/?(.*?)\/?$/i.exec(text) ?? [];
  return bucket === undefined ? null : { bucket, prefix: path === "" ? "" : `${path}/` };
}

/** Copies a job's last checkpoint into `folder`, which must be new. `state` must not change meanwhile: pass a snapshot if the job goes on. */
export async function writeSavepoint(state: StateReader, folder: string, disk: Disk, turn: Turn): Promise<void> {
  disk.makeDirectory(folder);
  const store = openDiskStore(folder, { disk, memtableBytes: bulkMemtableBytes });
  try {
    // The stored script of an SQL job contains passwords if the options of its tables do. A savepoint does not need this script, so it is removed. For a
    // program with data streams, `readParts` returns null. The script of such a program contains no passwords, and is needed to check later that the savepoint
    // belongs to the program.
    const last = readParts(state) === null ? [] : [scriptChange(null)];
    await copyState(state, store, turn, { leavesOut: new Set(), last });
    await store.flush();
  } finally {
    await store.close();
  }
}

export const noSavepointIn = (folder: string): SqlError =>
  new SqlError("run", `There is no savepoint in the folder ${folder}.`);

/** Opens the savepoint in this folder. */
export function openSavepoint(folder: string, disk: Disk): StateStore {
  if (disk.status(folder) === null || disk.listDirectory(folder).length === 0) throw noSavepointIn(folder);
  const store = openDiskStore(folder, { disk });
  if (new Checkpoints(store).hasAny) return store;
  void store.close();
  throw noSavepointIn(folder);
}

/**
 * Copies a savepoint into the state of a new job, which has nothing but its script yet. `claimed` says which part of the savepoint belongs to which operator,
 * source and sink of the new job. Null: the new job has the same operators, sources and sinks as the job of the savepoint.
 */
export async function readSavepoint(
  savepoint: StateStore,
  state: StateStore,
  claimed: Claimed | null,
  turn: Turn,
): Promise<void> {
  // An earlier process may have ended in the middle of this copy. What it has copied is deleted.
  state.deleteRange(operatorKeys);
  const leavesOut = new Set(claimed?.unclaimed.operators.map(({ number }) => number));
  const { ownership, script, timeZone } = new Checkpoints(state);
  const last = [
    partsChange(claimed?.parts ?? null),
    scriptChange(script),
    timeZoneChange(timeZone),
    ownershipChange(ownership),
  ];
  await copyState(savepoint, state, turn, { leavesOut, last });
  await state.flush();
}
