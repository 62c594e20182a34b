export * from "./bucket-store.ts";
export * from "./encrypted-store.ts";
export * from "./folder-store.ts";
export * from "./remembering-store.ts";
export * from "./store.ts";
