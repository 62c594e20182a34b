// The connector `iceberg`: reads a table of Apache Iceberg, or writes rows into it exactly once. With a primary key, it
// also reads and writes changes.

import type { SinkConnector } from "@blumfeld/connect";
import { icebergSink } from "@blumfeld/connectors";
import { OneAtATimeUntilFailure } from "@blumfeld/core/base";
import { TableProblem } from "@blumfeld/iceberg/format";
import { SqlError } from "../../errors.ts";
import { type RowKind, rowKinds } from "../../operators/index.ts";
import type { Row } from "../../values/value.ts";
import {
  type ConnectedTable,
  type Connector,
  type ConnectorHost,
  type Sink,
  type SinkHost,
  type Source,
  sinkOnly,
} from "../connector.ts";
import type { CheckpointedTable } from "./checkpointed-table.ts";
import { icebergTable } from "./iceberg-options.ts";
import type { ScanProgress } from "./iceberg-source.ts";
import { isIncremental } from "./scan-options.ts";

const waitingRowsMax = 1000;

export const iceberg: Connector = {
  name: "iceberg",
  abilities(table) {
    const { scan } = icebergTable(table);
    const hasKey = table.primaryKey.length > 0;
    return {
      ...sinkOnly([rowKinds.insert, ...(hasKey ? [rowKinds.updateAfter, rowKinds.delete] : [])]),
      sends: hasKey && isIncremental(scan) ? Object.values(rowKinds) : [rowKinds.insert],
      isBounded: !scan.isStreaming,
      canReplaceRows: hasKey,
    };
  },
  plugin: (table) => ({ connector: icebergSink as unknown as SinkConnector, config: icebergTable(table).config }),
  source: icebergSourceOf,
  sink: icebergSinkOf,
};

function icebergSourceOf(table: ConnectedTable, columns: readonly number[], host: ConnectorHost): Source {
  const state: { progress: ScanProgress | null } = { progress: null };
  return {
    async run(output, signal, saved) {
      output.report?.({ canProve: true });
      if (saved !== null) state.progress = JSON.parse(Buffer.from(saved).toString()) as ScanProgress | null;
      const { IcebergReader } = await import("./iceberg-source.ts");
      await new IcebergReader(table, columns, host, state).run(output, signal).catch((error: unknown) => {
        throw state.progress === null ? asFinal(error) : error;
      });
    },
    save: () => Buffer.from(JSON.stringify(state.progress)),
    hasBacklog: () => state.progress?.next !== null,
  };
}

/** A new job would only meet a problem of its table again after each restart. */
const asFinal = (error: unknown): unknown =>
  error instanceof TableProblem
    ? new SqlError("validate", error.message.replace("iceberg.catalog.uri", "'uri'"))
    : error;

/** Rows arrive at any time, and the table takes one call after another. After a failure, all later calls fail too. */
function icebergSinkOf(table: ConnectedTable, host: SinkHost): Sink {
  const waiting: (readonly [RowKind, Row])[] = [];
  let target: CheckpointedTable | undefined;
  const steps = new OneAtATimeUntilFailure();
  const write = (): Promise<boolean> => {
    const changes = waiting.splice(0);
    return steps.run(() => target!.write(changes));
  };
  return {
    transaction: null,
    get isStaging() {
      return target?.isStaging === true;
    },
    open: (prepared) =>
      steps.run(async () => {
        target = new (await import("./checkpointed-table.ts")).CheckpointedTable(table, host);
        await target.open(prepared).catch((error: unknown) => {
          throw prepared === null ? asFinal(error) : error;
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
      const [, prepared] = await Promise.all([write(), steps.run(() => target!.prepare())]);
      return prepared;
    },
    commit: () => steps.run(() => target!.commit()),
    async close() {
      const [outcome] = await Promise.allSettled([steps.succeeded()]);
      await target?.close(outcome.status === "fulfilled");
    },
  };
}
