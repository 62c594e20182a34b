// Hands the tokens of a text to the grammar, one after the other. After a syntax error, tells which tokens the grammar would have accepted at that place.
import { type Place, SqlError } from "../errors.ts";
import { type Dialect, flinkDialect } from "./dialect.ts";
import { Lexer, type LexerOptions } from "./lexer.ts";
import { nestingMax } from "./limits.ts";
import { syntaxMessage } from "./syntax-message.ts";
import { placeOf, type Token } from "./token.ts";

/** Thrown when a token does not fit the grammar. It becomes an `SqlError` once it is known what would have fitted. */
class Misfit extends Error {
  readonly index: number;
  readonly reason: number;

  /** `reason` is the index of the token that does not fit, `index` that of the token where Flink reports the error. */
  constructor(index: number, reason = index) {
    super("a token does not fit");
    this.index = index;
    this.reason = reason;
  }
}

export interface Name {
  readonly value: string;
  readonly at: Place;
  readonly token: Token;
}

export class Reader {
  readonly text: string;
  readonly #lexer: Lexer;
  readonly #dialect: Dialect;
  readonly #tokens: Token[] = [];
  #index = 0;
  #depth = 0;
  #refusal: SqlError | null = null;
  /**
   * After a syntax error, the text is parsed a second time, to find out what the grammar would accept at the wrong token. This is the index of that token, and
   * `#wanted` collects what would be accepted. Null when the text is parsed for the first time.
   */
  readonly #watched: number | null;
  readonly #wanted = new Set<string>();
  #isHushed = false;

  constructor(text: string, watched: number | null = null, options: LexerOptions = {}) {
    this.text = text;
    this.#lexer = new Lexer(text, options);
    this.#dialect = options.dialect ?? flinkDialect;
    this.#watched = watched;
  }

