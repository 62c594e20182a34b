// Refuses the .proto files that protoc refuses. These checks need the types and features of a file to be known.
import {
  type DescEnum,
  type DescExtension,
  type DescField,
  type DescFile,
  type DescMessage,
  Edition,
  FieldOptions_JSType,
  FieldDescriptorProto_Label as Label,
  FeatureSet_FieldPresence as Presence,
  protoCamelCase,
  ScalarType,
  FieldDescriptorProto_Type as Type,
} from "../base/bufbuild.ts";
import { checkDeclarations, checkDeclared } from "./check-declarations.ts";
import type { Sources } from "./sources.ts";

export function checkFile(file: DescFile, sources: Sources): void {
  const isProto3 = file.edition === Edition.EDITION_PROTO3;
  const numbers = new Map<string, DescExtension>();
  const checkExtension = (extension: DescExtension): void => {
    const { extendee, number } = extension;
    const { proto } = extendee;
    const name = `${extendee.typeName}:${number}`;
    const range = proto.extensionRange.find(({ start, end }) => start <= number && number < end);
    if (range === undefined)
      return sources.fail(`"${extendee.typeName}" does not keep the number ${number} for extensions.`, extension.proto);
    checkDeclared(extension, range, sources);
    const other = numbers.get(name);
    if (other !== undefined)
      sources.fail(`The number ${number} is already used by the extension "${other.typeName}".`, extension.proto);
    numbers.set(name, extension);
    if (isProto3 && !/^google\.protobuf\.\w+Options$/.test(extendee.typeName))
      sources.fail("Extensions in proto3 can only define options.", extension.proto);
    if (extension.proto.label === Label.REQUIRED)
      sources.fail(`The extension "${extension.name}" cannot be required.`, extension.proto);
    if (extension.proto.jsonName !== "" && extension.proto.jsonName !== protoCamelCase(extension.name)) {
      sources.fail("Extensions have no json_name of their own.", extension.proto);
    }
    checkField(extension, file, sources);
  };
  const checkMessage = (message: DescMessage): void => {
    for (const field of message.fields) checkField(field, file, sources);
    checkJsonNames(message, isLenient(message), sources);
    if (message.proto.options?.messageSetWireFormat === true && (message.fields.length > 0 || isProto3)) {
      sources.fail("A message with message_set_wire_format has extensions alone, and none in proto3.", message.proto);
    }
    checkDeclarations(message, sources);
    for (const one of message.nestedEnums) checkEnum(one, sources);
    for (const extension of message.nestedExtensions) checkExtension(extension);
    for (const nested of message.nestedMessages) checkMessage(nested);
  };
  if (file.proto.options?.features?.fieldPresence === Presence.LEGACY_REQUIRED)
    sources.fail("Fields cannot all be required by default.");
  for (const message of file.messages) checkMessage(message);
  for (const one of file.enums) checkEnum(one, sources);
  for (const extension of file.extensions) checkExtension(extension);
}

/** Whether different fields may have the same name in JSON. proto2 allows this, and so does a feature in editions. */
function isLenient(desc: DescMessage): boolean {
  for (let at: DescMessage | undefined = desc; at !== undefined; at = at.parent) {
    const format = at.proto.options?.features?.jsonFormat ?? 0;
    if (format !== 0) return format === 2;
  }
  const format = desc.file.proto.options?.features?.jsonFormat ?? 0;
  return format === 0 ? desc.file.edition === Edition.EDITION_PROTO2 : format === 2;
}

function checkField(field: DescField | DescExtension, file: DescFile, sources: Sources): void {
  const { proto, name } = field;
  const { type, options } = proto;
  const fail = (message: string): never => sources.fail(message, proto);
  if (options !== undefined && file.edition >= Edition.EDITION_2023) {
    if (Object.hasOwn(options, "packed")) fail("Editions have no option packed. Use features.repeated_field_encoding.");
    if (Object.hasOwn(options, "ctype") && file.edition >= Edition.EDITION_2024)
      fail("Edition 2024 has no option ctype.");
  }
  if (field.fieldKind === "map") return checkMap(field, fail);
  const isProto3 = file.edition === Edition.EDITION_PROTO3;
  if (isProto3 && Object.hasOwn(proto, "defaultValue")) fail("proto3 has no defaults.");
  if (
    field.enum !== undefined &&
    !field.enum.open &&
    field.fieldKind === "enum" &&
    field.presence === Presence.IMPLICIT
  ) {
    fail(`"${name}" has no presence, so its enum must be open. "${field.enum.typeName}" is closed.`);
  }
  if (isProto3 && field.enum !== undefined && !field.enum.open)
    fail(`"${field.enum.typeName}" is not an open enum, which proto3 needs.`);
  if (field.presence === Presence.IMPLICIT && Object.hasOwn(proto, "defaultValue"))
    fail("A field without presence has no default.");
  const isRepeated = field.fieldKind === "list";
  const isLong = [Type.INT64, Type.UINT64, Type.SINT64, Type.FIXED64, Type.SFIXED64].includes(type);
  const isText = type === Type.STRING || type === Type.BYTES;
  const isMessage = type === Type.MESSAGE || type === Type.GROUP;
  if (options === undefined) return;
  if (options.packed && (!isRepeated || isText || isMessage))
    fail("Only repeated numbers, bools and enums can be packed.");
  if (options.jstype !== FieldOptions_JSType.JS_NORMAL && !isLong) fail("jstype is for integers of 64 bits.");
  if ((options.lazy || options.unverifiedLazy) && !isMessage) fail("lazy is for messages.");
  const { features } = options;
  if (features === undefined) return;
  if (features.fieldPresence !== 0 && (isRepeated || field.oneof !== undefined || field.kind === "extension")) {
    fail("Repeated fields, extensions and fields of a oneof have no field_presence of their own.");
  }
  if (features.fieldPresence === Presence.IMPLICIT && isMessage) fail("A message always has presence.");
  if (features.repeatedFieldEncoding !== 0 && !isRepeated) fail("repeated_field_encoding is for repeated fields.");
  if (features.repeatedFieldEncoding === 1 && (isText || isMessage))
    fail("Only repeated numbers, bools and enums can be packed.");
  if (features.utf8Validation !== 0 && type !== Type.STRING) fail("utf8_validation is for strings.");
  if (features.messageEncoding !== 0 && !isMessage) fail("message_encoding is for messages.");
}

