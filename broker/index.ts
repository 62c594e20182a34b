// The broker. A request passes through these parts: listener → session → router → handlers → partitions.

export { BrokerLoggers, type BrokerLogLevel, named } from "@blumfeld/host/logging";
export type { CoreLimit, CoreUse } from "./base/core-limit.ts";
export * from "./base/interfaces.ts";
export * from "./base/request-context.ts";
export * from "./base/security-interfaces.ts";
export * from "./broker.ts";
export * from "./broker-config.ts";
export { ownOrigin } from "./controller/requests/controller-requests.ts";
export * from "./fetch/fetch-session.ts";
export { PublishedPorts } from "./listener/published-ports.ts";
export * from "./partition/index.ts";
export * from "./parts.ts";
