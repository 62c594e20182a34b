// Watches the catalog for what the write-ahead log does not tell: migrations, and tables that join or leave the
// capture. It checks when the connector starts, every few seconds, and before the first change of a table in a new
// shape.
import { RetriableError } from "@blumfeld/connect";
import { assert, OneAtATime, sleep, type Timers } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import {
  ColumnRules,
  capturedIn,
  columnDropped,
  KeyChoice,
  type KnownTables,
  keyChanged,
  logLost,
  staleRows,
  type TableId,
  tableGone,
  tableReplaced,
  tableText,
} from "../../cdc/index.ts";
import { isFiltered, isOn, publicationOf } from "../base/settings.ts";
import { type CompletedRelation, withAdded, withGenerated } from "../catalog/generated-columns.ts";
import { chooseTables } from "../catalog/partitions.ts";
import { type Publication, readPublication } from "../catalog/publication.ts";
import { readRefusals } from "../catalog/refusals.ts";
import { aboutPartitionFiles, partitionGone } from "../catalog/shape-changes.ts";
import { type CatalogState, type CatalogTable, readCatalog, type TableShape } from "../catalog/shapes.ts";
import { type CatalogView, compareTables, idOf } from "../catalog/table-comparison.ts";
import { admissionsOf } from "../guard/admission.ts";
import { guardModeOf } from "../guard/withdrawal.ts";
import type { RelationMessage } from "../replication/pgoutput.ts";
import { changedSettingLosses } from "./changed-settings.ts";
import { admit, maySendGenerated } from "./publishing.ts";
import type { Running } from "./running.ts";

interface Time {
  readonly timers: Pick<Timers, "after">;
  nowMs(): number;
}

/** The log has a commit a moment before queries see it. */
const visibleAttemptsMax = 10;
const visiblePauseMs = 20;
const publishAgainMs = 30_000;

export class TableWatch {
  readonly #running: Running;
  readonly #time: Time;
  readonly #rules: ColumnRules;
  readonly #keys: KeyChoice;
  /** The OIDs of the tables that this run has taken for new ones, whose rows are all in the log. */
  readonly #createdOids = new Set<number>();
  #lastView: CatalogView | null = null;
  /** For each table's OID, what the first check that found it under its present name has seen. */
  #namedSince = new Map<number, CatalogView["visible"]>();
  /** The tables as this run's snapshot has read them, or as the run before has left them. */
  #firstKnown: KnownTables<TableShape> | null = null;
  /** Each check builds on the result of the one before. */
  readonly #checks = new OneAtATime();
  readonly #publishings = new OneAtATime();
  /** After a failure that is not due to a lock, no table is added to the publication before this time. */
  #publishesFromMs = 0;

  constructor(running: Running, time: Time = { timers: systemTimers, nowMs: () => performance.now() }) {
    this.#time = time;
    this.#running = running;
    this.#rules = new ColumnRules(running.config);
    this.#keys = new KeyChoice(running.config["message.key.columns"]);
  }

  /** Compares the catalog with what the connector remembers. `isSnapshot`: the rows of all tables are read next. */
  check({ isSnapshot = false } = {}): Promise<void> {
    return this.#checks.run(() => this.#check(isSnapshot));
  }

  /** Whether the database had a table of this name at the last check. */
  exists(id: TableId): boolean {
    return this.#lastView?.tables.some((table) => tableText(table) === tableText(id)) === true;
  }

