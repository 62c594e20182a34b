// Keeps the topics of a connector equal to their tables where the log alone does not. The connector for a database
// reports what it finds. This class raises the notices, and reads tables again, one at a time, beside the log.
//
// A *reading* is one such resync of one table. These are its states, as `list` shows them:
//
//   (none) → waiting: a user has asked for it, or `report` has found a new table or a loss
//   waiting → reading: it is the first in line, and the table's changes begin to be held back for its snapshot
//   reading → waiting: it gives way to a migration, the connection is lost, or the task restarts; it begins again
//   reading → done, failed: it has ended, and Kafka has stored the offset that says so
//   waiting → failed: an error came before the snapshot
//
// A *loss* is a way in which a topic differs from its table, and users see it as a notice. A reading begins with a
// *truncate record*, which tells the sinks to empty their copies of the table, unless it is *rows only*. A known table
// whose `shape` (its definition) is null is no longer captured.
import { randomUUID } from "node:crypto";
import {
  type Config,
  type Position,
  type ResyncProgress,
  type ResyncRefusal,
  type ResyncRequest,
  RetriableError,
  type SourceDestinations,
  type SourceRecord,
  type TableResyncs,
} from "@blumfeld/connect";
import { assert, type Logger, within } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { resyncIdOf } from "../../base/log-position.ts";
import { selectsRows } from "../../base/resync-end.ts";
import { NamePatterns } from "../choice/patterns.ts";
import { isResyncAutomatic } from "../settings/resync-mode.ts";
import { rowSettingsText } from "../settings/row-settings-text.ts";
import { type TableId, tableText } from "../table.ts";
import type { Notices } from "../task/notices.ts";
import type { RecordQueue } from "../task/record-queue.ts";
import { CaptureState, capturedIn, type KnownTables, type PlannedReading } from "./capture-state.ts";
import { keptByTruncate, type Loss, rowsRepeated, staleRows } from "./losses.ts";
import { formerTablesOf, heirOf, type Naming, nameClashes } from "./name-clashes.ts";
import { type Obstacle, obstacleOf } from "./obstacles.ts";
import { StateMarks } from "./state-marks.ts";
import { lacksValues, TableReading } from "./table-reading.ts";

export { capturedIn, type KnownTable, type KnownTables } from "./capture-state.ts";

/** How the connector for a database names its records. */
export interface TableRecords extends Naming {
  readonly partition: Position;
  /** A truncate record of the table that is never sent. It shows what the transforms would do with one. */
  sampleTruncate(table: TableId): SourceRecord;
}

export interface TableSource {
  /** Takes the steps of the reading. Of a table that does not exist, it sends only the truncate record. */
  read(table: TableId, reading: TableReading): Promise<void>;
  /** Called with a RetriableError of `read`. The connector then connects again, and the reading begins again. */
  fail(error: unknown): void;
}

/** What the connector for a database has found out about its tables. */
export interface Findings {
  readonly known?: KnownTables;
  readonly losses?: readonly Loss[];
  /** The tables that are new in the capture, and may have rows that the log does not. */
  readonly joined?: readonly TableId[];
}

export interface ResyncsOptions {
  readonly config: Config;
  readonly from: Position | null;
  readonly queue: RecordQueue;
  readonly notices: Notices;
  /** Missing in a program that embeds the connector, and expects no rows after the snapshot. It gets only notices. */
  readonly destinations?: SourceDestinations | undefined;
  readonly logger?: Logger | undefined;
}

interface Active {
  readonly planned: PlannedReading;
  readonly topic: string;
  readonly reading: TableReading;
  /** The tables that are no longer captured, and whose rows the reading removes from its topic. */
  readonly formerTables: readonly string[];
}

/** How long `request` waits for Kafka to store a requested reading. */
const storeMsMax = 30_000;
/** The `about` of the notice that says that a table is being read again, or that this has failed. */
const aboutReading = "resync";

export class Resyncs implements TableResyncs {
  readonly isAutomatic: boolean;
  /** The settings that decide how rows look in records, as the connector remembers them with its tables. */
  readonly rowSettings: string;
  readonly #options: ResyncsOptions;
  readonly #state: CaptureState;
  readonly #marks: StateMarks;
  readonly #placeholder: string;
  #openedRecords: TableRecords | null = null;
  #attached: { readonly source: TableSource; readonly stop: AbortController } | null = null;
  #active: Active | null = null;
  /** The ids of readings whose end Kafka has not stored yet. */
  readonly #unstoredEnds = new Set<string>();
  /**
   * The planned readings that will send the effect of their table's changes anyway, by the tables' topics. Some of
   * these changes are dropped meanwhile; see `#divert`.
   */
  #covering = new Map<string, PlannedReading>();
  /** The id of the reading of which an earlier task may have sent rows. */
  readonly #interruptedId: string | undefined;

