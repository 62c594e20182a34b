// Turns statements into commands, effects and records. It has no IO of its own: a server or a test gives it a `Cluster`.
export type { Change, StatementEnvironment } from "./change.ts";
export * from "./cluster.ts";
export { givenIdOf, matchInsert } from "./edited-inserts.ts";
export * from "./prepare.ts";
export { environmentOf, partitionCountsOf, persistentPlanOf, runnablePlanOf } from "./query-plans.ts";
export { outdatedReaders } from "./rebuild.ts";
export * from "./rows.ts";
export { Session } from "./session.ts";
export { isSystemTopic } from "./topics.ts";
export { isSameStatement } from "./unchanged.ts";
