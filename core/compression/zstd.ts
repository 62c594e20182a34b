// The zstd codec. It works with two libraries: node:zlib and a native package. This code parses the frames itself and decompresses them one by one, so that
// frames without a declared size, concatenated frames and incomplete frames have the same result with both. zstd-stream.ts reads a single frame faster.
import { asBuffer } from "../base/index.ts";
import { type Codec, type DecompressionOptions, DecompressionProblem } from "./codec.ts";
import { CodecUnavailable } from "./native.ts";
import { decodeStream, type StreamDecoder } from "./stream-decoder.ts";
import { type ZstdFrame, zstdFrames, zstdWindowBytesMax } from "./zstd-frame.ts";
import { type ZstdLibrary, zstdLibrary } from "./zstd-library.ts";
import { zstdStream, zstdStreamWindowBytesMax } from "./zstd-stream.ts";

const levelDefault = 3;

function corrupt(detail: string): DecompressionProblem {
  return new DecompressionProblem("corrupt", "zstd", detail);
}

function tooLarge(options: DecompressionOptions): DecompressionProblem {
  return new DecompressionProblem("too-large", "zstd", `more than ${options.outputBytesMax} bytes`);
}

/** Checks the input and returns its frames, which are then decompressed. Returns a problem if the input is invalid or if a declared size exceeds a limit. */
function plan(bytes: Buffer, options: DecompressionOptions): ZstdFrame[] | DecompressionProblem {
  const frames = zstdFrames(bytes);
  if (typeof frames === "string") return corrupt(frames);
  let declaredBytes = 0;
  for (const frame of frames) {
    if (frame.contentBytes > frame.outputBytesMax) return corrupt("a declared size that does not match the blocks");
    if (frame.contentBytes >= 0) declaredBytes += frame.contentBytes;
    if (frame.windowBytes > zstdWindowBytesMax) return corrupt(`a window of more than ${zstdWindowBytesMax} bytes`);
  }
  return declaredBytes > options.outputBytesMax ? tooLarge(options) : frames;
}

function problemFrom(error: unknown): DecompressionProblem {
  if (error instanceof CodecUnavailable) return new DecompressionProblem("unsupported", "zstd", error.message);
  return corrupt(error instanceof Error ? error.message : "not a zstd frame");
}

function isOneUsualFrame(bytes: Buffer, frames: readonly ZstdFrame[]): boolean {
  const { start, end, windowBytes } = frames[0]!;
  return end - start === bytes.length && windowBytes <= zstdStreamWindowBytesMax;
}

function joined(outputs: readonly Buffer[]): Buffer {
  return outputs.length === 1 ? outputs[0]! : Buffer.concat(outputs);
}

/** Creates the zstd codec on top of the given libraries, so that the tests can try each of them. */
export function zstdOn(library: () => ZstdLibrary, stream: () => StreamDecoder | null = () => null): Codec {
  return {
    id: 4,
    name: "zstd",
    levels: { minimum: -131072, maximum: 22, default: levelDefault },

    compress: (bytes, level = levelDefault) => library().compress(asBuffer(bytes), level),

    decompress(bytes, options) {
      const input = asBuffer(bytes);
      const frames = plan(input, options);
      if (frames instanceof DecompressionProblem) return frames;
      const whole = isOneUsualFrame(input, frames) ? decodeStream(stream(), input, options) : null;
      if (whole !== null && whole !== "too-large") return whole;
      // A frame that exceeds its own declared size is damaged, and the plain path says how.
      if (whole === "too-large" && frames[0]!.contentBytes < 0) return tooLarge(options);
      try {
        const outputs: Buffer[] = [];
        let left = options.outputBytesMax;
        for (const frame of frames) {
          const output = library().decompress(input, frame, left);
          if (output === null) return tooLarge(options);
          left -= output.length;
          outputs.push(output);
        }
        return joined(outputs);
      } catch (error) {
        return problemFrom(error);
      }
    },

    compressAsync: async (bytes, level = levelDefault) => library().compressAsync(asBuffer(bytes), level),

    async decompressAsync(bytes, options) {
      const input = asBuffer(bytes);
      const frames = plan(input, options);
      if (frames instanceof DecompressionProblem) return frames;
      try {
        const outputs: Buffer[] = [];
        let left = options.outputBytesMax;
        for (const frame of frames) {
          const output = await library().decompressAsync(input, frame, left);
          if (output === null) return tooLarge(options);
          left -= output.length;
          outputs.push(output);
        }
        return joined(outputs);
      } catch (error) {
        return problemFrom(error);
      }
    },
  };
}

export const zstd: Codec = zstdOn(zstdLibrary, zstdStream);
