// Walks through the tokens of an SQL statement.
import { SqlProblem, type Token } from "./lexer.ts";

export class TokenReader {
  readonly sql: string;
  readonly typeAliases: Readonly<Record<string, string>>;
  readonly #tokens: readonly Token[];
  #index = 0;

  constructor(sql: string, tokens: readonly Token[], typeAliases: Readonly<Record<string, string>> = {}) {
    this.typeAliases = typeAliases;
    this.sql = sql;
    this.#tokens = tokens;
  }

  /** Returns another reader at the same place, with which one can look ahead. */
  copy(): TokenReader {
    const copy = new TokenReader(this.sql, this.#tokens, this.typeAliases);
    copy.#index = this.#index;
    return copy;
  }

  get next(): Token {
    return this.#tokens[this.#index]!;
  }

  /** Returns the token `distance` places after the next one, without taking it. */
  later(distance: number): Token {
    return this.#tokens[Math.min(this.#index + distance, this.#tokens.length - 1)]!;
  }

  get isAtEnd(): boolean {
    return this.next.kind === "end" || this.next.key === ";";
  }

  take(): Token {
    const token = this.next;
    if (token.kind !== "end") this.#index++;
    return token;
  }

  /** Takes all of these words or signs if they come next in this order. Returns whether they did. */
  accept(...keys: readonly string[]): boolean {
    if (!keys.every((key, index) => this.later(index).key === key)) return false;
    this.#index += keys.length;
    return true;
  }

  /** Takes the next word if it is one of these. Returns whether it was. */
  acceptAny(...keys: readonly string[]): boolean {
    if (!keys.includes(this.next.key)) return false;
    this.#index++;
    return true;
  }

  expect(key: string): void {
    if (!this.accept(key)) this.fail(`${key} is missing`);
  }

  fail(problem: string): never {
    const { kind, start } = this.next;
    const place = kind === "end" ? "at the end" : `before ${JSON.stringify(this.sql.slice(start, start + 40))}`;
    throw new SqlProblem(`${problem} ${place}`);
  }

  /** Takes a name, with or without quotes. */
  name(): string {
    const token = this.take();
    // A number or a text is accepted too: names may begin with digits, and some tools write them in double quotes, which make a text unless ANSI_QUOTES is on.
    if (token.kind === "end" || token.kind === "sign") this.fail("a name is missing");
    return token.text;
  }

  /** Takes a pair of brackets with everything in it. */
  skipBrackets(): void {
    let depth = 0;
    do {
      const { key, kind } = this.take();
      if (kind === "end") this.fail("a closing bracket is missing");
      if (key === "(") depth++;
      else if (key === ")") depth--;
    } while (depth > 0);
  }

  /** Takes one token, or, at an opening bracket, everything up to the closing one. */
  skip(): void {
    if (this.next.key === "(") this.skipBrackets();
    else this.take();
  }

  /** Takes everything up to the next comma or closing bracket, except those in inner brackets. */
  skipItem(): void {
    while (!this.isAtEnd && this.next.key !== "," && this.next.key !== ")") this.skip();
  }
}
