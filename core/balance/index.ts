// The balancer's decisions: which replicas move where and why, how fast, and when a move is given up.
export * from "./pace.ts";
export * from "./picture.ts";
export * from "./plan.ts";
export * from "./rates.ts";
export * from "./verdict.ts";
