// Files as numbered chunks in gzip, which has a checksum. The last chunk is shorter than the others, and may be empty.
import { gunzipSync, gzipSync } from "node:zlib";
import { FileMissing, type FileSource, TableProblem } from "@blumfeld/iceberg/format";

export interface SizedFile {
  readonly location: string;
  readonly size: number;
  read(start: number, end: number): Promise<Buffer>;
}

/** Yields the chunks from the last to the first, so that whoever has chunk 0 has them all. */
export async function* chunksOf({ location, read, size }: SizedFile, chunkBytes: number) {
  // Parquet's pages are compressed already.
  const level = location.endsWith(".parquet") ? 0 : 1;
  for (let number = Math.floor(size / chunkBytes); number >= 0; number--) {
    const start = number * chunkBytes;
    yield { number, bytes: gzipSync(await read(start, Math.min(size, start + chunkBytes)), { level }) };
  }
}

/** Reads files from their chunks. `load` resolves with null for a chunk that does not exist. */
export function chunkedSource(
  chunkBytes: number,
  load: (location: string, number: number) => Promise<Buffer | null>,
): FileSource {
  let last: { readonly location: string; readonly number: number; readonly bytes: Buffer } | null = null;
  const chunkAt = async (location: string, number: number): Promise<Buffer> => {
    if (last?.location === location && last.number === number) return last.bytes;
    const packed = await load(location, number);
    if (packed === null) throw new FileMissing(location);
    try {
      last = { location, number, bytes: gunzipSync(packed, { maxOutputLength: chunkBytes }) };
    } catch (cause) {
      throw new TableProblem(`the copy of ${location} is damaged`, { cause });
    }
    return last.bytes;
  };
  return {
    async read(location, { end, start } = { start: 0, end: Number.POSITIVE_INFINITY }) {
      const pieces: Buffer[] = [];
      for (let at = start - (start % chunkBytes); at < end; at += chunkBytes) {
        const chunk = await chunkAt(location, at / chunkBytes);
        pieces.push(chunk.subarray(Math.max(0, start - at), end - at));
        if (chunk.length < chunkBytes) break;
      }
      return Buffer.concat(pieces);
    },
  };
}
