// The serdes of a query's topics and stores. Internal ones take the formats of the sources, as in ksqlDB.

import { type Serde, string } from "@blumfeld/client";
import type { RegistryClient } from "@blumfeld/registry/client";
import type { Row } from "@blumfeld/sql/values";
import { sessionWindowed, timeWindowed } from "@blumfeld/streams";
import { type Field, keyColumns, valueColumns } from "../../base/columns.ts";
import { SqlError } from "../../base/errors.ts";
import type { Source } from "../../catalog/source.ts";
import { checkFormat, type Format, rowSerde, wrappings } from "../../formats/index.ts";
import type { QueryRun } from "../base/environment.ts";
import type { Slot } from "../base/layout.ts";
import type { Key, KeyShape } from "./relation.ts";

export interface RecordSerdes {
  readonly key: Serde<Key>;
  readonly value: Serde<Row>;
}

export const jsonFormat: Format = { name: "JSON" };

export const keyShapeOf = ({ columns, formats, window }: Source): KeyShape => ({
  fields: keyColumns(columns),
  format: formats.key,
  window,
});

/** The serde of a STRING key in the format KAFKA. It reads a plain string, without a row around it (see `Key`). */
const textKeys: Serde<string | Row> = {
  ...string(),
  serialize: (key) => (typeof key === "string" ? key : (key[0] as string)),
};

/** Wraps a serde of rows, so that it also writes a key that is a plain string (see `Key`). */
function acceptingStringKeys(serde: Serde<Row>): Serde<string | Row> {
  const rowOf = (key: string | Row) => (typeof key === "string" ? [key] : key);
  return {
    ...copySerde(serde),
    serialize: (key, context) => serde.serialize(rowOf(key), context),
    headers: serde.headers && ((key, context) => serde.headers!(rowOf(key), context)),
    prepareWrite: serde.prepareWrite && ((key, context) => serde.prepareWrite!(rowOf(key), context)),
  };
}

/** Returns the serde of a key with these columns, and with its window if it has one. A session has no `sizeMs`. */
export function keySerde({ fields, format, window }: KeyShape, registry: RegistryClient | null): Serde<Key> {
  const isText = format.name === "KAFKA" && fields[0]?.type.kind === "VARCHAR";
  const inner = isText ? textKeys : acceptingStringKeys(rowSerde(format, "key", fields, registry));
  if (window === null) return inner as Serde<Key>;
  return (window.sizeMs === null ? sessionWindowed(inner) : timeWindowed(inner, window.sizeMs)) as Serde<Key>;
}

/** The serdes of a source's own topic. `isUsed` says which value columns the rows must have: by default, all. */
export function sourceSerdes(
  source: Source,
  registry: RegistryClient | null,
  isUsed?: (place: number) => boolean,
): RecordSerdes {
  const value = rowSerde(source.formats.value, "value", valueColumns(source.columns), registry, { isUsed });
  return { key: keySerde(keyShapeOf(source), registry), value: nullable(value) };
}

const nullable = (serde: Serde<Row>): Serde<Row> => ({ ...copySerde(serde), isNullable: true });

/** Copies a serde with its methods bound to it, so that the copy can be spread and changed. */
function copySerde(serde: Serde<Row>): Serde<Row> {
  return {
    name: serde.name,
    serialize: serde.serialize.bind(serde),
    deserialize: serde.deserialize.bind(serde),
    headers: serde.headers?.bind(serde),
    prepareRead: serde.prepareRead?.bind(serde),
    prepareWrite: serde.prepareWrite?.bind(serde),
  };
}

export function canHold(format: Format, part: "key" | "value", fields: readonly Field[]): boolean {
  try {
    checkFormat(format, part, fields);
    return true;
  } catch (error) {
    if (error instanceof SqlError) return false;
    throw error;
  }
}

/**
 * Returns the format for a key with this number of columns. If the format can write a single column either alone
 * (`bare`) or in a record (`wrapped`), it is set to write it alone: in JSON, the key is `1` and not `{"ID":1}`.
 */
export function withKeyWrapping({ wrapsSingle: _, ...format }: Format, columnCount: number): Format {
  const { bare, wrapped } = wrappings(format.name);
  return columnCount === 1 && bare && wrapped ? { ...format, wrapsSingle: false } : format;
}

/** The key of internal topics and stores: in the source's format, or in JSON if that format cannot hold it. */
export function internalKey({ fields, format: { schemaId: _, ...format }, window }: KeyShape): KeyShape {
  const own = withKeyWrapping(format, fields.length);
  return { fields, window, format: canHold(own, "key", fields) ? own : withKeyWrapping(jsonFormat, fields.length) };
}

