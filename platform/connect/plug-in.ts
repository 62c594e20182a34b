// The published package `@blumfeld/connect`. For people who write plug-ins: the interfaces, schemas and settings, and
// functions that run a plug-in in a test. For programs: `startConnect`.
export * from "./api/index.ts";
export type { ConnectPlugin } from "./api/plug-in.ts";
export { DataError } from "./data/data-error.ts";
export * from "./harness/index.ts";
export { tlsOptions } from "./settings/tls-options.ts";
export { type ConnectOptions, startConnect } from "./start-connect.ts";
