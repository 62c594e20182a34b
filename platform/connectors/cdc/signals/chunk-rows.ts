// Holds the rows that an incremental snapshot has read in one chunk, until they are sent. Finds the row to which a change in the database's log belongs, so
// that an outdated row is not sent.
import { createHash } from "node:crypto";
import type { TableFormats } from "../records/table-format.ts";
import { type Row, type Table, tableText, unavailable } from "../table.ts";

export class ChunkRows {
  /**
   * The rows of the chunk, by the texts that `identityOf` makes of them. If a table has no key, rows that are equal in all columns have the same text, so there
   * may be several rows for one text.
   */
  readonly #rows = new Map<string, Row[]>();

  add(identity: string, row: Row): void {
    const equal = this.#rows.get(identity);
    if (equal === undefined) this.#rows.set(identity, [row]);
    else equal.push(row);
  }

  /** Removes a row with this identity. If several equal rows have it, the others stay. */
  remove(identity: string): void {
    const equal = this.#rows.get(identity);
    if (equal !== undefined && equal.length > 1) equal.pop();
    else this.#rows.delete(identity);
  }

  clear(): void {
    this.#rows.clear();
  }

  all(): readonly Row[] {
    return [...this.#rows.values()].flat();
  }
}

/**
 * A text that tells the row from all others: it has the values of the table's key or, if there is none, a hash of all columns. The key of the row's record
 * would not do, because several rows can share it if `message.key.columns` is set.
 */
export function identityOf(formats: TableFormats, table: Table, row: Row): string {
  const name = tableText(table.id);
  if (table.keyColumns.length === 0)
    return `${name} ${createHash("sha256")
      .update(stringifyValues(formats.of(table).row(row)))
      .digest("base64")}`;
  const values = table.keyColumns.map((key) => {
    const index = table.columns.findIndex((column) => column.name === key);
    const value = row[index];
    return value === null || value === undefined || value === unavailable
      ? null
      : table.columns[index]!.type.convert(value);
  });
  return `${name} ${stringifyValues(values)}`;
}

function stringifyValues(values: unknown): string {
  return JSON.stringify(values, (_, value: unknown) => {
    if (typeof value === "bigint") return String(value);
    return value instanceof Map ? [...value] : value;
  });
}
