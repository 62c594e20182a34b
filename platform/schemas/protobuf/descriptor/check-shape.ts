// Refuses descriptors with mistakes that show before it is known what their names refer to: bad names, and numbers that are used twice or reserved. This runs
// before any other code relies on a descriptor.

import {
  type DescriptorProto,
  type EnumDescriptorProto,
  type FieldDescriptorProto,
  type FileDescriptorProto,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "../base/bufbuild.ts";
import { protobufLimits } from "../base/limits.ts";
import type { Sources } from "./sources.ts";

const fieldNumberMax = 2 ** 29 - 1;
/** The highest field number of an extension if the extended message has the option `message_set_wire_format`. */
const messageSetNumberMax = 2 ** 31 - 2;
const identifier = /^[A-Za-z_][A-Za-z0-9_]*$/;
const packageName = /^([A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)*)?$/;
const mapKeyTypes: ReadonlySet<Type> = new Set([
  Type.STRING,
  Type.BOOL,
  ...[
    Type.INT32,
    Type.INT64,
    Type.UINT32,
    Type.UINT64,
    Type.SINT32,
    Type.SINT64,
    Type.FIXED32,
    Type.FIXED64,
    Type.SFIXED32,
    Type.SFIXED64,
  ],
]);
/** The field numbers from the first to the second of these are reserved for Protobuf's own implementations. */
const numbersOfLibraries = [19_000, 19_999] as const;

export function checkShape(file: FileDescriptorProto, sources: Sources): void {
  if (!packageName.test(file.package)) sources.fail(`${JSON.stringify(file.package)} is not a valid package name.`);
  const imports = new Set<string>();
  for (const path of [...file.dependency, ...file.optionDependency]) {
    if (imports.has(path)) sources.fail(`"${path}" is imported twice.`);
    imports.add(path);
    if (imports.size > protobufLimits.filesMax)
      sources.fail(`The file imports more than ${protobufLimits.filesMax} files.`);
  }
  for (const message of file.messageType) checkMessage(message, 1, sources);
  for (const one of file.enumType) checkEnum(one, sources);
  for (const extension of file.extension) checkField(extension, true, sources);
  for (const service of file.service) {
    checkName(service.name, service, sources);
    for (const method of service.method) checkName(method.name, method, sources);
  }
}

function checkName(name: string, part: object, sources: Sources): void {
  if (!identifier.test(name)) sources.fail(`${JSON.stringify(name)} is not a valid name.`, part);
}

function checkMessage(message: DescriptorProto, depth: number, sources: Sources): void {
  if (depth > protobufLimits.typeDepthMax)
    sources.fail(`Messages are nested more than ${protobufLimits.typeDepthMax} levels deep.`, message);
  checkName(message.name, message, sources);
  const byNumber = new Map<number, FieldDescriptorProto>();
  const reserved = new Set(message.reservedName);
  if (reserved.size < message.reservedName.length) sources.fail(`"${message.name}" reserves a name twice.`, message);
  const taken = checkRanges(message, sources);
  for (const field of message.field) {
    checkField(field, false, sources);
    const other = byNumber.get(field.number);
    if (other !== undefined)
      sources.fail(`The number ${field.number} of "${field.name}" is already used by "${other.name}".`, field);
    byNumber.set(field.number, field);
    if (reserved.has(field.name)) sources.fail(`The name "${field.name}" is reserved.`, field);
    const range = rangeAt(taken, field.number);
    if (range !== undefined)
      sources.fail(
        `The number ${field.number} of "${field.name}" is ${range.isExtension ? "kept for extensions" : "reserved"}.`,
        field,
      );
  }
  if (message.options?.mapEntry === true && !mapKeyTypes.has(byNumber.get(1)?.type ?? Type.MESSAGE)) {
    sources.fail("The keys of a map are strings, bools or integers.", message);
  }
  checkOneofs(message, sources);
  for (const extension of message.extension) checkField(extension, true, sources);
  for (const one of message.enumType) checkEnum(one, sources);
  for (const type of message.nestedType) checkMessage(type, depth + 1, sources);
}

interface Taken {
  readonly start: number;
  /** The end of the range: one more than its last number. */
  readonly end: number;
  readonly isExtension: boolean;
}

/**
 * Checks the numbers that a message reserves and those that it leaves to extensions. Returns these ranges sorted by their start. Throws if two of them overlap.
 */
function checkRanges(message: DescriptorProto, sources: Sources): readonly Taken[] {
  const ranges = [
    ...message.reservedRange.map((range) => ({ range, isExtension: false })),
    ...message.extensionRange.map((range) => ({ range, isExtension: true })),
  ];
  const max = message.options?.messageSetWireFormat === true ? messageSetNumberMax : fieldNumberMax;
  for (const { range } of ranges) {
    if (range.start < 1) sources.fail("Numbers of fields are 1 or greater.", range);
    if (range.end <= range.start) sources.fail("A range must end behind its start.", range);
    if (range.end > max + 1) sources.fail(`Numbers of fields are at most ${max}.`, range);
  }
  ranges.sort((a, b) => a.range.start - b.range.start);
  for (const [i, { range }] of ranges.entries()) {
    const next = ranges[i + 1]?.range;
    if (next !== undefined && next.start < range.end) {
      sources.fail(`The range ${next.start} to ${next.end - 1} meets ${range.start} to ${range.end - 1}.`, next);
    }
  }
  return ranges.map(({ range, isExtension }) => ({ start: range.start, end: range.end, isExtension }));
}

function rangeAt(ranges: readonly Taken[], number: number): Taken | undefined {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (ranges[middle]!.end <= number) low = middle + 1;
    else high = middle;
  }
  const range = ranges[low];
  return range !== undefined && range.start <= number ? range : undefined;
}

