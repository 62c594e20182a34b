// Makes the parts of a run from the connector's settings: the schema store, and the options of snapshots and of the
// binlog's reader.
import { type Config, javaRegExp, type OwnerLogin, type Position } from "@blumfeld/connect";
import type { Logger } from "@blumfeld/core/base";
import {
  ChangeRecords,
  ColumnRules,
  type Loss,
  type ReaderRun,
  SchemaChangeRecords,
  splitPatterns,
  TableChoice,
  tableText,
} from "../../cdc/index.ts";
import { type HistoryTopic, noHistory } from "../history/history-topic.ts";
import { GtidSources } from "../position/gtid-sources.ts";
import type { Login } from "../protocol/login.ts";
import { ServerCharacterSets } from "../values/server-character-sets.ts";
import { RowFormats } from "../values/table-format.ts";
import { valueModes } from "../values/value-modes.ts";
import type { FailureMode } from "./failure.ts";
import type { LogReaderOptions } from "./log-reader.ts";
import { findValues } from "./missing-values.ts";
import { searchPrepared } from "./prepared-search.ts";
import { sendRemovals } from "./removals.ts";
import { idOf, isBuiltIn, SchemaStore } from "./schema-store.ts";
import { dialectOf, type ServerFacts } from "./server-facts.ts";
import type { Sessions } from "./sessions.ts";
import type { MysqlSettings } from "./settings.ts";
import type { SnapshotOptions } from "./snapshot.ts";
import { SourceFields } from "./source-fields.ts";
import { StoredPrograms } from "./stored-programs.ts";
import { TableWatch } from "./table-watch.ts";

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

const processing = "event.processing.failure.handling.mode";
const deserialization = "event.deserialization.failure.handling.mode";

export type Common = Pick<SnapshotOptions, keyof LogReaderOptions & keyof SnapshotOptions>;

export class RunParts {
  readonly choice: TableChoice;
  readonly source: SourceFields;
  readonly records: ChangeRecords;
  readonly watch: TableWatch;
  readonly #options: MysqlReaderOptions;
  readonly #run: ReaderRun;
  readonly #sessions: Sessions;
  readonly #topic: HistoryTopic;
  readonly #partition: Position;
  readonly #skipped: ReadonlySet<string>;
  readonly #schemaRecords: SchemaChangeRecords | null;

  constructor(options: MysqlReaderOptions, run: ReaderRun, sessions: Sessions, topic: HistoryTopic) {
    const { config, connector, settings } = options;
    this.#options = options;
    this.#run = run;
    this.#sessions = sessions;
    this.#topic = topic;
    this.#partition = { server: settings.get("topic.prefix") };
    this.choice = new TableChoice({ config, namespaceWord: "database", isBuiltIn });
    this.source = new SourceFields(connector, settings.get("topic.prefix"));
    this.watch = new TableWatch(run.resyncs, this.choice, config, connector);
    const skipped = config["skipped.operations"];
    this.#skipped = new Set(skipped?.split(",").map((each) => each.trim()));
    // Rows are skipped by their events, before they become records.
    this.records = this.#recordsWith(
      skipped === undefined ? {} : { "skipped.operations": this.#skipped.has("t") ? "t" : "none" },
    );
    this.#schemaRecords = settings.get("include.schema.changes")
      ? new SchemaChangeRecords(this.records, connector, this.source.block.schema)
      : null;
  }

