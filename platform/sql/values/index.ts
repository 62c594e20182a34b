export * from "./bitmap.ts";
export * from "./compare.ts";
export * from "./key.ts";
export * from "./plain-json.ts";
export * from "./print.ts";
export { sessionZone } from "./session-zone.ts";
export * from "./value.ts";
export { parseVariant, Variant } from "./variant.ts";
export * from "./whole.ts";
