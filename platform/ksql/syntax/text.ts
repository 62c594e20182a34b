// Writes expressions as SQL. Two expressions are the same if their strings are equal.
import { javaDoubleText } from "@blumfeld/core/java";
import { quotedName, typeText } from "../base/types.ts";
import type { Expression, ExpressionOf, TypeNode } from "./tree.ts";
import { reservedWords } from "./words.ts";

/** A name, in backquotes if it needs them. */
export const nameText = (name: string): string =>
  /^[A-Z_@][A-Z0-9_@]*$/.test(name) && !reservedWords.has(name) ? name : quotedName(name);

export const stringText = (value: string): string => `'${value.replaceAll("'", "''")}'`;

function typeNodeText(node: TypeNode): string {
  if (node.kind === "known") return typeText(node.type);
  if (node.kind === "named") return nameText(node.name);
  if (node.kind === "array") return `ARRAY<${typeNodeText(node.element)}>`;
  if (node.kind === "map") return `MAP<${typeNodeText(node.key)}, ${typeNodeText(node.value)}>`;
  return `STRUCT<${node.fields.map(({ name, type }) => `${nameText(name)} ${typeNodeText(type)}`).join(", ")}>`;
}

/**
 * Writes a literal so that it is read back with the same kind of type: a DOUBLE has an exponent, and a DECIMAL a point.
 */
function literalText({ type, value }: ExpressionOf<"literal">): string {
  if (typeof value === "string") return stringText(value);
  if (type.kind === "DOUBLE") return javaDoubleText(value as number).replace(/^[^E]*$/, "$&E0");
  if (type.kind !== "DECIMAL") return String(value).toUpperCase();
  const digits = String(value).replace("-", "");
  const padded = digits.padStart(type.scale + 1, "0");
  const point = padded.length - type.scale;
  return `${(value as number) < 0 ? "-" : ""}${padded.slice(0, point)}.${padded.slice(point)}`;
}

/** Writes an expression as SQL. Each operator gets brackets, so that the text does not depend on precedence. */
export function expressionText(node: Expression): string {
  const args = node.args.map(expressionText);
  const pairs = (write: (first: string, second: string) => string) =>
    Array.from({ length: args.length >> 1 }, (_, index) => write(args[2 * index]!, args[2 * index + 1]!));
  switch (node.kind) {
    case "literal":
      return literalText(node);
    case "column":
      return node.source === null ? nameText(node.name) : `${nameText(node.source)}.${nameText(node.name)}`;
    case "parameter":
      return nameText(node.name);
    case "unit":
      return node.unit;
    case "field":
      return `${args[0]}->${nameText(node.name)}`;
    case "subscript":
      return `${args[0]}[${args[1]}]`;
    case "sign":
      return `${node.operator}(${args[0]})`;
    case "arithmetic":
    case "comparison":
      return `(${args[0]} ${node.operator} ${args[1]})`;
    case "and":
    case "or":
      return `(${args.join(` ${node.kind.toUpperCase()} `)})`;
    case "not":
      return `(NOT ${args[0]})`;
    case "isNull":
      return `(${args[0]} IS NULL)`;
    case "between":
      return `(${args[0]} BETWEEN ${args[1]} AND ${args[2]})`;
    case "in":
      return `(${args[0]} IN (${args.slice(1).join(", ")}))`;
    case "like":
      return `(${args[0]} LIKE ${args[1]}${node.escape === null ? "" : ` ESCAPE ${stringText(node.escape)}`})`;
    case "case": {
      const otherwise = args.length % 2 === 1 ? ` ELSE ${args.at(-1)}` : "";
      return `(CASE ${pairs((when, then) => `WHEN ${when} THEN ${then}`).join(" ")}${otherwise} END)`;
    }
    case "cast":
      return `CAST(${args[0]} AS ${typeNodeText(node.type)})`;
    case "array":
      return `ARRAY[${args.join(", ")}]`;
    case "map":
      return `MAP(${pairs((key, value) => `${key} := ${value}`).join(", ")})`;
    case "struct":
      return `STRUCT(${node.names.map((name, index) => `${nameText(name)} := ${args[index]}`).join(", ")})`;
    case "lambda":
      return `(${node.parameters.map(nameText).join(", ")}) => ${args[0]}`;
    case "call":
      return `${node.name}(${args.join(", ")})`;
  }
}
