// How the key or the value of a topic's records is encoded. A format is plain data, because commands store it.

export const formatNames = [
  "KAFKA",
  "DELIMITED",
  "JSON",
  "JSON_SR",
  "AVRO",
  "PROTOBUF",
  "PROTOBUF_NOSR",
  "NONE",
] as const;
export type FormatName = (typeof formatNames)[number];

export interface Format {
  readonly name: FormatName;
  /** One character. */
  readonly delimiter?: string;
  /** The id of the schema with which all records are written. */
  readonly schemaId?: number;
  readonly schemaFullName?: string;
  readonly nullableRepresentation?: "OPTIONAL" | "WRAPPER";
  /** Whether a single column stands in a record (true) or alone (false). Missing: as the format does by default. */
  readonly wrapsSingle?: boolean;
}

export interface Formats {
  readonly key: Format;
  readonly value: Format;
}
