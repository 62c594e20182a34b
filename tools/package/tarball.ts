// Packs a package's folder as npm's tarball. `npm pack` takes three times as long: it always compresses at gzip's highest
// level, which saves about one percent.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join, sep } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";

const blockBytes = 512;
const nameBytesMax = 100;
const folderBytesMax = 155;
/** The time that npm gives every file, so that equal sources make equal tarballs. */
const modifiedSeconds = Date.UTC(1985, 9, 26, 8, 15) / 1000;

/** Writes all files of `directory` to `tarball`. Those in `bin` become executable. */
export async function writeTarball(directory: string, tarball: string): Promise<void> {
  const paths = readdirSync(directory, { recursive: true, encoding: "utf8" })
    .map((path) => path.replaceAll(sep, "/"))
    .filter((path) => statSync(join(directory, path)).isFile());
  const blocks = paths.sort().flatMap((path) => {
    const contents = readFileSync(join(directory, path));
    const header = headerOf(`package/${path}`, path.startsWith("bin/") ? 0o755 : 0o644, contents.length);
    return [header, contents, Buffer.alloc((blockBytes - (contents.length % blockBytes)) % blockBytes)];
  });
  const archive = Buffer.concat([...blocks, Buffer.alloc(2 * blockBytes)]);
  // With room for the whole result, zlib's thread does not wait for this one after each piece.
  await writeFile(tarball, await promisify(gzip)(archive, { chunkSize: archive.length }));
}

/** The header of a file in POSIX's format ustar. */
function headerOf(path: string, mode: number, bytes: number): Buffer {
  // Only a path that is too long is split, because some readers, such as publint, ignore the field for the folder.
  const slash = Buffer.byteLength(path) > nameBytesMax ? path.lastIndexOf("/") : -1;
  const folder = path.slice(0, Math.max(slash, 0));
  const name = path.slice(slash + 1);
  if (Buffer.byteLength(name) > nameBytesMax || Buffer.byteLength(folder) > folderBytesMax)
    throw new Error(
      `${path}: tar allows ${nameBytesMax} bytes for a name and ${folderBytesMax} for its folder; shorten it`,
    );
  const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, "0")}\0`;
  const fields = {
    name: [0, name],
    mode: [100, octal(mode, 7)],
    user: [108, octal(0, 7)],
    group: [116, octal(0, 7)],
    size: [124, octal(bytes, 11)],
    modified: [136, octal(modifiedSeconds, 11)],
    // The checksum is computed with spaces in its place.
    checksum: [148, " ".repeat(8)],
    type: [156, "0"],
    format: [257, "ustar\0"],
    version: [263, "00"],
    prefix: [345, folder],
  } as const;
  const header = Buffer.alloc(blockBytes);
  for (const [offset, text] of Object.values(fields)) header.write(text, offset);
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  header.write(octal(checksum, 6), fields.checksum[0]);
  return header;
}
