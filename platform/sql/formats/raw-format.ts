// The format `raw`: the whole record is the value of the table's only column.

import { TableOptions } from "../connectors/table-options.ts";
import { SqlError } from "../errors.ts";
import { rowKinds } from "../operators/index.ts";
import { type SqlType, typeText } from "../types/index.ts";
import type { Value, Whole } from "../values/value.ts";
import { whole } from "../values/whole.ts";
import { utf8Text } from "./base/records.ts";
import type { Format, FormatTable } from "./format.ts";

interface RawCodec {
  /** How many bytes a value has; null if it may be any number. */
  readonly size: number | null;
  read(bytes: Buffer): Value;
  write(value: Value): Uint8Array;
}

/** A character set with one byte for each character. It refuses to write the characters that `missing` matches. */
const oneByte = (name: string, missing: RegExp): RawCodec => ({
  size: null,
  read: (bytes) => bytes.toString("latin1"),
  write(value) {
    const found = missing.exec(value as string);
    if (found !== null) throw new SqlError("run", `'raw.charset' = '${name}' has no '${found[0]}': use UTF-8`);
    return Buffer.from(value as string, "latin1");
  },
});

const charsets: Readonly<Record<string, (table: FormatTable) => RawCodec>> = {
  "UTF-8": (table) => ({
    size: null,
    read: (bytes) => utf8Text(bytes, table),
    write: (value) => Buffer.from(value as string),
  }),
  "US-ASCII": () => oneByte("US-ASCII", /\P{ASCII}/u),
  "ISO-8859-1": () => oneByte("ISO-8859-1", /[\u{100}-\u{10ffff}]/u),
  "UTF-16LE": () => ({
    size: null,
    read: (bytes) => bytes.toString("utf16le"),
    write: (value) => Buffer.from(value as string, "utf16le"),
  }),
};

/** The codec for numbers that always have `size` bytes. `isLittle` says whether the lowest byte comes first. */
function fixed(size: number, isLittle: boolean, kind: string): RawCodec {
  const order = isLittle ? "LE" : "BE";
  const written = (write: (bytes: Buffer) => void): Buffer => {
    const bytes = Buffer.allocUnsafe(size);
    write(bytes);
    return bytes;
  };
  switch (kind) {
    case "BIGINT":
      return {
        size,
        read: (bytes) => whole(bytes[`readBigInt64${order}`]()),
        write: (value) => written((bytes) => bytes[`writeBigInt64${order}`](BigInt(value as Whole))),
      };
    case "FLOAT":
      return {
        size,
        read: (bytes) => bytes[`readFloat${order}`](),
        write: (value) => written((bytes) => bytes[`writeFloat${order}`](value as number)),
      };
    case "DOUBLE":
      return {
        size,
        read: (bytes) => bytes[`readDouble${order}`](),
        write: (value) => written((bytes) => bytes[`writeDouble${order}`](value as number)),
      };
    default:
      return {
        size,
        read: (bytes) => bytes[`readInt${order}`](0, size),
        write: (value) => written((bytes) => bytes[`writeInt${order}`](value as number, 0, size)),
      };
  }
}

const sizes: Readonly<Record<string, number>> = { TINYINT: 1, SMALLINT: 2, INT: 4, BIGINT: 8, FLOAT: 4, DOUBLE: 8 };

function codecOf(type: SqlType, text: RawCodec, isLittle: boolean): RawCodec {
  const size = sizes[type.kind];
  if (size !== undefined) return fixed(size, isLittle, type.kind);
  switch (type.kind) {
    case "CHAR":
    case "VARCHAR":
      return text;
    case "BINARY":
    case "VARBINARY":
      return { size: null, read: (bytes) => Buffer.from(bytes), write: (value) => value as Uint8Array };
    case "BOOLEAN":
      return { size: 1, read: (bytes) => bytes[0] !== 0, write: (value) => Buffer.of(Number(value)) };
    default:
      throw new SqlError("validate", `the format 'raw' has no form for ${typeText(type)}`);
  }
}

function codec(table: FormatTable): RawCodec {
  const options = new TableOptions("raw", table.options, "format");
  const isLittle = options.choice("endianness", ["big-endian", "little-endian"], "big-endian") === "little-endian";
  const charset = options.text("charset") ?? "UTF-8";
  const encoding = charsets[charset.toUpperCase()];
  if (encoding === undefined)
    options.problem(`'raw.charset' = '${charset}' is not one of ${Object.keys(charsets).join(", ")}`);
  if (table.columns.length !== 1) options.problem(`the table must have one column for it, not ${table.columns.length}`);
  options.finish();
  return codecOf(table.columns[0]!.type, encoding!(table), isLittle);
}

export const rawFormat: Format = {
  name: "raw",
  kinds: [rowKinds.insert],
  metadata: new Map(),
  check: codec,
  reader(table, wanted) {
    const { read, size } = codec(table);
    return {
      read(bytes, take) {
        if (bytes !== null && size !== null && bytes.length !== size)
          throw new SqlError(
            "run",
            `a record has ${bytes.length} bytes; ${typeText(table.columns[0]!.type)} has ${size}`,
          );
        take(rowKinds.insert, wanted.length === 0 ? [] : [bytes === null ? null : read(bytes)]);
      },
    };
  },
  writer(table) {
    const { write } = codec(table);
    return { write: (_kind, [value]) => (value === null ? null : write(value!)) };
  },
};
