// Judges the files of a log directory from Kafka's formats alone. It shares no code with the product, not even the
// checksum, so that a fault in the product's checks cannot hide here too.
import type { Disk } from "@blumfeld/core/base";

export const metadataFolder = "__cluster_metadata-0";
export const isSegment = (name: string): boolean => /^\d+\.log$/.test(name);

export interface DataDirectory {
  readonly name: string;
  readonly disk: Disk;
  readonly path: string;
}

export interface StoredBatch {
  readonly position: number;
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly epoch: number;
  readonly maxTimestamp: bigint;
  readonly bytes: Buffer;
}

const at = { length: 8, epoch: 12, magic: 16, crc: 17, lastOffsetDelta: 23, maxTimestamp: 35 };
const headerBytes = 61;
/** A batch's checksum does not cover its first bytes: the base offset, the length, the leader epoch and the format. */
export const uncheckedBytes = at.crc;

export function fieldAt(byte: number): "base offset" | "leader epoch" | "other" {
  if (byte < at.length) return "base offset";
  return byte >= at.epoch && byte < at.magic ? "leader epoch" : "other";
}

const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  return crc;
});

/** Whether the four bytes at `position` are the CRC-32C of all that follows them. */
function hasChecksumAt(bytes: Buffer, position: number): boolean {
  let crc = -1;
  for (let index = position + 4; index < bytes.length; index++)
    crc = (crc >>> 8) ^ crcTable[(crc ^ bytes[index]!) & 255]!;
  return bytes.length >= position + 4 && bytes.readInt32BE(position) === ~crc;
}

/** The batches before the first one that is cut or has a wrong checksum. */
export function storedBatches(file: Buffer): StoredBatch[] {
  const batches: StoredBatch[] = [];
  for (let position = 0; position + headerBytes <= file.length;) {
    const size = at.epoch + file.readUInt32BE(position + at.length);
    const bytes = file.subarray(position, position + size);
    if (size < headerBytes || bytes.length < size || bytes[at.magic] !== 2 || !hasChecksumAt(bytes, at.crc)) break;
    const baseOffset = Number(bytes.readBigInt64BE(0));
    batches.push({
      position,
      baseOffset,
      endOffset: baseOffset + bytes.readInt32BE(at.lastOffsetDelta) + 1,
      epoch: bytes.readInt32BE(at.epoch),
      maxTimestamp: bytes.readBigInt64BE(at.maxTimestamp),
      bytes,
    });
    position += size;
  }
  return batches;
}

/** The folders of the replicas, and that of the metadata log. */
export function logFolders({ disk, path }: DataDirectory): string[] {
  const folders = disk.listDirectory(path).filter(({ isDirectory, name }) => isDirectory && /-\d+$/.test(name));
  return folders.map(({ name }) => name).sort();
}

export function fileNames({ disk, path }: DataDirectory, folder: string): string[] {
  if (disk.status(`${path}/${folder}`) === null) return [];
  const files = disk.listDirectory(`${path}/${folder}`).filter(({ isDirectory }) => !isDirectory);
  return files.map(({ name }) => name).sort();
}

export function readStored({ disk, path }: DataDirectory, folder: string, name: string): Buffer {
  return disk.readFile(`${path}/${folder}/${name}`, Number.MAX_SAFE_INTEGER);
}

export function logBatches(directory: DataDirectory, folder: string): StoredBatch[] {
  const segments = fileNames(directory, folder).filter(isSegment);
  return segments.flatMap((name) => storedBatches(readStored(directory, folder, name)));
}

export function logEndOffset(directory: DataDirectory, folder: string): number {
  const name = fileNames(directory, folder).findLast(isSegment);
  if (name === undefined) return 0;
  return storedBatches(readStored(directory, folder, name)).at(-1)?.endOffset ?? Number.parseInt(name, 10);
}

/** Describes the first thing in the folder that would mislead a reader; null if there is none. */
export function flawOf(directory: DataDirectory, folder: string, isCompacted: boolean): string | null {
  // Each start rebuilds the other files of the metadata log.
  const names = fileNames(directory, folder).filter(
    (name) => folder !== metadataFolder || /\.(log|checkpoint)$/.test(name),
  );
  const read = (name: string) => (names.includes(name) ? readStored(directory, folder, name) : Buffer.alloc(0));
  // The metadata log begins at its oldest snapshot. Earlier bytes may stay in a segment, but nothing reads them.
  const startOffset = Number.parseInt(names.find((name) => name.endsWith(".checkpoint")) ?? "0", 10);
  let last: StoredBatch | undefined;

  function segmentFlaw(name: string): string | null {
    // A running node writes a batch before its index entries.
    const offsets = read(name.replace("log", "index"));
    const times = read(name.replace("log", "timeindex"));
    const file = read(name);
    const batches = storedBatches(file);
    const base = Number.parseInt(name, 10);
    for (const batch of batches) {
      const gap = batch.baseOffset - Math.max(last?.endOffset ?? base, isCompacted ? base : 0);
      if (gap < 0 || (gap > 0 && !isCompacted)) return `has a gap of ${gap} before offset ${batch.baseOffset}`;
      if (batch.epoch < (last?.epoch ?? 0)) return `goes back to epoch ${batch.epoch} at offset ${batch.baseOffset}`;
      last = batch;
    }
    return restFlaw(file, batches) ?? offsetIndexFlaw(offsets, base, batches) ?? timeIndexFlaw(times, base, batches);
  }

  function fileFlaw(name: string): string | null {
    if (isSegment(name)) return Number.parseInt(name, 10) < startOffset ? null : segmentFlaw(name);
    if (name.endsWith(".checkpoint")) return restFlaw(read(name), storedBatches(read(name)));
    return name.endsWith(".snapshot") && !hasChecksumAt(read(name), 2) ? "has a wrong checksum" : null;
  }

  for (const name of names) {
    const flaw = fileFlaw(name);
    if (flaw !== null) return `${directory.name}: ${folder}/${name} ${flaw}`;
  }
  return null;
}

function restFlaw(file: Buffer, batches: readonly StoredBatch[]): string | null {
  const soundBytes = batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
  return soundBytes < file.length ? `is damaged at byte ${soundBytes}` : null;
}

function offsetIndexFlaw(index: Buffer, base: number, batches: readonly StoredBatch[]): string | null {
  const byPosition = new Map(batches.map((batch) => [batch.position, batch]));
  for (let entry = 0; entry + 8 <= index.length; entry += 8) {
    const offset = base + index.readInt32BE(entry);
    const batch = byPosition.get(index.readInt32BE(entry + 4));
    if (batch === undefined || batch.baseOffset > offset) return `has a wrong index entry for offset ${offset}`;
  }
  return null;
}

function timeIndexFlaw(index: Buffer, base: number, batches: readonly StoredBatch[]): string | null {
  for (let entry = 0; entry + 12 <= index.length; entry += 12) {
    const offset = base + index.readInt32BE(entry + 8);
    const batch = batches.find(({ endOffset }) => endOffset > offset);
    if (batch?.maxTimestamp !== index.readBigInt64BE(entry)) return `has a wrong time index entry for offset ${offset}`;
  }
  return null;
}
