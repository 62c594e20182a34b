// Makes records of the changed rows in the binlog's events, and acts on new rows of the signal table.
import type { SourceRecord } from "@blumfeld/connect";
import { changeSkipped, type Row, type Table } from "../../cdc/index.ts";
import type { EventHeader } from "../binlog/events.ts";
import type { RowChange, RowsEvent } from "../binlog/rows.ts";
import type { TableMap } from "../binlog/table-map.ts";
import { type LogPosition, readOffset } from "../position/log-position.ts";
import type { TableDefinition } from "../tables/definitions.ts";
import { typeMismatch } from "../tables/logged-types.ts";
import { failed } from "./failure.ts";
import { completeChanges } from "./incomplete-rows.ts";
import type { LogReaderOptions } from "./log-reader.ts";
import { idOf } from "./schema-store.ts";
import type { ChangePlace } from "./source-fields.ts";
import { isSequence, presentRows } from "./versioned-rows.ts";

/** The parts of the binlog's reader that `RowRecords` needs to turn the binlog's events into records. */
export interface LogPlace {
  readonly position: LogPosition;
  placeOf(header: EventHeader, start: number): ChangePlace;
  add(made: readonly SourceRecord[], bytes: number): Promise<void> | null;
}

/** Where the rows of an event are in the binlog, and which of them are already done. */
export interface RowsPlace {
  readonly header: EventHeader;
  /** Where the event begins in the binlog file. */
  readonly start: number;
  /** How many of the event's rows an earlier run has already turned into records. */
  readonly firstRow: number;
}

function withFound(row: Row, { found }: RowChange): Row {
  return found === undefined ? row : row.map((value, index) => (found.has(index) ? found.get(index) : value));
}

export class RowRecords {
  readonly #options: LogReaderOptions;
  readonly #log: LogPlace;
  /** For each definition, the last TABLE_MAP event that was found to fit it. */
  readonly #checked = new WeakMap<TableDefinition, TableMap>();

  constructor(options: LogReaderOptions, log: LogPlace) {
    this.#options = options;
    this.#log = log;
  }

  /** Makes records of the changed rows in an event of the binlog. `map` describes the table to which the rows belong. */
  onRows(event: RowsEvent, map: TableMap, at: RowsPlace): Promise<void> | null {
    const { choice, facts, logger, onFailure, signals, store } = this.#options;
    const { header, start } = at;
    const name = { database: map.database, name: map.table };
    const isSignal = signals?.isTable(idOf(name)) ?? false;
    const isCaptured = choice.has(idOf(name));
    if (!isSignal && !isCaptured) return null;
    const definition = store.catalog.table(name);
    if (definition === null && facts.isMariadb && isSequence(map)) return null;
    if (definition === null)
      return this.#onUnknown(`${map.database}.${map.table} has no definition in the schema history`, header, map);
    if (this.#checked.get(definition) !== map) {
      const mismatch = typeMismatch(map, definition);
      if (mismatch !== null) return this.#onUnknown(mismatch, header, map);
      this.#checked.set(definition, map);
      const wait = this.#options.formats.prepare(definition);
      if (wait !== null) return wait.then(async () => void (await this.onRows(event, map, at)));
    }
    let rows: readonly (RowChange | null)[];
    try {
      const found = presentRows(event.rows(map), map, definition, facts.isMariadb);
      if (typeof found === "string") return this.#onUnknown(found, header, map);
      rows = found;
    } catch (error) {
      const place = `rows of ${map.database}.${map.table} at ${this.#log.position.file}:${start}`;
      if (onFailure === "warn") this.#onSkipped(map);
      return failed(onFailure, `${place} cannot be read: ${(error as Error).message}`, logger, error);
    }
    if (event.isIncomplete === true && isCaptured) return this.#addIncomplete(rows, definition, at, isSignal);
    return isSignal ? this.#addSignalRows(rows, definition, at, isCaptured) : this.#addRows(rows, definition, at);
  }

