// Decides what becomes of changes that a session with `binlog_row_image` MINIMAL or NOBLOB has logged. A change is sent
// if the binlog has its key and all of its new row that records show. No value is ever guessed.
import { isDeepStrictEqual } from "node:util";
import type { Row, RowChange } from "../binlog/rows.ts";
import type { TableDefinition } from "../tables/definitions.ts";
import { failed, repairStep } from "./failure.ts";
import type { LogReaderOptions } from "./log-reader.ts";

/** Returns the changes, with null for those that are left out. `place`: where they are in the binlog. */
export function completeChanges(
  changes: readonly (RowChange | null)[],
  definition: TableDefinition,
  place: string,
  { columns, formats, logger, onFailure, records, skipped }: LogReaderOptions,
): (RowChange | null)[] {
  const { table } = formats.of(definition);
  const { keyColumns } = records.formats.of(table);
  const places = table.columns.map((_, index) => index);
  const keys = places.filter((index) => keyColumns.includes(table.columns[index]!.name));
  const shown = places.filter(
    (index) => keys.includes(index) || columns.of(table.id, table.columns[index]!).isIncluded,
  );
  const lacking = (row: Row | null, needed: readonly number[]): number[] =>
    row === null ? [] : needed.filter((index) => row[index] === undefined);
  return changes.map((change) => {
    if (change === null) return null;
    const { after, before } = change;
    if (skipped.has(before === null ? "c" : after === null ? "d" : "u")) return change;
    // Without a key, only the whole old row tells which row has changed.
    const missing = new Set([...lacking(before, keys.length === 0 ? shown : keys), ...lacking(after, shown)]);
    if (missing.size > 0) {
      const names = [...missing].map((index) => table.columns[index]!.name).join(", ");
      const problem = `a change of ${definition.database}.${definition.name} at ${place} lacks the columns ${names}, because its session had binlog_row_image=MINIMAL or NOBLOB`;
      return failed(
        onFailure,
        `${problem}; set binlog_row_image=FULL for all programs that write, ${repairStep}`,
        logger,
      );
    }
    if (before === null || after === null || lacking(before, shown).length === 0) return change;
    return { before, after, isBeforeUnknown: keys.every((index) => isDeepStrictEqual(before[index], after[index])) };
  });
}
