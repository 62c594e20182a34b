// Suggests what may come next in an unfinished statement: names of tables where one is expected, otherwise keywords and all known names.
import { Lexer } from "./lexer.ts";
import type { Token } from "./token.ts";

export interface KnownNames {
  readonly tables: readonly string[];
  /** The names that may come where no table is expected: those of columns and functions. */
  readonly others: readonly string[];
}

/** The words of a dialect. */
export interface Keywords {
  /** Those after which a table is expected. */
  readonly beforeTables: ReadonlySet<string>;
  /** Those with which a statement begins. */
  readonly starts: readonly string[];
  readonly words: readonly string[];
}

const beforeTables = new Set(["FROM", "JOIN", "INTO", "TABLE", "VIEW", "DESCRIBE", "DESC", "OVERWRITE"]);

const starts = [
  "SELECT",
  "INSERT INTO",
  "CREATE TABLE",
  "CREATE VIEW",
  "SHOW TABLES",
  "DESCRIBE",
  "EXPLAIN",
  "SET",
  "USE",
  "DROP TABLE",
  "ALTER TABLE",
  "WITH",
  "EXECUTE STATEMENT SET BEGIN",
];

const words = [
  "ALL",
  "AND",
  "AS",
  "ASC",
  "BETWEEN",
  "BY",
  "CASE",
  "CAST",
  "COUNT(*)",
  "CROSS JOIN",
  "CUMULATE",
  "DESC",
  "DESCRIPTOR",
  "DISTINCT",
  "ELSE",
  "END",
  "EXCEPT",
  "EXISTS",
  "FALSE",
  "FILTER",
  "FOR SYSTEM_TIME AS OF",
  "FROM",
  "GROUP BY",
  "HAVING",
  "HOP",
  "IN",
  "INNER JOIN",
  "INTERSECT",
  "INTERVAL",
  "IS NOT NULL",
  "IS NULL",
  "JOIN",
  "LATERAL",
  "LEFT JOIN",
  "LIKE",
  "LIMIT",
  "MATCH_RECOGNIZE",
  "NOT",
  "NOT ENFORCED",
  "NULL",
  "ON",
  "OR",
  "ORDER BY",
  "OVER",
  "PARTITION BY",
  "PRIMARY KEY",
  "ROW_NUMBER()",
  "SELECT",
  "SESSION",
  "SUM",
  "TABLE",
  "THEN",
  "TRUE",
  "TUMBLE",
  "UNION ALL",
  "UNNEST",
  "VALUES",
  "WATERMARK FOR",
  "WHEN",
  "WHERE",
  "WITH",
];

/** Returns the word that ends at `position`, and the candidates that can replace it. */
export function completionsOf(
  text: string,
  position: number,
  known: KnownNames,
  keywords: Keywords = { beforeTables, starts, words },
): { readonly word: string; readonly candidates: readonly string[] } {
  const before = text.slice(0, position);
  const word = /[\w$`]*$/.exec(before)![0];
  const [previous, isFirst] = lastToken(before.slice(0, before.length - word.length));
  const expected = isFirst
    ? keywords.starts
    : keywords.beforeTables.has(previous?.key ?? "")
      ? known.tables
      : [...keywords.words, ...known.tables, ...known.others];
  const wanted = word.toUpperCase();
  const candidates = expected.filter((each) => each.toUpperCase().startsWith(wanted) && each !== word);
  return { word, candidates: [...new Set(candidates)].sort() };
}

/** The last token of the text, and whether a new statement starts after it. */
function lastToken(text: string): [Token | null, boolean] {
  const lexer = new Lexer(text);
  let last: Token | null = null;
  for (let token = lexer.next(); token.kind !== "end"; token = lexer.next()) {
    last = token;
    if (token.fault?.includes("has no end")) break;
  }
  return [last, last === null || last.key === ";"];
}
