// Computes the checksum of record batches (CRC-32C): with a native binary if one is installed for this platform, otherwise with the tables in crc32c-table.ts.
// The choice is made once, at the first checksum, so that a program which only imports a client does not wait for the binary to load.
import { requireInstalled } from "../base/index.ts";
import { crc32cByTable } from "./crc32c-table.ts";

type Checksum = (bytes: Uint8Array, previous?: number) => number;

/** The package's version is pinned: 1.10.8 makes a call for every eight bytes, and takes 3.6 times as long. */
function nativeChecksum(): Checksum | null {
  try {
    const native = requireInstalled("@node-rs/crc32") as { crc32c: Checksum };
    // A binary could load and still compute wrong values, so it is tested with the published checksum of "123456789".
    return native.crc32c(Buffer.from("123456789")) === 0xe3069283 ? native.crc32c : null;
  } catch {
    return null;
  }
}

/** The first call replaces this function with the native checksum or, if that is not installed, with the one in JavaScript. */
let chosen: Checksum = (bytes, previous) => {
  chosen = nativeChecksum() ?? crc32cByTable;
  return chosen(bytes, previous);
};

/** Whether the native binary is in use; for the start-up log and the tests. */
export function crc32cIsNative(): boolean {
  crc32c(new Uint8Array(0));
  return chosen !== crc32cByTable;
}

/**
 * The CRC-32C of `bytes`, unsigned. If `previous` is given, it must be the checksum of the data before `bytes`; the result is then the checksum of that data
 * followed by `bytes`.
 */
export function crc32c(bytes: Uint8Array, previous?: number): number {
  return chosen(bytes, previous);
}
