// Compression: five codecs with a common interface, and functions for compressed batches. The output is limited, whatever size the input declares.
//
//   const records = codecByName("zstd")!.decompress(bytes, { outputBytesMax: 10 * mebibyte });
//   if (records instanceof DecompressionProblem) …                       // "too-large" | "corrupt" | "unsupported"
//   const all = readBatchRecords(batch, { outputBytesMax });             // LogRecord[] | RecordProblem | DecompressionProblem
//   const repacked = repackBatch(batch, recordBytes, { codec });         // offsets and producer fields stay
//   builder.build({ compressor: codec, level });                         // a Codec is a BatchCompressor
//
// For work that may take more than a few milliseconds, use the `Later` functions, which run on the thread pool.
export * from "./batch-records.ts";
export {
  type Codec,
  type CodecId,
  type CodecLevels,
  type CodecName,
  type DecompressionOptions,
  DecompressionProblem,
  type DecompressionProblemCode,
} from "./codec.ts";
export * from "./codecs.ts";
export { CodecUnavailable } from "./native.ts";
export { type OldMessage, readOldMessages, storedBatch, storedBatches } from "./old-messages.ts";
