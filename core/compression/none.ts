// The codec for uncompressed batches: the output is the input, in the same memory.
import { asBuffer } from "../base/index.ts";
import { type Codec, type DecompressionOptions, DecompressionProblem } from "./codec.ts";

function decompress(bytes: Uint8Array, options: DecompressionOptions): Buffer | DecompressionProblem {
  if (bytes.length <= options.outputBytesMax) return asBuffer(bytes);
  return new DecompressionProblem("too-large", "none", `${bytes.length} bytes, more than ${options.outputBytesMax}`);
}

export const none: Codec = {
  id: 0,
  name: "none",
  levels: null,
  compress: asBuffer,
  decompress,
  compressAsync: async (bytes) => asBuffer(bytes),
  decompressAsync: async (bytes, options) => decompress(bytes, options),
};
