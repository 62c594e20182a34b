// What the lexer and the reader need to know of a dialect of SQL, and Flink's dialect.
import { reservedWords } from "./words.ts";

/** The patterns are sticky. */
export interface Dialect {
  readonly word: RegExp;
  /** A string's opening quote, with its prefix. */
  readonly stringStart: RegExp;
  readonly quotedName: RegExp;
  readonly symbol: RegExp;
  readonly lineComment: RegExp;
  /** Whether a comment that begins with a plus is a hint, which the grammar reads. */
  readonly hasHints: boolean;
  readonly reservedWords: ReadonlySet<string>;
  /** What to do with a statement that is nested too deeply. */
  readonly nestingAdvice: string;
}

// The letters that a name can have without backquotes: those of Java's grammar.
const letter =
  "A-Za-z_$\\u00c0-\\u00d6\\u00d8-\\u00f6\\u00f8-\\u1fff\\u3040-\\u318f\\u3300-\\u337f\\u3400-\\u3d2d\\u4e00-\\u9fff\\uf900-\\ufaff";

export const flinkDialect: Dialect = {
  word: new RegExp(`[${letter}][${letter}0-9]*`, "y"),
  stringStart: /(?:[NnEeXx]|[Uu]&|_[\w:.-]+)?'/y,
  quotedName: /`(?:[^`\n\r]|``)+`/y,
  symbol: /\/\*\+|\*\/|<=|>=|<>|!=|\|\||=>|\.\.|[(){}[\];.,=<>?:+\-*/%|^'"]/y,
  lineComment: /(?:--|\/\/)[^\n\r]*/y,
  hasHints: true,
  reservedWords,
  nestingAdvice: "Put inner parts into views or WITH.",
};