  constructor(options: ResyncsOptions) {
    this.#options = options;
    this.isAutomatic = options.destinations !== undefined && isResyncAutomatic(options.config);
    this.rowSettings = rowSettingsText(options.config, options.destinations?.workerConverters);
    this.#placeholder = options.config["unavailable.value.placeholder"] ?? "__debezium_unavailable_value";
    this.#state = new CaptureState(options.from);
    this.#marks = new StateMarks(options.queue, this.#state.fields());
    const [first] = this.#state.planned;
    // Before a new table's first row is sent, the notice that it has joined gives way to one about its reading.
    this.#interruptedId = first && !options.notices.has(joinedLoss(first.table)) ? first.id : undefined;
  }

  /** The tables as the connector last saw them. Null if it has never looked. */
  known<Shape>(): KnownTables<Shape> | null {
    return this.#state.known as KnownTables<Shape> | null;
  }

  /** Whether any reading is waiting or running. Changes from the log may then be held back or dropped. */
  get hasPlanned(): boolean {
    return this.#state.planned.length > 0;
  }

  /** Whether a reading of this table is waiting or running. */
  isPlanned(id: TableId): boolean {
    return this.#state.planned.some(({ table }) => tableText(table) === tableText(id));
  }

  /** Call this at the beginning of each run. */
  open(records: TableRecords): void {
    this.#openedRecords = records;
    this.#updateDetour();
  }

