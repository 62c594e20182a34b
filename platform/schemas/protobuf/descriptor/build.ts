// Converts a parsed file to a FileDescriptorProto, as protoc does. Names of types stay as they are written, and options are interpreted later.

import {
  create,
  type DescMessage,
  type DescriptorProto,
  DescriptorProto_ExtensionRangeSchema,
  DescriptorProto_ReservedRangeSchema,
  DescriptorProtoSchema,
  Edition,
  type EnumDescriptorProto,
  EnumDescriptorProto_EnumReservedRangeSchema,
  EnumDescriptorProtoSchema,
  EnumOptionsSchema,
  EnumValueDescriptorProtoSchema,
  EnumValueOptionsSchema,
  ExtensionRangeOptionsSchema,
  type FieldDescriptorProto,
  FieldDescriptorProto_Label,
  FieldDescriptorProto_Type,
  FieldDescriptorProtoSchema,
  FieldOptionsSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileOptionsSchema,
  MessageOptionsSchema,
  MethodDescriptorProtoSchema,
  MethodOptionsSchema,
  OneofDescriptorProtoSchema,
  OneofOptionsSchema,
  type Message as ProtobufMessage,
  protoCamelCase,
  ServiceDescriptorProtoSchema,
  ServiceOptionsSchema,
  SymbolVisibility,
} from "../base/bufbuild.ts";
import { decodeUtf8 } from "../text/cursor.ts";
import type {
  Enum,
  Extend,
  Extensions,
  Field,
  Message,
  Oneof,
  Option,
  ProtoFile,
  Service,
  Visibility,
} from "../text/syntax.ts";
import type { Sources } from "./sources.ts";

/** Options that are interpreted later, when all names that they may use are known. */
export interface PendingOptions {
  readonly target: { options?: ProtobufMessage | undefined };
  readonly schema: DescMessage;
  readonly options: readonly Option[];
  /** The full name of the message, field or other part that has these options. The search for names that the options use starts there. */
  readonly scope: string;
}

export interface BuiltFile {
  readonly proto: FileDescriptorProto;
  readonly sources: Sources;
  readonly pending: readonly PendingOptions[];
  /** The `default` option of each field that has one. Its value depends on the field's type, so it is converted later. */
  readonly defaults: ReadonlyMap<FieldDescriptorProto, Option>;
}

const messageEnd = 2 ** 29;
const messageSetEnd = 2 ** 31 - 1;
const enumEnd = 2 ** 31 - 1;

const scalarTypes: ReadonlyMap<string, FieldDescriptorProto_Type> = new Map([
  ["double", FieldDescriptorProto_Type.DOUBLE],
  ["float", FieldDescriptorProto_Type.FLOAT],
  ["int64", FieldDescriptorProto_Type.INT64],
  ["uint64", FieldDescriptorProto_Type.UINT64],
  ["int32", FieldDescriptorProto_Type.INT32],
  ["fixed64", FieldDescriptorProto_Type.FIXED64],
  ["fixed32", FieldDescriptorProto_Type.FIXED32],
  ["bool", FieldDescriptorProto_Type.BOOL],
  ["string", FieldDescriptorProto_Type.STRING],
  ["bytes", FieldDescriptorProto_Type.BYTES],
  ["uint32", FieldDescriptorProto_Type.UINT32],
  ["sfixed32", FieldDescriptorProto_Type.SFIXED32],
  ["sfixed64", FieldDescriptorProto_Type.SFIXED64],
  ["sint32", FieldDescriptorProto_Type.SINT32],
  ["sint64", FieldDescriptorProto_Type.SINT64],
]);

const labels = {
  optional: FieldDescriptorProto_Label.OPTIONAL,
  required: FieldDescriptorProto_Label.REQUIRED,
  repeated: FieldDescriptorProto_Label.REPEATED,
};

export function buildFile(file: ProtoFile, name: string, sources: Sources): BuiltFile {
  return new Builder(file, sources).build(name);
}