  /** Whether the connector got the table's changes at the last check, so that it can be read again. */
  isCaptured(id: TableId): boolean {
    return Boolean(this.#known.tables.get(tableText(id))?.shape);
  }

  /** Reports that changes of all tables may be lost. */
  onLogLost(reason: string): Promise<void> {
    const { resyncs } = this.#running;
    return resyncs.report({ losses: capturedIn(resyncs.known()).map((id) => logLost(id, reason)) });
  }

  /**
   * Call this when the log announces a table in the transaction `xid`, and wait for it before the next change. It
   * checks the whole catalog if the table has changed since the last check. `previousOid` is the table that the log has
   * announced directly before.
   */
  onRelation(relation: RelationMessage, xid: number, previousOid: number | null): Promise<void> {
    return this.#checks.run(async () => {
      const now = await this.#readAfter(xid, relation.oid);
      const seen = this.#lastView?.byOid.get(relation.oid);
      const isAsSeen = seen !== undefined && JSON.stringify(now.tables[0]) === JSON.stringify(seen);
      if (!isAsSeen) await this.#check(false);
      // A partition whose changes come under its table's name has no topic of its own.
      const isDroppedPartition = now.tables.length === 0 && this.#view.byOid.get(previousOid ?? 0)?.kind === "p";
      if (now.visible.sees(xid) && !isDroppedPartition) await this.#checkLogged(relation);
    });
  }

  /**
   * Call this when the log announces a table in a transaction that the snapshot has seen. After an interrupted snapshot,
   * such changes may follow the snapshot's rows. If they have former columns, sinks take that for a migration, and keep
   * a notice until a resync. So the automatic mode starts one.
   */
  async onEarlierRelation(relation: RelationMessage): Promise<void> {
    const { resyncs } = this.#running;
    const id = idOf(relation);
    const current = this.#view.byOid.get(relation.oid);
    if (!resyncs.isAutomatic || !this.isCaptured(id)) return;
    if (current !== undefined && hasColumnsOf(current, relation)) return;
    const text = `${tableText(id)} was altered before its snapshot, and the log has changes with its former columns.`;
    await resyncs.report({ losses: [staleRows(id, "earlier columns", text, "doubtful")] });
  }

  /**
   * Call this after `onEarlierRelation`. In the manual mode no resync follows, so the changes get the columns that were
   * added before the snapshot. Otherwise they would erase the snapshot's values, and look as if a column was dropped.
   */
  completedEarlier(relation: RelationMessage): CompletedRelation {
    if (this.#running.resyncs.isAutomatic) return this.completed(relation);
    const shape = this.#firstKnown?.tables.get(tableText(relation))?.shape;
    const table = this.#view.byOid.get(relation.oid);
    if (table === undefined || shape?.oid !== table.oid) return relation;
    const hasLostNone = relation.columns.every(({ name }) => table.columns.some((column) => column.name === name));
    return hasLostNone ? withAdded(relation, { columns: shape.columns, key: table.key }) : relation;
  }

  /** Call this after `onRelation`. In the automatic mode, adds the generated columns that the log lacks. */
  completed(relation: RelationMessage): CompletedRelation {
    const shape = this.#known.tables.get(tableText(relation))?.shape;
    const table = this.#view.byOid.get(relation.oid);
    if (!this.#running.resyncs.isAutomatic || table === undefined || shape?.oid !== table.oid) return relation;
    return withGenerated(relation, { columns: shape.columns, key: table.key });
  }

  /**
   * Returns the table's name in the transaction `xid`, if it was renamed after the log announced it in `announcedXid`.
   * The log announces no new name for the changes of partitions, and on older servers no new name of a schema.
   */
  laterName(relation: RelationMessage, announcedXid: number, xid: number): TableId | null {
    const table = this.#view.byOid.get(relation.oid);
    if (table === undefined || isNamedAlike(table, relation)) return null;
    const since = this.#namedSince.get(table.oid)!;
    // The announced name may have come and gone between two checks, so `since` can be older than the announcement.
    return this.#view.visible.sees(announcedXid) && !since.sees(xid) ? idOf(table) : null;
  }

  /** Call this when the log has a change of a partition. Finds a partition that came and went between two checks. */
  onPartition(tableOid: number, partitionOid: number, xid: number): Promise<void> {
    const { resyncs } = this.#running;
    return this.#checks.run(async () => {
      const known = [...this.#known.tables.values()].find(({ shape }) => shape?.oid === tableOid);
      if (!known?.shape || known.shape.parts.some(([oid]) => oid === partitionOid)) return;
      // The last check came after this transaction, and yet did not find the partition.
      if (this.#view.visible.sees(xid) && !resyncs.isPlanned(known.id))
        await resyncs.report({ losses: [partitionGone(known.id)] });
    });
  }

  /**
   * Call this when the log has a TRUNCATE of a table in the transaction `xid`. If that has given all partitions their
   * present files, no rows are in doubt. Returns null for a table without partitions.
   */
  onTruncate(id: TableId, xid: number): Promise<void> | null {
    const { notices, resyncs } = this.#running;
    const shapeOf = () => resyncs.known<TableShape>()?.tables.get(tableText(id))?.shape;
    const before = shapeOf();
    if (!before?.parts.length) return null;
    return this.#checks.run(async () => {
      await this.#readAfter(xid, before.oid);
      await this.#check(false);
      if (shapeOf()?.parts.every(([oid]) => this.#view.byOid.get(oid)?.xid === xid))
        notices.repair(tableText(id), "truncate", aboutPartitionFiles);
    });
  }

  /** Reads one table from the catalog, and waits a moment if that does not show the transaction's work yet. */
  async #readAfter(xid: number, oid: number): Promise<CatalogState> {
    const { config, session, signal } = this.#running;
    for (let attempt = 1; ; attempt++) {
      const now = await readCatalog(session, publicationOf(config), oid);
      if (now.visible.sees(xid) || attempt === visibleAttemptsMax) return now;
      await sleep(this.#time.timers, visiblePauseMs, signal);
    }
  }

  /** With `publication.autocreate.mode=filtered`, adds the tables to the publication that have come since the start. */
  publishNew(): Promise<void> {
    // Two at once would both add the same table, which the database refuses.
    return this.#publishings.run(() => this.#publishNew());
  }

  async #publishNew(): Promise<void> {
    const { config, logger, notices, resyncs } = this.#running;
    const publication = this.#lastView?.publication;
    if (!isFiltered(config) || !publication || publication.isForAllTables) return;
    const { admitted, notice, refused } = admissionsOf(this.#view, publication, {
      // The connector alters a table only to continue a copy that it has begun.
      mayLend: (name) => resyncs.isAutomatic && guardModeOf(config) !== "off" && this.#known.tables.has(name),
      maySendGenerated: maySendGenerated(this.#running),
    });
    notices.set("identity", notice, refused.map(tableText));
    if (this.#time.nowMs() < this.#publishesFromMs) return;
    let isAdded = false;
    for (const admission of admitted) {
      const table = tableText(admission.table);
      try {
        await admit(this.#running, admission);
        isAdded = true;
        if (admission.needs !== "identity") continue;
        // The notice ends with the resync, because the copy is equal from then on.
        const text = `${table} has lost its replica identity, so the connector has set REPLICA IDENTITY FULL to keep it writable, and reads it again.`;
        notices.lose({ table, about: "identity", needs: "rows", kind: "missing", text });
      } catch (error) {
        // The status names the table as one that the publication lacks. The user may not own it, or it may be locked.
        logger.warn({ table, err: error }, "a table could not be added to the publication");
        const isLocked = error instanceof RetriableError || /lock timeout/.test((error as Error).message);
        if (!isLocked) this.#publishesFromMs = this.#time.nowMs() + publishAgainMs;
      }
    }
    if (isAdded) await this.check();
  }

  get #view(): CatalogView {
    assert(this.#lastView !== null, "the log is read before the catalog was checked");
    return this.#lastView;
  }

  get #known(): KnownTables<TableShape> {
    const known = this.#running.resyncs.known<TableShape>();
    assert(known !== null, "the log is read before the tables are known");
    return known;
  }

  async #check(isSnapshot: boolean): Promise<void> {
    const { choice, config, records, resyncs } = this.#running;
    const view = await this.#readView();
    const before = resyncs.known<TableShape>();
    const ofSettings = await changedSettingLosses(this.#running, before);
    const { createdOids, joined, keylessOids, known, losses } = compareTables(before, view, {
      config,
      choice,
      rules: this.#rules,
      keys: this.#keys,
      rowSettings: resyncs.rowSettings,
      ignoresTruncates: records.ignoresTruncates,
      isSnapshot,
    });
    for (const oid of keylessOids) await this.#expectNoKey(oid);
    for (const oid of createdOids) this.#createdOids.add(oid);
    await resyncs.report({ known, losses: [...ofSettings, ...losses], joined });
    this.#noteNames(view);
    this.#lastView = view;
    this.#firstKnown = isSnapshot ? known : (this.#firstKnown ?? before ?? known);
  }

  #noteNames({ tables, visible }: CatalogView): void {
    const entries = tables.map((table) => {
      const former = this.#lastView?.byOid.get(table.oid);
      const keepsName = former !== undefined && isNamedAlike(former, table);
      return [table.oid, keepsName ? this.#namedSince.get(table.oid)! : visible] as const;
    });
    this.#namedSince = new Map(entries);
  }

  /**
   * Notes that a table has no key from the log's present end on. The log does not tell when a table with REPLICA
   * IDENTITY FULL lost its key, but it was no later than now.
   */
  async #expectNoKey(oid: number): Promise<void> {
    const { catalog, session } = this.#running;
    const [row] = await session.query<{ lsn: string }>(
      "SELECT (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0')::text AS lsn",
    );
    assert(row !== undefined, "a SELECT without FROM has returned no row");
    catalog.keys.expectNone(BigInt(row.lsn), oid);
  }

  /** Reads the catalog and the publication, and finds the tables that the settings choose. */
  async #readView(): Promise<CatalogView> {
    const { choice, config, session } = this.#running;
    const { publication, state } = await this.#readConsistently();
    const isViaRoot = isOn(config, "publish.via.partition.root");
    // The rows of the outbox are messages, which must not be sent twice.
    const outbox = config["blumfeld.outbox.table"]?.trim();
    const has = (table: TableId): boolean => choice.has(table) && tableText(table) !== outbox;
    const chosen = chooseTables(state.tables, { has, isViaRoot, publication });
    const isComplete = chosen.every(({ oid }) => publication?.tables.has(oid));
    const refusals = isComplete ? new Map() : await readRefusals(session, publicationOf(config));
    return { ...state, refusals, byOid: new Map(state.tables.map((table) => [table.oid, table])), publication, chosen };
  }

  /**
   * Reads the catalog until the publication has the same tables before and after it. Otherwise a table that was created
   * or dropped between the queries would seem to be missing in the publication.
   */
  async #readConsistently(): Promise<{ state: CatalogState; publication: Publication | null }> {
    const { config, session } = this.#running;
    const name = publicationOf(config);
    const oidsOf = (each: Publication | null): string => [...(each?.tables.keys() ?? [])].sort().join();
    let earlier = await readPublication(session, name);
    for (;;) {
      const state = await readCatalog(session, name);
      const publication = await readPublication(session, name);
      if (oidsOf(publication) === oidsOf(earlier)) return { state, publication };
      earlier = publication;
    }
  }

  /**
   * Compares a table as the log announces it with the catalog. That finds what the catalog no longer shows, because it
   * was done and undone between two checks.
   */
  async #checkLogged(relation: RelationMessage): Promise<void> {
    const { choice, resyncs } = this.#running;
    const known = this.#known;
    const id = idOf(relation);
    const current = this.#view.byOid.get(relation.oid);
    const hasLostName = current === undefined || tableText(current) !== tableText(id);
    if (hasLostName && current !== undefined) await this.#onOtherName(current, id);
    if (!choice.has(id)) return;
    const shape = known.tables.get(tableText(id))?.shape;
    if (hasLostName && shape === undefined) {
      const tables = new Map(this.#known.tables).set(tableText(id), { id, shape: null });
      return resyncs.report({ known: { ...known, tables }, losses: [tableGone(id, "was dropped or renamed")] });
    }
    if (!shape) return;
    if (hasLostName) return resyncs.report({ losses: [tableReplaced(id)] });
    await this.#checkLoggedColumns(relation, current, shape);
  }

  /** Reports the columns and the key that the log has for a table, and that the catalog does not have. */
  async #checkLoggedColumns(relation: RelationMessage, current: CatalogTable, shape: TableShape): Promise<void> {
    const { notices, resyncs } = this.#running;
    const id = idOf(relation);
    const columnNamed = (name: string) => current.columns.find((column) => column.name === name);
    // The columns of a new table may have exchanged their names before the first check.
    const numbers = relation.columns.flatMap(({ name }) => columnNamed(name)?.number ?? []);
    const isReordered = numbers.some((number, at) => at > 0 && number < numbers[at - 1]!);
    if (isReordered && this.#createdOids.has(current.oid)) {
      this.#createdOids.delete(current.oid);
      await resyncs.report({ joined: [id] });
    }
    const gone = relation.columns.filter(
      ({ name }) => this.#rules.includes(id, name) && columnNamed(name) === undefined,
    );
    const formerKey = isSameKey(shape.key, current.key) ? formerKeyIn(relation, current.key) : null;
    const losses = [
      ...gone.map(({ name }) => columnDropped(id, name)),
      ...(formerKey === null ? [] : [keyChanged(id, formerKey, current.key)]),
    ].filter((loss) => !notices.has(loss));
    if (losses.length > 0) await resyncs.report({ losses });
  }

  /** The log has changes of a captured table under another name, so they do not reach its topic. */
  async #onOtherName(table: CatalogTable, former: TableId): Promise<void> {
    const { resyncs } = this.#running;
    const id = idOf(table);
    if (!this.#known.tables.get(tableText(id))?.shape || resyncs.isPlanned(id)) return;
    if (this.#createdOids.has(table.oid)) {
      this.#createdOids.delete(table.oid);
      return resyncs.report({ joined: [id] });
    }
    const text = `${tableText(id)} was changed while its name was ${tableText(former)}, so its topic lacks these changes.`;
    await resyncs.report({ losses: [staleRows(id, "other name", text)] });
  }
}

