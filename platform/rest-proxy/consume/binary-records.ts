// Writes the records of a fetched batch as the JSON of v2's format `binary`, many at a time. Their bytes are copied into the memory of records.wat together,
// and their JSON is copied out together, so a record costs no string, no view and no copy of its own. The text is the same as that of data-reader.ts.
import { hasMemory, openModule, type RecordsModule } from "../wasm/records-module.ts";
import { base64Length } from "./base64-writer.ts";
import type { ChunkWriter } from "./chunk-writer.ts";
import type { RecordFeed } from "./record-feed.ts";

/** How many bytes of records are in the module's memory at once. With their JSON, they fit into the processor's cache. */
const windowBytes = 64 * 1024;
/** The most bytes of a record's JSON besides its key and value. The name of a topic has at most 249 characters. */
const frameBytesMax = 512;
/** The module's memory has the texts around keys and values, then the records, then their JSON. */
const textsAt = 1024;
const windowAt = textsAt + frameBytesMax;
const jsonAt = windowAt + windowBytes + 64;
/** No further record is written when the JSON has reached this position. */
const jsonFullAt = jsonAt + windowBytes;
const valueText = ',"value":';

/** Undefined until the first use. Null if the module cannot run here. */
let opened: { readonly module: RecordsModule; readonly memory: Buffer } | null | undefined;

function open(): typeof opened {
  const module = openModule();
  if (module === null || !hasMemory(module, jsonFullAt + base64Length(windowBytes) + frameBytesMax)) return null;
  return { module, memory: Buffer.from(module.memory.buffer) };
}

/**
 * Takes some of the next records of the feed's open batch, and writes each with a comma before it. Returns the bytes of their keys and values, which are at
 * most `bytesMax`. May take no record, for example if the next one is large. If a record is damaged, writes those before it and throws.
 */
export function writeBinaryRecords(writer: ChunkWriter, feed: RecordFeed, bytesMax: number): number {
  let cursor = feed.peek();
  // Copying a window is worth its time only if it has several records.
  if (cursor === null || cursor.recordEnd - cursor.recordPosition > windowBytes / 4) return 0;
  if (opened === undefined) opened = open();
  if (opened == null) return 0;
  const { memory, module } = opened;
  const { partition, topic } = feed.place;
  const start = `,{"topic":${JSON.stringify(topic)},"key":`;
  const end = `,"partition":${partition},"offset":`;
  memory.write(start + valueText + end, textsAt, "latin1");
  const valueTextAt = textsAt + start.length;
  const endAt = valueTextAt + valueText.length;
  const from = cursor.recordPosition;
  // The buffer may have other batches after this one. A short batch therefore gets a short window.
  const wantedBytes = Math.min(windowBytes, 2 * (cursor.recordEnd - from) * (cursor.recordCount - cursor.index));
  const until = from + cursor.buffer.copy(memory, windowAt, from, from + wantedBytes);
  const shift = windowAt - from;
  let at = jsonAt;
  let bytes = 0;
  try {
    for (; cursor !== null && cursor.recordEnd <= until && at < jsonFullAt; cursor = feed.peek()) {
      const { keyLength, valueLength } = cursor;
      const size = Math.max(0, keyLength) + Math.max(0, valueLength);
      if (bytes + size > bytesMax) break;
      bytes += size;
      at = module.bytesField(textsAt, start.length, cursor.keyPosition + shift, keyLength, at);
      at = module.bytesField(valueTextAt, valueText.length, cursor.valuePosition + shift, valueLength, at);
      at = module.numberField(endAt, end.length, cursor.offset, at);
      memory[at++] = 0x7d;
      feed.take();
    }
  } finally {
    writer.bytes(memory, jsonAt, at);
  }
  return bytes;
}
