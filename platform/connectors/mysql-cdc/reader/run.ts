// One run of the connector, which lasts as long as its connections: finds out where to begin, takes a snapshot if one is needed, and then follows the binlog.

import type { Position } from "@blumfeld/connect";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { nextEpoch, uncheckedFailover } from "../../base/log-position.ts";
import { startMarking } from "../../base/marking.ts";
import {
  areMarksDeleted,
  IncrementalSnapshot,
  NamePatterns,
  openSignalChannels,
  type ReaderRun,
} from "../../cdc/index.ts";
import { type HistoryTopic, noHistory } from "../history/history-topic.ts";
import { GtidSources } from "../position/gtid-sources.ts";
import { originOf, originText } from "../position/log-origin.ts";
import { LogPosition, type LogStart, readOffset } from "../position/log-position.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import { chunkSource } from "./chunk-source.ts";
import { CascadeWatch } from "./foreign-keys.ts";
import { heartbeats, positions } from "./heartbeats.ts";
import { logEndReader } from "./log-end.ts";
import { LogProgress } from "./log-progress.ts";
import { LogReader } from "./log-reader.ts";
import { explained, LogForked, LogRemoved } from "./problems.ts";
import { readAgain, tableRecordsOf } from "./read-again.ts";
import { type Common, type MysqlReaderOptions, RunParts } from "./run-parts.ts";
import { idOf, type SchemaStore } from "./schema-store.ts";
import { learnFacts, logProblems, type ServerFacts, serverName } from "./server-facts.ts";
import { forkOf, originAt, serverLog } from "./server-history.ts";
import type { Sessions } from "./sessions.ts";
import { Signals } from "./signals.ts";
import { Snapshot } from "./snapshot.ts";
import { currentStart } from "./snapshot-lock.ts";
import { planStart, type StartPlan } from "./snapshot-plan.ts";
import { findTables, readDefinitions } from "./snapshot-schema.ts";
import { streamLog } from "./stream.ts";

const signEveryMsMax = 10_000;
/** A quiet connector passes its marks with the server's heartbeat events, so it asks for them at least this often. */
const markSignMsMax = 2000;

interface Beginning {
  readonly start: LogStart;
  readonly offset: Position | null;
}

export class Run {
  /** How many seconds ago the change was made that was read last; 0 if the connector has read everything. Null until the connector reads the binlog. */
  delaySeconds: number | null = null;
  readonly #options: MysqlReaderOptions;
  readonly #run: ReaderRun;
  readonly #sessions: Sessions;
  readonly #topic: HistoryTopic;
  readonly #serverId: number;
  readonly #parts: RunParts;

