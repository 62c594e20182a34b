// One run of the connector, which lasts as long as its connections: finds out where to begin, takes a snapshot if one is needed, and then follows the binlog.

import { type Config, javaRegExp, type OwnerLogin, type Position } from "@blumfeld/connect";
import { type Logger, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import {
  areMarksDeleted,
  type BinaryMode,
  ChangeRecords,
  ColumnRules,
  type DecimalMode,
  heartbeatRecord,
  IncrementalSnapshot,
  NamePatterns,
  openSignalChannels,
  type ReaderRun,
  SchemaChangeRecords,
  splitPatterns,
  TableChoice,
  type TimePrecisionMode,
} from "../../cdc/index.ts";
import { type HistoryTopic, noHistory } from "../history/history-topic.ts";
import { GtidSources } from "../position/gtid-sources.ts";
import { LogPosition, type LogStart, readOffset } from "../position/log-position.ts";
import type { ServerConnection } from "../protocol/connection.ts";
import type { Login } from "../protocol/login.ts";
import { ServerCharacterSets } from "../values/server-character-sets.ts";
import { RowFormats } from "../values/table-format.ts";
import { chunkSource } from "./chunk-source.ts";
import type { FailureMode } from "./failure.ts";
import { cascadeProblem, cascadeStep } from "./foreign-keys.ts";
import { LogReader, type LogReaderOptions } from "./log-reader.ts";
import { findValues } from "./missing-values.ts";
import { searchPrepared } from "./prepared-search.ts";
import { explained, LogRemoved } from "./problems.ts";
import { sendRemovals } from "./removals.ts";
import { idOf, isBuiltIn, SchemaStore } from "./schema-store.ts";
import { dialectOf, learnFacts, logProblems, type ServerFacts } from "./server-facts.ts";
import type { Sessions } from "./sessions.ts";
import type { MysqlSettings } from "./settings.ts";
import { Signals } from "./signals.ts";
import { Snapshot, type SnapshotOptions } from "./snapshot.ts";
import { currentStart } from "./snapshot-lock.ts";
import { planStart, type StartPlan } from "./snapshot-plan.ts";
import { SourceFields } from "./source-fields.ts";
import { StoredPrograms } from "./stored-programs.ts";
import { streamLog } from "./stream.ts";

export interface MysqlReaderOptions {
  readonly connector: "mysql" | "mariadb";
  readonly config: Config;
  readonly ownerLogin?: OwnerLogin | undefined;
  readonly settings: MysqlSettings;
  readonly login: Login;
  readonly task: number;
  /** If true, the schema history topic is neither read nor written. */
  readonly isDryRun?: boolean;
  /** Keeps the schema history in place of the Kafka topic. */
  readonly history?: HistoryTopic | undefined;
  readonly logger: Logger;
  readonly nowMs: () => number;
  readonly nowNs: () => bigint;
}

/**
 * If the connector's tables do not change and `heartbeat.interval.ms` is not set, a heartbeat is still written this often, so that the stored offset stays
 * recent. The server removes old parts of its binlog. If the stored offset were in such a part, the connector could not continue after a restart.
 */
const idlePositionMs = 300_000;
const signEveryMsMax = 10_000;

const processing = "event.processing.failure.handling.mode";
const deserialization = "event.deserialization.failure.handling.mode";

type Common = Pick<SnapshotOptions, keyof LogReaderOptions & keyof SnapshotOptions>;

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
  readonly #partition: Position;
  readonly #choice: TableChoice;
  readonly #source: SourceFields;
  readonly #records: ChangeRecords;
  readonly #skipped: ReadonlySet<string>;
  readonly #schemaRecords: SchemaChangeRecords | null;

  constructor(options: MysqlReaderOptions, run: ReaderRun, sessions: Sessions, topic: HistoryTopic, serverId: number) {
    const { config, connector, settings } = options;
    this.#options = options;
    this.#run = run;
    this.#sessions = sessions;
    this.#topic = topic;
    this.#serverId = serverId;
    this.#partition = { server: settings.get("topic.prefix") };
    this.#choice = new TableChoice({ config, namespaceWord: "database", isBuiltIn });
    this.#source = new SourceFields(connector, settings.get("topic.prefix"));
    const skipped = config["skipped.operations"];
    this.#skipped = new Set(skipped?.split(",").map((each) => each.trim()));
    // Rows are skipped by their events, before they become records.
    this.#records = this.#recordsWith(
      skipped === undefined ? {} : { "skipped.operations": this.#skipped.has("t") ? "t" : "none" },
    );
    this.#schemaRecords = settings.get("include.schema.changes")
      ? new SchemaChangeRecords(this.#records, connector, this.#source.block.schema)
      : null;
  }

  #recordsWith(settings: Config): ChangeRecords {
    const { config, nowNs, task } = this.#options;
    return new ChangeRecords({
      config: { ...config, ...settings },
      notices: this.#run.notices,
      source: this.#source.block,
      task,
      partition: this.#partition,
      nowNs,
    });
  }

  async read(hasStarted: boolean, at: { start: LogStart | null }): Promise<void> {
    const { logger, settings } = this.#options;
    const control = await this.#sessions.connect();
    const facts = await learnFacts(control);
    const [problem] = logProblems(facts);
    if (problem !== undefined) throw new Error(problem);
    const cascades = await cascadeProblem(control, facts, (table) => this.#choice.has(idOf(table)));
    this.#run.notices.set("foreign keys", cascades === null ? null : `${cascades}. ${cascadeStep}`);
    const store = this.#storeFor(facts);
    const mode = settings.get("snapshot.mode").toLowerCase();
    const plan = planStart({ mode, offset: this.#run.from, hasStarted, config: this.#options.config });
    if (plan.snapshot === null && !plan.isFollowed) return this.#endEarly();
    if (!(await this.#topic.exists())) await this.#topic.create();
    const { offset, start } = await this.#begin(plan, control, facts, store);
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
      if (!(removed instanceof LogRemoved) || !plan.isRepeatedWithoutLog) throw error;
      logger.warn({ error: removed }, "the binlog that comes next was removed, so the connector takes a new snapshot");
      at.start = await this.#snapshot(facts, store).read(this.#rowsOf());
      await this.#follow(facts, store, at.start, null);
    }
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
      return { start: await this.#snapshot(facts, store, from).read(rows), offset: null };
    }
    const start = from === null ? await currentStart(control, facts) : readOffset(from);
    if (await store.restore(start)) return { start, offset: from };
    if (plan.isRepeatedWithoutLog) {
      this.#options.logger.warn({}, "the schema history is lost, so the connector takes a new snapshot");
      connected();
      return { start: await this.#snapshot(facts, store).read(this.#rowsOf()), offset: null };
    }
    await this.#recover(store, facts, start, plan.canReadDefinitionsAgain);
    return { start, offset: from };
  }

  #endEarly(): void {
    this.#run.connected();
    this.#options.logger.info({}, "snapshot.mode asks for no changes after the snapshot, so the connector is done");
  }

  #storeFor(facts: ServerFacts, topic = this.#topic): SchemaStore {
    const { settings } = this.#options;
    const prefix = "schema.history.internal.store.only.captured";
    return new SchemaStore({
      topic,
      partition: this.#partition,
      choice: this.#choice,
      signalTable: this.#signalTable(facts),
      isMariadb: facts.isMariadb,
      hasLowerCaseNames: hasLowerCaseNames(facts),
      charsetNow: (name) => facts.databases?.get(name)?.[0],
      onlyCaptured: settings.get(`${prefix}.tables.ddl`)
        ? "tables"
        : settings.get(`${prefix}.databases.ddl`)
          ? "databases"
          : null,
    });
  }

  #signalTable(facts: ServerFacts): string | null {
    const table = this.#options.settings.get("signal.data.collection")?.[0] ?? null;
    return hasLowerCaseNames(facts) ? (table?.toLowerCase() ?? null) : table;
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

  #formats(facts: ServerFacts): RowFormats {
    const { settings } = this.#options;
    return new RowFormats({
      isMariadb: facts.isMariadb,
      decimals: settings.get("decimal.handling.mode").toLowerCase() as DecimalMode,
      hasPreciseBigints: settings.get("bigint.unsigned.handling.mode").toLowerCase() === "precise",
      times: settings.get("time.precision.mode").toLowerCase() as TimePrecisionMode,
      binary: settings.get("binary.handling.mode").toLowerCase() as BinaryMode,
      characterSets: new ServerCharacterSets((sql) => this.#sessions.query(sql)),
    });
  }

  /** The options that the snapshot and the reader of the binlog have in common. */
  #common(facts: ServerFacts, store: SchemaStore): Common {
    const { logger, nowMs, settings } = this.#options;
    return {
      facts,
      store,
      logger,
      nowMs,
      choice: this.#choice,
      columns: new ColumnRules(this.#options.config),
      formats: this.#formats(facts),
      source: this.#source,
      records: this.#records,
      schemaRecords: this.#schemaRecords,
      hasComments: settings.get("include.schema.comments"),
      queue: this.#run.queue,
    };
  }

  /** `earlier`: the offset of records that were sent before this snapshot, if the binlog may still have what follows it. */
  #snapshot(facts: ServerFacts, store: SchemaStore, earlier: Position | null = null): Snapshot {
    const { config, settings } = this.#options;
    const prefix = "schema.history.internal.store.only.captured";
    return new Snapshot({
      ...this.#common(facts, store),
      sessions: this.#sessions,
      isUnlocked: settings.get("snapshot.locking.mode").toLowerCase() === "none",
      isLockKept: settings.get("snapshot.locking.mode").toLowerCase() === "extended",
      sendRemovals: async (tables, end) => {
        if (earlier === null) return;
        const past = this.#storeFor(facts, { ...noHistory, read: () => this.#topic.read() });
        const records = this.#recordsWith({ "provide.transaction.metadata": "false" });
        await sendRemovals(this.#sessions, { ...this.#logOptions(facts, past), records }, { earlier, end, tables });
      },
      lockTimeoutMs: settings.get("snapshot.lock.timeout.ms"),
      wantsAllDefinitions: !settings.get(`${prefix}.tables.ddl`),
      order: settings.get("snapshot.tables.order.by.row.count").toLowerCase() as "disabled",
      queryOf: (table) => config[`snapshot.select.statement.overrides.${table}`],
    });
  }

  #logOptions(facts: ServerFacts, store: SchemaStore): LogReaderOptions {
    const { config, settings } = this.#options;
    return {
      ...this.#common(facts, store),
      notify: (notice) => this.#run.notices.set(notice, notice),
      signals: null,
      skipped: this.#skipped,
      hasQueries: settings.get("include.query"),
      onFailure: failureMode(settings.get(config[deserialization] === undefined ? processing : deserialization)),
      onUnknownTable: failureMode(settings.get("inconsistent.schema.handling.mode")),
      skipsUnreadableStatements: settings.get("schema.history.internal.skip.unparseable.ddl"),
      sources: settings.get("gtid.source.filter.dml.events") ? GtidSources.of(config) : null,
      ignoredStatements: splitPatterns(settings.get("schema.history.internal.ddl.filter")).map((source) =>
        javaRegExp(`(?is)${source}`, { isWhole: true }),
      ),
      heldEventsMax: settings.get("binlog.buffer.size"),
      searchPrepared: (search) => searchPrepared(this.#sessions, facts, search),
      findValues: (search) => findValues(this.#sessions, facts, search),
      programs: new StoredPrograms((sql) => this.#sessions.query(sql), store.catalog, dialectOf(facts, 0n)),
    };
  }

  /** Follows the binlog from `start`. `offset`: the stored offset from which `start` comes; null after a snapshot, or if nothing is stored. */
  async #follow(facts: ServerFacts, store: SchemaStore, start: LogStart, offset: Position | null): Promise<void> {
    const { config, logger, settings } = this.#options;
    const common = this.#common(facts, store);
    const failure = { error: null as unknown };
    const connection = await this.#sessions.connect();
    const sources = GtidSources.of(config);
    const wanted = sources?.startAt(start, (await currentStart(connection, facts)).gtids) ?? start;
    const fail = (error: unknown): void => {
      failure.error = error;
      connection.close();
    };
    const signals = this.#signals(common, fail);
    const reader = new LogReader(
      { ...this.#logOptions(facts, store), formats: common.formats, signals },
      wanted,
      offset,
    );
    this.#records.startAt(offset ?? reader.position.offset(Math.floor(this.#options.nowMs() / 1000)));
    const channels = openSignalChannels({
      ownerLogin: this.#options.ownerLogin,
      config,
      logger,
      fail,
      onSignal: async (row) => signals?.answer(row),
    });
    const heartbeatMs = settings.get("heartbeat.interval.ms");
    const signEveryMs = Math.min(signEveryMsMax, heartbeatMs || signEveryMsMax);
    try {
      await streamLog({
        connection,
        facts,
        start: wanted,
        serverId: this.#serverId,
        wantsStatements: settings.get("include.query"),
        signEveryMs,
        silenceMsMax: Math.max(settings.get("connect.keep.alive.interval.ms"), signEveryMs * 3),
        reader,
        logger,
        onPause: this.#heartbeats(reader),
        onStart: this.#run.connected,
      });
    } catch (error) {
      throw failure.error ?? error;
    } finally {
      await channels.close();
      await reader.close();
    }
  }

  #signals(common: Common, fail: (error: unknown) => void): Signals | null {
    const { config, logger, nowMs, settings } = this.#options;
    const table = this.#signalTable(common.facts);
    if (table === null) return null;
    const source = chunkSource({
      sessions: this.#sessions,
      store: common.store,
      formats: common.formats,
      isCaptured: (definition) => this.#choice.has(idOf(definition)),
      signalTable: table,
      areMarksDeleted: areMarksDeleted(config),
      queryTimeout: common.facts.isMariadb
        ? `max_statement_time=${settings.get("database.query.timeout.ms") / 1000}`
        : `max_execution_time=${settings.get("database.query.timeout.ms")}`,
      nowMs,
    });
    const rowsMax = settings.get("incremental.snapshot.chunk.size");
    const snapshot = new IncrementalSnapshot({ source, formats: this.#records.formats, rowsMax, logger, fail });
    this.#records.positions.push(() => snapshot.position());
    if (this.#run.from !== null) snapshot.restore(this.#run.from);
    this.#run.signal.addEventListener("abort", () => snapshot.close(), { once: true });
    return new Signals(table, snapshot, logger);
  }

  /**
   * Returns a function that writes a heartbeat when one is due; call it whenever a part of the binlog is done. Without `heartbeat.interval.ms`, a heartbeat is
   * due only if the binlog has grown for a while without a record for the connector to write. The heartbeat then moves the stored offset forward. Otherwise,
   * the server could remove the part of the binlog in which the connector would continue after a restart.
   */
  #heartbeats(reader: LogReader): () => Promise<void> | null {
    const { nowMs, settings } = this.#options;
    const wantedMs = settings.get("heartbeat.interval.ms");
    const action = settings.get("heartbeat.action.query") ?? "";
    let lastMs = nowMs();
    let { lastOffset } = reader;
    return () => {
      const { newestSeconds } = reader;
      this.delaySeconds = newestSeconds === null ? 0 : Math.max(0, Math.round(nowMs() / 1000) - newestSeconds);
      if (nowMs() - lastMs < (wantedMs || idlePositionMs) || !reader.hasCaughtUp) return null;
      lastMs = nowMs();
      const isIdle = lastOffset === reader.lastOffset && reader.position.hasMoved;
      lastOffset = reader.lastOffset;
      if (wantedMs === 0 && !isIdle) return null;
      const offset = this.#records.place(reader.position.offset(Math.floor(lastMs / 1000)));
      const record = heartbeatRecord(this.#records.names, { partition: this.#partition, offset }, lastMs);
      const wait = this.#run.queue.add([record], 512);
      return action === "" ? wait : this.#sessions.query(action).then(() => {});
    };
  }
}

function failureMode(text: string): FailureMode {
  const mode = text.toLowerCase();
  return mode === "fail" || mode === "warn" ? mode : "skip";
}

const hasLowerCaseNames = ({ variables }: ServerFacts): boolean =>
  (variables.get("lower_case_table_names") ?? "0") !== "0";
