// Checks the signature of a macOS program as the kernel does, page by page, so that a build on Linux need not trust its
// signing tool.
import { createHash } from "node:crypto";

const header = { commandCountAt: 16, bytes: 32 };
const command = { sizeAt: 4, dataOffsetAt: 8, codeSignature: 0x1d };
/** The signature's index begins with the code directory. Unlike the rest of the file, both are big-endian. */
const firstBlobOffsetAt = 16;
const directory = { hashOffsetAt: 16, codeLimitAt: 32, pageShiftAt: 39 };
const hashBytes = 32;

/** Throws unless the signature has the SHA-256 hash of every page before it. */
export function checkMacosSignature(program: Buffer): void {
  const signatureAt = signaturePosition(program);
  const code = program.subarray(0, signatureAt);
  const listing = program.subarray(signatureAt + program.readUInt32BE(signatureAt + firstBlobOffsetAt));
  const signedBytes = listing.readUInt32BE(directory.codeLimitAt);
  if (signedBytes !== code.length) throw new Error(`the signature covers ${signedBytes} of ${code.length} bytes`);
  const hashes = listing.subarray(listing.readUInt32BE(directory.hashOffsetAt));
  const pageBytes = 2 ** listing.readUInt8(directory.pageShiftAt);
  for (let page = 0; page * pageBytes < code.length; page++) {
    const hash = createHash("sha256").update(code.subarray(page * pageBytes, (page + 1) * pageBytes));
    if (!hash.digest().equals(hashes.subarray(page * hashBytes, (page + 1) * hashBytes)))
      throw new Error(`the signature has a wrong hash for page ${page}`);
  }
}

function signaturePosition(program: Buffer): number {
  let at = header.bytes;
  for (let left = program.readUInt32LE(header.commandCountAt); left > 0; left--) {
    if (program.readUInt32LE(at) === command.codeSignature) return program.readUInt32LE(at + command.dataOffsetAt);
    at += program.readUInt32LE(at + command.sizeAt);
  }
  throw new Error("the program has no signature");
}
