// Cuts SQL text into tokens. Comments and blanks between tokens are skipped. Text that is no token becomes a token of
// kind "fault", so that its error is only reported if the parser reaches it.
import { type Dialect, flinkDialect } from "./dialect.ts";
import type { Token, TokenKind } from "./token.ts";

const number = /(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?/y;
const blanks = /[ \t\n\r\f]+/y;
const lineEnd = /\r\n|\r|\n/g;

const keyOf: Partial<Record<TokenKind, string>> = {
  quoted: "<name>",
  string: "<string>",
  binary: "<binary>",
  number: "<number>",
  end: "<end>",
  fault: "<fault>",
};

export interface LexerOptions {
  /** Default: Flink's. */
  readonly dialect?: Dialect;
  /** Where the text begins in its script. Default: line 1, column 1. */
  readonly origin?: { readonly line: number; readonly column: number };
}

export class Lexer {
  readonly #text: string;
  readonly #dialect: Dialect;
  #offset = 0;
  #line = 1;
  #lineStart = 0;

  constructor(text: string, { dialect = flinkDialect, origin }: LexerOptions = {}) {
    this.#text = text;
    this.#dialect = dialect;
    if (origin !== undefined) [this.#line, this.#lineStart] = [origin.line, 1 - origin.column];
    // A byte order mark at the start of the text is skipped, and does not count as a column of line 1.
    if (text.startsWith("\ufeff")) this.#offset = this.#lineStart = 1;
  }

  next(): Token {
    const unclosed = this.#skipBlanks();
    if (unclosed !== null) return unclosed;
    const start = this.#offset;
    if (start >= this.#text.length) return this.#end();
    const { quotedName, stringStart, symbol, word } = this.#dialect;
    const quote = this.#match(stringStart);
    if (quote !== null) return this.#string(start, quote);
    const name = this.#match(word);
    if (name !== null) return this.#token(name === "$" ? "symbol" : "word", start, name.toUpperCase());
    if (this.#match(number) !== null) return this.#token("number", start);
    if (this.#match(quotedName) !== null) return this.#token("quoted", start);
    const sign = this.#match(symbol);
    if (sign !== null) return this.#token("symbol", start, sign);
    const character = String.fromCodePoint(this.#text.codePointAt(start)!);
    this.#offset += character.length;
    return this.#token("fault", start, undefined, faultOf(character));
  }

  /** Continues at `offset`, which is further on in the text. */
  skipTo(offset: number): void {
    this.#countLines(this.#text.slice(this.#offset, offset), this.#offset);
    this.#offset = offset;
  }

  #match(pattern: RegExp): string | null {
    pattern.lastIndex = this.#offset;
    const found = pattern.exec(this.#text);
    if (found === null) return null;
    this.#offset = pattern.lastIndex;
    return found[0];
  }

  /** Skips blanks and comments. Returns a token only if a comment has no end. */
  #skipBlanks(): Token | null {
    for (;;) {
      const start = this.#offset;
      const blank = this.#match(blanks);
      if (blank !== null) {
        this.#countLines(blank, start);
      } else if (this.#text.startsWith("/*", start) && !(this.#dialect.hasHints && this.#text[start + 2] === "+")) {
        const end = this.#text.indexOf("*/", start + 2);
        if (end < 0) {
          const at = `line ${this.#line}, column ${start - this.#lineStart + 1}`;
          this.skipTo(this.#text.length);
          return {
            ...this.#end(),
            kind: "fault",
            key: "<fault>",
            fault: `The comment that starts at ${at} has no end: */ is missing.`,
          };
        }
        this.skipTo(end + 2);
      } else if (this.#match(this.#dialect.lineComment) === null) {
        return null;
      }
    }
  }

  #string(start: number, opening: string): Token {
    const hasEscapes = /^e/i.test(opening);
    let end = this.#offset;
    for (;;) {
      end = this.#text.indexOf("'", end);
      if (end < 0) {
        this.#offset = start + opening.length;
        return this.#token("fault", start, undefined, "This string has no end: the closing quote is missing.");
      }
      if (hasEscapes && isEscaped(this.#text, end)) end++;
      else if (this.#text[end + 1] === "'") end += 2;
      else break;
    }
    this.#offset = end + 1;
    return this.#token(/^x/i.test(opening) ? "binary" : "string", start);
  }

  #token(kind: TokenKind, start: number, key = keyOf[kind]!, fault?: string): Token {
    const text = this.#text.slice(start, this.#offset);
    const line = this.#line;
    const column = start - this.#lineStart + 1;
    if (kind === "string" || kind === "binary") this.#countLines(text, start);
    const endColumn = this.#offset - this.#lineStart;
    return { kind, key, text, start, end: this.#offset, line, column, endLine: this.#line, endColumn, fault };
  }

  /** The token after the last one. Its place is that of the last character, so that an error at the end points at text that exists. */
  #end(): Token {
    const last = Math.max(this.#text.length - 1, 0);
    let { line, lineStart } = { line: this.#line, lineStart: this.#lineStart };
    if (lineStart > last) {
      line--;
      lineStart = Math.max(this.#text.lastIndexOf("\n", last - 1), this.#text.lastIndexOf("\r", last - 1)) + 1;
    }
    const column = last - lineStart + 1;
    const { length } = this.#text;
    return {
      kind: "end",
      key: "<end>",
      text: "",
      start: length,
      end: length,
      line,
      column,
      endLine: line,
      endColumn: column,
    };
  }

  #countLines(text: string, start: number): void {
    for (const found of text.matchAll(lineEnd)) {
      this.#line++;
      this.#lineStart = start + found.index + found[0].length;
    }
  }
}

/** Whether the character at this offset is escaped: an odd number of backslashes stands before it. */
function isEscaped(text: string, offset: number): boolean {
  let first = offset;
  while (text[first - 1] === "\\") first--;
  return (offset - first) % 2 === 1;
}

function faultOf(character: string): string {
  const code = `U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0")}`;
  if (character === "`") return "This name has no end: the closing backquote is missing.";
  if (character === '"') return "This name has no end: the closing double quote is missing.";
  if (/\s/u.test(character)) return `This blank is the character ${code}. Write an ordinary space.`;
  return `The character ${character} (${code}) has no meaning in SQL. In a name it needs backquotes, in a string single quotes.`;
}
