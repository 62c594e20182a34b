// The format of a backup's files. docs/internals/design/backup-files.md describes their bytes.
//
// A backup has *generations*: folders of numbered files, each beginning with a full copy of the cluster. A file has a
// header, followed by *chunks*, each with record batches of one partition.
import { gunzipSync, gzipSync } from "node:zlib";
import type { Acl } from "@blumfeld/client";
import { mebibyte, sum, type Uuid } from "@blumfeld/core/base";
import { crc32c, type LogAncestor } from "@blumfeld/core/model";
import { type CopiedSettings, CopyFailure, type Fingerprint, type Group, type Problem } from "../base/index.ts";
import type { StoredCut } from "../copy/index.ts";
import type { SavedState } from "../inventory/index.ts";
import { isEncryptedFile } from "../stores/encrypted-store.ts";
import { type BackupStore, DamagedFile, MissingFile, plainMagic } from "../stores/store.ts";
import type { SavedWarehouse } from "../warehouse/index.ts";

/**
 * One lifetime of a topic: from its first copy until the source deletes it or loses records of it. A topic that is then
 * copied again gets a new entry with the same name and a new `number`.
 */
export interface BackupTopic {
  readonly number: number;
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  readonly settings: CopiedSettings;
  /** Missing unless the topic is itself a copy. */
  readonly ancestors?: readonly LogAncestor[];
  /** When it was first seen. */
  readonly sinceMs: number;
  /** When it was found deleted or truncated; null while it is copied. */
  readonly goneMs: number | null;
}

export interface BackupPartition {
  /** The topic's number. */
  readonly topic: number;
  readonly partition: number;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly lastBatch: Fingerprint | null;
}

/** Batches of one partition. The chunks follow the header in the order of its list. */
export type Chunk = readonly [
  topic: number,
  partition: number,
  endOffset: number,
  bytes: number,
  checksum: number,
  hasTransactions: boolean,
];

/** A transaction without a marker in this partition. No file before `sequence` has a batch of it. */
export type OpenTransaction = readonly [topic: number, partition: number, producerId: number, sequence: number];

/** What the cluster stores outside of its topics. */
export interface SavedInventory {
  readonly state: SavedState;
  /** All that will not come back from this backup. */
  readonly omitted: readonly Problem[];
}

export interface FileHeader {
  readonly clusterId: string;
  /** The source's bootstrap and advertised addresses. Release 0.4 has written neither these nor the interval. */
  readonly sourceAddresses?: readonly string[];
  /** The time between two checkpoints. Null for a single run. */
  readonly intervalMs?: number | null;
  /** How many brokers the source has. Release 0.4 has not written it. */
  readonly brokerCount?: number | undefined;
  readonly generation: number;
  readonly sequence: number;
  /** Tells a process whether a file is its own, after the response to its write was lost. */
  readonly writer: string;
  /** All records in this file and the earlier ones were written before this time. */
  readonly atMs: number;
  /** Whether the files up to this one have everything that the source had when its ends were last read. */
  readonly isCheckpoint: boolean;
  /**
   * The time from which this generation can be restored. That is its first checkpoint, or the second if the first has
   * transactions.
   */
  readonly firstCheckpointMs: number | null;
  readonly lastCheckpointMs: number | null;
  /** When the last checkpoint began to read the ends. The files have everything that was written before. */
  readonly completeMs: number | null;
  /** Whether the lists are complete. Otherwise they have only what has changed. */
  readonly isFull: boolean;
  readonly topics: readonly BackupTopic[];
  readonly partitions: readonly BackupPartition[];
  /** A group without positions was deleted. */
  readonly groups: readonly Group[];
  /** Null if they have not changed. */
  readonly acls: readonly Acl[] | null;
  /** This and the next field are missing if they have not changed. Release 0.4 has saved neither. */
  readonly inventory?: SavedInventory | undefined;
  readonly warehouse?: SavedWarehouse | undefined;
  /** Whether this checkpoint's offsets and transactions are from one point, if the source can tell. */
  readonly cut?: StoredCut | null | undefined;
  /** Losses that have been noticed. */
  readonly notices: readonly Problem[];
  readonly producerIdMax: number;
  readonly leaderEpochMax: number;
  /** The producers that wrote no marker while this checkpoint read the partitions' ends. */
  readonly steadyProducers: readonly number[];
  /** This and the next field are missing once release 0.4 has written to the generation. */
  readonly openTransactions?: readonly OpenTransaction[] | undefined;
  /** The size of all earlier files of the generation, without encryption. */
  readonly bytesBefore?: number | undefined;
  readonly chunks: readonly Chunk[];
}

export interface FilePlace {
  readonly generation: number;
  readonly sequence: number;
}

/**
 * A file whose sequence number is a multiple of this has a full header, so a reader need not begin at the first file.
 */
export const fullHeaderInterval = 256;

/** An idle cluster gets a checkpoint this often, which shows that the backup has run. */
export const idleMsMax = 60_000;

