// Writes records in one transaction: if it fails, none of them is written. If the database refuses the data of a batch, the batch is halved again and
// again. This shows which records are refused, and the others are still written.
import type { SinkRecord } from "@blumfeld/connect";
import { sideBySide } from "@blumfeld/core/base";
import type { TimeZone } from "@blumfeld/core/java";
import { unlessFullHarms } from "../../base/full-identity.ts";
import { plainTable } from "../base/table-name.ts";
import { type Column, DatabaseError, type Dialect, type Session } from "../dialect/dialect.ts";
import { type Cell, RecordRefused, type Row } from "./row.ts";
import type { InsertMode } from "./settings.ts";
import { type ReadyCell, type ReadyRow, type Statement, statementsFor } from "./statements.ts";
import type { KnownTable, KnownTables, NamedColumn } from "./tables.ts";
import { sqlValue } from "./value.ts";

export interface Refused {
  readonly record: SinkRecord;
  readonly error: unknown;
}

export interface WriterOptions {
  readonly dialect: Dialect;
  /** Decides which row a record becomes. Returns null for a record that is passed over. */
  readonly rowOf: (record: SinkRecord) => Row | null;
  /** Tells whether a value stands for one that change data capture could not send. */
  readonly isPlaceholder: (value: unknown) => boolean;
  readonly mode: InsertMode;
  readonly zone: TimeZone;
  /** `replace.null.with.default`: whether a null is written as the default in the field's schema. */
  readonly hasDefaults: (record: SinkRecord) => boolean;
  /** Whether the sink creates tables. */
  readonly canCreate: boolean;
  readonly tables: KnownTables;
  /** `batch.size`: the most records that one statement writes. */
  readonly batchSize: number;
  /** Throws RecordRefused if these columns may not be the key of this row. */
  readonly checkKey: (row: Row, table: KnownTable, keys: readonly Column[]) => void;
  /** Returns the columns that the row lacks, and that become null. */
  readonly clearedColumns: (row: Row, table: KnownTable, written: readonly NamedColumn[]) => readonly NamedColumn[];
  /** Reports records that cannot be written. If it rejects, nothing of the batch is written. */
  readonly report: (refused: readonly Refused[]) => Promise<void>;
}

interface Prepared extends ReadyRow {
  readonly record: SinkRecord;
  readonly table: KnownTable;
}

const nextSavepoint = ["RELEASE SAVEPOINT", "SAVEPOINT"].map((verb) => ({ sql: `${verb} some_records`, values: [] }));
/** How many statements are under way at once if the database allows that. */
const pipelinedMax = 500;

export class Writer {
  readonly #options: WriterOptions;
  #lock: (() => Promise<void>) | null = null;

  constructor(options: WriterOptions) {
    this.#options = options;
  }

  /** `lock` runs first in the transaction. If it rejects, nothing is written. */
  async write(session: Session, records: readonly SinkRecord[], lock: (() => Promise<void>) | null): Promise<void> {
    this.#lock = lock;
    try {
      await this.#write(session, records);
    } catch (error) {
      // The statement may be refused because somebody has altered the table. So the table's columns are read again, and the records are written once more.
      if (!(error instanceof DatabaseError) || error.refusal !== "statement") throw error;
      this.#options.tables.forget();
      await this.#write(session, records);
    }
  }

  async #write(session: Session, records: readonly SinkRecord[]): Promise<void> {
    const refused: Refused[] = [];
    const rows = await this.#prepare(session, records, refused);
    const statements = this.#statements(rows);
    try {
      await this.#run(session, statements, refused);
    } catch (error) {
      if (!(error instanceof DatabaseError) || error.refusal !== "data") throw error;
      try {
        await this.#runInParts(session, rows, refused, false);
      } catch (late) {
        // A deferred constraint has refused the records as a whole. Checking it after each record shows which it is.
        const isDeferred = late instanceof DatabaseError && late.refusal === "data";
        if (!isDeferred || this.#options.dialect.checkDeferred === null) throw late;
        await this.#runInParts(session, rows, refused, true);
      }
    }
  }