  async #addIncomplete(
    changes: readonly (RowChange | null)[],
    definition: TableDefinition,
    at: RowsPlace,
    isSignal: boolean,
  ): Promise<void> {
    const { position } = this.#log;
    const transaction = { ...readOffset(position.offset(0)), gtids: null };
    const place = { text: `${position.file}:${at.start}`, transaction, header: at.header };
    const unsent = changes.map((change, index) => (index < at.firstRow ? null : change));
    const rows = await completeChanges(unsent, definition, place, this.#options);
    await (isSignal ? this.#addSignalRows(rows, definition, at, true) : this.#addRows(rows, definition, at));
  }

  /**
   * Makes the records for rows of the signal table, and carries out the signals in new rows. A signal, such as one that begins a snapshot, is carried out
   * before the record for its row is made. So the offset of this record includes the new snapshot, and a restarted connector continues the snapshot.
   *
   * The connector itself also writes rows into this table: one before and one after it reads a chunk of an incremental snapshot. For these rows, the record is
   * made first. After the record for the second row come the records for the rows of the chunk. If the connector restarts before it has sent the whole chunk,
   * it reads the chunk again.
   */
  async #addSignalRows(
    rows: readonly (RowChange | null)[],
    definition: TableDefinition,
    at: RowsPlace,
    isCaptured: boolean,
  ): Promise<void> {
    const signals = this.#options.signals!;
    const format = this.#options.formats.of(definition);
    for (let index = at.firstRow; index < rows.length; index++) {
      const change = rows[index]!;
      if (change === null) continue;
      const added = change.before === null && change.after !== null ? format.fromLog(change.after) : null;
      const isMark = added !== null && signals.isMark(added);
      if (added !== null && !isMark) await signals.answerRow(added);
      if (isCaptured) await this.#addRows(rows, definition, { ...at, firstRow: index }, index + 1);
      if (isMark) signals.onMark(added, (table, row) => this.#addChunkRow(table, row, at, index + 1));
    }
  }

  /** Makes the record of a row that an incremental snapshot has read. `rowsDone`: how many rows of the present event are done. */
  #addChunkRow(table: Table, row: Row, { header, start }: RowsPlace, rowsDone: number): void {
    const { nowMs, records, source } = this.#options;
    const place = { ...this.#log.placeOf(header, start), query: null, timeUs: BigInt(nowMs()) * 1000n };
    const made = records.of({
      op: "r",
      table,
      before: null,
      after: row,
      source: source.of(place, table.id.namespace, table.id.name, 0, "incremental"),
      offset: this.#log.position.offset(header.seconds, rowsDone),
    });
    this.#log.add(made, header.bytes + 1024);
  }

  /** Makes the records of the rows from `at.firstRow` up to `end`, which is not included. */
  #addRows(
    rows: readonly (RowChange | null)[],
    definition: TableDefinition,
    at: RowsPlace,
    end = rows.length,
  ): Promise<void> | null {
    const { formats, records, signals, skipped, source } = this.#options;
    const { header } = at;
    const format = formats.of(definition);
    const { database, name } = definition;
    const place = this.#log.placeOf(header, at.start);
    const rowBytes = Math.ceil((header.bytes * 4) / rows.length) + 512;
    let wait: Promise<void> | null = null;
    for (let index = at.firstRow; index < end; index++) {
      const change = rows[index]!;
      if (change === null) continue;
      const before = change.before === null ? null : withFound(format.fromLog(change.before), change);
      const after = change.after === null ? null : withFound(format.fromLog(change.after), change);
      if (before !== null) signals?.onChange(format.table, before);
      if (after !== null) signals?.onChange(format.table, after);
      const op = before === null ? "c" : after === null ? "d" : "u";
      if (skipped.has(op)) continue;
      const made = records.of({
        op,
        table: format.table,
        before: change.isBeforeUnknown === true ? null : before,
        after,
        source: source.of(place, database, name, index, "false"),
        offset: this.#log.position.offset(header.seconds, index + 1),
      });
      wait = this.#log.add(made, rowBytes) ?? wait;
    }
    return wait;
  }

  #onSkipped({ database, table }: TableMap): void {
    this.#options.lose?.(
      changeSkipped(idOf({ database, name: table }), "it cannot be read, and the worker's log says why"),
    );
  }

  #onUnknown(problem: string, header: EventHeader, map: TableMap): null {
    if (this.#options.onUnknownTable === "warn") this.#onSkipped(map);
    const place = `${this.#log.position.file}:${header.endPosition}`;
    return failed(
      this.#options.onUnknownTable,
      `${problem}, so its change before ${place} cannot be read; set snapshot.mode=recovery to read the definitions again, or start a new snapshot`,
      this.#options.logger,
    );
  }
}
