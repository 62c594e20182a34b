// What a plug-in needs: the interfaces of connectors, transforms, predicates and converters, their settings, records, and schemas.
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
export { Decimal } from "../data/decimal.ts";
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
export { javaRegExp } from "../java/regular-expression.ts";
export * from "./connector.ts";
export * from "./conversion.ts";
export type { TopicPartition } from "./partition.ts";
export * from "./place.ts";
export * from "./record.ts";
export * from "./settings.ts";
