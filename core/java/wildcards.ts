// Patterns with wildcards, as regular expressions that match in bounded time however many wildcards they have.
import { javaRegExp } from "./bounded-matching.ts";

const quoted = (text: string): string => text.replace(/[^a-zA-Z\d]/gu, "\\$&");

/** A pattern of LIKE: `%` stands for any string and `_` for any character, except after a backslash. */
export function likeRegExp(pattern: string, ignoresCase = false): RegExp {
  const source = pattern.replace(/\\(.)|./gsu, (part, escaped?: string) =>
    part === "%" ? ".*" : part === "_" ? "." : quoted(escaped ?? part),
  );
  return javaRegExp(`(?s${ignoresCase ? "iu" : ""})${source}`, { isWhole: true });
}

/** A pattern in which `*` stands for any string. */
export const starRegExp = (pattern: string): RegExp =>
  javaRegExp(pattern.split("*").map(quoted).join(".*"), { isWhole: true });
