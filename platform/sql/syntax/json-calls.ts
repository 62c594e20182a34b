// The JSON functions. Options in words, for example NULL ON EMPTY, are symbols among the arguments of the call in the syntax tree:
//
// | function       | arguments                                                                                                                    |
// | -------------- | ---------------------------------------------------------------------------------------------------------------------------- |
// | JSON_EXISTS    | value, path, then "TRUE ON ERROR" and its like                                                                               |
// | JSON_VALUE     | value, path, then a type for RETURNING, "NULL ON EMPTY", "ERROR ON ERROR" and their like. "DEFAULT ON EMPTY" has its value after it |
// | JSON_QUERY     | value, path, then a type for RETURNING, "WITHOUT ARRAY WRAPPER" and its like, "NULL ON EMPTY", "EMPTY ARRAY ON ERROR" and their like |
// | JSON_OBJECT    | "NULL ON NULL" or "ABSENT ON NULL", then a key and a value for each entry                                                    |
// | JSON_OBJECTAGG | the same with one entry                                                                                                      |
// | JSON_ARRAY     | "NULL ON NULL" or "ABSENT ON NULL", then the elements                                                                        |
// | JSON_ARRAYAGG  | the same with one element                                                                                                    |
import { between, call, type SpecialCall, symbol } from "./calls.ts";
import { parseExpression } from "./expressions.ts";
import { parseSuffixes } from "./function-calls.ts";
import { parseSortList } from "./queries.ts";
import type { Reader } from "./reader.ts";
import { placeOf } from "./token.ts";
import type { ExpressionNode } from "./tree.ts";
import { parseDataType } from "./types.ts";

function parseValueAndPath(reader: Reader): ExpressionNode[] {
  const value = parseExpression(reader);
  reader.expect(",");
  return [value, parseExpression(reader)];
}

function parseReturning(reader: Reader): ExpressionNode[] {
  const start = reader.token;
  if (!reader.take("RETURNING")) return [];
  return [{ kind: "type", type: parseDataType(reader), at: reader.placeFrom(start) }];
}

/** Reads what a JSON function must do if it finds nothing or fails: `NULL ON EMPTY`, `ERROR ON ERROR` and the like. */
function parseBehaviours(reader: Reader, allowed: readonly string[], takesDefault: boolean): ExpressionNode[] {
  const result: ExpressionNode[] = [];
  while (reader.isOneOf("NULL", "ERROR", ...allowed) || (takesDefault && reader.is("DEFAULT"))) {
    const start = reader.next();
    const value = start.key === "DEFAULT" ? parseExpression(reader) : null;
    const kind = start.key === "EMPTY" && reader.isOneOf("ARRAY", "OBJECT") ? `EMPTY ${reader.next().key}` : start.key;
    reader.expect("ON");
    const event = reader.expectOneOf("EMPTY", "ERROR");
    result.push(symbol(`${kind} ON ${event}`, reader.placeFrom(start)));
    if (value !== null) result.push(value);
  }
  return result;
}

function parseWrapper(reader: Reader): ExpressionNode[] {
  const start = reader.token;
  if (!reader.isOneOf("WITH", "WITHOUT")) return [];
  const isWith = reader.next().key === "WITH";
  const isConditional = isWith && reader.isOneOf("CONDITIONAL", "UNCONDITIONAL") && reader.next().key === "CONDITIONAL";
  reader.take("ARRAY");
  reader.expect("WRAPPER");
  const kind = isWith ? `WITH ${isConditional ? "CONDITIONAL" : "UNCONDITIONAL"}` : "WITHOUT";
  return [symbol(`${kind} ARRAY WRAPPER`, reader.placeFrom(start))];
}

const parseExists = between((reader) => {
  const args = parseValueAndPath(reader);
  const start = reader.token;
  if (!reader.isOneOf("TRUE", "FALSE", "UNKNOWN", "ERROR")) return args;
  reader.next();
  reader.expect("ON");
  reader.expect("ERROR");
  return [...args, symbol(`${start.key} ON ERROR`, placeOf(start, start))];
});

const parseValue = between((reader) => [
  ...parseValueAndPath(reader),
  ...parseReturning(reader),
  ...parseBehaviours(reader, [], true),
]);

const parseQuery = between((reader) => [
  ...parseValueAndPath(reader),
  ...parseReturning(reader),
  ...parseWrapper(reader),
  ...parseBehaviours(reader, ["EMPTY"], false),
]);

/**
 * Reads `NULL ON NULL` or `ABSENT ON NULL`: whether the JSON keeps null values or leaves them out. If neither is written, objects keep them and arrays leave
 * them out.
 */
function parseNulls(reader: Reader, otherwise: "NULL" | "ABSENT"): ExpressionNode {
  const start = reader.token;
  const kind = reader.isOneOf("NULL", "ABSENT") ? reader.next().key : null;
  if (kind !== null) reader.expect("ON", "NULL");
  return symbol(`${kind ?? otherwise} ON NULL`, placeOf(start, start));
}

const startsNulls = (reader: Reader) => reader.is("NULL", "ON") || reader.is("ABSENT", "ON");

/** Reads an entry of a JSON object: `KEY k VALUE v`, `k VALUE v` or `k : v`. */
function parseEntry(reader: Reader): ExpressionNode[] {
  if (reader.is("KEY") && reader.peek().key !== "VALUE" && reader.peek().key !== ":") reader.next();
  const key = parseExpression(reader);
  reader.expectOneOf("VALUE", ":");
  return [key, parseExpression(reader)];
}

const parseObject = between((reader) => {
  const entries: ExpressionNode[] = [];
  if (!reader.is(")") && !startsNulls(reader)) {
    do entries.push(...reader.decide(2, () => parseEntry(reader)));
    while (reader.take(","));
  }
  return [parseNulls(reader, "NULL"), ...entries];
});

const parseArray = between((reader) => {
  const elements: ExpressionNode[] = [];
  if (!reader.is(")") && !startsNulls(reader)) {
    do elements.push(parseExpression(reader));
    while (reader.take(","));
  }
  return [parseNulls(reader, "ABSENT"), ...elements];
});

const parseObjectAggregate: SpecialCall = (reader) => {
  const node = between((inner) => {
    const entry = parseEntry(inner);
    return [parseNulls(inner, "NULL"), ...entry];
  })(reader);
  return node.kind === "call" ? parseSuffixes(reader, node) : node;
};

const parseArrayAggregate: SpecialCall = (reader) => {
  const start = reader.next();
  reader.expect("(");
  const value = parseExpression(reader);
  const withinGroup = reader.takeClause("ORDER", "BY") ? parseSortList(reader) : [];
  const nulls = parseNulls(reader, "ABSENT");
  reader.expect(")");
  return parseSuffixes(reader, { ...call("JSON_ARRAYAGG", [nulls, value], reader.placeFrom(start)), withinGroup });
};

export const jsonCalls: Record<string, SpecialCall> = {
  JSON_EXISTS: parseExists,
  JSON_VALUE: parseValue,
  JSON_QUERY: parseQuery,
  JSON_OBJECT: parseObject,
  JSON_OBJECTAGG: parseObjectAggregate,
  JSON_ARRAY: parseArray,
  JSON_ARRAYAGG: parseArrayAggregate,
};
