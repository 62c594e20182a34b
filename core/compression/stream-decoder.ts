// Decompresses with a C library that keeps its context and writes into a reused buffer (decision 0041).
import { kibibyte } from "../base/index.ts";
import type { DecompressionOptions } from "./codec.ts";

/** Decompresses one gzip member, LZ4 frame or zstd frame in steps. */
export interface StreamDecoder {
  begin(input: Buffer): void;
  /** Writes up to `bytesMax` further bytes to the start of `output`. Returns their number, or -1 for an error. */
  step(output: Buffer, bytesMax: number): number;
  /** Whether the last step reached the end of the member or frame, and that is the end of the input. */
  isDone: boolean;
}

/** With more input than this, the plain path is as fast, because it copies less. */
const inputBytesMax = 256 * kibibyte;
const ownOutputBytes = 256 * kibibyte;
/** For callers without a buffer. They get a copy of what is in it. */
let ownOutput: Buffer | null = null;
/** Keeps the input from the garbage collector while the library has only its address. */
const inUse: { input: Buffer | null } = { input: null };

/** Returns null if the plain path must decide: for large input, and unless it is exactly one valid member or frame. */
export function decodeStream(
  decoder: StreamDecoder | null,
  input: Buffer,
  options: DecompressionOptions,
): Buffer | "too-large" | null {
  if (decoder === null || input.length > inputBytesMax) return null;
  inUse.input = input;
  decoder.begin(input);
  const output = drain(decoder, options);
  inUse.input = null;
  return output;
}

function drain(decoder: StreamDecoder, options: DecompressionOptions): Buffer | "too-large" | null {
  const { outputBytesMax, reusedOutput } = options;
  if (reusedOutput === undefined) ownOutput ??= Buffer.allocUnsafeSlow(ownOutputBytes);
  const output = reusedOutput ?? ownOutput!;
  const pieces: Buffer[] = [];
  for (let left = outputBytesMax; ;) {
    const bytesMax = Math.min(left + 1, output.length);
    const length = decoder.step(output, bytesMax);
    if (length > left) return "too-large";
    if (!decoder.isDone && (length < bytesMax || length === 0)) return null;
    const piece = output.subarray(0, length);
    if (decoder.isDone && pieces.length > 0) return Buffer.concat([...pieces, piece]);
    if (decoder.isDone) return output === reusedOutput ? piece : Buffer.from(piece);
    pieces.push(Buffer.from(piece));
    left -= length;
  }
}
