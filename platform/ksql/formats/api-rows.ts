// Rows as the REST API sends and receives them. Unlike in topics, dates and times are strings.
import { clockText, dayMs, isoDate } from "@blumfeld/core/java";
import type { Row, Whole } from "@blumfeld/sql/values";
import type { Field } from "../base/columns.ts";
import { checkFormat } from "./check-format.ts";
import { jsonWriter, type OwnWriters } from "./json-write.ts";
import { mappingOf } from "./mappings.ts";
import { ownSchema } from "./own-schema.ts";
import { protobufCodec } from "./schema-codecs.ts";

const msText = (ms: number): string => `.${String(ms % 1000).padStart(3, "0")}`;

/** `2020-05-26T23:59:58.000` */
export function timestampText(ms: Whole): string {
  const [all, day] = [BigInt(ms), BigInt(dayMs)];
  const ofDay = ((all % day) + day) % day;
  return `${isoDate(Number((all - ofDay) / day))}T${clockText(Number(ofDay))}${msText(Number(ofDay))}`;
}

const timeWriters: OwnWriters = ({ kind }) => {
  if (kind === "DATE") return (days) => `"${isoDate(days as number)}"`;
  if (kind === "TIMESTAMP") return (ms) => `"${timestampText(ms as Whole)}"`;
  if (kind !== "TIME") return null;
  return (ms) => `"${clockText(ms as number)}${(ms as number) % 1000 === 0 ? "" : msText(ms as number)}"`;
};

/** Returns the function that writes a row as a JSON array. */
export function rowWriter(fields: readonly Field[]): (row: Row) => string {
  const writers = fields.map(({ type }) => jsonWriter(type, timeWriters));
  return (row) => `[${writers.map((write, at) => write(row[at]!)).join(",")}]`;
}

/** The .proto file for rows with these columns, and the function that encodes a row as its message. */
export function protobufRows(fields: readonly Field[]): { schema: string; encode(row: Row): Uint8Array } {
  const format = { name: "PROTOBUF_NOSR" } as const;
  checkFormat(format, "value", fields);
  const { serialize } = protobufCodec(format, fields);
  const { text } = mappingOf(format).format.parse(ownSchema(format, fields).text, []);
  return { schema: text, encode: (row) => serialize(row) as Uint8Array };
}
