// Parses what many statements have in common: names of objects, options, comments, partitions.
import { parseLiteral } from "./literal-expressions.ts";
import { stringValue } from "./literals.ts";
import type { Reader } from "./reader.ts";
import type { LikeFilter, ObjectName, Options, Partition } from "./statements.ts";

export function parseObjectName(reader: Reader): ObjectName {
  const parts = reader.path();
  return { path: parts.map(({ value }) => value), at: reader.placeFrom(parts[0].at) };
}

export function parseSimpleName(reader: Reader): ObjectName {
  const { value, at } = reader.name();
  return { path: [value], at };
}

export function parseNames(reader: Reader, rule: (reader: Reader) => ObjectName = parseSimpleName): ObjectName[] {
  const names = [rule(reader)];
  while (reader.take(",")) names.push(rule(reader));
  return names;
}

export function parseNamesInBrackets(reader: Reader): ObjectName[] {
  reader.expect("(");
  const names = parseNames(reader);
  reader.expect(")");
  return names;
}

export function parseText(reader: Reader): string {
  if (reader.token.kind !== "string") reader.as("a quoted string", () => reader.misfit());
  return stringValue(reader.next());
}

/** Reads the key or the value of an option. Several quoted texts in a row are one text: `'a' 'b'`. */
function parseOptionText(reader: Reader): string {
  let text = parseText(reader);
  while (reader.token.kind === "string") text += parseText(reader);
  return text;
}

export const parseComment = (reader: Reader): string | null => (reader.take("COMMENT") ? parseText(reader) : null);

/** Reads options: `('key' = 'value', …)`. If a key is there twice, the last value counts. */
export function parseOptionList(reader: Reader): Options {
  const options = new Map<string, string>();
  reader.expect("(");
  if (reader.take(")")) return options;
  do {
    const key = parseOptionText(reader);
    reader.expect("=");
    options.set(key, parseOptionText(reader));
  } while (reader.take(","));
  reader.expect(")");
  return options;
}

export const parseWithOptions = (reader: Reader): Options =>
  reader.take("WITH") ? parseOptionList(reader) : new Map();

export function parseKeys(reader: Reader): string[] {
  reader.expect("(");
  if (reader.take(")")) return [];
  const keys = [parseText(reader)];
  while (reader.take(",")) keys.push(parseText(reader));
  reader.expect(")");
  return keys;
}

/** Reads the columns of a PARTITION clause: `(a = 1, b = 'x')`. With `canBeNamed`, they can also stand without a value: `(a, b)`. */
export function parsePartition(reader: Reader, canBeNamed = false): Partition {
  const values: Partition[number][] = [];
  reader.expect("(");
  do {
    const column = reader.name().value;
    if (canBeNamed && !reader.is("=")) {
      values.push({ column, value: null });
      continue;
    }
    reader.expect("=");
    const sign = reader.isOneOf("-", "+") ? reader.next().key : "";
    const value = parseLiteral(reader) ?? reader.as("a literal", () => reader.misfit());
    values.push({
      column,
      value: sign === "-" && value.kind === "number" ? { ...value, text: `-${value.text}` } : value,
    });
  } while (reader.take(","));
  reader.expect(")");
  return values;
}

export const parseIfExists = (reader: Reader): boolean => reader.take("IF", "EXISTS");

/**
 * Takes the words IF NOT EXISTS only if all three are there. If EXISTS is missing, IF is read as the object's name. So the syntax error is reported at NOT, as
 * in Flink.
 */
export const parseIfNotExists = (reader: Reader): boolean => reader.take("IF", "NOT", "EXISTS");

export function parseLikeFilter(reader: Reader, allowsIlike: boolean): LikeFilter | null {
  const words = allowsIlike ? ["LIKE", "ILIKE"] : ["LIKE"];
  const isNegated = reader.take("NOT");
  if (!isNegated && !reader.isOneOf(...words)) return null;
  const ignoresCase = reader.expectOneOf(...words) === "ILIKE";
  return { isNegated, ignoresCase, pattern: parseText(reader) };
}
