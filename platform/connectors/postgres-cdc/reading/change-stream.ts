// Makes records of the messages of the write-ahead log. Keeps track of transactions and of the tables' columns, and leaves out what an earlier run has sent.
import type { Config, Position, SourceRecord } from "@blumfeld/connect";
import type { Logger } from "@blumfeld/core/base";
import {
  type Change,
  type ChangeRecords,
  changeSkipped,
  hasSameColumns,
  type IncrementalSnapshot,
  Notices,
  type Operation,
  type RecordQueue,
  type Row,
  type Table,
  type TableChoice,
  type TableFormat,
  tableText,
  unavailable,
  windowMarks,
} from "../../cdc/index.ts";
import type { FollowedHistory } from "../base/history.ts";
import { type LogPlace, logOffset, type StoredPosition } from "../base/position.ts";
import { isBefore, type VisibleTransactions } from "../base/visible-transactions.ts";
import { type CompletedRelation, padRows } from "../catalog/generated-columns.ts";
import type { TableCatalog } from "../catalog/tables.ts";
import { decodeMessage, type Message, type TextRow } from "../replication/pgoutput.ts";
import { markPrefix } from "./chunks.ts";
import { LogicalMessages } from "./logical-messages.ts";
import { allowNulls, fillFrom, lacksAny, missingOf, type Relation, relationOf } from "./relation.ts";
import { noticeDeferredKey, noticeUnloggedKey } from "./relation-notices.ts";
import type { PostgresSource } from "./source.ts";
import type { WantedValues } from "./unchanged-values.ts";
import type { UnseenCommits } from "./unseen-commits.ts";

type MessageOf<Kind extends Message["kind"]> = Extract<Message, { readonly kind: Kind }>;
type RowChange = MessageOf<"insert" | "update" | "delete">;

interface OpenTransaction {
  readonly xid: number;
  readonly finalLsn: bigint;
  readonly timeUs: bigint;
  /**
   * Whether the snapshot already contains the transaction's changes. If so, most are not sent again: see `#replayed`.
   */
  readonly isSkipped: boolean;
  origin: { readonly name: string; readonly lsn: bigint } | null;
}

export interface ChangeStreamOptions {
  readonly config: Config;
  readonly records: ChangeRecords;
  readonly source: PostgresSource;
  readonly catalog: TableCatalog;
  readonly choice: TableChoice;
  readonly queue: RecordQueue;
  readonly snapshot: IncrementalSnapshot;
  readonly commits: UnseenCommits;
  readonly logger: Logger;
  readonly notices?: Notices;
  /** Reads values that the log leaves out. */
  readonly fetch: (wanted: WantedValues) => Promise<void>;
  /** Adds the columns whose values are to be fetched. `isEarlier`: the snapshot has seen the transaction. */
  readonly completed?: (relation: MessageOf<"relation">, isEarlier: boolean) => CompletedRelation;
  /** Where the last run has stopped; null to begin where the replication slot does. */
  readonly from: StoredPosition | null;
  readonly history?: FollowedHistory;
  /** Called with the place of each commit, before the changes of its transaction. */
  readonly onReached?: (lsn: bigint) => void;
  /** Called when the log announces a table, unless the snapshot has seen the transaction. The next message waits. */
  readonly onRelation?: (relation: MessageOf<"relation">, xid: number, previousOid: number | null) => Promise<void>;
  /** Called in its place if the snapshot has seen the transaction. */
  readonly onEarlierRelation?: (relation: MessageOf<"relation">) => Promise<void>;
  /** Returns the table's name in the transaction `xid` if that is no longer the announced one, and otherwise null. */
  readonly laterName?: (relation: MessageOf<"relation">, announcedXid: number, xid: number) => Table["id"] | null;
  /** Called before the first change that the log has of a partition under its table's name. The change waits. */
  readonly onPartition?: (tableOid: number, partitionOid: number, xid: number) => Promise<void>;
  /** Called before the record of a TRUNCATE is made. If it returns a promise, the record waits for that. */
  readonly onTruncate?: (table: Table["id"], xid: number) => Promise<void> | null;
  /** Called for each new row of the signal table that is no mark of an incremental snapshot. If it returns a promise, the next message waits for that. */
  readonly onSignal: (id: string, type: string, data: string | null) => Promise<void> | null;
}

/** Roughly how much memory a record takes besides its values, in bytes. */
const recordBytes = 1000;

