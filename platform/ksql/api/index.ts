// ksqlDB's REST API.
export type * from "./backend.ts";
