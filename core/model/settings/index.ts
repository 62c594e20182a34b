// Kafka's settings: their declarations, the rules between them, and which value applies. Also exports core/settings, which parses and checks settings of any
// kind.

export * from "../../settings/index.ts";
export * from "./acted-on.ts";
export * from "./broker-settings.ts";
export * from "./definitions.ts";
export * from "./demotion.ts";
export * from "./dynamic-changes.ts";
export { housekeepingSettings } from "./housekeeping-settings.ts";
export * from "./node-rules.ts";
export * from "./synonyms.ts";
export * from "./topic-rules.ts";
export * from "./topic-settings.ts";
export * from "./update-modes.ts";
