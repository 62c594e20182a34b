// Calls C functions of compression libraries through the optional package koffi (decision 0041). Unlike the codecs'
// packages, these functions keep their contexts and write into the caller's buffer. A wrong call ends the process.
import { requireInstalled } from "../base/index.ts";

type CFunction = (...values: (number | bigint | string | ArrayBufferView | null)[]) => number | bigint;

export interface CLibrary {
  /** Throws if the library does not have the function. */
  func(declaration: string): CFunction;
  /** The address of the first byte. It is valid as long as `bytes` is reachable. */
  address(bytes: ArrayBufferView): bigint;
}

interface Koffi {
  load(file: string | null): Pick<CLibrary, "func">;
  address: CLibrary["address"];
}

/** The callers lay out C structures for 64-bit pointers and longs in little-endian order. */
function hasKnownLayout(): boolean {
  return ["linux", "darwin"].includes(process.platform) && ["x64", "arm64"].includes(process.arch);
}

/**
 * Returns a function that calls `bind` with a library at its first use, and keeps the result. The file null is Node.js
 * itself. The result is null if koffi, the library or one of its functions is missing.
 */
export function lazyC<Bound>(file: string | null, bind: (library: CLibrary) => Bound | null): () => Bound | null {
  let bound: Bound | null | undefined;
  return () => {
    if (bound !== undefined) return bound;
    bound = null;
    if (!hasKnownLayout()) return bound;
    try {
      const koffi = requireInstalled("koffi") as Koffi;
      const library = koffi.load(file);
      bound = bind({ func: (declaration) => library.func(declaration), address: koffi.address });
    } catch {
      // The codec's plain path gives the same results.
    }
    return bound;
  };
}
