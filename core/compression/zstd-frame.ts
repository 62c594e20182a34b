// Parses zstd frames (RFC 8878) without decompressing them: where each frame and block ends, and how large its output can be. Neither library offers this:
// node:zlib stops after the first frame and accepts an incomplete one (Node.js 22), and the native package does not limit its output.
import { mebibyte } from "../base/index.ts";
import { splitFrames } from "./frames.ts";

const frameMagic = 0xfd2fb528;
/** The most bytes to which a single block may decompress, whatever the frame's window is (RFC 8878, 3.1.1.2.4). */
const blockOutputBytesMax = 128 * 1024;

/** The largest accepted window: zstd's own default limit for streams, and the window of its level 22. */
export const zstdWindowBytesMax = 128 * mebibyte;

export interface ZstdFrame {
  /** The frame's start and end, as positions in the input. */
  readonly start: number;
  readonly end: number;
  readonly windowBytes: number;
  /** The decompressed size that the frame's header declares; -1 if it declares none. The declared size may be wrong. */
  readonly contentBytes: number;
  readonly blocks: readonly ZstdBlock[];
  /** An upper bound for the decompressed size: the sum of the upper bounds of all blocks. */
  readonly outputBytesMax: number;
}

export interface ZstdBlock {
  /** The position in the input of the block's three-byte header. */
  readonly start: number;
  readonly end: number;
  readonly outputBytesMax: number;
}

/** Returns the frames of `bytes`, or the reason why they are invalid. */
export function zstdFrames(bytes: Buffer): ZstdFrame[] | string {
  return splitFrames(bytes, frameMagic, readFrame);
}

interface FrameHeader {
  readonly end: number;
  readonly windowBytes: number;
  readonly contentBytes: number;
  readonly hasChecksum: boolean;
}

function readHeader(bytes: Buffer, start: number): FrameHeader | string {
  const descriptor = bytes[start + 4]!;
  const isSingleSegment = (descriptor & 0x20) !== 0;
  if ((descriptor & 0x08) !== 0) return "reserved bits are set";
  const contentSizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >>> 6]!;
  const dictionaryIdBytes = [0, 1, 2, 4][descriptor & 0x03]!;
  let at = start + 5;
  const end = at + (isSingleSegment ? 0 : 1) + dictionaryIdBytes + contentSizeBytes;
  if (end > bytes.length) return "an incomplete frame header";
  let windowBytes = 0;
  if (!isSingleSegment) {
    const window = bytes[at++]!;
    const base = 2 ** (10 + (window >>> 3));
    windowBytes = base + (base / 8) * (window & 0x07);
  }
  for (let index = 0; index < dictionaryIdBytes; index++) if (bytes[at++] !== 0) return "a dictionary is required";
  let contentBytes = -1;
  if (contentSizeBytes > 0) {
    contentBytes = contentSizeBytes === 2 ? 256 : 0;
    for (let index = 0; index < contentSizeBytes; index++) contentBytes += bytes[at + index]! * 256 ** index;
  }
  if (isSingleSegment) windowBytes = contentBytes;
  return { end, windowBytes, contentBytes, hasChecksum: (descriptor & 0x04) !== 0 };
}

function readFrame(bytes: Buffer, start: number): ZstdFrame | string {
  const header = readHeader(bytes, start);
  if (typeof header === "string") return header;
  const { windowBytes, contentBytes } = header;
  const blocks: ZstdBlock[] = [];
  let outputBytesMax = 0;
  let at = header.end;
  for (let isLast = false; !isLast;) {
    if (bytes.length - at < 3) return "an incomplete frame";
    const word = bytes.readUIntLE(at, 3);
    isLast = (word & 1) === 1;
    const type = (word >>> 1) & 0x03;
    const size = word >>> 3;
    if (type === 3) return "a reserved block type";
    const end = at + 3 + (type === 1 ? 1 : size);
    if (end > bytes.length) return "an incomplete block";
    if (size > blockOutputBytesMax) return "a block that is larger than the format's block size";
    const output = type === 2 ? Math.min(blockOutputBytesMax, Math.max(windowBytes, 1024)) : size;
    blocks.push({ start: at, end, outputBytesMax: output });
    outputBytesMax += output;
    at = end;
  }
  if (header.hasChecksum) at += 4;
  if (at > bytes.length) return "an incomplete content checksum";
  return { start, end: at, windowBytes, contentBytes, blocks, outputBytesMax };
}

/**
 * Creates a valid frame that decompresses to the same data as the first `blockCount` blocks of `frame`. The new frame has no declared size and no checksum, and
 * its last block is marked as the last.
 */
export function zstdFramePrefix(bytes: Buffer, frame: ZstdFrame, blockCount: number): Buffer {
  const first = frame.blocks[0]!;
  const last = frame.blocks[blockCount - 1]!;
  const headerBytes = 6;
  const prefix = Buffer.allocUnsafe(headerBytes + last.end - first.start);
  prefix.writeUInt32LE(frameMagic, 0);
  prefix[4] = 0;
  prefix[5] = windowDescriptor(frame.windowBytes);
  bytes.copy(prefix, headerBytes, first.start, last.end);
  prefix[headerBytes + last.start - first.start]! |= 1;
  return prefix;
}

/**
 * Returns the byte that declares a window in a frame's header. The window is the smallest of the form (8 + mantissa) / 8 × 2^(10 + exponent) that is at least
 * `windowBytes`.
 */
function windowDescriptor(windowBytes: number): number {
  for (let exponent = 0; exponent < 32; exponent++) {
    for (let mantissa = 0; mantissa < 8; mantissa++) {
      if (((8 + mantissa) / 8) * 2 ** (10 + exponent) >= windowBytes) return (exponent << 3) | mantissa;
    }
  }
  return 0xff;
}
