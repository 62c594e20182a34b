// Reads a table of a JDBC sink for `blum verify`.
import type { Cell, ComparedColumn, RowsRequest, Schema, TableCopy } from "@blumfeld/connect";
import { arrayFrom } from "../../base/array-text.ts";
import { meaningOf } from "../../base/meanings.ts";
import { arrayCellOf, type CellOf, isTime, kindOf, plainCellOf, unitOf } from "../../compare/cells.ts";
import { parseTable, type QuoteNames, quoteName, quoteTable, type TableName } from "../base/table-name.ts";
import type { Column, ColumnKind, Dialect, Session, SqlValue } from "../dialect/dialect.ts";

const fetchRowsMax = 2000;

export interface CopyRules {
  readonly dialect: Dialect;
  readonly quoteNames: QuoteNames;
  /** The time zone in which the sink writes times to columns without one. */
  readonly zoneName: string;
}

/** Returns the name of the sink's table, or throws if that table cannot be compared. */
export function copyName(name: string, dialect: Dialect): string {
  if (dialect.name === "SQLite")
    throw new Error(`${name} is a table of SQLite; only copies in PostgreSQL, MySQL and MariaDB can be compared`);
  if (parseTable(name, dialect) === null) throw new Error(`${name} has too many dots for a table's name`);
  return name;
}

export const openCopy = async (name: string, rules: CopyRules): Promise<TableCopy> =>
  new JdbcCopy(await rules.dialect.connect(), name, rules);

class JdbcCopy implements TableCopy {
  readonly #session: Session;
  readonly #name: string;
  readonly #table: TableName;
  readonly #quoted: string;
  readonly #rules: CopyRules;

  constructor(session: Session, name: string, rules: CopyRules) {
    this.#session = session;
    this.#name = name;
    this.#rules = rules;
    this.#table = parseTable(name, rules.dialect)!;
    this.#quoted = quoteTable(this.#table, rules.dialect, rules.quoteNames);
  }

  /** For each of the source's columns: the table's, or why there is none. Null if the table does not exist. */
  async #match(columns: readonly ComparedColumn[]) {
    const { dialect, zoneName } = this.#rules;
    const stored = await this.#session.columns(this.#table, this.#quoted);
    if (stored === null) return null;
    if ((await this.#session.facts?.(this.#table, this.#quoted))?.hidesRows)
      throw new Error(`Row-level security may hide rows of ${this.#name} from the sink's user. Give it BYPASSRLS.`);
    return columns.map(({ exactSchema, field, schema }) => {
      const wanted = dialect.shortName(field);
      const column =
        stored.find(({ name }) => name === wanted) ??
        stored.find(({ name }) => name.toLowerCase() === wanted.toLowerCase());
      if (column === undefined) return "the copy has no such column";
      const isArray = column.kind === "array";
      const [exact, sent] = isArray ? [exactSchema.valueSchema, schema.valueSchema] : [exactSchema, schema];
      const kind = isArray ? column.elementKind! : column.kind;
      if (/^time/.test(kind) && zoneName !== "UTC" && !(column.hasZone && exact && kindOf(exact) === "instant"))
        return `the sink writes times in the zone ${zoneName}, and only UTC can be compared`;
      const cellOf = exact && sent && storedCellOf(kind, column, exact, sent);
      if (!cellOf) return `the copy's column has the type ${column.typeName}`;
      const ofArray = arrayCellOf(kind === "bytes" ? (text) => cellOf(bytesOf(text)) : cellOf);
      return { column, cellOf: isArray ? (text: unknown) => ofArray(arrayFrom(String(text))) : cellOf };
    });
  }

  async skipped(columns: readonly ComparedColumn[]): Promise<ReadonlyMap<string, string>> {
    const matches = (await this.#match(columns)) ?? [];
    return new Map(matches.flatMap((match, at) => (typeof match === "string" ? [[columns[at]!.name, match]] : [])));
  }

  async read({ columns, onRow, signal }: RowsRequest): Promise<void> {
    const matches = (await this.#match(columns))?.map((match, at) => {
      if (typeof match !== "string") return match;
      throw new Error(`${this.#name} has changed in the column ${columns[at]!.name}: ${match}. Compare it again.`);
    });
    if (matches === undefined) return;
    const { dialect } = this.#rules;
    const list = matches.map(({ column }) => {
      const name = quoteName(column.name, dialect);
      // The cursor would turn infinity into a date, and refuse a zero date.
      if (!/^(date|timestamp)$/.test(column.kind)) return name;
      return `CAST(${name} AS ${dialect.name === "MySQL" ? "CHAR" : "TEXT"})`;
    });
    const cursor = await this.#session.open(`SELECT ${list.join(", ")} FROM ${this.#quoted}`, []);
    let row: readonly SqlValue[] = [];
    const cell = (at: number): Cell => (row[at] === null ? null : matches[at]!.cellOf(row[at]));
    try {
      for (let rows = await cursor.next(fetchRowsMax); rows.length > 0; rows = await cursor.next(fetchRowsMax)) {
        signal.throwIfAborted();
        for (row of rows) onRow(cell);
      }
    } finally {
      await cursor.close();
    }
  }

  close(): Promise<void> {
    return this.#session.close();
  }
}

const bytesOf = (text: unknown): Buffer => Buffer.from(String(text).slice(2), "hex");

/** `exact` says what the values mean, and `sent` how records had them. Null if they cannot be read back. */
function storedCellOf(own: ColumnKind, { typeName }: Column, exact: Schema, sent: Schema): CellOf | null {
  const kind = kindOf(exact);
  if (/^(array|map|struct)$/.test(kind) || /^(interval|bit|year)|hstore/.test(typeName)) return null;
  if (meaningOf(exact)?.kind === "bits" && own !== "bytes") return null;
  if (/^(date|time)/.test(own) && !isTime(kind)) return null;
  const cellOf = plainCellOf(kind, { unitNanos: unitOf(sent) });
  // PostgreSQL prints some doubles with other digits than JavaScript, such as 9.500000000000001e+21 for 9.5e+21.
  if (own === "float64") return (value) => cellOf(Number(value));
  return isTime(kind) && own.startsWith("int") ? (value) => cellOf(BigInt(value as string)) : cellOf;
}
