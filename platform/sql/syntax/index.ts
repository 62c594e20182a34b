export { SqlError } from "../errors.ts";
export * from "./complete.ts";
export { flinkDialect } from "./dialect.ts";
export * from "./parse.ts";
export * from "./split-script.ts";
export * from "./statements.ts";
export * from "./tree.ts";
