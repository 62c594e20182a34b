// Chooses the zstd implementation at its first use: node:zlib from Node.js 22.15 on, otherwise the native package. Each call decompresses exactly one frame
// that is known to be complete. node:zlib enforces the output limit itself; for the package, the size is measured first.
import * as zlib from "node:zlib";
import { kibibyte, mebibyte } from "../base/index.ts";
import { lazyNative } from "./native.ts";
import { type ZstdFrame, zstdFramePrefix } from "./zstd-frame.ts";

/** `decompress` returns the output of one frame, or null if it is larger than `outputBytesMax`. Throws if the frame is corrupt. */
export interface ZstdLibrary {
  compress(bytes: Buffer, level: number): Buffer;
  compressAsync(bytes: Buffer, level: number): Promise<Buffer>;
  decompress(bytes: Buffer, frame: ZstdFrame, outputBytesMax: number): Buffer | null;
  decompressAsync(bytes: Buffer, frame: ZstdFrame, outputBytesMax: number): Promise<Buffer | null>;
}

/** The functions of Node.js 22.15 and later, which the type package for Node.js 20 lacks. */
interface NodeZstd {
  readonly constants: { readonly ZSTD_c_compressionLevel: number };
  zstdCompressSync(bytes: Buffer, options: NodeZstdOptions): Buffer;
  zstdDecompressSync(bytes: Buffer, options: NodeZstdOptions): Buffer;
  zstdCompress(bytes: Buffer, options: NodeZstdOptions, done: NodeZstdDone): void;
  zstdDecompress(bytes: Buffer, options: NodeZstdOptions, done: NodeZstdDone): void;
}
interface NodeZstdOptions {
  readonly params?: Readonly<Record<number, number>>;
  readonly maxOutputLength?: number;
  readonly chunkSize?: number;
}
type NodeZstdDone = (error: Error | null, output: Buffer) => void;

interface ZstdPackage {
  readonly Encoder: new (level: number) => { encodeSync(data: Buffer): Buffer; encode(data: Buffer): Promise<Buffer> };
  readonly Decoder: new () => { decodeSync(data: Buffer): Buffer; decode(data: Buffer): Promise<Buffer> };
}

const loadPackage = lazyNative<ZstdPackage>("@toondepauw/node-zstd");

function isTooLarge(error: unknown): boolean {
  return (error as { code?: unknown }).code === "ERR_BUFFER_TOO_LARGE";
}

function nodeLibrary(node: NodeZstd): ZstdLibrary {
  const compressOptions = (level: number): NodeZstdOptions => ({
    params: { [node.constants.ZSTD_c_compressionLevel]: level },
  });
  const decompressOptions = (frame: ZstdFrame, outputBytesMax: number): NodeZstdOptions => ({
    maxOutputLength: Math.max(outputBytesMax, 1),
    chunkSize: Math.min(Math.max(Math.min(frame.outputBytesMax, outputBytesMax), kibibyte), mebibyte),
  });
  const bounded = (output: Buffer, outputBytesMax: number) => (output.length <= outputBytesMax ? output : null);
  return {
    compress: (bytes, level) => node.zstdCompressSync(bytes, compressOptions(level)),
    compressAsync: (bytes, level) =>
      new Promise((resolve, reject) => {
        node.zstdCompress(bytes, compressOptions(level), (error, output) =>
          error === null ? resolve(output) : reject(error),
        );
      }),
    decompress(bytes, frame, outputBytesMax) {
      try {
        const view = bytes.subarray(frame.start, frame.end);
        return bounded(node.zstdDecompressSync(view, decompressOptions(frame, outputBytesMax)), outputBytesMax);
      } catch (error) {
        if (isTooLarge(error)) return null;
        throw error;
      }
    },
    decompressAsync: (bytes, frame, outputBytesMax) =>
      new Promise((resolve, reject) => {
        const view = bytes.subarray(frame.start, frame.end);
        node.zstdDecompress(view, decompressOptions(frame, outputBytesMax), (error, output) => {
          if (error === null) resolve(bounded(output, outputBytesMax));
          else if (isTooLarge(error)) resolve(null);
          else reject(error);
        });
      }),
  };
}

