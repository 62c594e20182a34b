// ksqlDB's language and REST API, on Streams.
export { errorText, SqlError } from "./base/errors.ts";
export { type Functions, functionsWith } from "./functions/index.ts";
