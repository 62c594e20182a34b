// How LIKE and SIMILAR TO match texts. LIKE needs no regular expression: it looks for the parts between the `%` one after the other, so it is fast for every
// pattern.
import { SqlError } from "../../errors.ts";

type Part = readonly (string | null)[];

/** Splits a LIKE pattern at each `%` into lists of characters. Null in a list stands for `_`, which matches any character. */
function partsOf(pattern: string, escaping: string | null): readonly Part[] {
  const parts: (string | null)[][] = [[]];
  const characters = Array.from(pattern);
  for (let at = 0; at < characters.length; at++) {
    const character = characters[at]!;
    if (character === escaping) {
      const next = characters[++at];
      if (next !== "%" && next !== "_" && next !== escaping)
        throw new SqlError(
          "run",
          `the pattern '${pattern}' has ${escaping} before ${next ?? "nothing"}; only %, _ and ${escaping} are escaped`,
        );
      parts.at(-1)!.push(next);
    } else if (character === "%") parts.push([]);
    else parts.at(-1)!.push(character === "_" ? null : character);
  }
  return parts;
}

const matchesAt = (text: readonly string[], at: number, part: Part): boolean =>
  at + part.length <= text.length && part.every((each, index) => each === null || each === text[at + index]);

/**
 * Makes the function that says whether a text matches a LIKE pattern. Throws an SqlError if the escape character stands before a character that must not be
 * escaped.
 */
export function likeMatcher(pattern: string, escaping: string | null): (text: string) => boolean {
  if (pattern === "") return (text) => text === "";
  if (escaping !== null && (Array.from(escaping).length !== 1 || escaping === "\0"))
    throw new SqlError("run", `'${escaping}' cannot escape; ESCAPE takes one character`);
  const parts = partsOf(pattern, escaping);
  const plain = parts.map((part) => (part.includes(null) ? null : part.join("")));
  if (!plain.includes(null)) return plainMatcher(plain as string[]);
  return (text) => matchesParts(Array.from(text), parts);
}

/** Matches LIKE patterns without `_`, which are compared faster. */
function plainMatcher(parts: readonly string[]): (text: string) => boolean {
  const first = parts[0]!;
  if (parts.length === 1) return (text) => text === first;
  const last = parts.at(-1)!;
  const middle = parts.slice(1, -1).filter((part) => part !== "");
  return (text) => {
    if (text.length < first.length + last.length || !text.startsWith(first) || !text.endsWith(last)) return false;
    let at = first.length;
    const end = text.length - last.length;
    for (const part of middle) {
      const found = text.indexOf(part, at);
      if (found < 0 || found + part.length > end) return false;
      at = found + part.length;
    }
    return true;
  };
}

function matchesParts(text: readonly string[], parts: readonly Part[]): boolean {
  const first = parts[0]!;
  if (parts.length === 1) return text.length === first.length && matchesAt(text, 0, first);
  const last = parts.at(-1)!;
  const end = text.length - last.length;
  if (end < first.length || !matchesAt(text, 0, first) || !matchesAt(text, end, last)) return false;
  let at = first.length;
  for (const part of parts.slice(1, -1)) {
    while (at + part.length <= end && !matchesAt(text, at, part)) at++;
    if (at + part.length > end) return false;
    at += part.length;
  }
  return true;
}

const classes: Readonly<Record<string, string>> = {
  ALPHA: "\\p{Alpha}",
  UPPER: "\\p{Upper}",
  LOWER: "\\p{Lower}",
  DIGIT: "\\d",
  SPACE: " ",
  WHITESPACE: "\\s",
  ALNUM: "\\p{Alnum}",
};

/** Converts a pattern of SIMILAR TO to a regular expression in Java's syntax. */
export function similarPattern(pattern: string, escaping: string | null): string {
  let result = "";
  let isInSet = false;
  for (let at = 0; at < pattern.length; at++) {
    const character = pattern[at]!;
    if (character === escaping) {
      result += `\\${pattern[++at] ?? ""}`;
      continue;
    }
    const named = isInSet ? /^\[:([A-Za-z]+):\]/.exec(pattern.slice(at)) : null;
    if (named !== null && Object.hasOwn(classes, named[1]!.toUpperCase())) {
      result += classes[named[1]!.toUpperCase()];
      at += named[0].length - 1;
    } else if (character === "[" || character === "]") {
      isInSet = character === "[";
      result += character;
    } else if (isInSet) result += character;
    else result += character === "%" ? "(?s:.*)" : character === "_" ? "." : character;
  }
  return result;
}
