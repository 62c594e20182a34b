// A `Serde` whose messages carry the id of their schema. It asks the registry once for each schema that it writes or reads; after that no message waits.
import type { MessageHeaders, Serde, SerdeContext } from "@blumfeld/client";
import type { Schema, SchemaFormat, SchemaReference } from "@blumfeld/schemas";
import { type Framed, headerName, readFrame, type SchemaKey } from "../client/framing.ts";
import type { RecordRules, RegistryClient, RegistryConnection } from "../client/index.ts";
import { Prepared, PreparedKeys, type Work } from "./prepared.ts";
import { SchemaSource } from "./schema-source.ts";
import { SchemaWriters, subjectName } from "./schema-writers.ts";

export interface SchemaSerdeOptions {
  readonly registry: RegistryClient | RegistryConnection;
  /**
   * The text of the schema that this program writes and reads. Without it, messages are read with the schema that they were written with, and
   * written with the subject's newest schema. If the subject has none, or only an earlier version, a value is written with the schema that it was read with.
   */
  readonly schema?: string;
  /** The registered schemas that `schema` uses. */
  readonly references?: readonly SchemaReference[];
  /**
   * The schema that messages are written with. `register`, the default: `schema`, which is registered if it is new. `look-up`: `schema`, which must be
   * registered already. `latest`: the subject's newest schema, which must be able to read what `schema` writes. A number: the schema with this id. An object:
   * the newest schema whose metadata has these properties.
   */
  readonly write?: "register" | "look-up" | "latest" | number | Readonly<Record<string, string>>;
  /**
   * The subject of a schema. `topic`, the default: `TOPIC-value` or `TOPIC-key`. `record`: the full name of the type that the schema describes, such as an Avro
   * record. `topic-record`: `TOPIC-` and that name. Or a function that returns the subject.
   */
  readonly subject?: "topic" | "record" | "topic-record" | ((context: SerdeContext, recordName: string) => string);
  /** Where messages carry the schema's id. Default: before the payload. When reading, both places are accepted. */
  readonly idIn?: "payload" | "header";
  /** Whether the registry converts schemas to a normal form before it compares them, so that differences without a meaning do not count. Default: false. */
  readonly normalize?: boolean;
  /** Whether a service uses the serde for its users, who must not get clear text by the service's own keys. @internal */
  readonly isInService?: boolean;
}

/** What a serializer does differently for Avro, JSON Schema and Protobuf. */
export interface FormatRules<Value> {
  readonly format: SchemaFormat;
  /** Whether a value that was read without a schema of the program can be written with the one that it was read with. */
  readonly valuesKeepSchemas?: boolean;
  /**
   * Returns the name of the type that the schema describes, such as an Avro record. The name is part of the subject if the option `subject` is `record` or
   * `topic-record`.
   */
  recordName(schema: Schema): string;
  writer(schema: Schema): { readonly encode: (value: Value) => Uint8Array; readonly indexes: Buffer };
  /**
   * Returns the function that reads payloads. `writer`: the schema that the message was written with. `own`: the program's own schema, to which the message is
   * converted.
   */
  reader(writer: Schema, own: Schema | null): (payload: Buffer, headerRest: Buffer | null) => Value;
}

interface Reader<Value> {
  readonly read: (payload: Buffer, headerRest: Buffer | null) => Value;
  readonly decryption: RecordRules | null;
}

export function schemaSerde<Value>(name: string, options: SchemaSerdeOptions, rules: FormatRules<Value>): Serde<Value> {
  const schemas = new SchemaSource(options, rules.format);
  const writers = new SchemaWriters(options, rules, schemas);
  const readers = new Prepared<Reader<Value>>(schemas.isMock);
  const readerKeys = new PreparedKeys();

  function* makeReader(key: SchemaKey, context: SerdeContext): Work<Reader<Value>> {
    const known = yield* schemas.byKey(key, `${context.topic}-${context.part}`);
    const decryption = yield* schemas.rules(
      known.stored,
      () => subjectName(options, context, known.schema, rules),
      "read",
    );
    const own = yield* schemas.own();
    const read = rules.reader(known.schema, own);
    if (own !== null || rules.valuesKeepSchemas !== true) return { read, decryption };
    return { read: (payload, headerRest) => writers.noteRead(read(payload, headerRest), known), decryption };
  }

  const frameOf = (bytes: Buffer, context: SerdeContext, message: MessageHeaders): Framed =>
    readFrame(bytes, message.header(headerName(context.part)));

  /** Returns the function that reads a message, or what has to come first. */
  function findReader({ key: schemaKey }: Framed, context: SerdeContext): Reader<Value> | Promise<void> {
    const key = readerKeys.of(context, schemaKey);
    return readers.find(key) ?? readers.prepare(key, () => makeReader(schemaKey, context)) ?? readers.find(key)!;
  }

  function prepareRead(bytes: Buffer, frame: Framed, context: SerdeContext): Promise<void> | null {
    const found = findReader(frame, context);
    if (!(found instanceof Promise)) return found.decryption?.prepare(bytes, frame.start, frame.headerRest) ?? null;
    // The record's memory may be used again meanwhile.
    const kept = Buffer.from(bytes);
    const headerRest = frame.headerRest && Buffer.from(frame.headerRest);
    return found.then(() => prepareRead(kept, { ...frame, headerRest }, context) ?? undefined);
  }

  return {
    name,
    prepareWrite: (value, context) => writers.prepare(value, context),
    serialize(value, context) {
      const { encode, prefix } = present(writers.find(value, context));
      const payload = encode(value);
      if (prefix.length === 0) return payload;
      const bytes = Buffer.allocUnsafe(prefix.length + payload.length);
      bytes.set(prefix);
      bytes.set(payload, prefix.length);
      return bytes;
    },
    headers: (value, context) =>
      options.idIn === "header" ? present(writers.find(value, context)).headers : undefined,
    prepareRead: (bytes, context, message) => prepareRead(bytes, frameOf(bytes, context, message), context),
    deserialize(bytes, context, message) {
      const frame = frameOf(bytes, context, message);
      const { decryption, read } = present(findReader(frame, context));
      const payload = bytes.subarray(frame.start);
      return read(decryption === null ? payload : decryption.apply(payload, 0, frame.headerRest), frame.headerRest);
    },
  };
}

function present<Item>(found: Item | Promise<void> | null): Item {
  // The next call tries again, and `prepareWrite` or `prepareRead` then reports the error.
  if (found instanceof Promise) found.catch(() => {});
  else if (found !== null) return found;
  throw new Error(
    "the schema is not there yet: wait for prepareWrite or prepareRead first. A serde around this one must pass them on, as list and wrapSerde do",
  );
}
