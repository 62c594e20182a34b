// A Protobuf schema as registries know it: its texts, its comparison with others, and its codecs.
import {
  type CodecOptions,
  type Incompatibility,
  type JsonForm,
  type ResolvedReference,
  type Schema,
  type SchemaCodec,
  SchemaError,
  type TaggedPart,
} from "../schema.ts";
import {
  type DescField,
  type DescFile,
  type DescMessage,
  FileDescriptorProtoSchema,
  toBinary,
} from "./base/bufbuild.ts";
import { codecOf } from "./codec/codec.ts";
import { compareFiles } from "./compatibility/compare.ts";
import { type Difference, explain, isRefused } from "./compatibility/differences.ts";
import { cleanDescriptor } from "./descriptor/clean-options.ts";
import { syntaxOf } from "./descriptor/from-descriptor.ts";
import { type LoadedFile, loadFile } from "./descriptor/load.ts";
import { fieldMeta } from "./field-params.ts";
import { jsonFormOfMessage } from "./json-form.ts";
import { findMessage, indexesOf, messageAt } from "./messages.ts";
import { taggedParts } from "./tags.ts";
import { normalFile, withoutExtensions } from "./text/normal.ts";
import type { ProtoFile } from "./text/syntax.ts";
import { writeProtoFile } from "./text/write.ts";

export class ProtobufSchema implements Schema {
  readonly type = "PROTOBUF";
  readonly text: string;
  readonly #loaded: LoadedFile;
  readonly #syntax: ProtoFile;

  constructor(text: string, references: readonly ResolvedReference[]) {
    this.#loaded = loadFile(text, references);
    this.#syntax = this.#loaded.syntax ?? syntaxOf(this.#loaded.desc, this.#loaded.registry);
    this.text = writeProtoFile(this.#syntax);
  }

  /** The descriptor of the schema's .proto file, as protoc would make it. The descriptors of all imported files can be reached from it. */
  get file(): DescFile {
    return this.#loaded.desc;
  }

  /** The comment in the .proto text that documents a message, a field, an enum or one of its values. */
  docOf(part: { readonly proto: object }): string | undefined {
    return this.#loaded.sources.docOf(part.proto);
  }

  /** The parameters of a field in the option `(confluent.field_meta).params`, such as a decimal's scale. */
  paramsOf(field: DescField): Readonly<Record<string, string>> {
    return fieldMeta(field, this.#loaded.registry).params;
  }

  /** The tags of a field in the option `(confluent.field_meta).tags`, also for a field of an imported file. */
  tagsOf(field: DescField): readonly string[] {
    return fieldMeta(field, this.#loaded.registry).tags;
  }

  normalizedText(): string {
    return writeProtoFile(normalFile(syntaxOf(this.#loaded.desc, this.#loaded.registry)));
  }

  textAs(format: string): string {
    if (format === "ignore_extensions") return writeProtoFile(withoutExtensions(this.#syntax));
    if (format !== "serialized") return this.text;
    const descriptor = cleanDescriptor(this.#loaded.desc.proto, this.#loaded.registry);
    return Buffer.from(toBinary(FileDescriptorProtoSchema, descriptor)).toString("base64");
  }

  /** All differences from an older version, including the allowed ones. */
  differencesFrom(old: ProtobufSchema): readonly Difference[] {
    return compareFiles(old.file, this.file);
  }

  incompatibilitiesWith(writer: Schema): readonly Incompatibility[] {
    if (!(writer instanceof ProtobufSchema))
      throw new SchemaError(`A ${writer.type} schema cannot be compared with a PROTOBUF schema.`);
    return this.differencesFrom(writer).filter(isRefused).map(explain);
  }

  fieldNames(): readonly string[] {
    return this.file.messages[0]?.fields.map(({ name }) => name) ?? [];
  }

  taggedParts(): readonly TaggedPart[] {
    return taggedParts(this.#syntax);
  }

  /** Creates the codec of a message type. The writer's schema is not needed: the field numbers in the bytes say which field a value belongs to. */
  codec({ message }: CodecOptions = {}): SchemaCodec {
    return codecOf(findMessage(this.file, this.#loaded.registry, message), this.#loaded.registry);
  }

  /** Converts values of a message type to Protobuf's JSON mapping and back. */
  jsonForm(message?: string): JsonForm {
    return jsonFormOfMessage(findMessage(this.file, this.#loaded.registry, message), this.#loaded.registry);
  }

  /** The description of a message type, by default the first. Throws a SchemaError if the schema has none with this full name. */
  messageType(name?: string): DescMessage {
    return findMessage(this.file, this.#loaded.registry, name);
  }

  /** The indexes that the serializers write before a payload to say which message type it has. Without a name, those of the first type. */
  messageIndexes(message?: string): readonly number[] {
    return indexesOf(findMessage(this.file, this.#loaded.registry, message));
  }

  /** The full name of the message type that these indexes stand for. Serializers write the indexes before each payload: see `messageIndexes`. */
  messageName(indexes: readonly number[]): string {
    return messageAt(this.file, indexes).typeName;
  }
}
