// Reads a text file as a stream of UTF-8. The first bytes tell whether it is compressed with gzip or encoded in UTF-16.
import { open } from "node:fs/promises";
import { pipeline } from "node:stream";
import { createGunzip, createInflate } from "node:zlib";
import { fileChunks } from "@blumfeld/host/disk";

const chunkBytes = 256 * 1024;

/** Files that are not text, by their first bytes in hexadecimal. */
const otherKinds: readonly (readonly [RegExp, string])[] = [
  [/^425a683[1-9]314159/, "is compressed with bzip2; decompress it, or use gzip"],
  [/^fd377a585a00/, "is compressed with xz; decompress it, or use gzip"],
  [/^28b52ffd/, "is compressed with zstd; decompress it, or use gzip"],
  [/^504b0304/, "is a ZIP archive or a spreadsheet; unpack it, or save it as CSV"],
  [/^5041523115/, "is a Parquet file; set 'format' = 'parquet'"],
  [/^4f626a01/, "is an Avro file; set 'format' = 'avro'"],
];

/**
 * The file's content from byte `start` on. In a compressed or UTF-16 file, `start` counts the bytes that this function
 * returns, so such a file is decoded from its beginning. `isBinary`: the content may be any bytes, so only the file's
 * name tells whether it is compressed.
 */
export async function* textBytes(file: string, start: number, isBinary: boolean): AsyncGenerator<Buffer> {
  const handle = await open(file);
  const head = await handle.read(Buffer.alloc(8), 0, 8, 0).finally(() => handle.close());
  const magic = head.buffer.toString("hex", 0, head.bytesRead);
  const refusal = isBinary ? undefined : otherKinds.find(([form]) => form.test(magic));
  if (refusal !== undefined) throw new Error(`the file ${refusal[1]}`);
  const isGzip = magic.startsWith("1f8b08") && (!isBinary || /\.gz(?:ip)?$/i.test(file));
  const inflater = isGzip ? createGunzip : file.endsWith(".deflate") ? createInflate : null;
  if (inflater === null && (isBinary || !/^(?:fffe|feff)/.test(magic)))
    return yield* fileChunks(file, { start, highWaterMark: chunkBytes });
  const stored = fileChunks(file, { highWaterMark: chunkBytes });
  // An error of either stream destroys the last one, and the loop below throws it.
  const plain = inflater === null ? stored : pipeline(stored, inflater({ chunkSize: chunkBytes }), () => {});
  let skipped = 0;
  try {
    for await (const chunk of isBinary ? plain : asUtf8(plain)) {
      if (skipped + chunk.length > start) yield chunk.subarray(Math.max(0, start - skipped));
      skipped += chunk.length;
    }
  } catch (error) {
    if (!(error as NodeJS.ErrnoException).code?.startsWith("Z_")) throw error;
    throw new Error(`the compressed data is damaged or incomplete: ${(error as Error).message}`, { cause: error });
  } finally {
    await stored.return(undefined);
  }
}

async function* asUtf8(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let decoder: InstanceType<typeof TextDecoder> | null | undefined;
  for await (const chunk of chunks) {
    if (decoder === undefined) {
      const encoding = { fffe: "utf-16le", feff: "utf-16be" }[chunk.toString("hex", 0, 2)];
      decoder = encoding === undefined ? null : new TextDecoder(encoding, { fatal: true });
    }
    yield decoder === null ? chunk : Buffer.from(decoder.decode(chunk, { stream: true }));
  }
  // Throws if the file ends in the middle of a character.
  decoder?.decode();
}
