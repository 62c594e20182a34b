// Applies ALTER TABLE to the definition that the connector has of a table. A change that the definition has already is no error: after a restart, the connector
// may read the same statement again.
import {
  type ColumnDefinition,
  type ColumnMoves,
  sameName,
  type TableDefinition,
  type TableName,
  type UniqueIndex,
} from "../tables/definitions.ts";
import {
  acceptCharset,
  type ColumnContext,
  charsetOfCollation,
  readColumnDefinition,
  readDefault,
} from "./column-definition.ts";
import { isIndexNext, readIndex, readOption, type TableOptions } from "./table-body.ts";
import type { TokenReader } from "./token-reader.ts";
import { type IndexDefinition, indexesOf, primaryName, withIndexes } from "./unique-indexes.ts";

export interface Alteration {
  readonly table: TableDefinition;
  readonly newName: TableName | null;
  readonly moves: ColumnMoves;
}

export interface AlterContext extends Pick<ColumnContext, "hasExplicitTimestamps"> {
  readonly isMariadb: boolean;
  /** The character set of the table's database, for CHARACTER SET DEFAULT. */
  readonly databaseCharset: string | null;
}

export function alterTable(
  table: TableDefinition,
  reader: TokenReader,
  context: AlterContext,
  readTableName: () => TableName,
): Alteration {
  const change = new TableChange(table, context);
  while (!reader.isAtEnd) {
    change.readSpecification(reader, readTableName);
    reader.skipItem();
    if (!reader.accept(",") && !reader.isAtEnd) reader.skip();
  }
  return { table: change.result(), newName: change.newName, moves: change.moves };
}

/**
 * Marks new columns that have the table's character set. Its name is filled in when the whole statement is read, because the statement may change the table's
 * character set at its end.
 */
const charsetOfTable = "";

interface DefinedColumn {
  /** The column that this definition replaces (CHANGE, MODIFY); null for ADD. */
  readonly old: string | null;
  readonly column: ColumnDefinition;
  /** The place that FIRST or AFTER gives the column. Null if the statement has neither: the column then stays in its place, and a new one comes last. */
  readonly place: "first" | { readonly after: string } | null;
  /** Whether the change has IF EXISTS or IF NOT EXISTS. */
  readonly isConditional: boolean;
}

/** A column's name in lower case: upper and lower case are the same in names of columns. */
const keyOf = (name: string): string => name.toLowerCase();

/**
 * Collects the changes of one ALTER TABLE. The server takes the names in all of them from the table as it was before the statement, whatever their order:
 * `RENAME a TO b, RENAME b TO a` swaps two columns. Only AFTER refers to the table as changed so far.
 */
class TableChange {
  newName: TableName | null = null;
  readonly #table: TableDefinition;
  readonly #context: AlterContext;
  readonly #options: TableOptions;
  readonly #newIndexes: IndexDefinition[] = [];
  readonly #defined: DefinedColumn[] = [];
  readonly #dropped = new Set<string>();
  readonly #newNames = new Map<string, string>();
  readonly #newDefaults = new Map<string, string | null>();
  readonly #defaulted = new Set<string>();
  readonly #computed = new Set<string>();
  #rowEnd: Pick<TableDefinition, "rowEndColumn"> = {};
  /** The character set to which CONVERT TO changes all columns with text. */
  #converted: string | null = null;
  /** The character set that the statement gives the table for later columns. */
  #namedCharset: string | null = null;
  readonly #droppedIndexes = new Set<string>();
  readonly #newIndexNames = new Map<string, string>();

  constructor(table: TableDefinition, context: AlterContext) {
    this.#table = table;
    this.#context = context;
    this.#options = { charsetName: table.charsetName, comment: table.comment };
  }

