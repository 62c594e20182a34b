// What a plug-in needs: the interfaces of connectors, transforms, predicates and converters, their settings, records, and schemas.

export { Decimal, javaRegExp } from "@blumfeld/core/java";
export {
  atLeast,
  between,
  bool,
  high,
  int,
  list,
  low,
  medium,
  oneOf,
  password,
  required,
  string,
} from "@blumfeld/core/settings";
export type { Notice, NoticeBoard, NoticeInit } from "@blumfeld/service";
export {
  arrayOf,
  date,
  decimal,
  type Field,
  logicalNames,
  mapOf,
  type Schema,
  type SchemaDetails,
  type SchemaType,
  schemaOf,
  struct,
  time,
  timestamp,
} from "../data/schema.ts";
export type * from "./comparison.ts";
export * from "./connector.ts";
export * from "./conversion.ts";
export type { TopicPartition } from "./partition.ts";
export * from "./place.ts";
export * from "./record.ts";
export * from "./resync.ts";
export * from "./settings.ts";
export type * from "./traces.ts";
