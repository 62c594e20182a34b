// Functions with regular expressions, in Java's syntax.
import { javaPattern, javaReplacement } from "@blumfeld/core/java";
import { type Pattern, patternOf, rememberLast } from "@blumfeld/sql/kernels";
import type { Value } from "@blumfeld/sql/values";
import { arrayType, intType, stringType } from "../../base/types.ts";
import { perCall, scalarsOf, strict } from "../base/definition.ts";
import { checkElements, checkLength } from "../values/limits.ts";

const scalar = scalarsOf("REGULAR EXPRESSION");
const strings = arrayType(stringType);

/**
 * Declares a body that uses regular expressions. `make` gets the function that compiles one, and keeps it for the next
 * row.
 */
const withPatterns = (make: (compiled: (source: string) => Pattern) => (...args: never[]) => Value) =>
  perCall(() => {
    const remembered = rememberLast(patternOf);
    return make((source) => {
      const pattern = remembered(source);
      // Compiling an invalid pattern again throws the error that says what is wrong.
      if (pattern === null) javaPattern(source, {});
      return pattern!;
    });
  });

/** Implements REGEXP_EXTRACT_ALL: returns this group of each match, or null if the pattern has no such group. */
function extractAll(pattern: Pattern, text: string, group: number): Value {
  if (group < 0 || group > pattern.groupCount) return null;
  const found: Value[] = [];
  for (const match of pattern.all(text)) {
    found.push(match[group] ?? null);
    checkElements(found.length);
  }
  return found;
}

function replaceAll(pattern: Pattern, text: string, replacement: string): string {
  let result = "";
  let from = 0;
  for (const match of pattern.all(text)) {
    result += text.slice(from, match.index) + javaReplacement(replacement, match);
    from = match.index + match[0].length;
    checkLength(result.length);
  }
  return result + text.slice(from);
}

/**
 * Implements REGEXP_SPLIT_TO_ARRAY, which returns the pieces between the matches. An empty match at the start or the
 * end of the string does not split it. Empty pieces are kept, except those at the end if the pattern can match the
 * empty string.
 */
function splitAt(pattern: Pattern, text: string): string[] {
  const pieces: string[] = [];
  let from = 0;
  for (const { index, 0: match } of pattern.all(text)) {
    if (match === "" && (index === 0 || index === text.length)) continue;
    pieces.push(text.slice(from, index));
    checkElements(pieces.length);
    from = index + match.length;
  }
  pieces.push(text.slice(from));
  if (text === "" || pattern.first("") === null) return pieces;
  return pieces.slice(0, pieces.findLastIndex((piece) => piece !== "") + 1);
}

export const patternFunctions = [
  scalar(
    "REGEXP_EXTRACT",
    "The first match, or a group of it. Null if there is none.",
    strict(
      { pattern: stringType, string: stringType, "group?": intType },
      stringType,
      withPatterns(
        (compiled) =>
          (source: string, text: string, group = 0) =>
            compiled(source).first(text)?.[group] ?? null,
      ),
    ),
  ),
  scalar(
    "REGEXP_EXTRACT_ALL",
    "All matches, or a group of each. Null if the pattern has no such group.",
    strict(
      { pattern: stringType, string: stringType, "group?": intType },
      strings,
      withPatterns(
        (compiled) =>
          (source: string, text: string, group = 0) =>
            extractAll(compiled(source), text, group),
      ),
    ),
  ),
  scalar(
    "REGEXP_REPLACE",
    "Replaces all matches. In `new`, `$1` stands for the first group.",
    strict(
      { string: stringType, pattern: stringType, new: stringType },
      stringType,
      withPatterns((compiled) => (text: string, source: string, by: string) => replaceAll(compiled(source), text, by)),
    ),
  ),
  scalar(
    "REGEXP_SPLIT_TO_ARRAY",
    "The pieces between the matches, empty ones too. An empty pattern gives each character.",
    strict(
      { string: stringType, pattern: stringType },
      strings,
      withPatterns((compiled) => (text: string, source: string) => splitAt(compiled(source), text)),
    ),
  ),
];
