// Splits SQL into tokens, as MySQL and MariaDB do: words, names, texts, numbers and signs. Comments are left out, except executable ones, which begin with
// `/*!`.

export interface Dialect {
  readonly isMariadb: boolean;
  /** The server's version in the form of executable comments: 80036 for MySQL 8.0.36, 101106 for MariaDB 10.11.6. */
  readonly version: number;
  /** Whether `"a"` is a name and not a text (`sql_mode=ANSI_QUOTES`). */
  readonly hasAnsiQuotes: boolean;
  /** Whether a backslash in a text is a plain character and escapes nothing (`sql_mode=NO_BACKSLASH_ESCAPES`). */
  readonly hasPlainBackslashes: boolean;
  /** The types that `sql_mode` turns into others, such as REAL into FLOAT. */
  readonly typeAliases?: Readonly<Record<string, string>>;
}

export interface Token {
  /** The token's kind. A `name` stands in quotes; a `word` does not, and may be a keyword or a name. */
  readonly kind: "word" | "name" | "text" | "number" | "sign" | "end";
  /** The token's text, without the quotes. */
  readonly text: string;
  /** For comparisons: a word in upper case, or a sign. Empty for everything in quotes, so that it is never taken for a keyword. */
  readonly key: string;
  /** Where in the statement the token begins. `end` is where it ends. */
  readonly start: number;
  readonly end: number;
}

/** Thrown if an SQL statement cannot be read. */
export class SqlProblem extends Error {
  override name = "SqlProblem";
}

const space = /[\s\0]+/y;
const lineComment = /(?:#|--(?=[\s\0]|$))[^\n]*/y;
const executedComment = /\/\*(M?)!(\d{5,6})?/y;
const number = /\d+(?:\.\d*)?(?:[eE][+-]?\d+)?(?![\w$\u0080-\uffff])|\.\d+(?:[eE][+-]?\d+)?/y;
const word = /[\w$\u0080-\uffff]+/y;
const escapes: Readonly<Record<string, string>> = { "0": "\0", b: "\b", n: "\n", r: "\r", t: "\t", Z: "\x1a" };

export function tokensOf(sql: string, dialect: Dialect): Token[] {
  const tokens: Token[] = [];
  let position = 0;
  /** How many executable comments are open. The server executes the SQL inside such a comment, so it is split into tokens like all other SQL. */
  let openComments = 0;
  const match = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = position;
    return pattern.exec(sql);
  };
  const add = (kind: Token["kind"], text: string, end: number): void => {
    const key = kind === "word" ? text.toUpperCase() : kind === "sign" ? text : "";
    tokens.push({ kind, text, key, start: position, end });
    position = end;
  };
  while (position < sql.length) {
    const sign = sql[position]!;
    const skipped = match(space) ?? match(lineComment);
    if (skipped !== null) position += skipped[0].length;
    else if (sql.startsWith("/*", position)) {
      const executed = match(executedComment);
      if (executed !== null && isExecuted(executed, dialect)) {
        openComments++;
        position += executed[0].length;
      } else {
        const end = sql.indexOf("*/", position + 2);
        position = end < 0 ? sql.length : end + 2;
      }
    } else if (openComments > 0 && sql.startsWith("*/", position)) {
      openComments--;
      position += 2;
    } else if (sign === "`" || sign === "'" || sign === '"') {
      const isName = sign === "`" || (sign === '"' && dialect.hasAnsiQuotes);
      const { end, text } = quoted(sql, position, isName || dialect.hasPlainBackslashes);
      add(isName ? "name" : "text", text, end);
    } else {
      // Behind a name, a point separates it from the next name, and does not begin a number: `shop.2024_orders`.
      const last = tokens.at(-1);
      const isPoint = sign === "." && last?.end === position && (last.kind === "word" || last.kind === "name");
      const digits = isPoint ? null : match(number);
      const letters = digits === null ? match(word) : null;
      const found = digits ?? letters;
      add(
        digits !== null ? "number" : letters !== null ? "word" : "sign",
        found?.[0] ?? sign,
        position + (found?.[0].length ?? 1),
      );
    }
  }
  add("end", "", sql.length);
  return tokens;
}

/**
 * Whether the server executes the SQL inside an executable comment. MariaDB does not do so if the comment is for MySQL 5.7 or newer, because the features of
 * these versions differ from its own.
 */
function isExecuted([, forMariadb, digits]: RegExpExecArray, { isMariadb, version }: Dialect): boolean {
  if (forMariadb === "M" && !isMariadb) return false;
  const wanted = Number(digits ?? 0);
  if (isMariadb && forMariadb === "" && wanted >= 50_700 && wanted <= 99_999) return false;
  return wanted <= version;
}

function quoted(sql: string, start: number, isPlain: boolean): { text: string; end: number } {
  const quote = sql[start]!;
  let text = "";
  for (let position = start + 1; position < sql.length; position++) {
    const sign = sql[position]!;
    if (sign === "\\" && !isPlain) {
      const next = sql[++position] ?? "";
      // The backslash before `%` and `_` stays in the text: it matters in patterns for LIKE.
      text += escapes[next] ?? (next === "%" || next === "_" ? `\\${next}` : next);
    } else if (sign !== quote) text += sign;
    else if (sql[position + 1] === quote) {
      text += quote;
      position++;
    } else return { text, end: position + 1 };
  }
  throw new SqlProblem(`the quote at character ${start + 1} has no end`);
}
