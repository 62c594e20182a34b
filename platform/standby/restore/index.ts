export * from "./plan.ts";
export * from "./restore.ts";
export { missingLoginsRemark } from "./stranded-work.ts";
