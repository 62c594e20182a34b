// LZ4 frames in TypeScript. Checksums of blocks and of the content are not verified: a record batch has its own.
import { lz4FrameOutputBytes, lz4Frames } from "../lz4-frame.ts";
import { matchBytesMin, sequencesOf } from "./matches.ts";
import { Output } from "./output.ts";

/** The magic number, independent blocks of at most 64 KiB, and the checksum of these two settings. */
const frameHeader = Buffer.from([0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82]);
const blockBytesMax = 64 * 1024;
const uncompressedFlag = 0x8000_0000;
/** A count of this or more continues in further bytes. */
const nibbleMax = 15;

export function compressLz4(input: Buffer): Buffer {
  const output = new Output(input.length >>> 1);
  output.append(frameHeader);
  for (let at = 0; at < input.length; at += blockBytesMax) {
    const plain = input.subarray(at, at + blockBytesMax);
    const packed = compressBlock(plain);
    const isSmaller = packed.length < plain.length;
    output.integer(isSmaller ? packed.length : plain.length + uncompressedFlag, 4);
    output.append(isSmaller ? packed : plain);
  }
  output.integer(0, 4);
  return output.result();
}

function compressBlock(input: Buffer): Buffer {
  const output = new Output(input.length);
  const continueCount = (count: number): void => {
    for (let left = count - nibbleMax; left >= 0; left -= 255) output.integer(Math.min(left, 255));
  };
  const writeLiterals = (start: number, count: number, matchExtra: number): void => {
    output.integer((Math.min(count, nibbleMax) << 4) | Math.min(matchExtra, nibbleMax));
    continueCount(count);
    output.append(input, start, count);
  };
  const { rest, sequences } = sequencesOf(input);
  for (const { literalCount, matchCount, offset, start } of sequences) {
    writeLiterals(start, literalCount, matchCount - matchBytesMin);
    output.integer(offset, 2);
    continueCount(matchCount - matchBytesMin);
  }
  writeLiterals(rest, input.length - rest, 0);
  return output.result();
}

/** Decompresses one frame. The caller has checked that its output is within the limit. */
export function decompressLz4(input: Buffer): Buffer {
  const frames = lz4Frames(input);
  if (typeof frames === "string") throw new Error(frames);
  const frame = frames[0]!;
  const size = lz4FrameOutputBytes(input, frame);
  if (size < 0) throw new Error("a malformed block");
  const output = new Output(size);
  for (const { end, isCompressed, start } of frame.blocks) {
    if (isCompressed) decompressBlock(input.subarray(start, end), output);
    else output.append(input, start, end - start);
  }
  return output.result();
}

function decompressBlock(input: Buffer, output: Output): void {
  let at = 0;
  const countFrom = (nibble: number): number => {
    let count = nibble;
    for (let more = nibble === nibbleMax ? 255 : 0; more === 255; count += more) more = input.readUInt8(at++);
    return count;
  };
  for (;;) {
    const token = input.readUInt8(at++);
    const literalCount = countFrom(token >>> 4);
    output.append(input, at, literalCount);
    at += literalCount;
    if (at === input.length) return;
    const offset = input.readUInt16LE(at);
    at += 2;
    output.repeat(offset, countFrom(token & nibbleMax) + matchBytesMin);
  }
}
