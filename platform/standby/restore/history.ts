// The checkpoints and files of a generation around the moment of a restore, as their headers describe them.
//
// A *generation* is a series of backup files that begins with a full copy. A *checkpoint* is a file with which the
// backup had caught up with its source. The *moment* is the point in time that is restored.
import { sum } from "@blumfeld/core/base";
import {
  contentsAt,
  type FileHeader,
  type Generation,
  headersBackFrom,
  headersOf,
  newestHeader,
  type OnDamage,
} from "../backup/index.ts";
import { type BackupStore, DamagedFile } from "../stores/store.ts";

export interface PlannedFile {
  readonly sequence: number;
  /** The index of the checkpoint that this file is or leads to. */
  readonly checkpointIndex: number;
  readonly bytes: number;
  /** The bytes of the other topics, which are read with the file. */
  readonly otherBytes?: number;
  readonly hasTransactions: boolean;
  /** True for a file before the history. It may have nothing to restore, and `bytes` is its whole size. */
  readonly isUnread?: boolean;
}

interface Checkpoint {
  readonly sequence: number;
  readonly atMs: number;
  readonly steadyProducers: readonly number[];
  readonly cut: FileHeader["cut"];
}

export interface History {
  /** The first file that was read. Checkpoints are counted from there. */
  readonly firstSequence: number;
  readonly checkpoints: readonly Checkpoint[];
  /** The index of the last checkpoint up to the moment; -1 if there is none. */
  readonly checkpointIndex: number;
  /** The files that have records of the wanted topics. */
  readonly files: readonly PlannedFile[];
  /** The last intact header that was read. */
  readonly last: FileHeader | null;
}

/** Up to this many files, reading all headers costs little, and finds more damage. */
const shortHistoryFilesMax = 1024;
/** Twice the time for which a cut between transactions may move back, because clocks differ. */
const lookBackMs = 600_000;
/** Four times the longest timeout of a transaction that brokers allow by default. */
const quietMs = 3_600_000;
/** The groups' offsets and the proofs of a cut need this many checkpoints before a transaction's first record. */
const spareCheckpoints = 3;

/** The last file up to the moment, or the first. The times of the headers never go back, so this can bisect. */
async function sequenceAt(store: BackupStore, { generation, lastSequence }: Generation, atMs: number): Promise<number> {
  let low = 0;
  let high = lastSequence;
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    const header = await newestHeader(store, { generation, lastSequence: middle });
    if (header === null || header.atMs <= atMs) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** Looks at the files from `first` to the second checkpoint after the moment. */
async function isWithoutTransactions(
  store: BackupStore,
  within: Generation,
  first: number,
  atMs: number,
): Promise<boolean> {
  let laterCount = 0;
  for await (const header of headersOf(store, within.generation, first, within.lastSequence)) {
    if (header instanceof DamagedFile || header.steadyProducers.length > 0) return false;
    if (header.chunks.some(([, , , , , hasTransactions]) => hasTransactions)) return false;
    if (header.isCheckpoint && header.atMs > atMs) laterCount++;
    if (laterCount === 2) break;
  }
  return true;
}

/** Returns a file before which all transactions are so old that they are restored as they are. */
async function firstSequenceFor(store: BackupStore, within: Generation, atMs: number): Promise<number> {
  if (within.lastSequence < shortHistoryFilesMax) return 0;
  const { generation } = within;
  const headerAt = async (ms: number) =>
    newestHeader(store, { generation, lastSequence: await sequenceAt(store, within, ms) });
  const checkpointMs = (await headerAt(atMs))?.lastCheckpointMs ?? 0;
  const settled = await headerAt(checkpointMs - lookBackMs);
  if (settled?.openTransactions === undefined) {
    // Release 0.4 has not recorded open transactions, so the older files are skipped only if there is no sign of any.
    const first = await sequenceAt(store, within, checkpointMs - quietMs);
    return (await isWithoutTransactions(store, within, first, atMs)) ? first : 0;
  }
  const oldest = settled.openTransactions.reduce((lowest, [, , , first]) => Math.min(lowest, first), settled.sequence);
  let checkpointCount = 0;
  for await (const { isCheckpoint, sequence } of headersBackFrom(store, generation, oldest - 1)) {
    if (isCheckpoint) checkpointCount++;
    if (checkpointCount === spareCheckpoints) return sequence;
  }
  return 0;
}

/**
 * Lists the checkpoints, and the files with records of the wanted topics. It reads up to the second checkpoint after
 * the moment: the first has the last records before the moment, and the second proves that their transactions are
 * whole. In the result, `checkpointIndex` is that of the last checkpoint up to the moment, or -1.
 *
 * `isChosen` says that the user has named the moment. A damaged file then just ends the list if a checkpoint at or
 * after the moment was read already.
 */
export async function readHistory(
  store: BackupStore,
  { generation, lastSequence }: Generation,
  { atMs, isChosen }: { readonly atMs: number; readonly isChosen: boolean },
  isWanted: (name: string) => boolean,
  onDamage: OnDamage,
): Promise<History> {
  const checkpoints: Checkpoint[] = [];
  const files: PlannedFile[] = [];
  const topicNumbers = new Set<number>();
  let checkpointIndex = -1;
  let last: FileHeader | null = null;
  const firstSequence = await firstSequenceFor(store, { generation, lastSequence }, atMs);
  const { topics } = await contentsAt(store, generation, firstSequence, onDamage);
  for (const { name, number } of topics.values()) if (isWanted(name)) topicNumbers.add(number);
  for await (const header of headersOf(store, generation, firstSequence, lastSequence)) {
    if (header instanceof DamagedFile) {
      // A checkpoint at or after the moment has all of its records. Later files only let more transactions be restored.
      if (isChosen && (checkpoints.at(-1)?.atMs ?? -1) >= atMs) break;
      onDamage(header);
      continue;
    }
    last = header;
    for (const { name, number } of header.topics) if (isWanted(name)) topicNumbers.add(number);
    const chunks = header.chunks.filter(([topic]) => topicNumbers.has(topic));
    const bytes = sum(chunks, ([, , , size]) => size);
    if (bytes > 0)
      files.push({
        sequence: header.sequence,
        checkpointIndex: checkpoints.length,
        bytes,
        otherBytes: sum(header.chunks, ([, , , size]) => size) - bytes,
        hasTransactions: chunks.some(([, , , , , hasTransactions]) => hasTransactions),
      });
    if (!header.isCheckpoint) continue;
    if (header.atMs <= atMs) checkpointIndex = checkpoints.length;
    checkpoints.push({
      sequence: header.sequence,
      atMs: header.atMs,
      steadyProducers: header.steadyProducers,
      cut: header.cut,
    });
    if (checkpoints.length > checkpointIndex + 2) break;
  }
  return { firstSequence, checkpoints, checkpointIndex, files, last };
}
