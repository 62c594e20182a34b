// Writes one primitive field of a row group: a dictionary page if that pays, and one data page of version 2.
import { gzipSync } from "node:zlib";
import { codecByName } from "@blumfeld/core/compression";
import type { ColumnChunk, Encoding } from "hyparquet";
import type { PageEncodingStats } from "hyparquet/src/types.js";
import { ByteWriter } from "hyparquet-writer/src/bytewriter.js";
import { writePageHeader } from "hyparquet-writer/src/datapage.js";
import { writeRleBitPackedHybrid } from "hyparquet-writer/src/encoding.js";
import { snappyCompress } from "hyparquet-writer/src/snappy.js";
import { unconvertMinMax } from "hyparquet-writer/src/unconvert.js";
import type { ParquetCodec } from "../parquet/index.ts";
import { type Bound, type ChunkStatistics, isFloating, statisticsOf } from "./chunk-statistics.ts";
import { type Dictionary, dictionaryOf } from "./dictionary.ts";
import { type FlatColumn, lengthBytes } from "./flat-column.ts";
import type { Leaf, Levels } from "./leaves.ts";

const compressors: Readonly<Record<ParquetCodec, (page: Uint8Array) => Uint8Array>> = {
  UNCOMPRESSED: (page) => page,
  SNAPPY: snappyCompress,
  GZIP: (page) => gzipSync(page),
  ZSTD: (page) => codecByName("zstd")!.compress(page),
};

/** Writes the pages of one column chunk. Returns what the file's footer says about it, and its statistics. */
export function writeChunk(
  output: ByteWriter,
  leaf: Leaf,
  rowCount: number,
  codec: ParquetCodec,
): { readonly chunk: ColumnChunk; readonly statistics: ChunkStatistics } {
  const { column, count, path } = leaf;
  const starts = startsOf(column);
  const dictionary = dictionaryOf(column, starts);
  const statistics = statisticsOf(column, count - column.valueCount, starts, dictionary?.starts ?? starts);
  const encoding = dictionary === null ? "PLAIN" : "RLE_DICTIONARY";
  const pages: PageEncodingStats[] = [{ page_type: "DATA_PAGE_V2", encoding, count: 1 }];
  const chunkOffset = output.offset;
  let savedBytes = 0;
  if (dictionary !== null) {
    savedBytes += writeDictionaryPage(output, dictionary, codec);
    pages.unshift({ page_type: "DICTIONARY_PAGE", encoding: "PLAIN", count: 1 });
  }
  const dataOffset = output.offset;
  const values = dictionary === null ? plainValues(column) : indexesOf(dictionary);
  savedBytes += writeDataPage(output, leaf, { rowCount, values, encoding }, codec);
  const meta_data = {
    type: column.physical!,
    encodings: pages.map((page) => page.encoding),
    path_in_schema: path,
    codec,
    num_values: BigInt(count),
    total_compressed_size: BigInt(output.offset - chunkOffset),
    total_uncompressed_size: BigInt(output.offset - chunkOffset + savedBytes),
    data_page_offset: BigInt(dataOffset),
    ...(dictionary !== null && { dictionary_page_offset: BigInt(chunkOffset) }),
    statistics: footerStatistics(column, statistics),
    encoding_stats: pages,
  };
  return { chunk: { meta_data, file_offset: BigInt(chunkOffset) }, statistics };
}

/** Where each value begins in the column's bytes. */
function startsOf({ isConstant, valueCount, view, width }: FlatColumn): Int32Array {
  const starts = new Int32Array(valueCount);
  if (isConstant) return starts;
  for (let at = 0, start = 0; at < valueCount; at++) {
    starts[at] = start;
    start += width || lengthBytes + view.getInt32(start, true);
  }
  return starts;
}

/**
 * The bounds of all row groups stay in memory until the footer is written, which cuts them. Those longer than this are
 * cut at once, or a file whose rows each fill a group would be in memory twice.
 */
const keptBoundLengthMax = 256;
const isLong = (bound: Bound | null): bound is string | Uint8Array =>
  (typeof bound === "string" || bound instanceof Uint8Array) && bound.length > keptBoundLengthMax;

/**
 * The statistics as the footer has them. Readers do not tell the zeros apart, so the specification wants bounds that
 * include both.
 */
function footerStatistics(column: FlatColumn, { highest, lowest, nanCount, nullCount }: ChunkStatistics) {
  return {
    null_count: BigInt(nullCount),
    ...(isFloating(column) && { nan_count: BigInt(nanCount) }),
    ...(lowest !== null && { min_value: lowest === 0 ? -0 : lowest }),
    ...(highest !== null && { max_value: highest === 0 ? 0 : highest }),
    ...(isLong(lowest) && { min_value: unconvertMinMax(lowest, column.element, false)!, is_min_value_exact: false }),
    ...(isLong(highest) && { max_value: unconvertMinMax(highest, column.element, true)!, is_max_value_exact: false }),
  };
}

/** The values in the PLAIN encoding, which packs booleans into bits. */
function plainValues({ bytes, physical, usedBytes }: FlatColumn): Uint8Array {
  if (physical !== "BOOLEAN") return bytes.subarray(0, usedBytes);
  const bits = new Uint8Array(Math.ceil(usedBytes / 8));
  for (let at = 0; at < usedBytes; at++) bits[at >> 3]! |= bytes[at]! << (at & 7);
  return bits;
}

/** The values in the encoding RLE_DICTIONARY: the width of an index, and then the indexes. */
function indexesOf({ indexBits, indexes }: Dictionary): Uint8Array {
  const values = new ByteWriter();
  values.appendUint8(indexBits);
  writeRleBitPackedHybrid(values, indexes, indexBits);
  return values.getBytes();
}

/** Writes the distinct values. Returns how many bytes the compression has saved. */
function writeDictionaryPage(output: ByteWriter, { page, starts }: Dictionary, codec: ParquetCodec): number {
  const compressed = compressors[codec](page);
  writePageHeader(output, {
    type: "DICTIONARY_PAGE",
    uncompressed_page_size: page.length,
    compressed_page_size: compressed.length,
    dictionary_page_header: { num_values: starts.length, encoding: "PLAIN" },
  });
  output.appendBytes(compressed);
  return page.length - compressed.length;
}

/**
 * Writes the levels, which are never compressed, and then the values. Returns how many bytes the compression has saved.
 */
function writeDataPage(
  output: ByteWriter,
  { column, count, definitions, repetitions }: Leaf,
  { encoding, rowCount, values }: { rowCount: number; values: Uint8Array; encoding: Encoding },
  codec: ParquetCodec,
): number {
  const levels = new ByteWriter();
  const repetitionBytes = writeLevels(levels, repetitions);
  const definitionBytes = writeLevels(levels, definitions);
  const compressed = compressors[codec](values);
  writePageHeader(output, {
    type: "DATA_PAGE_V2",
    uncompressed_page_size: levels.offset + values.length,
    compressed_page_size: levels.offset + compressed.length,
    data_page_header_v2: {
      num_values: count,
      num_nulls: count - column.valueCount,
      num_rows: rowCount,
      encoding,
      definition_levels_byte_length: definitionBytes,
      repetition_levels_byte_length: repetitionBytes,
      is_compressed: true,
    },
  });
  output.appendBytes(levels.getBytes());
  output.appendBytes(compressed);
  return values.length - compressed.length;
}

const writeLevels = (output: ByteWriter, { max, values }: Levels): number =>
  max === 0 ? 0 : writeRleBitPackedHybrid(output, values, 32 - Math.clz32(max));
