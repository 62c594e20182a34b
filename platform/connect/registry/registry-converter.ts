// What the converters with a Schema Registry have in common. Each record begins with the id of its schema. The registry is asked once for each schema and
// topic; after that no record waits.
import { RecentMap, RegistryCallError, type RegistryClient, refuseRules } from "@blumfeld/registry/client";
import { payloadPrefix } from "@blumfeld/registry/framing";
import type { Schema as RegisteredFormat, SchemaFormat } from "@blumfeld/schemas";
import type { ConverterContext, RecordPart, RunningConverter, SchemaAndValue } from "../api/conversion.ts";
import { checkValue } from "../data/check-value.ts";
import { DataError } from "../data/data-error.ts";
import type { Schema } from "../data/schema.ts";
import { RegistryAway } from "./registry-away.ts";
import { type RegistryConverterSettings, registryClient, subjectNamer } from "./settings.ts";

/** How Connect's schemas and data look in Avro, JSON Schema or Protobuf. */
export interface FormatMapping {
  readonly format: SchemaFormat;
  /** Returns the schema's text, and the name of the record that it describes, if it has one. */
  textOf(schema: Schema): { readonly text: string; readonly recordName: string | null };
  /** Returns the function that encodes values of this Connect schema with the registered schema. */
  writer(schema: Schema, written: RegisteredFormat): (value: unknown) => Uint8Array;
  /** Returns the function that reads what follows the schema's id in a record. */
  reader(written: RegisteredFormat): (payload: Buffer) => SchemaAndValue;
}

/**
 * A format that is loaded when the first record needs it. The libraries of all formats together are large, and most workers use one of them or none.
 */
export interface LazyFormat {
  readonly type: SchemaFormat["type"];
  load(): Promise<FormatMapping>;
}

interface Writer {
  readonly prefix: Buffer;
  readonly encode: (value: unknown) => Uint8Array;
}
type Reader = ReturnType<FormatMapping["reader"]>;

export function registryConverter(
  settings: RegistryConverterSettings,
  part: RecordPart,
  format: LazyFormat,
): RunningConverter {
  if (settings.get("use.latest.version"))
    throw new Error("use.latest.version=true is not supported; remove it, and the schema of the data is used");
  return new RegistryRunningConverter(settings, part, format);
}

class RegistryRunningConverter implements RunningConverter {
  readonly #client: RegistryClient;
  readonly #settings: RegistryConverterSettings;
  readonly #subjectOf: (topic: string, recordName: string | null) => string;
  readonly #part: RecordPart;
  readonly #format: LazyFormat;
  readonly #writers = new WeakMap<Schema, Map<string, Writer>>();
  readonly #readers: RecentMap<number, Reader>;
  readonly #waiting = new Map<unknown, Promise<void>>();

  constructor(settings: RegistryConverterSettings, part: RecordPart, format: LazyFormat) {
    this.#client = registryClient(settings);
    this.#settings = settings;
    this.#subjectOf = subjectNamer(settings, part);
    this.#part = part;
    this.#format = format;
    this.#readers = new RecentMap(settings.get("schemas.cache.config"));
  }

