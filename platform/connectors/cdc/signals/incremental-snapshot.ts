// Takes incremental snapshots. When a signal asks for one, the connector reads tables in chunks while it goes on reading changes from the database's log. No
// table is locked:
//
// 1. A mark is written to the database's log: the window opens.
// 2. A chunk of rows is read by a query, in the order of the key.
// 3. A second mark is written: the window closes.
// 4. When the connector finds the second mark in the log, it sends the chunk's rows. It leaves out rows that were changed between the marks, because the log
// has their newer state.
//
// The offset of every record says which chunks were read, so that the connector continues with the next chunk after a restart.
import { randomUUID } from "node:crypto";
import { type Position, RetriableError } from "@blumfeld/connect";
import type { Logger } from "@blumfeld/core/base";
import { NamePatterns } from "../choice/patterns.ts";
import type { TableFormats } from "../records/table-format.ts";
import { type Row, type Table, type TableId, tableText } from "../table.ts";
import type { Notices } from "../task/notices.ts";
import { ChunkRows, identityOf } from "./chunk-rows.ts";
import type { SnapshotRequest } from "./signal.ts";

/** The values of the columns by which chunks are ordered, as texts that the database accepts in a query. A null stands for SQL's NULL. */
export type KeyTexts = readonly (string | null)[];

export interface ChunkRequest {
  readonly table: Table;
  /** The column by which chunks are ordered in place of the table's key; null for the key. */
  readonly surrogateKey: string | null;
  /** A condition in SQL that the rows must meet; null for all rows. */
  readonly condition: string | null;
}

/** What the connector for a database has to provide for incremental snapshots. */
export interface ChunkSource {
  /** The tables whose changes the connector reads at present. */
  tables(): Promise<readonly Table[]>;
  /**
   * Returns the largest key that the table has now; null if the table is empty. The incremental snapshot ends at this key: rows that are inserted later come
   * from the log. NULL, which a surrogate key can have, is the smallest key.
   */
  largestKey(request: ChunkRequest): Promise<KeyTexts | null>;
  /**
   * Reads the next `rowsMax` rows after the key `after`, up to and including the key `until`, in the order of the key. `lastKey` is the key of the last row
   * read.
   */
  chunk(
    request: ChunkRequest,
    range: { readonly after: KeyTexts | null; readonly until: KeyTexts; readonly rowsMax: number },
  ): Promise<{ readonly rows: readonly Row[]; readonly lastKey: KeyTexts | null }>;
  /**
   * Writes a mark to the database's log. When the connector reads the log, it finds the mark there: as a new row of the signal table, or as a logical message.
   */
  mark(kind: "open" | "close", id: string): Promise<void>;
}

interface Waiting {
  readonly name: string;
  readonly condition: string | null;
  readonly surrogateKey: string | null;
}

interface Window {
  readonly id: string;
  isOpen: boolean;
  /** Whether the chunk's rows may be out of date, so that it has to be read again. */
  isSpoilt: boolean;
  /** The rows that were read for this chunk, without those that the database's log has reported as changed in the meantime. Null until the chunk is read. */
  rows: ChunkRows | null;
  table: Table | null;
  lastKey: KeyTexts | null;
  /** The identities (`identityOf`) of rows that the database's log has reported as changed before the rows of the chunk were read. */
  readonly changed: Set<string>;
}

/** How many changed rows an incremental snapshot remembers while it waits for the rows of a chunk. If more rows change, the chunk is read again. */
const changedMax = 100_000;
/**
 * How many rows may have the same value in the column that a signal names as `surrogate-key`. The column need not be unique, but rows with the same value must
 * all be read in one chunk.
 */
const equalKeysMax = 100_000;

export interface IncrementalSnapshotOptions {
  readonly source: ChunkSource;
  readonly formats: TableFormats;
  /** How many rows a chunk has at most (`incremental.snapshot.chunk.size`). */
  readonly rowsMax: number;
  readonly logger: Logger;
  readonly notices?: Notices;
  /** Called if a query fails for a reason that may go away, such as a lost connection. The connector then connects again, and the snapshot continues. */
  readonly fail: (error: unknown) => void;
}

export class IncrementalSnapshot {
  readonly #options: IncrementalSnapshotOptions;
  #requestId: string | null = null;
  #waiting: Waiting[] = [];
  #after: KeyTexts | null = null;
  #until: KeyTexts | null = null;
  #window: Window | null = null;
  /** The table of which a chunk could not be read. One more attempt is made. Null if the last chunk was read without an error. */
  #failedTable: string | null = null;
  #isPaused = false;
  #isClosed = false;

  constructor(options: IncrementalSnapshotOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#waiting.length > 0;
  }

