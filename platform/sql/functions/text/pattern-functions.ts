// The SQL functions that match patterns: LIKE, SIMILAR TO and those with regular expressions.
import { javaPattern, orPatternError, PatternError } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import type { TypedExpression } from "../../expressions/typed.ts";
import { arrayType, booleanType, intType, stringType } from "../../types/index.ts";
import { type Call, callOf, type FunctionDefinition, type SimpleFunction, simpleFunction } from "../base/definition.ts";
import { integer, integerOrNull, takes, text, textOrNull } from "../base/parameters.ts";
import { rememberLast } from "../base/strict.ts";
import { negated } from "../operators/logic.ts";
import { likeMatcher, similarPattern } from "./like.ts";
import { type Pattern, patternOf } from "./pattern.ts";

const define = (name: string, declared: Omit<SimpleFunction, "group">): FunctionDefinition =>
  simpleFunction(name, { ...declared, group: "text" });

type Test = (pattern: string, escaping: string | null) => (value: string) => boolean;

function similarMatcher(source: string, escaping: string | null): (value: string) => boolean {
  const pattern = orPatternError(() =>
    javaPattern(similarPattern(source, escaping), { isWhole: true, isForRemoteInput: true }),
  );
  if (pattern instanceof PatternError) throw new SqlError("run", `'${source}' is not a valid SIMILAR TO pattern`);
  return (value) => pattern.test(value);
}

/**
 * Declares LIKE or SIMILAR TO, and its opposite with NOT. The last pattern stays prepared for the next row. The prepared pattern also depends on the escape
 * character. So it is remembered under a text that contains both the escape character and the pattern.
 */
const matching = (name: string, about: string, matcher: Test): readonly FunctionDefinition[] => {
  const is = define(name, {
    forms: [`string ${name} pattern [ESCAPE character]`],
    about,
    takes: [takes([textOrNull, textOrNull, textOrNull], 1)],
    gives: booleanType,
    make: () => {
      const matcherOf = rememberLast((both: string) => {
        const [escapeLength = "", ...rest] = both.split(":");
        const texts = rest.join(":");
        const size = Number(escapeLength);
        return matcher(texts.slice(Math.max(0, size)), size < 0 ? null : texts.slice(0, size));
      });
      return (value: string, pattern: string, escaping?: string) =>
        matcherOf(`${escaping?.length ?? -1}:${escaping ?? ""}${pattern}`)(value);
    },
  });
  return [
    { ...is, call: (call) => checked(is.call(call), call, matcher) },
    {
      ...is,
      names: [`NOT ${name}`],
      forms: [`string NOT ${name} pattern [ESCAPE character]`],
      about: `The opposite of ${name}.`,
      call: (call) => negated(callOf("NOT", [checked(is.call(call), call, matcher)], call.at)),
    },
  ];
};

/** Refuses a wrong pattern while the query is planned, if the pattern is a constant. */
function checked(typed: TypedExpression, { args, at }: Call, matcher: Test): TypedExpression {
  const [, pattern, escaping] = args;
  if (pattern?.kind !== "literal" || (escaping !== undefined && escaping.kind !== "literal")) return typed;
  if (typeof pattern.value !== "string") return typed;
  try {
    matcher(pattern.value, (escaping?.value ?? null) as string | null);
    return typed;
  } catch (error) {
    if (error instanceof SqlError) throw new SqlError("plan", error.message, at);
    throw error;
  }
}

/** Prepares regular expressions, and keeps the last one for the next row. Null: the text is no valid regular expression. */
const patterns = (): ((source: string) => Pattern | null) => rememberLast(patternOf);

export const patternFunctions: readonly FunctionDefinition[] = [
  ...matching(
    "LIKE",
    "True if the string matches the pattern, in which `%` stands for any characters and `_` for one.",
    likeMatcher,
  ),
  ...matching("SIMILAR TO", "True if the string matches the SQL regular expression.", similarMatcher),
  define("REGEXP", {
    forms: ["REGEXP(string, pattern)"],
    about: "True if a part of the string matches the regular expression, which is in Java's syntax.",
    takes: [takes([text, text])],
    gives: booleanType,
    make: () => {
      const pattern = patterns();
      return (value: string, source: string) => source !== "" && (pattern(source)?.first(value) ?? null) !== null;
    },
  }),
  define("REGEXP_REPLACE", {
    forms: ["REGEXP_REPLACE(string, pattern, replacement)"],
    about:
      "The string with all matches of the pattern replaced. The replacement stands for itself: `$1` is not a group reference.",
    takes: [takes([text, text, text])],
    gives: stringType,
    make: () => {
      const pattern = patterns();
      return (value: string, source: string, replacement: string) => {
        const found = pattern(source);
        return found === null ? null : replaced(value, found, replacement);
      };
    },
  }),
  define("REGEXP_EXTRACT", {
    forms: ["REGEXP_EXTRACT(string, pattern[, group])"],
    about: "The first part that fits the pattern, or one of its groups.",
    takes: [takes([text, text, integer], 1)],
    gives: stringType,
    nullable: "always",
    make: () => {
      const pattern = patterns();
      return (value: string, source: string, index = 0) => pattern(source)?.first(value)?.[index] ?? null;
    },
  }),
  define("REGEXP_EXTRACT_ALL", {
    forms: ["REGEXP_EXTRACT_ALL(string, pattern[, group])"],
    about: "A group of each part that fits the pattern: the first one if none is given, 0 for the whole part.",
    takes: [takes([textOrNull, textOrNull, integerOrNull], 1)],
    gives: arrayType(stringType),
    nullable: "always",
    make: () => {
      const pattern = patterns();
      return (value: string, source: string, index = 1) => {
        const found = pattern(source);
        if (found === null || index < 0 || index > found.groupCount) return null;
        return Array.from(found.all(value), (match) => match[index] ?? null);
      };
    },
  }),
  define("REGEXP_COUNT", {
    forms: ["REGEXP_COUNT(string, pattern)"],
    about: "How many parts fit the pattern.",
    takes: [takes([textOrNull, textOrNull])],
    gives: intType,
    nullable: "always",
    make: () => {
      const pattern = patterns();
      return (value: string, source: string) => {
        const found = pattern(source);
        return found === null ? null : [...found.all(value)].length;
      };
    },
  }),
  define("REGEXP_INSTR", {
    forms: ["REGEXP_INSTR(string, pattern)"],
    about: "Where the first part begins that fits the pattern, counted from 1. 0 if there is none.",
    takes: [takes([textOrNull, textOrNull])],
    gives: intType,
    nullable: "always",
    make: () => {
      const pattern = patterns();
      return (value: string, source: string) => {
        const found = pattern(source);
        if (found === null) return null;
        const match = found.first(value);
        return match === null ? 0 : match.index + 1;
      };
    },
  }),
  define("REGEXP_SUBSTR", {
    forms: ["REGEXP_SUBSTR(string, pattern)"],
    about: "The first part that fits the pattern.",
    takes: [takes([textOrNull, textOrNull])],
    gives: stringType,
    nullable: "always",
    make: () => {
      const pattern = patterns();
      return (value: string, source: string) => pattern(source)?.first(value)?.[0] ?? null;
    },
  }),
];

function replaced(value: string, pattern: Pattern, replacement: string): string {
  let result = "";
  let from = 0;
  for (const match of pattern.all(value)) {
    result += value.slice(from, match.index) + replacement;
    from = match.index + match[0].length;
  }
  return result + value.slice(from);
}
