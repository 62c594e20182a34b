// Parses SELECT up to QUALIFY, and the windows of OVER.
import { SqlError } from "../errors.ts";
import { parseExpression, parseExpressions } from "./expressions.ts";
import { parseFrom } from "./from.ts";
import { parseGroupBy } from "./group-by.ts";
import { parseHints } from "./hints.ts";
import { parseSortList } from "./queries.ts";
import type { Reader } from "./reader.ts";
import { placeOf } from "./token.ts";
import type { BoundNode, ExpressionNode, SelectNode, WindowNode } from "./tree.ts";

export function parseSelect(reader: Reader): SelectNode {
  const start = reader.expect("SELECT");
  const hints = parseHints(reader);
  reader.take("STREAM");
  const isDistinct = reader.isOneOf("ALL", "DISTINCT") && reader.next().key === "DISTINCT";
  const items = [parseItem(reader)];
  while (reader.take(",")) items.push(parseItem(reader));
  const from = reader.take("FROM") ? parseFrom(reader) : null;
  const clause = <T>(words: string[], rule: () => T): T | null =>
    from !== null && reader.takeClause(...words) ? rule() : null;
  const condition = () => parseExpression(reader);
  const where = clause(["WHERE"], condition);
  const groupBy = clause(["GROUP", "BY"], () => parseGroupBy(reader));
  const having = clause(["HAVING"], condition);
  const windows = clause(["WINDOW"], () => parseWindows(reader)) ?? [];
  const qualify = clause(["QUALIFY"], condition);
  const at = reader.placeFrom(start);
  return { kind: "select", hints, isDistinct, items, from, where, groupBy, having, windows, qualify, at };
}

function parseItem(reader: Reader): SelectNode["items"][number] {
  const value = reader.is("*") || isQualifiedStar(reader) ? parseStar(reader) : parseExpression(reader);
  const hasAs = reader.take("AS");
  if (reader.token.kind === "string" && hasAs) {
    reader.refuse("A name stands in backquotes, not in quotes.", reader.token);
  }
  if (!hasAs && !reader.isName()) return { value, alias: null, at: value.at };
  const alias = reader.name();
  return { value, alias: alias.value, at: placeOf(value.at, alias.at) };
}

/** Whether `a.b.*` comes next. */
function isQualifiedStar(reader: Reader): boolean {
  let distance = 0;
  while (reader.isName(distance) && reader.peek(distance + 1).key === ".") {
    distance += 2;
    if (reader.peek(distance).key === "*") return true;
  }
  return false;
}

export function parseStar(reader: Reader): ExpressionNode {
  const start = reader.token;
  const path: string[] = [];
  while (!reader.take("*")) {
    path.push(reader.name().value);
    reader.expect(".");
  }
  return { kind: "star", path, at: reader.placeFrom(start) };
}

function parseWindows(reader: Reader): SelectNode["windows"] {
  const windows: SelectNode["windows"][number][] = [];
  do {
    const name = reader.name();
    reader.expect("AS");
    windows.push({ name: name.value, window: parseWindow(reader) });
  } while (reader.take(","));
  return windows;
}

/** Reads the window in the brackets after OVER: `(w PARTITION BY a ORDER BY b ROWS 3 PRECEDING)`. */
export function parseWindow(reader: Reader): WindowNode {
  const start = reader.expect("(");
  const base = reader.isName() ? reader.name().value : null;
  const partitionBy = reader.takeClause("PARTITION", "BY") ? parseExpressions(reader) : [];
  const orderBy = reader.takeClause("ORDER", "BY") ? parseSortList(reader) : [];
  const frame = parseFrame(reader);
  const partial = reader.token;
  if (reader.isOneOf("ALLOW", "DISALLOW")) {
    reader.next();
    reader.expect("PARTIAL");
    reader.later(new SqlError("plan", `${partial.text} PARTIAL is not supported. Omit it.`, reader.placeFrom(partial)));
  }
  reader.expect(")");
  return { base, partitionBy, orderBy, frame, at: reader.placeFrom(start) };
}

function parseFrame(reader: Reader): WindowNode["frame"] {
  if (!reader.isOneOf("ROWS", "RANGE")) return null;
  const unit = reader.next().key === "ROWS" ? "ROWS" : "RANGE";
  if (!reader.take("BETWEEN")) return { unit, from: parseBound(reader), to: null };
  const from = parseBound(reader);
  reader.expect("AND");
  return { unit, from, to: parseBound(reader) };
}

function parseBound(reader: Reader): BoundNode {
  if (reader.is("CURRENT")) {
    reader.decide(2, () => reader.expect("CURRENT", "ROW"));
    return { kind: "current" };
  }
  if (reader.is("UNBOUNDED") && ["PRECEDING", "FOLLOWING"].includes(reader.peek().key)) {
    reader.next();
    return { kind: reader.next().key === "PRECEDING" ? "unboundedPreceding" : "unboundedFollowing" };
  }
  // The expression ends at the first AND, which belongs to the frame: `ROWS BETWEEN 3 PRECEDING AND CURRENT ROW`.
  const value = parseExpression(reader, { above: 0, stopsAtAnd: true });
  return { kind: reader.expectOneOf("PRECEDING", "FOLLOWING") === "PRECEDING" ? "preceding" : "following", value };
}
