// Draws changes that are valid for a seed's tables, and notes how much harm each does to their copies. Does no I/O.
import type { seededRandom } from "@blumfeld/core/base";
import {
  type Change,
  type Column,
  type ColumnType,
  codeOf,
  type Engine,
  type Harm,
  tableNames,
  type Value,
  type Values,
} from "./changes.ts";

export type Dice = ReturnType<typeof seededRandom>;

export interface TableRules {
  readonly engine: Engine;
  readonly isAutomatic: boolean;
  /** An index has one field as its id, and stores times as numbers. So such a seed has neither new keys nor times. */
  readonly hasIndex: boolean;
}

interface DrawnColumn extends Column {
  /** A sink may first see such a column with a default that came later, and cannot know what the older rows have. */
  readonly isAdded?: boolean;
  /** The source has loosened the column, and a JDBC sink's table has not. So that table refuses these values. */
  readonly refused?: "large" | "null" | undefined;
}

interface Table {
  name: string;
  columns: DrawnColumn[];
  key: readonly string[];
  parts: number[];
  readonly logsOldRows: boolean;
  /** The value of `part` for each id. */
  readonly rows: Map<number, number>;
  readonly deletedIds: number[];
  readonly formerNames: Set<string>;
  /** The harmless changes of its columns in this round. */
  alterations: string[];
}

const tablesMax = 3;
const columnNames = ["a", "b", "c", "d", "e", "f"];
const keys = [["id"], ["code"], ["part", "id"]];
const harms: readonly Harm[] = ["none", "migration", "damage"];
const documentTypes: readonly ColumnType[] = ["int", "bigint", "short", "double", "boolean"];
const plainTypes: readonly ColumnType[] = [...documentTypes, "int", "large", "cents"];
const conversions: Partial<Record<ColumnType, readonly ColumnType[]>> = {
  int: ["short", "cents", "double"],
  short: ["int"],
  cents: ["int", "fine", "short"],
  fine: ["cents"],
  date: ["timestamp"],
  timestamp: ["date"],
};

export const pick = <Item>(dice: Dice, items: readonly Item[]): Item => items[dice.below(items.length)]!;

export class RandomTables {
  readonly #dice: Dice;
  readonly #rules: TableRules;
  readonly #tables = new Map<string, Table>();
  /** By the name of each table that there has ever been. */
  readonly #harms = new Map<string, Harm>();
  #nextId = 1;
  #nextPart = 3;

  constructor(dice: Dice, rules: TableRules) {
    this.#dice = dice;
    this.#rules = rules;
  }

