// A `Serde` whose messages carry the id of their schema. It asks the registry once for each schema that it writes or reads; after that no message waits.
import type { HeadersInput, MessageHeaders, Serde, SerdeContext } from "@blumfeld/client";
import type { Schema, SchemaFormat, SchemaReference } from "@blumfeld/schemas";
import {
  RecentMap,
  type RegisteredSchema,
  RegistryClient,
  type RegistryConnection,
  refuseRules,
  type StoredSchema,
} from "../client/index.ts";
import { type Framed, headerName, headerValue, payloadPrefix, readFrame, type SchemaKey } from "./framing.ts";

export interface SchemaSerdeOptions {
  readonly registry: RegistryClient | RegistryConnection;
  /**
   * The text of the schema that this program writes and reads. Without it, messages are written with the subject's newest schema, and read with the schema that
   * they were written with.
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
}

/** What a serializer does differently for Avro, JSON Schema and Protobuf. */
export interface FormatRules<Value> {
  readonly format: SchemaFormat;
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

interface Writer<Value> {
  readonly encode: (value: Value) => Uint8Array;
  /** The bytes that are written before the encoded value, with the schema's id. Empty if the id is in a header. */
  readonly prefix: Buffer;
  readonly headers: HeadersInput | undefined;
}

const none = Buffer.alloc(0);

export function schemaSerde<Value>(name: string, options: SchemaSerdeOptions, rules: FormatRules<Value>): Serde<Value> {
  const schemas = new SchemaSource(options, rules.format);
  const writers = new Prepared<Writer<Value>>();
  const readers = new Prepared<(payload: Buffer, headerRest: Buffer | null) => Value>();
  const subjectOf = (context: SerdeContext, schema: Schema | null): string =>
    subjectName(options, context, schema, rules);

  async function makeWriter(context: SerdeContext): Promise<Writer<Value>> {
    const own = await schemas.own();
    const registered = await schemas.written(subjectOf(context, own), own);
    refuseRules(registered, "write");
    const schema = own !== null && isOwnWritten(options) ? own : await schemas.parse(registered);
    if (own !== null && schema !== own) checkWritten(schema, own);
    const { encode, indexes } = rules.writer(schema);
    if (options.idIn !== "header") return { encode, prefix: payloadPrefix(registered.id, indexes), headers: undefined };
    if (registered.guid === undefined)
      throw new Error("the Schema Registry gives schemas no GUIDs, which ids in headers need; versions from 8 on do");
    return { encode, prefix: none, headers: { [headerName(context.part)]: headerValue(registered.guid, indexes) } };
  }

  async function makeReader(key: SchemaKey, context: SerdeContext) {
    const registered = await schemas.byKey(key, `${context.topic}-${context.part}`);
    refuseRules(registered, "read");
    return rules.reader(await schemas.parse(registered), await schemas.own());
  }

  const writerKey = (context: SerdeContext): string => `${context.part} ${context.topic}`;
  const frameOf = (bytes: Buffer, context: SerdeContext, message: MessageHeaders): Framed =>
    readFrame(bytes, message.header(headerName(context.part)));
  const readerKey = ({ key }: Framed, context: SerdeContext): string => `${key} ${writerKey(context)}`;

  return {
    name,
    prepareWrite: (_, context) => writers.prepare(writerKey(context), () => makeWriter(context)),
    serialize(value, context) {
      const { encode, prefix } = writers.get(writerKey(context));
      const payload = encode(value);
      if (prefix.length === 0) return payload;
      const bytes = Buffer.allocUnsafe(prefix.length + payload.length);
      bytes.set(prefix);
      bytes.set(payload, prefix.length);
      return bytes;
    },
    headers: (_, context) => writers.get(writerKey(context)).headers,
    prepareRead(bytes, context, message) {
      const frame = frameOf(bytes, context, message);
      return readers.prepare(readerKey(frame, context), () => makeReader(frame.key, context));
    },
    deserialize(bytes, context, message) {
      const frame = frameOf(bytes, context, message);
      return readers.get(readerKey(frame, context))(bytes.subarray(frame.start), frame.headerRest);
    },
  };
}

/**
 * How many functions for encoding a serializer caches at most, and how many for decoding. It needs one for encoding per topic, and one for decoding per topic
 * and schema.
 */
const preparedMax = 1000;

/**
 * Caches a serializer's functions for encoding or for decoding. To create such a function, the serializer has to ask the registry. After that, messages use the
 * function without waiting. If it cannot be created, the next message tries again.
 */
class Prepared<Item> {
  private readonly items = new RecentMap<string, Item>(preparedMax);
  private readonly waiting = new Map<string, Promise<void>>();

