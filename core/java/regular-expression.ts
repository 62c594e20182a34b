// Java's regular expressions as JavaScript's. The differences are translated: \Q…\E, \A, \z, \h, POSIX classes such as \p{Alpha}, sets with &&, and flags at
// the beginning. Possessive quantifiers and atomic groups become ordinary ones, which match the same in all but contrived patterns.

import { boundedRegExp } from "./bounded-matching.ts";

export class PatternError extends Error {
  override readonly name = "PatternError";
}

/**
 * Converts a regular expression from Java's syntax to JavaScript's. Throws a PatternError that says what is wrong with the pattern. If a text takes too long to
 * match, `test` and `exec` throw an error instead of holding the event loop.
 */
export function javaRegExp(source: string, { isWhole = false } = {}): RegExp {
  const { flags, rest } = leadingFlags(source);
  const translated = new Translation(rest, flags.includes("x")).run();
  const used = `v${flags.replace(/[^ims]/g, "")}`;
  try {
    return boundedRegExp(isWhole ? `^(?:${translated})$` : translated, isWhole ? used.replace("m", "") : used);
  } catch (error) {
    const reason = (error as Error).message.split(": ").at(-1);
    throw new PatternError(`${JSON.stringify(source)} is not a valid regular expression: ${reason}`);
  }
}

function leadingFlags(source: string): { readonly flags: string; readonly rest: string } {
  const [found = ""] = /^(?:\(\?[a-zA-Z]+\))*/.exec(source) ?? [];
  const flags = found.replace(/[()?]/g, "");
  const strange = /[^imsxuUd]/.exec(flags);
  if (strange !== null) throw new PatternError(`${JSON.stringify(source)} has the unknown flag ${strange[0]}`);
  return { flags: [...new Set(flags)].join(""), rest: source.slice(found.length) };
}

/**
 * JavaScript's expressions for Java's escapes of a backslash and a letter, such as `\h`. Where the escape stands inside a set, the expression is used without
 * its own brackets.
 */
const shorthands: Readonly<Record<string, string>> = {
  h: "[ \\t\\xA0\\u1680\\u180e\\u2000-\\u200a\\u202f\\u205f\\u3000]",
  H: "[^ \\t\\xA0\\u1680\\u180e\\u2000-\\u200a\\u202f\\u205f\\u3000]",
  R: "(?:\\r\\n|[\\n\\v\\f\\r\\x85\\u2028\\u2029])",
  a: "\\x07",
  e: "\\x1b",
};
const anchors: Readonly<Record<string, string>> = { A: "^", z: "$", Z: "(?=\\n?$)" };

const classes: Readonly<Record<string, string>> = {
  Lower: "a-z",
  Upper: "A-Z",
  ASCII: "\\x00-\\x7f",
  Alpha: "a-zA-Z",
  Digit: "0-9",
  Alnum: "a-zA-Z0-9",
  Punct: "!-\\/:-@\\[-`\\{-~",
  Graph: "!-~",
  Print: " -~",
  Blank: " \\t",
  Cntrl: "\\x00-\\x1f\\x7f",
  XDigit: "0-9a-fA-F",
  Space: " \\t\\n\\v\\f\\r",
  javaLowerCase: "\\p{Ll}",
  javaUpperCase: "\\p{Lu}",
  javaLetter: "\\p{L}",
  javaDigit: "\\p{Nd}",
  javaLetterOrDigit: "\\p{L}\\p{Nd}",
  javaWhitespace: "\\s",
};

/** Characters that need no backslash in a character class of Java's regular expressions, but need one in JavaScript's. */
const needsEscapeInSet = /[(){}/|]/;
const syntax = /[\^$\\.*+?()[\]{}|/]/;

class Translation {
  readonly #source: string;
  readonly #isCommented: boolean;
  #at = 0;

  constructor(source: string, isCommented: boolean) {
    this.#source = source;
    this.#isCommented = isCommented;
  }