  anyName(): string {
    return pick(this.#dice, [...this.#tables.keys()]);
  }

  harm(name: string, harm: Harm): void {
    const worst = Math.max(harms.indexOf(harm), harms.indexOf(this.#harms.get(name) ?? "none"));
    this.#harms.set(name, harms[worst]!);
  }

  /** Returns the harms of the round, after which all copies are repaired. */
  endRound(): Record<string, Harm> {
    const found = Object.fromEntries(this.#harms);
    for (const name of this.#harms.keys()) this.#harms.set(name, "none");
    for (const table of this.#tables.values()) table.alterations = [];
    return found;
  }

  newTable(): Change[] {
    const name = this.#freeName();
    if (this.#tables.size === tablesMax) return [];
    this.#takeName(name);
    return this.#create(name);
  }

  /** Inserts, updates and deletes, in one table or in all. */
  rowChanges(name?: string): Change[] {
    return Array.from({ length: 1 + this.#dice.below(4) }, () =>
      this.#rowChange(this.#tables.get(name ?? this.anyName())!),
    );
  }

  /** Changes of rows that the database loses again, so that the tables stay as they are. */
  lostChanges(): Change[] {
    const tables = structuredClone([...this.#tables.values()]);
    return [...tables, ...tables].map((table) => this.#rowChange(table));
  }

  /** A table whose key is dropped, and later added again. */
  lostKey(): { table: string; key: readonly string[] } {
    const table = this.#tables.get(this.anyName())!;
    this.#migrated(table);
    return { table: table.name, key: table.key };
  }

  /** A change of the schema that the manual calls harmless. */
  harmless(): Change[] {
    const table = this.#tables.get(this.anyName())!;
    const column = pick(this.#dice, table.columns);
    const draws = [
      () => this.newTable(),
      () => this.#addColumn(table, false),
      () => this.#addColumn(table, false),
      () => this.#widen(table, column),
      () => this.#alter(table, "set default", { ...column, default: this.#value(column.type) }),
      () => this.#allowNull(table, column),
      () => this.#addPartition(table),
    ];
    return this.#drawFrom(draws);
  }

  migration(name = this.anyName()): Change[] {
    const table = this.#tables.get(name)!;
    const column = pick(this.#dice, table.columns);
    const ofColumns = [
      () => this.#addColumn(table, true),
      () => this.#dropColumn(table, column),
      () => this.#renameColumn(table, column),
      () => this.#retype(table, column),
      () => this.#changeKey(table),
      () => this.#truncate(table),
      () => this.#changePartition(table),
    ];
    const ofTables = [() => this.#rename(table), () => this.#replace(table), () => this.#drop(table)];
    return this.#drawFrom([...ofColumns, ...ofColumns, ...ofTables]);
  }

  /** A draw that is impossible for its table returns no change, and has altered nothing. */
  #drawFrom(draws: readonly (() => Change[])[]): Change[] {
    for (;;) {
      const changes = pick(this.#dice, draws)();
      if (changes.length > 0 || this.#dice.below(8) === 0) return changes;
    }
  }

  get #hasDocuments(): boolean {
    return this.#rules.engine === "mongodb";
  }

  #freeName(): string {
    return pick(
      this.#dice,
      tableNames.filter((name) => !this.#tables.has(name)),
    );
  }

  #value(type: ColumnType): Value {
    const number = this.#dice.below(2000) - 500;
    const day = `20${10 + this.#dice.below(20)}-0${1 + this.#dice.below(9)}-1${this.#dice.below(10)}`;
    const texts: Record<ColumnType, string> = {
      int: String(number),
      bigint: String(number * 10_000_000_001),
      short: pick(this.#dice, ["", "it's", "größe", `s${number}`, `s${number}`]),
      long: `a longer string with the number ${number}`,
      large: `l${number}`.padEnd(2500, "x"),
      cents: (number / 100).toFixed(2),
      fine: (number / 10_000).toFixed(4),
      double: String(number + 0.25),
      boolean: String(number % 2 === 0),
      date: day,
      timestamp: `${day} 1${this.#dice.below(10)}:30:00.${100 + this.#dice.below(900)}`,
    };
    return { type, text: texts[type] };
  }

  #valueFor(table: Table, { isRequired, refused, type }: DrawnColumn): Value {
    const isNull = !isRequired && this.#dice.below(5) === 0;
    if (refused === (isNull ? "null" : "large")) this.harm(table.name, "damage");
    return isNull ? { type, text: null } : this.#value(type);
  }

  #column(name: string, isFilled: boolean): Column {
    const types = this.#rules.hasIndex ? plainTypes : [...plainTypes, "date" as const, "timestamp" as const];
    const type = pick(this.#dice, this.#hasDocuments ? documentTypes : types);
    if (!isFilled || type === "large") return { name, type, isRequired: false, default: null };
    const given = type === "timestamp" && this.#dice.below(2) === 0 ? "now" : this.#value(type);
    return { name, type, isRequired: this.#dice.below(2) === 0, default: given };
  }

  #create(name: string): Change[] {
    const isPartitioned = !this.#hasDocuments && !this.#rules.hasIndex && this.#dice.below(4) === 0;
    const table: Table = {
      name,
      columns: columnNames
        .slice(0, 2 + this.#dice.below(2))
        .map((each) => this.#column(each, this.#dice.below(4) === 0)),
      key: isPartitioned ? ["part", "id"] : ["id"],
      parts: isPartitioned ? [0, 1, 2] : [],
      logsOldRows: this.#rules.engine !== "postgresql" || (!isPartitioned && this.#dice.below(3) === 0),
      rows: new Map(),
      deletedIds: [],
      formerNames: new Set(),
      alterations: [],
    };
    this.#tables.set(name, table);
    const { columns, key, logsOldRows, parts } = table;
    const definition = { columns: [...columns], key, parts: [...parts], logsOldRows };
    const rows = this.#newRows(table, 3 + this.#dice.below(8));
    return [
      { kind: "create", table: name, definition },
      { kind: "insert", table: name, rows },
    ];
  }

  #newRows(table: Table, count: number, givenPart?: number): Values[] {
    const written = table.columns.filter((column) => column.default === null || this.#dice.below(2) === 0);
    return Array.from({ length: count }, () => {
      const id = (this.#dice.below(3) === 0 ? table.deletedIds.pop() : undefined) ?? this.#nextId++;
      const part = givenPart ?? pick(this.#dice, table.parts.length === 0 ? [0, 1, 2] : table.parts);
      table.rows.set(id, part);
      return {
        id: { type: "int", text: String(id) },
        code: { type: "short", text: codeOf(id) },
        part: { type: "int", text: String(part) },
        ...Object.fromEntries(written.map((column) => [column.name, this.#valueFor(table, column)])),
      };
    });
  }

  #forget(table: Table, ids: readonly number[]): void {
    for (const id of ids) table.rows.delete(id);
    table.deletedIds.push(...ids);
  }

  #rowChange(table: Table): Change {
    const { name, rows } = table;
    const draw = this.#dice.below(10);
    const ids = [...rows.keys()].filter(() => this.#dice.below(4) === 0);
    if (ids.length === 0 || draw < 3)
      return { kind: "insert", table: name, rows: this.#newRows(table, 1 + this.#dice.below(4)) };
    const lacksValues = !table.logsOldRows && table.columns.some(({ type }) => type === "large");
    if (draw < 7) {
      // An index replaces the whole document, so it cannot keep a large value that the log lacks.
      if (lacksValues && this.#rules.hasIndex) this.harm(name, "damage");
      const column = pick(this.#dice, table.columns);
      return { kind: "update", table: name, ids, values: { [column.name]: this.#valueFor(table, column) } };
    }
    if (draw < 9 || this.#hasDocuments) {
      this.#forget(table, ids);
      return { kind: "delete", table: name, ids };
    }
    const id = ids[0]!;
    const newId = this.#nextId++;
    rows.set(newId, rows.get(id)!);
    this.#forget(table, [id]);
    // The log has no large value for the row with the new key, and a JDBC sink has deleted the former one.
    if (lacksValues) this.harm(name, "damage");
    return { kind: "move", table: name, id, newId };
  }

  /** MongoDB's log has all that a migration does to documents. */
  #migrated(table: Table): void {
    this.harm(table.name, this.#hasDocuments ? "none" : "migration");
  }

  /** A field of an index cannot change its type, and no reading tells a JDBC sink that one of MongoDB has. */
  #mayHaveRetyped(name: string): void {
    if (this.#hasDocuments || this.#rules.hasIndex) this.harm(name, "damage");
  }

  #freeColumnName(table: Table): string | undefined {
    const free = columnNames.filter((name) => !table.columns.some((column) => column.name === name));
    const name = free.length === 0 ? undefined : pick(this.#dice, free);
    if (name === undefined || !table.formerNames.has(name)) return name;
    this.#migrated(table);
    this.#mayHaveRetyped(table.name);
    return name;
  }

  /** PostgreSQL's catalog cannot tell two harmless changes from a harmful one, if the table is rewritten or has parts. */
  #noteAlteration(table: Table, what: string): void {
    table.alterations.push(what);
    const isAmbiguous = table.alterations.includes("bigint") || table.parts.length > 0;
    // The catalog does not show either whether the statement that widens an integer has USING.
    const isDoubtful = what === "bigint" || (isAmbiguous && table.alterations.length > 1);
    if (this.#rules.engine === "postgresql" && isDoubtful) this.#migrated(table);
  }

  #replaceColumn(table: Table, name: string, column: DrawnColumn): void {
    table.columns = table.columns.map((each) => (each.name === name ? column : each));
  }

  #addColumn(table: Table, isFilled: boolean): Change[] {
    const name = this.#freeColumnName(table);
    if (name === undefined) return [];
    const column = this.#column(name, isFilled);
    table.columns.push({ ...column, isAdded: true });
    if (column.default === null) this.#noteAlteration(table, "new");
    else this.#migrated(table);
    return [{ kind: "add column", table: table.name, column }];
  }

  #alter(table: Table, kind: "set default" | "allow null", column: DrawnColumn): Change[] {
    if (this.#hasDocuments || column.type === "large") return [];
    this.#replaceColumn(table, column.name, column);
    this.#noteAlteration(table, kind);
    if (kind === "set default" && column.isAdded === true) this.harm(table.name, "damage");
    return [{ kind, table: table.name, column }];
  }

  #allowNull(table: Table, column: DrawnColumn): Change[] {
    if (!column.isRequired || column.refused !== undefined) return [];
    return this.#alter(table, "allow null", { ...column, isRequired: false, refused: "null" });
  }

  #widen(table: Table, former: DrawnColumn): Change[] {
    const type = former.type === "int" ? "bigint" : former.type === "short" ? "long" : null;
    if (this.#hasDocuments || type === null || former.refused !== undefined) return [];
    const column = { ...former, type, default: null, refused: type === "bigint" ? "large" : undefined } as const;
    this.#replaceColumn(table, former.name, column);
    this.#noteAlteration(table, type);
    return [{ kind: "retype", table: table.name, from: former.type, column }];
  }

  #dropColumn(table: Table, { name }: Column): Change[] {
    if (table.columns.length === 1) return [];
    table.columns = table.columns.filter((each) => each.name !== name);
    table.formerNames.add(name);
    this.#migrated(table);
    return [{ kind: "drop column", table: table.name, name }];
  }

  #renameColumn(table: Table, column: DrawnColumn): Change[] {
    const newName = this.#freeColumnName(table);
    if (newName === undefined) return [];
    this.#replaceColumn(table, column.name, { ...column, name: newName });
    table.formerNames.add(column.name);
    this.#migrated(table);
    return [{ kind: "rename column", table: table.name, name: column.name, newName }];
  }

  #retype(table: Table, former: DrawnColumn): Change[] {
    const types = conversions[former.type]?.filter((type) => !this.#hasDocuments || documentTypes.includes(type));
    if (types === undefined) return [];
    const column = { ...former, type: pick(this.#dice, types), default: null };
    this.#replaceColumn(table, former.name, column);
    this.#migrated(table);
    this.#mayHaveRetyped(table.name);
    return [{ kind: "retype", table: table.name, from: former.type, column }];
  }

  #changeKey(table: Table): Change[] {
    if (this.#hasDocuments || this.#rules.hasIndex || table.parts.length > 0) return [];
    table.key = pick(
      this.#dice,
      keys.filter((key) => String(key) !== String(table.key)),
    );
    this.#migrated(table);
    return [{ kind: "change key", table: table.name, key: table.key }];
  }

  #truncate(table: Table): Change[] {
    this.#forget(table, [...table.rows.keys()]);
    this.#migrated(table);
    return [{ kind: "truncate", table: table.name }];
  }

  #addPartition(table: Table): Change[] {
    if (table.parts.length === 0) return [];
    const part = this.#nextPart++;
    table.parts.push(part);
    return [{ kind: "add partition", table: table.name, part }];
  }

  #changePartition(table: Table): Change[] {
    if (table.parts.length < 2) return [];
    const { engine, isAutomatic } = this.#rules;
    // The manual says that PostgreSQL's TRUNCATE of one partition raises no notice, and that the mode `auto` follows it.
    const kinds = [
      "drop partition" as const,
      ...(engine === "postgresql" ? ["attach partition" as const] : []),
      ...(engine !== "postgresql" || isAutomatic ? ["truncate partition" as const] : []),
    ];
    const kind = pick(this.#dice, kinds);
    this.#migrated(table);
    if (kind === "attach partition") {
      const part = this.#nextPart++;
      table.parts.push(part);
      return [{ kind, table: table.name, part, rows: this.#newRows(table, 3, part) }];
    }
    const part = pick(this.#dice, table.parts);
    this.#forget(
      table,
      [...table.rows].flatMap(([id, own]) => (own === part ? id : [])),
    );
    if (kind === "drop partition") table.parts = table.parts.filter((each) => each !== part);
    return [{ kind, table: table.name, part }];
  }

  /** The copies of a name that was used before have the columns of another table. */
  #takeName(name: string): void {
    const wasUsed = this.#harms.has(name);
    this.harm(name, wasUsed ? "migration" : "none");
    if (wasUsed) this.#mayHaveRetyped(name);
  }

  #moveTo(table: Table, newName: string): void {
    this.#takeName(newName);
    this.#tables.delete(table.name);
    this.#tables.set(newName, table);
    table.name = newName;
  }

  #rename(table: Table): Change[] {
    const { name } = table;
    const newName = this.#freeName();
    this.harm(name, "migration");
    this.#moveTo(table, newName);
    return [{ kind: "rename", table: name, newName, replaces: false }];
  }

  /** As the tools for migrations without locks do, this fills a table that is not captured, and swaps it in. */
  #replace({ name }: Table): Change[] {
    const creation = this.#create("shadow");
    this.#moveTo(this.#tables.get("shadow")!, name);
    return [...creation, { kind: "rename", table: "shadow", newName: name, replaces: true }];
  }

  #drop({ name }: Table): Change[] {
    const isCreatedAgain = this.#tables.size === 1 || this.#dice.below(2) === 0;
    this.#tables.delete(name);
    this.harm(name, "migration");
    if (isCreatedAgain) this.#takeName(name);
    return [{ kind: "drop", table: name }, ...(isCreatedAgain ? this.#create(name) : [])];
  }
}
