// Reads the events that hold rows. Each has rows of one table that a statement has inserted, updated or deleted.

import type { BinlogValue } from "./column-values.ts";
import { eventTypes as t } from "./event-types.ts";
import { applyJsonDiffs, jsonText, readJson } from "./json-value.ts";
import { LittleEndianReader, MalformedEvent } from "./little-endian-reader.ts";
import { inflate } from "./mariadb-compression.ts";
import { isJson, type TableMap } from "./table-map.ts";

/** A row's values, in the order of the columns. Undefined: the event leaves this column out, because of `binlog_row_image`. */
export type Row = (BinlogValue | undefined)[];
export interface RowChange {
  readonly before: Row | null;
  readonly after: Row | null;
  /** Set for an update whose record shows no old row, because `before` has little more than the key. */
  readonly isBeforeUnknown?: boolean;
  /** Values that both rows leave out and that were found elsewhere, by their columns, as `RowFormat.fromLog` gives them. */
  readonly found?: ReadonlyMap<number, unknown>;
}

export interface RowsEvent {
  readonly kind: "rows";
  readonly change: "insert" | "update" | "delete";
  readonly tableId: number;
  /** Whether the event leaves columns out, because the session's `binlog_row_image` was not FULL. */
  readonly isIncomplete?: boolean;
  /** Reads the event's rows. `map` is the last TABLE_MAP event before this one with the same `tableId`; it says how the values are stored. */
  rows(map: TableMap): RowChange[];
}

interface Form {
  readonly change: RowsEvent["change"];
  /** The version of the event's format. Version 2 has room for additional data before the rows. */
  readonly version: 1 | 2;
  readonly isCompressed?: true;
  /** Whether an update may have, in place of a new JSON document, only the differences from the old one. */
  readonly isPartial?: true;
}

const forms = new Map<number, Form>([
  [t.insertRowsV1, { change: "insert", version: 1 }],
  [t.updateRowsV1, { change: "update", version: 1 }],
  [t.deleteRowsV1, { change: "delete", version: 1 }],
  [t.insertRows, { change: "insert", version: 2 }],
  [t.updateRows, { change: "update", version: 2 }],
  [t.deleteRows, { change: "delete", version: 2 }],
  [t.partialUpdateRows, { change: "update", version: 2, isPartial: true }],
  [t.mariadbCompressedInsertRowsV1, { change: "insert", version: 1, isCompressed: true }],
  [t.mariadbCompressedUpdateRowsV1, { change: "update", version: 1, isCompressed: true }],
  [t.mariadbCompressedDeleteRowsV1, { change: "delete", version: 1, isCompressed: true }],
  [t.mariadbCompressedInsertRows, { change: "insert", version: 2, isCompressed: true }],
  [t.mariadbCompressedUpdateRows, { change: "update", version: 2, isCompressed: true }],
  [t.mariadbCompressedDeleteRows, { change: "delete", version: 2, isCompressed: true }],
]);

export const isRowsEvent = (type: number): boolean => forms.has(type);

/** Whether the bit with the number `index` is set. */
const hasBit = (bits: Buffer, index: number): boolean => ((bits[index >> 3]! >> (index & 7)) & 1) === 1;

/** What a row has in place of a zero date or an impossible one, which the readers of values give as null. */
export const invalidDate = "invalid date";

export function readRowsEvent(type: number, reader: LittleEndianReader): RowsEvent {
  const form = forms.get(type)!;
  const tableId = reader.uint(6);
  reader.take(2);
  if (form.version === 2) reader.take(Math.max(0, reader.uint16() - 2));
  const columnCount = reader.varint();
  const bitmapBytes = (columnCount + 7) >> 3;
  const first = reader.view(bitmapBytes);
  const second = form.change === "update" ? reader.view(bitmapBytes) : first;
  const data = reader.restBytes();
  let isIncomplete = false;
  for (let index = 0; index < columnCount; index++) isIncomplete ||= !hasBit(first, index) || !hasBit(second, index);
  return {
    kind: "rows",
    change: form.change,
    tableId,
    isIncomplete,
    rows(map) {
      if (map.types.length !== columnCount)
        throw new MalformedEvent(`rows have ${columnCount} columns, but the TABLE_MAP event has ${map.types.length}`);
      const rows: RowChange[] = [];
      const rowReader = new LittleEndianReader(form.isCompressed ? inflate(data) : data);
      while (rowReader.rest > 0) {
        const old = form.change === "insert" ? null : readRow(rowReader, map, first);
        const isNew = form.change !== "delete";
        const partial = form.isPartial ? readPartialColumns(rowReader, map) : null;
        rows.push({ before: old, after: isNew ? readRow(rowReader, map, second, partial, old) : null });
      }
      return rows;
    },
  };
}

function readRow(
  reader: LittleEndianReader,
  { readers }: TableMap,
  present: Buffer,
  partial: ReadonlySet<number> | null = null,
  old: Row | null = null,
): Row {
  const count = readers.length;
  let presentCount = count;
  for (let index = 0; index < count; index++) if (!hasBit(present, index)) presentCount--;
  const nulls = reader.view((presentCount + 7) >> 3);
  const row: Row = new Array(count);
  for (let index = 0, bit = 0; index < count; index++) {
    // A column that an update's new row leaves out is unchanged.
    if (!hasBit(present, index)) row[index] = old?.[index];
    else if (hasBit(nulls, bit++)) row[index] = null;
    else if (partial?.has(index)) row[index] = changedJson(old?.[index], reader.view(reader.uint32()));
    else row[index] = readers[index]!(reader) ?? invalidDate;
  }
  return row;
}

function changedJson(old: BinlogValue | undefined, diffs: Buffer): string {
  if (!Buffer.isBuffer(old))
    throw new MalformedEvent(
      "a JSON document was changed in part, and the event does not have the old one; set binlog_row_image=FULL",
    );
  return jsonText(applyJsonDiffs(readJson(old), diffs));
}

/** Returns the JSON columns for which the event has only the differences from the old document, not the whole new document. Null if there are none. */
function readPartialColumns(reader: LittleEndianReader, { types }: TableMap): Set<number> | null {
  const hasPartialJson = (reader.varint() & 1) === 1;
  if (!hasPartialJson) return null;
  const columns = types.flatMap((type, index) => (isJson(type) ? [index] : []));
  const bits = reader.view((columns.length + 7) >> 3);
  return new Set(columns.filter((_, bit) => hasBit(bits, bit)));
}