  get moves(): ColumnMoves {
    return { dropped: this.#dropped, newNames: this.#newNames, defaulted: this.#defaulted, computed: this.#computed };
  }

  result(): TableDefinition {
    this.#options.charsetName = this.#namedCharset ?? this.#converted ?? this.#options.charsetName;
    const { rowEndColumn: oldEnd } = this.#table;
    const rowEnd = oldEnd === undefined ? {} : { rowEndColumn: this.#newNames.get(keyOf(oldEnd)) ?? oldEnd };
    const table = { ...this.#table, ...this.#options, ...rowEnd, ...this.#rowEnd, columns: this.#columns() };
    return withIndexes(table, this.#keptIndexes(), this.#newIndexes);
  }

  /** An index loses the columns that are dropped, unless the statement adds them again, and ends with its last one. */
  #keptIndexes(): UniqueIndex[] {
    const isGone = (name: string): boolean =>
      this.#dropped.has(keyOf(name)) &&
      !this.#defined.some(({ column, old }) => old === null && sameName(column.name, name));
    return indexesOf(this.#table)
      .filter(({ name }) => !this.#droppedIndexes.has(keyOf(name)))
      .map(({ columns, name }) => ({
        name: this.#newIndexNames.get(keyOf(name)) ?? name,
        columns: columns.filter((each) => !isGone(each)).map((each) => this.#newNames.get(keyOf(each)) ?? each),
      }))
      .filter(({ columns }) => columns.length > 0);
  }

  #isOld(name: string): boolean {
    return this.#table.columns.some((column) => sameName(column.name, name));
  }

  #columns(): ColumnDefinition[] {
    const columns: ColumnDefinition[] = [];
    for (const column of this.#table.columns) {
      const key = keyOf(column.name);
      if (this.#dropped.has(key)) continue;
      const change = this.#defined.find(({ old }) => old !== null && sameName(old, column.name));
      if (change?.place === null) columns.push(change.column);
      if (change !== undefined) continue;
      const defaultValue = this.#newDefaults.get(key);
      const name = this.#newNames.get(key) ?? column.name;
      columns.push({ ...column, name, ...(defaultValue === undefined ? {} : { defaultValue }) });
    }
    for (const { column, isConditional, old, place } of this.#defined) {
      if (old !== null && this.#isOld(old) && place === null) continue;
      if (isConditional && this.#isOld(old ?? column.name) === (old === null)) continue;
      this.#place(columns, column, place);
    }
    return columns.map((column) => this.#withCharset(column));
  }

  /** Puts a new or moved column in its place. A new column may be there already, if the connector has read the statement before. */
  #place(columns: ColumnDefinition[], column: ColumnDefinition, place: DefinedColumn["place"]): void {
    const indexOf = (name: string): number => columns.findIndex((each) => sameName(each.name, name));
    const present = indexOf(column.name);
    if (present >= 0) columns.splice(present, 1);
    const before = place === null || place === "first" ? -1 : indexOf(place.after);
    const usual = present >= 0 ? present : columns.length;
    columns.splice(place === "first" ? 0 : before >= 0 ? before + 1 : usual, 0, column);
  }

  /**
   * Gives a column the table's character set if it has none of its own, or if the statement has CONVERT TO CHARACTER SET, which changes all columns with text.
   */
  #withCharset(column: ColumnDefinition): ColumnDefinition {
    const { charsetName, typeName } = column;
    const isText = charsetName !== null || (typeName === "JSON" && this.#context.isMariadb);
    if (this.#converted !== null && isText && charsetName !== "binary")
      return { ...column, charsetName: this.#converted };
    return charsetName === charsetOfTable ? { ...column, charsetName: this.#options.charsetName } : column;
  }

  readSpecification(reader: TokenReader, readTableName: () => TableName): void {
    if (reader.accept("ADD")) this.#add(reader);
    else if (reader.accept("CHANGE")) {
      reader.accept("COLUMN");
      const isConditional = reader.accept("IF", "EXISTS");
      const old = reader.name();
      this.#define(reader, old, reader.name(), isConditional);
    } else if (reader.accept("MODIFY")) {
      reader.accept("COLUMN");
      const isConditional = reader.accept("IF", "EXISTS");
      const name = reader.name();
      this.#define(reader, name, name, isConditional);
    } else if (reader.accept("DROP")) this.#drop(reader);
    else if (reader.accept("RENAME")) this.#rename(reader, readTableName);
    else if (reader.accept("ALTER")) this.#alterColumn(reader);
    else if (reader.accept("CONVERT", "TO")) this.#convert(reader);
    // The commas after ORDER BY separate columns.
    else if (reader.accept("ORDER", "BY")) while (!reader.isAtEnd) reader.skip();
    else {
      // Everything else in the statement is an option of the table, such as COMMENT. Several options may follow each other without commas.
      const options: TableOptions = { charsetName: null, comment: null };
      while (!reader.isAtEnd && reader.next.key !== ",")
        if (!readOption(reader, options, this.#context.databaseCharset)) reader.skip();
      this.#namedCharset = options.charsetName ?? this.#namedCharset;
      this.#options.comment = options.comment ?? this.#options.comment;
    }
  }

  #add(reader: TokenReader): void {
    if (reader.next.key === "PARTITION" || (reader.next.key === "SYSTEM" && reader.later(1).key === "VERSIONING"))
      return;
    if (isIndexNext(reader)) return this.#addItem(reader, false);
    reader.accept("COLUMN");
    const isConditional = reader.accept("IF", "NOT", "EXISTS");
    if (!reader.accept("(")) return this.#addItem(reader, isConditional);
    do this.#addItem(reader, isConditional);
    while (reader.accept(","));
    reader.expect(")");
  }

  #addItem(reader: TokenReader, isConditional: boolean): void {
    if (!isIndexNext(reader)) return this.#define(reader, null, reader.name(), isConditional);
    const index = readIndex(reader);
    if (index !== null) this.#newIndexes.push(index);
  }

  /** Reads the definition of a column, and its place (FIRST or AFTER). */
  #define(reader: TokenReader, old: string | null, name: string, isConditional: boolean): void {
    const context = { charsetName: charsetOfTable, hasExplicitTimestamps: this.#context.hasExplicitTimestamps };
    const words = reader.copy();
    const { column, isRowEnd, key } = readColumnDefinition(name, reader, context);
    for (; !words.isAtEnd && words.next !== reader.next; words.take())
      if (words.next.key === "DEFAULT" && words.later(1).key !== "NULL") this.#defaulted.add(keyOf(name));
      else if (words.next.key === "AS") this.#computed.add(keyOf(name));
    const isIgnored = isConditional && this.#isOld(old ?? name) === (old === null);
    if (key !== null && !isIgnored) this.#newIndexes.push({ kind: key, name: null, columns: [name] });
    if (isRowEnd) this.#rowEnd = { rowEndColumn: name };
    const place = reader.accept("FIRST") ? "first" : reader.accept("AFTER") ? { after: reader.name() } : null;
    this.#defined.push({ old, column, place, isConditional });
    if (old !== null) this.#newNames.set(keyOf(old), name);
  }

  #drop(reader: TokenReader): void {
    if (reader.accept("PRIMARY", "KEY")) return void this.#droppedIndexes.add(keyOf(primaryName));
    if (reader.acceptAny("INDEX", "KEY", "CONSTRAINT")) {
      reader.accept("IF", "EXISTS");
      return void this.#droppedIndexes.add(keyOf(reader.name()));
    }
    // PERIOD and SYSTEM are no reserved words, so they may be columns.
    const isPeriod = reader.next.key === "PERIOD" && ["FOR", "IF"].includes(reader.later(1).key);
    if (isPeriod || reader.accept("SYSTEM", "VERSIONING") || reader.acceptAny("FOREIGN", "CHECK", "PARTITION")) return;
    reader.accept("COLUMN");
    reader.accept("IF", "EXISTS");
    this.#dropped.add(keyOf(reader.name()));
  }

  #rename(reader: TokenReader, readTableName: () => TableName): void {
    if (reader.accept("COLUMN")) {
      reader.accept("IF", "EXISTS");
      const old = reader.name();
      reader.expect("TO");
      this.#newNames.set(keyOf(old), reader.name());
    } else if (reader.acceptAny("INDEX", "KEY")) {
      reader.accept("IF", "EXISTS");
      const old = reader.name();
      reader.expect("TO");
      this.#newIndexNames.set(keyOf(old), reader.name());
    } else {
      reader.acceptAny("TO", "AS", "=");
      this.newName = readTableName();
    }
  }

  #alterColumn(reader: TokenReader): void {
    if (["INDEX", "KEY", "CHECK", "CONSTRAINT"].includes(reader.next.key)) return;
    reader.accept("COLUMN");
    reader.accept("IF", "EXISTS");
    const key = keyOf(reader.name());
    if (reader.accept("DROP", "DEFAULT")) this.#newDefaults.set(key, null);
    else if (reader.accept("SET", "DEFAULT")) this.#newDefaults.set(key, readDefault(reader));
  }

  #convert(reader: TokenReader): void {
    if (!acceptCharset(reader)) return;
    const named = reader.take().text.toLowerCase();
    const ofCollation = reader.accept("COLLATE") ? charsetOfCollation(reader.name()) : null;
    this.#converted = named === "default" ? (ofCollation ?? this.#context.databaseCharset) : named;
  }
}
