// The outline of a table: its metadata without any rows. Sinks can fill it again if the table's files are lost.
import { blankMetadata, offsetsPrefix, type TableMetadata } from "./metadata.ts";

const aboutRows = /^blumfeld\.(marks\.|commits\.|newest-record-ms$|reshaped-at$)/;

/** It keeps the offsets at which the writers began, and so they go back to these. Most commits leave it the same. */
export function outlineOf(metadata: TableMetadata): TableMetadata {
  const properties = Object.entries(metadata.properties)
    .filter(([name]) => !aboutRows.test(name))
    .map(([name, value]) => [name, name.startsWith(offsetsPrefix) ? "{}" : value]);
  return {
    ...blankMetadata,
    "table-uuid": metadata["table-uuid"],
    "last-column-id": metadata["last-column-id"],
    "current-schema-id": metadata["current-schema-id"],
    schemas: metadata.schemas,
    "default-spec-id": metadata["default-spec-id"],
    "partition-specs": metadata["partition-specs"],
    "last-partition-id": metadata["last-partition-id"],
    "default-sort-order-id": metadata["default-sort-order-id"],
    "sort-orders": metadata["sort-orders"],
    properties: Object.fromEntries(properties),
  };
}
