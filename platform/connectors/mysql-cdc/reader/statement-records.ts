// Applies the binlog's statements that change tables' definitions or empty tables, and makes records of them.
import type { Position, SourceRecord } from "@blumfeld/connect";
import { changeSkipped } from "../../cdc/index.ts";
import type { QueryEvent } from "../binlog/query-event.ts";
import { applyStatement, type RowStatement, type SchemaChange, type StatementEffect } from "../ddl/statements.ts";
import { shownChanges } from "../history/history-record.ts";
import type { ColumnMoves, TableName } from "../tables/definitions.ts";
import { failed, repairStep } from "./failure.ts";
import type { LogReaderOptions } from "./log-reader.ts";
import { idOf, isBuiltIn } from "./schema-store.ts";
import { dialectOf } from "./server-facts.ts";
import type { ChangePlace } from "./source-fields.ts";

/** The bit of a session's options in which MariaDB logs `explicit_defaults_for_timestamp`. */
const explicitTimestampsOption = 1 << 24;

/** Applies a statement of the binlog to the definitions that the connector knows, and returns what it has changed. */
export function effectsOf(
  sql: string,
  { database, session }: QueryEvent,
  { facts, ignoredStatements, logger, programs, skipsUnreadableStatements, store }: LogReaderOptions,
  onMoves?: (moves: ColumnMoves) => void,
): StatementEffect[] {
  const charsetOf = (collation: number | null): string | null => facts.charsets.get(collation ?? -1) ?? null;
  if (session.isWithoutEffect === true || ignoredStatements?.some((pattern) => pattern.test(sql))) return [];
  if (/\b(TRIGGER|VIEW|FUNCTION|PROCEDURE|RENAME)\b/i.test(sql.slice(0, 500))) programs.forget();
  const hasOption = facts.isMariadb && facts.version >= 101_000 && session.options !== undefined;
  try {
    return applyStatement(sql, store.catalog, {
      database,
      onMoves,
      dialect: dialectOf(facts, session.sqlMode),
      serverCharset: charsetOf(session.serverCollation),
      charsetNow: (name) => facts.databases?.get(name)?.[0],
      hasExplicitTimestamps:
        session.explicitTimestamps ??
        (hasOption
          ? (session.options! & explicitTimestampsOption) !== 0
          : facts.variables.get("explicit_defaults_for_timestamp") !== "OFF"),
    });
  } catch (error) {
    const message = `the statement ${JSON.stringify(sql.slice(0, 200))} cannot be read: ${(error as Error).message}`;
    const nextStep = "set schema.history.internal.skip.unparseable.ddl=true if no table of this connector needs it";
    failed(skipsUnreadableStatements ? "warn" : "fail", `${message}; ${nextStep}`, logger, error);
    return [];
  }
}

/** Fails, as far as the settings ask for it, if a change that the binlog has as a statement may concern the connector. */
export async function checkRowStatement(statement: RowStatement, options: LogReaderOptions): Promise<void> {
  const { choice, logger, onFailure, programs } = options;
  const isRead = (table: TableName): boolean => choice.has(idOf(table));
  const named = statement.tables.find(isRead);
  const table = named ?? (await programs.tablesBehind(statement)).find(isRead);
  if (table === undefined) return;
  const way = named === undefined ? ", through a view, trigger or stored function" : "";
  const problem = `${table.database}.${table.name} was changed by a statement whose rows are not in the binlog${way}`;
  failed(onFailure, `${problem}; set binlog_format=ROW for all programs that write, ${repairStep}`, logger);
  if (onFailure === "warn") options.lose?.(changeSkipped(idOf(table), "the binlog has it as a statement"));
}

export interface StatementPlace {
  readonly place: ChangePlace;
  /** `last`: the offset of the record before the statement. `next`: the offset after the statement. */
  readonly offsets: { readonly last: Position; readonly next: Position };
}

export function recordsOf(effect: StatementEffect, at: StatementPlace, options: LogReaderOptions): SourceRecord[] {
  if (effect.kind === "schema") return schemaRecordsOf(effect, at, options);
  if (effect.kind === "rows" || effect.kind === "moved") return [];
  const { choice, formats, records, source, store } = options;
  const { database, name } = effect.table;
  if (!choice.has(idOf(effect.table))) return [];
  const definition = store.catalog.table(effect.table);
  if (definition === null) return [];
  return records.of({
    op: "t",
    table: formats.of(definition).table,
    before: null,
    after: null,
    source: source.of(at.place, database, name, 0, "false"),
    offset: at.offsets.next,
  });
}

function schemaRecordsOf(change: SchemaChange, at: StatementPlace, options: LogReaderOptions): SourceRecord[] {
  const { hasComments, nowMs, schemaRecords, source, store } = options;
  const { changes, database, ddl } = change;
  const isWanted = changes.length === 0 ? !isBuiltIn(database) : changes.some((each) => store.isCaptured(each));
  if (schemaRecords === null || !isWanted || !store.shows(change)) return [];
  const table = changes.at(-1)?.table.name ?? "";
  const record = schemaRecords.of(
    {
      databaseName: database,
      schemaName: null,
      ddl,
      tableChanges: shownChanges(changes, hasComments),
      source: source.of(at.place, database, table, 0, "false"),
      offset: at.offsets.last,
    },
    nowMs(),
  );
  return [record];
}
