// What a backup holds: its generations, and the cluster's topics, offsets, groups and ACLs as of one file.
//
// A *generation* is a folder of numbered files that begins with a full copy of the cluster. A file's header lists what
// has changed since the previous file. At a fixed interval, a *full* header lists everything.

import type { Acl } from "@blumfeld/client";
import { readAhead, sideBySide } from "@blumfeld/core/base";
import { CopyFailure, type Group, type Problem } from "../base/index.ts";
import { type BackupStore, DamagedFile } from "../stores/store.ts";
import type { SavedWarehouse } from "../warehouse/index.ts";
import {
  type BackupPartition,
  type BackupTopic,
  type FileHeader,
  type FilePlace,
  fileName,
  fullHeaderInterval,
  readHeader,
  type SavedInventory,
} from "./backup-file.ts";

export interface Generation {
  readonly generation: number;
  /** Files are numbered from 0 without gaps, so a lower number that is not there has been lost. */
  readonly lastSequence: number;
}

export const partitionKey = (topic: number, partition: number): string => `${topic}-${partition}`;

export const remarkOf = ({ repair, text }: Problem): string => (repair ? `${text} What to do: ${repair}.` : text);

/** The state of the backed-up cluster, which results from applying the headers of a generation in their order. */
export class Contents {
  readonly topics = new Map<number, BackupTopic>();
  readonly partitions = new Map<string, BackupPartition>();
  readonly groups = new Map<string, Group>();
  readonly notices = new Map<string, Problem>();
  acls: readonly Acl[] = [];
  inventory: SavedInventory | undefined;
  warehouse: SavedWarehouse | undefined;
  /** The header that was applied last. */
  header: FileHeader | null = null;

  get liveTopics(): BackupTopic[] {
    return [...this.topics.values()].filter(({ goneMs }) => goneMs === null);
  }

  /** Sentences that name what will not come back from the backup. */
  get omissions(): string[] {
    return [this.inventory, this.warehouse].flatMap((saved) => saved?.omitted ?? []).map(remarkOf);
  }

  /** Brings the state up to this file. A group without positions was deleted, and null ACLs have not changed. */
  apply(header: FileHeader): void {
    if (header.isFull) for (const table of [this.topics, this.partitions, this.groups]) table.clear();
    for (const topic of header.topics) this.topics.set(topic.number, topic);
    for (const partition of header.partitions)
      this.partitions.set(partitionKey(partition.topic, partition.partition), partition);
    for (const notice of header.notices) this.notices.set(notice.subject, notice);
    for (const group of header.groups) {
      if (group.positions.length === 0) this.groups.delete(group.id);
      else this.groups.set(group.id, group);
    }
    this.acls = header.acls ?? this.acls;
    this.inventory = header.inventory ?? this.inventory;
    this.warehouse = header.warehouse ?? this.warehouse;
    this.header = header;
  }
}

/** A file of this name marks a generation that is being deleted. */
export const expiredMark = "expired";

export const isBackupFile = (name: string): boolean => /^\d{10}\.backup$/.test(name);

export const generationFolders = async (store: BackupStore): Promise<string[]> =>
  (await store.folders()).filter((name) => /^\d{6}$/.test(name));

/** Lists the generations that have files and are not being deleted, the oldest first. */
export async function listGenerations(store: BackupStore): Promise<Generation[]> {
  const listed = await sideBySide(await generationFolders(store), async (folder): Promise<Generation[]> => {
    const names = await store.files(folder);
    const last = names.includes(expiredMark) ? undefined : names.findLast(isBackupFile);
    return last === undefined ? [] : [{ generation: Number(folder), lastSequence: Number.parseInt(last, 10) }];
  });
  return listed.flat();
}

/** Like `listGenerations`, but throws if there is none. */
export async function requireGenerations(store: BackupStore): Promise<Generation[]> {
  const generations = await listGenerations(store);
  if (generations.length > 0) return generations;
  throw new CopyFailure(`there is no backup in ${store.place}`, "name the place that `blum backup start` writes to");
}

export type OnDamage = (damage: Pick<DamagedFile, "message">) => void;

export const failAtDamage: OnDamage = (damage) => {
  throw damage;
};

/** Returns a damaged file's error instead of throwing it. */
export function orDamage<Result>(work: Promise<Result>): Promise<Result | DamagedFile> {
  return work.catch((error: unknown) => (error instanceof DamagedFile ? error : Promise.reject(error)));
}

export async function hasFile(store: BackupStore, at: FilePlace): Promise<boolean> {
  return (await orDamage(store.read(fileName(at), 1))) instanceof Buffer;
}

export function* sequencesBetween(first: number, last: number): Generator<number> {
  for (let sequence = first; sequence <= last; sequence++) yield sequence;
}

/** Yields the headers of the files from `first` to `last`, and an error in place of each damaged one. */
export function headersOf(
  store: BackupStore,
  generation: number,
  first: number,
  last: number,
): AsyncGenerator<FileHeader | DamagedFile> {
  return readAhead(sequencesBetween(first, last), (sequence) => orDamage(readHeader(store, { generation, sequence })));
}

/** Returns the contents as of one file. It applies the headers from the last full one that is intact. */
export async function contentsAt(
  store: BackupStore,
  generation: number,
  sequence: number,
  onDamage: OnDamage,
): Promise<Contents> {
  const contents = new Contents();
  // Every header whose number is a multiple of the interval is full. If that one is damaged, the one before it serves.
  let first = sequence - (sequence % fullHeaderInterval);
  while (first > 0) {
    const fullHeader = await orDamage(readHeader(store, { generation, sequence: first }));
    if (!(fullHeader instanceof DamagedFile)) break;
    first -= fullHeaderInterval;
  }
  for await (const header of headersOf(store, generation, first, sequence)) {
    if (header instanceof DamagedFile) onDamage(header);
    else contents.apply(header);
  }
  return contents;
}

/** The generation's newest header that is intact; null if none is. */
export async function newestHeader(
  store: BackupStore,
  { generation, lastSequence }: Generation,
): Promise<FileHeader | null> {
  for (let sequence = lastSequence; sequence >= 0; sequence--) {
    const header = await orDamage(readHeader(store, { generation, sequence }));
    if (!(header instanceof DamagedFile)) return header;
  }
  return null;
}

/** The times of a generation's last checkpoints, the oldest first. */
export async function checkpointTimes(
  store: BackupStore,
  { generation, lastSequence }: Generation,
  countMax: number,
): Promise<number[]> {
  const times: number[] = [];
  for await (const header of headersBackFrom(store, generation, lastSequence)) {
    if (header.firstCheckpointMs === null || times.length === countMax) break;
    if (header.isCheckpoint) times.push(header.atMs);
  }
  return times.reverse();
}

/** Yields the intact headers from this one back to the first. */
export async function* headersBackFrom(
  store: BackupStore,
  generation: number,
  last: number,
): AsyncGenerator<FileHeader> {
  const read = (distance: number) => orDamage(readHeader(store, { generation, sequence: last - distance }));
  for await (const header of readAhead(sequencesBetween(0, last), read))
    if (!(header instanceof DamagedFile)) yield header;
}
