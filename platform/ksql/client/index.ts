// A client of ksqlDB's REST API. It works with Blumfeld's server and with ksqlDB's.
export * from "./client.ts";
export type * from "./entities.ts";
export { KsqlFailure } from "./failure.ts";
export { columnsOf, lineBatches, type QueryColumn, type QueryRow } from "./query-response.ts";
export { schemaTypeText } from "./type-text.ts";
