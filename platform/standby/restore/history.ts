// The checkpoints and files of a generation up to the moment of a restore, as their headers describe them.
//
// A *generation* is a series of backup files that begins with a full copy. A *checkpoint* is a file with which the
// backup had caught up with its source. The *moment* is the point in time that is restored.
import { sum } from "@blumfeld/core/base";
import { DamagedFile, type FileHeader, type Generation, headersOf, type OnDamage } from "../backup/index.ts";
import type { BackupStore } from "../stores/store.ts";

export interface PlannedFile {
  readonly sequence: number;
  /** The index of the checkpoint that this file is or leads to. */
  readonly checkpointIndex: number;
  readonly bytes: number;
  readonly hasTransactions: boolean;
}

interface Checkpoint {
  readonly sequence: number;
  readonly atMs: number;
  readonly steadyProducers: readonly number[];
}

export interface History {
  readonly checkpoints: readonly Checkpoint[];
  /** The index of the last checkpoint up to the moment; -1 if there is none. */
  readonly checkpointIndex: number;
  /** The files that have records of the wanted topics. */
  readonly files: readonly PlannedFile[];
  /** The last intact header that was read. */
  readonly last: FileHeader | null;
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
  for await (const header of headersOf(store, generation, 0, lastSequence)) {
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
        hasTransactions: chunks.some(([, , , , , hasTransactions]) => hasTransactions),
      });
    if (!header.isCheckpoint) continue;
    if (header.atMs <= atMs) checkpointIndex = checkpoints.length;
    checkpoints.push({ sequence: header.sequence, atMs: header.atMs, steadyProducers: header.steadyProducers });
    if (checkpoints.length > checkpointIndex + 2) break;
  }
  return { checkpoints, checkpointIndex, files, last };
}
