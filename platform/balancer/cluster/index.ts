// What the balancer and the commands read from a cluster and do to it, with Kafka's own requests alone.
export * from "./cordon.ts";
export * from "./moves-report.ts";
export * from "./observer.ts";
export * from "./reassignments.ts";
export * from "./throttles.ts";
