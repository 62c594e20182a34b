// The part of settings that is the same for every program: declarations with types, defaults and bounds, parsing, properties files and placeholders. The
// settings themselves are declared elsewhere: Kafka's in core/model/settings, and those of each service of the platform in that service.
export * from "./definition.ts";
export * from "./described-setting.ts";
export * from "./encoding-warnings.ts";
export * from "./endpoints.ts";
export * from "./housekeeping.ts";
export * from "./other-options.ts";
export * from "./parse.ts";
export * from "./placeholders.ts";
export * from "./properties-file.ts";
export * from "./settings-refused.ts";
export * from "./user-info.ts";
export * from "./validators.ts";
export * from "./value.ts";
