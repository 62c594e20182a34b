// ksqlDB's grammar: scripts, statements and their syntax trees.
export { errorText, SqlError } from "../base/errors.ts";
export { ksqlDialect } from "./dialect.ts";
export * from "./parse.ts";
export * from "./script.ts";
export * from "./statements.ts";
export * from "./text.ts";
export * from "./tree.ts";
export { reservedWords } from "./words.ts";
