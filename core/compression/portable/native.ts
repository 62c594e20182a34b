// Takes the place of ../native.ts in the npm packages. A user's bundler cannot include the codecs' native packages, so a
// package that cannot be loaded is replaced by TypeScript with the same functions (docs/decisions/0064).
import { lazyNative as lazyPackage } from "../native.ts";
import { compressLz4, decompressLz4 } from "./lz4.ts";
import { compressSnappy, decompressSnappy } from "./snappy.ts";
import { decompressZstd } from "./zstd-decoder.ts";
import { compressZstd } from "./zstd-encoder.ts";

export { CodecUnavailable } from "../native.ts";

const later = (convert: (input: Buffer) => Buffer) => async (input: Buffer) => convert(input);

const substitutes: Readonly<Record<string, unknown>> = {
  snappy: {
    compressSync: compressSnappy,
    compress: later(compressSnappy),
    uncompressSync: decompressSnappy,
    uncompress: later(decompressSnappy),
  },
  "lz4-napi": {
    compressFrameSync: compressLz4,
    compressFrame: later(compressLz4),
    decompressFrameSync: decompressLz4,
    decompressFrame: later(decompressLz4),
  },
  "@toondepauw/node-zstd": {
    Encoder: class {
      readonly encodeSync = compressZstd;
      readonly encode = later(compressZstd);
    },
    Decoder: class {
      readonly decodeSync = decompressZstd;
      readonly decode = later(decompressZstd);
    },
  },
};

/** Returns a function that gives the package, or its substitute if the package cannot be loaded. */
export function lazyNative<Module>(name: string): () => Module {
  const load = lazyPackage<Module>(name);
  return () => {
    try {
      return load();
    } catch (error) {
      if (!(name in substitutes)) throw error;
      return substitutes[name] as Module;
    }
  };
}
