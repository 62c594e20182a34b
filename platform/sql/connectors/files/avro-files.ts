// The format `avro` in files: container files, each with the schema of its rows in its header.

import { type FileHandle, open } from "node:fs/promises";
import {
  type AvroCompression,
  avroCompressions,
  ByteQueue,
  ContainerWriter,
  readHeader,
  readValues,
} from "@blumfeld/file-formats/avro-container";
import { SqlError } from "../../errors.ts";
import { schemaTextOf } from "../../formats/avro/avro-format.ts";
import { blockReader } from "../../formats/avro/block-reader.ts";
import type { FormatTable } from "../../formats/format.ts";
import { rowKinds } from "../../operators/index.ts";
import { TableOptions } from "../table-options.ts";
import type { FileEncoder } from "./file-sink.ts";
import type { ReadFile } from "./file-source.ts";

const chunkBytes = 256 * 1024;

async function* chunksOf(handle: FileHandle, start: number): AsyncGenerator<Buffer> {
  for (let position = start; ;) {
    const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(chunkBytes), 0, chunkBytes, position);
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

/** Reads files block by block. `wanted` has the indexes of the columns that the query reads. */
export function avroReading(table: FormatTable, wanted: readonly number[]): ReadFile {
  const columns = wanted.map((place) => table.columns[place]!);
  return async function* (file, start) {
    const handle = await open(file);
    try {
      const head = new ByteQueue(chunksOf(handle, 0));
      const header = await readHeader(head, "check the table's option 'format'");
      const { codec, toRow } = blockReader(table, columns, schemaTextOf(table, columns), header.schema);
      const bytes = start === 0 ? head : new ByteQueue(chunksOf(handle, start));
      while (await bytes.hasMore()) {
        const rows = (await readValues(bytes, header, codec)).map(toRow);
        yield {
          end: start + bytes.takenBytes,
          rows(take) {
            for (const row of rows) take(rowKinds.insert, row);
          },
        };
      }
    } catch (error) {
      throw new SqlError("run", `${file}: ${(error as Error).message}`, null, { cause: error });
    } finally {
      await handle.close();
    }
  };
}

/** Reads the option `avro.codec`, whose default is Flink's. Throws an SqlError if files cannot be written with that codec. */
export function compressionOf({ options }: FormatTable): AvroCompression {
  const own = new TableOptions("avro", new Map([...options].filter(([name]) => name === "codec")), "format");
  const compression = own.choice("codec", avroCompressions, "snappy");
  own.finish();
  return compression;
}

/** Returns the function that makes the encoder for a new file. */
export function avroEncoding(table: FormatTable): (file: string) => FileEncoder {
  const schema = schemaTextOf(table);
  const compression = compressionOf(table);
  return (file) => {
    const container = new ContainerWriter(schema, compression, file);
    return async (records) => {
      const pieces: Uint8Array[] = [];
      for (const record of records) {
        container.add(record);
        if (container.isFull) pieces.push(...(await container.encode()));
      }
      return [...pieces, ...(await container.encode())];
    };
  };
}
