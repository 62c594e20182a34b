// ksqlDB's words and symbols, for SQL's lexer.
import type { Dialect } from "@blumfeld/sql/reading";
import { reservedWords } from "./words.ts";

export const ksqlDialect: Dialect = {
  // A name may begin with a digit, unless it is a number.
  word: /(?!\d+(?:[eE][+-]?\d+)?(?![\w@]))[\w@]+/y,
  stringStart: /'/y,
  quotedName: /`(?:[^`]|``)+`|"(?:[^"]|"")+"/y,
  symbol: /\$\{[\w@]+\}|->|:=|=>|<=|>=|<>|!=|\|\||[()[\];.,=<>+\-*/%]/y,
  lineComment: /--[^\n\r]*/y,
  hasHints: false,
  reservedWords,
  nestingAdvice: "Compute the inner parts in a stream of their own.",
};