/**
 * The native package decompresses a frame as a whole and without a limit, so a frame that could exceed the limit is measured first. A part of its blocks is
 * decompressed as a separate frame, then a larger part, until the whole frame is known to fit or the limit is exceeded. A frame that needs more steps than this
 * number counts as too large.
 */
const measureStepsMax = 16;
/**
 * To find out how large a frame is when it is decompressed, a part of its blocks is decompressed, then a larger part, and so on. The limit for the output of a
 * part is never lower than this. With a lower limit, a frame of many small blocks would need too many steps.
 */
const measuredBytesMin = 8 * mebibyte;

/**
 * To find out how large a frame is when it is decompressed, a part of its blocks is decompressed, then a larger part, and so on. Each step begins again at the
 * frame's first block.
 *
 * This function returns how many blocks the next step decompresses. The previous step has decompressed `knownBlocks` blocks to `knownBytes` bytes. The next
 * step takes at least one block more. It takes further blocks as long as the output of all its blocks cannot exceed a limit. This limit is twice
 * `outputBytesMax`, but never less than `measuredBytesMin`.
 */
function measurableBlocks(frame: ZstdFrame, knownBlocks: number, knownBytes: number, outputBytesMax: number): number {
  const bytesMax = Math.max(2 * outputBytesMax, measuredBytesMin);
  let count = knownBlocks;
  let bytes = knownBytes;
  while (count < frame.blocks.length) {
    bytes += frame.blocks[count]!.outputBytesMax;
    if (bytes > bytesMax && count > knownBlocks) break;
    count++;
  }
  return count;
}

function packageLibrary(zstd: ZstdPackage): ZstdLibrary {
  const encoders = new Map<number, InstanceType<ZstdPackage["Encoder"]>>();
  const encoder = (level: number) => {
    let made = encoders.get(level);
    if (made === undefined) {
      made = new zstd.Encoder(level);
      // At most 32 encoders are cached, because there are many levels: 1 to 22, and a large range of fast levels below zero.
      if (encoders.size < 32) encoders.set(level, made);
    }
    return made;
  };
  const decoder = new zstd.Decoder();
  return {
    compress: (bytes, level) => encoder(level).encodeSync(bytes),
    compressAsync: (bytes, level) => encoder(level).encode(bytes),
    decompress(bytes, frame, outputBytesMax) {
      let known = 0;
      let knownBytes = 0;
      for (let step = 0; step < measureStepsMax; step++) {
        const count = measurableBlocks(frame, known, knownBytes, outputBytesMax);
        const isAll = count === frame.blocks.length;
        const input = isAll ? bytes.subarray(frame.start, frame.end) : zstdFramePrefix(bytes, frame, count);
        const output = decoder.decodeSync(input);
        if (output.length > outputBytesMax) return null;
        if (isAll) return output;
        known = count;
        knownBytes = output.length;
      }
      return null;
    },
    async decompressAsync(bytes, frame, outputBytesMax) {
      let known = 0;
      let knownBytes = 0;
      for (let step = 0; step < measureStepsMax; step++) {
        const count = measurableBlocks(frame, known, knownBytes, outputBytesMax);
        const isAll = count === frame.blocks.length;
        const input = isAll ? bytes.subarray(frame.start, frame.end) : zstdFramePrefix(bytes, frame, count);
        const output = await decoder.decode(input);
        if (output.length > outputBytesMax) return null;
        if (isAll) return output;
        known = count;
        knownBytes = output.length;
      }
      return null;
    },
  };
}

/** The implementation in node:zlib; null before Node.js 22.15. Exported for the tests, which run with both implementations if both exist. */
export function zstdNodeLibrary(): ZstdLibrary | null {
  const node = zlib as unknown as Partial<NodeZstd>;
  return typeof node.zstdCompressSync === "function" ? nodeLibrary(node as NodeZstd) : null;
}

/** The implementation of zstd in the native package. Throws CodecUnavailable if the package is missing on this platform. */
export function zstdPackageLibrary(): ZstdLibrary {
  return packageLibrary(loadPackage());
}

let chosen: ZstdLibrary | null = null;

/** The implementation of zstd to use: Node.js's own if it has one, otherwise that of the native package. Throws CodecUnavailable if there is none. */
export function zstdLibrary(): ZstdLibrary {
  chosen ??= zstdNodeLibrary() ?? zstdPackageLibrary();
  return chosen;
}
