// The format of Blumfeld's own small files in a log directory: a line with a checksum, then JSON.
import type { Disk } from "../../base/index.ts";
import { crc32c } from "../../model/index.ts";
import { checkpointBytesMax } from "./checkpoint-files.ts";

const sealOf = (body: Buffer): string => `0 ${crc32c(body)}\n`;

export function encodeSealed(content: unknown): Buffer {
  const body = Buffer.from(JSON.stringify(content));
  return Buffer.concat([Buffer.from(sealOf(body)), body]);
}

/** Null if the file is missing, damaged or of another version. */
export function readSealed<Content>(disk: Disk, path: string): Content | null {
  const bytes = readIfThere(disk, path);
  const start = bytes.indexOf("\n") + 1;
  const body = bytes.subarray(start);
  return bytes.toString("latin1", 0, start) === sealOf(body) ? (JSON.parse(body.toString()) as Content) : null;
}

/** A missing file reads as an empty one. */
export function readIfThere(disk: Disk, path: string): Buffer {
  return disk.status(path) === null ? Buffer.alloc(0) : disk.readFile(path, checkpointBytesMax);
}

export function differsInOneBit(one: Buffer, other: Buffer): boolean {
  const at = one.findIndex((byte, index) => byte !== other[index]);
  if (at < 0 || one.length !== other.length) return false;
  const bits = one[at]! ^ other[at]!;
  return (bits & (bits - 1)) === 0 && one.subarray(at + 1).equals(other.subarray(at + 1));
}
