// Reads Avro container files: the header with the schema, then blocks of values. Error messages have no subject, as in "is damaged": the caller puts the
// file's name before them.

import { promisify } from "node:util";
import { crc32, inflateRaw } from "node:zlib";
import { mebibyte } from "@blumfeld/core/base";
import { long } from "./long.ts";

const inflate = promisify(inflateRaw);
const blockBytesMax = 64 * mebibyte;
/** Each value of a block becomes an object, and a few kilobytes of compressed zeros can hold many millions. Usual blocks have 64 KB of values. */
const blockValuesMax = 1_000_000;
const markerBytes = 16;

export interface ContainerHeader {
  /** The text of the schema with which the values were written. */
  readonly schema: string;
  readonly codec: string;
  readonly marker: Buffer;
  readonly properties: ReadonlyMap<string, Buffer>;
}

/**
 * Reads the beginning of a file, up to its first block. `advice` is added to the error if the file is of another kind.
 */
export async function readHeader(bytes: ByteQueue, advice: string): Promise<ContainerHeader> {
  const magic = await bytes.take(4);
  if (!magic.equals(Buffer.from("Obj\x01", "latin1"))) throw new Error(`is not an Avro container file; ${advice}`);
  const properties = await readProperties(bytes);
  const schema = properties.get("avro.schema")?.toString();
  if (schema === undefined) throw new Error("has no schema in its header");
  return {
    schema,
    codec: properties.get("avro.codec")?.toString() ?? "null",
    marker: await bytes.take(markerBytes),
    properties,
  };
}

/** The codec of an Avro array whose items are the file's values. */
export interface ListCodec {
  decode(bytes: Uint8Array): unknown;
  /** Throws unless the bytes are exactly one array. */
  check(bytes: Uint8Array): void;
}

/** Reads the values of the next block. Throws unless they are as many as the block says, and take all its bytes. */
export async function readValues(
  bytes: ByteQueue,
  header: ContainerHeader,
  codec: ListCodec,
): Promise<readonly unknown[]> {
  const { count, list } = await readBlock(bytes, header);
  const values = codec.decode(list) as readonly unknown[];
  const problem = `is damaged: a block has more than the ${count} values that it announces`;
  if (values.length !== count) throw new Error(problem);
  try {
    codec.check(list);
  } catch (error) {
    throw new Error(problem, { cause: error });
  }
  return values;
}

/** Reads the next block. Returns its values as the bytes of an Avro array, which also has its values one after another, so that one call decodes them all. */
async function readBlock(
  bytes: ByteQueue,
  { codec, marker }: ContainerHeader,
): Promise<{ count: number; list: Buffer }> {
  const count = await bytes.long();
  if (count < 0) throw new Error(`is damaged: a block has ${count} values`);
  if (count > blockValuesMax) throw new Error(`has a block of ${count} values; at most ${blockValuesMax} are read`);
  const size = await bytes.long();
  if (size < 0 || size > blockBytesMax)
    throw new Error(`has a block of ${size} bytes; at most ${blockBytesMax} are read`);
  const data = await decompress(await bytes.take(size), codec);
  const ending = await bytes.take(markerBytes);
  if (!ending.equals(marker)) throw new Error("is damaged: a block does not end with the file's marker");
  if (count === 0 && data.length > 0) throw new Error(`is damaged: a block of 0 values has ${data.length} bytes`);
  return { count, list: count === 0 ? long(0) : Buffer.concat([long(count), data, long(0)]) };
}

/** Reads the header's map. Avro writes a map in blocks, each with a count of entries, and ends it with the count 0. */
async function readProperties(bytes: ByteQueue): Promise<Map<string, Buffer>> {
  const properties = new Map<string, Buffer>();
  while (true) {
    const count = await bytes.long();
    if (count === 0) return properties;
    // In Avro, a negative count of entries is followed by their size in bytes. The size is read, but not needed here.
    if (count < 0) await bytes.long();
    for (let left = Math.abs(count); left > 0; left--) {
      const name = (await bytes.take(await bytes.long())).toString();
      properties.set(name, await bytes.take(await bytes.long()));
    }
  }
}

async function decompress(block: Buffer, codec: string): Promise<Buffer> {
  switch (codec) {
    case "null":
      return block;
    case "deflate":
      return inflate(block, { maxOutputLength: blockBytesMax });
    case "snappy": {
      const size = snappyOutputBytes(block);
      if (size > blockBytesMax) throw new Error(`has a block of ${size} bytes; at most ${blockBytesMax} are read`);
      const snappy = await import("snappy");
      // In an Avro file, the last four bytes of a block that snappy has compressed are a checksum.
      const data = (await snappy.uncompress(block.subarray(0, -4), { asBuffer: true })) as Buffer;
      if (crc32(data) !== block.readUInt32BE(block.length - 4))
        throw new Error("is damaged: a block does not have its checksum");
      return data;
    }
    default:
      throw new Error(`is compressed with ${codec}; null, deflate and snappy can be read`);
  }
}

/** The size that a snappy block declares in its first bytes, seven bits in each. The library allocates this much, and refuses a block that has more. */
function snappyOutputBytes(block: Buffer): number {
  let size = 0;
  for (const [index, byte] of block.subarray(0, -4).subarray(0, 5).entries()) {
    size += (byte & 127) * 128 ** index;
    if (byte < 128) return size;
  }
  throw new Error("is damaged: a block does not begin with its size");
}

/** Collects the bytes of a file as they arrive, and returns as many at a time as the reader asks for. */
export class ByteQueue {
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);
  /** How many bytes the reader has taken so far. */
  takenBytes = 0;

  constructor(chunks: AsyncIterable<Buffer>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  async hasMore(): Promise<boolean> {
    return this.#rest.length > 0 || (await this.#fill(1));
  }

  async take(count: number): Promise<Buffer> {
    if (count < 0 || count > blockBytesMax) throw new Error(`is damaged: a part of it has ${count} bytes`);
    const hasEnough = this.#rest.length >= count || (await this.#fill(count));
    if (!hasEnough) throw new Error("ends too early");
    const taken = this.#rest.subarray(0, count);
    this.#rest = this.#rest.subarray(count);
    this.takenBytes += count;
    return taken;
  }

  /**
   * Reads an integer in Avro's form: seven bits in each byte, the lowest first, with the sign in the lowest bit of all.
   */
  async long(): Promise<number> {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = (await this.take(1))[0]!;
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return Number((value >> 1n) ^ -(value & 1n));
    }
    throw new Error("is damaged: a number does not end");
  }

  /** Reads chunks until `count` bytes are waiting. Resolves with false if the file ends first. */
  async #fill(count: number): Promise<boolean> {
    const pieces = [this.#rest];
    let length = this.#rest.length;
    while (length < count) {
      const { done, value } = await this.#chunks.next();
      if (done === true) break;
      pieces.push(value);
      length += value.length;
    }
    this.#rest = Buffer.concat(pieces);
    return length >= count;
  }
}
