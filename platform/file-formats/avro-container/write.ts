// Writes Avro container files: a header with the schema, then blocks of values, each followed by the file's sync marker.
import { createHash } from "node:crypto";
import { promisify } from "node:util";
import { crc32, deflateRaw } from "node:zlib";
import { long } from "./long.ts";

export const avroCompressions = ["null", "deflate", "snappy"] as const;
export type AvroCompression = (typeof avroCompressions)[number];

type Properties = Readonly<Record<string, string>>;

const compress = promisify(deflateRaw);
const blockBytes = 64 * 1024;

/** Collects the encoded values of one file, and turns them into the file's bytes. */
export class ContainerWriter {
  readonly #properties: Properties;
  readonly #compression: AvroCompression;
  /** Avro's sync marker: 16 bytes that mark the end of a block. If a file is written again, it gets the same marker, so that its bytes do not change. */
  readonly #marker: Buffer;
  #values: Uint8Array[] = [];
  #bytes = 0;
  #hasHeader = false;

  /** `schema` is the text of the values' schema. The sync marker is made from `seed`, such as the file's name. `properties` go into the header. */
  constructor(schema: string, compression: AvroCompression, seed: string, properties: Properties = {}) {
    this.#properties = { "avro.codec": compression, "avro.schema": schema, ...properties };
    this.#compression = compression;
    this.#marker = createHash("sha256").update(seed).digest().subarray(0, 16);
  }

  /** Whether the collected values are enough for a block. */
  get isFull(): boolean {
    return this.#bytes >= blockBytes;
  }

  add(value: Uint8Array): void {
    this.#values.push(value);
    this.#bytes += value.length;
  }

  /** Returns the next bytes of the file: a block with the collected values, and at the first call the header before it. */
  async encode(): Promise<readonly Uint8Array[]> {
    const pieces: Buffer[] = [];
    if (!this.#hasHeader) pieces.push(header(this.#properties, this.#marker));
    this.#hasHeader = true;
    const values = this.#values;
    if (values.length === 0) return pieces;
    this.#values = [];
    this.#bytes = 0;
    const block = await compressed(Buffer.concat(values), this.#compression);
    pieces.push(long(values.length), long(block.length), block, this.#marker);
    return pieces;
  }
}

async function compressed(block: Buffer, compression: AvroCompression): Promise<Buffer> {
  if (compression === "null") return block;
  if (compression === "deflate") return compress(block);
  const snappy = await import("snappy");
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32BE(crc32(block));
  return Buffer.concat([await snappy.compress(block), checksum]);
}

function header(entries: Properties, marker: Buffer): Buffer {
  const pairs = Object.entries(entries).flatMap(([name, value]) => [...text(name), ...text(value)]);
  return Buffer.concat([
    Buffer.from("Obj\x01", "latin1"),
    long(Object.keys(entries).length),
    ...pairs,
    long(0),
    marker,
  ]);
}

function text(value: string): Buffer[] {
  const bytes = Buffer.from(value);
  return [long(bytes.length), bytes];
}