  async #prepare(session: Session, records: readonly SinkRecord[], refused: Refused[]): Promise<Prepared[]> {
    const rows: Row[] = [];
    const byTable = new Map<string, Row[]>();
    for (const record of records) {
      const row = attempt(record, refused, () => this.#options.rowOf(record));
      if (row === null) continue;
      rows.push(row);
      const name = plainTable(row.table);
      const own = byTable.get(name);
      if (own === undefined) byTable.set(name, [row]);
      else own.push(row);
    }
    const tables = new Map<string, KnownTable | null>();
    for (const [name, own] of byTable) tables.set(name, await this.#options.tables.find(session, own[0]!.table, own));
    return rows.flatMap((row) => {
      const table = tables.get(plainTable(row.table)) ?? null;
      return table === null ? [] : (attempt(row.record, refused, () => this.#ready(row, table)) ?? []);
    });
  }

  #ready(row: Row, table: KnownTable): Prepared {
    const { canCreate, dialect, isPlaceholder, mode, tables, zone } = this.#options;
    const { isDelete, record } = row;
    const rules = { canCreate, dialect, zone, hasDefaults: this.#options.hasDefaults(record) };
    const columns = tables.columnsFor(row, table);
    this.#options.checkKey(
      row,
      table,
      row.keys.map((_, place) => columns[place]!.column),
    );
    let at = 0;
    let isPartial = false;
    const ready = (cells: readonly Cell[], isKey: boolean): ReadyCell[] => {
      const result: ReadyCell[] = [];
      for (const { name, schema, value } of cells) {
        const { column, quoted } = columns[at++]!;
        if (column.isComputed === true && !isKey) continue;
        if (!isPlaceholder(value)) result.push({ column, quoted, value: sqlValue(value, schema, column, rules) });
        else if (isKey || mode === "insert")
          throw unavailable(name, isKey ? "it is part of the key" : "insert.mode is insert");
        else isPartial = true;
      }
      return result;
    };
    const keys = ready(row.keys, true);
    const others = ready(row.others, false);
    for (const { column, quoted } of this.#options.clearedColumns(row, table, columns))
      others.push({ column, quoted, value: null });
    return { record, table, isDelete, keys, others, isPartial };
  }

  /**
   * Rows are written in the order of their records, unless nothing in the database can depend on that order. Then the
   * rows of each table are written together, and of an upsert only the last state of each key.
   */
  #statements(rows: readonly Prepared[]): Statement[] {
    const { batchSize, dialect, mode } = this.#options;
    const isFree = rows.every(({ table }) => table.facts.isPlain);
    const runs: Prepared[][] = [];
    const byTable = new Map<KnownTable, Prepared[]>();
    for (const row of rows) {
      const run = isFree ? byTable.get(row.table) : runs.at(-1);
      if (run !== undefined && run[0]!.table === row.table) run.push(row);
      else byTable.set(row.table, runs[runs.push([row]) - 1]!);
    }
    return runs.flatMap((run) => {
      const { table } = run[0]!;
      const keys = (run.find(({ isDelete }) => !isDelete) ?? run[0]!).keys.map(({ column }) => column);
      const isPrimary =
        keys.every(({ isKey }) => isKey) && keys.length === table.columns.filter(({ isKey }) => isKey).length;
      // Another unique index may refuse rows that it would take in their order. Halving the batch then restores that order.
      const isMergeable = isFree && isPrimary && keys.every((key) => isExactKey(key, dialect));
      const isOrdered = !isMergeable || run.some((row) => row.keys.length !== keys.length);
      const checksKey = isPrimary || table.facts.uniqueCount > 1;
      return statementsFor(table.quoted, run, { mode, dialect, batchSize, isOrdered, checksKey });
    });
  }

  async #run(session: Session, statements: readonly Statement[], refused: readonly Refused[]): Promise<void> {
    if (statements.length + refused.length === 0) return;
    // A single statement is a transaction even without BEGIN and COMMIT. Leaving these out saves two of three round trips.
    // But if its connection is lost, nobody knows whether it has happened, so it must be one that can be repeated.
    if (statements.length === 1 && refused.length === 0 && this.#lock === null && this.#options.mode !== "insert") {
      await runAll(session, statements);
      return;
    }
    await this.#transaction(session, refused, () => runAll(session, statements));
  }

  async #runInParts(
    session: Session,
    rows: readonly Prepared[],
    earlier: readonly Refused[],
    checksEach: boolean,
  ): Promise<void> {
    const refused = [...earlier];
    await this.#transaction(session, refused, async () => {
      if (checksEach) await session.run(this.#options.dialect.checkDeferred!);
      await session.run("SAVEPOINT some_records");
      await this.#runHalves(session, rows, refused);
    });
  }

  /** Writes rows that are refused as a whole. The savepoint is just before them. */
  async #runHalves(session: Session, rows: readonly Prepared[], refused: Refused[]): Promise<void> {
    const middle = Math.ceil(rows.length / 2);
    for (const half of [rows.slice(0, middle), rows.slice(middle)].filter(({ length }) => length > 0))
      try {
        await runAll(session, this.#statements(half));
        await runAll(session, nextSavepoint);
      } catch (error) {
        if (!(error instanceof DatabaseError) || error.refusal !== "data") throw error;
        await session.run("ROLLBACK TO SAVEPOINT some_records");
        if (half.length === 1) refused.push({ record: half[0]!.record, error });
        else await this.#runHalves(session, half, refused);
      }
  }

  /**
   * Runs `work` in a transaction, and reports the refused records before the commit. If reporting them throws an error, the transaction is rolled back. So no
   * record is written twice when the task repeats its work.
   */
  async #transaction(session: Session, refused: readonly Refused[], work: () => Promise<void>): Promise<void> {
    await inTransaction(session, async () => {
      await this.#lock?.();
      await work();
      const { checkDeferred } = this.#options.dialect;
      if (refused.length === 0) return;
      if (checkDeferred !== null) await session.run(checkDeferred);
      await this.#options.report(refused);
    });
  }
}

