// Decides whether what somebody has typed as a filter is a text to look for or an expression.
import { type Node, namesIn, parseExpression, recordNames } from "../../contract/expression-syntax.ts";
import type { Filter } from "../../contract/index.ts";

/** `as`: `text` or `expression` if the user has chosen how to read it. */
export function readFilter(typed: string, as?: string): Filter | undefined {
  const text = typed.trim();
  if (text === "") return undefined;
  return as === "expression" || (as !== "text" && isExpression(text)) ? { expression: text } : { text };
}

const name = `(${recordNames.join("|")})`;
/** An expression with a mistake is still sent as one, so that the service names the mistake. */
const attempts = [
  new RegExp(`^[!(\\s]*${name}\\b([.[]\\S*?)?\\s*([=!<>]|\\sin\\s*[[(])`),
  new RegExp(`^[!(\\s]*${name}\\b[.[].*([=<>]|\\.\\w+\\()`),
  new RegExp(`(==|!=|\\s[<>]=?|&&|\\|\\|)[\\s!(]*${name}\\b`),
  new RegExp(`^[!(\\s]*(time|Number|String)\\(.*\\b${name}\\b`),
];

function isExpression(text: string): boolean {
  const root = parsed(text);
  if (root === null) return attempts.some((attempt) => attempt.test(text.replace(/"[^"]*"|'[^']*'/g, '""')));
  return isCondition(root) && namesIn(root).some((one) => recordNames.includes(one));
}

/** A name alone is a word, and `topic-1` or `key/value` are words too, although they can be parsed. */
function isCondition(node: Node): boolean {
  if (node.kind === "binary") return !"+-*/".includes(node.operator);
  return node.kind === "unary" ? node.operator === "!" : ["member", "call", "choice"].includes(node.kind);
}

function parsed(text: string): Node | null {
  try {
    return parseExpression(text);
  } catch {
    return null;
  }
}

/** The expression that somebody has probably meant by a text such as `total > 100`. Null if it is just a text. */
export function meantExpression(text: string): string | null {
  if (!/^[\p{L}_][\p{L}\p{N}_.]*\s*(==|!=|[<>]|\sin\s*\[)/u.test(text) || isExpression(text)) return null;
  const root = parsed(`value.${text}`);
  return root !== null && namesIn(root).every((one) => recordNames.includes(one)) ? `value.${text}` : null;
}
