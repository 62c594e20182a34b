// The connector `jdbc`: tables of PostgreSQL, MySQL, MariaDB and SQLite.
import type { SinkConnector } from "@blumfeld/connect";
import { jdbcSource as connectSource, jdbcSink } from "@blumfeld/connectors/jdbc";
import { type RowKind, rowKinds } from "../../operators/index.ts";
import { ConnectSink } from "../connect/connect-sink.ts";
import type { Connector, Sink, TablePlugin } from "../connector.ts";
import { JdbcLookUp } from "./jdbc-look-up.ts";
import { jdbcTable } from "./jdbc-options.ts";
import { jdbcSource } from "./jdbc-reader.ts";
import { StagingSink } from "./staging-sink.ts";
import { WriteAheadSink } from "./write-ahead-sink.ts";

const changes: readonly RowKind[] = [rowKinds.insert, rowKinds.updateAfter, rowKinds.delete];
/** Nobody reads a staging table, so its batches can be large. */
const stagedBatchRows = 5000;

export const jdbc: Connector = {
  name: "jdbc",
  abilities(table) {
    const { dialect } = jdbcTable(table);
    return {
      sends: [rowKinds.insert],
      deletesByKey: false,
      isBounded: true,
      accepts: table.primaryKey.length > 0 ? changes : [rowKinds.insert],
      canReplaceRows: dialect.name === "PostgreSQL",
      hasLookUp: true,
      metadata: new Map(),
    };
  },
  plugin: (table, operation) => ({
    connector: (operation === "read" ? connectSource : jdbcSink) as unknown as TablePlugin["connector"],
    config: jdbcTable(table).connection,
  }),
  source: (table, columns, host) => jdbcSource(table, columns, jdbcTable(table), host),
  lookUp: (table, key, columns, host) => new JdbcLookUp(table, key, columns, jdbcTable(table), host),
  sink(table, host) {
    const options = jdbcTable(table);
    const { batchRows, batchWaitMs, connection, sinkRetriesMax, tableName } = options;
    const hasKey = table.primaryKey.length > 0;
    const config = {
      ...connection,
      "max.retries": `${sinkRetriesMax}`,
      ...(hasKey ? { "insert.mode": "upsert", "delete.enabled": "true", "pk.mode": "record_key" } : {}),
    };
    const connector = jdbcSink as unknown as SinkConnector;
    const common = { connector, topic: table.path[2], batchWaitMs, retriesMax: sinkRetriesMax };
    const sinkInto = (name: string, rows: number): Sink =>
      new ConnectSink(table, { ...common, config: { ...config, "table.name.format": name }, batchRows: rows }, host);
    const plain = sinkInto(tableName, batchRows);
    const sink = hasKey && table.getsUpdates === true ? new WriteAheadSink(plain, table, batchRows, host) : plain;
    if (host.replacesRows !== true) return sink;
    const stagedRows = Math.max(batchRows, stagedBatchRows);
    return new StagingSink({ table, options, host, sink, sinkInto: (name) => sinkInto(name, stagedRows) });
  },
};