/** A file begins with the magic bytes and the length of its header. */
const prefixBytes = plainMagic.length + 4;
/** How much is read at first to get a header. Only a longer header needs a second read. */
export const firstReadBytes = 16 * 1024;
const headerBytesMax = 256 * mebibyte;

export const folderOf = (generation: number): string => String(generation).padStart(6, "0");

export const fileName = ({ generation, sequence }: FilePlace): string =>
  `${folderOf(generation)}/${String(sequence).padStart(10, "0")}.backup`;

export const checksumOf = (pieces: readonly Buffer[]): number => pieces.reduce((sum, piece) => crc32c(piece, sum), 0);

/** Returns the beginning of a file: the magic bytes, the header's length, and the header as JSON in gzip. */
export function encodeHeader(header: FileHeader): Buffer {
  const packed = gzipSync(JSON.stringify(header), { level: 1 });
  const length = Buffer.alloc(4);
  length.writeUInt32BE(packed.length);
  return Buffer.concat([plainMagic, length, packed]);
}

/**
 * Returns the position at which a file's header ends. Throws a DamagedFile if the file is missing or of another format.
 */
function headerEnd(store: BackupStore, at: FilePlace, bytes: Buffer | null): number {
  if (bytes === null) throw new MissingFile(store, fileName(at));
  if (isEncryptedFile(bytes))
    throw new CopyFailure(
      `the backup in ${store.place} is encrypted, and no passphrase was given`,
      "add --passphrase-file FILE, or set BLUM_BACKUP_PASSPHRASE",
    );
  const format = bytes.toString("latin1", 0, plainMagic.length);
  if (/^BLUMBAK[3-9]$/.test(format)) throw new DamagedFile(store, fileName(at), "has the format of a later release");
  if (bytes.length < prefixBytes || !bytes.subarray(0, plainMagic.length).equals(plainMagic))
    throw new DamagedFile(store, fileName(at), "is not a file of a backup");
  return prefixBytes + bytes.readUInt32BE(plainMagic.length);
}

/** Parses the header at the beginning of `bytes`. Throws a DamagedFile if it is damaged, or belongs to another file. */
function decodeHeader(store: BackupStore, at: FilePlace, bytes: Buffer | null): FileHeader {
  const end = headerEnd(store, at, bytes);
  let header: FileHeader;
  try {
    header = JSON.parse(
      gunzipSync(bytes?.subarray(prefixBytes, end) ?? "", { maxOutputLength: headerBytesMax }).toString(),
    );
  } catch (error) {
    throw new DamagedFile(store, fileName(at), `has a damaged header: ${(error as Error).message}`);
  }
  if (header?.generation !== at.generation || header.sequence !== at.sequence)
    throw new DamagedFile(store, fileName(at), "has the content of another file");
  return header;
}

/** Reads only the header of a file. Throws a DamagedFile if the file is missing, or its header is not intact. */
export async function readHeader(store: BackupStore, at: FilePlace): Promise<FileHeader> {
  const bytes = await store.read(fileName(at), firstReadBytes);
  const end = Math.min(headerEnd(store, at, bytes), headerBytesMax);
  return decodeHeader(store, at, end <= firstReadBytes ? bytes : await store.read(fileName(at), end));
}

/** The size with which a file was written. */
export async function writtenBytes(store: BackupStore, header: FileHeader): Promise<number> {
  const prefix = await store.read(fileName(header), prefixBytes);
  return headerEnd(store, header, prefix) + sum(header.chunks, ([, , , bytes]) => bytes);
}

export interface ReadChunk {
  readonly topic: number;
  readonly partition: number;
  readonly endOffset: number;
  readonly hasTransactions: boolean;
  /** Null if they are damaged. */
  readonly batches: Buffer | null;
}

/**
 * Reads a whole file, and returns its header and the chunks of the wanted topics, which are given by their numbers in
 * the backup. A chunk that fails its checksum has null for its batches. The file may be read into `memory`, so the
 * caller must not reuse that while it needs the chunks.
 */
export async function readFile(
  store: BackupStore,
  at: FilePlace,
  isWanted: (topic: number) => boolean,
  memory?: Buffer,
): Promise<{ header: FileHeader; chunks: ReadChunk[] }> {
  const bytes = await store.read(fileName(at), undefined, memory);
  const header = decodeHeader(store, at, bytes);
  const chunks: ReadChunk[] = [];
  let position = headerEnd(store, at, bytes);
  for (const [topic, partition, endOffset, size, checksum, hasTransactions] of header.chunks) {
    const batches = bytes?.subarray(position, position + size) ?? Buffer.alloc(0);
    position += size;
    if (!isWanted(topic)) continue;
    const isIntact = batches.length === size && checksumOf([batches]) === checksum;
    chunks.push({ topic, partition, endOffset, hasTransactions, batches: isIntact ? batches : null });
  }
  return { header, chunks };
}
