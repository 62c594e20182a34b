// Interprets options: finds the field or extension that an option's name means, and encodes the value as protoc does.

import {
  BinaryWriter,
  create,
  type DescExtension,
  type DescField,
  type DescMessage,
  Edition,
  FieldDescriptorProto_Label,
  FieldOptions_OptionTargetType,
  fromText,
  mergeFromBinary,
  type Registry,
  FieldDescriptorProto_Type as Type,
  toBinary,
  WireType,
} from "../base/bufbuild.ts";
import { decodeUtf8 } from "../text/cursor.ts";
import type { Option, OptionValue } from "../text/syntax.ts";
import type { PendingOptions } from "./build.ts";
import { floatOf, integerBounds, signedIntegerOf } from "./numbers.ts";
import type { Sources } from "./sources.ts";
import { writeAggregate } from "./text-format.ts";

type OptionField = DescField | DescExtension;

/**
 * Finds an extension by the name that an option uses. `from`: the full name of the message, field or other part that has the option. The search for the name
 * begins there.
 */
export type ExtensionFinder = (name: string, from: string) => DescExtension | undefined;

interface Context {
  readonly sources: Sources;
  readonly edition: Edition;
  /** Finds extensions by their names. Only custom options are extensions, so this is absent while the options of the language itself are interpreted. */
  readonly extensions?: ExtensionFinder;
  readonly registry?: Registry;
}

/**
 * Interprets the options that Protobuf itself defines or, with `isCustom`, the custom ones. Call this first for Protobuf's own options, because they decide how
 * the file is read. Call it again for the custom ones when the file's types are known, because the file itself may define custom options.
 */
export function interpretOptions(pending: readonly PendingOptions[], isCustom: boolean, context: Context): void {
  for (const { target, schema, options, scope } of pending) {
    const writer = new BinaryWriter();
    const set: SetOptions = { whole: new Set(), partly: new Set() };
    let count = 0;
    for (const option of options) {
      if (option.name.some((part) => part.isExtension) !== isCustom) continue;
      writeOption(writer, option, schema, scope, set, context);
      count++;
    }
    target.options ??= create(schema);
    if (count > 0) mergeFromBinary(schema, target.options, writer.finish());
  }
}

/** Fields of the option messages that a .proto file cannot set. */
const hiddenOptions: ReadonlySet<string> = new Set(["uninterpreted_option", "map_entry"]);

function writeOption(
  writer: BinaryWriter,
  option: Option,
  schema: DescMessage,
  scope: string,
  set: SetOptions,
  context: Context,
): void {
  const written = option.name.map(({ name, isExtension }) => (isExtension ? `(${name})` : name)).join(".");
  const fail = (message: string): never => context.sources.fail(message, option);
  const path: OptionField[] = [];
  let message: DescMessage | undefined = schema;
  let key = "";
  for (const part of option.name) {
    if (message === undefined) return fail(`"${written}" has no field "${part.name}", because it is not a message.`);
    const field: OptionField | undefined = part.isExtension
      ? extensionOf(message, part.name, scope, context)
      : message.fields.find(({ name }) => name === part.name);
    if (field === undefined || hiddenOptions.has(field.name)) return fail(`Unknown option "${written}".`);
    path.push(field);
    if (path.length === 1 && field.name === "features" && context.edition < Edition.EDITION_2023)
      return fail("Only editions have features.");
    key += `.${field.number}`;
    const isLast = path.length === option.name.length;
    if (isLast && (set.whole.has(key) || set.partly.has(key))) return fail(`The option "${written}" is already set.`);
    const targets = field.proto.options?.targets ?? [];
    if (targets.length > 0 && !targets.includes(targetOf(schema)))
      return fail(`The option "${written}" cannot stand here.`);
    message = field.fieldKind === "message" || field.fieldKind === "list" ? field.message : undefined;
    if (path.length < option.name.length && field.fieldKind === "list")
      return fail(`"${part.name}" is repeated. Set its elements as a whole.`);
  }
  const last = path.at(-1)!;
  remember(set, key, last, option.value);
  const problem = writeNested(writer, path, 0, option.value, { ...context, scope });
  if (problem !== undefined) fail(`The option "${written}" must be ${problem}.`);
}

const targetTypes = new Map([
  ["FileOptions", FieldOptions_OptionTargetType.TARGET_TYPE_FILE],
  ["ExtensionRangeOptions", FieldOptions_OptionTargetType.TARGET_TYPE_EXTENSION_RANGE],
  ["MessageOptions", FieldOptions_OptionTargetType.TARGET_TYPE_MESSAGE],
  ["FieldOptions", FieldOptions_OptionTargetType.TARGET_TYPE_FIELD],
  ["OneofOptions", FieldOptions_OptionTargetType.TARGET_TYPE_ONEOF],
  ["EnumOptions", FieldOptions_OptionTargetType.TARGET_TYPE_ENUM],
  ["EnumValueOptions", FieldOptions_OptionTargetType.TARGET_TYPE_ENUM_ENTRY],
  ["ServiceOptions", FieldOptions_OptionTargetType.TARGET_TYPE_SERVICE],
  ["MethodOptions", FieldOptions_OptionTargetType.TARGET_TYPE_METHOD],
]);

/** The kind of thing that these options can be set for, such as a file, a message or a field. */
function targetOf(schema: DescMessage): FieldOptions_OptionTargetType {
  return targetTypes.get(schema.name)!;
}

/**
 * The fields that the options of a file, message or other part have set so far. `whole`: those that cannot be set again. `partly`: those that were set only in
 * part and may get further parts. Each entry is the path to a field, written as field numbers with dots between them.
 */
