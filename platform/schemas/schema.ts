// What Avro, JSON Schema and Protobuf have in common. A format parses a text into a `Schema`. A schema writes itself as text, is compared with others and
// creates codecs.

import type { Outline } from "./outline/index.ts";
import type { Steps } from "./steps.ts";

export type SchemaType = "AVRO" | "JSON" | "PROTOBUF";

/** A schema's reference to another registered schema. `name`: what the schema's text calls the other schema, for example in an import. */
export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

/**
 * A reference with the text of the schema that it leads to. A list of these also contains the references of the referenced schemas. Each schema in the list
 * comes after those that it refers to.
 */
export interface ResolvedReference extends SchemaReference {
  readonly text: string;
}

export interface SchemaFormat {
  readonly type: SchemaType;
  /**
   * Parses a schema. Throws a `SchemaError` if the text is not a valid schema or exceeds a limit. Stored schemas are parsed with `isNew: false`, which leaves
   * out the checks that registries added later.
   */
  parse(text: string, references: readonly ResolvedReference[], options?: { readonly isNew?: boolean }): Schema;
}

export interface Schema {
  readonly type: SchemaType;
  /** The schema's text as a registry returns it. */
  readonly text: string;
  /** The text of the schema's normal form, for requests with `normalize=true`. */
  normalizedText(): string;
  /** The text in a format that a request names (`resolved`, `serialized`, `ignore_extensions`). An unknown format gives `text`. */
  textAs(format: string): string;
  /** The reasons why this schema cannot read what was written with `writer`. Empty if it can. Both schemas must have the same format, such as Avro. */
  incompatibilitiesWith(writer: Schema, options?: CompatibilityOptions): readonly Incompatibility[];
  /** The same as `incompatibilitiesWith`, in steps. Only formats whose comparison may take long have this method. */
  comparisonWith?(writer: Schema, options?: CompatibilityOptions): Steps<readonly Incompatibility[]>;
  /** Describes the differences from `writer` that registries call compatible although they change what values mean. */
  warningsAbout?(writer: Schema): readonly string[];
  /** The names of the outermost fields: those of the record, of the object, or of the first message. */
  fieldNames(): readonly string[];
  /** The parts of the schema that have tags, such as `PII`. Only tags in the schema's text count, and not those in its metadata. */
  taggedParts(): readonly TaggedPart[];
  /** Encodes and decodes values of this schema. */
  codec(options?: CodecOptions): SchemaCodec;
}

export interface TaggedPart {
  /** The path of the tagged part in the schema, as registries write it, such as `shop.Order.email`. */
  readonly path: string;
  readonly kind: "record" | "field";
  readonly tags: readonly string[];
}

export interface CompatibilityOptions {
  /** Confluent's `compatibilityPolicy`, which only JSON Schema uses. LENIENT assumes that writers do not write properties that their schema does not name. */
  readonly policy?: "STRICT" | "LENIENT";
  /**
   * Which of the two schemas is the new one, which somebody wants to register. Descriptions of differences call this schema the new one, and suggestions say
   * how to change it. Default: "reader", the schema whose method `incompatibilitiesWith` is called.
   */
  readonly changed?: "reader" | "writer";
}

export interface Incompatibility {
  /** The name that registries use for this type of difference, such as `READER_FIELD_MISSING_DEFAULT_VALUE`. */
  readonly errorType: string;
  /** The place of the difference in the schema, as registries write it. */
  readonly path: string;
  readonly description: string;
  readonly additionalInfo?: string;
  /** A suggestion for users: how the new schema could be changed so that it is compatible. */
  readonly remedy: string;
}

export interface CodecOptions {
  /** The schema that the bytes were written with. They are decoded to values of the codec's own schema. */
  readonly writer?: Schema;
  /** Only for Protobuf: the full name of the message type. Default: the first one. */
  readonly message?: string;
  /** Only for JSON Schema: also check values when they are decoded. In the other formats, bytes that do not fit cannot be read anyway. */
  readonly isDecodedValueChecked?: boolean;
  /** Only for JSON Schema: also check `format`, such as `date-time`. Default: it is only an annotation. */
  readonly areFormatsChecked?: boolean;
}

export interface SchemaCodec {
  /** Encodes a value. If the value does not fit the schema, throws a `ValueError` that names the wrong field. */
  encode(value: unknown): Uint8Array;
  decode(bytes: Uint8Array): unknown;
  /**
   * Returns a description of the encoded values, with which `OutlineCheck` can check them without decoding them. Null if there is none, as with JSON Schema.
   */
  outline?(): Outline | null;
}

/** Converts values of one schema between JSON text and the bytes in which they are stored. See `jsonFormOf`. */
export interface JsonForm {
  /** Encodes the value that the text stands for. Throws a `ValueError` if it does not fit the schema. */
  encode(text: string): Uint8Array;
  /** Decodes a value, and returns it as JSON text. */
  decode(bytes: Uint8Array): string;
  /** Only for Avro: like `decode`, but returns plain JSON instead of Avro's JSON encoding. */
  decodePlain?(bytes: Uint8Array): string;
}

/** Thrown if a text is not a valid schema of its format, or exceeds a limit. */
export class SchemaError extends Error {
  override readonly name = "SchemaError";
  /** The place of the mistake in the schema's text: a JSON path, or `line:column`. */
  readonly path: string;
  readonly #missing: string | null;

  constructor(message: string, path = "", missing: string | null = null) {
    super(message);
    this.path = path;
    this.#missing = missing;
  }

  /** The name of another schema that this one uses and that no reference has. Null for any other mistake. */
  get missing(): string | null {
    return this.#missing;
  }
}

/** Thrown if a value does not fit its schema, or if bytes are not a value of it. */
export class ValueError extends Error {
  override readonly name = "ValueError";
  /** The path of the wrong field in the value, such as `order.items[3].price`. */
  readonly path: string;

  constructor(message: string, path = "") {
    super(message);
    this.path = path;
  }
}
