// Parses options: their names, their values, and the text format inside braces.
import { protobufLimits } from "../base/limits.ts";
import type { Cursor } from "./cursor.ts";
import type { NamePart, Option, OptionField, OptionValue } from "./syntax.ts";

/** Parses `option name = value;`. The word `option` has been taken already. */
export function parseOptionStatement(cursor: Cursor): Option {
  const option = parseOption(cursor);
  cursor.end();
  return option;
}

/** Parses `[name = value, …]` if it is there. */
export function parseOptionList(cursor: Cursor): Option[] {
  const options: Option[] = [];
  if (!cursor.takes("[")) return options;
  do options.push(parseOption(cursor));
  while (cursor.takes(","));
  cursor.expect("]");
  return options;
}

function parseOption(cursor: Cursor): Option {
  cursor.count();
  const { at } = cursor.current;
  const name: NamePart[] = [];
  do {
    const isExtension = cursor.takes("(");
    if (isExtension) {
      name.push({ name: cursor.path("the name of an extension", true), isExtension });
      cursor.expect(")");
    } else name.push({ name: cursor.word("the name of an option"), isExtension });
  } while (cursor.takes("."));
  cursor.expect("=");
  return { at, name, value: cursor.is("{") ? parseMessage(cursor, 1) : parseScalar(cursor) };
}

function parseScalar(cursor: Cursor): OptionValue {
  cursor.count();
  if (cursor.current.kind === "string") return { kind: "string", bytes: cursor.bytes("a value") };
  const minus = cursor.takes("-") ? "-" : "";
  const { kind, text } = cursor.current;
  if (kind === "integer" || kind === "float") {
    cursor.next();
    return { kind: "number", text: minus + text };
  }
  const word = cursor.word("the value of an option");
  if (minus !== "" && !/^(inf|infinity|nan)$/i.test(word)) cursor.fail(`"-${word}" is not a valid number.`);
  return { kind: "word", text: minus + word };
}

function parseMessage(cursor: Cursor, depth: number): OptionValue {
  if (depth > protobufLimits.optionDepthMax) {
    cursor.fail(`The value of the option is nested more than ${protobufLimits.optionDepthMax} levels deep.`);
  }
  cursor.count();
  const close = cursor.takes("<") ? ">" : "}";
  if (close === "}") cursor.expect("{");
  const fields: OptionField[] = [];
  while (!cursor.takes(close)) {
    fields.push(parseField(cursor, depth));
    if (!cursor.takes(",")) cursor.takes(";");
  }
  return { kind: "message", fields };
}

function parseField(cursor: Cursor, depth: number): OptionField {
  const name = cursor.is("[") ? parseBracketedName(cursor) : cursor.word("the name of a field");
  const hasColon = cursor.takes(":");
  if (cursor.is("[")) return { name, value: parseList(cursor, depth + 1) };
  if (cursor.is("{") || cursor.is("<")) return { name, value: parseMessage(cursor, depth + 1) };
  if (!hasColon) cursor.expect(":");
  return { name, value: parseScalar(cursor) };
}

/** Parses `[an.extension]`, or the URL of a type inside an Any. */
function parseBracketedName(cursor: Cursor): string {
  cursor.expect("[");
  let name = cursor.path("the name of an extension");
  while (cursor.takes("/")) name += `/${cursor.path("the name of a type")}`;
  cursor.expect("]");
  return `[${name}]`;
}

function parseList(cursor: Cursor, depth: number): OptionValue {
  cursor.expect("[");
  const items: OptionValue[] = [];
  if (cursor.takes("]")) return { kind: "list", items };
  do items.push(cursor.is("{") || cursor.is("<") ? parseMessage(cursor, depth) : parseScalar(cursor));
  while (cursor.takes(","));
  cursor.expect("]");
  return { kind: "list", items };
}
