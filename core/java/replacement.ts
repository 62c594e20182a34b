// Replacement texts of Java's regular expressions: $1 and ${name} stand for groups, and a backslash takes the next character as it is.
import { javaPattern, type PatternOptions } from "./bounded-matching.ts";
import { PatternError } from "./regular-expression.ts";

/** Replaces `$1` and `${name}` in a replacement text with the groups of the match. Throws an error for a group that the pattern does not have. */
export function javaReplacement(text: string, match: RegExpExecArray): string {
  return text.replace(/\\([\s\S]?)|\$(?:\{([^}]*)\}|(\d+))?/g, (token, escaped, name, digits) => {
    if (token.startsWith("\\")) {
      if (escaped === "") throw new PatternError(`replacement=${text} ends with a backslash; write two for one`);
      return escaped as string;
    }
    if (name !== undefined) {
      if (match.groups === undefined || !Object.hasOwn(match.groups, name))
        throw new PatternError(
          `replacement=${text} names the group ${name}, which the regular expression does not have`,
        );
      return match.groups[name] ?? "";
    }
    if (digits === undefined)
      throw new PatternError(`replacement=${text} has a $ without a group; write \\$ for a dollar sign`);
    return numbered(text, digits as string, match);
  });
}

/** In a replacement text, `$12` is group 12 if the regular expression has that many groups, otherwise group 1 with a 2 after it. */
function numbered(text: string, digits: string, match: RegExpExecArray): string {
  let length = digits.length;
  while (length > 1 && Number(digits.slice(0, length)) >= match.length) length--;
  const group = Number(digits.slice(0, length));
  if (group >= match.length)
    throw new PatternError(
      `replacement=${text} names the group ${group}, and the regular expression has ${match.length - 1}`,
    );
  return (match[group] ?? "") + digits.slice(length);
}

/** An empty match that has all groups of the pattern, for their number and names. */
export const groupsOf = (source: string): RegExpExecArray => javaPattern(`|${source}`, {}).exec("")!;

/** Yields the matches of a pattern with the option `isGlobal`, as repeated calls of Java's `find` do. */
export function* matchesOf(pattern: RegExp, text: string): Generator<RegExpExecArray> {
  for (let from = 0; from <= text.length;) {
    pattern.lastIndex = from;
    const match = pattern.exec(text);
    if (match === null) return;
    from = match.index + match[0].length;
    // After an empty match, the search continues behind the next character. From between two surrogates, JavaScript's
    // engine would go back to the first one, and find the same match forever.
    if (match[0] === "") from += (text.codePointAt(from) ?? 0) > 0xffff ? 2 : 1;
    yield match;
  }
}

/**
 * Java's `replaceAll`, or `replaceFirst` without the option `isGlobal`. Throws a PatternError at once if the pattern
 * or the replacement is invalid.
 */
export function javaReplacer(source: string, replacement: string, options: PatternOptions): (text: string) => string {
  const pattern = javaPattern(source, options);
  javaReplacement(replacement, groupsOf(source));
  return (text) => {
    let result = "";
    let from = 0;
    for (const match of matchesOf(pattern, text)) {
      result += text.slice(from, match.index) + javaReplacement(replacement, match);
      from = match.index + match[0].length;
      if (!pattern.global) break;
    }
    return result + text.slice(from);
  };
}
