// The cluster's metadata: image/ builds it by replaying records, and decide/ determines the records and the answer for each request. Opens no files or
// connections.

export * from "./bootstrap.ts";
export * from "./broker-sessions.ts";
export * from "./controller.ts";
export * from "./decide/acl-filter.ts";
export { checkClientMetricsSettings } from "./decide/client-metrics-settings.ts";
export * from "./decide/features-table.ts";
export * from "./decide/index.ts";
export * from "./image/index.ts";
export * from "./reported-health.ts";
export * from "./reported-logs.ts";
