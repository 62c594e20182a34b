// Unpacks the .tar.gz archives of the golden data: plain files and folders with names of at most 255 bytes. Refuses paths that lead out of the folder.
import { mkdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { gunzipSync } from "node:zlib";

const blockBytes = 512;
const zeros = Buffer.alloc(64 * 1024);

function textAt(block: Buffer, start: number, length: number): string {
  const bytes = block.subarray(start, start + length);
  const end = bytes.indexOf(0);
  return bytes.toString("utf8", 0, end < 0 ? length : end);
}

function octalAt(block: Buffer, start: number, length: number): number {
  return Number.parseInt(textAt(block, start, length).trim() || "0", 8);
}

/** The `path=` entry of a pax header, which is the name of the next entry. */
function paxPath(content: Buffer): string | null {
  return /(?:^|\n)\d+ path=([^\n]*)\n/.exec(content.toString("utf8"))?.[1] ?? null;
}

interface Entry {
  readonly path: string;
  /** Null for a folder. A file continues with zeros up to its size. */
  readonly content: Buffer | null;
  readonly size: number;
}

/** Many tests of one process unpack the same archives. */
const entriesByArchive = new Map<string, readonly Entry[]>();

/** Kafka's active indexes are 10 MB of mostly zeros, which take long to write and to delete unless they are a hole. */
function withoutLastZeros(content: Buffer): Buffer {
  let end = content.length;
  while (end >= zeros.length && zeros.equals(content.subarray(end - zeros.length, end))) end -= zeros.length;
  return Buffer.from(content.subarray(0, end));
}

/** Unpacks a .tar.gz archive into `folder`. Returns the number of files. */
export function unpack(archive: string, folder: string): number {
  const entries = entriesByArchive.get(archive) ?? entriesOf(archive);
  entriesByArchive.set(archive, entries);
  for (const { content, path, size } of entries) {
    const target = join(folder, path);
    mkdirSync(content === null ? target : dirname(target), { recursive: true });
    if (content === null) continue;
    writeFileSync(target, content);
    if (content.length < size) truncateSync(target, size);
  }
  return entries.filter(({ content }) => content !== null).length;
}

function entriesOf(archive: string): Entry[] {
  const packed = readFileSync(archive);
  // A gzip file ends with the size of its content. A single chunk of that size need not be copied again.
  const bytes = gunzipSync(packed, { chunkSize: packed.readUInt32LE(packed.length - 4) + blockBytes });
  const entries: Entry[] = [];
  let nextName: string | null = null;
  for (let at = 0; at + blockBytes <= bytes.length;) {
    const header = bytes.subarray(at, at + blockBytes);
    if (header[0] === 0) break;
    const prefix = textAt(header, 345, 155);
    const plainName = textAt(header, 0, 100);
    const name: string = nextName ?? (prefix === "" ? plainName : `${prefix}/${plainName}`);
    const size = octalAt(header, 124, 12);
    const type = String.fromCharCode(header[156]!);
    const content = bytes.subarray(at + blockBytes, at + blockBytes + size);
    at += blockBytes + Math.ceil(size / blockBytes) * blockBytes;
    nextName = null;
    if (type === "x") nextName = paxPath(content);
    else if (type === "L") nextName = textAt(content, 0, content.length);
    else if (type === "g") continue;
    else {
      const path = normalize(name);
      if (path.startsWith("..") || path.startsWith("/")) throw new Error(`${archive}: ${name} leaves the folder`);
      if (type === "5") entries.push({ path, content: null, size });
      else if (type === "0" || type === "\0") entries.push({ path, content: withoutLastZeros(content), size });
      else throw new Error(`${archive}: ${name} is of type ${type}`);
    }
  }
  return entries;
}
