export { utc } from "@blumfeld/core/java";
export { arrayFrom, type TextArray } from "../base/array-text.ts";
export { parseTable, quoteName, quoteTable } from "./base/table-name.ts";
export { debeziumJdbcSink } from "./debezium/connector.ts";
export type { Column, Cursor, Dialect, Session, SqlValue } from "./dialect/dialect.ts";
export { dialectFor } from "./dialect/dialects.ts";
export { jdbcSink } from "./sink/connector.ts";
export { jdbcSource } from "./source/connector.ts";
export { RowReader } from "./source/rows.ts";