/** The log may omit generated columns. */
function hasColumnsOf(table: CatalogTable, { columns: logged }: RelationMessage): boolean {
  const isLogged = (name: string): boolean => logged.some((column) => column.name === name);
  const expected = table.columns.filter(({ generated, name }) => generated === undefined || isLogged(name));
  const [one, other] = [expected, logged].map((columns) =>
    JSON.stringify(columns.map(({ modifier, name, type }) => [name, type, modifier])),
  );
  return one === other;
}

const isNamedAlike = (one: TableId, other: TableId): boolean =>
  one.name === other.name && one.namespace === other.namespace;

const isSameKey = (one: readonly string[], other: readonly string[]): boolean =>
  one.length === other.length && one.every((name) => other.includes(name));

/** The primary key under which the log has changes of a table, if it is not today's `key`. Null otherwise. */
function formerKeyIn({ columns, identity }: RelationMessage, key: readonly string[]): string[] | null {
  const logged = columns.filter(({ isIdentity }) => isIdentity).map(({ name }) => name);
  // A publication's column list may omit a part of the key, and a renamed column has a loss of its own.
  const published = key.filter((name) => columns.some((column) => column.name === name));
  const isComparable = identity === "d" && logged.length > 0 && published.length === key.length;
  return isComparable && !isSameKey(logged, key) ? logged : null;
}
