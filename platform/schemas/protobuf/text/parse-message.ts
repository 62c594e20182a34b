// Parses messages and enums with everything inside them.
import { protobufLimits } from "../base/limits.ts";
import type { Cursor } from "./cursor.ts";
import { parseOptionList, parseOptionStatement } from "./parse-options.ts";
import type {
  Enum,
  EnumValue,
  Extend,
  Extensions,
  Field,
  Label,
  Member,
  Message,
  Oneof,
  Option,
  Range,
  Reserved,
  Visibility,
} from "./syntax.ts";

/** The version of the Protobuf language, which the first statement of a file names. It decides which labels are allowed, and whether groups are. */
export type Dialect = "proto2" | "proto3" | "edition";

const int32Max = 2 ** 31 - 1;

export function parseMessage(cursor: Cursor, dialect: Dialect, depth = 1, visibility?: Visibility): Message {
  const { at, doc } = cursor.current;
  cursor.expect("message");
  const name = cursor.word("the name of a message");
  cursor.count();
  const members = parseBody(cursor, dialect, depth);
  return {
    kind: "message",
    at,
    name,
    members,
    ...(doc === undefined ? {} : { doc }),
    ...(visibility === undefined ? {} : { visibility }),
  };
}

function parseBody(cursor: Cursor, dialect: Dialect, depth: number): Member[] {
  if (depth > protobufLimits.typeDepthMax)
    cursor.fail(`Messages are nested more than ${protobufLimits.typeDepthMax} levels deep.`);
  cursor.expect("{");
  const members: Member[] = [];
  while (!cursor.takes("}")) {
    if (!cursor.takes(";")) members.push(parseMember(cursor, dialect, depth));
  }
  return members;
}

function parseMember(cursor: Cursor, dialect: Dialect, depth: number): Member {
  const { at, text } = cursor.current;
  if (cursor.current.kind === "word") {
    switch (text) {
      case "message":
        return parseMessage(cursor, dialect, depth + 1);
      case "enum":
        return parseEnum(cursor, dialect);
      case "extend":
        return parseExtend(cursor, dialect, depth);
      case "reserved":
        return parseReserved(cursor, dialect, 2 ** 29 - 1, false);
      case "extensions":
        return parseExtensions(cursor, dialect);
      case "oneof":
        return parseOneof(cursor, dialect, depth);
      case "option":
        cursor.next();
        return { kind: "option", at, option: parseOptionStatement(cursor) };
    }
    if (dialect === "edition" && (text === "export" || text === "local"))
      return parseVisible(cursor, dialect, depth + 1);
  }
  return parseField(cursor, dialect, depth, "member");
}

/** Parses a message or an enum with `export` or `local` before it. */
export function parseVisible(cursor: Cursor, dialect: Dialect, depth: number): Message | Enum {
  const visibility = cursor.next().text as Visibility;
  if (cursor.is("enum")) return parseEnum(cursor, dialect, visibility);
  return parseMessage(cursor, dialect, depth, visibility);
}

type Place = "member" | "oneof" | "extend";

function parseField(cursor: Cursor, dialect: Dialect, depth: number, place: Place): Field {
  const { at, doc } = cursor.current;
  const label = parseLabel(cursor, dialect, place);
  const { at: typeAt } = cursor.current;
  const type = cursor.path("a type", true);
  if (type === "map" && cursor.is("<")) {
    if (label !== undefined) cursor.fail("A map has no label.", at);
    if (place !== "member")
      cursor.fail(place === "oneof" ? "A oneof cannot hold a map." : "A map cannot be an extension.", at);
    return { ...parseMap(cursor), at, ...(doc === undefined ? {} : { doc }) };
  }
  if (dialect === "proto2" && label === undefined && place !== "oneof") {
    cursor.fail('Expected "required", "optional" or "repeated".', typeAt);
  }
  const field = type === "group" ? parseGroup(cursor, dialect, depth, at) : parseRest(cursor, type);
  const text = doc ?? cursor.behind;
  return { ...field, at, ...(label === undefined ? {} : { label }), ...(text === undefined ? {} : { doc: text }) };
}

function parseLabel(cursor: Cursor, dialect: Dialect, place: Place): Label | undefined {
  const { text, kind } = cursor.current;
  if (kind !== "word" || (text !== "optional" && text !== "required" && text !== "repeated")) return undefined;
  if (place === "oneof") cursor.fail("Fields of a oneof have no label.");
  if (dialect === "proto3" && text === "required") cursor.fail("proto3 has no required fields.");
  if (dialect === "edition" && text !== "repeated")
    cursor.fail(`Editions have no "${text}" fields. Use features.field_presence.`);
  cursor.next();
  return text;
}

function parseRest(cursor: Cursor, type: string): Omit<Field, "at"> {
  cursor.count();
  const name = cursor.word("the name of a field");
  cursor.expect("=");
  const number = cursor.integer("the number of a field", int32Max);
  const options = parseOptionList(cursor);
  cursor.end();
  return { kind: "field", type, name, number, options };
}

function parseMap(cursor: Cursor): Omit<Field, "at"> {
  cursor.expect("<");
  const mapKey = cursor.path("the type of a map's keys");
  cursor.expect(",");
  const type = cursor.path("the type of a map's values", true);
  cursor.expect(">");
  return { ...parseRest(cursor, type), mapKey };
}

