// Parses the operands of operators: literals, names, calls, CASE and brackets, and the `.field` and `[index]` that may follow them.
import { SqlError } from "../errors.ts";
import { call, operator } from "./calls.ts";
import { parseExpression, parseExpressions } from "./expressions.ts";
import { parseFunctionCall } from "./function-calls.ts";
import { parseInterval, parseLiteral } from "./literal-expressions.ts";
import { stringValue } from "./literals.ts";
import { parseParenthesized } from "./parentheses.ts";
import type { Reader } from "./reader.ts";
import { specialCalls } from "./special-calls.ts";
import { placeOf } from "./token.ts";
import type { ExpressionNode, WhenNode } from "./tree.ts";
import { bareFunctions, reservedFunctions } from "./words.ts";

export function parseOperand(reader: Reader): ExpressionNode {
  let value = parseStart(reader);
  for (;;) {
    if (reader.is("[")) {
      reader.next();
      const index = parseExpression(reader);
      reader.expect("]");
      value = operator("ITEM", [value, index], placeOf(value.at, reader.placeFrom(value.at)));
    } else if (reader.is(".")) {
      const name = reader.decide(2, () => {
        reader.next();
        return reader.name();
      });
      value = { kind: "field", value, name: name.value, at: placeOf(value.at, name.at) };
    } else {
      return value;
    }
  }
}

function parseStart(reader: Reader): ExpressionNode {
  const { token } = reader;
  if (token.kind === "quoted") return parseNameOrCall(reader);
  if (token.kind === "word") return parseWord(reader);
  if (token.key === "(") return parseParenthesized(reader);
  if (token.key === "?") {
    reader.next();
    reader.later(
      new SqlError(
        "validate",
        "A statement takes no parameters. Write the value instead of '?'.",
        placeOf(token, token),
      ),
    );
    return { kind: "null", at: placeOf(token, token) };
  }
  if (token.key === "{") return parseBraces(reader);
  return parseLiteral(reader) ?? reader.misfit();
}

function parseWord(reader: Reader): ExpressionNode {
  const { key } = reader.token;
  const opening = reader.peek().key;
  const special = specialCalls[key];
  if (special !== undefined && opening === "(") return special(reader);
  if (key === "CASE") return parseCase(reader);
  if (key === "INTERVAL") return parseInterval(reader);
  if (key === "ROW" && opening === "(") {
    reader.next();
    return parseParenthesized(reader, true);
  }
  if ((key === "FINAL" || key === "RUNNING") && reader.peek(2).key === "(") {
    const start = reader.next();
    const value = parseWord(reader);
    return operator(key, [value], placeOf(start, value.at));
  }
  if (key === "PERIOD" && opening === "(") return parsePeriod(reader);
  if (key === "NEXT" && opening === "VALUE") return parseNextValue(reader);
  if (["ARRAY", "MAP", "MULTISET"].includes(key) && (opening === "[" || opening === "("))
    return parseCollection(reader);
  const literal = parseLiteral(reader);
  if (literal !== null) return literal;
  if (opening === "(" && reservedFunctions.has(key)) return parseFunctionCall(reader, [reader.next()]);
  if (bareFunctions.has(key)) {
    const token = reader.next();
    return call(key, [], placeOf(token, token));
  }
  if (key === "SPECIFIC" && (reader.isName(1) || reservedFunctions.has(opening))) reader.next();
  return parseNameOrCall(reader);
}

function parseNameOrCall(reader: Reader): ExpressionNode {
  const parts = reader.path();
  if (reader.is("("))
    return parseFunctionCall(
      reader,
      parts.map(({ token }) => token),
    );
  return {
    kind: "name",
    path: parts.map(({ value }) => value),
    places: parts.map(({ at }) => at),
    at: reader.placeFrom(parts[0].at),
  };
}

/** `CASE x WHEN 1, 2 THEN …` compares x with each value of a list. In the syntax tree it is a CASE without an operand, whose conditions compare x. */
function parseCase(reader: Reader): ExpressionNode {
  const start = reader.expect("CASE");
  const operand = reader.is("WHEN") ? null : parseExpression(reader);
  const whens: { values: ExpressionNode[]; result: ExpressionNode }[] = [];
  do {
    reader.expect("WHEN");
    const values = [parseExpression(reader)];
    while (operand !== null && reader.take(",")) values.push(parseExpression(reader));
    reader.expect("THEN");
    whens.push({ values, result: parseExpression(reader) });
  } while (reader.is("WHEN"));
  const otherwise = reader.take("ELSE") ? parseExpression(reader) : null;
  reader.expect("END");
  const at = reader.placeFrom(start);
  if (operand === null || whens.every(({ values }) => values.length === 1)) {
    return {
      kind: "case",
      operand,
      whens: whens.map(({ values, result }) => ({ condition: values[0]!, result })),
      otherwise,
      at,
    };
  }
  const conditions = whens.map(({ values, result }): WhenNode => {
    const place = placeOf(values[0]!.at, values.at(-1)!.at);
    return { condition: operator(values.length === 1 ? "=" : "IN", [operand, ...values], place), result };
  });
  return { kind: "case", operand: null, whens: conditions, otherwise, at };
}

/** Reads `ARRAY[1, 2]`, `MAP['a', 1]` and `MULTISET[1]`. In round brackets stands a query that returns the elements: `ARRAY(SELECT …)`. */
function parseCollection(reader: Reader): ExpressionNode {
  const start = reader.next();
  if (reader.is("(")) {
    const value = parseParenthesized(reader);
    return operator(
      start.key,
      value.kind === "call" && value.path[0] === "ROW" ? value.args : [value],
      reader.placeFrom(start),
    );
  }
  reader.expect("[");
  const values = reader.is("]") ? [] : parseExpressions(reader);
  reader.expect("]");
  return operator(start.key, values, reader.placeFrom(start));
}

function parsePeriod(reader: Reader): ExpressionNode {
  const start = reader.next();
  reader.expect("(");
  const from = parseExpression(reader);
  reader.expect(",");
  const to = parseExpression(reader);
  reader.expect(")");
  return operator("ROW", [from, to], reader.placeFrom(start));
}

function parseNextValue(reader: Reader): ExpressionNode {
  const start = reader.expect("NEXT", "VALUE");
  reader.expect("FOR");
  do reader.name();
  while (reader.take("."));
  const at = reader.placeFrom(start);
  reader.later(new SqlError("validate", "There are no sequences. Number rows with ROW_NUMBER().", at));
  return { kind: "null", at };
}

const timeLiterals = { D: "DATE", T: "TIME", TS: "TIMESTAMP" } as const;

/** Reads the escapes of JDBC: `{d '2020-02-29'}`, `{t '…'}`, `{ts '…'}` and `{fn f(x)}`. */
function parseBraces(reader: Reader): ExpressionNode {
  const start = reader.next();
  const kind = reader.token.key;
  if (kind === "FN") {
    reader.next();
    const value = parseOperand(reader);
    reader.expect("}");
    return value;
  }
  const type = kind === "D" || kind === "T" || kind === "TS" ? timeLiterals[kind] : reader.misfit();
  reader.next();
  if (reader.token.kind !== "string") reader.misfit();
  const text = stringValue(reader.next());
  reader.expect("}");
  return { kind: "dateTime", type, text, at: reader.placeFrom(start) };
}
