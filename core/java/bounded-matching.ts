// Stops the matching of regular expressions that would block the event loop. JavaScript tries all ways to match a text, which can take years for a pattern such
// as `(a+)+b`.
import { type Context, createContext, Script } from "node:vm";

/** Thrown when a text takes too long to match. */
export class MatchingTooSlow extends Error {
  override readonly name = "MatchingTooSlow";
}

const matchMsMax = 100;
/** How many results are cached for a slow pattern, each by the text that was matched. The texts are names of topics, and most of these come again and again. */
const resultsMax = 10_000;
/** How many unlimited repetitions, such as `a*`, a pattern may have. With more of them it may be slow, even if none of them contains another. */
const repetitionsMax = 2;

/**
 * Whether matching may take very long for some texts, even short ones: if a repeated group can match the same text in several ways, or if there are many
 * repetitions. `source`: the pattern in JavaScript's syntax.
 */
function mayBeSlow(source: string): boolean {
  const plain = source.replace(/\\[\s\S]/g, "x").replace(/\[(?:[^[\]]|\[[^[\]]*\])*\]/g, "x");
  if ((plain.match(/[*+]|\{\d+,\}/g) ?? []).length > repetitionsMax) return true;
  const groups = [false];
  for (let at = 0; at < plain.length; at++) {
    const character = plain[at]!;
    if (character === "(") groups.push(false);
    else if (character === ")") {
      const isVaried = groups.pop()!;
      if (isVaried && /[*+{]/.test(plain[at + 1] ?? "")) return true;
      groups[groups.length - 1] ||= isVaried;
    } else if (/[*+?{|]/.test(character) && plain[at - 1] !== "(") groups[groups.length - 1] = true;
  }
  return false;
}

/** Returns a regular expression that throws MatchingTooSlow instead of blocking the event loop. Only patterns that may be slow are watched. */
export function boundedRegExp(source: string, flags: string): RegExp {
  return mayBeSlow(source) ? new WatchedRegExp(source, flags) : new RegExp(source, flags);
}

/** How often a match is tried if the process has had too little of the processor each time. Each attempt may take `matchMsMax`. */
const attemptsMax = 4;

class WatchedRegExp extends RegExp {
  readonly #results = new Map<string, RegExpExecArray | null>();

  override exec(text: string): RegExpExecArray | null {
    const known = this.#results.get(text);
    if (known !== undefined) return known;
    const result = this.#inTime(text);
    if (this.#results.size >= resultsMax) this.#results.clear();
    this.#results.set(text, result);
    return result;
  }

  #inTime(text: string, attempt = 1): RegExpExecArray | null {
    watch ??= { context: createContext(box), script: new Script("match()") };
    box.match = () => super.exec(text);
    const before = process.cpuUsage();
    try {
      return watch.script.runInContext(watch.context, { timeout: matchMsMax }) as RegExpExecArray | null;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      // The limit is measured by the wall clock. On a busy machine it may pass while the process waits for a processor, which is not the expression's fault.
      const hasWaited = process.cpuUsage(before).user / 1000 < matchMsMax / 2;
      if (hasWaited && attempt < attemptsMax) return this.#inTime(text, attempt + 1);
      const shown = JSON.stringify(text.slice(0, 300));
      throw new MatchingTooSlow(
        `the regular expression ${this.source} takes longer than ${matchMsMax} ms for ${shown}; write it without repetitions inside of repetitions`,
      );
    }
  }
}

/** Node.js can stop code after a time limit only if the code runs as a script of its own. The script here calls the function in `box`. */
const box: { match: () => unknown } = { match: () => null };
let watch: { readonly context: Context; readonly script: Script } | null = null;
