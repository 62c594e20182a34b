// Makes records of the binlog's events. Also keeps the position in the binlog up to date, and the definitions of the tables.
import type { Position, SourceRecord } from "@blumfeld/connect";
import type { Logger } from "@blumfeld/core/base";
import type {
  ChangeRecords,
  ColumnRules,
  Loss,
  RecordQueue,
  SchemaChangeRecords,
  TableChoice,
} from "../../cdc/index.ts";
import { eventTypes } from "../binlog/event-types.ts";
import type { BinlogEvent, EventHeader } from "../binlog/events.ts";
import type { GtidEvent } from "../binlog/gtid-events.ts";
import type { QueryEvent } from "../binlog/query-event.ts";
import type { RowsEvent } from "../binlog/rows.ts";
import type { TableMap } from "../binlog/table-map.ts";
import type { GtidSources } from "../position/gtid-sources.ts";
import { checksumOf, creationOf, originText } from "../position/log-origin.ts";
import { LogPosition, type LogStart } from "../position/log-position.ts";
import { requestPositionMax } from "../protocol/binlog-request.ts";
import type { ColumnMoves } from "../tables/definitions.ts";
import { boundaryOf } from "../transactions/boundaries.ts";
import { CommittedEvents } from "../transactions/committed-events.ts";
import type { Transaction } from "../transactions/transaction.ts";
import { textDecoding } from "../values/character-sets.ts";
import type { RowFormats } from "../values/table-format.ts";
import { type FailureMode, failed } from "./failure.ts";
import type { CascadeWatch } from "./foreign-keys.ts";
import type { FoundValues, ValueSearch } from "./missing-values.ts";
import type { PreparedSearch } from "./prepared-search.ts";
import { RowRecords } from "./row-records.ts";
import { idOf, type SchemaStore } from "./schema-store.ts";
import { isStrictMode, type ServerFacts, serverName } from "./server-facts.ts";
import type { Signals } from "./signals.ts";
import type { ChangePlace, SourceFields } from "./source-fields.ts";
import { checkRowStatement, effectsOf, recordsOf } from "./statement-records.ts";
import type { StoredPrograms } from "./stored-programs.ts";
import type { TableWatch } from "./table-watch.ts";

export interface LogReaderOptions {
  readonly facts: ServerFacts;
  readonly store: SchemaStore;
  readonly choice: Pick<TableChoice, "has">;
  readonly columns: ColumnRules;
  /** The operations of `skipped.operations`. They go by the binlog's event: a change of the key is an update. */
  readonly skipped: ReadonlySet<string>;
  readonly formats: RowFormats;
  readonly source: SourceFields;
  readonly records: ChangeRecords;
  /** Makes the records of schema changes. Null if `include.schema.changes` is off. */
  readonly schemaRecords: SchemaChangeRecords | null;
  readonly hasComments: boolean;
  readonly hasQueries: boolean;
  readonly onFailure: FailureMode;
  /** What to do with the changes of a table whose definition is not known. `onFailure` is for changes that cannot be read. */
  readonly onUnknownTable: FailureMode;
  readonly skipsUnreadableStatements: boolean;
  /** `schema.history.internal.ddl.filter`. */
  readonly ignoredStatements?: readonly RegExp[];
  /** The servers whose row changes are read, by the server ids in GTIDs. Null: the changes of all servers are read. */
  readonly sources: GtidSources | null;
  readonly queue: Pick<RecordQueue, "add">;
  /** `binlog.buffer.size`. */
  readonly heldEventsMax: number;
  readonly searchPrepared: (search: PreparedSearch) => Promise<ReadonlyMap<string, Transaction>>;
  readonly findValues: (search: ValueSearch) => Promise<FoundValues>;
  readonly programs: Pick<StoredPrograms, "forget" | "tablesBehind">;
  /** Tells the user, in the task's status, of something that the topics lack. */
  readonly notify: (notice: string) => void;
  /** Reports something that a table's topic lacks for good. */
  readonly lose?: (loss: Loss) => void;
  readonly watch?: Pick<TableWatch, "onStatement">;
  readonly cascades?: Pick<CascadeWatch, "onStatement">;
  readonly signals: Signals | null;
  readonly logger: Logger;
  readonly nowMs: () => number;
}

const endings = new Set(["commit", "rollback", "xaCommit", "xaRollback"]);

