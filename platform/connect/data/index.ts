// For connectors that convert data themselves: functions and types for Connect's data. Those for schemas are in the package's main entry.

export { dayMs } from "@blumfeld/core/java";
export { adjustedName, type NameAdjustment } from "./adjusted-name.ts";
export { changedSchema, isCaptured, keepingNulls } from "./changed-schema.ts";
export { isLogical } from "./check-value.ts";
export { DataError, typeOfValue } from "./data-error.ts";
export { fieldOf, isFields } from "./fields.ts";
export { defaultJsonOptions, type JsonOptions } from "./json/options.ts";
export { parseExactly } from "./json/parse-json.ts";
export { jsonDouble, jsonFloat, plainFromJson, plainToJson } from "./json/plain-json.ts";
export { jsonReader } from "./json/read-plan.ts";
export { parsed, UnparsedJson } from "./json/unparsed-json.ts";
export { jsonWriter } from "./json/write-plan.ts";
export { perSchema } from "./per-schema.ts";
export { type Field, logicalNames, type Schema } from "./schema.ts";
