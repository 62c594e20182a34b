// Finds the types that the fields of a file name. Writes the full names of these types and the fields' defaults into the descriptor.

import {
  type DescriptorProto,
  type FieldDescriptorProto,
  FieldDescriptorProto_Label,
  FieldDescriptorProto_Type as Type,
} from "../base/bufbuild.ts";
import { decodeUtf8 } from "../text/cursor.ts";
import type { Option } from "../text/syntax.ts";
import { type BuiltFile, joinName } from "./build.ts";
import { floatOf, integerBounds, printFloat, signedIntegerOf } from "./numbers.ts";
import type { Sources } from "./sources.ts";
import type { Found, Symbols } from "./symbols.ts";

export function linkFile(file: BuiltFile, symbols: Symbols, visible: ReadonlySet<string>): void {
  const { proto, defaults } = file;
  const sources: Sources = file.sources;

  const find = (name: string, from: string, what: string, part: object): Found => {
    const found = symbols.find(name, from, visible, true);
    if (found === undefined)
      sources.fail(
        `"${name}" is not defined.${name.includes(".") ? " The innermost scope with the first part of a name decides." : ""}`,
        part,
      );
    if (found.onlyIn !== undefined && found.onlyIn !== proto.name)
      sources.fail(`"${found.name}" is local to "${found.onlyIn}".`, part);
    if (found.kind !== "message" && (found.kind !== "enum" || what === "message"))
      sources.fail(`"${name}" is not a valid ${what}.`, part);
    return found;
  };

  const linkField = (field: FieldDescriptorProto, scope: string): void => {
    const from = joinName(scope, field.name);
    if (field.extendee !== "") field.extendee = `.${find(field.extendee, from, "message", field).name}`;
    if (field.typeName !== "") {
      const found = find(field.typeName, from, "type", field);
      field.typeName = `.${found.name}`;
      const isGroup = (field.type as number) === Type.GROUP;
      if (isGroup && found.kind !== "message") sources.fail(`"${found.name}" is not a message.`, field);
      if (!isGroup) field.type = found.kind === "enum" ? Type.ENUM : Type.MESSAGE;
    }
    const option = defaults.get(field);
    if (option !== undefined) {
      const value = defaultOf(field, option, (name) =>
        symbols.find(`${field.typeName.slice(0, field.typeName.lastIndexOf("."))}.${name}`, from, visible, false),
      );
      if (typeof value !== "string") sources.fail(value.reason, field);
      field.defaultValue = value;
    }
  };

  const linkMessage = (message: DescriptorProto, outer: string): void => {
    const scope = joinName(outer, message.name);
    for (const field of message.field) linkField(field, scope);
    for (const extension of message.extension) linkField(extension, scope);
    for (const type of message.nestedType) linkMessage(type, scope);
  };

  for (const message of proto.messageType) linkMessage(message, proto.package);
  for (const extension of proto.extension) linkField(extension, proto.package);
  for (const service of proto.service) {
    for (const method of service.method) {
      const from = joinName(joinName(proto.package, service.name), method.name);
      method.inputType = `.${find(method.inputType, from, "message", method).name}`;
      method.outputType = `.${find(method.outputType, from, "message", method).name}`;
    }
  }
}

interface Wrong {
  readonly reason: string;
}

/** A field's default in the text form that descriptors use. */
function defaultOf(
  field: FieldDescriptorProto,
  { value }: Option,
  findValue: (name: string) => Found | undefined,
): string | Wrong {
  const { type } = field;
  const wrong = (expected: string): Wrong => ({ reason: `The default of "${field.name}" must be ${expected}.` });
  if (field.label === FieldDescriptorProto_Label.REPEATED) return { reason: "Repeated fields have no default." };
  if (type === Type.MESSAGE || type === Type.GROUP) return { reason: "Messages have no default." };
  if (type === Type.STRING)
    return value.kind === "string" ? (decodeUtf8(value.bytes) ?? wrong("valid UTF-8")) : wrong("a string");
  if (type === Type.BYTES) return value.kind === "string" ? escapeBytes(value.bytes) : wrong("a string");
  if (value.kind !== "word" && value.kind !== "number")
    return wrong("a number, a bool or the name of a value, as its type is");
  const { text } = value;
  if (type === Type.BOOL) return text === "true" || text === "false" ? text : wrong("true or false");
  if (type === Type.ENUM)
    return findValue(text)?.owner === field.typeName.slice(1) ? text : wrong(`a value of ${field.typeName.slice(1)}`);
  if (type === Type.FLOAT || type === Type.DOUBLE) {
    const number = floatOf(text);
    return number === undefined
      ? wrong("a number")
      : printFloat(type === Type.FLOAT ? Math.fround(number) : number, type === Type.DOUBLE);
  }
  const integer = value.kind === "number" ? signedIntegerOf(text) : undefined;
  const [min, max] = integerBounds.get(type)!;
  return integer === undefined || integer < min || integer > max
    ? wrong(`an integer from ${min} to ${max}`)
    : `${integer}`;
}

const escapes = new Map([
  [10, "\\n"],
  [13, "\\r"],
  [9, "\\t"],
  [34, '\\"'],
  [39, "\\'"],
  [92, "\\\\"],
]);

/** Converts bytes to text, with octal escapes for everything but plain characters. */
export function escapeBytes(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) {
    text +=
      escapes.get(byte) ??
      (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : `\\${byte.toString(8).padStart(3, "0")}`);
  }
  return text;
}