function checkMap(field: DescField & { fieldKind: "map" }, fail: (message: string) => never): void {
  if (field.mapKind === "enum" && field.enum.values[0]!.number !== 0)
    fail("The first value of an enum in a map must be 0.");
  const features = field.proto.options?.features;
  if (features === undefined) return;
  if (features.fieldPresence !== 0) fail("A map has no field_presence.");
  if (features.messageEncoding !== 0) fail("A map has no message_encoding.");
  if (features.repeatedFieldEncoding === 1) fail("A map cannot be packed.");
  if (features.utf8Validation !== 0 && field.mapKey !== ScalarType.STRING && field.scalar !== ScalarType.STRING)
    fail("utf8_validation is for strings.");
}

function checkJsonNames(message: DescMessage, mayDefaultsMeet: boolean, sources: Sources): void {
  for (const isOwn of [false, true]) {
    const names = new Map<string, DescField>();
    for (const field of message.fields) {
      const byDefault = protoCamelCase(field.name);
      const name = isOwn ? field.jsonName : byDefault;
      const other = names.get(name);
      names.set(name, other ?? field);
      if (other === undefined) continue;
      const isCustom = [field, other].map((one) => isOwn && one.jsonName !== protoCamelCase(one.name));
      if (isOwn && !isCustom.includes(true)) continue;
      if (mayDefaultsMeet && isCustom.includes(false)) continue;
      sources.fail(`"${field.name}" has the JSON name "${name}", which is that of "${other.name}".`, field.proto);
    }
  }
}

function checkEnum(one: DescEnum, sources: Sources): void {
  const { proto, values } = one;
  if (one.open && values[0]!.number !== 0)
    sources.fail(`The first value of the open enum "${one.name}" must be 0.`, values[0]!.proto);
  const byNumber = new Map<number, string>();
  const byJson = new Map<string, { readonly name: string; readonly number: number }>();
  const prefix = one.name.replaceAll("_", "").toLowerCase();
  for (const value of values) {
    const other = byNumber.get(value.number);
    if (other !== undefined && proto.options?.allowAlias !== true) {
      sources.fail(
        `"${value.name}" has the number of "${other}". If both are meant, set the option allow_alias.`,
        value.proto,
      );
    }
    byNumber.set(value.number, value.name);
    const json = pascalName(value.name, prefix);
    const same = byJson.get(json);
    if (same !== undefined && same.number !== value.number) {
      sources.fail(`"${value.name}" and "${same.name}" are one name without the enum's name before them.`, value.proto);
    }
    byJson.set(json, value);
  }
  const alias =
    proto.options !== undefined && Object.hasOwn(proto.options, "allowAlias") ? proto.options.allowAlias : undefined;
  if (alias === false) sources.fail("allow_alias = false says nothing. Remove it.", proto);
  if (alias === true && byNumber.size === values.length)
    sources.fail(`"${one.name}" has allow_alias, but no values with one number.`, proto);
}

/** Removes the enum's name from a value's name: `MY_ENUM_SOME_VALUE` of MyEnum becomes `SomeValue`. */
function pascalName(name: string, prefix: string): string {
  let at = 0;
  let matched = 0;
  for (; at < name.length && matched < prefix.length; at++) {
    if (name[at] === "_") continue;
    if (name[at]!.toLowerCase() !== prefix[matched]) break;
    matched++;
  }
  while (matched === prefix.length && name[at] === "_") at++;
  const rest = matched === prefix.length && at < name.length ? name.slice(at) : name;
  return rest
    .split("_")
    .map((word) => word.charAt(0).toUpperCase() + word.slice(1).toLowerCase())
    .join("");
}
