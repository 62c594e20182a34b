export * from "./cluster-role.ts";
export * from "./original.ts";
export * from "./restore-role.ts";
export * from "./service-traces.ts";
export * from "./switch-roles.ts";
