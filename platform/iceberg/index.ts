// Apache Iceberg's tables. The catalog, the store, the clock and random numbers are arguments: docs/internals/design/lake.md.
export { type FileColumn, openColumns } from "./files/column-reader.ts";
export { readRows } from "./files/file-reader.ts";
export * from "./format/index.ts";
export { expiryProperty, isOwnTable, mayExpire, snapshotsMaxProperty } from "./maintenance/expiry.ts";
export { Maintenance } from "./maintenance/maintenance.ts";
export { areFilled, followRollback, type Reshaping, reshape } from "./maintenance/reshape.ts";
export { type ChangedRows, type ChangePosition, readChanges } from "./reader/changes.ts";
export { SnapshotRows } from "./reader/snapshot-rows.ts";
export { returnToOffset } from "./recovery/return-to-offset.ts";
export { confirmedMissingFile, missingFileInShare } from "./table/missing-file.ts";
export { type Marks, type Offsets, progressOf, undoneOffsets } from "./table/progress.ts";
export { hasLostStaged } from "./table/staging.ts";
export { Table, type TablePorts } from "./table/table.ts";
export { KeyIndex } from "./writer/key-index.ts";
export type { DecodedRow } from "./writer/row-files.ts";
export { type Batch, TableWriter } from "./writer/table-writer.ts";
export { unchanged } from "./writer/upserts.ts";
