// The format DELIMITED: one line of CSV, quoted as Apache Commons CSV does it, so that keys have ksqlDB's bytes.

import type { Field } from "../../types/index.ts";
import { splitLine } from "../kernels.ts";
import type { Format } from "./format.ts";
import type { RowCodec } from "./row-codec.ts";
import { scalarReader, scalarWriter, utf8Text } from "./scalar-text.ts";
import { unlikeKsqldb, withFieldPath } from "./type-mismatch.ts";

export function delimitedCodec({ delimiter = "," }: Format, fields: readonly Field[]): RowCodec {
  const style = { delimiter, quote: '"', escape: null, hasComments: false, isTrimmed: false };
  const readers = fields.map(({ type }) => scalarReader(type));
  const writers = fields.map(({ type }) => scalarWriter(type));
  // These are the rules of Commons CSV. The first field is also quoted if it is empty, or if it begins with anything
  // but a letter or a digit.
  const needsQuotes = (text: string, isFirst: boolean): boolean => {
    if (text === "") return isFirst;
    if (isFirst && /^[^0-9A-Za-z]/.test(text)) return true;
    // It begins with a character up to `#`, has a quote or a line break, or ends with a blank or a control character.
    return /^[^$-\uffff]|["\r\n]|[^!-\uffff]$/.test(text) || text.includes(delimiter);
  };
  return {
    serialize: (row) =>
      writers
        .map((write, at) => {
          if (row[at] === null) return "";
          const text = write(row[at]!);
          return needsQuotes(text, at === 0) ? `"${text.replaceAll('"', '""')}"` : text;
        })
        .join(delimiter),
    deserialize(bytes) {
      const text = unlikeKsqldb(() => utf8Text(bytes));
      const line = splitLine(text, style) ?? { fields: [""], next: text.length };
      if (line.next < text.length) unlikeKsqldb(refuseLines);
      if (line.fields.length !== fields.length)
        throw new Error(
          `the line has ${line.fields.length} fields with the delimiter ${JSON.stringify(delimiter)}, and ${fields.length} columns are declared`,
        );
      return line.fields.map((field, at) => {
        try {
          return field === "" ? null : readers[at]!(field);
        } catch (error) {
          throw withFieldPath(fields[at]!.name, error);
        }
      });
    },
  };
}

function refuseLines(): never {
  throw new Error("the record has several lines; write one record for each line");
}
