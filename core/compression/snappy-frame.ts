// Parses the framing that Java's snappy streams, and so Kafka's Java clients, put around raw snappy blocks: a 16-byte header, then chunks of a 4-byte
// big-endian length and a raw block. Other clients send a single raw block; both forms are accepted. Finds the blocks and their declared sizes, and
// decompresses nothing.

/**
 * The bytes 0x82, "SNAPPY" and 0, with which a stream of Java's snappy library begins. No valid raw block begins with them. In a raw block, 0x82 0x53 would be
 * the decompressed size (10,626 bytes), and the next byte, 0x4e, an instruction to copy earlier output. But at the beginning of a block there is no earlier
 * output.
 */
const streamMagic = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00]);
const streamHeaderBytes = 16;
const streamVersion = 1;
/** The size of the chunks into which Java's snappy stream, which Kafka's Java clients use, divides its uncompressed input. */
export const snappyChunkBytes = 32 * 1024;

/**
 * The most output bytes per input byte of a block, rounded up: the longest copy instruction has 3 bytes and produces 64. A block that declares more output is
 * invalid.
 */
const expansionMax = 22;

export interface SnappyBlock {
  /** The block's start and end, as positions in the input. */
  readonly start: number;
  readonly end: number;
  /** The decompressed size that the block declares, at most `expansionMax` times its own size. */
  readonly outputBytes: number;
}

/** The blocks of a framed or raw input, in order; null if the input is neither. */
export function snappyBlocks(bytes: Buffer): SnappyBlock[] | null {
  if (!startsStream(bytes, 0)) {
    const outputBytes = declaredBytes(bytes, 0, bytes.length);
    return outputBytes < 0 ? null : [{ start: 0, end: bytes.length, outputBytes }];
  }
  const blocks: SnappyBlock[] = [];
  let at = 0;
  while (at < bytes.length) {
    // Streams may be concatenated: a new header is then in the place of a chunk's length.
    if (startsStream(bytes, at)) {
      if (bytes.length - at < streamHeaderBytes) return null;
      at += streamHeaderBytes;
      continue;
    }
    if (bytes.length - at < 4) return null;
    const length = bytes.readInt32BE(at);
    at += 4;
    if (length < 0 || length > bytes.length - at) return null;
    const outputBytes = declaredBytes(bytes, at, at + length);
    if (outputBytes < 0) return null;
    blocks.push({ start: at, end: at + length, outputBytes });
    at += length;
  }
  return blocks;
}

/** Returns the 16-byte header with which a stream of Java's snappy library begins. */
export function snappyStreamHeader(): Buffer {
  const header = Buffer.alloc(streamHeaderBytes);
  streamMagic.copy(header);
  header.writeInt32BE(streamVersion, 8);
  header.writeInt32BE(streamVersion, 12);
  return header;
}

function startsStream(bytes: Buffer, at: number): boolean {
  if (bytes.length - at < streamMagic.length) return false;
  for (let index = 0; index < streamMagic.length; index++) if (bytes[at + index] !== streamMagic[index]) return false;
  return true;
}

/** The decompressed size at the start of a raw block; -1 if it is not a uint32 or is impossible for a block of this size. */
function declaredBytes(bytes: Buffer, start: number, end: number): number {
  let value = 0;
  let scale = 1;
  for (let at = start; at < end && at < start + 5; at++) {
    const byte = bytes[at]!;
    value += (byte & 0x7f) * scale;
    scale *= 128;
    if (byte >= 0x80) continue;
    return value <= (end - start) * expansionMax ? value : -1;
  }
  return -1;
}
