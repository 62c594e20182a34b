// Opens SQLite files with what this Node.js has: its own module node:sqlite (22.16 or newer), or the package libsql, whose native part npm brings for each
// platform. Both are hidden behind one interface.
import { requireInstalled } from "@blumfeld/core/base";
import type { SqlValue } from "./dialect.ts";

export interface SqliteColumn {
  readonly name: string;
  /** The table and the column from which this column of a query's result comes. Both are null for an expression. */
  readonly table: string | null;
  readonly column: string | null;
  /** The type with which the table's column was declared. */
  readonly type: string | null;
}

export interface SqliteStatement {
  columns(): SqliteColumn[];
  run(values: readonly SqlValue[]): number;
  rows(values: readonly SqlValue[]): Iterator<SqlValue[]>;
}

export interface SqliteFile {
  execute(sql: string): void;
  prepare(sql: string): SqliteStatement;
  close(): void;
}

interface NativeStatement {
  columns(): SqliteColumn[];
  run(...values: unknown[]): { changes: number | bigint };
  iterate(...values: unknown[]): Iterator<SqlValue[]>;
  /** Only node:sqlite has this method and the next one. */
  setReadBigInts?(isOn: boolean): void;
  setReturnArrays?(isOn: boolean): void;
  /** This method and the next exist only in the package libsql. */
  safeIntegers?(isOn: boolean): void;
  raw?(isOn: boolean): void;
}

interface NativeDatabase {
  exec(sql: string): void;
  prepare(sql: string): NativeStatement;
  close(): void;
}
type Database = new (file: string) => NativeDatabase;

const packageName = "libsql";

/** Opens an SQLite file. If there is no driver for SQLite, throws an error that says what to install. */
export function openSqlite(file: string): SqliteFile {
  const database = new (builtIn() ?? installed())(file);
  return {
    execute: (sql) => database.exec(sql),
    close: () => database.close(),
    prepare(sql) {
      const statement = database.prepare(sql);
      const asRows = (): NativeStatement => {
        statement.setReadBigInts?.(true);
        statement.setReturnArrays?.(true);
        statement.safeIntegers?.(true);
        statement.raw?.(true);
        return statement;
      };
      return {
        columns: () => statement.columns(),
        run: (values) => Number(statement.run(...values.map(parameterOf)).changes),
        rows: (values) => asRows().iterate(...values.map(parameterOf)),
      };
    },
  };
}

/** Converts integers to bigints, because SQLite would take a JavaScript number as a floating-point number. */
function parameterOf(value: SqlValue): SqlValue {
  if (typeof value === "boolean") return value ? 1n : 0n;
  return typeof value === "number" && Number.isSafeInteger(value) ? BigInt(value) : value;
}

function builtIn(): Database | null {
  // Older versions of Node.js lack the function getBuiltinModule, the module node:sqlite, or the method setReturnArrays, which this file needs.
  const module = (
    process as { getBuiltinModule?: (name: string) => { DatabaseSync: Database } | undefined }
  ).getBuiltinModule?.("node:sqlite");
  const { StatementSync } = (module ?? {}) as { StatementSync?: { prototype: NativeStatement } };
  return module !== undefined && StatementSync?.prototype.setReturnArrays !== undefined ? module.DatabaseSync : null;
}

function installed(): Database {
  try {
    return requireInstalled(packageName) as Database;
  } catch (error) {
    const message = `Node.js ${process.versions.node} has no SQLite for this connector: run it with Node.js 22.16 or newer, or install the package ${packageName} beside it`;
    throw new Error(message, { cause: error });
  }
}
