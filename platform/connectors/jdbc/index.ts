export { utc } from "./base/instant.ts";
export { parseTable, quoteName, quoteTable } from "./base/table-name.ts";
export { debeziumJdbcSink } from "./debezium/connector.ts";
export type { Dialect, Session, SqlValue } from "./dialect/dialect.ts";
export { dialectFor } from "./dialect/dialects.ts";
export { jdbcSink } from "./sink/connector.ts";
export { jdbcSource } from "./source/connector.ts";
export { RowReader } from "./source/rows.ts";
