// Compiles the regular expressions that SQL's functions take as arguments.
import { groupsOf, javaPattern, matchesOf, orPatternError, PatternError } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";

export interface Pattern {
  readonly groupCount: number;
  first(text: string): RegExpExecArray | null;
  all(text: string): Iterable<RegExpExecArray>;
}

/** Null if Java refuses the pattern too: Flink's functions then return null. Throws if it cannot be translated. */
export function patternOf(source: string): Pattern | null {
  const pattern = orPatternError(() => javaPattern(source, { isGlobal: true }));
  if (pattern instanceof PatternError) {
    if (pattern.isUnsupported) throw new SqlError("run", pattern.message);
    return null;
  }
  let groupCount: number | undefined;
  return {
    get groupCount() {
      groupCount ??= groupsOf(source).length - 1;
      return groupCount;
    },
    first(text) {
      pattern.lastIndex = 0;
      return pattern.exec(text);
    },
    all: (text) => matchesOf(pattern, text),
  };
}