export function joinName(scope: string, name: string): string {
  return scope === "" ? name : `${scope}.${name}`;
}

class Builder {
  readonly #file: ProtoFile;
  readonly #sources: Sources;
  readonly #pending: PendingOptions[] = [];
  readonly #defaults = new Map<FieldDescriptorProto, Option>();

  constructor(file: ProtoFile, sources: Sources) {
    this.#file = file;
    this.#sources = sources;
  }

  build(name: string): BuiltFile {
    const file = this.#file;
    const proto = create(FileDescriptorProtoSchema);
    const scope = file.package ?? "";
    proto.name = name;
    if (file.package !== undefined) proto.package = file.package;
    if (file.syntax === "proto3") proto.syntax = "proto3";
    if (file.edition !== undefined) {
      proto.syntax = "editions";
      proto.edition = file.edition === "2023" ? Edition.EDITION_2023 : Edition.EDITION_2024;
    }
    for (const { path, kind } of file.imports) {
      if (kind === "option") {
        proto.optionDependency.push(path);
        continue;
      }
      if (kind === "public") proto.publicDependency.push(proto.dependency.length);
      if (kind === "weak") proto.weakDependency.push(proto.dependency.length);
      proto.dependency.push(path);
    }
    // Groups in an `extend` block are message types too. So messages and `extend` blocks are handled together, in the order of the text.
    for (const part of [...file.messages, ...file.extends].sort((a, b) => a.at - b.at)) {
      if (part.kind === "message") proto.messageType.push(this.#message(part, scope));
      else this.#extend(part, proto.extension, proto.messageType, scope);
    }
    proto.enumType = file.enums.map((one) => this.#enum(one, scope));
    proto.service = file.services.map((service) => this.#service(service, scope));
    this.#options(proto, FileOptionsSchema, file.options, joinName(scope, "file"));
    return { proto, sources: this.#sources, pending: this.#pending, defaults: this.#defaults };
  }

  #options(
    target: { options?: ProtobufMessage | undefined },
    schema: DescMessage,
    options: readonly Option[],
    scope: string,
  ): void {
    if (options.length > 0) this.#pending.push({ target, schema, options, scope });
  }

  #message(message: Message, outer: string): DescriptorProto {
    const proto = this.#sources.note(create(DescriptorProtoSchema), message);
    const scope = joinName(outer, message.name);
    proto.name = message.name;
    this.#visible(proto, message.visibility);
    const options: Option[] = [];
    const optionals: FieldDescriptorProto[] = [];
    const end = isMessageSet(message) ? messageSetEnd : messageEnd;
    for (const member of message.members) {
      if (member.kind === "message") proto.nestedType.push(this.#message(member, scope));
      else if (member.kind === "enum") proto.enumType.push(this.#enum(member, scope));
      else if (member.kind === "extend") this.#extend(member, proto.extension, proto.nestedType, scope);
      else if (member.kind === "extensions") this.#extensions(member, proto, end, scope);
      else if (member.kind === "option") options.push(member.option);
      else if (member.kind === "oneof") this.#oneof(member, proto, scope);
      else if (member.kind === "field") {
        const field = this.#field(member, proto.nestedType, scope);
        proto.field.push(field);
        if (member.label === "optional" && this.#file.syntax === "proto3") optionals.push(field);
      } else {
        proto.reservedName.push(...member.names);
        for (const range of member.ranges) {
          const behind = range.to === "max" ? end : (range.to ?? range.from) + 1;
          const reserved = create(DescriptorProto_ReservedRangeSchema, { start: range.from, end: behind });
          proto.reservedRange.push(this.#sources.note(reserved, range));
        }
      }
    }
    addHiddenOneofs(proto, optionals);
    this.#options(proto, MessageOptionsSchema, options, scope);
    return proto;
  }

  #visible(proto: DescriptorProto | EnumDescriptorProto, visibility: Visibility | undefined): void {
    if (visibility === undefined) return;
    proto.visibility = visibility === "export" ? SymbolVisibility.VISIBILITY_EXPORT : SymbolVisibility.VISIBILITY_LOCAL;
  }

  #oneof(oneof: Oneof, message: DescriptorProto, scope: string): void {
    const proto = this.#sources.note(create(OneofDescriptorProtoSchema, { name: oneof.name }), oneof);
    const index = message.oneofDecl.push(proto) - 1;
    for (const member of oneof.fields) {
      const field = this.#field(member, message.nestedType, scope);
      field.oneofIndex = index;
      message.field.push(field);
    }
    this.#options(proto, OneofOptionsSchema, oneof.options, joinName(scope, oneof.name));
  }

  #field(field: Field, types: DescriptorProto[], scope: string): FieldDescriptorProto {
    const proto = this.#sources.note(create(FieldDescriptorProtoSchema), field);
    proto.name = field.name;
    proto.number = field.number;
    proto.label = field.mapKey === undefined ? labels[field.label ?? "optional"] : FieldDescriptorProto_Label.REPEATED;
    proto.jsonName = protoCamelCase(field.name);
    if (field.mapKey !== undefined) types.push(this.#mapEntry(field, proto, scope));
    else if (field.group !== undefined) {
      types.push(this.#message(field.group, scope));
      proto.type = FieldDescriptorProto_Type.GROUP;
      proto.typeName = field.group.name;
    } else this.#type(proto, field.type);
    if (field.options.filter(({ name }) => name.length === 1 && name[0]!.name === "json_name").length > 1) {
      this.#sources.fail("A field has one json_name.", proto);
    }
    const options = field.options.filter((option) => !this.#isOwnOption(option, proto));
    this.#options(proto, FieldOptionsSchema, options, joinName(scope, field.name));
    return proto;
  }

  #type(proto: FieldDescriptorProto, type: string): void {
    const scalar = scalarTypes.get(type);
    if (scalar !== undefined) proto.type = scalar;
    else proto.typeName = type;
  }

  /** Whether this is `default` or `json_name`. Both look like options, but are properties of the field itself. */
  #isOwnOption(option: Option, proto: FieldDescriptorProto): boolean {
    const [part] = option.name;
    if (option.name.length !== 1 || part!.isExtension) return false;
    if (part!.name === "default") {
      if (this.#defaults.has(proto)) this.#sources.fail("A field has one default.", proto);
      this.#defaults.set(proto, option);
      return true;
    }
    if (part!.name !== "json_name") return false;
    const text = option.value.kind === "string" ? decodeUtf8(option.value.bytes) : undefined;
    if (text === undefined || /^\[.*\]$/.test(text))
      return this.#sources.fail("json_name must be a string, and none in brackets.", proto);
    proto.jsonName = text;
    return true;
  }

  /** Creates the entry message of a map: in a descriptor, a map is a list of generated messages with a key and a value. */
  #mapEntry(field: Field, proto: FieldDescriptorProto, scope: string): DescriptorProto {
    const camel = protoCamelCase(field.name);
    const name = `${camel.charAt(0).toUpperCase()}${camel.slice(1)}Entry`;
    const entry = this.#sources.note(create(DescriptorProtoSchema, { name, options: { mapEntry: true } }), field);
    const part = (name: string, number: number, type: string): FieldDescriptorProto => {
      const member = create(FieldDescriptorProtoSchema, {
        name,
        number,
        label: FieldDescriptorProto_Label.OPTIONAL,
        jsonName: name,
      });
      this.#type(member, type);
      const features = field.options.filter(
        (option) => option.name[0]!.name === "features" && !option.name[0]!.isExtension,
      );
      this.#options(member, FieldOptionsSchema, features, joinName(scope, field.name));
      return this.#sources.note(member, field);
    };
    entry.field = [part("key", 1, field.mapKey!), part("value", 2, field.type)];
    proto.type = FieldDescriptorProto_Type.MESSAGE;
    proto.typeName = `.${joinName(scope, name)}`;
    return entry;
  }

  #extend(extend: Extend, fields: FieldDescriptorProto[], types: DescriptorProto[], scope: string): void {
    for (const member of extend.fields) {
      const field = this.#field(member, types, scope);
      field.extendee = extend.extendee;
      if (member.label === "optional" && this.#file.syntax === "proto3") field.proto3Optional = true;
      fields.push(field);
    }
  }

  #extensions(extensions: Extensions, message: DescriptorProto, end: number, scope: string): void {
    for (const range of extensions.ranges) {
      const behind = range.to === "max" ? end : (range.to ?? range.from) + 1;
      const proto = this.#sources.note(
        create(DescriptorProto_ExtensionRangeSchema, { start: range.from, end: behind }),
        range,
      );
      message.extensionRange.push(proto);
      this.#options(proto, ExtensionRangeOptionsSchema, extensions.options, scope);
    }
  }

  #enum(one: Enum, outer: string): EnumDescriptorProto {
    const proto = this.#sources.note(create(EnumDescriptorProtoSchema), one);
    proto.name = one.name;
    this.#visible(proto, one.visibility);
    for (const value of one.values) {
      const member = this.#sources.note(
        create(EnumValueDescriptorProtoSchema, { name: value.name, number: value.number }),
        value,
      );
      proto.value.push(member);
      this.#options(member, EnumValueOptionsSchema, value.options, joinName(outer, value.name));
    }
    for (const { ranges, names } of one.reserved) {
      proto.reservedName.push(...names);
      for (const range of ranges) {
        const end = range.to === "max" ? enumEnd : (range.to ?? range.from);
        proto.reservedRange.push(
          this.#sources.note(create(EnumDescriptorProto_EnumReservedRangeSchema, { start: range.from, end }), range),
        );
      }
    }
    this.#options(proto, EnumOptionsSchema, one.options, joinName(outer, one.name));
    return proto;
  }

