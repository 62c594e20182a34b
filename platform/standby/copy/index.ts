export * from "./cursor.ts";
export * from "./cut-reader.ts";
export * from "./following-topics.ts";
export * from "./log-copier.ts";
export * from "./problems.ts";
