export * from "./acls.ts";
export * from "./batches.ts";
export * from "./cluster.ts";
export * from "./cut-obstacles.ts";
export * from "./failure.ts";
export * from "./groups.ts";
export * from "./selection.ts";
export * from "./topic-settings.ts";