  #service(service: Service, outer: string): ReturnType<typeof create<typeof ServiceDescriptorProtoSchema>> {
    const proto = this.#sources.note(create(ServiceDescriptorProtoSchema, { name: service.name }), service);
    const scope = joinName(outer, service.name);
    for (const method of service.methods) {
      const member = this.#sources.note(create(MethodDescriptorProtoSchema), method);
      member.name = method.name;
      member.inputType = method.input;
      member.outputType = method.output;
      if (method.isClientStreaming) member.clientStreaming = true;
      if (method.isServerStreaming) member.serverStreaming = true;
      if (method.options !== undefined) member.options = create(MethodOptionsSchema);
      this.#options(member, MethodOptionsSchema, method.options ?? [], joinName(scope, method.name));
      proto.method.push(member);
    }
    this.#options(proto, ServiceOptionsSchema, service.options, scope);
    return proto;
  }
}

/** Whether the message has the old MessageSet format, which allows greater numbers for extensions than other messages do. */
function isMessageSet(message: Message): boolean {
  return message.members.some(
    (member) =>
      member.kind === "option" &&
      member.option.name[0]!.name === "message_set_wire_format" &&
      member.option.value.kind === "word" &&
      member.option.value.text === "true",
  );
}

/** Puts each `optional` field of proto3 into a oneof of its own, which exists only in the descriptor. */
function addHiddenOneofs(message: DescriptorProto, optionals: readonly FieldDescriptorProto[]): void {
  if (optionals.length === 0) return;
  const names = new Set([...message.field, ...message.oneofDecl].map(({ name }) => name));
  for (const field of optionals) {
    let name = field.name.startsWith("_") ? field.name : `_${field.name}`;
    while (names.has(name)) name = `X${name}`;
    names.add(name);
    field.proto3Optional = true;
    field.oneofIndex = message.oneofDecl.push(create(OneofDescriptorProtoSchema, { name })) - 1;
  }
}