  /** Adds the tables that a signal asks for. If the connector reads none of them, a warning is logged. */
  async add(request: SnapshotRequest): Promise<void> {
    const patterns = new NamePatterns(request.tables);
    const names = (await this.#options.source.tables())
      .map(({ id }) => tableText(id))
      .filter((name) => patterns.matches(name));
    if (names.length === 0) {
      this.#options.logger.warn(
        { signal: request.id, tables: request.tables },
        "a signal asks for a snapshot of tables that this connector does not read; correct the signal or table.include.list",
      );
      return;
    }
    this.#requestId ??= request.id;
    for (const name of names) {
      if (this.#waiting.some((each) => each.name === name)) continue;
      const condition = request.conditions.find(({ table }) => new NamePatterns([table]).matches(name))?.filter ?? null;
      this.#waiting.push({ name, condition, surrogateKey: request.surrogateKey });
    }
    this.#continue();
  }

  /** Takes these tables out of the snapshot, or all of them if `tables` is empty. */
  stop(tables: readonly string[]): void {
    const patterns = new NamePatterns(tables);
    const [first] = this.#waiting;
    this.#waiting = patterns.isEmpty ? [] : this.#waiting.filter(({ name }) => !patterns.matches(name));
    if (this.#waiting[0] === first) return;
    this.#window = null;
    this.#after = null;
    this.#until = null;
    this.#continue();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#continue();
  }

  /** Stops the snapshot for now. It is continued from the stored offset when the connector connects to the database again. */
  close(): void {
    this.#isClosed = true;
    this.#window = null;
  }

  /**
   * Call this for each changed row that the database's log reports. If the snapshot has read this row but not sent it yet, the row is discarded, because the
   * log has newer values. If the log has the row both before and after the change, call this for each of the two.
   */
  onChange(table: Table, row: Row): void {
    const window = this.#window;
    if (window === null || !window.isOpen) return;
    const identity = identityOf(this.#options.formats, table, row);
    if (window.rows !== null) window.rows.remove(identity);
    else if (window.changed.size < changedMax) window.changed.add(identity);
    else window.isSpoilt = true;
  }

  /** Call this when the database's log has a TRUNCATE of a table. Rows of this table that the snapshot has read but not sent yet are discarded. */
  onTruncate(table: Table): void {
    const window = this.#window;
    if (window === null || !window.isOpen) return;
    if (window.rows === null) window.isSpoilt = true;
    else if (window.table !== null && tableText(window.table.id) === tableText(table.id)) window.rows.clear();
  }

  /**
   * Call this when the log has a statement that has altered, emptied or dropped a table, unless `onTruncate` was called for it. A chunk that may have been read
   * before the statement is read again: its rows may lack new columns, or may not exist any more.
   */
  onAltered(id: TableId): void {
    if (this.#window !== null && this.#waiting.some(({ name }) => name === tableText(id))) this.#window.isSpoilt = true;
  }

  /**
   * Call this when the connector finds a mark of the snapshot in the database's log. If it is the mark that was written after a chunk was read, `send` is
   * called for each row of the chunk.
   */
  onMark(kind: "open" | "close", id: string, send: (table: Table, row: Row) => void): void {
    const window = this.#window;
    if (window === null || window.id !== id) return;
    if (kind === "open") {
      window.isOpen = true;
      return;
    }
    this.#window = null;
    const { isSpoilt, lastKey, rows, table } = window;
    if (isSpoilt || rows === null || table === null) return this.#continue();
    this.#failedTable = null;
    const left = rows.all();
    for (const row of left.slice(0, -1)) send(table, row);
    // Only the offset of the chunk's last row says that the chunk was read. If the connector restarts before it has sent this row, it reads the chunk again.
    this.#after = lastKey;
    const last = left.at(-1);
    if (last !== undefined) send(table, last);
    this.#continue();
  }

  #continue(): void {
    if (this.#isPaused || this.#isClosed || this.#window !== null || this.#waiting.length === 0) return;
    const window: Window = {
      id: randomUUID(),
      isOpen: false,
      isSpoilt: false,
      rows: null,
      table: null,
      lastKey: null,
      changed: new Set(),
    };
    this.#window = window;
    this.#fill(window).catch((error: unknown) => this.#onFailure(window, error));
  }

  /**
   * Called when a chunk could not be read. The first time, the connector tries again after it has read the database's log up to this point. The table may just
   * have been altered, and the connector learns of the new columns only from the log. If the second attempt fails too, the table is left out. This happens if
   * the condition in the signal is wrong, or if the connector may not write to the signal table.
   */
  #onFailure(window: Window, error: unknown): void {
    if (this.#isClosed || this.#window !== window) return;
    const { fail, logger, source } = this.#options;
    if (error instanceof RetriableError) return fail(error);
    const table = this.#waiting[0]?.name ?? null;
    if (table !== null && this.#failedTable !== table) {
      this.#failedTable = table;
      window.isSpoilt = true;
      source.mark("close", window.id).catch((again: unknown) => this.#onFailure(window, again));
      return;
    }
    logger.error({ table, err: error }, "the incremental snapshot skips a table");
    const text = `The incremental snapshot has skipped ${table}: ${(error as Error).message}. Then send the signal again.`;
    if (table !== null) this.#options.notices?.lose({ table, about: "signal", needs: "rows", kind: "doubtful", text });
    this.#window = null;
    this.#nextTable();
    this.#continue();
  }

  async #fill(window: Window): Promise<void> {
    const { formats, source } = this.#options;
    await source.mark("open", window.id);
    const tables = await source.tables();
    while (this.#waiting.length > 0 && this.#window === window) {
      const chunk = await this.#nextChunk(tables);
      if (this.#window !== window) return;
      if (chunk !== null) {
        const { lastKey, rows, table } = chunk;
        window.table = table;
        window.lastKey = lastKey;
        const unchanged = new ChunkRows();
        for (const row of rows) unchanged.add(identityOf(formats, table, row), row);
        for (const identity of window.changed) unchanged.remove(identity);
        window.rows = unchanged;
        break;
      }
      // All rows of this table have been read, so the loop goes on with the next table. The mark "open", which must precede every chunk in the database's log,
      // is already there, and serves for the next table's chunk.
      this.#options.logger.info(
        { table: this.#waiting[0]!.name },
        "the incremental snapshot has read a table to its end",
      );
      this.#nextTable();
    }
    if (this.#waiting.length === 0) this.#requestId = null;
    await source.mark("close", window.id);
  }

  #nextTable(): void {
    this.#waiting.shift();
    this.#after = null;
    this.#until = null;
  }

  async #nextChunk(
    tables: readonly Table[],
  ): Promise<{ readonly table: Table; readonly rows: readonly Row[]; readonly lastKey: KeyTexts } | null> {
    const { formats, logger, rowsMax, source } = this.#options;
    const { condition, name, surrogateKey } = this.#waiting[0]!;
    const table = tables.find(({ id }) => tableText(id) === name);
    if (table === undefined) return null;
    if (surrogateKey === null && formats.of(table).keySchema === null) {
      logger.warn(
        { table: name },
        "the table has no key, so it cannot be read in chunks; name a column as surrogate-key",
      );
      return null;
    }
    const request = { table, condition, surrogateKey };
    this.#until ??= await source.largestKey(request);
    if (this.#until === null) return null;
    const after = this.#after;
    const { lastKey, rows } = await source.chunk(request, { after, until: this.#until, rowsMax });
    if (lastKey === null) return null;
    const order = surrogateKey === null ? formats.of(table).keyColumns : [surrogateKey];
    const isUnique = table.keyColumns.length > 0 && table.keyColumns.every((column) => order.includes(column));
    if (isUnique || rows.length < rowsMax) return { table, rows, lastKey };
    // The next chunk begins after the key of this chunk's last row. If more rows have the same key, they must be in this chunk too. So the chunk is read again,
    // with all rows up to and including this key.
    const wholeMax = rowsMax + equalKeysMax;
    const whole = await source.chunk(request, { after, until: lastKey, rowsMax: wholeMax });
    if (whole.rows.length === wholeMax)
      throw new Error(
        `more than ${equalKeysMax} rows of ${name} are equal in ${order.join(", ")}; name a column with more different values as surrogate-key`,
      );
    return { table, rows: whole.rows, lastKey: whole.lastKey ?? lastKey };
  }

  /** The part of an offset from which `restore` continues the snapshot. The first two fields have the names and the form that Debezium gives them. */
  position(): Position {
    if (this.#waiting.length === 0) return {};
    const id = "incremental_snapshot_collections_id";
    const collections = this.#waiting.map(({ condition, name, surrogateKey }) => ({
      [id]: name,
      incremental_snapshot_collections_additional_condition: condition,
      incremental_snapshot_collections_surrogate_key: surrogateKey,
    }));
    return {
      incremental_snapshot_correlation_id: this.#requestId,
      incremental_snapshot_collections: JSON.stringify(collections),
      ...(this.#after === null ? {} : { incremental_snapshot_after: JSON.stringify(this.#after) }),
      ...(this.#until === null ? {} : { incremental_snapshot_until: JSON.stringify(this.#until) }),
    };
  }

  /** Continues the snapshot that an earlier run has begun, if the stored offset has one. */
  restore(offset: Position): void {
    const collections = parsed(offset, "incremental_snapshot_collections");
    if (!Array.isArray(collections)) return;
    this.#requestId = String(offset.incremental_snapshot_correlation_id ?? "");
    this.#waiting = (collections as Record<string, unknown>[]).map((each) => ({
      name: String(each.incremental_snapshot_collections_id),
      condition: (each.incremental_snapshot_collections_additional_condition as string | null) ?? null,
      surrogateKey: (each.incremental_snapshot_collections_surrogate_key as string | null) ?? null,
    }));
    this.#after = (parsed(offset, "incremental_snapshot_after") as KeyTexts | undefined) ?? null;
    this.#until = (parsed(offset, "incremental_snapshot_until") as KeyTexts | undefined) ?? null;
    this.#continue();
  }
}

/** Reads one of the fields that `position` has written as JSON. Undefined if the offset does not have it. */
function parsed(offset: Position, name: string): unknown {
  const text = offset[name];
  if (typeof text !== "string") return undefined;
  try {
    return JSON.parse(text);
  } catch {
    throw new Error(
      `${name} in the stored offset is not JSON, so the incremental snapshot cannot be continued; correct the connector's offset, or remove all fields that begin with incremental_snapshot_`,
    );
  }
}
