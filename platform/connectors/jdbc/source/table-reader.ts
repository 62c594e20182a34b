// Reads one table, or the user's query: asks for the rows after the last one that was read, and makes records of them. Keeps the open result of a query between
// calls.

import type { Position, SourceRecord } from "@blumfeld/connect";
import type { Logger } from "@blumfeld/core/base";
import type { TimeZone } from "@blumfeld/core/java";
import { cutInstant, type Instant, instantOf } from "../base/instant.ts";
import { plainTable, type QuoteNames, quoteName, quoteTable, type TableName } from "../base/table-name.ts";
import type { Column, Cursor, Dialect, Session, SqlValue } from "../dialect/dialect.ts";
import { nothingRead, offsetsOf, type Progress, writeOffset } from "./offsets.ts";
import { nextQuery, type ReadPlan } from "./query.ts";
import { type RowOptions, RowReader, readInstant } from "./rows.ts";
import { queryOf, type SourceSettings } from "./settings.ts";
import { mappedColumns } from "./table-patterns.ts";

export interface ReaderOptions {
  readonly dialect: Dialect;
  readonly settings: SourceSettings;
  readonly zone: TimeZone;
  readonly quoteNames: QuoteNames;
  /** The table to read. Null if the rows come from the query in the user's settings. */
  readonly table: TableName | null;
  readonly partition: Position;
  /** How far the table was read, according to the stored offset; null if none is stored. */
  readonly progress: Progress | null;
  readonly logger: Logger;
}

/** The result of a query whose rows are being read. */
interface OpenResult {
  readonly cursor: Cursor;
  readonly rows: RowReader;
  /** The position of the incrementing column in a row; -1 if there is none. Its values, and those of the timestamp columns, tell which rows are new. */
  readonly incrementingIndex: number;
  readonly timestampIndexes: readonly number[];
  /** The result has all new rows that were committed before this time, unless it has `rowsMax` rows or more. */
  readonly timeMs: number;
  readonly rowsMax: number;
  rowCount: number;
  /** The row after those that were returned last; null at the end of the result. It is read ahead, because the offset of a row depends on the next row. */
  ahead: readonly SqlValue[] | null;
}

export class TableReader {
  /** `read` has returned all rows that were committed before this time of our clock. */
  completeUpToMs: number | null = null;
  readonly #options: ReaderOptions;
  #progress: Progress;
  #isNew: boolean;
  #plan: ReadPlan | null = null;
  #result: OpenResult | null = null;

  constructor(options: ReaderOptions) {
    this.#options = options;
    this.#progress = options.progress ?? nothingRead;
    this.#isNew = options.progress === null;
  }

  get name(): string {
    const { table } = this.#options;
    return table === null ? "the query" : plainTable(table);
  }

  /** Whether the result of a query is still open. `read` then takes more rows from it instead of starting a new query. */
  get isReading(): boolean {
    return this.#result !== null;
  }

  /** The next records, at most `batch.max.rows`. */
  async read(session: Session): Promise<SourceRecord[]> {
    this.#result ??= await this.#open(session);
    const result = this.#result;
    const max = this.#options.settings.get("batch.max.rows");
    const read = await result.cursor.next(result.ahead === null ? max + 1 : max);
    const rows = result.ahead === null ? [...read] : [result.ahead, ...read];
    result.ahead = rows.length > max ? rows.pop()! : null;
    if (result.ahead === null) {
      this.#result = null;
      await result.cursor.close();
    }
    // Making the records marks their rows as read, so it comes last. If closing the cursor fails, the next query finds the same rows again.
    const records = this.#records(result, rows);
    result.rowCount += rows.length;
    if (result.ahead === null && result.rowCount < result.rowsMax) this.completeUpToMs = result.timeMs;
    return records;
  }

  /** After an error, forgets the query whose result was being read. The next `read` asks for the rows after the last record. */
  forget(): void {
    this.#result = null;
    this.#plan = null;
  }

  async close(): Promise<void> {
    const result = this.#result;
    this.#result = null;
    await result?.cursor.close();
  }

