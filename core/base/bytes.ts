// Exports the reader and the writer for Kafka's wire types.
export { ByteReader, MalformedMessage, stringBytesMax } from "./bytes-reader.ts";
export { ByteWriter, pieceBytesMin, type RecordsInit, unsignedVarintBytes } from "./bytes-writer.ts";

/** Returns `bytes` as a Buffer that uses the same memory. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
