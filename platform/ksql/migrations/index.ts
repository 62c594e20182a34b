// ksqlDB's migrations: numbered SQL files that are applied once, in their order.
export * from "./files.ts";
export * from "./metadata.ts";
export * from "./migrator.ts";
