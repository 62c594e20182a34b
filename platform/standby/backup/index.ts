export * from "./backup.ts";
export * from "./backup-file.ts";
export * from "./contents.ts";
export * from "./newest-mark.ts";
export * from "./removal.ts";
export * from "./succession.ts";
export * from "./verify.ts";
