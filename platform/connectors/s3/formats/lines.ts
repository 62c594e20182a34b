// Writes objects that consist of lines: JSON values, or bytes with a separator after each. With gzip, an object consists of several compressed pieces, as the
// format allows. Each piece ends at a fixed length and not after some time, so the same values always give the same bytes.
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Schema } from "@blumfeld/connect";
import {
  DataError,
  type JsonOptions,
  jsonWriter,
  keepingNulls,
  perSchema,
  plainToJson,
  UnparsedJson,
} from "@blumfeld/connect/data";
import { type ObjectEncoder, type ObjectFormat, UnfitValue } from "./format.ts";
import { PieceBuffer } from "./piece-buffer.ts";

const compress = promisify(gzip);
const lineEnd = Buffer.from("\n");

interface LineOptions {
  readonly extension: string;
  /** The compression level of gzip; -1 for gzip's default. Null: no compression. */
  readonly gzipLevel: number | null;
}

export function jsonFormat(
  { extension, gzipLevel }: LineOptions,
  decimalFormat: JsonOptions["decimalFormat"],
): ObjectFormat {
  const writers = perSchema((schema) => jsonWriter(keepingNulls(schema), { decimalFormat, isNullReplaced: true }));
  const addLine: AddLine = (piece, value, schema) => {
    if (value instanceof UnparsedJson) {
      piece.addBytes(value.bytes, value.length);
      piece.addBytes(lineEnd);
      return;
    }
    try {
      piece.addText(`${schema === null ? plainToJson(value) : writers(schema)(value)}\n`);
    } catch (error) {
      throw error instanceof DataError ? new UnfitValue(`cannot be written as JSON: ${error.message}`) : error;
    }
  };
  return {
    extension: gzipLevel === null ? extension : `${extension}.gz`,
    needsSchema: false,
    encoder: () => new Lines(addLine, gzipLevel),
  };
}

export function bytesFormat({ extension, gzipLevel }: LineOptions, separator: string): ObjectFormat {
  const between = Buffer.from(separator);
  const addLine: AddLine = (piece, value) => {
    const bytes = typeof value === "string" ? Buffer.from(value) : value;
    if (!(bytes instanceof Uint8Array))
      throw new UnfitValue("has no bytes as its value; use ByteArrayConverter, or another format.class");
    piece.addBytes(bytes);
    piece.addBytes(between);
  };
  return {
    extension: gzipLevel === null ? extension : `${extension}.gz`,
    needsSchema: false,
    encoder: () => new Lines(addLine, gzipLevel),
  };
}

type AddLine = (piece: PieceBuffer, value: unknown, schema: Schema | null) => void;

class Lines implements ObjectEncoder {
  readonly #addLine: AddLine;
  readonly #gzipLevel: number | null;
  readonly #piece = new PieceBuffer();

  constructor(addLine: AddLine, gzipLevel: number | null) {
    this.#addLine = addLine;
    this.#gzipLevel = gzipLevel;
  }

  get isFull(): boolean {
    return this.#piece.isFull;
  }

  add(value: unknown, schema: Schema | null): void {
    this.#addLine(this.#piece, value, schema);
  }

  async encode(): Promise<readonly Uint8Array[]> {
    const bytes = this.#piece.take();
    if (bytes.length === 0) return [];
    return [this.#gzipLevel === null ? bytes : await compress(bytes, { level: this.#gzipLevel })];
  }

  finish(): Promise<readonly Uint8Array[]> {
    return this.encode();
  }
}
