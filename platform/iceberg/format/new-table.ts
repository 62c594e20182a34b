// The first metadata of a table. The catalog gives the columns their ids, whatever the request says.
import {
  blankMetadata,
  numberProperty,
  type PartitionSpec,
  type Properties,
  type SortOrder,
  type TableMetadata,
} from "./metadata.ts";
import { renumbered, type Schema } from "./types.ts";
import { applyUpdates } from "./updates.ts";
import { checkSchema, demand } from "./validity.ts";

export interface NewTable {
  readonly schema: Schema;
  readonly "partition-spec"?: PartitionSpec | null;
  readonly "write-order"?: SortOrder | null;
  readonly properties?: Properties | null;
}

/**
 * Makes the metadata of a table from the request that creates it, by applying updates to blank metadata. In an update,
 * the id -1 means the schema, spec or sort order that was just added.
 */
export function newMetadata(table: NewTable, uuid: string, location: string, nowMs: number): TableMetadata {
  const { "format-version": _, ...properties } = table.properties ?? {};
  const version = numberProperty(table.properties ?? {}, "format-version", 2);
  checkSchema(table.schema, version);
  /** The new id of each field, by its id in the request. */
  const ids = new Map<number, number>();
  const assignId = (old: number): number => {
    ids.set(old, ids.size + 1);
    return ids.size;
  };
  const struct = renumbered(table.schema, assignId) as Schema;
  // `checkSchema` has made sure that the identifier fields exist.
  const identifiers = (table.schema["identifier-field-ids"] ?? []).map((id) => ids.get(id)!);
  const withNewSourceIds = <Field extends { readonly "source-id": number }>(fields: readonly Field[] = []): Field[] => {
    demand(Array.isArray(fields), "the fields of a partition spec or a sort order must be a list");
    return fields.map((field) => ({ ...field, "source-id": ids.get(field?.["source-id"]) ?? -1 }));
  };
  // Iceberg numbers partition fields from 1000.
  const partitions = withNewSourceIds(table["partition-spec"]?.fields).map((field, at) => ({
    ...field,
    "field-id": 1000 + at,
  }));
  return applyUpdates(
    { ...blankMetadata, "table-uuid": uuid },
    [
      { action: "upgrade-format-version", "format-version": version },
      { action: "set-location", location },
      {
        action: "add-schema",
        schema: identifiers.length > 0 ? { ...struct, "identifier-field-ids": identifiers } : struct,
      },
      { action: "set-current-schema", "schema-id": -1 },
      { action: "add-spec", spec: { "spec-id": 0, fields: partitions } },
      { action: "set-default-spec", "spec-id": -1 },
      {
        action: "add-sort-order",
        "sort-order": { "order-id": 0, fields: withNewSourceIds(table["write-order"]?.fields) },
      },
      { action: "set-default-sort-order", "sort-order-id": -1 },
      { action: "set-properties", updates: { "write.parquet.compression-codec": "zstd", ...properties } },
    ],
    nowMs,
  );
}
