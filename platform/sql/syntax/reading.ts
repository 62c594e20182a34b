// What the grammar of another dialect is written with: the lexer and the reader, without Flink's grammar.
export { type Place, SqlError } from "../errors.ts";
export type { Dialect } from "./dialect.ts";
export { Lexer, type LexerOptions } from "./lexer.ts";
export { operatorsInARowMax } from "./limits.ts";
export { nameValue, Reader } from "./reader.ts";
export { placedStatements } from "./split-script.ts";
export type { Token } from "./token.ts";
