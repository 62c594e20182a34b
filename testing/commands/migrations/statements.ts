// Writes a change as the SQL statements of PostgreSQL, MariaDB or MySQL. Does no I/O.
import {
  type Change,
  type Column,
  type ColumnType,
  codeOf,
  isString,
  type SqlEngine,
  type Value,
  type Values,
} from "./changes.ts";

const typeNames: Readonly<Record<ColumnType, string>> = {
  int: "int",
  bigint: "bigint",
  short: "varchar(20)",
  long: "varchar(200)",
  large: "text",
  cents: "decimal(12, 2)",
  fine: "decimal(14, 4)",
  double: "double precision",
  boolean: "boolean",
  date: "date",
  timestamp: "timestamp(3)",
};

function literal({ text, type }: Value): string {
  if (text === null) return "NULL";
  if (type === "large") return `rpad('${text.replace(/x+$/, "")}', ${text.length}, 'x')`;
  return isString(type) || type === "date" || type === "timestamp" ? `'${text.replaceAll("'", "''")}'` : text;
}

const defaultOf = (given: Value | "now"): string => (given === "now" ? "CURRENT_TIMESTAMP(3)" : literal(given));

function insert(table: string, rows: readonly Values[]): string {
  const tuples = rows.map((row) => `(${Object.values(row).map(literal).join(", ")})`);
  return `INSERT INTO ${table} (${Object.keys(rows[0]!).join(", ")}) VALUES ${tuples.join(", ")}`;
}

/** For the tables of one database, in the order of their changes. */
export class Statements {
  readonly #isPostgres: boolean;
  /** In PostgreSQL, keys and partitions have names of their own, which stay when their table is renamed. */
  readonly #prefixes = new Map<string, string>();
  #createdCount = 0;

  constructor(engine: SqlEngine) {
    this.#isPostgres = engine === "postgresql";
  }

  of(change: Change): string[] {
    const { table } = change;
    const alter = `ALTER TABLE ${table}`;
    switch (change.kind) {
      case "create":
        return this.#create(change);
      case "insert":
        return [insert(table, change.rows)];
      case "update": {
        const assignments = Object.entries(change.values).map(([name, value]) => `${name} = ${literal(value)}`);
        return [`UPDATE ${table} SET ${assignments.join(", ")} WHERE id IN (${change.ids.join(", ")})`];
      }
      case "delete":
        return [`DELETE FROM ${table} WHERE id IN (${change.ids.join(", ")})`];
      case "move":
        return [`UPDATE ${table} SET code = '${codeOf(change.newId)}', id = ${change.newId} WHERE id = ${change.id}`];
      case "add column":
        return [`${alter} ADD COLUMN ${this.#column(change.column)}`, ...this.#storage(table, [change.column])];
      case "drop column":
        return [`${alter} DROP COLUMN ${change.name}`];
      case "rename column":
        return [`${alter} RENAME COLUMN ${change.name} TO ${change.newName}`];
      case "retype":
        return this.#retype(change);
      case "set default":
        return [`${alter} ALTER COLUMN ${change.column.name} SET DEFAULT ${defaultOf(change.column.default!)}`];
      case "allow null":
        return this.#isPostgres
          ? [`${alter} ALTER COLUMN ${change.column.name} DROP NOT NULL`]
          : [`${alter} MODIFY ${this.#column(change.column)}`];
      case "change key":
        return [`${alter} ${this.#dropKey(table)}, ADD ${this.#key(table, change.key)}`];
      case "drop key":
        return [`${alter} ${this.#dropKey(table)}`];
      case "add key":
        return [`${alter} ADD ${this.#key(table, change.key)}`];
      case "truncate":
        return [`TRUNCATE ${table}`];
      case "drop":
        return [`DROP TABLE ${table}`];
      case "rename":
        return this.#rename(change);
      default:
        return this.#isPostgres ? this.#ofPostgresPartition(change) : [`${alter} ${ofMariadbPartition(change)}`];
    }
  }

  #type(type: ColumnType): string {
    return type === "timestamp" && !this.#isPostgres ? "datetime(3)" : typeNames[type];
  }

