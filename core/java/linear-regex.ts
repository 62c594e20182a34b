// Patterns in RE2's syntax, which Kafka uses where a client sends one: subscriptions (KIP-848) and transactional ids.
// re2js matches them in linear time. The limits here bound what compiling one may cost.
import type { RE2JS } from "re2js";
import { compileRe2 } from "./re2.ts";

/** Patterns are sent in heartbeats and kept in the group's records, so their length is limited. */
const patternCharactersMax = 10_240;
const nestingMax = 100;
/** The most groups, and the most quantifiers. Thousands of them take re2js 100 ms to compile, or to match one name. */
const operatorsMax = 1000;
/** Up to this many instructions, building a DFA while matching pays off. Beyond, it is four times as slow as the NFA. */
const dfaInstructionsMax = 200;
/** How many more instructions than characters a pattern may have. Counted repetitions multiply: `(a{100}){100}`. */
const repeatedInstructionCountMax = 4000;
/** How many instructions a class such as `\pL`, or a range that ends beyond ASCII, counts as. They compile slowly. */
const wideSetSize = 400;

export class RegexProblem extends Error {
  override name = "RegexProblem";
}

export class LinearRegex {
  readonly pattern: string;
  readonly #compiled: RE2JS;
  /** An estimate of what all matches so far have cost, so that a caller can yield to the event loop in time. */
  workCount = 0;

  /** Throws RegexProblem if the pattern is invalid or exceeds a limit. */
  constructor(pattern: string) {
    checkSize(pattern);
    const compiled = compileRe2(pattern);
    if (typeof compiled === "string") throw new RegexProblem(compiled);
    this.pattern = pattern;
    this.#compiled = compiled;
  }

  /** Whether the pattern matches the whole string. */
  matches(text: string): boolean {
    // In the worst case each character meets each instruction. A unit is eight such steps, or two of the NFA.
    const size = this.#compiled.programSize();
    const isSmall = size <= dfaInstructionsMax;
    this.workCount += text.length * Math.ceil(size / (isSmall ? 8 : 2));
    return isSmall ? this.#compiled.testExact(text) : this.#compiled.matcher(text).matches();
  }
}

/** Flags, a quotation, an escape, a character class, a counted repetition, or a single character. */
const token =
  /\(\?[a-zA-Z-]*\)|\\Q.*?(?:\\E|$)|\\[pPx]\{\w*\}|\\.|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]\\])*\]?|\{(\d+),?(\d*)\}|./gs;

/** Estimates the size of the compiled pattern from its source, because compiling a huge one would block the broker. */
function checkSize(pattern: string): void {
  if (pattern.length > patternCharactersMax)
    throw new RegexProblem(`the pattern has ${pattern.length} characters; at most ${patternCharactersMax} are allowed`);
  const sizeMax = pattern.length + repeatedInstructionCountMax;
  const sizesAtOpenGroups: number[] = [];
  let size = (pattern.match(/\\[pP]|-(?:\\x\{|[^\0-\x7f])/g)?.length ?? 0) * wideSetSize;
  let lastPartSize = 0;
  const counts = { groups: 0, quantifiers: 0 };
  for (const [text, min, max] of pattern.matchAll(token)) {
    const kind = text === "(" ? "groups" : "*+?".includes(text) ? "quantifiers" : null;
    if (kind !== null && ++counts[kind] > operatorsMax)
      throw new RegexProblem(`the pattern has more than ${operatorsMax} ${kind}`);
    if (text === "(") sizesAtOpenGroups.push(size++);
    else if (text === ")") lastPartSize = size - (sizesAtOpenGroups.pop() ?? 0);
    else if (min !== undefined) {
      const added = lastPartSize * Math.max(0, Number(max || min) - 1);
      size += added;
      lastPartSize += added;
    } else {
      size += text.startsWith("\\Q") ? text.length : 1;
      // A count after a quantifier, flags or an empty quotation repeats the part before them.
      if (!/^(?:[*+?(]|\\Q\\E)/.test(text)) lastPartSize = 1;
    }
    if (sizesAtOpenGroups.length > nestingMax)
      throw new RegexProblem(`groups are nested deeper than ${nestingMax} levels`);
    if (size > sizeMax) throw new RegexProblem(`the pattern compiles to more than ${sizeMax} instructions`);
  }
}