export class LogReader {
  readonly position: LogPosition;
  readonly #options: LogReaderOptions;
  readonly #rows: RowRecords;
  readonly #committed: CommittedEvents;
  readonly #maps = new Map<number, TableMap>();
  /**
   * How much of the first transaction an earlier run has already done: its first `events` events, and the first `rows` rows of the event after them. Null once
   * this transaction has ended.
   */
  #skipped: { readonly events: number; readonly rows: number } | null;
  /** Whether the connector is within a transaction that a COMMIT will end. */
  #isOpen = false;
  /** Whether the settings leave out the transaction that is being read, because of the server that has made it. */
  #isLeftOut = false;
  #committedMicros: number | null = null;
  #thread: number | null = null;
  #query: string | null = null;
  /**
   * The offset in the record that was made last. One change of table definitions may make several records. Only the last of them has the new offset, and the
   * others have the previous one. So if the connector restarts between them, all of them are sent again.
   */
  #lastOffset: Position | null;
  #newestSeconds: number | null = null;
  /**
   * The position in the binlog file at which the last event has ended. Events give only the lowest 32 bits of their position; the higher bits are computed from
   * this number.
   */
  #lastEnd = 0;
  /**
   * Events that end at this position in the binlog file or before it are left out: an earlier run has read them, but the server can send the file only from its
   * beginning. 0: no events are left out.
   */
  #repeatedUntil: number;
  /** Which server has created the present binlog file, and when. */
  #fileCreation = "";
  #lastEvent: BinlogEvent | null = null;

  /** `lastOffset`: the stored offset, from which the caller has made `start`; null if no offset is stored. */
  constructor(options: LogReaderOptions, start: LogStart, lastOffset: Position | null) {
    this.#options = options;
    this.#lastOffset = lastOffset;
    this.#rows = new RowRecords(options, this);
    this.#committed = this.#committedEvents();
    this.#repeatedUntil = start.gtids === null && start.position > requestPositionMax ? start.position : 0;
    this.position = new LogPosition(start, options.facts.isMariadb);
    this.#skipped = start.eventsDone + start.rowsDone === 0 ? null : { events: start.eventsDone, rows: start.rowsDone };
  }

