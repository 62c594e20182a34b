// Looks for damage in the files of a restore before anything is written. Reading a huge backup twice would double the
// outage, so this checks the names and sizes of all files, and the content of a bounded amount.
import { mebibyte, readAhead, sum } from "@blumfeld/core/base";
import {
  fileName,
  folderOf,
  type OnDamage,
  orDamage,
  type ReadChunk,
  readFile,
  sequencesBetween,
} from "../backup/index.ts";
import { type BackupStore, DamagedFile, MissingFile } from "../stores/store.ts";
import { checkWarehouse } from "../warehouse/index.ts";
import { FileMemory } from "./file-memory.ts";
import type { History, PlannedFile } from "./history.ts";
import type { RestoreRequest } from "./moment.ts";
import type { PlannedTopic, RestorePlan } from "./plan.ts";

const checkedBytesMax = 256 * mebibyte;
const checkedFilesMax = 1024;

/** Checks and returns the files with the records of a plan. Those in `scanned` have been read already. */
export async function checkedFiles(
  store: BackupStore,
  { atMs, generation, topics, warehouse }: Pick<RestorePlan, "atMs" | "generation" | "topics" | "warehouse">,
  history: History,
  scanned: ReadonlySet<PlannedFile>,
  options: Omit<FileReading, "isNeeded"> & Pick<RestoreRequest, "acceptsLoss" | "checksAll">,
): Promise<PlannedFile[]> {
  const { checkpointIndex, checkpoints } = history;
  // Unless the moment is exactly a checkpoint, some of its records are in the files of the next one.
  const lastNeededCheckpoint = checkpoints[checkpointIndex]?.atMs === atMs ? checkpointIndex : checkpointIndex + 1;
  const { earlier, hasOtherSize } = await listFiles(store, generation, history, options.onDamage);
  const files = [...earlier, ...history.files.filter((file) => file.checkpointIndex <= lastNeededCheckpoint)];
  const unchecked = files.filter((file) => !scanned.has(file));
  const checksAll = options.checksAll === true || (hasOtherSize && !options.acceptsLoss);
  const reading = { ...options, isNeeded: neededChunks(topics) };
  await readFiles(store, generation, checksAll ? unchecked : boundedFiles(unchecked), reading);
  if (warehouse !== null)
    for (const { text } of await checkWarehouse(store, folderOf(generation), warehouse))
      options.onDamage({ message: text });
  return files;
}

/** Records that the source had deleted by the moment are not restored, so damage in them does no harm. */
function neededChunks(topics: readonly PlannedTopic[]): FileReading["isNeeded"] {
  const partitions = new Map(topics.map((topic) => [topic.number, topic.partitions]));
  return ({ endOffset, partition, topic }) =>
    endOffset > (partitions.get(topic)?.[partition]?.startOffset ?? endOffset);
}

interface ListedFiles {
  /** The files before the history, whose headers have not been read. */
  readonly earlier: readonly PlannedFile[];
  /** Whether the files are not as large as they were written. Only reading them shows if the restore is affected. */
  readonly hasOtherSize: boolean;
}

async function listFiles(
  store: BackupStore,
  generation: number,
  { firstSequence, last }: History,
  onDamage: OnDamage,
): Promise<ListedFiles> {
  const folder = folderOf(generation);
  const sizes = (await store.sizes?.(folder)) ?? new Map((await store.files(folder)).map((name) => [name, 0]));
  const earlier: PlannedFile[] = [];
  let totalBytes = 0;
  for (const sequence of sequencesBetween(0, (last?.sequence ?? 0) - 1)) {
    const name = fileName({ generation, sequence });
    const bytes = sizes.get(name.slice(folder.length + 1));
    totalBytes += bytes ?? 0;
    if (bytes === undefined) onDamage(new MissingFile(store, name));
    else if (sequence < firstSequence)
      earlier.push({ sequence, checkpointIndex: 0, bytes, hasTransactions: false, isUnread: true });
  }
  return { earlier, hasOtherSize: totalBytes !== (last?.bytesBefore ?? totalBytes) };
}

/** The newest files that fit into the bounds. The restore reads these last, so damage there would show latest. */
export function boundedFiles(files: readonly PlannedFile[]): PlannedFile[] {
  const newest = files.slice(-checkedFilesMax);
  let bytes = sum(newest, (file) => file.bytes);
  while (bytes > checkedBytesMax) bytes -= newest.shift()?.bytes ?? 0;
  return newest;
}

export interface FileReading {
  readonly topics: ReadonlySet<number>;
  readonly onDamage: OnDamage;
  readonly onProgress: ((doneCount: number, fileCount: number) => void) | undefined;
  /** Whether damage in this chunk matters. */
  readonly isNeeded: (chunk: ReadChunk) => boolean;
  /** The batches are valid only during the call. */
  readonly onBatches?: (file: PlannedFile, chunk: ReadChunk, batches: Buffer) => void;
}

/** Reads the files in their order, and checks the chunks of the topics. */
export async function readFiles(
  store: BackupStore,
  generation: number,
  files: readonly PlannedFile[],
  { isNeeded, onBatches, onDamage, onProgress, topics }: FileReading,
): Promise<void> {
  const buffers = new FileMemory(files);
  const read = async (file: PlannedFile) => {
    const memory = buffers.take(file);
    const place = { generation, sequence: file.sequence };
    return { file, memory, content: await orDamage(readFile(store, place, (topic) => topics.has(topic), memory)) };
  };
  let doneCount = 0;
  for await (const { content, file, memory } of readAhead(files, read, buffers.bounds)) {
    doneCount++;
    onProgress?.(doneCount, files.length);
    if (content instanceof DamagedFile) onDamage(content);
    else
      for (const chunk of content.chunks.filter(isNeeded)) {
        if (chunk.batches === null) onDamage(new DamagedFile(store, fileName(content.header), "has damaged records"));
        else onBatches?.(file, chunk, chunk.batches);
      }
    buffers.giveBack(memory);
  }
}
