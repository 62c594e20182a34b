// Parses literals and intervals.
import { SqlError } from "../errors.ts";
import { call, operator, symbol } from "./calls.ts";
import { binaryValue, stringValue } from "./literals.ts";
import { parseOperand } from "./operands.ts";
import type { Reader } from "./reader.ts";
import { placeOf, type Token } from "./token.ts";
import type { ExpressionNode } from "./tree.ts";

/** Reads a literal. Returns null if none comes next. */
export function parseLiteral(reader: Reader): ExpressionNode | null {
  const { token } = reader;
  const at = placeOf(token, token);
  if (token.kind === "number") {
    reader.next();
    return { kind: "number", text: token.text, at };
  }
  if (token.kind === "string") return parseText(reader);
  if (token.kind === "binary") return parseBinaryLiteral(reader);
  switch (token.key) {
    case "TRUE":
    case "FALSE":
      reader.next();
      return { kind: "boolean", value: token.key === "TRUE", at };
    case "NULL":
      reader.next();
      return { kind: "null", at };
    case "UNKNOWN":
      reader.next();
      return { kind: "cast", value: { kind: "null", at }, type: { kind: "BOOLEAN", nullable: true }, isTry: false, at };
    case "DATE":
    case "TIME":
    case "TIMESTAMP":
    case "DATETIME":
      return parseDateTime(reader);
    default:
      return null;
  }
}

/** Reads a text literal. Several literals that follow each other are one text, if each of them stands on a line of its own. */
function parseText(reader: Reader): ExpressionNode {
  const start = reader.token;
  const parts = [textToken(reader)];
  while (reader.token.kind === "string" && reader.token.text.startsWith("'")) {
    checkContinued(reader, reader.token);
    parts.push(stringValue(reader.next()));
  }
  return { kind: "string", value: parts.join(""), at: reader.placeFrom(start) };
}

function textToken(reader: Reader): string {
  const token = reader.next();
  if (!reader.is("UESCAPE")) return stringValue(token);
  reader.next();
  const character = reader.token.kind === "string" ? stringValue(reader.next()) : reader.misfit();
  if (!/^[^0-9a-fA-F+'"\s]$/.test(character))
    reader.refuse(
      "The character after UESCAPE must be a single one, and no digit, letter from A to F, quote or blank.",
      token,
    );
  return stringValue(token, character);
}

function parseBinaryLiteral(reader: Reader): ExpressionNode {
  const start = reader.token;
  const parts = [binaryValue(reader.next(), reader.later)];
  while (reader.token.kind === "string" && reader.token.text.startsWith("'")) {
    checkContinued(reader, reader.token);
    const token = reader.next();
    parts.push(binaryValue({ ...token, text: `X${token.text}` }, reader.later));
  }
  return { kind: "binary", value: Uint8Array.from(parts.flatMap((part) => [...part])), at: reader.placeFrom(start) };
}

function checkContinued(reader: Reader, token: Token): void {
  const before = reader.peek(-1);
  if (before.endLine === token.line) {
    reader.later(
      new SqlError(
        "validate",
        "Two strings follow each other. Write || between them, or put the second on a new line.",
        placeOf(token, token),
      ),
    );
  }
}

function parseDateTime(reader: Reader): ExpressionNode | null {
  const { key } = reader.token;
  const isLocal = key === "TIMESTAMP" && reader.peek().key === "WITH";
  if (!isLocal && reader.peek().kind !== "string") return null;
  const start = reader.next();
  if (isLocal) reader.expect("WITH", "LOCAL", "TIME", "ZONE");
  if (reader.token.kind !== "string") reader.misfit();
  const text = stringValue(reader.next());
  const at = reader.placeFrom(start);
  if (key === "DATETIME") reader.later(new SqlError("validate", "There is no type DATETIME. Write TIMESTAMP.", at));
  const type = isLocal ? "TIMESTAMP_LTZ" : key === "DATE" || key === "TIME" ? key : "TIMESTAMP";
  return { kind: "dateTime", type, text, at };
}

const units = ["YEAR", "QUARTER", "MONTH", "WEEK", "DAY", "HOUR", "MINUTE", "SECOND"];
const plurals = new Map(units.map((unit) => [`${unit}S`, unit]));
const lastUnits: Record<string, readonly string[]> = {
  YEAR: ["MONTH"],
  DAY: ["HOUR", "MINUTE", "SECOND"],
  HOUR: ["MINUTE", "SECOND"],
  MINUTE: ["SECOND"],
};

/** Reads `INTERVAL '1 2' DAY TO HOUR`, or `INTERVAL n DAY` with an expression for n. */
export const parseInterval = (reader: Reader): ExpressionNode => reader.decide(2, () => parseIntervalParts(reader));

function parseIntervalParts(reader: Reader): ExpressionNode {
  const start = reader.expect("INTERVAL");
  const isNegative = reader.is("-");
  const signToken = isNegative || reader.is("+") ? reader.next() : null;
  if (reader.token.kind !== "string") {
    const length = parseOperand(reader);
    const value = isNegative ? operator("NEGATE", [length], reader.placeFrom(signToken!)) : length;
    const { unit, at } = parseIntervalUnit(reader);
    return call("INTERVAL", [value, symbol(unit, at)], reader.placeFrom(start));
  }
  const sign = isNegative ? -1 : 1;
  const text = stringValue(reader.next());
  const { unit, precision, fraction } = parseIntervalUnit(reader);
  return { kind: "interval", sign, text, unit, precision, fraction, at: reader.placeFrom(start) };
}

/** Reads the unit of an interval: `DAY(3) TO SECOND(6)`. */
export function parseIntervalUnit(reader: Reader) {
  const start = reader.token;
  const first = parseUnit(reader, units);
  let precision: number | null = null;
  let fraction: number | null = null;
  if (reader.is("(") && reader.peek().kind === "number") {
    reader.next();
    precision = reader.wholeNumber();
    if (first === "SECOND" && reader.take(",")) fraction = reader.wholeNumber();
    reader.expect(")");
  }
  const lasts = lastUnits[first] ?? [];
  if (!reader.is("TO") || !isUnit(reader.peek().key, lasts))
    return { unit: first, precision, fraction, at: reader.placeFrom(start) };
  reader.next();
  const last = parseUnit(reader, lasts);
  if (last === "SECOND" && reader.take("(")) {
    fraction = reader.wholeNumber();
    reader.expect(")");
  }
  return { unit: `${first} TO ${last}`, precision, fraction, at: reader.placeFrom(start) };
}

/** Whether the next word is the unit of an interval, as in `(a - b) DAY`. */
export const startsIntervalUnit = ({ token }: Reader): boolean => token.kind === "word" && isUnit(token.key, units);

const isUnit = (key: string, allowed: readonly string[]) => allowed.includes(plurals.get(key) ?? key);

function parseUnit(reader: Reader, allowed: readonly string[]): string {
  if (!isUnit(reader.token.key, allowed)) {
    reader.isOneOf(...allowed);
    reader.misfit();
  }
  const { key } = reader.next();
  return plurals.get(key) ?? key;
}
