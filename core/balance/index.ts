// The balancer's decisions: which replicas move where and why, how fast, and when a move is given up.

export * from "./cluster-state.ts";
export * from "./missing-replicas.ts";
export * from "./pace.ts";
export * from "./plan.ts";
export * from "./rates.ts";
export * from "./replica-repair.ts";
export * from "./verdict.ts";
