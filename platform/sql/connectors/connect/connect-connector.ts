// The connector `connect`: a table that a source or sink connector of Kafka Connect reads or writes. The table's options are the settings of that connector.
import type { SinkConnector, SourceConnector } from "@blumfeld/connect";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import { type ConnectedTable, type Connector, insertsOnly, type MetadataColumn, sinkOnly } from "../connector.ts";
import { ConnectSink } from "./connect-sink.ts";
import { ConnectSource, recordReader } from "./connect-source.ts";

type AnyConnector = SourceConnector | SinkConnector;

const metadata: ReadonlyMap<string, MetadataColumn> = new Map([
  ["topic", { type: { kind: "VARCHAR", length: 2_147_483_647, nullable: false }, isReadOnly: true }],
  ["timestamp", { type: { kind: "TIMESTAMP_LTZ", precision: 3, nullable: true }, isReadOnly: true }],
]);

export function connectConnector(connectors: readonly AnyConnector[]): Connector {
  const find = ({ table }: ConnectedTable): AnyConnector => {
    const wanted = table.options.get("connector.class") ?? "";
    const found = connectors.find(({ name, otherNames = [] }) =>
      [name, ...otherNames].some((each) => each === wanted || each.split(".").at(-1) === wanted),
    );
    if (found?.name === "IcebergSink")
      throw new SqlError("validate", "IcebergSink commits by a topic's offsets; write 'connector' = 'iceberg' instead");
    if (found !== undefined) return found;
    const known = connectors.map(({ name }) => name).join(", ");
    throw new SqlError("validate", `'connector.class' = '${wanted}' is unknown. Known are ${known}`);
  };
  const configOf = ({ path, table }: ConnectedTable): Record<string, string> => {
    const { connector, ...config } = Object.fromEntries(table.options);
    return { topic: path[2], topics: path[2], ...config };
  };
  return {
    name: "connect",
    abilities(table) {
      if (find(table).kind === "source") return { ...insertsOnly(false), metadata };
      const hasKey = table.primaryKey.length > 0;
      return sinkOnly(hasKey ? [rowKinds.insert, rowKinds.updateAfter, rowKinds.delete] : [rowKinds.insert]);
    },
    plugin: (table) => ({ connector: find(table), config: configOf(table) }),
    source(table, columns, host) {
      const read = recordReader(table, columns);
      return new ConnectSource(
        {
          connector: () => find(table) as SourceConnector,
          config: configOf(table),
          send: (record, input) => input.onRow(rowKinds.insert, read(record)),
        },
        host,
      );
    },
    sink: (table, host) => {
      const config = configOf(table);
      const options = {
        connector: find(table) as SinkConnector,
        config,
        topic: config.topics!,
        batchRows: 500,
        retriesMax: 10,
      };
      return new ConnectSink(table, options, host);
    },
  };
}
