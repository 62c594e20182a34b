// Lets simulated connections send bytes of simulated files. A real system sends a file's bytes without copying them. Here they are copied, but they look the
// same to the broker. So the broker sends files with the same code in a simulation and on a real system.
import type { FileBytes, SentBytes } from "@blumfeld/core/base";

/** Returns bytes of a simulated file for a connection to send. `bytes` is a copy of what the file contained at the time of the call. */
export function lentCopy(bytes: Buffer): FileBytes {
  const read = (target: Uint8Array, at: number): void => target.set(bytes.subarray(at, at + target.length));
  return {
    length: bytes.length,
    descriptor: -1,
    position: 0,
    isCached: true,
    read,
    readAsync: async (target, at) => read(target, at),
    release: () => {},
  };
}

/** Everything that a connection was given to send, as one buffer. */
export function joinSent(chunks: readonly SentBytes[]): Buffer {
  const pieces = chunks.map((chunk) => {
    if (chunk instanceof Uint8Array) return chunk;
    const bytes = Buffer.allocUnsafe(chunk.length);
    chunk.read(bytes, 0);
    return bytes;
  });
  return Buffer.concat(pieces);
}
