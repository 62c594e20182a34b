// Stands between the task and its writer, and makes tables follow the change records of their sources: it follows
// truncates and new readings, leaves out changes that these have outdated, and raises notices for all the rest.
import type { SinkRecord, SinkTaskContext, TopicPartition } from "@blumfeld/connect";
import { housekeepingMs, isUnavailable } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { CopyFault } from "../../base/copy-notices.ts";
import { type CopyContext, CopyWatch, type TableChange } from "../../base/copy-watch.ts";
import { afterTruncate, isNewTruncate, isSameTruncate, type Mark } from "../../base/last-truncate.ts";
import { memberOf } from "../../base/log-position.ts";
import { announcesEnd, selectsRows } from "../../base/resync-end.ts";
import { plainTable, type QuoteNames, quoteTable, type TableName } from "../base/table-name.ts";
import { type Column, DatabaseError, type Dialect, type Session } from "../dialect/dialect.ts";
import { RecordRefused, type Row } from "./row.ts";
import type { InsertMode } from "./settings.ts";
import { isCounted, StagingTable, withRows } from "./staging-table.ts";
import type { KnownTable, KnownTables, NamedColumn } from "./tables.ts";
import { Overtaken, rowsOf, TruncateRow, truncateTableName } from "./truncate-table.ts";
import { inTransaction, type Writer } from "./writer.ts";

export interface FollowOptions {
  readonly dialect: Dialect;
  readonly quoteNames: QuoteNames;
  readonly mode: InsertMode;
  readonly rowOf: (record: SinkRecord) => Row | null;
  /** The table of which a change's record is a row. Null if the sink stores the change itself, as a history. */
  readonly copyOf: (change: TableChange) => TableName | null;
  readonly followsTruncates: boolean;
  /** `resync.recreate.enabled`: whether a table that is read again is created anew. */
  readonly recreates: boolean;
  /** `unasked`: deletes are skipped only because that is the default. */
  readonly deletes: "followed" | "unwanted" | "unasked";
}

/** A table, as the copy of what one topic has. */
interface Copy {
  readonly table: TableName;
  readonly name: string;
  readonly topic: string;
  /** The table in the source's database. */
  readonly source: string;
  /** Null while the topic has one partition, whose order says everything, unless a reading has to be remembered. */
  shared: TruncateRow | null;
  /** Why the database does not let the tasks share the last truncate. */
  obstacle: string | null;
  /** The id of the last reading for which the table is prepared. */
  preparedId: string | null;
  /** Set while the changes go to this table, because a reading has not brought all its rows yet. */
  staging: StagingTable | null;
  /** Whether the task has looked for a staging that an earlier task has begun. */
  isChecked: boolean;
}

type Entry = { readonly change: TableChange; readonly copy: Copy };

const idleLookMs = 5000;

export class Follower {
  readonly #options: FollowOptions;
  readonly #connector: string;
  readonly #logger: SinkTaskContext["logger"];
  readonly #selectsRows: boolean;
  readonly #tables: KnownTables;
  readonly #writer: Writer;
  readonly #watch: CopyWatch;
  readonly #copies = new Map<string, Copy>();
  /** The copies by the topics and the source's table of their changes. */
  readonly #routes = new Map<string, Copy>();
  /** A batch with a truncate takes several transactions. After a failure, the worker hands all of it over again. */
  readonly #done = new WeakSet<SinkRecord>();
  #entries = new Map<SinkRecord, Entry>();
  #lookedMs = performance.now();

  constructor(
    context: CopyContext & Pick<SinkTaskContext, "config" | "connector" | "logger">,
    options: FollowOptions,
    tables: KnownTables,
    writer: Writer,
  ) {
    this.#options = options;
    this.#connector = context.connector;
    this.#logger = context.logger;
    this.#selectsRows = selectsRows(context.config);
    this.#tables = tables;
    this.#writer = writer;
    this.#watch = new CopyWatch(context);
  }

