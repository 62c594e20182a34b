// Runs Java's patterns in bounded time (docs/decisions/0027). JavaScript's engine backtracks, which can take years for
// a pattern such as `(a+)+b`. Where that is possible, RE2 matches instead, and what RE2 cannot do gets a time limit.
import { type Context, createContext, Script } from "node:vm";
import type { RE2JS } from "re2js";
import { compileRe2 } from "./re2.ts";
import { inputEnd, PatternError, type Translation, translate } from "./regular-expression.ts";

/** Thrown when a string takes too long to match. */
export class MatchingTooSlow extends Error {
  override readonly name = "MatchingTooSlow";
}

export interface PatternOptions {
  /** The pattern must match the whole string, as with Java's `matches`. */
  readonly isWhole?: boolean;
  /** A search begins at `lastIndex`, as with JavaScript's flag `g`. */
  readonly isGlobal?: boolean;
  /** A remote peer chooses the strings. Then long ones go to RE2 even for patterns as simple as `.*a.*`. */
  readonly isForRemoteInput?: boolean;
}

/** JavaScript's engine runs unwatched if the worst case has at most this many steps, a few milliseconds. */
const stepsMax = 5_000_000;
/** A pattern with no more loops and choices than this is fast on all ordinary strings. */
const simple = { loopsMax: 2, stepsMax: 10_000 };
const re2SizeMax = 20_000;
const matchMsMax = 100;
/** How often a match is tried if the process has had too little CPU time. Each attempt may take `matchMsMax`. */
const attemptsMax = 4;
/** The results of a slow pattern are cached for short strings, because names of topics come again and again. */
const cache = { resultsMax: 10_000, lengthMax: 300 };

/**
 * Converts a regular expression from Java's syntax to JavaScript's. Throws a PatternError that says what is wrong with
 * the pattern. If a string takes too long to match, `test` and `exec` throw instead of blocking the event loop.
 */
export function javaRegExp(source: string, { isWhole = false } = {}): RegExp {
  return javaPattern(source, { isWhole });
}

/** `javaRegExp` with the options that are not published. */
export function javaPattern(source: string, options: PatternOptions): RegExp {
  const translation = translate(source, options.isWhole === true);
  const { groupNumbers, loops, size, ways } = translation;
  const flags = translation.flags + (options.isGlobal ? "g" : "");
  // A search tries each position of the string, which is one more loop.
  const degree = loops + (options.isWhole ? 0 : 1);
  const steps = Math.max(1, size) * ways;
  const isSimple = steps <= simple.stepsMax && (options.isForRemoteInput ? degree <= 1 : loops <= simple.loopsMax);
  const lengthMax = steps > stepsMax ? 0 : lengthWithin(stepsMax / ways, Math.max(1, degree));
  try {
    if (isSimple && groupNumbers === null) return new RegExp(translation.source, flags);
    return new BoundedRegExp(source, translation, flags, isSimple ? Number.POSITIVE_INFINITY : lengthMax);
  } catch (error) {
    const reason = (error as Error).message.split(": ").at(-1);
    throw new PatternError(`the regular expression ${JSON.stringify(source)} is not supported: ${reason}`, true);
  }
}

/** The longest string that `loops` loops can divide among them in at most so many ways: (n + loops)^loops / loops!. */
function lengthWithin(waysMax: number, loops: number): number {
  if (loops > 20) return 0;
  let factorial = 1;
  for (let factor = 2; factor <= loops; factor++) factorial *= factor;
  return (waysMax * factorial) ** (1 / loops) - loops;
}

/** Returns what `compile` returns, or the PatternError that it throws. */
export function orPatternError<Result>(compile: () => Result): Result | PatternError {
  try {
    return compile();
  } catch (error) {
    if (error instanceof PatternError) return error;
    throw error;
  }
}

/** Returns a function that says whether a JavaScript expression, or one of `javaRegExp`, matches a whole string. */
export function wholeMatcher(pattern: RegExp): (text: string) => boolean {
  // Without the anchors, `order|orders` would find only the start of `orders`. With the flags g and y, a search would
  // begin where the last one ended. A subclass has its own way of matching, and is used as it is.
  const isOwnClass = pattern.constructor !== RegExp && !/[gy]/.test(pattern.flags);
  const whole = isOwnClass ? pattern : new RegExp(`^(?:${pattern.source})$`, pattern.flags.replace(/[gy]/g, ""));
  return (text) => whole.exec(text)?.[0].length === text.length;
}

