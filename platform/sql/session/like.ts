// Filters names for SHOW, as its clauses LIKE and ILIKE say.
import { likeRegExp } from "@blumfeld/core/java";
import type { LikeFilter } from "../syntax/statements.ts";

/** Returns a test for names. In the pattern, `%` stands for any text and `_` for any character. After a backslash, both stand for themselves. */
export function matcherOf(filter: LikeFilter | null): (name: string) => boolean {
  if (filter === null) return () => true;
  const expression = likeRegExp(filter.pattern, filter.ignoresCase);
  return (name) => expression.test(name) !== filter.isNegated;
}
