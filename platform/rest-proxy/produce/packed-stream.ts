// Packs the records of a produce stream that are all written in the same way, with only a binary value. Most streams of very many records are like this.
// Whatever is different is left to record-stream.ts.
import { KafkaError, type PackedResult, type Producer } from "@blumfeld/client";
import { freeChunk } from "@blumfeld/host/http";
import type { ObjectSplitter } from "../json/object-splitter.ts";
import { recordPacker } from "../wasm/record-packer.ts";
import { offsetLines } from "./offset-lines.ts";
import { nothing, report } from "./part-encoder.ts";
import { refusedText, textAfterOffset, textBeforeOffset } from "./record-answer.ts";
import type { RepeatedText } from "./similar-records.ts";

/** Fewer bytes are read record by record, so that their records can share a batch with others. */
const bytesMin = 16 * 1024;
/** If more of an incomplete record has arrived than this, the record is read by itself. */
const heldBytesMax = 64 * 1024;
const quote = 0x22;

/** Records that were given to the producer, and the promise of their results. */
export interface SentRecords {
  /** The size of each value. */
  readonly sizes: readonly number[];
  /** About how many bytes of the stream these records take. */
  readonly textBytes: number;
  readonly results: Promise<readonly PackedResult[]>;
}

export interface StreamTarget {
  readonly producer: Producer;
  readonly topic: string;
  readonly timestamp: number;
}

/**
 * Sends the records that `chunks` complete, up to the first one that is not written like those before it. Returns them, and the rest of the chunks, with which
 * the splitter has to go on. The chunks themselves must not be used afterwards.
 */
export function sendPacked(
  splitter: ObjectSplitter,
  chunks: readonly Buffer[],
  { before, partition, ...similar }: RepeatedText,
  { producer, timestamp, topic }: StreamTarget,
): { readonly records: readonly SentRecords[]; readonly rest: readonly Buffer[] } {
  const nothingSent = { records: [], rest: chunks };
  const arrivedBytes = chunks.reduce((sum, { length }) => sum + length, 0);
  if (arrivedBytes < bytesMin || splitter.heldBytes > heldBytesMax) return nothingSent;
  const held = splitter.heldText;
  const start = held.length > 0 ? 0 : spaceBytes(chunks[0]!);
  const textAt = start + before.length + 1;
  const head = held.length >= textAt ? held : Buffer.concat([held, chunks[0]!.subarray(0, textAt)]);
  if (head[textAt - 1] !== quote || head.compare(before, 0, before.length, start, textAt - 1) !== 0) return nothingSent;
  const { length, packed } = recordPacker.pack([held, ...chunks], textAt, similar, producer.packedBytesMax);
  if (packed.length === 0) return nothingSent;
  splitter.skip(length - held.length);
  const records = packed.map(({ bytes, count }) => ({
    sizes: valueSizes(bytes, count),
    textBytes: Math.ceil(length / packed.length),
    results: producer.sendPacked({ topic, partition, timestamp, bytes, count }),
  }));
  return { records, rest: dropBytes(chunks, length - held.length) };
}

/** Frees the chunks that have the first `bytes` bytes, and returns what follows these bytes. */
function dropBytes(chunks: readonly Buffer[], bytes: number): readonly Buffer[] {
  const rest: Buffer[] = [];
  let left = bytes;
  for (const chunk of chunks) {
    if (left <= 0) rest.push(chunk);
    else {
      if (left < chunk.length) rest.push(Buffer.from(chunk.subarray(left)));
      left -= chunk.length;
      freeChunk(chunk);
    }
  }
  return rest;
}

/** How many bytes of white space the chunk begins with. */
function spaceBytes(chunk: Buffer): number {
  let at = 0;
  while (chunk[at]! <= 0x20) at++;
  return at;
}

/** Reads the sizes of the values from packed records, which have no keys. */
function valueSizes(bytes: Buffer, count: number): number[] {
  const sizes: number[] = [];
  let at = 0;
  const varint = (): number => {
    let zigzag = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = bytes[at++]!;
      zigzag |= (byte & 0x7f) << shift;
      if (byte < 0x80) return zigzag >>> 1;
    }
  };
  while (sizes.length < count) {
    varint();
    // Skips the attributes, the timestamp delta, the offset delta, and the length of the missing key.
    at += 2;
    varint();
    at += 1;
    const size = varint();
    sizes.push(size);
    at += size + 1;
  }
  return sizes;
}

/** Returns the answers to packed records, each followed by `lineEnd`. */
export function packedAnswers(
  clusterId: string,
  sizes: readonly number[],
  results: readonly PackedResult[],
  lineEnd: string,
): Buffer {
  const parts: Buffer[] = [];
  let index = 0;
  for (const { count, first } of results) {
    const end = index + count;
    if (first instanceof KafkaError) parts.push(Buffer.from(`{${refusedText(first)}${lineEnd}`.repeat(count)));
    else {
      const start = `{${textBeforeOffset(clusterId, first)}`;
      // Only the offset differs between the answers to records of the same size.
      for (let next = index; index < end; index = next) {
        const size = sizes[index]!;
        while (next < end && sizes[next] === size) next++;
        const offset = first.offset < 0 ? -1 : first.offset + count - (end - index);
        const value = { bytes: null, report: report("BINARY", size) };
        parts.push(offsetLines(start, offset, textAfterOffset(first, nothing, value) + lineEnd, next - index));
      }
    }
    index = end;
  }
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
}
