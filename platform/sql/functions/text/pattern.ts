// Runs Java's regular expressions. Most run as JavaScript's own. An expression that might take very long on some text runs on the engine RE2 instead, whose
// time grows only with the length of the text. If RE2 does not know the syntax, JavaScript's engine runs with a time limit.
import { javaRegExp, PatternError } from "@blumfeld/core/java";
import { RE2JS, RE2JSException } from "re2js";

export interface Match {
  readonly start: number;
  readonly end: number;
  /** The text of the whole match, and then of each group. A group that took no part is null. */
  readonly groups: readonly (string | null)[];
}

export interface Pattern {
  readonly groupCount: number;
  /** The first match that begins at position `from` or later. */
  find(text: string, from: number): Match | null;
  matchesWhole(text: string): boolean;
}

/** Prepares a regular expression in Java's syntax. Null: the text is no valid regular expression. */
export function patternOf(source: string): Pattern | null {
  try {
    const native = javaRegExp(source);
    if (native.constructor === RegExp) return nativePattern(native, javaRegExp(source, { isWhole: true }));
    return linearPattern(source) ?? nativePattern(native, javaRegExp(source, { isWhole: true }));
  } catch (error) {
    if (error instanceof PatternError) return linearPattern(source);
    throw error;
  }
}

function nativePattern(expression: RegExp, whole: RegExp): Pattern {
  // If a pattern may be slow, its expression is a WatchedRegExp, which has a time limit. It caches one result for each text, and would return this result even
  // if the next search begins at another position in the text. So a search that does not begin at the start of the text gets a new expression, whose cache is
  // empty.
  const Expression = expression.constructor as RegExpConstructor;
  const global = (): RegExp => new Expression(expression.source, `${expression.flags}g`);
  const shared = Expression === RegExp ? global() : null;
  const groupCount = new RegExp(`${expression.source}|`, expression.flags).exec("")!.length - 1;
  return {
    groupCount,
    find(text, from) {
      const search = shared ?? (from === 0 ? expression : global());
      search.lastIndex = from;
      const found = search.exec(text);
      if (found === null) return null;
      const start = found.index;
      return { start, end: start + found[0].length, groups: Array.from(found, (group) => group ?? null) };
    },
    matchesWhole: (text) => whole.test(text),
  };
}

function linearPattern(source: string): Pattern | null {
  let compiled: RE2JS;
  try {
    compiled = RE2JS.compile(source);
  } catch (error) {
    if (error instanceof RE2JSException) return null;
    throw error;
  }
  return {
    groupCount: compiled.groupCount(),
    find(text, from) {
      const matcher = compiled.matcher(text);
      if (!matcher.find(from)) return null;
      const groups = Array.from({ length: matcher.groupCount() + 1 }, (_, index) => matcher.group(index) ?? null);
      return { start: matcher.start(), end: matcher.end(), groups };
    },
    matchesWhole: (text) => compiled.matches(text),
  };
}

/**
 * Yields all matches in a text, one after the other. After an empty match, the search goes on behind the next character. A character beyond U+FFFF takes two
 * positions in the text, and both are skipped. If the search began at the second one, JavaScript's engine would go back to the first, and find the same match
 * again without end.
 */
export function* matchesOf(pattern: Pattern, text: string): Generator<Match> {
  for (let from = 0; from <= text.length; ) {
    const match = pattern.find(text, from);
    if (match === null) return;
    yield match;
    from = match.end;
    if (match.end === match.start) from += (text.codePointAt(from) ?? 0) > 0xffff ? 2 : 1;
  }
}