  /** Call this when the connector follows the log. Tables are read only from then on, and `source` reads them. */
  attach(source: TableSource): void {
    this.detach();
    this.#attached = { source, stop: new AbortController() };
    // A crash may have come between the end of a reading and the withdrawal of its notice.
    for (const ended of this.#state.ended) if (ended.state === "done") this.#withdrawReadingNotice(ended);
    this.#startNext();
  }

  /** Call this when the connector stops following the log. A running reading is aborted, and stays planned. */
  detach(cause = "a lost connection"): void {
    const active = this.#active;
    if (active?.reading.lockHolder.isRepeatable() === false)
      this.#options.notices.lose(rowsRepeated(active.planned.table, cause));
    this.#attached?.stop.abort();
    this.#attached = null;
    void this.#active?.reading.release();
    this.#active = null;
    this.#updateDetour();
  }

  /**
   * Raises the notices for the findings, plans the readings that repair them, and remembers the tables. Wait for this
   * before the next change of these tables is added to the queue.
   */
  async report({ joined = [], known, losses = [] }: Findings): Promise<void> {
    const before = this.#state.known;
    const current = known ?? before;
    // `joined` has the tables that are new in the capture. Some of them have returned: they were captured earlier.
    const joinedToRead = joined.filter((id) => this.#wantsRows(id));
    const returned = joinedToRead.filter((id) => before?.tables.get(tableText(id))?.shape === null);
    const allLosses = [...losses, ...returned.map(returnedLoss)];

    const readings = new Map(
      joinedToRead.map((id) => [tableText(id), plannedReading(id, { cause: "joined", isRowsOnly: true })]),
    );
    // With automatic resyncs, the tables with losses are read too, and each reading gets a truncate record if it can.
    if (this.isAutomatic) {
      const repairable = allLosses.filter(({ isBlocked }) => !isBlocked).map(({ table }) => table);
      for (const name of new Set([...readings.keys(), ...repairable])) {
        const table = current?.tables.get(name);
        if (table === undefined) continue;
        const id = heirOf(table.id, current, this.#records);
        const canTruncate = (await this.#obstacleOf(id, current)) === null;
        // Without a truncate record, the present rows of a captured table repair at least a part of the loss.
        const needsRows = table.shape !== null && !readings.has(name);
        if (canTruncate || needsRows)
          readings.set(tableText(id), plannedReading(id, { cause: "loss", isRowsOnly: !canTruncate }));
      }
    }

    const newlyCaptured = capturedIn(known).filter((id) => !before?.tables.get(tableText(id))?.shape);
    for (const loss of [...allLosses, ...joinedToRead.map(joinedLoss), ...this.#clashesOf(newlyCaptured, current)])
      this.#options.notices.lose(loss);
    // A program that embeds the connector has no `destinations`. It gets the notices, but no table is read again.
    if (this.#options.destinations !== undefined) for (const planned of readings.values()) this.#plan(planned);

    const hasChanged = known === undefined ? false : this.#state.remember(known);
    const isFirstReport = before === null && this.#options.queue.lastOffset !== null;
    if (isFirstReport || readings.size > 0 || allLosses.length > 0) void this.#save();
    else if (hasChanged) this.#saveWithNextRecord();
    this.#startNext();
  }

  /** Plans a reading that a user has asked for. Resolves when Kafka has stored the plan, or with a refusal. */
  async request({ isRowsOnly, table }: ResyncRequest): Promise<ResyncProgress | ResyncRefusal> {
    if (this.#attached === null || this.#options.queue.lastOffset === null) {
      const message =
        "The connector does not follow the database's log yet. Try again when its snapshot has ended, or see the status of its task.";
      return { reason: "not now", message };
    }
    const named = this.#tableNamed(table);
    if ("reason" in named) return named;
    const id = isRowsOnly ? named : heirOf(named, this.#state.known, this.#records);
    const obstacle = isRowsOnly ? null : await this.#obstacleOf(id);
    if (obstacle !== null) {
      const message = `Rows that are gone cannot be removed from the copies of ${tableText(id)}, because ${obstacle.reason}. Either ${obstacle.remedy}, or send only the present rows with --rows-only.`;
      return { reason: "impossible", message };
    }
    const planned = this.#plan(plannedReading(id, { cause: "request", isRowsOnly }));
    const stored = this.#save().then(() => true);
    this.#startNext();
    if ((await within(systemTimers, storeMsMax, stored)) === true) return this.#progressOf(planned);
    const message = `Kafka has not stored the request within ${storeMsMax / 1000} s. See the task's status, and try again.`;
    return { reason: "not now", message };
  }

  /**
   * Returns the readings that have ended, and then the planned ones. An ended one is still shown as `reading` until
   * Kafka has stored its end, because a crash before that would make it begin again.
   */
  list(): readonly ResyncProgress[] {
    const shown = (ended: ResyncProgress): ResyncProgress =>
      this.#unstoredEnds.has(ended.id) ? { ...ended, state: "reading" } : ended;
    return [...this.#state.ended.map(shown), ...this.#state.planned.map((planned) => this.#progressOf(planned))];
  }

  /**
   * Call this when the worker polls. It polls again only after storing the state that `#save` has queued, so this
   * resolves those saves.
   */
  onPolledAgain(): void {
    this.#marks.onPolledAgain();
  }

  /** Call this once for each record that the worker has skipped. */
  onSkipped(record: SourceRecord): void {
    this.#active?.reading.onSkipped(record);
  }

  /** Returns the records of a poll with the state in their last offset. */
  withState(taken: readonly SourceRecord[]): readonly SourceRecord[] {
    return this.#marks.apply(taken);
  }

  /**
   * Checks the records of a poll for truncate records that come from a TRUNCATE in the database. One that Kafka would
   * refuse, that a transform would drop, or that would remove another table's rows is not sent: only its offset is
   * stored, and a notice tells the user.
   */
  async withoutRefusedTruncates(taken: readonly SourceRecord[]): Promise<readonly SourceRecord[]> {
    let records = taken;
    for (let index = 0; index < taken.length; index++) {
      const record = taken[index]!;
      // Only truncate records go to every partition. Those with a resync id are from a reading, and were checked then.
      if (record.isForEveryPartition !== true || resyncIdOf(record) !== null) continue;
      const { db, schema, table } = (record.value as { readonly source: Readonly<Record<string, string>> }).source;
      const id = { namespace: schema ?? db!, name: table! };
      const obstacle = await this.#obstacleOf(id);
      // Without automatic resyncs, a shared topic is allowed: its consumers can tell the tables apart by
      // `source.table`.
      if (obstacle === null || (obstacle.kind === "shared" && !this.isAutomatic)) continue;
      this.#options.notices.lose(keptByTruncate(id, record.topic, obstacle.reason));
      records = records.with(index, { ...record, isOffsetOnly: true });
    }
    return records;
  }

  /** Whether the snapshot settings ask for the rows that a table had before it was captured. */
  #wantsRows(id: TableId): boolean {
    const { config } = this.#options;
    const mode = config["snapshot.mode"]?.trim().toLowerCase() ?? "initial";
    const hasData = /^\s*true/i.test(config["snapshot.mode.configuration.based.snapshot.data"] ?? "");
    const snapshotsData = mode === "configuration_based" ? hasData : !/^(no_data|never|schema_only)$/.test(mode);
    if (!snapshotsData) return false;
    const included = NamePatterns.of(config["snapshot.include.collection.list"]);
    return included.isEmpty || included.matches(tableText(id));
  }

  /** Finds the table that a user means: by its full name, or by its name alone if only one table has that. */
  #tableNamed(name: string): TableId | ResyncRefusal {
    const tables = this.#state.known?.tables ?? new Map<string, { readonly id: TableId }>();
    const exact = tables.get(name);
    const found = exact === undefined ? [...tables.values()].filter(({ id }) => id.name === name) : [exact];
    if (found.length === 1) return found[0]!.id;
    // A table that is gone can still be named, so that its truncate record can be sent again to a sink that missed it.
    const emptied = this.#state.emptied.find((id) => tableText(id) === name);
    if (emptied !== undefined) return emptied;
    const names = (found.length > 1 ? found : [...tables.values()]).map(({ id }) => tableText(id));
    const examples = names.slice(0, 10).join(", ") + (names.length > 10 ? ` and ${names.length - 10} more` : "");
    const problem = found.length > 1 ? `Several tables are called ${name}` : `The connector reads no table ${name}`;
    return { reason: "unknown", message: `${problem}. Name one of these: ${examples}` };
  }

  /** Returns why a truncate record of this table must not be sent, or null if it may be. */
  async #obstacleOf(id: TableId, known = this.#state.known): Promise<Obstacle | null> {
    const records = this.#records;
    const ownTopic = records.topicOf(id);
    const topicsOfOthers = new Map<string, string>();
    for (const [name, other] of known?.tables ?? []) {
      const topic = records.topicOf(other.id);
      // A table that is no longer captured, and whose name led to the same topic, is ignored: its rows should go.
      const hasLeft = other.shape === null && topic === ownTopic;
      if (name !== tableText(id) && !hasLeft) topicsOfOthers.set(name, topic);
    }
    return obstacleOf(records.sampleTruncate(id), topicsOfOthers, this.#options.destinations);
  }

  /** Returns the losses for those of the `concerned` tables that share a topic with another, and for these others. */
  #clashesOf(concerned: readonly TableId[], known = this.#state.known): Loss[] {
    return nameClashes(capturedIn(known), concerned, this.#records, this.isAutomatic);
  }

  /**
   * Adds a reading to the plan, or merges it with one of the same table that has not taken its snapshot yet. Returns
   * the reading that will do the work.
   */
  #plan(wanted: PlannedReading): PlannedReading {
    const state = this.#state;
    const name = tableText(wanted.table);
    const existing = state.planned.findLast(({ table }) => tableText(table) === name);
    let planned = wanted;
    if (existing !== undefined && this.#canMerge(existing, wanted)) {
      const addsTruncate = !wanted.isRowsOnly && existing.isRowsOnly;
      // The cause `loss` must be taken over, because it keeps the table's changes from being sent before the truncate.
      const truncatesForLoss = !wanted.isRowsOnly && wanted.cause === "loss";
      planned = addsTruncate || truncatesForLoss ? { ...wanted, id: existing.id } : existing;
      state.planned = state.planned.with(state.planned.indexOf(existing), planned);
    } else state.planned = [...state.planned, wanted];
    this.#updateDetour();
    return planned;
  }

  /**
   * Whether the planned reading `existing` can also do the work of `wanted`, so that the table is read only once. One
   * that has not started always can. The running one can only until it holds back changes for its snapshot, and only if
   * it need not gain a truncate record.
   */
  #canMerge(existing: PlannedReading, wanted: PlannedReading): boolean {
    const active = this.#active;
    if (active === null || active.planned.id !== existing.id) return true;
    const addsTruncate = existing.isRowsOnly && !wanted.isRowsOnly;
    return !active.reading.hasHeld && !addsTruncate;
  }

  get #records(): TableRecords {
    assert(this.#openedRecords !== null, "Resyncs is used before `open`");
    return this.#openedRecords;
  }

  /** Resolves when Kafka has the present state. */
  #save(): Promise<void> {
    return new Promise((resolve) => this.#marks.add(this.#records.partition, this.#state.fields(), resolve));
  }

  /** Puts the present state into the offset of the next record that is sent. Nobody waits for Kafka to store it. */
  #saveWithNextRecord(): void {
    this.#marks.add(this.#records.partition, this.#state.fields(), null);
  }

  /** Describes a planned reading for users. It counts as `waiting` until it holds back changes for its snapshot. */
  #progressOf({ id, isRowsOnly, table }: PlannedReading): ResyncProgress {
    const reading = this.#active?.planned.id === id ? this.#active.reading : null;
    const counts = { rows: reading?.rows ?? 0, rowsEstimate: reading?.rowsEstimate ?? null };
    const state = reading?.hasHeld === true ? "reading" : "waiting";
    return { id, table: tableText(table), isRowsOnly, state, ...counts, error: null };
  }

  /** Starts the first planned reading, unless one is running or the connector does not follow the log. */
  #startNext(): void {
    const attached = this.#attached;
    const planned = this.#state.planned[0];
    if (attached === null || planned === undefined || this.#active !== null) return;
    const { notices, queue } = this.#options;
    const table = tableText(planned.table);
    const { isRowsOnly } = planned;
    const formerTables: string[] = [];
    this.#state.attemptCount++;
    const reading = new TableReading({
      queue,
      table,
      id: randomUUID(),
      attempt: this.#state.attemptCount,
      isRowsOnly,
      // The topic of a table that has just joined the capture has none of its rows, so none can arrive twice.
      isFirst: planned.cause === "joined",
      placeholder: this.#placeholder,
      mayLoseEnd: selectsRows(this.#options.config),
      signal: attached.stop.signal,
      onKeylessRows: () => {
        if (planned.id === this.#interruptedId) notices.lose(rowsRepeated(planned.table, "a restart"));
      },
      onGiveWay: () => {
        this.detach("a migration");
        this.attach(attached.source);
      },
      onHold: () => {
        // The coming snapshot repairs the table's earlier losses, so their notices give way to one about this reading.
        // A clash of topic names is not repaired by it, and is reported again.
        if (!isRowsOnly) formerTables.push(...formerTablesOf(planned.table, this.#state.known, this.#records));
        for (const repaired of [table, ...formerTables]) {
          notices.repair(repaired, "rows");
          if (!isRowsOnly) notices.repair(repaired, "truncate");
        }
        for (const clash of this.#clashesOf([planned.table])) notices.lose(clash);
        notices.lose(
          readingLoss(planned, `${table} is being read again. Its copies are incomplete until that has ended.`),
        );
      },
    });
    this.#active = { planned, reading, formerTables, topic: this.#records.topicOf(planned.table) };
    this.#updateDetour();
    this.#read(this.#active, attached.source).catch((error: unknown) => {
      if (!reading.signal.aborted) attached.source.fail(error);
    });
  }

  /**
   * Runs a reading to its end, records the result, and starts the next one. After a retriable error it rejects instead,
   * and the reading stays planned.
   */
  async #read({ formerTables, planned, reading }: Active, source: TableSource): Promise<void> {
    const { logger, notices } = this.#options;
    const table = tableText(planned.table);
    await this.#save();
    let error: string | null = null;
    try {
      reading.signal.throwIfAborted();
      // The topic or the transforms may have changed since the reading was planned.
      const obstacle = planned.isRowsOnly ? null : await this.#obstacleOf(planned.table);
      if (obstacle !== null) throw new Error(`${obstacle.reason}; ${obstacle.remedy}`);
      await source.read(planned.table, reading);
      await reading.end(() => this.#save());
    } catch (cause) {
      if (reading.signal.aborted || cause instanceof RetriableError) throw cause;
      error = `${table} could not be read again: ${(cause as Error).message}.`;
    }
    await reading.release();
    if (reading.signal.aborted) return;
    const ended = { ...this.#progressOf(planned), state: error === null ? "done" : "failed", error } as const;
    if (error !== null) notices.lose(readingLoss(planned, error));
    this.#state.end(ended);
    for (const name of [table, ...formerTables]) this.#forgetIfGone({ ...ended, table: name });
    this.#active = null;
    // The reading is shown as ended, and its notice is withdrawn, only when Kafka has stored the new state.
    this.#unstoredEnds.add(ended.id);
    void this.#save().then(() => {
      this.#unstoredEnds.delete(ended.id);
      if (error !== null) return;
      logger?.info({ table, rows: ended.rows }, "a table was read again");
      this.#withdrawReadingNotice(ended);
    });
    this.#updateDetour();
    this.#startNext();
  }

  /** Withdraws the notice that a table is being read again, unless a later reading of the table exists. */
  #withdrawReadingNotice({ id, isRowsOnly, table }: ResyncProgress): void {
    const isLast = this.list().findLast((each) => each.table === table)?.id === id;
    if (!isLast) return;
    this.#options.notices.repair(table, "rows", aboutReading);
    if (!isRowsOnly) this.#options.notices.repair(table, "truncate", aboutReading);
  }

  /**
   * Called when a reading has ended. If its table is no longer captured and the reading has sent a truncate record, the
   * copies are empty now. The table then moves from the known tables to the short list of emptied ones.
   */
  #forgetIfGone({ isRowsOnly, state, table }: ResyncProgress): void {
    const { known } = this.#state;
    if (state !== "done" || isRowsOnly || known === null) return;
    const entry = known.tables.get(table);
    if (entry === undefined || entry.shape !== null) return;
    this.#state.onEmptied(entry.id);
    this.#state.remember({ ...known, tables: new Map([...known.tables].filter(([name]) => name !== table)) });
  }

  /**
   * Call this when the planned or the running readings have changed. It installs `#divert` as the queue's `detour`, the
   * hook that may hold back or drop changes from the log, but only while a reading needs that. A running reading does,
   * and so does a *covering* one: a planned reading that replaces changes of its table, as it will send their effect.
   */
  #updateDetour(): void {
    const records = this.#openedRecords;
    const covering = this.#state.planned.filter(
      ({ cause, isRowsOnly }) => cause === "joined" || (cause === "loss" && !isRowsOnly),
    );
    this.#covering = new Map(records === null ? [] : covering.map((each) => [records.topicOf(each.table), each]));
    const isNeeded = this.#active !== null || this.#covering.size > 0;
    this.#options.queue.detour = isNeeded ? (changes, bytes) => this.#divert(changes, bytes) : null;
  }

  /**
   * Decides for each change from the log whether it is queued now, held back by the running reading, or dropped because
   * a planned reading replaces it. Returns a promise if the log has to wait.
   */
  #divert(records: readonly SourceRecord[], bytes: number): Promise<void> | null {
    const active = this.#active;
    const passed: SourceRecord[] = [];
    for (const record of records) {
      // A change is covered if a planned reading of its table will send its effect, so that it must not be sent now.
      const covering = this.#covering.get(record.topic);
      const isCovered = covering !== undefined && this.#isReplacedBy(covering, record);
      if (active === null || record.topic !== active.topic || !active.reading.isHolding) {
        if (!isCovered) passed.push(record);
        continue;
      }
      // From here on, the running reading holds this table's changes. One that a later reading covers is dropped.
      if (isCovered && covering.id !== active.planned.id) continue;
      const isSentNow = active.reading.onChange(record, records, bytes / records.length);
      if (isSentNow) passed.push(record);
    }
    // Each `room` is a promise while the queue, or the reading's list of held changes, is full.
    const room = this.#options.queue.push(passed, bytes);
    return active?.reading.room ?? room;
  }