export class ChangeStream {
  /** The commit of the newest row that was inserted into the outbox; 0 before the first. */
  outboxEventLsn = 0n;
  readonly #options: ChangeStreamOptions;
  readonly #messages: LogicalMessages;
  readonly #notices: Notices;
  readonly #relations = new Map<number, Relation>();
  readonly #signalTable: string;
  readonly #outboxTable: string;
  readonly #failureMode: string;
  #transaction: OpenTransaction | null = null;
  /** The LSN at which the last transaction ended. */
  #commitLsn: bigint | null;
  /** The LSN up to which everything was sent: the end of the last transaction, or a later place without changes for this connector. */
  #doneLsn: bigint | null;
  #visible: VisibleTransactions | null;
  /**
   * The tables whose changes are sent although the snapshot has seen them. An earlier snapshot, which a crash has
   * interrupted, may have sent a row that was deleted before this one. Only the log tells of that. So from a table's
   * first removal on, all its changes are sent, and the last record of each key is right.
   */
  readonly #replayed = new Set<number>();
  /** Whether an earlier run has read the log since the snapshot. Nobody knows then which tables it was replaying. */
  readonly #replaysAll: boolean;
  /** What an earlier run has sent of the transaction in which it stopped. Null once this run has passed that transaction. */
  #sent: StoredPosition | null;
  /** The table that the log has announced since the last change. A partition comes between its table and its change. */
  #announcedOid: number | null = null;
  #lastLsn = -1n;
  #eventCount = 0;
  /** When the last transaction was committed, in microseconds since 1970. */
  #timeUs = 0n;
  #bytes = 0;
  #expected: { readonly lsn: bigint; readonly onReached: (lsn: bigint) => void } | null = null;

  constructor(options: ChangeStreamOptions) {
    const { config, from, records, source } = options;
    this.#options = options;
    this.#notices = options.notices ?? new Notices(options.logger);
    this.#messages = new LogicalMessages(records, config, source.block.schema);
    this.#signalTable = (config["signal.data.collection"] ?? "").trim();
    this.#outboxTable = (config["blumfeld.outbox.table"] ?? "").trim();
    this.#failureMode = (config["event.processing.failure.handling.mode"] ?? "fail").trim().toLowerCase();
    this.#commitLsn = from?.commitLsn ?? null;
    this.#doneLsn = this.#commitLsn;
    this.#visible = from?.visible ?? null;
    this.#sent = from;
    this.#replaysAll = from !== null && (from.commitLsn !== null || from.txId !== null);
  }

  /** Whether the stream is between two transactions. */
  get isBetweenTransactions(): boolean {
    return this.#transaction === null;
  }

  /** The LSN of the last change that an earlier run has sent; 0 if there was none. */
  get startLsn(): bigint {
    return this.#options.from?.lsn ?? 0n;
  }

