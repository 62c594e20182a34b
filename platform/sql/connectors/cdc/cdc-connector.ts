// The connectors `postgres-cdc` and `mysql-cdc`: a database's table with its changes, read without Kafka.
import type { Position, SourceConnector } from "@blumfeld/connect";
import { rowKinds } from "../../operators/index.ts";
import { ConnectSource } from "../connect/connect-source.ts";
import type { Connector } from "../connector.ts";
import { type CdcName, cdcTable } from "./cdc-options.ts";
import { ChangeRows, changeMetadata } from "./change-rows.ts";

const allKinds = [rowKinds.insert, rowKinds.updateBefore, rowKinds.updateAfter, rowKinds.delete];

/** A snapshot that was not finished begins again, so the job takes no checkpoint in the middle of one. */
const isOutsideSnapshot = (offset: Position): boolean =>
  !offset.snapshot || offset.snapshot === "INCREMENTAL" || offset.snapshot_completed === true;

/** What a checkpoint has of the source. */
interface Saved {
  readonly history: string[];
  readonly offsets: string;
  readonly stoppedBy?: string | null;
}

async function load(name: CdcName, history: string[]): Promise<SourceConnector> {
  const connector =
    name === "postgres-cdc"
      ? (await import("@blumfeld/connectors/postgres-cdc")).postgresCdc
      : (await import("@blumfeld/connectors/mysql-cdc")).mysqlCdcWithHistory(history);
  return connector as unknown as SourceConnector;
}

export function cdcConnector(name: CdcName): Connector {
  const isPostgres = name === "postgres-cdc";
  const metadata = new Map(
    [...changeMetadata]
      .filter(([key]) => isPostgres || key !== "schema_name")
      .map(([key, { type }]) => [key, { type, isReadOnly: true }]),
  );
  return {
    name,
    abilities(table) {
      const { isAppendOnly, readsChanges, readsRows } = cdcTable(name, table);
      const hasUpdates = readsChanges && !isAppendOnly;
      // PostgreSQL's log lacks old rows and unchanged large values, so the job keeps the rows by their key.
      const isApplied = isPostgres && hasUpdates && table.primaryKey.length > 0;
      return {
        sends: hasUpdates ? allKinds : [rowKinds.insert],
        deletesByKey: false,
        ...(isApplied && { repeats: { readsFromBeginning: readsRows } }),
        isBounded: !readsChanges,
        accepts: null,
        hasLookUp: false,
        metadata,
      };
    },
    plugin: async (table) => ({ connector: await load(name, []), config: cdcTable(name, table).config }),
    source(table, columns, host) {
      const options = cdcTable(name, table);
      const rows = new ChangeRows(table, columns, options, host);
      /** MySQL's definitions of the tables, which its binlog does not have. They are stored with the offsets. */
      let history: string[] = [];
      const source = new ConnectSource(
        {
          connector: () => load(name, history),
          config: options.config,
          start: options.start,
          send: (record, input) => rows.send(record, input),
          tell: () => rows.tellStop(),
          canResumeAt: isOutsideSnapshot,
        },
        host,
      );
      return {
        get isDivisible() {
          return source.isDivisible;
        },
        run(output, signal, saved) {
          if (saved === null) return source.run(output, signal, null);
          const stored = JSON.parse(Buffer.from(saved).toString()) as Saved;
          history = stored.history;
          rows.stoppedBy = stored.stoppedBy ?? null;
          return source.run(output, signal, Buffer.from(stored.offsets));
        },
        save() {
          const saved: Saved = { history, offsets: Buffer.from(source.save()).toString(), stoppedBy: rows.stoppedBy };
          return Buffer.from(JSON.stringify(saved));
        },
        saved: () => source.saved(),
      };
    },
  };
}
