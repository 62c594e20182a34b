// Writes Parquet files, for the S3 sink, Iceberg's tables and SQL's tables of files (decision 0077).
export type { ChunkStatistics } from "./chunk-statistics.ts";
export { FlatColumn, widthOf } from "./flat-column.ts";
export { ParquetFile } from "./parquet-file.ts";
export { groupRowsMax, RowGroup, type RowSource } from "./row-group.ts";