  /**
   * Returns the offset for a record that is not about a change, such as a heartbeat. `lsn`: the place in the write-ahead log up to which all changes were sent.
   */
  idleOffset(lsn: bigint): Position {
    this.#doneLsn = lsn;
    if (this.#timeUs === 0n) this.#timeUs = BigInt(Date.now()) * 1000n;
    return this.#options.records.place(this.#offset(lsn, "NOOP"));
  }

  /** Calls `onReached` with the first place between two transactions that is not before `lsn`. */
  expect(lsn: bigint, onReached: (lsn: bigint) => void): void {
    this.#expected = { lsn, onReached };
  }

  /** Lets the next changes of a table have the key that it has now, as the rows of a reading do. */
  renewKey(oid: number): void {
    const relation = this.#relations.get(oid);
    if (relation !== undefined) relation.isOutdated = true;
  }

  /** Call this between two transactions, with the place up to which all changes were sent. */
  onBoundary(lsn: bigint): void {
    const expected = this.#expected;
    if (expected === null || lsn < expected.lsn) return;
    this.#expected = null;
    // Later changes have this place in `source.sequence`, also after a restart.
    this.#commitLsn = lsn;
    this.#options.onReached?.(lsn);
    this.#options.queue.lastOffset = this.idleOffset(lsn);
    expected.onReached(lsn);
  }

  onMessage(bytes: Buffer, start: number, lsn: bigint): Promise<void> | null {
    const message = decodeMessage(bytes, start);
    this.#bytes = bytes.length - start;
    switch (message.kind) {
      case "begin":
        return this.#onBegin(message, lsn);
      case "commit": {
        const room = this.#onCommit(message);
        this.onBoundary(message.endLsn);
        return room;
      }
      case "relation": {
        const previousOid = this.#announcedOid;
        this.#announcedOid = message.oid;
        return this.#onRelation(message, previousOid);
      }
      case "origin":
        if (this.#transaction !== null) this.#transaction.origin = message;
        return null;
      case "type":
        this.#options.catalog.onType(message);
        return null;
      case "message":
        return this.#onLogicalMessage(message, lsn);
      case "truncate":
        this.#announcedOid = null;
        return this.#onTruncate(message, lsn);
      default:
        return this.#onRowMessage(message, lsn);
    }
  }

  #onRowMessage(message: RowChange, lsn: bigint): Promise<void> | null {
    const { onPartition } = this.#options;
    const announcedOid = this.#announcedOid;
    this.#announcedOid = null;
    if (!this.#isNews(lsn)) return null;
    const { generated } = this.#relationOf(message.oid).message;
    if (generated !== undefined) padRows(generated.places, message);
    if (!this.#isWanted(message.oid, message)) return null;
    if (announcedOid === null || announcedOid === message.oid || onPartition === undefined)
      return this.#onChange(message, lsn);
    const checked = onPartition(message.oid, announcedOid, this.#transaction?.xid ?? 0);
    return checked.then(() => this.#onChange(message, lsn) ?? undefined);
  }

  #onBegin({ finalLsn, timeUs, xid }: MessageOf<"begin">, lsn: bigint): Promise<void> | null {
    if (this.#visible?.isOver(finalLsn) === true) this.#visible = null;
    const isSkipped = this.#visible?.has(xid, finalLsn) ?? false;
    this.#transaction = { xid, finalLsn, timeUs, isSkipped, origin: null };
    this.#options.history?.onCommit(finalLsn, timeUs);
    this.#options.onReached?.(finalLsn);
    this.#timeUs = timeUs;
    this.#lastLsn = -1n;
    this.#eventCount = 0;
    if (this.#sent?.txId !== xid) this.#sent = null;
    const { queue, records } = this.#options;
    if (isSkipped || records.transactions === null || !records.transactions.begin(`${xid}:${finalLsn}`, String(xid)))
      return null;
    const offset = records.place(this.#offset(lsn, "BEGIN"));
    return queue.add([records.transactions.beginning(Number(timeUs / 1000n), offset)], recordBytes);
  }

  #onCommit({ endLsn }: MessageOf<"commit">): Promise<void> | null {
    const transaction = this.#transaction;
    this.#transaction = null;
    this.#commitLsn = endLsn;
    this.#doneLsn = endLsn;
    this.#sent = null;
    const { commits, queue, records } = this.#options;
    if (transaction === null) return null;
    const seen = commits.add(transaction.xid);
    if (transaction.isSkipped || records.transactions === null) return seen;
    this.#eventCount = 1;
    const place = this.#place(endLsn, "COMMIT", transaction.xid);
    const ended = records.transactions.end(Number(transaction.timeUs / 1000n), {});
    if (ended === null) return seen;
    return queue.add([{ ...ended, sourceOffset: records.place(logOffset(place)) }], recordBytes) ?? seen;
  }

  async #onRelation(announced: CompletedRelation, previousOid: number | null = null): Promise<void> {
    const { catalog, choice, snapshot } = this.#options;
    const { isSkipped = false, xid = 0 } = this.#transaction ?? {};
    if (isSkipped) await this.#options.onEarlierRelation?.(announced);
    else await this.#options.onRelation?.(announced, xid, previousOid);
    // If only the key is decided anew, or a completed table is renamed, the waiting change has its columns already.
    const isRenewed = announced.generated !== undefined || this.#relations.get(announced.oid)?.message === announced;
    const message = isRenewed ? announced : (this.#options.completed?.(announced, isSkipped) ?? announced);
    const table = await catalog.ofRelation(message, xid);
    // The log has no ALTER TABLE. It only announces a table's columns before the next change. A chunk with the former columns must not follow that change.
    if (!hasSameColumns(table, this.#relations.get(message.oid)?.table)) snapshot.onAltered(table.id);
    const name = tableText(table.id);
    const isChosen = choice.has(table.id);
    const roles = { isChosen, isSignal: name === this.#signalTable, isOutbox: name === this.#outboxTable };
    const relation = relationOf(message, table, isChosen ? this.#formatOf(table) : null, {
      ...roles,
      announcedXid: xid,
    });
    this.#relations.set(message.oid, relation);
  }

  /** Null if the table can have no records. Each of its changes then fails, or is left out as the settings say. */
  #formatOf(table: Table): TableFormat | null {
    try {
      return this.#options.records.formats.of(table);
    } catch (error) {
      if (this.#failureMode === "fail") throw error;
      return null;
    }
  }

  /**
   * Whether this change still has to be sent, because no earlier run has sent it. Changes of several rows can have the
   * same LSN. They are counted, so that the LSN and the count together identify a change.
   */
  #isNews(lsn: bigint): boolean {
    this.#eventCount = lsn === this.#lastLsn ? this.#eventCount + 1 : 1;
    this.#lastLsn = lsn;
    const sent = this.#sent;
    if (sent === null) return true;
    return lsn > sent.lsn || (lsn === sent.lsn && this.#eventCount > sent.eventCount);
  }

  /** Whether a change is sent, as far as the snapshot is concerned. */
  #isWanted(oid: number, change: Message): boolean {
    if (this.#transaction?.isSkipped !== true) return true;
    const { isChosen, isOutbox, isSignal, key } = this.#relationOf(oid);
    // Nobody could recognise a repeated row of a table without a key.
    if (!isChosen || isOutbox || isSignal || key.length === 0) return false;
    const changesKey = ({ old, row }: MessageOf<"update">): boolean =>
      old !== null && key.some((place) => old.row[place] !== row[place]);
    if (change.kind === "update" ? changesKey(change) : change.kind !== "insert") this.#replayed.add(oid);
    return this.#replaysAll || this.#replayed.has(oid);
  }

  /** Returns the announcement that the log lacks if the table has got another name, and otherwise null. */
  #renamed(relation: Relation): CompletedRelation | null {
    const name = this.#options.laterName?.(relation.message, relation.announcedXid, this.#transaction?.xid ?? 0);
    return name ? { ...relation.message, ...name } : null;
  }

  /** A table that is chosen only under its new name gets its generated columns now, and so does the waiting change. */
  async #onRenamedChange(renamed: CompletedRelation, change: RowChange, lsn: bigint): Promise<void> {
    await this.#onRelation(renamed);
    const { generated } = this.#relationOf(change.oid).message;
    if (renamed.generated === undefined && generated !== undefined) padRows(generated.places, change);
    await this.#onChange(change, lsn);
  }

  #onChange(message: RowChange, lsn: bigint): Promise<void> | null {
    const relation = this.#relationOf(message.oid);
    const xid = this.#transaction?.xid ?? 0;
    const renamed = this.#renamed(relation);
    if (renamed !== null) return this.#onRenamedChange(renamed, message, lsn);
    const { keyUntilXid } = relation.table;
    if (relation.isOutdated === true || (keyUntilXid !== undefined && isBefore(keyUntilXid, xid)))
      return this.#onRelation(relation.message).then(() => this.#onChange(message, lsn) ?? undefined);
    const { generated } = relation.message;
    if (generated !== undefined && message.kind !== "delete" && lacksAny(message.row, generated.places))
      return this.#fetchGenerated(message, { ...generated, relation: relation.message, row: message.row, xid }).then(
        () => this.#onChange(message, lsn) ?? undefined,
      );
    if (message.kind !== "delete") allowNulls(relation, message.row);
    if (message.kind === "insert")
      return relation.isSignal
        ? this.#onSignalRow(relation, message.row, lsn)
        : this.#emit(relation, "c", null, message.row, lsn);
    const { old } = message;
    if (old?.isWhole === true) allowNulls(relation, old.row);
    const isKeyUnlogged = relation.unloggedKey.length > 0 && old?.isWhole !== true;
    if (isKeyUnlogged && !relation.isOutbox && !this.#options.records.skips("d"))
      noticeUnloggedKey(this.#notices, relation);
    if (message.kind === "delete") return this.#emit(relation, "d", message.old.row, null, lsn, isKeyUnlogged);
    const { row } = message;
    if (old !== null) fillFrom(row, old.row);
    if (!lacksAny(row, relation.unmarkable)) return this.#onUpdate(relation, message, lsn);
    const places = relation.unmarkable.filter((place) => row[place] === unavailable);
    const identity = relation.message.identity === "f" ? relation.key : relation.identity;
    return this.#options
      .fetch({ relation: relation.message, row, places, identity, xid })
      .then(() => this.#onUpdate(relation, message, lsn) ?? undefined);
  }

  /** The values are null if the row is gone. Its delete then follows in the log. */
  async #fetchGenerated(change: RowChange, wanted: WantedValues): Promise<void> {
    const { places, row } = wanted;
    if (change.kind === "update" && change.old !== null) fillFrom(row, change.old.row);
    await this.#options.fetch(wanted);
    for (const place of places) if (row[place] === unavailable) row[place] = null;
  }

  #onUpdate(relation: Relation, { old, row }: MessageOf<"update">, lsn: bigint): Promise<void> | null {
    // The write-ahead log may leave out some columns of the old key. Treat these columns as unchanged, and take their values from the new row. With NULL
    // instead, the key would seem to have changed, and the connector would send a delete for a key that this row never had.
    if (old?.isWhole === false) for (const place of relation.unloggedKey) old.row[place] = row[place] as string | null;
    if (relation.table.isKeyDeferrable === true && old !== null && relation.key.some((at) => old.row[at] !== row[at]))
      noticeDeferredKey(this.#notices, relation);
    // The log also has the old key if it is only large. That tells nothing about the old row.
    const isOnlyLarge = old?.isWhole === false && relation.identity.every((at) => old.row[at] === row[at]);
    return this.#emit(relation, "u", isOnlyLarge ? null : (old?.row ?? null), row, lsn, lacksAny(row, relation.key));
  }

  /** One TRUNCATE may empty several tables. Each counts as a change of its own, so that a restart between two of them sends only the second again. */
  async #onTruncate(message: MessageOf<"truncate">, lsn: bigint): Promise<void> {
    let room: Promise<void> | null = null;
    for (const oid of message.oids) {
      if (!this.#isNews(lsn) || !this.#isWanted(oid, message)) continue;
      const renamed = this.#renamed(this.#relationOf(oid));
      if (renamed !== null) await this.#onRelation(renamed);
      const relation = this.#relationOf(oid);
      const checked = this.#options.onTruncate?.(relation.table.id, this.#transaction?.xid ?? 0);
      if (checked) await checked;
      this.#options.snapshot.onTruncate(relation.table);
      room = this.#emit(relation, "t", null, null, lsn) ?? room;
    }
    await room;
  }

  #relationOf(oid: number): Relation {
    const relation = this.#relations.get(oid);
    if (relation === undefined)
      throw new Error(`PostgreSQL's log has a change of the table ${oid} without its columns`);
    return relation;
  }

  #emit(
    relation: Relation,
    op: Operation,
    before: Row | null,
    after: TextRow | null,
    lsn: bigint,
    isKeyUnknown = false,
  ): Promise<void> | null {
    const { queue, snapshot } = this.#options;
    const { isChosen, isOutbox, table } = relation;
    let room: Promise<void> | null = null;
    if (isOutbox && op === "c") this.outboxEventLsn = this.#transaction?.finalLsn ?? lsn;
    if (isChosen && !(isOutbox && op === "d")) {
      const made = this.#recordsOf({
        op,
        table,
        before,
        after,
        source: this.#sourceAt(table, lsn),
        offset: this.#offset(lsn, messageTypes[op]),
        isKeyUnknown,
        missing: op === "u" ? missingOf(relation, after!) : undefined,
      });
      room = queue.add(made, this.#bytes * 2 + recordBytes * made.length);
    }
    if (snapshot.isRunning) {
      if (before !== null) snapshot.onChange(table, before);
      if (after !== null) snapshot.onChange(table, after);
    }
    return room;
  }

  #recordsOf(change: Change): readonly SourceRecord[] {
    try {
      return this.#options.records.of(change);
    } catch (error) {
      const table = tableText(change.table.id);
      if (this.#failureMode === "fail")
        throw new Error(
          `a change of ${table} cannot be read: ${(error as Error).message}. Leave the column out with column.exclude.list, or set event.processing.failure.handling.mode=warn to skip such changes`,
          { cause: error },
        );
      if (this.#failureMode !== "warn") return [];
      this.#options.logger.warn({ table, err: error }, "a change cannot be read and is skipped");
      this.#notices.lose(changeSkipped(change.table.id, "it cannot be read, and the worker's log says why"));
      return [];
    }
  }

  /**
   * Handles a new row of the signal table. A signal, such as one that begins a snapshot, is carried out before the record of the row itself is made. So the
   * offset of this record includes the new snapshot, and a restarted connector continues the snapshot.
   */
  #onSignalRow(relation: Relation, row: TextRow, lsn: bigint): Promise<void> | null {
    const [id, type, data] = row.map((value) => (value === unavailable ? null : value));
    const emit = (): Promise<void> | null => this.#emit(relation, "c", null, row, lsn);
    if (typeof id !== "string" || typeof type !== "string") return emit();
    const kind = type === windowMarks.open ? "open" : type === windowMarks.close ? "close" : null;
    if (kind === null) {
      if (this.#transaction !== null) this.#options.commits.add(this.#transaction.xid);
      const answered = this.#options.onSignal(id, type, data ?? null);
      return answered === null ? emit() : answered.then(() => emit() ?? undefined);
    }
    const room = emit();
    this.#onMark(kind, id.slice(0, -kind.length - 1), lsn);
    return room;
  }

  /**
   * Called when the write-ahead log has a mark of an incremental snapshot. The snapshot writes a mark before it reads a chunk of rows, and another one after
   * that. At the second mark, the rows of the chunk are sent.
   */
  #onMark(kind: "open" | "close", id: string, lsn: bigint): void {
    const { commits, queue, records, snapshot, source } = this.#options;
    if (kind === "open") commits.onMark(id);
    snapshot.onMark(kind, id, (table, row) => {
      const place = { table: table.id, timeUs: this.#timeUs, snapshot: "incremental", txId: null, lsn: null } as const;
      const made = records.of({
        op: "r",
        table,
        before: null,
        after: row,
        source: source.at({ ...place, sequence: [this.#commitLsn, lsn] }),
        offset: this.#offset(lsn, "INSERT"),
      });
      queue.add(made, recordBytes);
    });
  }

  #onLogicalMessage(message: MessageOf<"message">, lsn: bigint): Promise<void> | null {
    const { isTransactional, prefix } = message;
    if (isTransactional && this.#transaction?.isSkipped === true) return null;
    if (isTransactional ? !this.#isNews(lsn) : this.#sent !== null && lsn <= this.#sent.lsn) return null;
    if (prefix === markPrefix) {
      const [kind, id] = message.content.toString("utf8").split("/");
      this.#onMark(kind as "open", id ?? "", lsn);
      return null;
    }
    if (!this.#messages.has(prefix)) return null;
    const table = { namespace: "", name: "" };
    const txId = isTransactional ? (this.#transaction?.xid ?? null) : null;
    const place = { table, timeUs: this.#timeUs, snapshot: "false", txId, lsn } as const;
    const source = this.#options.source.at({ ...place, sequence: [this.#commitLsn, lsn] });
    const record = this.#messages.record(message, source, () => this.#offset(lsn, "MESSAGE"));
    return this.#options.queue.add([record], this.#bytes * 2 + recordBytes);
  }

  #sourceAt(table: Table, lsn: bigint) {
    const { origin = null, timeUs = 0n, xid = null } = this.#transaction ?? {};
    return this.#options.source.at({
      table: table.id,
      timeUs,
      snapshot: "false",
      txId: xid,
      lsn,
      sequence: [this.#commitLsn, lsn],
      origin,
    });
  }

  #offset(lsn: bigint, messageType: string): Position {
    return logOffset(this.#place(lsn, messageType, this.#transaction?.xid ?? null));
  }

  #place(lsn: bigint, messageType: string, txId: number | null): LogPlace {
    // How many changes with this LSN were sent. After a restart, the connector skips that many. The record of a transaction's beginning often has the same LSN
    // as the transaction's first change, which is sent after it. So the count for this record is 0: with 1, a connector that restarts between the two would
    // skip the first change.
    const eventCount = messageType === "BEGIN" ? 0 : Math.max(1, this.#eventCount);
    return {
      lsn,
      messageType,
      txId,
      eventCount,
      commitLsn: this.#doneLsn,
      timeUs: this.#timeUs,
      visible: this.#visible,
    };
  }
}

const messageTypes = { r: "READ", c: "INSERT", u: "UPDATE", d: "DELETE", t: "TRUNCATE" } as const;
