export * from "./avro/index.ts";
export * from "./formats/index.ts";
export { jsonFormOf } from "./json-form/json-form.ts";
export { numberColumns, rowTyper } from "./json-form/table-rows.ts";
export * from "./json-schema/index.ts";
export * from "./protobuf/index.ts";
export * from "./rewriting/index.ts";
export * from "./schema.ts";
export * from "./steps.ts";
