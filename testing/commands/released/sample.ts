// Unpacks an archive with a data directory that a released version has written, and with the lines that this version has read back from it. The archive is a
// tar file of the format ustar, read here without a tar program.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";

/** The name of a file in the archive. It lists what the released version has read from the data directory in the archive. */
export const sampleLines = "lines.txt";

const blockBytes = 512;
const sizeAt = 124;
const typeAt = 156;
/** Where the beginning of a path is, if it has more than 100 characters. */
const prefixAt = 345;
const folderType = "5";

export function unpackSample(archive: Buffer, directory: string): void {
  const bytes = gunzipSync(archive);
  const text = (at: number, length: number): string => bytes.toString("latin1", at, at + length).split("\0")[0]!;
  for (let at = 0; text(at, 100) !== "";) {
    const file = join(directory, text(at + prefixAt, 155), text(at, 100));
    const size = Number.parseInt(text(at + sizeAt, 12), 8);
    if (text(at + typeAt, 1) === folderType) mkdirSync(file, { recursive: true });
    else {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, bytes.subarray(at + blockBytes, at + blockBytes + size));
    }
    at += blockBytes + Math.ceil(size / blockBytes) * blockBytes;
  }
}