  #recordsWith(settings: Config): ChangeRecords {
    const { config, nowNs, task } = this.#options;
    return new ChangeRecords({
      config: { ...config, ...settings },
      notices: this.#run.notices,
      source: this.source.block,
      task,
      partition: this.#partition,
      nowNs,
    });
  }

  storeFor(facts: ServerFacts, topic = this.#topic): SchemaStore {
    const { settings } = this.#options;
    const prefix = "schema.history.internal.store.only.captured";
    return new SchemaStore({
      topic,
      partition: this.#partition,
      choice: this.choice,
      signalTable: this.signalTable(facts),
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

  signalTable(facts: ServerFacts): string | null {
    const table = this.#options.settings.get("signal.data.collection")?.[0] ?? null;
    return hasLowerCaseNames(facts) ? (table?.toLowerCase() ?? null) : table;
  }

  #formats(facts: ServerFacts): RowFormats {
    const { config } = this.#options;
    const characterSets = new ServerCharacterSets((sql) => this.#sessions.query(sql));
    const modes = { ...valueModes(config, facts.isMariadb), characterSets };
    const lose = (loss: Loss): void => this.#run.notices.lose(loss);
    const rules = new ColumnRules(config);
    // A user who has written these settings has asked for negative numbers, or for nulls.
    const acceptsNegative = Boolean(config["bigint.unsigned.handling.mode"]?.trim());
    const acceptsNull = /^\s*convert_?to_?null\s*$/i.test(config["database.zeroDateTimeBehavior"] ?? "");
    return new RowFormats(modes, {
      onNegative: acceptsNegative ? undefined : lose,
      onInvalidDate(loss, id, column) {
        if (!acceptsNull && rules.includes(id, column)) lose(loss);
      },
    });
  }

  /** The options that the snapshot and the reader of the binlog have in common. */
  common(facts: ServerFacts, store: SchemaStore): Common {
    const { logger, nowMs, settings } = this.#options;
    return {
      facts,
      store,
      logger,
      nowMs,
      choice: this.choice,
      columns: new ColumnRules(this.#options.config),
      formats: this.#formats(facts),
      source: this.source,
      records: this.records,
      schemaRecords: this.#schemaRecords,
      hasComments: settings.get("include.schema.comments"),
      queue: this.#run.queue,
    };
  }

  /**
   * `earlier`: the offset of records that were sent before this snapshot, if the binlog may still have what follows it.
   */
  snapshotOptions(facts: ServerFacts, store: SchemaStore, earlier: Position | null = null): SnapshotOptions {
    const { config, settings } = this.#options;
    const prefix = "schema.history.internal.store.only.captured";
    return {
      ...this.common(facts, store),
      sessions: this.#sessions,
      isUnlocked: settings.get("snapshot.locking.mode").toLowerCase() === "none",
      isLockKept: settings.get("snapshot.locking.mode").toLowerCase() === "extended",
      sendRemovals: async (tables, end) => {
        if (earlier === null) return;
        const past = this.storeFor(facts, { ...noHistory, read: () => this.#topic.read() });
        const records = this.#recordsWith({ "provide.transaction.metadata": "false" });
        await sendRemovals(this.#sessions, { ...this.logOptions(facts, past), records }, { earlier, end, tables });
      },
      onTables: async (tables) => {
        if (this.#options.isDryRun === true) return;
        await this.watch.begin(store.catalog.tables, { isSnapshot: true });
        for (const table of tables) this.#run.notices.repair(tableText(idOf(table)), "rows");
      },
      lockTimeoutMs: settings.get("snapshot.lock.timeout.ms"),
      wantsAllDefinitions: !settings.get(`${prefix}.tables.ddl`),
      order: settings.get("snapshot.tables.order.by.row.count").toLowerCase() as "disabled",
      queryOf: (table) => config[`snapshot.select.statement.overrides.${table}`],
    };
  }

  logOptions(facts: ServerFacts, store: SchemaStore): LogReaderOptions {
    const { config, settings } = this.#options;
    return {
      ...this.common(facts, store),
      notify: (notice) => this.#run.notices.set(notice, notice),
      lose: (loss) => this.#run.notices.lose(loss),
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
}

function failureMode(text: string): FailureMode {
  const mode = text.toLowerCase();
  return mode === "fail" || mode === "warn" ? mode : "skip";
}

const hasLowerCaseNames = ({ variables }: ServerFacts): boolean =>
  (variables.get("lower_case_table_names") ?? "0") !== "0";