  async #open(session: Session): Promise<OpenResult> {
    const { dialect, settings, table, zone } = this.#options;
    this.#plan ??= await this.#makePlan(session);
    const plan = this.#plan;
    const timeMs = Date.now() - readDelayMs(settings);
    let until = instantOf(0);
    if (plan.timestamps.length > 0) {
      const now = await session.now();
      await this.#begin(now);
      // Read only rows whose time is before the current unit of the column's precision, for example before the current millisecond or second. Until that unit
      // is over, more rows with the same time may be added, and the next query would miss them.
      const delayed = { ms: now.ms - settings.get("timestamp.delay.interval.ms"), nanos: now.nanos };
      until = cutInstant(instantOf(delayed.ms), plan.timestampColumn?.precision ?? 3);
    }
    const query = nextQuery(plan, dialect, this.#progress, until);
    const cursor = await session.open(query.sql, query.values);
    const options: RowOptions = {
      granularity: settings.get("timestamp.granularity").toLowerCase(),
      numericMapping: numericMappingOf(settings),
      zone,
    };
    const indexOf = (name: string): number => {
      const column = columnNamed(name, cursor.columns, this.#options.quoteNames);
      if (column === undefined)
        throw new Error(`${this.name} has no column ${name}; its columns are ${names(cursor.columns)}`);
      return cursor.columns.indexOf(column);
    };
    return {
      cursor,
      rows: new RowReader(this.#loosened(cursor.columns), options, table?.name),
      incrementingIndex: this.#incrementing === null ? -1 : indexOf(this.#incrementing),
      timestampIndexes: this.#timestamps.map(indexOf),
      timeMs,
      rowsMax: settings.get("mode") === "bulk" ? Number.POSITIVE_INFINITY : rowLimitOf(plan.suffix),
      rowCount: 0,
      ahead: null,
    };
  }

  /** The columns that have had a null although the database describes them as NOT NULL. */
  readonly #nullable = new Set<string>();

  /**
   * PostgreSQL and SQLite describe a query's column by the table from which it comes, although an outer join or a
   * grouping set gives it nulls. Its field is optional from the start, because a registry may refuse a later change.
   */
  #loosened(columns: readonly Column[]): readonly Column[] {
    const { dialect, settings } = this.#options;
    const addsNulls = /\b((left|right|full)(\s+outer)?\s+join|rollup|cube|grouping\s+sets)\b/i;
    const areAll = dialect.name !== "MySQL" && addsNulls.test(queryOf(settings));
    return columns.map((column) =>
      areAll || this.#nullable.has(column.name) ? { ...column, isNullable: true } : column,
    );
  }

  /** The name, without quotes, of the column whose value rises with each new row; null if the mode uses no such column. */
  #incrementing: string | null = null;
  /** The names, without quotes, of the columns with the time of a row's last change; empty if the mode uses none. */
  #timestamps: readonly string[] = [];

  /** If no offset is stored for the table, reading begins where the setting `timestamp.initial` says. */
  async #begin(now: Instant): Promise<void> {
    const initial = this.#options.settings.get("timestamp.initial");
    if (!this.#isNew || initial === null) return;
    this.#isNew = false;
    this.#progress = { incrementing: null, timestamp: initial === -1 ? now : instantOf(initial) };
  }

  async #makePlan(session: Session): Promise<ReadPlan> {
    const { dialect, quoteNames, settings, table, zone } = this.#options;
    const mode = settings.get("mode");
    const from = table === null ? null : quoteTable(table, dialect, quoteNames);
    const columns = from === null ? null : await session.columns(table!, from);
    if (from !== null && columns === null) throw new Error(`${dialect.address} has no table ${this.name} any more`);
    if (table !== null && (await session.facts?.(table, from!))?.hidesRows === true)
      this.#options.logger.warn({ table: this.name }, "row-level security applies: rows that it hides are not read");
    const quoted = (name: string): string => {
      // A column that was found in the table is meant as it is spelled there.
      const column = columnNamed(name, columns ?? [], quoteNames);
      return column === undefined ? quoteName(name, dialect, quoteNames) : quoteName(column.name, dialect);
    };
    const mapped = (mapping: Parameters<typeof mappedColumns>[1]) => table && mappedColumns(settings, mapping, table);
    const timestamps = mode.startsWith("timestamp")
      ? (mapped("timestamp.columns.mapping") ?? settings.get("timestamp.column.name"))
      : [];
    this.#timestamps = timestamps;
    this.#incrementing = mode.endsWith("incrementing")
      ? (mapped("incrementing.column.mapping")?.[0] ?? incrementingColumn(this.name, settings, columns))
      : null;
    if (columns !== null && settings.get("validate.non.null"))
      checkNotNull(this.name, columns, this.#incrementing, timestamps, quoteNames);
    return {
      select: from === null ? queryOf(settings) : `SELECT * FROM ${from}`,
      suffix: settings.get("query.suffix"),
      incrementing: this.#incrementing === null ? null : quoted(this.#incrementing),
      timestamps: timestamps.map(quoted),
      timestampColumn: timestampColumn(
        timestamps,
        columns ?? (await this.#columnsOfQuery(session, timestamps)),
        quoteNames,
      ),
      zone,
    };
  }

  /**
   * The columns of the user's own query. Their types are needed before its first run: they decide how fine the timestamps are, and in MySQL also in which time
   * zone they have to be compared.
   */
  async #columnsOfQuery(session: Session, timestamps: readonly string[]): Promise<readonly Column[]> {
    if (timestamps.length === 0) return [];
    const cursor = await session.open(`${queryOf(this.#options.settings)} WHERE 1 = 0`, []);
    await cursor.next(1);
    await cursor.close();
    return cursor.columns;
  }

  #records(result: OpenResult, rows: readonly (readonly SqlValue[])[]): SourceRecord[] {
    const { partition, settings, table } = this.#options;
    const read = rows.map((row) => this.#progressOf(result, row));
    const following = result.ahead === null ? null : this.#progressOf(result, result.ahead);
    const offsets = offsetsOf(read, this.#progress, following, settings.get("mode") === "timestamp");
    this.#progress = offsets.at(-1) ?? this.#progress;
    const topic = `${settings.get("topic.prefix")}${table?.name ?? ""}`;
    for (const [index, { isNullable, name }] of result.cursor.columns.entries())
      if (!isNullable && rows.some((row) => row[index] === null) && !this.#nullable.has(name)) {
        this.#nullable.add(name);
        result.rows.allowNull(index);
      }
    return rows.map((row, index) => {
      const value = result.rows.read(row);
      return {
        topic,
        partition: null,
        timestamp: null,
        keySchema: null,
        key: null,
        valueSchema: result.rows.schema,
        value,
        headers: [],
        sourcePartition: partition,
        sourceOffset: writeOffset(offsets[index]!),
      };
    });
  }

  #progressOf({ incrementingIndex, timestampIndexes }: OpenResult, row: readonly SqlValue[]): Progress {
    const id = incrementingIndex < 0 ? null : row[incrementingIndex]!;
    const time = timestampIndexes.map((index) => row[index]!).find((value) => value !== null) ?? null;
    return {
      incrementing: id === null ? null : BigInt(String(id).replace(/\.0*$/, "")),
      timestamp: time === null ? null : readInstant(time, this.#options.zone),
    };
  }
}

/**
 * Finds the column that a setting names: by the exact name, then in any case, and then without what stands before a dot,
 * because people name the columns of their own queries as `o.updated_at`. Without quotes, a name means its lower case.
 */
function columnNamed(name: string, columns: readonly Column[], quoteNames: QuoteNames): Column | undefined {
  for (const wanted of [name, name.slice(name.lastIndexOf(".") + 1)]) {
    const lower = wanted.toLowerCase();
    const near = columns.filter((column) => column.name.toLowerCase() === lower);
    const [exact, folded] = [wanted, lower].map((each) => near.find((column) => column.name === each));
    const found = (quoteNames === "never" ? (folded ?? exact) : exact) ?? (near.length === 1 ? near[0] : undefined);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Returns the first timestamp column, but with the coarsest precision that any of the timestamp columns has. The reader must wait until the current unit of
 * this precision is over, such as the current second, because more rows with the same time may be added until then.
 */
function timestampColumn(
  timestamps: readonly string[],
  columns: readonly Column[],
  quoteNames: QuoteNames,
): Column | null {
  const found = timestamps.flatMap((name) => columnNamed(name, columns, quoteNames) ?? []);
  const [first] = found;
  return first === undefined ? null : { ...first, precision: Math.min(...found.map(({ precision }) => precision)) };
}

/** How long a row waits for a query that takes it: the user's delay, and up to a second until its timestamp is past. */
export function readDelayMs(settings: SourceSettings): number {
  return settings.get("mode").startsWith("timestamp") ? settings.get("timestamp.delay.interval.ms") + 1000 : 0;
}

/** With how many rows a result may have been cut off by `query.suffix`. A limit that is no plain number counts as 1. */
export function rowLimitOf(suffix: string): number {
  const limit = /\b(?:limit|fetch\s+(?:first|next))\b\s*(?:\d+\s*,\s*)?(\d*)/i.exec(suffix);
  return limit === null ? Number.POSITIVE_INFINITY : Number(limit[1] || 1);
}

function names(columns: readonly Column[]): string {
  return columns.map(({ name }) => name).join(", ");
}

function numericMappingOf(settings: SourceSettings): string {
  const isOldWay = settings.get("numeric.precision.mapping");
  return settings.get("numeric.mapping")?.toLowerCase() ?? (isOldWay ? "precision_only" : "none");
}

function incrementingColumn(table: string, settings: SourceSettings, columns: readonly Column[] | null): string {
  const name = settings.get("incrementing.column.name");
  if (name !== "") return name;
  const generated = columns?.find(({ isGenerated }) => isGenerated);
  if (generated !== undefined) return generated.name;
  throw new Error(
    `${table} has no column that the database counts up; name one in incrementing.column.name, or use mode=bulk`,
  );
}

function checkNotNull(
  table: string,
  columns: readonly Column[],
  incrementing: string | null,
  timestamps: readonly string[],
  quoteNames: QuoteNames,
): void {
  const named = (name: string): Column => {
    const column = columnNamed(name, columns, quoteNames);
    if (column === undefined) throw new Error(`${table} has no column ${name}; its columns are ${names(columns)}`);
    return column;
  };
  const hint = "rows with null there are never read. Make it NOT NULL, or set validate.non.null=false";
  if (incrementing !== null && named(incrementing).isNullable)
    throw new Error(`column ${incrementing} of ${table} may be null, and ${hint}`);
  if (timestamps.length > 0 && timestamps.map(named).every(({ isNullable }) => isNullable))
    throw new Error(`column ${timestamps.join(" or ")} of ${table} may be null, and ${hint}`);
}