  #column({ default: given, isRequired, name, type }: Column): string {
    return `${name} ${this.#type(type)}${isRequired ? " NOT NULL" : ""}${given === null ? "" : ` DEFAULT ${defaultOf(given)}`}`;
  }

  #key(table: string, key: readonly string[]): string {
    return `${this.#isPostgres ? `CONSTRAINT ${this.#prefixes.get(table)}_key ` : ""}PRIMARY KEY (${key.join(", ")})`;
  }

  #dropKey(table: string): string {
    return this.#isPostgres ? `DROP CONSTRAINT ${this.#prefixes.get(table)}_key` : "DROP PRIMARY KEY";
  }

  /** PostgreSQL would compress the large values, and keep them in their rows. */
  #storage(table: string, columns: readonly Column[]): string[] {
    const large = columns.filter(({ type }) => this.#isPostgres && type === "large");
    return large.map(({ name }) => `ALTER TABLE ${table} ALTER COLUMN ${name} SET STORAGE EXTERNAL`);
  }

  #create({ definition, table }: Change & { readonly kind: "create" }): string[] {
    const { columns, key, logsOldRows, parts } = definition;
    this.#prefixes.set(table, `n${++this.#createdCount}`);
    const own = columns.map((column) => this.#column(column));
    const all = ["id int NOT NULL", "code varchar(20) NOT NULL", "part int NOT NULL", ...own];
    if (key.length > 0) all.push(this.#key(table, key));
    const create = `CREATE TABLE ${table} (${all.join(", ")})${parts.length === 0 ? "" : " PARTITION BY LIST (part)"}`;
    if (!this.#isPostgres)
      return [parts.length === 0 ? create : `${create} (${parts.map(mariadbPartition).join(", ")})`];
    return [
      create,
      ...(logsOldRows ? [`ALTER TABLE ${table} REPLICA IDENTITY FULL`] : []),
      ...this.#storage(table, columns),
      ...parts.flatMap((part) => this.#ofPostgresPartition({ kind: "add partition", table, part })),
    ];
  }

  #retype({ column, from, table }: Change & { readonly kind: "retype" }): string[] {
    const { name, type } = column;
    const isCounted = isString(from) && !isString(type);
    if (!this.#isPostgres)
      return [
        ...(isCounted ? [`UPDATE ${table} SET ${name} = char_length(${name})`] : []),
        `ALTER TABLE ${table} MODIFY ${this.#column(column)}`,
      ];
    const using = isCounted ? ` USING char_length(${name})` : "";
    return [`ALTER TABLE ${table} ALTER ${name} DROP DEFAULT, ALTER ${name} TYPE ${this.#type(type)}${using}`];
  }

  #rename({ newName, replaces, table }: Change & { readonly kind: "rename" }): string[] {
    this.#prefixes.set(newName, this.#prefixes.get(table)!);
    const rename = `ALTER TABLE ${table} RENAME TO ${newName}`;
    if (!replaces) return [rename];
    if (this.#isPostgres) return [`ALTER TABLE ${newName} RENAME TO former; ${rename}`, "DROP TABLE former"];
    return [`RENAME TABLE ${newName} TO former, ${table} TO ${newName}`, "DROP TABLE former"];
  }

  #ofPostgresPartition(change: PartitionChange): string[] {
    const { part, table } = change;
    const name = `${this.#prefixes.get(table)}_part${part}`;
    const values = `FOR VALUES IN (${part})`;
    if (change.kind === "attach partition")
      return [
        `CREATE TABLE ${name} (LIKE ${table} INCLUDING DEFAULTS INCLUDING STORAGE)`,
        insert(name, change.rows),
        `ALTER TABLE ${table} ATTACH PARTITION ${name} ${values}`,
      ];
    if (change.kind === "add partition") return [`CREATE TABLE ${name} PARTITION OF ${table} ${values}`];
    return [change.kind === "drop partition" ? `DROP TABLE ${name}` : `TRUNCATE ${name}`];
  }
}

type PartitionChange = Extract<Change, { readonly part: number }>;

const mariadbPartition = (part: number): string => `PARTITION part${part} VALUES IN (${part})`;

function ofMariadbPartition({ kind, part }: PartitionChange): string {
  return kind === "add partition" ? `ADD PARTITION (${mariadbPartition(part)})` : `${kind.toUpperCase()} part${part}`;
}