/** Returns a source's value format without what applies only to the source's own topic, such as a schema id. */
export const internalValueFormat = ({ delimiter, name, nullableRepresentation }: Format): Format => ({
  name,
  delimiter,
  nullableRepresentation,
});

/**
 * Returns the serdes of a store or a repartition topic. Its values have `format`, or JSON if that cannot hold the
 * fields.
 */
export function internalSerdes(
  key: KeyShape,
  format: Format,
  fields: readonly Field[],
  { limits, registry }: Pick<QueryRun, "limits" | "registry">,
): RecordSerdes {
  // KAFKA has no way to tell a row whose only column is null from a deleted row.
  const valueFormat = format.name !== "KAFKA" && canHold(format, "value", fields) ? format : jsonFormat;
  const value = nullable(rowSerde(valueFormat, "value", fields, registry));
  return { key: keySerde(internalKey(key), registry), value: withSizeLimit(value, limits?.stateBytesMax) };
}

/**
 * Returns the serdes with which a query writes its results to `topic`. That is the sink's topic, except while a table
 * is rebuilt, when it is a temporary staging topic. The staged records are later copied to the sink's topic byte for
 * byte, so their schemas are registered under the sink's subjects in both cases.
 */
export function sinkSerdes(sink: Source, { limits, registry }: QueryRun, topic: string): RecordSerdes {
  const serdes = sourceSerdes(sink, registry);
  const value = withSizeLimit(serdes.value, limits?.sinkBytesMax);
  if (topic === sink.topic) return { key: serdes.key, value };
  return { key: forTopic(serdes.key, sink.topic), value: forTopic(value, sink.topic) };
}

/** Makes a serde act as if it wrote to this topic, so that it uses that topic's subjects. */
function forTopic<Value>(serde: Serde<Value>, topic: string): Serde<Value> {
  return {
    ...serde,
    serialize: (value, { part }) => serde.serialize(value, { topic, part }),
    headers: serde.headers && ((value, { part }) => serde.headers!(value, { topic, part })),
    prepareWrite: serde.prepareWrite && ((value, { part }) => serde.prepareWrite!(value, { topic, part })),
  };
}

/** A string needs at most this many bytes of UTF-8 for each unit of its `length`. */
const unitBytesMax = 3;

/**
 * Makes a serde throw for a row of more than `bytesMax`. The brokers would refuse that row later, when a changelog or a
 * transaction can no longer skip it.
 */
function withSizeLimit(serde: Serde<Row>, bytesMax: number | undefined): Serde<Row> {
  if (bytesMax === undefined) return serde;
  const serialize: Serde<Row>["serialize"] = (row, context) => {
    const encoded = serde.serialize(row, context);
    // `encoded` may be a string. Counting its bytes takes time, so that is skipped if it fits even in the worst case.
    if (encoded === null || encoded.length * unitBytesMax <= bytesMax) return encoded;
    const bytes = Buffer.byteLength(encoded);
    if (bytes <= bytesMax) return encoded;
    throw new RangeError(
      `the row has ${bytes} bytes, and the limit is ${bytesMax}. Make it smaller, or raise max.request.size and the topics' max.message.bytes`,
    );
  };
  return { ...serde, serialize };
}

/** Whether a format finds columns by their names, so that stored rows stay readable when a query's columns change. */
export const findsByName = ({ name }: Format): boolean => ["JSON", "JSON_SR", "AVRO"].includes(name);

/** The format of a store in which CREATE OR REPLACE may add columns anywhere. */
export const formatAllowingInsertedColumns = (format: Format): Format => (findsByName(format) ? format : jsonFormat);

/** The format of a store in which CREATE OR REPLACE may add columns at the end. */
export const formatAllowingAppendedColumns = (format: Format): Format =>
  format.name === "DELIMITED" ? jsonFormat : format;

/**
 * Returns the fields of these columns in internal topics. In a join, a name begins with the alias of its source. A name
 * that occurs again gets its index as a suffix.
 */
export function storedFields(slots: readonly Slot[], isJoined: boolean): Field[] {
  const names = slots.map(({ name, source }) => (isJoined && source !== null ? `${source}_${name}` : name));
  return slots.map(({ type }, index) => {
    const name = names[index]!;
    return { name: names.indexOf(name) === index ? name : `${name}_${index}`, type };
  });
}
