// Each buffer of 16 MiB makes V8 collect garbage, which takes far longer than a restore of a test's tiny files.
import { beforeEach } from "vitest";
import { reusedBytes } from "../restore/file-check.ts";

/** Gives the restores of a test file small buffers to reuse. A store allocates its own for a file that does not fit. */
export function useSmallReadMemory(): void {
  beforeEach(() => {
    const { allocUnsafeSlow } = Buffer;
    Buffer.allocUnsafeSlow = (bytes) => allocUnsafeSlow(bytes === reusedBytes ? 4096 : bytes);
    return () => {
      Buffer.allocUnsafeSlow = allocUnsafeSlow;
    };
  });
}
