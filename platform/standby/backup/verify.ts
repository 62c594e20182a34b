// Reads every byte of a backup, and checks the headers, the chunks and the batches against their checksums.
//
// A backup has *generations*: folders of numbered files, each beginning with a full copy of the cluster. A *chunk* is
// the batches of one partition in a file. A *checkpoint* is a file with which the backup had caught up with its source.

import { gunzipSync } from "node:zlib";
import { readAhead } from "@blumfeld/core/base";
import type { Problem } from "../base/index.ts";
import { wholeBatches } from "../copy/index.ts";
import { type BackupStore, DamagedFile, fileBytesMax } from "../stores/store.ts";
import { checkWarehouse } from "../warehouse/index.ts";
import { fileName, folderOf, type ReadChunk, readFile } from "./backup-file.ts";
import { Contents, type Generation, orDamage, partitionKey, requireGenerations, sequencesBetween } from "./contents.ts";
import { fileBytesUsual } from "./generation-writer.ts";
import { lostEnd, markRemarks, type NewestMark, readMark } from "./newest-mark.ts";

export interface VerifiedGeneration {
  readonly generation: number;
  readonly fileCount: number;
  readonly bytes: number;
  readonly recordCount: number;
  readonly firstCheckpointMs: number | null;
  /** The last checkpoint that a restore can reach without meeting damage. */
  readonly intactUntilMs: number | null;
  readonly damageCount: number;
  /** The first ones. */
  readonly damages: readonly string[];
  readonly notices: readonly Problem[];
  readonly remarks: readonly string[];
}

const shownDamagesMax = 20;

/** Checks all generations of a backup. Damage is reported in the result, and does not end the check. */
export async function verifyBackup(
  store: BackupStore,
  onProgress: (doneCount: number, fileCount: number) => void = () => {},
): Promise<VerifiedGeneration[]> {
  const mark = await readMark(store);
  const generations = await requireGenerations(store);
  const fileCount = generations.reduce((sum, { lastSequence }) => sum + lastSequence + 1, 0);
  const verified: VerifiedGeneration[] = [];
  let doneCount = 0;
  const onFile = (): void => {
    doneCount++;
    onProgress(doneCount, fileCount);
  };
  for (const one of generations) verified.push(await verifyGeneration(store, one, mark, onFile));
  const latest = verified.findLast(({ firstCheckpointMs }) => firstCheckpointMs !== null) ?? verified.at(-1);
  return verified.map((one) => {
    if (one !== latest) return { ...one, remarks: [] };
    const loss = lostEnd(store, mark, { generation: one.generation, lastSequence: one.fileCount - 1 });
    return loss === null ? one : { ...one, damageCount: one.damageCount + 1, damages: [...one.damages, loss.message] };
  });
}

/** This also covers the files that only earlier moments need. Each is in gzip, which has a checksum. */
async function* damagedLakeFiles(
  store: BackupStore,
  folder: string,
  bytesOf: (name: string) => number,
): AsyncGenerator<DamagedFile> {
  const check = async (name: string): Promise<void> => {
    const bytes = await store.read(name);
    try {
      gunzipSync(bytes ?? "", { maxOutputLength: fileBytesMax });
    } catch (error) {
      throw new DamagedFile(store, name, `is damaged: ${(error as Error).message}`);
    }
  };
  const names = (await store.files(folder)).filter((name) => name.endsWith(".lake")).map((name) => `${folder}/${name}`);
  for await (const outcome of readAhead(names, (name) => orDamage(check(name)), { bytesOf }))
    if (outcome instanceof DamagedFile) yield outcome;
}

/**
 * Reads the files of one generation in their order, and checks that the batches of each partition are intact and in
 * order.
 */
async function verifyGeneration(
  store: BackupStore,
  { generation, lastSequence }: Generation,
  mark: NewestMark | null,
  onFile: () => void,
): Promise<VerifiedGeneration> {
  const contents = new Contents();
  const ends = new Map<string, number>();
  const damages: string[] = [];
  const totals = { bytes: 0, recordCount: 0, damageCount: 0 };
  const noteDamage = (text: string): void => {
    totals.damageCount++;
    if (totals.damageCount <= shownDamagesMax) damages.push(text);
  };
  let intactUntilMs: number | null = null;
  /** Adds a chunk to the totals and to its partition's end. Returns what is wrong with its records, or null. */
  const checkChunk = ({ batches, endOffset, partition, topic }: ReadChunk): string | null => {
    if (batches === null) return "do not have their checksum";
    const { batches: views, damage } = wholeBatches(batches);
    let nextOffset = ends.get(partitionKey(topic, partition)) ?? 0;
    ends.set(partitionKey(topic, partition), endOffset);
    totals.bytes += batches.length;
    for (const batch of views) {
      if (batch.baseOffset < nextOffset) return "are out of order";
      nextOffset = batch.nextOffset;
      if (!batch.isControl) totals.recordCount += batch.recordCount;
    }
    return damage === null && nextOffset === endOffset ? null : "have a damaged batch";
  };
  const folder = folderOf(generation);
  const sizes = await store.sizes?.(folder);
  const sizeOf = (name: string): number => sizes?.get(name.slice(folder.length + 1)) ?? fileBytesUsual;
  const bytesOf = (sequence: number): number => sizeOf(fileName({ generation, sequence }));
  const read = (sequence: number) => orDamage(readFile(store, { generation, sequence }, () => true));
  for await (const file of readAhead(sequencesBetween(0, lastSequence), read, { bytesOf })) {
    onFile();
    if (file instanceof DamagedFile) {
      noteDamage(file.message);
      continue;
    }
    const { chunks, header } = file;
    contents.apply(header);
    for (const chunk of chunks) {
      const problem = checkChunk(chunk);
      const name = `${contents.topics.get(chunk.topic)?.name ?? "an unknown topic"}-${chunk.partition}`;
      if (problem !== null)
        noteDamage(
          `in the file ${store.place}/${fileName(header)}, the records of ${name} before offset ${chunk.endOffset} ${problem}`,
        );
    }
    if (header.isCheckpoint && totals.damageCount === 0) intactUntilMs = header.atMs;
  }
  const lostTables = contents.warehouse === undefined ? [] : await checkWarehouse(store, folder, contents.warehouse);
  for (const { text } of lostTables) noteDamage(text);
  for await (const { message } of damagedLakeFiles(store, folder, sizeOf)) noteDamage(message);
  return {
    generation,
    fileCount: lastSequence + 1,
    ...totals,
    firstCheckpointMs: contents.header?.firstCheckpointMs ?? null,
    // Which earlier moments need the same lake files is not known.
    intactUntilMs: lostTables.length === 0 ? intactUntilMs : null,
    damages,
    remarks: contents.header === null ? [] : [...markRemarks(store, mark, contents.header), ...contents.omissions],
    notices: [...contents.notices.values()],
  };
}