  /** Whether `write` should be called without records, to find the truncates that other tasks have followed. */
  get isLookDue(): boolean {
    return (
      performance.now() - this.#lookedMs > housekeepingMs(systemTimers, idleLookMs) &&
      [...this.#copies.values()].some(({ shared }) => shared)
    );
  }

  async write(session: Session, given: readonly SinkRecord[]): Promise<void> {
    const records = given.filter((record) => !this.#done.has(record));
    const changes = await this.#watch.read(records);
    // Rows that were written before a failure may not be counted yet.
    this.#entries = new Map(records.length < given.length ? this.#entries : []);
    if (this.isLookDue) {
      for (const copy of this.#copies.values()) await this.#again(() => this.#refresh(session, copy));
      this.#lookedMs = performance.now();
    }
    let rows: SinkRecord[] = [];
    for (const record of records) {
      const change = changes.get(record);
      const copy = change === undefined ? null : this.#copyOf(change);
      if (copy !== null) this.#entries.set(record, { change: change!, copy });
      if (change?.op !== "t" || (copy === null && record.value !== null)) rows.push(record);
      else if (copy !== null) {
        await this.#writeAndCount(session, rows);
        for (const each of rows) this.#done.add(each);
        rows = [];
        await this.#again(() => this.#truncate(session, change, copy));
        this.#done.add(record);
      }
    }
    await this.#writeAndCount(session, rows);
    await this.#watch.notices.store();
  }

  /** The row that a record becomes. During a resync it goes to the copy's staging table. */
  rowOf(record: SinkRecord): Row | null {
    const row = this.#options.rowOf(record);
    const staging = this.#entries.get(record)?.copy.staging;
    return row && staging ? { ...row, table: staging.table } : row;
  }

  /** Whether a refused record is skipped without a dead letter queue: the reading that repairs it lies behind it. */
  skips(record: SinkRecord): boolean {
    return this.#options.recreates && this.#entries.has(record);
  }

  /** Call this before refused records are passed over. */
  async onRefused(records: readonly SinkRecord[]): Promise<void> {
    const advice = this.#options.recreates
      ? "The connector's log says why."
      : "The dead letter queue or the connector's log says why. Remove the cause, and set truncate.enabled=true.";
    for (const record of records) {
      const change = this.#entries.get(record)?.change;
      if (change !== undefined) this.#watch.onRefused(change, advice);
    }
    await this.#watch.notices.store();
  }

  /** Refuses a change whose key is not the table's. MySQL would let it replace a row with another key. */
  checkKey({ record, table }: Row, { columns, facts }: KnownTable, keys: readonly Column[]): void {
    const change = this.#entries.get(record)?.change;
    if (change === undefined || this.#options.mode !== "upsert") return;
    this.#watch.checkKey(change, keys.length);
    const primary = columns.filter(({ isKey }) => isKey);
    const isSame = keys.length === primary.length && keys.every(({ isKey }) => isKey);
    if (isSame || primary.length === 0 || facts.uniqueCount !== 1) return;
    const names = (list: readonly Column[]): string => list.map(({ name }) => name).join(", ");
    throw new RecordRefused(
      `the key of ${change.table} is (${names(keys)}), but that of table ${plainTable(table)} is (${names(primary)}); change the table's primary key, or set resync.recreate.enabled=true and run blum resync`,
    );
  }

  /**
   * Returns the columns that become null because the document that the row stands for has no such field. An upsert
   * would leave them as they are. In a table that is not the sink's own they may be the user's, so they only raise a notice.
   */
  clearedColumns({ isDelete, record }: Row, table: KnownTable, written: readonly NamedColumn[]): NamedColumn[] {
    const change = this.#entries.get(record)?.change;
    if (isDelete || change?.position?.database !== "mongodb" || this.#options.mode === "insert") return [];
    const { value } = change.whole;
    if (typeof memberOf(value, "after") !== "string") return [];
    const lacking = [...new Set(table.byName.values())].filter((named) => {
      const { isComputed, isGenerated, isKey, isNullable } = named.column;
      return isNullable && !isKey && !isGenerated && isComputed !== true && !written.includes(named);
    });
    if (this.#options.recreates) return lacking;
    // A document that has replaced another comes without a description.
    const description = memberOf(value, "updateDescription") ?? null;
    const removed = (memberOf(description, "removedFields") ?? []) as readonly string[];
    if (lacking.length > 0 && change.op === "u" && (description === null || removed.length > 0))
      this.#watch.notices.add(
        "columns",
        change,
        () =>
          `A document of ${change.table} may have lost a field, whose value stays in its row of the copy. Set resync.recreate.enabled=true, which writes null to every column that a document lacks.`,
      );
    return [];
  }

  /** Call this before columns with a default are added to a table for these rows. */
  async onFilling(session: Session, quoted: string, rows: readonly Row[], names: readonly string[]): Promise<void> {
    const change = rows.map(({ record }) => this.#entries.get(record)?.change).find((each) => each !== undefined);
    if (change === undefined || (await isEmpty(session, this.#options.dialect, quoted))) return;
    this.#watch.notices.add(
      "columns",
      change,
      () =>
        `The older rows in the copy of ${change.table} get the present default of the new column ${names.join(", ")}. That is wrong if the column was added with another default, or without one.`,
    );
    await this.#watch.notices.store();
  }

  onSkipped(message: SinkRecord["original"]): void {
    this.#watch.onSkipped(message);
  }

  storeNotices(): Promise<void> {
    return this.#watch.notices.store();
  }

  forget(partitions: readonly TopicPartition[]): void {
    this.#watch.forget(partitions);
    for (const copy of this.#copies.values()) copy.isChecked = false;
  }

  #copyOf(change: TableChange): Copy | null {
    const { record, table: source, topic } = change;
    const route = `${topic}\n${record.topic}\n${source}`;
    const routed = this.#routes.get(route);
    if (routed !== undefined) return routed;
    const table = unlessRefused(() => this.#options.copyOf(change));
    if (table === null) return null;
    const name = plainTable(table);
    const fresh = {
      table,
      name,
      topic,
      source,
      shared: null,
      obstacle: null,
      preparedId: null,
      staging: null,
      isChecked: false,
    };
    const copy = this.#copies.get(`${topic}\n${name}`) ?? fresh;
    this.#copies.set(`${topic}\n${name}`, copy);
    this.#routes.set(route, copy);
    return copy;
  }

  /** Repeats `work` as long as truncates of other tasks come in between. Each round follows one more truncate. */
  async #again(work: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        return await work();
      } catch (error) {
        if (!(error instanceof Overtaken)) throw error;
      }
    }
  }

  /** Whether the order of one partition says everything, so that the last truncate is stored only for a staging. */
  #isOrdered({ topic }: Copy): boolean {
    return !this.#options.recreates && this.#watch.partitionCountOf(topic) === 1;
  }

  /** Reads the copy's last truncate if it has changed, and replaces the copy if a resync has brought all its rows. */
  async #refresh(session: Session, copy: Copy, { wantsStaging = false } = {}): Promise<void> {
    const { dialect, followsTruncates } = this.#options;
    const isNeeded = wantsStaging || copy.shared !== null || !this.#isOrdered(copy);
    if (!followsTruncates || copy.obstacle !== null || (!isNeeded && copy.isChecked)) return;
    if (copy.isChecked && (await copy.shared?.isCurrent(session))) return;
    const former = copy.shared?.last ?? null;
    const shared =
      copy.shared ?? new TruncateRow(dialect, copy.table, [this.#connector, copy.topic, copy.name].join("\n"));
    copy.isChecked = false;
    try {
      if (isNeeded || (await shared.isStaging(session))) {
        await shared.load(session);
        copy.shared = shared;
      }
    } catch (error) {
      if (!(error instanceof DatabaseError) || error.refusal !== "statement" || copy.shared !== null) throw error;
      if (!this.#isOrdered(copy))
        copy.obstacle = `the sink cannot use the table ${truncateTableName} (${error.message}). Run ${shared.createStatement}, let the sink's user write to it, and restart the sink`;
    }
    if (shared.last !== null) {
      this.#tables.forget();
      if (!isSameTruncate(shared.last, former)) this.#watch.onEmptied(copy.topic, copy.source, shared.last, null);
    }
    await this.#followStaging(session, copy);
    if (this.#isOrdered(copy) && copy.staging === null && !wantsStaging) copy.shared = null;
    copy.isChecked = true;
  }

  /** Call this when the copy's last truncate was read. It makes the staging table and the notice agree with that. */
  async #followStaging(session: Session, copy: Copy): Promise<void> {
    const { shared, source: table, topic } = copy;
    const last = shared?.last;
    const staging = last?.staged ? this.#stagingOf(copy, last) : null;
    if (copy.staging?.table.name !== staging?.table.name) await copy.staging?.drop(session);
    copy.staging = staging;
    // The notice is about the whole copy, so all tasks give it the same partition.
    const place = { topic, partition: 0, table };
    if (!shared || !last?.staged || !staging) return this.#watch.notices.withdraw(["reading"], place);
    const { count, total } = last.staged;
    if (total === null || count < total) return this.#watch.notices.awaitReading(place);
    await this.#changingTables(session, async (holder) => {
      await shared.replace(holder, this.#isOrdered(copy) ? null : { ...last, staged: undefined });
      await staging.replaceCopy(session, holder);
    });
    await shared.load(session);
    await this.#followStaging(session, copy);
  }

  #stagingOf({ name, table }: Copy, { resyncId }: Mark): StagingTable {
    return new StagingTable(this.#options, table, [this.#connector, name, resyncId].join("\n"));
  }

  /** Runs `work` in a transaction of `holder`. In MySQL, a change of a table ends one, so that is another session. */
  async #changingTables(session: Session, work: (holder: Session) => Promise<void>): Promise<void> {
    const { dialect } = this.#options;
    const holder = dialect.name === "MySQL" ? await dialect.connect("sink") : session;
    try {
      await inTransaction(holder, () => work(holder));
    } finally {
      if (holder !== session) await holder.close();
    }
  }

  /** Counts the rows of the copy's staged resync that this batch has had. */
  async #count(session: Session, copy: Copy): Promise<void> {
    const rows = [...this.#entries.values()]
      .filter((entry) => entry.copy === copy && entry.change.op === "r" && this.#done.has(entry.change.record))
      .map(({ change }) => change);
    if (rows.length === 0) return;
    await this.#refresh(session, copy);
    const { shared } = copy;
    if (!shared?.last?.staged) return;
    const { last } = shared;
    const own = rows.filter(({ resyncId }) => resyncId === last.resyncId);
    const staged = withRows(shared.last.staged, own, this.#watch.partitionCountOf(copy.topic));
    await shared.replace(session, { ...last, staged });
    await this.#refresh(session, copy);
  }

  async #writeAndCount(session: Session, rows: readonly SinkRecord[]): Promise<void> {
    await this.#again(() => this.#writeRows(session, rows));
    const staged = [...this.#copies.values()].filter(({ staging }) => staging !== null);
    if (staged.length > 0) for (const each of rows) this.#done.add(each);
    for (const copy of staged) await this.#again(() => this.#count(session, copy));
  }

  async #writeRows(session: Session, records: readonly SinkRecord[]): Promise<void> {
    if (records.length === 0) return;
    const copies = new Set<Copy>();
    if (this.#entries.size > 0)
      for (const record of records) {
        const copy = this.#entries.get(record)?.copy;
        if (copy !== undefined) copies.add(copy);
      }
    for (const copy of copies) await this.#refresh(session, copy);
    const kept = [] as SinkRecord[];
    const applied = [] as TableChange[];
    for (const record of records) {
      const entry = this.#entries.get(record);
      if (entry !== undefined) {
        const { change, copy } = entry;
        const last = copy.shared?.last ?? null;
        if (last?.staged && change.resyncId === last.resyncId && isCounted(last.staged, change)) continue;
        if (!this.#watch.admits(change, copy.name, last, this.#options.mode !== "insert")) continue;
        if (change.op !== "d" && this.#options.recreates) await this.#prepare(session, entry);
        if (change.op === "d" && this.#options.deletes === "unasked")
          this.#watch.onDeleteSkipped(change, "delete.enabled=true, or false if the copy is meant to keep them");
        applied.push(change);
      }
      kept.push(record);
    }
    // All tasks lock in the same order, so they cannot deadlock.
    const rows = [...copies].flatMap(({ shared }) => shared ?? []).sort((a, b) => (a.id < b.id ? -1 : 1));
    const lock = async (): Promise<void> => {
      for (const row of rows) await row.lock(session);
    };
    await this.#watch.notices.store();
    await this.#writer.write(session, kept, rows.length === 0 ? null : lock).catch(async (error: unknown) => {
      // Another task may have dropped the staging table. The lock then asks for another attempt.
      if (!isUnavailable(error) && [...copies].some(({ staging }) => staging)) await lock();
      throw error;
    });
    this.#watch.onApplied(applied);
  }

  async #truncate(session: Session, truncate: TableChange, copy: Copy): Promise<void> {
    const { deletes, dialect, followsTruncates, quoteNames, recreates } = this.#options;
    const wantsStaging = announcesEnd(truncate.whole) && !this.#selectsRows;
    await this.#refresh(session, copy, { wantsStaging });
    const obstacle = followsTruncates
      ? (copy.obstacle ?? this.#watch.obstacleTo(truncate, copy.name))
      : "set truncate.enabled=true on the sink";
    if (obstacle !== null) return this.#watch.notFollowed(truncate, obstacle);
    const { shared } = copy;
    const last = shared?.last ?? null;
    if (isNewTruncate(truncate, last)) {
      const quoted = quoteTable(copy.table, dialect, quoteNames);
      const exists = (await session.columns(copy.table, quoted)) !== null;
      // The reading of an empty table has no row. The first one may come after a restart, or after a real truncate.
      const awaitsRow = recreates && truncate.resyncId !== null ? true : last?.awaitsRow;
      const isStaged = wantsStaging && exists && (await this.#createStaging(session, truncate, copy));
      const staged = isStaged ? { count: 0, total: null, offsets: {} } : undefined;
      const next = isStaged || !this.#isOrdered(copy) ? { ...afterTruncate(truncate, last), awaitsRow, staged } : null;
      await inTransaction(session, async () => {
        await shared?.replace(session, next);
        if (isStaged) return;
        // Another task may have created the table until the row was locked.
        if (exists || (await session.columns(copy.table, quoted)) !== null) await session.run(`DELETE FROM ${quoted}`);
      });
      await shared?.load(session);
      copy.preparedId = null;
      copy.isChecked = false;
      this.#watch.onEmptied(copy.topic, truncate.table, truncate, truncate.partition);
      await this.#refresh(session, copy);
    } else if (!isSameTruncate(truncate, last)) return;
    const repaired: CopyFault[] = ["truncate", "refused", "order", "columns", "key", "emptied"];
    await this.#watch.onPassed(truncate, deletes === "followed" ? [...repaired, "deletes"] : repaired);
  }

  /** Resolves with whether the reading's rows can be collected beside the copy. */
  async #createStaging(session: Session, truncate: TableChange, copy: Copy): Promise<boolean> {
    const reason =
      copy.shared === null
        ? `the sink cannot use the table ${truncateTableName}`
        : await this.#stagingOf(copy, truncate).create(session);
    if (reason !== null) this.#logger.warn({ table: copy.name, reason }, "the copy is incomplete during its resync");
    return reason === null;
  }

  /** Creates a table anew for the first row after the truncate of a reading. It is the first if the table is empty. */
  async #prepare(session: Session, { change, copy }: Entry): Promise<void> {
    const { shared } = copy;
    const awaited = shared?.last?.awaitsRow ? shared.last : null;
    if (awaited === null && (change.resyncId === null || change.resyncId === copy.preparedId)) return;
    const { dialect, quoteNames } = this.#options;
    const row = unlessRefused(() => this.#options.rowOf(change.record));
    if (row === null || this.#watch.obstacleTo(change, copy.name) !== null) return;
    const { table } = copy.staging ?? copy;
    const quoted = quoteTable(table, dialect, quoteNames);
    const recreate = async (): Promise<void> => {
      if ((await session.columns(table, quoted)) === null || !(await isEmpty(session, dialect, quoted))) return;
      const create = await this.#tables.createStatement(session, quoted, copy.name, [row]);
      await session.run(`DROP TABLE ${quoted}`);
      await session.run(create);
    };
    await this.#changingTables(session, async (holder) => {
      await (awaited === null ? shared?.lock(holder) : shared!.replace(holder, { ...awaited, awaitsRow: undefined }));
      await recreate();
    });
    if (awaited !== null) await this.#refresh(session, copy);
    this.#tables.forget();
    copy.preparedId = change.resyncId;
  }
}

/** Returns null for a record that is refused. The writer meets the same error, and reports it. */
function unlessRefused<Result>(make: () => Result): Result | null {
  try {
    return make();
  } catch (error) {
    if (error instanceof RecordRefused) return null;
    throw error;
  }
}

async function isEmpty(session: Session, { name }: Dialect, quoted: string): Promise<boolean> {
  const sql = `SELECT 1 FROM ${quoted} LIMIT 1`;
  // A cursor of PostgreSQL would end the transaction.
  return (name === "PostgreSQL" ? await session.run(sql) : (await rowsOf(session, sql)).length) === 0;
}
