// Reads the changes of a PostgreSQL database for the Connect task. Each call of `run` connects to the database, prepares the replication slot and the
// publication, takes a snapshot if one is due, and then follows the write-ahead log.

import { type Config, type OwnerLogin, type Position, RetriableError, type TaskReport } from "@blumfeld/connect";
import { type Logger, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { Client } from "pg";
import {
  type ChangeReader,
  ChangeRecords,
  ColumnRules,
  checkTableCount,
  type ReaderRun,
  TableChoice,
  type TableId,
  tableText,
} from "../cdc/index.ts";
import { Database, endClient, type Session } from "./base/database.ts";
import { FollowedHistory, type History } from "./base/history.ts";
import { readPosition, type StoredPosition, snapshotOffset } from "./base/position.ts";
import { isConfirmed, isOn, outboxOf, publicationOf, valueModes } from "./base/settings.ts";
import { TypeCatalog } from "./base/type-catalog.ts";
import { KnownKeys } from "./catalog/known-keys.ts";
import { readPublication } from "./catalog/publication.ts";
import { TableCatalog } from "./catalog/tables.ts";
import { findFork } from "./reading/find-fork.ts";
import { followLog } from "./reading/follow-log.ts";
import { keptLogReport, SlotOverflow } from "./reading/kept-log.ts";
import { Outbox } from "./reading/outbox.ts";
import { preparePublication, startPolling, tablesToPublish } from "./reading/publishing.ts";
import { tableRecordsOf } from "./reading/read-again.ts";
import { chosenTables, type Running } from "./reading/running.ts";
import { SentMark } from "./reading/sent-mark.ts";
import { noticeSetup } from "./reading/setup-notices.ts";
import { type CreatedSlot, createSlot, type SlotFacts, slotFacts } from "./reading/slot.ts";
import { locksAtOnce, TableAltered } from "./reading/snapshot-guard.ts";
import { readFirst } from "./reading/snapshots.ts";
import { PostgresSource } from "./reading/source.ts";
import {
  isOffsetTrusted,
  isSlotTrusted,
  lossOf,
  type StartFacts,
  type StartPlan,
  startPlan,
} from "./reading/start-plan.ts";
import { TableWatch } from "./reading/table-watch.ts";
import { slotCheckMs, Upkeep } from "./reading/upkeep.ts";

export interface PostgresReaderOptions {
  readonly config: Config;
  readonly ownerLogin?: OwnerLogin | undefined;
  readonly task: number;
  readonly logger: Logger;
  /** If true, the reader only reads the tables' rows. It neither creates, uses nor drops a replication slot or a publication. */
  readonly isDryRun?: boolean;
  /** If true, the replication slot ends with the connection, even if the process is killed. */
  readonly isSlotTemporary?: boolean;
}

/** If the creation of a replication slot takes longer than this, the task's status says why. */
const slotMsNoticed = 5000;
const slotReleaseMsMax = 10_000;
const slotReleaseCheckMs = 100;

export class PostgresReader implements ChangeReader {
  readonly #options: PostgresReaderOptions;
  readonly #database: Database;
  readonly #slot: string;
  #session: Session | null = null;
  #replication: Client | null = null;
  #upkeep: Upkeep | null = null;
  #history: FollowedHistory | null = null;
  /** What was last seen of the slot while there was no upkeep. */
  #slotFacts: SlotFacts | null = null;
  /** Whether a run of this task has got past its snapshot. Later runs only connect again, so `snapshot.mode=always` takes no further snapshot. */
  #hasStarted = false;
  /** When the connector began to create the replication slot; null while it is not creating one. */
  #createsSinceMs: number | null = null;

  constructor(options: PostgresReaderOptions) {
    this.#options = options;
    this.#database = new Database(options.config);
    this.#slot = options.config["slot.name"] ?? "debezium";
  }

  async run(run: ReaderRun): Promise<void> {
    const timer = setInterval(() => void this.#measureSlot(), slotCheckMs);
    const stopPolling =
      this.#options.isDryRun === true ? null : startPolling({ ...this.#options, database: this.#database });
    try {
      await this.#disconnect();
      await this.#run(run);
    } catch (error) {
      await this.#disconnect();
      if (error instanceof SlotOverflow) {
        await this.#withSession((session) => this.#dropSlot(session));
        this.#options.logger.warn({}, error.message);
      }
      throw this.#database.explain(error);
    } finally {
      clearInterval(timer);
      stopPolling?.();
    }
  }

  /** The slot also keeps log during the first snapshot, which may occupy the run's own connection for hours. */
  async #measureSlot(): Promise<void> {
    if (this.#upkeep !== null || this.#replication === null) return;
    try {
      this.#slotFacts = await this.#withSession((session) => slotFacts(session, this.#slot));
    } catch (error) {
      this.#options.logger.warn({ err: error }, "the log that the slot keeps cannot be measured");
    }
  }

  async #withSession<Result>(work: (session: Session) => Promise<Result>): Promise<Result> {
    const session = await this.#database.connect();
    try {
      return await work(session);
    } finally {
      await session.close();
    }
  }

  async #run(run: ReaderRun): Promise<void> {
    const { config } = this.#options;
    const running = await this.#connect(run);
    const { records, session, signal } = running;
    // Until the connector follows the write-ahead log, the end of the task closes the connection for queries at once: a statement may be waiting long for a
    // lock. After that, the connections stay open when the task ends, so that the connector can still confirm to the database how far it has read the log.
    const stop = (): void => void session.close();
    signal.addEventListener("abort", stop, { once: true });
    if (this.#options.isDryRun === true) {
      run.connected();
      await readFirst(running, await chosenTables(running), { created: null, slot: null });
      return;
    }
    const outbox = outboxOf(config);
    const outboxTable = outbox && new Outbox(session, outbox, run.from);
    if (outboxTable !== null) records.positions.push(() => outboxTable.position());
    await outboxTable?.create();
    const publication = await readPublication(session, publicationOf(config));
    const tables = await tablesToPublish(running, publication);
    checkTableCount(config, tables.length, running.logger);
    if (outbox !== null && !tables.some((table) => TableCatalog.nameOf(table) === outbox.table))
      throw new Error(
        `blumfeld.outbox.table is ${outbox.table}, which the connector does not read, so its rows would be deleted unsent; add it to table.include.list`,
      );
    const stored = readPosition(run.from);
    const watch = new TableWatch(running);
    run.resyncs.open(tableRecordsOf(running));
    // This look comes before the publication is changed, so that it shows which tables the publication has lacked.
    if (stored?.isUnfinished === false) await watch.check();
    await preparePublication(running, publication, tables);
    const slot = await slotFacts(session, this.#slot);
    const sender = (await outboxTable?.sender()) ?? null;
    const sentMark =
      outbox?.hasRecords && isConfirmed(config) ? new SentMark(session, outbox.table, running.logger) : null;
    const sentSlot = (await sentMark?.open(slot)) ?? slot;
    const plan = await this.#plan(running, watch, { stored, slot, sentSlot, sender });
    const skipsSent = plan.slot === "keep" && sentSlot !== slot && isSlotTrusted(config);
    if (skipsSent) await sentMark?.skipTo(this.#slot, sentSlot!);
    else if (plan.slot !== "keep" || isOffsetTrusted(config)) await sentMark?.reset();
    // A new slot lacks the waiting rows, so no relay may continue there until their snapshot is complete.
    if (sender !== null && plan.slot !== "keep") await outboxTable?.setSender(null);
    if (plan.isFollowed) await noticeSetup(running);
    // The slot's facts were read after the tables, so they tell a place in the log at which the tables had these keys.
    running.catalog.keys.expect((slot?.confirmedLsn ?? 0n) + BigInt(slot?.lagBytes ?? 0), tables);
    run.connected();
    const created = await this.#prepareSlot(running, plan);
    if (plan.reads === "nothing") return;
    if (plan.history !== null) this.#follow(running, plan.history, created);

    let from: StoredPosition | null = stored;
    if (plan.reads === "snapshot") {
      await outboxTable?.onSnapshot(publicationOf(config));
      await sleep(systemTimers, Number(config["snapshot.delay.ms"] ?? 0), signal);
      // Any further command on the slot's connection ends the export of its snapshot.
      const endExport = async () => this.#replication?.query("IDENTIFY_SYSTEM");
      const end = await readFirst(running, tables, { created, endExport, slot, watch }).catch(
        async (error: unknown) => {
          // No row has been sent, so a new slot can begin exactly where the next snapshot ends.
          if (error instanceof TableAltered && created !== null && locksAtOnce(running))
            await this.#dropNewSlot(session);
          throw error;
        },
      );
      records.startAt(end);
      from = readPosition(end);
      await sleep(systemTimers, Number(config["streaming.delay.ms"] ?? 0), signal);
    } else {
      const start = created?.lsn ?? slot?.confirmedLsn ?? 0n;
      const fresh = snapshotOffset({ lsn: start, timeUs: 0n, txId: null, visible: null }, true);
      const offset = { ...(plan.loss === null ? (run.from ?? fresh) : fresh), ...this.#history?.position() };
      if (plan.loss !== null) from = null;
      await watch.check();
      records.startAt(offset);
      run.queue.lastOffset = offset;
    }
    if (signal.aborted || !plan.isFollowed) return;
    this.#hasStarted = true;
    signal.removeEventListener("abort", stop);
    await followLog({
      running,
      watch,
      replication: this.#replication!,
      history: this.#history!,
      from,
      offset: run.from,
      onStream: (stream, changes) => {
        const upkeep = new Upkeep(running, stream, changes, { watch, outbox: outboxTable, sentMark });
        this.#upkeep = upkeep;
        return () => upkeep.work();
      },
    });
  }

  /** Decides how the run begins, and reports it for each table if the log after the stored offset is gone. */
  async #plan(
    running: Running,
    watch: TableWatch,
    { sender, sentSlot, slot, stored }: Required<Pick<StartFacts, "sender" | "sentSlot" | "slot" | "stored">>,
  ): Promise<StartPlan & { readonly loss: string | null; readonly history: History | null }> {
    const { config, resyncs } = running;
    const facts = { config, stored, slot, sentSlot, sender, hasStarted: this.#hasStarted };
    // Whether the slot is used at all does not depend on a loss, at which this plan does not fail.
    const usual = startPlan({ ...facts, isAutomatic: true });
    const advice =
      outboxOf(config) === null
        ? "Each connector needs its own slot.name"
        : "An outbox has one relay, so delete any other";
    if (usual.slot !== "none" && slot?.isActive === true)
      throw new RetriableError(
        `the slot ${this.#slot} is in use: another connector reads from it, or an earlier run has not ended yet. ${advice}`,
      );
    const { doubt, fork = null, history = null } = usual.isFollowed ? await findFork(running, slot) : {};
    const loss = fork ?? (stored === null || stored.isUnfinished ? null : lossOf(config, slot, stored));
    let plan: StartPlan;
    try {
      // No resync reads an outbox, so with a new slot its waiting rows would be deleted unsent.
      plan = startPlan({ ...facts, fork, isAutomatic: resyncs.isAutomatic && outboxOf(config) === null });
    } catch (error) {
      if (loss !== null) await watch.onLogLost(`${loss}. The connector continues with blumfeld.resync.mode=auto`);
      throw error;
    }
    if (loss !== null && plan.isFollowed) await watch.onLogLost(loss);
    else if (doubt !== undefined) await watch.onLogLost(doubt);
    return { ...plan, loss, history };
  }

  /** Makes the run's records and offsets name their history. */
  #follow({ records, source }: Running, history: History, created: CreatedSlot | null): void {
    const lastCommit = created === null ? history.lastCommit : { lsn: created.lsn, timeUs: null };
    const followed = new FollowedHistory({ ...history, lastCommit }, created?.lsn ?? 0n);
    this.#history = followed;
    source.block.epoch = history.epoch;
    records.positions.push(() => followed.position());
  }

  async #connect(run: ReaderRun): Promise<Running> {
    const { config, logger, task } = this.#options;
    const session = await this.#database.connect();
    this.#session = session;
    const source = new PostgresSource(config);
    const keys = new KnownKeys(run.from);
    const modes = valueModes(config, session.moneyDigits);
    const choice = new TableChoice({ config, namespaceWord: "schema", isBuiltIn: () => false });
    const rules = new ColumnRules(config);
    const onLoss = (table: TableId, column: string, text: string, isOmitted: boolean): void => {
      const name = `${tableText(table)}.${column}`;
      const about = `values of ${column}`;
      if (!choice.has(table) || !rules.includes(table, column)) return;
      if (isOmitted) run.notices.setUntilRead(tableText(table), about, `The column ${name} ${text}`);
      else run.notices.loseValues(tableText(table), about, `The column ${name} ${text}`);
    };
    const running: Running = {
      ...run,
      config,
      logger,
      ownerLogin: this.#options.ownerLogin,
      database: this.#database,
      session,
      source,
      catalog: new TableCatalog({ session, types: new TypeCatalog(session), modes, keys, onLoss }),
      choice,
      records: new ChangeRecords({
        config,
        notices: run.notices,
        source: source.block,
        task,
        partition: { server: config["topic.prefix"] },
        nowNs: () => BigInt(Math.round((performance.timeOrigin + performance.now()) * 1000)) * 1000n,
      }),
    };
    running.records.positions.push(() => keys.position());
    return running;
  }

  async #prepareSlot({ session, signal }: Running, plan: StartPlan): Promise<CreatedSlot | null> {
    if (plan.slot === "none") return null;
    if (plan.slot === "replace") await session.query("SELECT pg_drop_replication_slot($1)", [this.#slot]);
    const replication = await this.#database.connectForReplication();
    this.#replication = replication;
    if (plan.slot === "keep") return null;
    const { config, isSlotTemporary: isTemporary = false } = this.#options;
    const isFailover = !isTemporary && isOn(config, "slot.failover");
    this.#createsSinceMs = performance.now();
    const stop = (): void => void replication.end().catch(() => {});
    signal.addEventListener("abort", stop, { once: true });
    try {
      return await createSlot(replication, { name: this.#slot, version: session.version, isFailover, isTemporary });
    } finally {
      signal.removeEventListener("abort", stop);
      this.#createsSinceMs = null;
    }
  }

  async #dropNewSlot(session: Session): Promise<void> {
    await session.query("ROLLBACK");
    if (this.#options.isSlotTemporary !== true) await this.#dropSlot(session);
  }

  onStored(offset: Position): void {
    const lsn = this.#history?.confirmableLsn(offset) ?? null;
    if (lsn !== null) this.#upkeep?.onStored(lsn);
  }

  report(): TaskReport {
    const isHeld = this.#createsSinceMs !== null && performance.now() - this.#createsSinceMs > slotMsNoticed;
    const notice = isHeld
      ? "The replication slot can begin only when all transactions that are open in the database now have ended. pg_stat_activity shows them."
      : null;
    const kept = this.#upkeep?.report() ?? keptLogReport(this.#slot, this.#slotFacts);
    return { ...kept, notice: notice ?? kept.notice };
  }

  async close(): Promise<void> {
    await this.#disconnect();
    if (this.#options.isDryRun === true || !isOn(this.#options.config, "slot.drop.on.stop")) return;
    await this.#withSession((session) => this.#dropSlot(session));
  }

  /** Drops the replication slot. It may still be in use for a moment, until the server notices that the connection is closed, so there are several attempts. */
  async #dropSlot(session: Session): Promise<void> {
    for (const endMs = performance.now() + slotReleaseMsMax; ; await sleep(systemTimers, slotReleaseCheckMs))
      try {
        await session.query("SELECT pg_drop_replication_slot($1)", [this.#slot]);
        return;
      } catch (error) {
        if (!(error instanceof RetriableError) || performance.now() > endMs) throw error;
      }
  }

  async #disconnect(): Promise<void> {
    const session = this.#session;
    const replication = this.#replication;
    this.#upkeep = null;
    this.#slotFacts = null;
    this.#session = null;
    this.#replication = null;
    await Promise.all([session?.close(), replication === null ? null : endClient(replication)]);
  }
}
