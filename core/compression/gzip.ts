// The gzip codec. It uses node:zlib, which enforces the output limit while it decompresses. Concatenated gzip members are read as one.
// gzip-stream.ts reads a single member faster.
import * as zlib from "node:zlib";
import { asBuffer, kibibyte, mebibyte } from "../base/index.ts";
import { type Codec, type DecompressionOptions, DecompressionProblem } from "./codec.ts";
import { gzipStream } from "./gzip-stream.ts";
import { decodeStream } from "./stream-decoder.ts";

function optionsFor(bytes: Uint8Array, options: DecompressionOptions): zlib.ZlibOptions {
  return {
    // zlib does not accept a limit of 0, so it gets 1, and `checked` compares the output with the real limit.
    maxOutputLength: Math.max(options.outputBytesMax, 1),
    chunkSize: Math.min(Math.max(bytes.length * 4, 16 * kibibyte), mebibyte),
  };
}

function tooLarge(options: DecompressionOptions): DecompressionProblem {
  return new DecompressionProblem("too-large", "gzip", `more than ${options.outputBytesMax} bytes`);
}

function problemFrom(error: unknown, options: DecompressionOptions): DecompressionProblem {
  const code = (error as { code?: unknown }).code;
  if (code === "ERR_BUFFER_TOO_LARGE") return tooLarge(options);
  return new DecompressionProblem("corrupt", "gzip", String(code ?? error));
}

function checked(output: Buffer, options: DecompressionOptions): Buffer | DecompressionProblem {
  return output.length <= options.outputBytesMax ? output : tooLarge(options);
}

const emptyProblem = new DecompressionProblem("corrupt", "gzip", "no bytes");

export const gzip: Codec = {
  id: 1,
  name: "gzip",
  levels: { minimum: 1, maximum: 9, default: zlib.constants.Z_DEFAULT_COMPRESSION },

  compress(bytes, level = zlib.constants.Z_DEFAULT_COMPRESSION) {
    return zlib.gzipSync(bytes, { level });
  },

  decompress(bytes, options) {
    if (bytes.length === 0) return emptyProblem;
    const output = decodeStream(gzipStream(), asBuffer(bytes), options);
    if (output !== null) return output === "too-large" ? tooLarge(options) : output;
    try {
      return checked(zlib.gunzipSync(bytes, optionsFor(bytes, options)), options);
    } catch (error) {
      return problemFrom(error, options);
    }
  },

  compressAsync(bytes, level = zlib.constants.Z_DEFAULT_COMPRESSION) {
    return new Promise((resolve, reject) => {
      zlib.gzip(bytes, { level }, (error, output) => (error === null ? resolve(output) : reject(error)));
    });
  },

  decompressAsync(bytes, options) {
    if (bytes.length === 0) return Promise.resolve(emptyProblem);
    return new Promise((resolve) => {
      zlib.gunzip(bytes, optionsFor(bytes, options), (error, output) => {
        resolve(error === null ? checked(output, options) : problemFrom(error, options));
      });
    });
  },
};