function parseGroup(cursor: Cursor, dialect: Dialect, depth: number, at: number): Omit<Field, "at"> {
  if (dialect === "proto3") cursor.fail("proto3 has no groups.", at);
  if (dialect === "edition") cursor.fail("Editions have no groups. Use features.message_encoding = DELIMITED.", at);
  cursor.count();
  const name = cursor.word("the name of a group");
  if (!/^[A-Z]/.test(name)) cursor.fail("The name of a group must start with a capital letter.", at);
  cursor.expect("=");
  const number = cursor.integer("the number of a field", int32Max);
  const options = parseOptionList(cursor);
  const group: Message = { kind: "message", at, name, members: parseBody(cursor, dialect, depth + 1) };
  return { kind: "field", type: "group", group, name: name.toLowerCase(), number, options };
}

function parseOneof(cursor: Cursor, dialect: Dialect, depth: number): Oneof {
  const { at, doc } = cursor.next();
  cursor.count();
  const name = cursor.word("the name of a oneof");
  cursor.expect("{");
  const fields: Field[] = [];
  const options: Option[] = [];
  while (!cursor.takes("}")) {
    if (cursor.takes(";")) continue;
    if (cursor.takes("option")) options.push(parseOptionStatement(cursor));
    else fields.push(parseField(cursor, dialect, depth, "oneof"));
  }
  if (fields.length === 0) cursor.fail(`The oneof "${name}" needs a field.`, at);
  return { kind: "oneof", at, name, fields, options, ...(doc === undefined ? {} : { doc }) };
}

export function parseExtend(cursor: Cursor, dialect: Dialect, depth = 0): Extend {
  const { at } = cursor.expect("extend");
  const extendee = cursor.path("the type to extend", true);
  cursor.expect("{");
  const fields: Field[] = [];
  do fields.push(parseField(cursor, dialect, depth, "extend"));
  while (!cursor.takes("}"));
  return { kind: "extend", at, extendee, fields };
}

function parseExtensions(cursor: Cursor, dialect: Dialect): Extensions {
  const { at } = cursor.next();
  if (dialect === "proto3") cursor.fail("proto3 has no extension ranges.", at);
  const ranges = parseRanges(cursor, 2 ** 29 - 1, false);
  const options = parseOptionList(cursor);
  cursor.end();
  return { kind: "extensions", at, ranges, options };
}

function parseReserved(cursor: Cursor, dialect: Dialect, max: number, mayBeNegative: boolean): Reserved {
  const { at } = cursor.next();
  const names: string[] = [];
  const { kind } = cursor.current;
  const isBare = kind === "word";
  if (kind !== "string" && !isBare) {
    const ranges = parseRanges(cursor, max, mayBeNegative);
    cursor.end();
    return { kind: "reserved", at, ranges, names };
  }
  if (isBare !== (dialect === "edition")) {
    cursor.fail(isBare ? "Reserved names must stand in quotes." : "Reserved names of an edition stand without quotes.");
  }
  do {
    const name = isBare ? cursor.word("a name") : cursor.text("a name in quotes");
    if (!/^[A-Za-z_][A-Za-z0-9_]*$/.test(name))
      cursor.fail(`The reserved name ${JSON.stringify(name)} is not a valid name.`);
    names.push(name);
  } while (cursor.takes(","));
  cursor.end();
  return { kind: "reserved", at, ranges: [], names, ...(isBare ? { isBare } : {}) };
}

function parseRanges(cursor: Cursor, max: number, mayBeNegative: boolean): Range[] {
  const ranges: Range[] = [];
  const bound = (): number =>
    mayBeNegative ? parseSigned(cursor, "a number") : cursor.integer("a field's number", max);
  do {
    cursor.count();
    const { at } = cursor.current;
    const from = bound();
    if (!cursor.takes("to")) ranges.push({ at, from });
    else ranges.push({ at, from, to: cursor.takes("max") ? "max" : bound() });
  } while (cursor.takes(","));
  return ranges;
}

function parseSigned(cursor: Cursor, what: string): number {
  return cursor.takes("-") ? 0 - cursor.integer(what, int32Max + 1) : cursor.integer(what, int32Max);
}

export function parseEnum(cursor: Cursor, dialect: Dialect, visibility?: Visibility): Enum {
  const { at, doc } = cursor.expect("enum");
  cursor.count();
  const name = cursor.word("the name of an enum");
  const values: EnumValue[] = [];
  const options: Option[] = [];
  const reserved: Reserved[] = [];
  cursor.expect("{");
  while (!cursor.takes("}")) {
    if (cursor.takes(";")) continue;
    if (cursor.is("option")) {
      cursor.next();
      options.push(parseOptionStatement(cursor));
    } else if (cursor.is("reserved")) reserved.push(parseReserved(cursor, dialect, int32Max, true));
    else values.push(parseEnumValue(cursor));
  }
  const rest = { ...(doc === undefined ? {} : { doc }), ...(visibility === undefined ? {} : { visibility }) };
  return { kind: "enum", at, name, values, options, reserved, ...rest };
}

function parseEnumValue(cursor: Cursor): EnumValue {
  const { at, doc } = cursor.current;
  cursor.count();
  const name = cursor.word("the name of a value");
  cursor.expect("=");
  const number = parseSigned(cursor, "the number of a value");
  const options = parseOptionList(cursor);
  cursor.end();
  const text = doc ?? cursor.behind;
  return { at, name, number, options, ...(text === undefined ? {} : { doc: text }) };
}
