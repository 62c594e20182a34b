// ksqlDB's REST API.
export type * from "./backend.ts";
export { apiError, errorBody } from "./errors.ts";
export { declareRoutes, mediaTypes } from "./routes.ts";
