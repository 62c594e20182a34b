export * from "./cursor.ts";
export * from "./tree.ts";
export * from "./write.ts";
