// A snapshot that follows earlier records, such as those of an interrupted attempt, does not tell which of their rows
// were deleted meanwhile. The binlog does: its deletions are sent before the snapshot's rows, so the last record of each
// key is right. They keep the earlier offset, so another interruption sends them again.
import type { Position, SourceRecord } from "@blumfeld/connect";
import { staleRows, tableText } from "../../cdc/index.ts";
import { isAtOrBefore, type LogStart, readOffset } from "../position/log-position.ts";
import type { TableName } from "../tables/definitions.ts";
import { LogReader, type LogReaderOptions } from "./log-reader.ts";
import { explained, LogRemoved } from "./problems.ts";
import { idOf } from "./schema-store.ts";
import type { Sessions } from "./sessions.ts";
import { pastEvents } from "./stream.ts";

export interface RemovalsRange {
  /** The offset of the earlier records. */
  readonly earlier: Position;
  /** The position of the new snapshot. */
  readonly end: LogStart;
  /** The tables whose rows the new snapshot reads. */
  readonly tables: readonly TableName[];
}

/** `options.store` must be empty, and must not write to the schema history. */
export async function sendRemovals(sessions: Sessions, options: LogReaderOptions, range: RemovalsRange): Promise<void> {
  const { facts, hasQueries, lose, queue, store } = options;
  const { earlier, end, tables } = range;
  const start = readOffset(earlier);
  if (isAtOrBefore(end, start, facts.isMariadb)) return;
  const giveUp = (reason: string): void => {
    for (const id of tables.map(idOf)) {
      const text = `Rows of ${tableText(id)} that were deleted between ${start.file}:${start.position} and the new snapshot may stay in its topic, because ${reason}.`;
      lose?.(staleRows(id, "log", text, "doubtful"));
    }
  };
  if (!(await store.restore(start))) return giveUp("the schema history has no definitions for that position");
  const names = new Set(tables.map((table) => tableText(idOf(table))));
  const reader = new LogReader(
    {
      ...options,
      choice: { has: (id) => names.has(tableText(id)) },
      skipped: new Set([...options.skipped, "c"]),
      schemaRecords: null,
      // Only keys are needed, so values that a minimal row image lacks may stay empty.
      findValues: async ({ wanted }) =>
        new Map([...wanted].map(([change, columns]) => [change, new Map(columns.map((column) => [column, null]))])),
      // A new snapshot is the way out of these failures, so they must not stop it.
      onFailure: "warn",
      onUnknownTable: "warn",
      skipsUnreadableStatements: true,
      queue: {
        add: (made, bytes) =>
          queue.add(
            made.filter(isRemoval).map((record) => ({ ...record, sourceOffset: earlier })),
            bytes,
          ),
      },
    },
    start,
    earlier,
  );
  try {
    for await (const event of pastEvents(sessions, facts, start, hasQueries)) {
      await reader.onEvent(event);
      const hasEnded = event.body.kind !== "rows" && event.body.kind !== "tableMap";
      if (hasEnded && isAtOrBefore(end, readOffset(reader.position.offset(0)), facts.isMariadb)) break;
    }
  } catch (error) {
    if (!(explained(error, start) instanceof LogRemoved)) throw error;
    giveUp("the server has removed that part of its binlog");
  } finally {
    await reader.close();
  }
}

/** A delete, its tombstone, or a truncation. A table without a key has nothing by which a copy could find the row. */
function isRemoval({ key, value }: SourceRecord): boolean {
  const op = (value as { readonly op: string } | null)?.op ?? "d";
  return op === "t" || (op === "d" && key !== null);
}