function checkField(field: FieldDescriptorProto, isExtension: boolean, sources: Sources): void {
  checkName(field.name, field, sources);
  const { number } = field;
  if (number < 1) sources.fail("Numbers of fields are 1 or greater.", field);
  const max = isExtension ? messageSetNumberMax : fieldNumberMax;
  if (number > max) sources.fail(`Numbers of fields are at most ${max}.`, field);
  if (number >= numbersOfLibraries[0] && number <= numbersOfLibraries[1]) {
    sources.fail(
      `The numbers ${numbersOfLibraries[0]} to ${numbersOfLibraries[1]} belong to Protobuf's libraries.`,
      field,
    );
  }
  if (!(field.label in Label)) sources.fail(`"${field.name}" has an unknown label.`, field);
  const type: number = field.type;
  const isNamed = type === Type.ENUM || type === Type.MESSAGE || type === Type.GROUP;
  if (field.typeName === "" ? !(type in Type) || isNamed : type !== 0 && !isNamed && type in Type && hasType(field)) {
    sources.fail(`"${field.name}" needs either a type or the name of one.`, field);
  }
  if (isExtension !== (field.extendee !== ""))
    sources.fail(`"${field.name}" ${isExtension ? "extends nothing" : "cannot extend a message here"}.`, field);
}

/** Whether a type was set. If not, `field.type` would return the first type as its default. */
function hasType(field: FieldDescriptorProto): boolean {
  return Object.hasOwn(field, "type");
}

function checkOneofs(message: DescriptorProto, sources: Sources): void {
  const sizes = message.oneofDecl.map(() => 0);
  let last = -1;
  for (const field of message.field) {
    const index = Object.hasOwn(field, "oneofIndex") ? field.oneofIndex : -1;
    if (index !== -1) {
      if (sizes[index] === undefined) sources.fail(`"${field.name}" belongs to a oneof that does not exist.`, field);
      if (index !== last && sizes[index] > 0)
        sources.fail(`The fields of "${message.oneofDecl[index]!.name}" must stand together.`, field);
      sizes[index]++;
    }
    last = index;
  }
  for (const [index, oneof] of message.oneofDecl.entries()) {
    checkName(oneof.name, oneof, sources);
    if (sizes[index] === 0) sources.fail(`The oneof "${oneof.name}" needs a field.`, oneof);
  }
}

function checkEnum(one: EnumDescriptorProto, sources: Sources): void {
  checkName(one.name, one, sources);
  if (one.value.length === 0) sources.fail(`The enum "${one.name}" needs a value.`, one);
  const reserved = new Set(one.reservedName);
  if (reserved.size < one.reservedName.length) sources.fail(`"${one.name}" reserves a name twice.`, one);
  const ranges = [...one.reservedRange].sort((a, b) => a.start - b.start);
  for (const [i, range] of ranges.entries()) {
    if (range.end < range.start) sources.fail("A range cannot end before its start.", range);
    if (i > 0 && ranges[i - 1]!.end >= range.start)
      sources.fail(`"${one.name}" reserves the number ${range.start} twice.`, range);
  }
  const taken = ranges.map(({ start, end }) => ({ start, end: end + 1, isExtension: false }));
  for (const value of one.value) {
    checkName(value.name, value, sources);
    if (reserved.has(value.name)) sources.fail(`The name "${value.name}" is reserved.`, value);
    if (rangeAt(taken, value.number) !== undefined)
      sources.fail(`The number ${value.number} of "${value.name}" is reserved.`, value);
  }
}
