// `message.key.columns`: chooses the columns that make up a record's key, in place of the table's own key.
import { commaList } from "@blumfeld/core/base";
import { type Table, type TableId, tableText } from "../table.ts";
import { NamePatterns, splitPatterns } from "./patterns.ts";

interface Entry {
  readonly tables: NamePatterns;
  readonly columns: readonly string[];
}

export class KeyChoice {
  readonly #entries: readonly Entry[];

  /** `text` is the setting's value: `TABLES:COLUMN,COLUMN;TABLES:COLUMN`. Throws an error that names the part that is wrong. */
  constructor(text: string | null | undefined) {
    this.#entries = splitPatterns(text, ";").map((part) => {
      const colon = part.lastIndexOf(":");
      const columns = commaList(part.slice(colon + 1));
      if (colon < 1 || columns.length === 0)
        throw new TypeError(`has ${JSON.stringify(part)}; write TABLE:COLUMN,COLUMN, and a semicolon between tables`);
      return { tables: new NamePatterns([part.slice(0, colon).trim()]), columns };
    });
  }

  /** The columns that the setting names for a table, as it writes them. Null if it does not name the table. */
  chosenFor(table: TableId): readonly string[] | null {
    return this.#entries.find(({ tables }) => tables.matches(tableText(table)))?.columns ?? null;
  }

  /** The names of the key's columns, in order. Throws if the settings name a column that the table does not have. */
  of(table: Table): readonly string[] {
    const name = tableText(table.id);
    const chosen = this.chosenFor(table.id);
    if (chosen === null) return table.keyColumns;
    return chosen.map((wanted) => {
      const found =
        table.columns.find((column) => column.name === wanted) ??
        table.columns.find((column) => column.name.toLowerCase() === wanted.toLowerCase());
      if (found === undefined)
        throw new Error(
          `message.key.columns names the column ${wanted}, which ${name} does not have; it has ${table.columns.map((column) => column.name).join(", ")}`,
        );
      return found.name;
    });
  }
}