  #committedEvents(): CommittedEvents {
    const { choice, hasQueries, heldEventsMax, logger, onFailure, searchPrepared, signals } = this.#options;
    const memory = { bytes: 0, eventsMax: heldEventsMax };
    const isNeeded = ({ database, table }: TableMap): boolean => {
      const id = idOf({ database, name: table });
      return choice.has(id) || signals?.isTable(id) === true;
    };
    return new CommittedEvents({
      memory,
      isNeeded,
      sink: (event, start, end) => this.#onBody(event, start, end),
      findPrepared: async (xid, position) => {
        const { file } = this.position;
        const found = await searchPrepared({ xid, file, position, memory, isNeeded, hasQueries });
        const problem = `the XA transaction ${xid} is committed at ${file}:${position}, but the server has removed the binlog with its rows`;
        if (!found.has(xid)) failed(onFailure, `${problem}; start a new snapshot`, logger);
        return found;
      },
    });
  }

  /** Frees what is held of transactions that have not ended. */
  close(): Promise<void> {
    return this.#committed.close();
  }

  /** When the event that was read last was made, in seconds since 1970. Null if the connector has read everything that the server has. */
  get newestSeconds(): number | null {
    return this.#newestSeconds;
  }

  /** Where in the present binlog file the last event has ended. */
  get readEnd(): number {
    return this.#lastEnd;
  }

  get lastOffset(): Position | null {
    return this.#lastOffset;
  }

  /**
   * Whether the reader has passed the transaction in which the previous run stopped. Until then, the offset of a new record could be lower than the stored
   * offset.
   */
  get hasCaughtUp(): boolean {
    return this.#skipped === null;
  }

  /** Makes the records of an event. Returns a promise if the next event has to wait, because the queue is full or a signal is being answered. */
  onEvent(event: BinlogEvent): Promise<void> | null {
    const { body, header } = event;
    const end = this.#endOf(header);
    this.#lastEvent = event;
    if (header.type === eventTypes.formatDescription) this.#fileCreation = creationOf(header);
    if (end !== 0 && end <= this.#repeatedUntil) return null;
    if (body.kind !== "transaction") return this.#committed.add(event, end - header.bytes, end);
    return this.#onTransaction(body.events, end - header.bytes, end);
  }

  /** The events in a compressed transaction have no positions of their own, so all of them get that of the whole transaction. */
  async #onTransaction(events: readonly BinlogEvent[], start: number, end: number): Promise<void> {
    for (const event of events) await this.#committed.add(event, start, end);
  }

  #endOf({ endPosition }: EventHeader): number {
    if (endPosition === 0) return 0;
    let end = endPosition;
    while (end < this.#lastEnd) end += 2 ** 32;
    this.#lastEnd = end;
    return end;
  }

  #onBody(event: BinlogEvent, start: number, end: number): Promise<void> | null {
    const { body, header } = event;
    const { position } = this;
    if (header.serverId !== 0) position.serverId = header.serverId;
    if (header.seconds !== 0) this.#newestSeconds = header.seconds;
    let wait: Promise<void> | null = null;
    switch (body.kind) {
      case "rotate":
        this.#lastEnd = 0;
        this.#maps.clear();
        if (this.#repeatedUntil > 0 && body.file === position.file) return null;
        this.#repeatedUntil = 0;
        if (this.#isOpen) position.file = body.file;
        else position.moveTo(body.file, body.position);
        return null;
      case "heartbeat":
        this.#newestSeconds = null;
        return null;
      case "incident":
        throw new Error(
          `the server says at ${position.file}:${start} that changes may be missing from its binlog (${body.message}); start a new snapshot`,
        );
      case "gtid":
        wait = this.#onGtid(body, header);
        break;
      case "query":
        return this.#onQuery(body, header, start, end);
      case "tableMap":
        this.#maps.set(body.map.id, body.map);
        break;
      case "statement":
        if (this.#options.hasQueries) this.#query = body.sql.toString("utf8");
        break;
      case "rows":
        wait = this.#onRows(body, header, start);
        break;
      case "commit":
        return this.#endTransaction(header, end);
      case "xaCommit":
        wait = this.#beginTransaction(header, true);
        break;
      default:
        break;
    }
    // The offset says how many events of a transaction to skip after a restart. So do not count events between transactions, such as the first ones of a file:
    // a connector that restarts at the offset of a heartbeat would then skip events of the next transaction.
    if (end !== 0 && this.#isOpen) position.endEvent();
    return wait;
  }

  #onGtid({ committedMicros, gtid, isStandalone }: GtidEvent, header: EventHeader): Promise<void> | null {
    this.position.gtid = gtid;
    this.#isLeftOut = gtid !== null && this.#options.sources?.has(gtid) === false;
    this.#committedMicros = committedMicros;
    this.#thread = null;
    // In MariaDB the GTID event begins the transaction. In MySQL the BEGIN after it does.
    if (!this.#options.facts.isMariadb) return null;
    return this.#beginTransaction(header, !isStandalone);
  }

  /** Adds the records to the queue for the Connect worker. Returns a promise if the next event has to wait, because the queue is full. */
  add(made: readonly SourceRecord[], bytes: number): Promise<void> | null {
    if (made.length > 0) this.#lastOffset = made[made.length - 1]!.sourceOffset;
    return this.#options.queue.add(made, bytes);
  }

  #beginTransaction(header: EventHeader, isOpen: boolean): Promise<void> | null {
    const { records } = this.#options;
    const { position } = this;
    position.beginTransaction();
    this.#noteOrigin();
    this.#isOpen = isOpen;
    const id = position.gtid ?? `file=${position.file},pos=${position.offset(0).pos}`;
    if (records.transactions === null || this.#isLeftOut || !records.transactions.begin(id)) return null;
    const offset = records.place(position.offset(header.seconds));
    return this.add([records.transactions.beginning(header.seconds * 1000, offset)], header.bytes);
  }

  /** A transaction is passed on only when its last event was read, so the origin covers all of it. */
  #noteOrigin(): void {
    const { position } = this;
    if (position.origin === undefined) return;
    const { file, gtid } = position;
    const server = serverName(this.#options.facts);
    const { epoch } = this.#options.source.block;
    const event = this.#lastEvent!;
    const committedMicros = this.#committedMicros ?? 0;
    const lastEvent = { bytes: event.header.bytes, checksum: checksumOf(event), committedMicros };
    const creation = this.#fileCreation;
    position.origin = originText({ server, epoch, file, creation, end: this.#lastEnd, gtid, lastEvent });
  }

  #endTransaction(header: EventHeader, end: number, made: readonly SourceRecord[] = []): Promise<void> | null {
    const { records } = this.#options;
    if (!this.#isOpen) this.#noteOrigin();
    this.position.endTransaction(end);
    this.#skipped = null;
    this.#isOpen = false;
    this.#isLeftOut = false;
    this.#query = null;
    this.#maps.clear();
    const closing = records.transactions?.end(header.seconds * 1000, {}) ?? null;
    if (made.length === 0 && closing === null) return null;
    const group = closing === null ? [...made] : [...made, closing];
    const offset = records.place(this.position.offset(header.seconds));
    group.push({ ...group.pop()!, sourceOffset: offset });
    return this.add(group, header.bytes);
  }

  /** Returns where the event that begins at `start` is in the binlog, with the other facts that the record's field `source` needs. */
  placeOf(header: EventHeader, start: number): ChangePlace {
    const { gtid, file, serverId } = this.position;
    const timeUs = BigInt(this.#committedMicros ?? header.seconds * 1_000_000);
    return { serverId, gtid, file, position: start, thread: this.#thread, query: this.#query, timeUs };
  }

  #onRows(event: RowsEvent, header: EventHeader, start: number): Promise<void> | null {
    const map = this.#maps.get(event.tableId);
    // If no TABLE_MAP event has the table number of this event, the event has no rows and only marks the end of a statement.
    if (map === undefined || this.#isLeftOut) return null;
    const done = this.#skipped;
    if (done !== null && this.position.eventsDone < done.events) return null;
    const firstRow = done !== null && this.position.eventsDone === done.events ? done.rows : 0;
    return this.#rows.onRows(event, map, { header, start, firstRow });
  }

  #onQuery(body: QueryEvent, header: EventHeader, start: number, end: number): Promise<void> | null {
    const { facts } = this.#options;
    const boundary = boundaryOf(body)?.kind;
    if (boundary === undefined) {
      const charset = facts.charsets.get(body.session.clientCollation ?? -1) ?? null;
      return this.#onStatement(textDecoding(charset === "binary" ? null : charset)(body.sql), body, header, start, end);
    }
    if (endings.has(boundary)) return this.#endTransaction(header, end);
    // In MySQL, BEGIN begins the transaction. In MariaDB the GTID event has done so already.
    const isBeginning = !facts.isMariadb && boundary === "begin";
    if (isBeginning) this.#thread = body.threadId;
    const wait = isBeginning ? this.#beginTransaction(header, true) : null;
    this.position.endEvent();
    return wait;
  }

  async #onStatement(sql: string, body: QueryEvent, header: EventHeader, start: number, end: number): Promise<void> {
    const { nowMs, records, signals, store } = this.#options;
    const { position } = this;
    this.#noteOrigin();
    const isRepeated = this.#isOpen && this.#skipped !== null && position.eventsDone < this.#skipped.events;
    const moves: ColumnMoves[] = [];
    const effects = isRepeated ? [] : effectsOf(sql, body, this.#options, (found) => moves.push(found));
    for (const effect of effects)
      if (effect.kind === "rows" && !this.#isLeftOut) await checkRowStatement(effect, this.#options);
    signals?.onStatement(effects);
    await this.#options.watch?.onStatement(effects, { moves: moves[0], isStrict: isStrictMode(body.session.sqlMode) });
    await this.#options.cascades?.onStatement(effects);
    const made: SourceRecord[] = [];
    const place = { ...this.placeOf(header, start), query: null };
    // `at` is the position from which the new table definitions apply. It is stored in the schema history. After a restart, the connector may continue at the
    // end of the previous transaction. It then reads the statement `sql` again, and needs the old definitions for it. So `at` must be later than the end of
    // that transaction: its field `event`, which counts the events after that end, must be at least 1.
    const transaction = records.transactions?.position();
    const at = { ...transaction, ...position.offset(header.seconds), event: Math.max(1, position.eventsDone) };
    const changes = effects.filter((effect) => effect.kind === "schema");
    await store.record(changes, at, nowMs());
    const offset = position.offset(header.seconds);
    const offsets = { last: this.#lastOffset ?? offset, next: offset };
    for (const effect of effects) made.push(...recordsOf(effect, { place, offsets }, this.#options));
    // A statement such as ALTER TABLE usually is a transaction of its own, which ends here. But if a transaction was already open, as at the beginning of
    // CREATE TABLE … SELECT, it stays open.
    if (!this.#isOpen) return void (await this.#endTransaction(header, end, made));
    position.endEvent();
    if (made.length === 0) return;
    made.push({ ...made.pop()!, sourceOffset: records.place(position.offset(header.seconds)) });
    await this.add(made, header.bytes);
  }
}
