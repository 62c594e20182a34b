// Parses date patterns such as `yyyy-MM-dd'T'HH:mm:ss`. Java has three dialects of them (date-dialects.ts), which
// share their syntax and differ in their letters.

export interface Field {
  readonly kind: "field";
  readonly letter: string;
  readonly count: number;
}

export type PatternPart =
  | Field
  | { readonly kind: "text"; readonly text: string }
  /** `[…]` in a pattern: a part that a string may omit. */
  | { readonly kind: "optional"; readonly parts: readonly PatternPart[] };

export interface DateSyntax {
  /** The letters that have a meaning are the keys. */
  readonly letters: Readonly<Record<string, unknown>>;
  /** Matches the fields that have a wrong number of letters. */
  readonly wrongFields?: RegExp;
  /** Whether `[` and `]` enclose optional parts, and `{`, `}` and `#` are reserved. */
  readonly hasOptionalParts?: boolean;
  /** Whether a quotation may run to the end of the pattern. */
  readonly allowsOpenQuote?: boolean;
}

/** Throws an error that names the wrong part of the pattern. */
export function parseDatePattern(pattern: string, syntax: DateSyntax): readonly PatternPart[] {
  const wrong = (reason: string): Error => new Error(`the date pattern ${pattern} has ${reason}`);
  const whole: PatternPart[] = [];
  const open = [whole];
  for (const [token, quoted, endQuote, letter] of pattern.matchAll(/''|'((?:[^']|'')*)('?)|([a-zA-Z])\3*|./gs)) {
    const parts = open.at(-1)!;
    if (letter !== undefined) {
      if (!(letter in syntax.letters))
        throw wrong(`the letter ${letter}, which has no meaning; write plain text in single quotes`);
      if (syntax.wrongFields?.test(token)) throw wrong(`${token}, which is not a valid number of the letter ${letter}`);
      parts.push({ kind: "field", letter, count: token.length });
    } else if (!syntax.hasOptionalParts || !"[]{}#".includes(token)) {
      if (endQuote === "" && !syntax.allowsOpenQuote) throw wrong("a quote without a second one; write '' for a quote");
      parts.push({ kind: "text", text: (quoted ?? token).replaceAll("''", "'") });
    } else if (token === "[") {
      open.push([]);
      parts.push({ kind: "optional", parts: open.at(-1)! });
    } else if (token === "]" && open.length > 1) open.pop();
    else throw wrong(token === "]" ? "a ] without a [" : `${token}, which must stand in quotes`);
  }
  return whole;
}