  run(): string {
    let result = "";
    while (this.#at < this.#source.length) result += this.#next(false);
    return result;
  }

  #next(isInSet: boolean): string {
    const character = String.fromCodePoint(this.#source.codePointAt(this.#at)!);
    this.#at += character.length;
    if (character === "\\") return this.#escape(isInSet);
    if (character === "[") return this.#set();
    if (isInSet) return needsEscapeInSet.test(character) ? `\\${character}` : character;
    if (this.#isCommented && /[\s#]/.test(character)) {
      if (character === "#") this.#skipTo("\n");
      return "";
    }
    if (character === "(" && this.#pass("?>")) return "(?:";
    if (character === "(" && /^\?[a-zA-Z-]+[:)]/.test(this.#source.slice(this.#at, this.#at + 10)))
      throw new PatternError(`${JSON.stringify(this.#source)} has flags in the middle; write them at the beginning`);
    if (/[*+?}]/.test(character))
      return character === "}" && !this.#closesCount() ? "\\}" : this.#quantifier(character);
    return character === "]" ? "\\]" : character;
  }

  #closesCount(): boolean {
    return /\{\d+(,\d*)?\}$/.test(this.#source.slice(Math.max(0, this.#at - 30), this.#at));
  }

  /** Leaves out a plus that follows the quantifier. In Java it makes the quantifier possessive, which JavaScript does not support. */
  #quantifier(character: string): string {
    this.#pass("+");
    return character;
  }

  /** Translates a character class. In JavaScript, `&&` joins only classes in brackets of their own, so each part between `&&` gets such brackets. */
  #set(): string {
    const start = this.#pass("^") ? "[^" : "[";
    const parts = [""];
    const add = (text: string): void => {
      parts[parts.length - 1] += text;
    };
    let canBeginRange = false;
    for (let isFirst = true; this.#at < this.#source.length; isFirst = false) {
      const character = this.#source[this.#at]!;
      if (character === "]" && !isFirst) {
        this.#at++;
        return `${start}${parts.length === 1 ? parts[0] : parts.map((part) => `[${part}]`).join("&&")}]`;
      }
      if (this.#pass("&&")) parts.push("");
      else if (character === "-") {
        this.#at++;
        const isRange = canBeginRange && !/^(\]|\[|$)/.test(this.#source.slice(this.#at, this.#at + 1));
        add(isRange ? `-${this.#next(true)}` : "\\-");
        canBeginRange = false;
      } else {
        const item = this.#next(true);
        add(item);
        canBeginRange = !/^(\[|\\[dDsSwWpP])/.test(item);
      }
    }
    throw new PatternError(`${JSON.stringify(this.#source)} has a [ without a ]`);
  }

  #escape(isInSet: boolean): string {
    const letter = this.#source[this.#at];
    if (letter === undefined) throw new PatternError(`${JSON.stringify(this.#source)} ends with a backslash`);
    this.#at++;
    if (letter === "Q") return this.#quoted();
    if (letter === "E") return "";
    if (letter === "p" || letter === "P") return this.#property(letter === "P");
    if (!isInSet && Object.hasOwn(anchors, letter)) return anchors[letter]!;
    if (Object.hasOwn(shorthands, letter)) return shorthands[letter]!;
    if (letter === "x" && this.#source[this.#at] === "{") return `\\u${this.#upTo("}")}`;
    if (letter === "0") return this.#octal();
    if (/[a-zA-Z0-9]/.test(letter)) {
      if (!/[dDsSwWbBtnrfvcxuk1-9]/.test(letter))
        throw new PatternError(`${JSON.stringify(this.#source)} has \\${letter}, which is not supported`);
      return `\\${letter}`;
    }
    return syntax.test(letter) || (isInSet && /[-&!#%,:;<=>@`~]/.test(letter)) ? `\\${letter}` : letter;
  }

  #quoted(): string {
    const start = this.#at;
    const end = this.#source.indexOf("\\E", start);
    this.#at = end < 0 ? this.#source.length : end + 2;
    return this.#source
      .slice(start, end < 0 ? undefined : end)
      .replace(/[\^$\\.*+?()[\]{}|/-]/g, (each) => (each === "-" ? "\\x2d" : `\\${each}`));
  }

  #property(isNegated: boolean): string {
    const name = this.#pass("{") ? this.#upTo("}").replace(/[{}]/g, "") : this.#source[this.#at++]!;
    const own = Object.hasOwn(classes, name) ? classes[name]! : null;
    if (own !== null) return `[${isNegated ? "^" : ""}${own}]`;
    const property = name.replace(/^Is(?=[A-Z][a-z]?$)/, "").replace(/^Is(?=[A-Z][a-z]{2})/, "Script=");
    return `\\${isNegated ? "P" : "p"}{${property}}`;
  }

  #octal(): string {
    const [digits = ""] = /^[0-3]?[0-7]{1,2}/.exec(this.#source.slice(this.#at)) ?? [];
    this.#at += digits.length;
    return `\\x${Number.parseInt(digits || "0", 8)
      .toString(16)
      .padStart(2, "0")}`;
  }

  #pass(expected: string): boolean {
    if (!this.#source.startsWith(expected, this.#at)) return false;
    this.#at += expected.length;
    return true;
  }

  #upTo(end: string): string {
    const start = this.#at;
    this.#skipTo(end);
    return this.#source.slice(start, this.#at);
  }

  #skipTo(end: string): void {
    const found = this.#source.indexOf(end, this.#at);
    this.#at = found < 0 ? this.#source.length : found + 1;
  }
}
