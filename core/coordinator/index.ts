// The coordinators for groups, share groups, streams groups and transactions. Each consists of shards, which determine the records and the answer for each
// request. See docs/internals/design/coordinators.md.
export * from "./group/index.ts";
export * from "./group/streams/index.ts";
export * from "./runtime/index.ts";
export * from "./share/index.ts";
export * from "./transaction/index.ts";
