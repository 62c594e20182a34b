// Writes a table's metadata file, and reads one, which may be compressed with gzip.
import { mebibyte } from "@blumfeld/core/base";
import { codecByName } from "@blumfeld/core/compression";
import { parseExact, writeExact } from "@blumfeld/core/json";
import type { TableMetadata } from "./metadata.ts";
import { TableProblem } from "./types.ts";

export const metadataBytesMax = 128 * mebibyte;

/** The members of the metadata to which every commit appends an entry. */
export const growingLists: readonly string[] = ["snapshots", "snapshot-log"];

/** The entries never change, and the metadata after a commit has the same objects as that before. */
const entryTexts = new WeakMap<object, string>();

/** Serializes an entry of a growing list, or takes its JSON from the cache. */
function entryText(entry: unknown): string {
  if (typeof entry !== "object" || entry === null) return writeExact(entry);
  const cached = entryTexts.get(entry);
  if (cached !== undefined) return cached;
  const text = writeExact(entry);
  entryTexts.set(entry, text);
  return text;
}

/**
 * Serializes the metadata as `writeExact` does, which is JSON with every digit of large integers. The entries of the
 * lists that grow with each commit, such as the snapshots, are serialized only once and then cached.
 */
export function metadataText(metadata: TableMetadata): string {
  const members = Object.entries(metadata).flatMap(([name, member]: [string, unknown]) => {
    if (member === undefined) return [];
    const isGrowing = growingLists.includes(name) && Array.isArray(member);
    return `${JSON.stringify(name)}:${isGrowing ? `[${member.map(entryText).join(",")}]` : writeExact(member)}`;
  });
  return `{${members.join(",")}}`;
}

/** Decompresses and parses a metadata file. Returns the JSON for `readMetadata`. */
export function parseMetadataFile(location: string, bytes: Buffer): unknown {
  try {
    // gzip begins with this byte, and JSON never does.
    const isGzip = bytes[0] === 0x1f;
    const plain = isGzip ? codecByName("gzip")!.decompress(bytes, { outputBytesMax: metadataBytesMax }) : bytes;
    if (!(plain instanceof Uint8Array)) throw plain;
    return parseExact(Buffer.from(plain).toString());
  } catch (cause) {
    throw new TableProblem(`${location} is not valid JSON; name a table's metadata file`, { cause });
  }
}

/** A metadata file's name begins with its version, as in `00007-….metadata.json`. */
export const versionOf = (location: string): number => Number(/\/(\d+)-[^/]*$/.exec(location)?.[1] ?? -1);