  /** Parses a text by a rule of the grammar. After a syntax error it is parsed a second time, to learn what would have been right at that place. */
  static read<T>(text: string, rule: (reader: Reader) => T, options: LexerOptions = {}): T {
    try {
      return rule(new Reader(text, null, options));
    } catch (error) {
      if (!(error instanceof Misfit)) throw error;
      const reader = new Reader(text, error.reason, options);
      try {
        rule(reader);
      } catch (again) {
        if (!(again instanceof Misfit)) throw again;
      }
      const start = reader.#at(error.index);
      const token = reader.#at(error.reason);
      const before = text.slice(start.start, token.start).trim();
      const previous = error.reason === 0 ? null : reader.#at(error.reason - 1);
      const message = syntaxMessage(token, [...reader.#wanted], before, previous, reader.#dialect);
      throw new SqlError("parse", message, placeOf(start, start));
    }
  }

  get token(): Token {
    return this.#at(this.#index);
  }

  peek(distance = 1): Token {
    return this.#at(this.#index + distance);
  }

  /** Whether the next tokens are these words or symbols, in this order. */
  is(...keys: string[]): boolean {
    this.#want(keys[0]!);
    return keys.every((key, i) => this.#at(this.#index + i).key === key);
  }

  isOneOf(...keys: string[]): boolean {
    for (const key of keys) this.#want(key);
    return keys.includes(this.token.key);
  }

  isAtEnd(): boolean {
    this.#want("the end");
    return this.token.kind === "end";
  }

  next(): Token {
    const { token } = this;
    if (token.kind === "fault") this.misfit();
    if (token.kind !== "end") this.#index++;
    return token;
  }

  /** Takes these words or symbols if all of them come next. */
  take(...keys: string[]): boolean {
    if (!this.is(...keys)) return false;
    this.#index += keys.length;
    return true;
  }

  /** Takes these words if the first one comes next. The others must follow it: otherwise it is a syntax error. */
  takeClause(...keys: string[]): boolean {
    if (!this.is(keys[0]!)) return false;
    this.expect(...keys);
    return true;
  }

  expect(...keys: string[]): Token {
    const first = this.token;
    for (const key of keys) if (!this.take(key)) this.misfit();
    return first;
  }

  expectOneOf<K extends string>(...keys: K[]): K {
    return this.isOneOf(...keys) ? (this.next().key as K) : this.misfit();
  }

  /** Whether the token that comes `distance` tokens after the current one can be a name: it is quoted, or a word that is not reserved. */
  isName(distance = 0): boolean {
    if (distance === 0) this.#want("a name");
    const { kind, key } = this.#at(this.#index + distance);
    return kind === "quoted" || (kind === "word" && !this.#dialect.reservedWords.has(key));
  }

  name(): Name {
    if (!this.isName()) this.misfit();
    const token = this.next();
    return { value: nameValue(token), at: placeOf(token, token), token };
  }

  /** Reads a name with its parts: `a.b.c`. */
  path(): [Name, ...Name[]] {
    const parts: [Name, ...Name[]] = [this.name()];
    while (this.is(".") && this.peek().key !== "*") {
      const part = this.decide(2, () => {
        this.next();
        return this.name();
      });
      parts.push(part);
    }
    return parts;
  }

  /** Reads an unsigned number without a fraction, such as the length in VARCHAR(10). */
  wholeNumber(): number {
    const { token } = this;
    this.#want("an integer");
    if (token.kind !== "number" || !/^\d+$/.test(token.text)) this.misfit();
    const value = Number(token.text);
    if (value > 2_147_483_647) this.refuse(`${token.text} is too large: the limit is 2147483647.`, token);
    this.next();
    return value;
  }

  /** Reports a syntax error at the next token. */
  misfit(): never {
    throw new Misfit(this.#index);
  }

  /**
   * Applies a rule. Flink looks at the next `count` tokens together to decide whether the rule fits. So if one of these tokens is wrong, the syntax error is
   * reported at the first of them, as in Flink.
   */
  decide<T>(count: number, rule: () => T): T {
    const start = this.#index;
    try {
      return rule();
    } catch (error) {
      if (error instanceof Misfit && error.index - start < count) throw new Misfit(start, error.reason);
      throw error;
    }
  }

  /** Names what the rule reads, so that an error says "an expression" instead of the hundred ways to start one. */
  as<T>(label: string, rule: () => T): T {
    if (this.#watched !== this.#index || this.#isHushed) return rule();
    this.#want(label);
    this.#isHushed = true;
    try {
      return rule();
    } finally {
      this.#isHushed = false;
    }
  }

  /** Applies a rule that can contain itself, such as a subquery, and refuses text that is nested too deeply. */
  nested<T>(rule: () => T): T {
    if (this.#depth === nestingMax) {
      this.refuse(
        `Brackets and queries stand in each other more than ${nestingMax} deep. ${this.#dialect.nestingAdvice}`,
        this.token,
      );
    }
    this.#depth++;
    try {
      return rule();
    } finally {
      this.#depth--;
    }
  }

  /** Refuses text that fits the grammar, with a message that says why. */
  refuse(message: string, at: Place): never {
    throw new SqlError("parse", message, placeOf(at, at));
  }

  /** Keeps an error that is only reported if the statement has no syntax error. Of several, the first one counts. */
  readonly later = (error: SqlError): void => {
    this.#refusal ??= error;
  };

  /** Throws the first error that was passed to `later`, if there is one. */
  finish(): void {
    const refusal = this.#refusal;
    this.#refusal = null;
    if (refusal !== null) throw refusal;
  }

  /** The place from the token `start` to the last token that was read. */
  placeFrom(start: Place): Place {
    return placeOf(start, this.#index === 0 ? start : this.#at(this.#index - 1));
  }

  /** The text from the token `start` to the last token that was read. */
  textFrom(start: Token): string {
    return this.text.slice(start.start, this.#at(this.#index - 1).end);
  }

  /** Continues at `offset`, after text that was read by a regular expression and not as tokens. */
  skipTo(offset: number): void {
    this.#tokens.length = this.#index;
    this.#lexer.skipTo(offset);
  }

  #at(index: number): Token {
    while (this.#tokens.length <= index) this.#tokens.push(this.#lexer.next());
    return this.#tokens[index]!;
  }

  #want(key: string): void {
    if (this.#watched === this.#index && !this.#isHushed) this.#wanted.add(key);
  }
}

/** Returns a name without its quotes. */
export const nameValue = ({ kind, text }: Token): string =>
  kind === "quoted" ? text.slice(1, -1).replaceAll(text[0]!.repeat(2), text[0]!) : text;