  /**
   * Whether a change must be dropped, because the planned reading of its table will send its effect. Before a reading
   * with a truncate record, all changes are dropped, since they may have new columns that the copies are not ready for.
   * Before a rows-only reading, two kinds are: a row without a key, which would arrive twice, and an update that lacks
   * values, which the copies cannot apply without the row.
   */
  #isReplacedBy(planned: PlannedReading, change: SourceRecord): boolean {
    return !planned.isRowsOnly || change.key === null || lacksValues(change, this.#placeholder);
  }
}

function plannedReading(
  table: TableId,
  { cause, isRowsOnly }: Pick<PlannedReading, "cause" | "isRowsOnly">,
): PlannedReading {
  return { id: randomUUID(), table, isRowsOnly, cause };
}

/** The notice that a table's copies are incomplete because its reading is running or has failed. */
function readingLoss({ isRowsOnly, table }: PlannedReading, text: string): Loss {
  return {
    table: tableText(table),
    about: aboutReading,
    needs: isRowsOnly ? "rows" : "truncate",
    kind: "missing",
    text,
  };
}

/** The loss of a table that is new in the capture: its topic lacks the rows from before. */
function joinedLoss(id: TableId): Loss {
  const text = `${tableText(id)} has joined the capture, and the rows that it had before are not in its topic yet.`;
  return { table: tableText(id), about: "joined", needs: "rows", kind: "missing", text };
}

/** The loss of a table that is captured again after a pause, in which its deletions were missed. */
function returnedLoss(id: TableId): Loss {
  const text = `${tableText(id)} was not captured for a while, so its copies may have rows that were deleted then.`;
  return staleRows(id, "returned", text, "doubtful");
}
