// Replication of one partition: in-sync replicas, committed records, and where logs diverge.

export * from "./bucket-health.ts";
export * from "./cleaned-offset.ts";
export * from "./fetch-position.ts";
export {
  type FetchedSpan,
  FetchSessionClient,
  type SessionRequest,
} from "./fetch-session.ts";
export * from "./fetched-order.ts";
export * from "./follower-state.ts";
export * from "./leader-replicas.ts";
export * from "./offered-ranges.ts";
export * from "./replica-selector.ts";
export * from "./throttle.ts";