  prepareWrite({ schema, value }: SchemaAndValue, { topic }: ConverterContext): Promise<void> | null {
    if (schema === null || value === null) return null;
    if (this.#writers.get(schema)?.has(topic) === true) return null;
    return this.#once(schema, () => this.#makeWriter(schema, topic));
  }

  async #makeWriter(schema: Schema, topic: string): Promise<void> {
    const mapping = await this.#format.load();
    const { recordName, text } = mapping.textOf(schema);
    const subject = this.#subjectOf(topic, recordName);
    const wanted = { type: this.#format.type, text, references: [] };
    const normalize = this.#settings.get("normalize.schemas");
    const registered = this.#settings.get("auto.register.schemas")
      ? await this.#client.register(subject, wanted, { normalize })
      : await this.#client.lookUp(subject, wanted, { normalize });
    refuseRules(registered, "write");
    // This prefix contains only the schema's id. In Protobuf, the message indexes follow the id, and `encode` writes these together with the payload.
    const prefix = payloadPrefix(registered.id, Buffer.alloc(0));
    const encode = mapping.writer(
      isChangeEvent(schema) ? keepingNulls(schema) : schema,
      mapping.format.parse(text, []),
    );
    const known = this.#writers.get(schema) ?? new Map<string, Writer>();
    this.#writers.set(schema, known.set(topic, { prefix, encode }));
  }

  fromData({ schema, value }: SchemaAndValue, { topic }: ConverterContext): Uint8Array | null {
    if (value === null || value === undefined) return null;
    if (schema === null)
      throw new DataError(`data without a schema cannot be written as ${this.#format.type}; use JsonConverter`);
    const writer = this.#writers.get(schema)?.get(topic);
    if (writer === undefined) throw new Error("the schema's id is not there yet: wait for prepareWrite first");
    try {
      return Buffer.concat([writer.prefix, writer.encode(value)]);
    } catch (error) {
      // If the value does not fit Connect's schema, `checkValue` throws an error that names the wrong field. Otherwise the error of the Avro, JSON Schema or
      // Protobuf encoder is thrown.
      checkValue(schema, value);
      throw error;
    }
  }

  prepareRead(bytes: Buffer | null, { topic }: ConverterContext): Promise<void> | null {
    const id = bytes === null ? null : idOf(bytes);
    if (id === null || this.#readers.get(id) !== undefined) return null;
    return this.#once(id, async () => {
      const stored = await this.#client.schema(id, `${topic}-${this.#part}`);
      refuseRules(stored, "read");
      const { type } = this.#format;
      if (stored.type !== type)
        throw new DataError(`the record has a schema of type ${stored.type}, and this converter reads ${type}`);
      const { format, reader } = await this.#format.load();
      const references = await this.#client.resolve(stored.references);
      this.#readers.set(id, reader(format.parse(stored.text, references, { isNew: false })));
    });
  }

  toData(bytes: Buffer | null): SchemaAndValue {
    if (bytes === null) return { schema: null, value: null };
    const reader = this.#readers.get(idOf(bytes));
    if (reader === undefined) throw new Error("the record's schema is not there yet: wait for prepareRead first");
    return reader(bytes.subarray(5));
  }

  /**
   * Calls `make`, which asks the registry for a schema. If a request for the same schema is already under way, returns the promise of that request instead.
   */
  #once(key: unknown, make: () => Promise<void>): Promise<void> {
    const known = this.#waiting.get(key);
    if (known !== undefined) return known;
    const promise = make()
      .catch((error: unknown) => {
        throw error instanceof RegistryCallError && error.isOutage
          ? new RegistryAway(error.message, { cause: error })
          : error;
      })
      .finally(() => this.#waiting.delete(key));
    this.#waiting.set(key, promise);
    return promise;
  }
}

const isChangeEvent = ({ fields = [], name = "" }: Schema): boolean =>
  name.endsWith("Envelope") && ["before", "after", "op"].every((each) => fields.some((field) => field.name === each));

/**
 * Removes the defaults of optional fields, which would be written in place of null. In a change event, a default is that
 * of the database's column, and null means that the row has NULL there.
 */
function keepingNulls(schema: Schema): Schema {
  const fields = schema.fields?.map((field) => ({ ...field, schema: keepingNulls(field.schema) }));
  return { ...schema, fields, ...(schema.isOptional && { defaultValue: undefined }) };
}

/** Reads the schema's id at the beginning of a key or value. Throws a DataError if there is none. */
function idOf(bytes: Buffer): number {
  if (bytes.length < 5 || bytes[0] !== 0)
    throw new DataError("the record does not begin with the id of a schema; was it written with a Schema Registry?");
  return bytes.readInt32BE(1);
}
