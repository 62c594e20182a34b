// ksqlDB's REST API.
export type * from "./base/backend.ts";
export { apiError, errorBody } from "./base/errors.ts";
export { declareRoutes, mediaTypes } from "./routes.ts";
