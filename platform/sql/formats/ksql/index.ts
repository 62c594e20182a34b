// The encodings of ksqlDB's records. They are in this package because SQL reads ksqlDB's tables with them too.
export { bufferOf, parseBase64, quotedExcerpt } from "./base64.ts";
export { isDecimal, storedInteger } from "./connect-values.ts";
export { delimitedCodec } from "./delimited-codec.ts";
export {
  type Format,
  type FormatName,
  type Formats,
  formatNames,
  isBare,
  type Part,
  usesRegistry,
  wrappings,
} from "./format.ts";
export { jsonCodec } from "./json-codec.ts";
export { jsonWriter, type OwnWriters } from "./json-write.ts";
export { kafkaCodec, kafkaKinds } from "./kafka-codec.ts";
export { isProtobuf, mappingOf, messageNamed, storedName } from "./mappings.ts";
export { ownSchema } from "./own-schema.ts";
export type { RowCodec } from "./row-codec.ts";
export { checkedInRange, parseScaled, scalarReader, scalarWriter, utf8Text } from "./scalar-text.ts";
export { firstMessagePrefix, protobufCodec, registrySerde } from "./schema-codecs.ts";
export { isKeptByKsqldb, TypeMismatch, throwMismatch, withFieldPath } from "./type-mismatch.ts";
