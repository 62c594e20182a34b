// Decides what becomes of changes that a session with `binlog_row_image` MINIMAL or NOBLOB has logged. A change is sent
// if its key and all of its new row that records show are known. No value is ever guessed.
import { isDeepStrictEqual } from "node:util";
import type { Row, RowChange } from "../binlog/rows.ts";
import type { TableDefinition } from "../tables/definitions.ts";
import { failed, repairStep } from "./failure.ts";
import type { LogReaderOptions } from "./log-reader.ts";
import type { ValueSearch } from "./missing-values.ts";

export interface IncompletePlace extends Pick<ValueSearch, "header" | "transaction"> {
  /** The event's place in the binlog, for messages. */
  readonly text: string;
}

const fullStep = "set binlog_row_image=FULL for all programs that write";

/** Resolves with the changes, and with null for those that are left out. */
export async function completeChanges(
  changes: readonly (RowChange | null)[],
  definition: TableDefinition,
  place: IncompletePlace,
  { columns, findValues, formats, logger, notify, onFailure, records, skipped }: LogReaderOptions,
): Promise<(RowChange | null)[]> {
  const format = formats.of(definition);
  const { table } = format;
  const name = `${definition.database}.${definition.name}`;
  const { keyColumns } = records.formats.of(table);
  const places = table.columns.map((_, index) => index);
  const keys = places.filter((index) => keyColumns.includes(table.columns[index]!.name));
  const shown = places.filter(
    (index) => keys.includes(index) || columns.of(table.id, table.columns[index]!).isIncluded,
  );
  const lacking = (row: Row | null, needed: readonly number[]): number[] =>
    row === null ? [] : needed.filter((index) => row[index] === undefined);
  const isSkipped = ({ after, before }: RowChange): boolean =>
    skipped.has(before === null ? "c" : after === null ? "d" : "u");
  const wanted = new Map(
    changes
      .map(
        (change, index) => [index, change === null || isSkipped(change) ? [] : lacking(change.after, shown)] as const,
      )
      .filter(([, missing]) => missing.length > 0),
  );
  const values = wanted.size === 0 ? null : await findValues({ ...place, definition, format, changes, wanted });
  if (values !== null)
    notify(
      `a session with binlog_row_image=MINIMAL or NOBLOB changes ${name}, so the connector has to search for values, which is slow and may fail; ${fullStep}`,
    );
  return changes.map((change, number) => {
    if (change === null || isSkipped(change)) return change;
    const { after, before } = change;
    // A column that an update leaves out is unchanged, so what is found for it also belongs to the old row.
    const found = values?.get(number) ?? new Map<number, unknown>();
    const unknown = (row: Row | null, needed: readonly number[]): number[] =>
      lacking(row, needed).filter((index) => !found.has(index));
    // Without a key, only the whole old row tells which row has changed.
    const missing = new Set([...unknown(before, keys.length === 0 ? shown : keys), ...unknown(after, shown)]);
    if (missing.size > 0) {
      const names = [...missing].map((index) => table.columns[index]!.name).join(", ");
      const problem = `a change of ${name} at ${place.text} lacks the columns ${names}, because its session had binlog_row_image=MINIMAL or NOBLOB, and their values of that time cannot be found`;
      return failed(onFailure, `${problem}; ${fullStep}, ${repairStep}`, logger);
    }
    const isBeforeUnknown =
      before !== null &&
      after !== null &&
      unknown(before, shown).length > 0 &&
      keys.every((index) => isDeepStrictEqual(before[index], after[index]));
    return { before, after, found, isBeforeUnknown };
  });
}