  constructor(options: MysqlReaderOptions, run: ReaderRun, sessions: Sessions, topic: HistoryTopic, serverId: number) {
    this.#options = options;
    this.#run = run;
    this.#sessions = sessions;
    this.#topic = topic;
    this.#serverId = serverId;
    this.#parts = new RunParts(options, run, sessions, topic);
    run.resyncs.open(tableRecordsOf(this.#parts.records, this.#parts.source));
  }

  async read(hasStarted: boolean, at: { start: LogStart | null }): Promise<void> {
    const { config, settings } = this.#options;
    const { from } = this.#run;
    const control = await this.#sessions.connect();
    const facts = await learnFacts(control);
    const [problem] = logProblems(facts);
    if (problem !== undefined) throw new Error(problem);
    const store = this.#parts.storeFor(facts);
    const mode = settings.get("snapshot.mode").toLowerCase();
    const plan = planStart({ mode, offset: from, hasStarted, config });
    if (plan.snapshot === null && !plan.isFollowed) return this.#endEarly();
    if (!(await this.#topic.exists())) await this.#topic.create();
    const origin = from && originOf(from);
    const sentOrigin = this.#run.sent && originOf(this.#run.sent.offset);
    this.#parts.source.block.epoch = (sentOrigin ?? origin)?.epoch ?? 0;
    if ([origin, sentOrigin].some((each) => each && each.server !== serverName(facts))) this.#beginEpoch();
    const fork = from && (await this.#findFork(from, facts));
    const { offset, start } =
      fork === null
        ? await this.#begin(plan, control, facts, store)
        : { start: await this.#beginAfterGap(new LogForked(fork), plan, facts, store), offset: null };
    // A worker's connector often starts before its tables exist, but a SQL table stands for one that should be there.
    if (this.#options.history !== undefined && !store.catalog.tables.some((table) => store.reads(table)))
      this.#run.notices.set("tables", "No table that this user may read matches 'database-name' and 'table-name'.");
    if (!plan.isFollowed) return this.#endEarly();
    if (plan.snapshot !== null) await sleep(systemTimers, settings.get("streaming.delay.ms"), this.#run.signal);
    at.start = start;
    try {
      await this.#follow(facts, store, start, offset);
    } catch (error) {
      const removed = explained(error, start);
      if (!(removed instanceof LogRemoved)) throw error;
      const emptyStore = this.#parts.storeFor(facts);
      at.start = await this.#beginAfterGap(removed, { ...plan, snapshot: null }, facts, emptyStore);
      await this.#follow(facts, emptyStore, at.start, null);
    }
  }

  /** Checks the stored offset, and what a killed task has sent beyond it. A mere doubt never fails the task. */
  async #findFork(from: Position, facts: ServerFacts): Promise<string | null> {
    const { resyncs, sent } = this.#run;
    const log = serverLog(this.#sessions, facts);
    const sources = GtidSources.of(this.#options.config);
    const fork = (await forkOf(log, from, sources)) ?? (sent ? await forkOf(log, sent.offset, sources) : null);
    const former = originOf(from)?.server ?? serverName(facts);
    if (fork === null && facts.isMariadb && former !== serverName(facts))
      this.#options.logger.warn(
        { former, server: serverName(facts) },
        "this is another MariaDB server, and only its GTIDs can be checked; if the former one was restored, run blum verify",
      );
    const origin = sent?.isExact === false ? originOf(sent.offset) : null;
    if (fork !== null || origin === null || origin.server === serverName(facts)) return fork;
    if (resyncs.isAutomatic) return uncheckedFailover;
    await this.#parts.watch.onLogLost(uncheckedFailover);
    return null;
  }

  /** Reports a lost binlog. Takes a new snapshot into the empty `store` if the settings allow that, or else throws. */
  async #beginAfterGap(error: LogRemoved, plan: StartPlan, facts: ServerFacts, store: SchemaStore): Promise<LogStart> {
    const { connected, from, resyncs } = this.#run;
    const goesOn = resyncs.isAutomatic || plan.isRepeatedWithoutLog || plan.snapshot !== null;
    const reason = error instanceof LogForked ? error.reason : "the server has removed the binlog that came next";
    await this.#parts.watch.onLogLost(
      goesOn ? reason : `${reason}. The connector continues with blumfeld.resync.mode=auto`,
    );
    if (!goesOn) throw error;
    this.#options.logger.warn({ error }, `${reason}, so the connector takes a new snapshot`);
    connected();
    // Without an origin, a binlog that was reset looks like one that was removed.
    if (error instanceof LogForked || (from !== null && originOf(from) === null)) this.#beginEpoch();
    // In the automatic mode each table is read afterwards, with a truncate record.
    const hasRows = !resyncs.isAutomatic && plan.snapshot?.hasRows !== false;
    const snapshot = new Snapshot({ ...this.#parts.snapshotOptions(facts, store), followsGap: true });
    return snapshot.read(hasRows ? this.#rowsOf() : null);
  }

  /** Tells the sinks that the next records are later than all before, although their positions may be lower. */
  #beginEpoch(): void {
    const { block } = this.#parts.source;
    block.epoch = nextEpoch(block.epoch, this.#options.nowMs());
  }

  /** An offset without an origin on this server gets `end`, the binlog's end, until the next transaction is read. */
  async #originFor(offset: Position | null, end: LogStart, facts: ServerFacts): Promise<string> {
    const stored = offset && originOf(offset);
    const { epoch } = this.#parts.source.block;
    if (stored?.server === serverName(facts)) return originText({ ...stored, epoch });
    return originAt(serverLog(this.#sessions, facts), end, epoch, stored?.gtid ?? null);
  }

  /**
   * Takes the snapshot if `plan` has one. Returns the position at which to begin in the binlog (`start`), and the stored offset that contains this position
   * (`offset`). `offset` is null after a snapshot, and if there was no stored offset.
   */
  async #begin(plan: StartPlan, control: ServerConnection, facts: ServerFacts, store: SchemaStore): Promise<Beginning> {
    const { connected, from } = this.#run;
    if (plan.snapshot !== null) {
      connected();
      await sleep(systemTimers, this.#options.settings.get("snapshot.delay.ms"), this.#run.signal);
      const rows = plan.snapshot.hasRows ? this.#rowsOf() : null;
      const start = await this.#snapshot(facts, store, from).read(rows);
      if (rows !== null && from?.snapshot === "INITIAL") await this.#parts.watch.onSnapshotRepeated(rows);
      return { start, offset: null };
    }
    const start = from === null ? await currentStart(control, facts) : readOffset(from);
    if (await store.restore(start)) {
      await this.#watchTables(control, facts, store);
      return { start, offset: from };
    }
    if (plan.isRepeatedWithoutLog) {
      this.#options.logger.warn({}, "the schema history is lost, so the connector takes a new snapshot");
      connected();
      await this.#parts.watch.onLogLost(
        "the schema history is lost, so the connector has skipped a part of the binlog",
      );
      return { start: await this.#snapshot(facts, store).read(this.#rowsOf()), offset: null };
    }
    await this.#recover(store, facts, start, plan.canReadDefinitionsAgain);
    await this.#parts.watch.begin(store.catalog.tables);
    return { start, offset: from };
  }

  /** Finds the tables that the settings have added. A history of only the captured tables gets their definitions. */
  async #watchTables(control: ServerConnection, facts: ServerFacts, store: SchemaStore): Promise<void> {
    const { config, nowMs } = this.#options;
    const { from } = this.#run;
    const defined = store.catalog.tables;
    const isPartial = ["tables", "databases"].some((part) =>
      /true/i.test(config[`schema.history.internal.store.only.captured.${part}.ddl`] ?? ""),
    );
    const isReadable = isPartial && from !== null && this.#parts.watch.hasOtherChoice;
    const lacking = (isReadable ? await findTables(control) : []).filter(
      (table) => this.#parts.choice.has(idOf(table)) && store.catalog.table(table) === null,
    );
    if (lacking.length > 0) {
      // Only the tables are taken over. The character sets of their databases may have been others at this offset.
      const reading = { facts, store: this.#parts.storeFor(facts, noHistory), wantsDatabases: false };
      const read = await readDefinitions(control, lacking, reading);
      for (const table of reading.store.catalog.tables) store.catalog.set(table);
      const created = read.filter(({ changes }) => changes[0]?.type === "CREATE");
      await store.record(created, from!, nowMs());
    }
    await this.#parts.watch.begin(defined, { undefinedTables: lacking.map(idOf) });
  }

  /**
   * `earlier`: the offset of records that were sent before this snapshot, if the binlog may still have what follows it.
   */
  #snapshot(facts: ServerFacts, store: SchemaStore, earlier: Position | null = null): Snapshot {
    return new Snapshot(this.#parts.snapshotOptions(facts, store, earlier));
  }

  #endEarly(): void {
    this.#run.connected();
    this.#options.logger.info({}, "snapshot.mode asks for no changes after the snapshot, so the connector is done");
  }

  /** The tables whose rows a snapshot reads (`snapshot.include.collection.list`). Empty patterns stand for all tables. */
  #rowsOf(): NamePatterns {
    return NamePatterns.of(this.#options.config["snapshot.include.collection.list"]);
  }

  async #recover(store: SchemaStore, facts: ServerFacts, start: LogStart, canReadAgain: boolean): Promise<void> {
    const { from } = this.#run;
    const at = from ?? new LogPosition(start, facts.isMariadb).offset(Math.floor(this.#options.nowMs() / 1000));
    if (canReadAgain) return this.#snapshot(facts, store).recoverDefinitions(at);
    const topic = this.#options.settings.get("schema.history.internal.kafka.topic");
    throw new Error(
      `the topic ${topic} has no definitions of tables for the stored offset; if no table was altered since then, set snapshot.mode=recovery for one start, else delete the connector's offsets for a new snapshot`,
    );
  }

  /** Follows the binlog from `start`. `offset`: the stored offset from which `start` comes; null after a snapshot, or if nothing is stored. */
  async #follow(facts: ServerFacts, store: SchemaStore, start: LogStart, offset: Position | null): Promise<void> {
    const { config, logger, settings } = this.#options;
    const common = this.#parts.common(facts, store);
    const failure = { error: null as unknown };
    const connection = await this.#sessions.connect();
    const sources = GtidSources.of(config);
    const end = await currentStart(connection, facts);
    const origin = start.origin ?? (await this.#originFor(offset, end, facts));
    const wanted = { ...(sources?.startAt(start, end.gtids) ?? start), origin };
    const { choice, watch } = this.#parts;
    const cascades = new CascadeWatch({ server: this.#sessions, facts, choice, watch, notices: this.#run.notices });
    await cascades.begin(connection);
    const fail = (error: unknown): void => {
      failure.error = error;
      connection.close();
    };
    const signals = this.#signals(common, fail);
    const reader = new LogReader(
      { ...this.#parts.logOptions(facts, store), formats: common.formats, signals, watch, cascades },
      wanted,
      offset,
    );
    this.#parts.records.startAt(offset ?? reader.position.offset(Math.floor(this.#options.nowMs() / 1000)));
    const { takeMark, ...listeners } = this.#attach(reader, common, signals, fail);
    const channels = openSignalChannels({
      ownerLogin: this.#options.ownerLogin,
      config,
      logger,
      fail,
      onSignal: async (row) => signals?.answer(row),
    });
    const heartbeatMs = settings.get("heartbeat.interval.ms");
    const signEveryMs = Math.min(signEveryMsMax, heartbeatMs || signEveryMsMax);
    const stopMarking = startMarking(logger, takeMark);
    try {
      await streamLog({
        connection,
        facts,
        start: wanted,
        serverId: this.#serverId,
        wantsStatements: settings.get("include.query"),
        signEveryMs: Math.min(signEveryMs, markSignMsMax),
        silenceMsMax: Math.max(settings.get("connect.keep.alive.interval.ms"), signEveryMs * 3),
        reader,
        logger,
        ...listeners,
      });
    } catch (error) {
      throw failure.error ?? error;
    } finally {
      stopMarking();
      this.#run.resyncs.detach();
      await channels.close();
      await reader.close();
    }
  }

  /** Lets tables be read again beside the binlog. Returns what the binlog's stream has to call. */
  #attach(reader: LogReader, { facts, store }: Common, signals: Signals | null, fail: (error: unknown) => void) {
    const { nowMs, settings } = this.#options;
    const { connected, onComplete, queue, resyncs } = this.#run;
    const { records } = this.#parts;
    const progress = new LogProgress(reader, facts.isMariadb);
    const options = this.#parts.snapshotOptions(facts, store);
    const parts = { options, progress, scratchStore: () => this.#parts.storeFor(facts, noHistory) };
    const heartbeat = heartbeats({ reader, records, queue, sessions: this.#sessions, settings, nowMs });
    const position = positions({ reader, records, queue, nowMs });
    queue.lastOffset ??= records.lastOffset;
    resyncs.attach({ read: (id, reading) => readAgain(parts, id, reading), fail });
    const readEnd = logEndReader(this.#sessions, facts);
    return {
      takeMark: async (): Promise<void> => {
        const timeMs = nowMs();
        progress.marks.add({ timeMs, end: await readEnd() });
      },
      onEvents: (): void => {
        connected();
        progress.onEvents();
      },
      onPause: (): Promise<void> | null => {
        const { newestSeconds } = reader;
        this.delaySeconds = newestSeconds === null ? 0 : Math.max(0, Math.round(nowMs() / 1000) - newestSeconds);
        progress.onPause();
        const passedMs = progress.passedMs();
        if (passedMs !== null && signals?.isSnapshotRunning !== true) onComplete(passedMs);
        return heartbeat() ?? position();
      },
    };
  }

  #signals(common: Common, fail: (error: unknown) => void): Signals | null {
    const { config, logger, nowMs, settings } = this.#options;
    const table = this.#parts.signalTable(common.facts);
    if (table === null) return null;
    const source = chunkSource({
      sessions: this.#sessions,
      store: common.store,
      formats: common.formats,
      isCaptured: (definition) => this.#parts.choice.has(idOf(definition)),
      signalTable: table,
      areMarksDeleted: areMarksDeleted(config),
      queryTimeout: common.facts.isMariadb
        ? `max_statement_time=${settings.get("database.query.timeout.ms") / 1000}`
        : `max_execution_time=${settings.get("database.query.timeout.ms")}`,
      nowMs,
    });
    const rowsMax = settings.get("incremental.snapshot.chunk.size");
    const snapshot = new IncrementalSnapshot({ source, formats: this.#parts.records.formats, rowsMax, logger, fail });
    this.#parts.records.positions.push(() => snapshot.position());
    if (this.#run.from !== null) snapshot.restore(this.#run.from);
    this.#run.signal.addEventListener("abort", () => snapshot.close(), { once: true });
    return new Signals(table, snapshot, logger);
  }
}
