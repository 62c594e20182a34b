// The connector `iceberg`: writes rows into a table of Apache Iceberg exactly once. With a primary key it applies changes.

import type { SinkConnector } from "@blumfeld/connect";
import { icebergSink } from "@blumfeld/connectors";
import { TableProblem } from "@blumfeld/iceberg/format";
import { SqlError } from "../../errors.ts";
import { type RowKind, rowKinds } from "../../operators/index.ts";
import type { Row } from "../../values/value.ts";
import { type ConnectedTable, type Connector, type Sink, type SinkHost, sinkOnly } from "../connector.ts";
import type { CheckpointedTable } from "./checkpointed-table.ts";
import { icebergTable } from "./iceberg-options.ts";

const waitingRowsMax = 1000;

export const iceberg: Connector = {
  name: "iceberg",
  abilities(table) {
    icebergTable(table);
    return sinkOnly([rowKinds.insert, ...(table.primaryKey.length > 0 ? [rowKinds.updateAfter, rowKinds.delete] : [])]);
  },
  plugin: (table) => ({ connector: icebergSink as unknown as SinkConnector, config: icebergTable(table).config }),
  sink: icebergSinkOf,
};

/** Rows arrive at any time, and the table takes one call after another. After a failure, all later calls fail too. */
function icebergSinkOf(table: ConnectedTable, host: SinkHost): Sink {
  const waiting: (readonly [RowKind, Row])[] = [];
  let target: CheckpointedTable | undefined;
  let last: Promise<unknown> = Promise.resolve();
  const inTurn = <Result>(work: () => Promise<Result>): Promise<Result> => {
    const result = last.then(work);
    last = result;
    return result;
  };
  const write = (): Promise<boolean> => {
    const changes = waiting.splice(0);
    return inTurn(() => target!.write(changes));
  };
  return {
    transaction: null,
    open: (prepared) =>
      inTurn(async () => {
        target = new (await import("./checkpointed-table.ts")).CheckpointedTable(table, host);
        await target.open(prepared).catch((error: unknown) => {
          // A new job would only meet such a problem again after each restart.
          const isFinal = prepared === null && error instanceof TableProblem;
          throw isFinal ? new SqlError("validate", error.message.replace("iceberg.catalog.uri", "'uri'")) : error;
        });
      }),
    onRow: (kind, row) => void waiting.push([kind, row as Row]),
    onWatermark() {},
    onIdle() {},
    room: () =>
      waiting.length < waitingRowsMax
        ? null
        : write().then((isOverdue) => (isOverdue && host.checkpointEarly?.()) || undefined),
    async prepare() {
      const [, prepared] = await Promise.all([write(), inTurn(() => target!.prepare())]);
      return prepared;
    },
    commit: () => inTurn(() => target!.commit()),
    async close() {
      const [outcome] = await Promise.allSettled([last]);
      await target?.close(outcome.status === "fulfilled");
    },
  };
}
