// Functions whose arguments are separated by words. In the syntax tree, their calls have the arguments in this order:
//
// | written                                    | arguments                                     |
// | ------------------------------------------ | --------------------------------------------- |
// | EXTRACT(unit FROM t)                       | symbol, t                                     |
// | FLOOR(t TO unit), CEIL(t TO unit)          | t, symbol                                     |
// | TIMESTAMPADD(unit, n, t)                   | symbol, n, t                                  |
// | TIMESTAMPDIFF(unit, t, u)                  | symbol, t, u                                  |
// | TRIM(BOTH s FROM t)                        | symbol, s, t. BOTH and a space if left out    |
// | POSITION(s IN t FROM n)                    | s, t, n                                       |
// | SUBSTRING(t FROM n FOR m)                  | t, n, m                                       |
// | OVERLAY(t PLACING s FROM n FOR m)          | t, s, n, m                                    |
// | TRANSLATE(t USING c), CONVERT(t USING c)   | t, symbol                                     |
//
// The JSON functions are in `json-calls.ts`.
import { between, type SpecialCall, symbol } from "./calls.ts";
import { parseExpression } from "./expressions.ts";
import { parseFunctionCall, parsePath } from "./function-calls.ts";
import { jsonCalls } from "./json-calls.ts";
import { nameValue, type Reader } from "./reader.ts";
import { placeOf } from "./token.ts";
import type { ExpressionNode } from "./tree.ts";
import { parseDataType } from "./types.ts";

/** Reads a unit of time, such as DAY. Any name is taken here: units such as MILLENNIUM are only checked together with the types. */
function parseUnit(reader: Reader): ExpressionNode {
  const isUnit = reader.isOneOf("SECOND", "MINUTE", "HOUR", "DAY", "MONTH", "YEAR");
  if (!isUnit && !reader.isName()) reader.misfit();
  const token = reader.next();
  return symbol(nameValue(token).toUpperCase(), placeOf(token, token));
}

function parseCast(reader: Reader): ExpressionNode {
  const start = reader.next();
  reader.expect("(");
  const value = parseExpression(reader);
  reader.expect("AS");
  const type = parseDataType(reader);
  reader.expect(")");
  return { kind: "cast", value, type, isTry: start.key !== "CAST", at: reader.placeFrom(start) };
}

const parseRounding = between((reader) => {
  const value = parseExpression(reader);
  if (reader.take("TO")) return [value, parseUnit(reader)];
  return [value];
});

const parseSubstring = between((reader) => {
  const args = [parseExpression(reader)];
  const separator = reader.expectOneOf("FROM", ",");
  args.push(parseExpression(reader));
  if (reader.take(separator === "," ? "," : "FOR")) args.push(parseExpression(reader));
  return args;
});

const parseTrim = between((reader) => {
  const start = reader.token;
  const hasSide = reader.isOneOf("BOTH", "LEADING", "TRAILING");
  const side = hasSide ? reader.next().key : "BOTH";
  const at = placeOf(start, start);
  const space: ExpressionNode = { kind: "string", value: " ", at };
  if (hasSide && reader.take("FROM")) return [symbol(side, at), space, parseExpression(reader)];
  const first = parseExpression(reader);
  return reader.take("FROM") ? [symbol(side, at), first, parseExpression(reader)] : [symbol(side, at), space, first];
});

const parsePosition = between((reader) => {
  const args = [parseExpression(reader, { above: 32 })];
  reader.expect("IN");
  args.push(parseExpression(reader));
  if (reader.take("FROM")) args.push(parseExpression(reader));
  return args;
});

const parseOverlay = between((reader) => {
  const args = [parseExpression(reader)];
  reader.expect("PLACING");
  args.push(parseExpression(reader));
  reader.expect("FROM");
  args.push(parseExpression(reader));
  if (reader.take("FOR")) args.push(parseExpression(reader));
  return args;
});

const parseTranslation = between((reader) => {
  const args = [parseExpression(reader)];
  if (reader.take("USING")) {
    const name = reader.name();
    return [...args, symbol(name.value, name.at)];
  }
  reader.expect(",");
  do args.push(parseExpression(reader));
  while (reader.take(","));
  return args;
});

const unitFirst = between((reader) => {
  const args = [parseUnit(reader)];
  while (reader.take(",")) args.push(parseExpression(reader));
  return args;
});

/** Reads the arguments of functions such as `DATE_TRUNC(t, DAY)`. The last one is a unit if it is a single word. */
const unitLast = between((reader) => {
  const args = [parseExpression(reader)];
  while (reader.take(",")) args.push(reader.peek().key === ")" ? parseUnit(reader) : parseExpression(reader));
  return args;
});

function parseDescriptor(reader: Reader): ExpressionNode {
  const start = reader.next();
  reader.expect("(");
  const columns = reader.is(")") ? [] : [parsePath(reader)];
  while (reader.take(",")) columns.push(parsePath(reader));
  reader.expect(")");
  return { kind: "descriptor", columns, at: reader.placeFrom(start) };
}

/** Functions whose names are reserved words, but that are called in the ordinary form: `f(a, b)`. */
const ordinary: SpecialCall = (reader) => parseFunctionCall(reader, [reader.next()]);

export const specialCalls: Record<string, SpecialCall | undefined> = {
  ...jsonCalls,
  CAST: parseCast,
  TRY_CAST: parseCast,
  SAFE_CAST: parseCast,
  EXTRACT: between((reader) => {
    const unit = parseUnit(reader);
    reader.expect("FROM");
    return [unit, parseExpression(reader)];
  }),
  FLOOR: parseRounding,
  CEIL: parseRounding,
  CEILING: parseRounding,
  SUBSTRING: parseSubstring,
  TRIM: parseTrim,
  POSITION: parsePosition,
  OVERLAY: parseOverlay,
  CONVERT: parseTranslation,
  TRANSLATE: parseTranslation,
  TIMESTAMPADD: unitFirst,
  TIMESTAMPDIFF: unitFirst,
  DATE_TRUNC: unitLast,
  TIME_TRUNC: unitLast,
  TIMESTAMP_TRUNC: unitLast,
  DATE_DIFF: unitLast,
  TIME_DIFF: unitLast,
  TIMESTAMP_DIFF: unitLast,
  CONTAINS_SUBSTR: ordinary,
  DESCRIPTOR: parseDescriptor,
  DATE: ordinary,
  TIME: ordinary,
  TIMESTAMP: ordinary,
  PREV: ordinary,
  NEXT: ordinary,
  CLASSIFIER: ordinary,
  MATCH_NUMBER: ordinary,
};
