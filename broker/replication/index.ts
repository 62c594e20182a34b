// Replication of data between brokers.
export * from "./cleaned-offsets.ts";
export * from "./directory-assignments.ts";
export * from "./fetch-entry.ts";
export * from "./follower-calls.ts";
export * from "./isr-changes.ts";
export * from "./replica-fetcher.ts";
export * from "./replication.ts";
export * from "./throttles.ts";
