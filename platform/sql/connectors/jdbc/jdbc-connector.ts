// The connector `jdbc`: tables of PostgreSQL, MySQL, MariaDB and SQLite.
import type { SinkConnector } from "@blumfeld/connect";
import { jdbcSource as connectSource, jdbcSink } from "@blumfeld/connectors/jdbc";
import { type RowKind, rowKinds } from "../../operators/index.ts";
import { ConnectSink } from "../connect/connect-sink.ts";
import type { Connector, TablePlugin } from "../connector.ts";
import { JdbcLookUp } from "./jdbc-look-up.ts";
import { jdbcTable } from "./jdbc-options.ts";
import { jdbcSource } from "./jdbc-reader.ts";
import { WriteAheadSink } from "./write-ahead-sink.ts";

const changes: readonly RowKind[] = [rowKinds.insert, rowKinds.updateAfter, rowKinds.delete];

export const jdbc: Connector = {
  name: "jdbc",
  abilities(table) {
    jdbcTable(table);
    return {
      sends: [rowKinds.insert],
      deletesByKey: false,
      isBounded: true,
      accepts: table.primaryKey.length > 0 ? changes : [rowKinds.insert],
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
    const { batchRows, batchWaitMs, connection, sinkRetriesMax, tableName } = jdbcTable(table);
    const hasKey = table.primaryKey.length > 0;
    const config = {
      ...connection,
      "table.name.format": tableName,
      "max.retries": `${sinkRetriesMax}`,
      ...(hasKey ? { "insert.mode": "upsert", "delete.enabled": "true", "pk.mode": "record_key" } : {}),
    };
    const connector = jdbcSink as unknown as SinkConnector;
    const sink = new ConnectSink(
      table,
      { connector, config, topic: table.path[2], batchRows, batchWaitMs, retriesMax: sinkRetriesMax },
      host,
    );
    return hasKey && table.getsUpdates === true ? new WriteAheadSink(sink, table, batchRows, host) : sink;
  },
};
