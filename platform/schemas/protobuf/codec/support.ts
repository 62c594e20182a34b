// Functions that decoders call for less common things: unknown fields, entries of maps, messages in several parts, and errors.
import { ValueError } from "../../schema.ts";
import { ScalarType } from "../base/bufbuild.ts";
import { protobufLimits } from "../base/limits.ts";
import { setKey } from "./keys.ts";
import { type FieldPlan, type TypePlan, wireOf } from "./plan.ts";
import { cursor, readBytes, readInt32, readVarint } from "./read.ts";
import { readString, readText } from "./read-text.ts";

/** The error for a value that exceeds a limit as a whole, so there is no single wrong field to look for. */
export class BeyondLimit extends ValueError {}

export function tooDeep(): never {
  throw new BeyondLimit(`Messages are nested more than ${protobufLimits.valueDepthMax} levels deep.`);
}

export function tooMuch(): never {
  throw new BeyondLimit(`The value would have more than ${protobufLimits.valuePropertiesMax} properties.`);
}

export function short(type: string): never {
  throw new ValueError(`The bytes end within a field of ${type}, or a length in them is wrong.`);
}

export function missing(field: FieldPlan): never {
  throw new ValueError("The required field is missing.", field.name);
}

/** Skips a field that the schema does not know, and returns the position after it. */
export function skip(buffer: Buffer, position: number, tag: number, end: number, depth: number): number {
  const wire = tag & 7;
  const number = tag >>> 3;
  if (number === 0) throw new ValueError("The bytes hold a field with the number 0.");
  if (wire === 0) {
    readVarint(buffer, position);
    return cursor.p;
  }
  if (wire === 1) return position + 8;
  if (wire === 5) return position + 4;
  if (wire === 2) {
    const length = readVarint(buffer, position) >>> 0;
    return cursor.p + length;
  }
  if (wire !== 3)
    throw new ValueError(
      `The bytes hold a field ${number} of the unknown form ${wire}, or the end of a group that did not start.`,
    );
  if (depth > protobufLimits.valueDepthMax) tooDeep();
  for (let p = position; p < end;) {
    const inner = readVarint(buffer, p) >>> 0;
    p = cursor.p;
    if (inner === ((number << 3) | 4) >>> 0) return p;
    p = skip(buffer, p, inner, end, depth + 1);
  }
  return short("a group");
}

/** The name of an enum's value. If the number has no name: the number itself if the enum is open, undefined if it is closed. */
export function nameOf({ enum: values }: FieldPlan, number: number): string | number | undefined {
  return values!.names.get(number) ?? (values!.desc.open ? number : undefined);
}

export function readEntry(
  map: Record<string, unknown>,
  field: FieldPlan,
  buffer: Buffer,
  start: number,
  end: number,
  depth: number,
): void {
  if (--cursor.room < 0) tooMuch();
  let key: unknown = field.key!.zero;
  let value = zeroOf(field);
  let isKnown = true;
  let p = start;
  while (p < end) {
    const tag = readVarint(buffer, p) >>> 0;
    p = cursor.p;
    if (tag === (8 | field.key!.wire)) {
      key = readScalar(field.key!, field.isText, buffer, p, end);
      p = cursor.p;
    } else if (tag === (16 | wireOf(field))) {
      value = readValue(field, buffer, p, end, depth);
      isKnown = value !== undefined;
      p = cursor.p;
    } else p = skip(buffer, p, tag, end, depth);
  }
  if (p !== end) short(field.desc.parent.typeName);
  if (value === undefined && isKnown) value = field.message!.decode(buffer, end, end, depth + 1, 0);
  // If the value is a number that a closed enum does not have, the whole entry of the map is ignored, like an unknown field.
  if (isKnown) setKey(map, String(key), value);
}

function zeroOf(field: FieldPlan): unknown {
  if (field.enum !== undefined) return nameOf(field, 0);
  return field.scalar?.type === ScalarType.BYTES ? new Uint8Array() : field.scalar?.zero;
}

export function readValue(field: FieldPlan, buffer: Buffer, position: number, end: number, depth: number): unknown {
  if (field.enum !== undefined) return nameOf(field, readInt32(buffer, position) as number);
  if (field.scalar !== undefined) return readScalar(field.scalar, field.isText, buffer, position, end);
  if (field.isGroup) return field.message!.decode(buffer, position, end, depth + 1, field.number);
  const until = readLength(buffer, position, end);
  const value = field.message!.decode(buffer, cursor.p, until, depth + 1, 0);
  cursor.p = until;
  return value;
}

/** Reads the length of a value. Returns the position after the value, and sets `cursor.p` to the position where the value starts. */
export function readLength(buffer: Buffer, position: number, end: number): number {
  const length = readVarint(buffer, position) >>> 0;
  const until = cursor.p + length;
  return until <= end ? until : short("a field with a length");
}

export function readScalar(
  { type, read }: NonNullable<FieldPlan["scalar"]>,
  isText: boolean,
  buffer: Buffer,
  position: number,
  end: number,
): unknown {
  if (read !== undefined) return read(buffer, position);
  const until = readLength(buffer, position, end);
  const slice = type === ScalarType.BYTES ? readBytes : isText ? readText : readString;
  const value = slice(buffer, cursor.p, until);
  cursor.p = until;
  return value;
}

/** Merges two parts of a message: later values replace earlier ones, lists are joined, and messages inside are merged as well. */
export function merge(type: TypePlan, first: unknown, second: unknown): unknown {
  const into = first as Record<string, unknown>;
  const from = second as Record<string, unknown>;
  if (type.merge !== undefined) return type.merge(first, second);
  for (const field of type.fields) {
    if (field.oneof !== undefined) {
      const [old, now] = [into[field.oneof], from[field.oneof]] as { case: string; value: unknown }[];
      if (now?.case !== field.name) continue;
      const isSame = field.message !== undefined && old?.case === field.name;
      into[field.oneof] = isSame ? { case: field.name, value: merge(field.message!, old!.value, now.value) } : now;
      continue;
    }
    const old = into[field.name];
    const now = from[field.name];
    if (field.shape === "list") for (const item of now as unknown[]) (old as unknown[]).push(item);
    else if (field.shape === "map")
      for (const [key, value] of Object.entries(now as object)) setKey(old as Record<string, unknown>, key, value);
    else if (field.message !== undefined && old !== undefined && now !== undefined)
      into[field.name] = merge(field.message, old, now);
    else if (field.presence === "implicit" ? !isZero(now, field) : now !== undefined) into[field.name] = now;
  }
  return into;
}

function isZero(value: unknown, field: FieldPlan): boolean {
  return value instanceof Uint8Array ? value.length === 0 : value === zeroOf(field);
}
