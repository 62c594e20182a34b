// Reads a table's metadata file, which may be compressed with gzip.
import { mebibyte } from "@blumfeld/core/base";
import { codecByName } from "@blumfeld/core/compression";
import { parseExact } from "@blumfeld/core/json";
import { TableProblem } from "./types.ts";

export const metadataBytesMax = 128 * mebibyte;

/** Returns the JSON for `readMetadata`. */
export function parseMetadataFile(location: string, bytes: Buffer): unknown {
  try {
    const plain =
      bytes[0] === 0x1f ? codecByName("gzip")!.decompress(bytes, { outputBytesMax: metadataBytesMax }) : bytes;
    if (!(plain instanceof Uint8Array)) throw plain;
    return parseExact(Buffer.from(plain).toString());
  } catch (cause) {
    throw new TableProblem(`${location} is not valid JSON; name a table's metadata file`, { cause });
  }
}