  prepare(key: string, make: () => Promise<Item>): Promise<void> | null {
    if (this.items.get(key) !== undefined) return null;
    const known = this.waiting.get(key);
    if (known !== undefined) return known;
    const promise = make()
      .then((item) => {
        this.items.set(key, item);
      })
      .finally(() => this.waiting.delete(key));
    this.waiting.set(key, promise);
    return promise;
  }

  get(key: string): Item {
    const item = this.items.get(key);
    if (item === undefined) throw new Error("the schema is not there yet: wait for prepareWrite or prepareRead first");
    return item;
  }
}

/** Gets the schemas that a serializer needs from the registry. */
class SchemaSource {
  private readonly options: SchemaSerdeOptions;
  private readonly format: SchemaFormat;
  private readonly client: RegistryClient;
  private parsedOwn: Promise<Schema> | undefined;

  constructor(options: SchemaSerdeOptions, format: SchemaFormat) {
    this.options = options;
    this.format = format;
    this.client = options.registry instanceof RegistryClient ? options.registry : new RegistryClient(options.registry);
  }

  /** The program's own schema, or null if it has none. */
  async own(): Promise<Schema | null> {
    const { references = [], schema } = this.options;
    if (schema === undefined) return null;
    this.parsedOwn ??= this.client.resolve(references).then((resolved) => this.format.parse(schema, resolved));
    try {
      return await this.parsedOwn;
    } catch (error) {
      this.parsedOwn = undefined;
      throw error;
    }
  }

  async parse({ references, text, type }: StoredSchema): Promise<Schema> {
    if (type !== this.format.type)
      throw new Error(`the registered schema has the type ${type}, and this serializer is for ${this.format.type}`);
    return this.format.parse(text, await this.client.resolve(references), { isNew: false });
  }

  byKey(key: SchemaKey, subject: string): Promise<StoredSchema> {
    return this.client.schema(key, subject);
  }

  /** The registered schema with which this program writes the messages of a subject. The option `write` decides which one that is. */
  async written(subject: string, own: Schema | null): Promise<RegisteredSchema> {
    const { normalize = false, references = [], schema } = this.options;
    const write = this.options.write ?? (own === null ? "latest" : "register");
    if (write === "latest") return await this.client.version(subject, "latest");
    if (typeof write === "number") return { ...(await this.client.schema(write, subject)), id: write };
    if (typeof write === "object") return await this.client.versionWith(subject, write);
    if (schema === undefined) throw new Error(`"write: ${write}" needs a schema`);
    const wanted = { type: this.format.type, text: schema, references };
    return write === "register"
      ? await this.client.register(subject, wanted, { normalize })
      : await this.client.lookUp(subject, wanted, { normalize });
  }
}

const isOwnWritten = ({ write = "register" }: SchemaSerdeOptions): boolean =>
  write === "register" || write === "look-up";

function subjectName(
  { subject = "topic" }: SchemaSerdeOptions,
  context: SerdeContext,
  schema: Schema | null,
  rules: Pick<FormatRules<never>, "recordName">,
): string {
  if (subject === "topic") return `${context.topic}-${context.part}`;
  if (schema === null) throw new Error("a subject that is named after the record needs a schema");
  const name = rules.recordName(schema);
  if (typeof subject === "function") return subject(context, name);
  return subject === "record" ? name : `${context.topic}-${name}`;
}

/** Throws if the registered schema cannot read everything that the program's own schema writes, because messages would lose data. */
function checkWritten(written: Schema, own: Schema): void {
  const [first] = written.incompatibilitiesWith(own);
  if (first === undefined) return;
  throw new Error(
    `the registered schema cannot read what this program's schema writes: ${first.description}. ${first.remedy}`,
  );
}