class BoundedRegExp extends RegExp {
  /** `split` and `matchAll` copy an expression from its source and flags, which is all that a plain one needs. */
  static override get [Symbol.species](): RegExpConstructor {
    return RegExp;
  }

  readonly #pattern: string;
  readonly #translation: Translation;
  /** Strings shorter than this are matched by JavaScript's engine without a time limit. */
  readonly #lengthMax: number;
  readonly #results = new Map<string, RegExpExecArray | null>();
  #re2: RE2JS | null | undefined;
  #names: readonly (readonly [name: string, group: number])[] | undefined;

  constructor(pattern: string, translation: Translation, flags: string, lengthMax: number) {
    super(translation.source, flags);
    this.#pattern = pattern;
    this.#translation = translation;
    this.#lengthMax = lengthMax;
  }

  override exec(text: string): RegExpExecArray | null {
    if (text.length < this.#lengthMax) return this.#backtrack(text);
    if (this.global || text.length > cache.lengthMax) return this.#bounded(text);
    if (!this.#results.has(text)) {
      if (this.#results.size >= cache.resultsMax) this.#results.clear();
      this.#results.set(text, this.#bounded(text));
    }
    return this.#results.get(text)!;
  }

  #backtrack(text: string): RegExpExecArray | null {
    const match = super.exec(text);
    const { groupNumbers } = this.#translation;
    if (groupNumbers !== null) match?.splice(0, match.length, ...groupNumbers.map((number) => match[number]!));
    return match;
  }

  #bounded(text: string): RegExpExecArray | null {
    if (this.#re2 === undefined) this.#re2 = re2Of(this.#translation);
    // RE2's `$` is the same as Java's unless the string ends with a line break.
    const endDiffers = /[\n\r\x85\u2028\u2029]/.test(text.slice(-1)) && this.#translation.source.includes(inputEnd);
    const from = this.global ? this.lastIndex : 0;
    if (this.#re2 === null || endDiffers) return this.#inTime(text, from);
    const matcher = this.#re2.matcher(text);
    const isFound = from <= text.length && matcher.find(from);
    if (this.global) this.lastIndex = isFound ? matcher.end() : 0;
    if (!isFound) return null;
    const found = [matcher.group(0)] as RegExpExecArray;
    for (let group = 1; group <= matcher.groupCount(); group++) found.push((matcher.group(group) ?? undefined)!);
    found.index = matcher.start();
    found.input = text;
    this.#names ??= Object.entries<number>(this.#re2.namedGroups());
    if (this.#names.length > 0) found.groups = Object.fromEntries(this.#names.map(([name, at]) => [name, found[at]!]));
    return found;
  }

  #inTime(text: string, from: number, attempt = 1): RegExpExecArray | null {
    watch ??= { context: createContext(box), script: new Script("match()") };
    this.lastIndex = from;
    box.match = () => this.#backtrack(text);
    const before = process.cpuUsage();
    try {
      return watch.script.runInContext(watch.context, { timeout: matchMsMax }) as RegExpExecArray | null;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      // The limit is measured by the wall clock. On a busy machine it may pass while the process waits for a core.
      const hasWaited = process.cpuUsage(before).user / 1000 < matchMsMax / 2;
      if (hasWaited && attempt < attemptsMax) return this.#inTime(text, from, attempt + 1);
      const shown = JSON.stringify(text.slice(0, 300));
      throw new MatchingTooSlow(
        `the regular expression ${this.#pattern} takes longer than ${matchMsMax} ms for ${shown}; write it without repetitions inside of repetitions`,
      );
    }
  }
}

/** Null if the pattern has look-around or back references, or is too large for RE2. */
function re2Of({ size, source }: Translation): RE2JS | null {
  const own = source.replaceAll(inputEnd, () => "$").replaceAll("\\u{", "\\x{");
  if (size > re2SizeMax || /\(\?<?[=!]|\\[1-9]/.test(own)) return null;
  const compiled = compileRe2(own);
  return typeof compiled === "string" ? null : compiled;
}

/** Node.js can stop code after a time limit only if it runs as a script of its own. That script calls `box.match`. */
const box: { match: () => unknown } = { match: () => null };
let watch: { readonly context: Context; readonly script: Script } | null = null;
