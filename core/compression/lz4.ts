// The lz4 codec: LZ4 frames, written and read by the native package, and read faster by lz4-stream.ts. The package has
// only its fast mode, so a level is accepted and ignored; every LZ4 implementation can read the result. The package
// does not limit its output. The size is therefore checked before decompression: first with a fast upper bound and, if
// that exceeds the limit, exactly, sequence by sequence.
import { asBuffer } from "../base/index.ts";
import { type Codec, type DecompressionOptions, DecompressionProblem } from "./codec.ts";
import { type Lz4Frame, lz4FrameOutputBytes, lz4Frames } from "./lz4-frame.ts";
import { lz4Stream, mayHaveOffsetZero } from "./lz4-stream.ts";
import { CodecUnavailable, lazyNative } from "./native.ts";
import { decodeStream } from "./stream-decoder.ts";

interface Lz4Library {
  compressFrameSync(input: Buffer): Buffer;
  compressFrame(input: Buffer): Promise<Buffer>;
  decompressFrameSync(input: Buffer): Buffer;
  decompressFrame(input: Buffer): Promise<Buffer>;
}

const library = lazyNative<Lz4Library>("lz4-napi");

/**
 * Checks the input and returns its LZ4 frames for the native library. Returns a problem if the input is invalid or if its total output would exceed the limit.
 */
function plan(bytes: Buffer, options: DecompressionOptions): Lz4Frame[] | DecompressionProblem {
  const frames = lz4Frames(bytes);
  if (typeof frames === "string") return new DecompressionProblem("corrupt", "lz4", frames);
  let outputBytesMax = 0;
  for (const frame of frames) outputBytesMax += frame.outputBytesMax;
  if (outputBytesMax > options.outputBytesMax) {
    outputBytesMax = 0;
    for (const frame of frames) {
      const outputBytes = lz4FrameOutputBytes(bytes, frame);
      if (outputBytes < 0) return new DecompressionProblem("corrupt", "lz4", "a malformed block");
      outputBytesMax += outputBytes;
    }
    if (outputBytesMax > options.outputBytesMax) {
      const detail = `${outputBytesMax} bytes, more than ${options.outputBytesMax}`;
      return new DecompressionProblem("too-large", "lz4", detail);
    }
  }
  return frames;
}

function frameBytes(bytes: Buffer, frame: Lz4Frame): Buffer {
  const view = frame.end - frame.start === bytes.length ? bytes : bytes.subarray(frame.start, frame.end);
  if (frame.checksumFix === null) return view;
  const copy = Buffer.from(view);
  copy[frame.checksumFix.position - frame.start] = frame.checksumFix.value;
  return copy;
}

/** Returns null if liblz4 is missing or the frame is invalid. */
function decodeByStream(bytes: Buffer, frame: Lz4Frame, options: DecompressionOptions): Buffer | null {
  const output = decodeStream(lz4Stream(), frameBytes(bytes, frame), options);
  if (output === null || output === "too-large") return null;
  return mayHaveOffsetZero(output) && lz4FrameOutputBytes(bytes, frame) < 0 ? null : output;
}

function problemFrom(error: unknown): DecompressionProblem {
  const code = error instanceof CodecUnavailable ? "unsupported" : "corrupt";
  return new DecompressionProblem(code, "lz4", error instanceof Error ? error.message : "not an LZ4 frame");
}

export const lz4: Codec = {
  id: 3,
  name: "lz4",
  levels: { minimum: 1, maximum: 17, default: 9 },

  compress(bytes) {
    return library().compressFrameSync(asBuffer(bytes));
  },

  decompress(bytes, options) {
    const input = asBuffer(bytes);
    const frames = plan(input, options);
    if (frames instanceof DecompressionProblem) return frames;
    const whole = frames.length === 1 ? decodeByStream(input, frames[0]!, options) : null;
    if (whole !== null) return whole;
    try {
      const { decompressFrameSync } = library();
      const outputs = frames.map((frame) => decompressFrameSync(frameBytes(input, frame)));
      return outputs.length === 1 ? outputs[0]! : Buffer.concat(outputs);
    } catch (error) {
      return problemFrom(error);
    }
  },

  async compressAsync(bytes) {
    return library().compressFrame(asBuffer(bytes));
  },

  async decompressAsync(bytes, options) {
    const input = asBuffer(bytes);
    const frames = plan(input, options);
    if (frames instanceof DecompressionProblem) return frames;
    try {
      const { decompressFrame } = library();
      const outputs: Buffer[] = [];
      for (const frame of frames) outputs.push(await decompressFrame(frameBytes(input, frame)));
      return outputs.length === 1 ? outputs[0]! : Buffer.concat(outputs);
    } catch (error) {
      return problemFrom(error);
    }
  },
};