interface SetOptions {
  readonly whole: Set<string>;
  readonly partly: Set<string>;
}

function remember(set: SetOptions, key: string, field: OptionField, value: OptionValue): void {
  for (let end = key.lastIndexOf("."); end > 0; end = key.lastIndexOf(".", end - 1)) set.partly.add(key.slice(0, end));
  if (field.proto.label === FieldDescriptorProto_Label.REPEATED) return;
  if (field.message === undefined || value.kind !== "message") set.whole.add(key);
  else {
    set.partly.add(key);
    for (const part of value.fields) {
      const inner = field.message.fields.find(({ name }) => name === part.name);
      if (inner !== undefined) remember(set, `${key}.${inner.number}`, inner, part.value);
    }
  }
}

function extensionOf(message: DescMessage, name: string, scope: string, context: Context): DescExtension | undefined {
  const extension = context.extensions?.(name, scope);
  return extension?.extendee.typeName === message.typeName ? extension : undefined;
}

interface ValueContext extends Context {
  readonly scope: string;
}

/** Writes a value into the field at the end of `path`. Returns undefined or, if the value is wrong, what it must be. */
function writeNested(
  writer: BinaryWriter,
  path: readonly OptionField[],
  at: number,
  value: OptionValue,
  context: ValueContext,
): string | undefined {
  const field = path[at]!;
  if (at === path.length - 1) return writeValue(writer, field, value, context);
  const isGroup = field.proto.type === Type.GROUP;
  writer.tag(field.number, isGroup ? WireType.StartGroup : WireType.LengthDelimited);
  if (!isGroup) writer.fork();
  const problem = writeNested(writer, path, at + 1, value, context);
  if (isGroup) writer.tag(field.number, WireType.EndGroup);
  else writer.join();
  return problem;
}

function writeValue(
  writer: BinaryWriter,
  field: OptionField,
  value: OptionValue,
  context: ValueContext,
): string | undefined {
  const { type } = field.proto;
  if (type === Type.MESSAGE || type === Type.GROUP) return writeMessage(writer, field, value, context);
  if (type === Type.STRING || type === Type.BYTES) {
    if (value.kind !== "string") return "a string";
    if (type === Type.STRING && decodeUtf8(value.bytes) === undefined) return "valid UTF-8";
    writer.tag(field.number, WireType.LengthDelimited).bytes(value.bytes);
    return undefined;
  }
  if (value.kind !== "word" && value.kind !== "number")
    return "a number, a bool or the name of a value, as its type is";
  const { text } = value;
  if (type === Type.BOOL) {
    if (text !== "true" && text !== "false") return "true or false";
    writer.tag(field.number, WireType.Varint).bool(text === "true");
    return undefined;
  }
  if (type === Type.ENUM) {
    const found = field.enum!.values.find(({ name }) => name === text);
    if (found === undefined) return `a value of ${field.enum!.typeName}, such as ${field.enum!.values[0]?.name}`;
    if (found.number === 0 && field.kind === "field" && field.parent.name === "FeatureSet") return "a known value";
    writer.tag(field.number, WireType.Varint).int32(found.number);
    return undefined;
  }
  return writeNumber(writer, field.number, type, text);
}

function writeNumber(writer: BinaryWriter, number: number, type: Type, text: string): string | undefined {
  if (type === Type.DOUBLE || type === Type.FLOAT) {
    const value = floatOf(text);
    if (value === undefined) return "a number";
    if (type === Type.DOUBLE) writer.tag(number, WireType.Bit64).double(value);
    else writer.tag(number, WireType.Bit32).float(value);
    return undefined;
  }
  const value = signedIntegerOf(text);
  const [min, max] = integerBounds.get(type)!;
  if (value === undefined || value < min || value > max) return `an integer from ${min} to ${max}`;
  if (type === Type.FIXED32) writer.tag(number, WireType.Bit32).fixed32(Number(value));
  else if (type === Type.SFIXED32) writer.tag(number, WireType.Bit32).sfixed32(Number(value));
  else if (type === Type.FIXED64) writer.tag(number, WireType.Bit64).fixed64(value);
  else if (type === Type.SFIXED64) writer.tag(number, WireType.Bit64).sfixed64(value);
  else if (type === Type.SINT32) writer.tag(number, WireType.Varint).sint32(Number(value));
  else if (type === Type.SINT64) writer.tag(number, WireType.Varint).sint64(value);
  else if (type === Type.UINT32 || type === Type.UINT64) writer.tag(number, WireType.Varint).uint64(value);
  else writer.tag(number, WireType.Varint).int64(value);
  return undefined;
}

function writeMessage(
  writer: BinaryWriter,
  field: OptionField,
  value: OptionValue,
  context: ValueContext,
): string | undefined {
  if (value.kind !== "message") return "a message in braces";
  const { registry, extensions, scope } = context;
  const finding = registry && { ...registry, getExtension: (name: string) => extensions?.(name, scope) };
  let bytes: Uint8Array;
  try {
    bytes = toBinary(field.message!, fromText(field.message!, writeAggregate(value), { registry: finding }));
  } catch (error) {
    return `a ${field.message!.typeName}: ${(error as Error).message}`;
  }
  if (field.proto.type === Type.GROUP)
    writer.tag(field.number, WireType.StartGroup).raw(bytes).tag(field.number, WireType.EndGroup);
  else writer.tag(field.number, WireType.LengthDelimited).bytes(bytes);
  return undefined;
}