export async function inTransaction(session: Session, work: () => Promise<void>): Promise<void> {
  await session.run("BEGIN");
  try {
    await work();
    await session.run("COMMIT").catch((error: unknown) => {
      // A server that reports a conflict has rolled the transaction back.
      if (error instanceof DatabaseError) error.isInDoubt = error.refusal === "away" && !isConflict(error);
      throw error;
    });
  } catch (error) {
    await session.run("ROLLBACK").catch(() => {
      // ROLLBACK fails only if the connection is lost, and then the database ends the transaction itself. The first
      // error, which is thrown below, says what went wrong.
    });
    throw error;
  }
}

function isConflict({ cause }: DatabaseError): boolean {
  const { code, sqlState = code } = Object(cause) as { readonly code?: unknown; readonly sqlState?: unknown };
  return /^(40|SQLITE_)/.test(String(sqlState));
}

/** Whether the database takes two values of this column for the same only if they are written in the same way. */
function isExactKey({ kind, typeName }: Column, { name }: Dialect): boolean {
  return kind.startsWith("int") || (name === "PostgreSQL" && /^(text|character varying|uuid)\b(?!\[)/.test(typeName));
}

async function runAll(session: Session, statements: readonly Statement[]): Promise<void> {
  const run = async ({ needsRow, sql, values }: Statement): Promise<void> => {
    if ((await session.run(sql, values)) > 0 || needsRow !== true) return;
    const { message } = unavailable(null, "the table has no row with this key that could keep it");
    throw new DatabaseError("data", message, null);
  };
  await sideBySide(statements, run, { countMax: session.isPipelined === true ? pipelinedMax : 1 });
}

function unavailable(field: string | null, reason: string): RecordRefused {
  return new RecordRefused(
    `${field === null ? "a field" : `the field ${field}`} has the placeholder for a value that change data capture could not send, and ${reason}; set REPLICA IDENTITY FULL on the source's table, ${unlessFullHarms}`,
  );
}

function attempt<Result>(record: SinkRecord, refused: Refused[], make: () => Result): Result | null {
  try {
    return make();
  } catch (error) {
    if (!(error instanceof RecordRefused)) throw error;
    refused.push({ record, error });
    return null;
  }
}
