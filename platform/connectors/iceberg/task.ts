// A task of the Iceberg sink. Whatever goes wrong, it drops what it has not committed and reads again from the offsets
// in its tables. Only a commit that fails is tried again as it is.
//
//   rewinding    The next `put` takes no record. It seeks to the tables' offsets, and the task is writing.
//   writing      Records go to the tables' writers. When a commit is due, their batches are sealed, and the task is
//                committing. After an error it is rewinding.
//   committing   The batches are committed, after an error again by the next `put`. Then the task is writing, or
//                rewinding if a table has other offsets than it expects.
//
// An input is a partition that the task reads. Its `position` is the offset after the last record taken, and all tables
// have the records before its `stored`. A target is one of the task's tables. A notice is a warning that operators see
// until it is withdrawn.

import {
  DataError,
  RecordFailure,
  RetriableError,
  type SinkRecord,
  type SinkTask,
  type TopicPartition,
} from "@blumfeld/connect";
import { assert, mebibyte, rareBranch, sideBySide, sum, withJitter } from "@blumfeld/core/base";
import { FileMissing, LakeUnavailable, TableProblem } from "@blumfeld/iceberg";
import { requireDeclaredColumns } from "./declared-columns.ts";
import type { FollowedTopic, Skipped } from "./follow/followed-topic.ts";
import { withdrawRepairedGaps } from "./follow/repaired-gaps.ts";
import { advanceTo, describeInputs, type Input, isOfRecreatedTopic, lowest, moveBackIfReset } from "./input.ts";
import type { Lake } from "./lake.ts";
import { LogOrder, type PositionedRecord } from "./log-order.ts";
import { QuietTurns } from "./quiet-turns.ts";
import { appended, type Change, keyedChange } from "./records/change.ts";
import { type DecodedJson, parsedValue } from "./records/decoded-json.ts";
import { RefusedRecords } from "./refused-records.ts";
import { router } from "./routes.ts";
import { rowRemovals } from "./row-removals.ts";
import { isKeyed } from "./settings.ts";
import { TableInputs } from "./table-inputs.ts";
import { narrowsDecimals } from "./table-rules.ts";
import { type Context, TableSink, type TaskHooks } from "./table-sink.ts";
import { TargetTable } from "./target-table.ts";

const tablesMax = 1000;
const heldBytesMax = 32 * mebibyte;

/** In the middle of a `put`, a table was found to have other offsets than the task. */
class OffsetMismatch extends Error {}

export class IcebergSinkTask implements SinkTask {
  /** Set while the rows that an outage has dropped are read again, until some of them are committed. */
  isRecovering = false;
  readonly #context: Context;
  readonly #lake: Lake;
  readonly #route: (record: SinkRecord) => readonly string[];
  readonly #removalOf: (record: SinkRecord) => SinkRecord | null;
  readonly #changeOf: (record: SinkRecord) => Change | null;
  readonly #targets = new Map<string, TargetTable>();
  readonly #tableInputs: TableInputs;
  readonly #quietTurns = new QuietTurns();
  /** The table that gets each value whole, if there is just one. */
  readonly #onlySink: TableSink | null;
  /** By topic and partition. */
  #inputs = new Map<string, Input[]>();
  /** Null if rows are only appended, in any order. */
  readonly #logOrder: LogOrder | null;
  readonly #refused: RefusedRecords;
  /** Records that the worker could not convert, until their turn has come. */
  #skipped: Skipped[] = [];
  #state: "rewinding" | "writing" | "committing" = "rewinding";
  #commitDueMs = 0;
  #hasFailed = false;
  /** The calls that are in progress. A worker that has given up waiting for one calls `stop` beside it. */
  readonly #running = new Set<Promise<void>>();

  /**
   * Tables with keys get upserts and deletions, for which `#logOrder` puts the records into the order of the database's
   * log; other tables only get rows appended. If there is one table and no field has to be read to route a record or to
   * find its operation, JSON can be decoded straight into the columns of that table, `#onlySink`.
   */
  constructor(context: Context, lake: Lake) {
    const { settings } = context;
    const cdcField = settings.get("iceberg.tables.cdc-field") ?? "";
    this.#context = context;
    this.#lake = lake;
    this.#refused = new RefusedRecords(context);
    this.#route = router(context);
    this.#tableInputs = new TableInputs(context);
    this.#removalOf = rowRemovals(context);
    const hasDecimals = narrowsDecimals(settings);
    this.#changeOf = isKeyed(settings) ? (record) => keyedChange(record, cdcField, hasDecimals) : appended;
    this.#logOrder = isKeyed(settings) ? new LogOrder(context) : null;
    for (const name of settings.get("iceberg.tables"))
      this.#targets.set(name, new TargetTable(new TableSink(name, context, lake), context));
    const isWhole = this.#targets.size === 1 && cdcField === "" && !settings.get("iceberg.tables.route-field");
    this.#onlySink = isWhole ? [...this.#targets.values()][0]!.sink : null;
  }

  decodeJson(bytes: Buffer): DecodedJson | null {
    return this.#onlySink?.decode(bytes) ?? null;
  }

  /**
   * Called when partitions are assigned. It commits what the task has, and if all of its partitions are new, it seeks
   * to the tables' offsets at once by an empty `put`. Otherwise the next `put` does that.
   */
  async open(partitions: readonly TopicPartition[]): Promise<void> {
    await this.close();
    // The worker may hold records of the partitions that the task has kept. Only a `put` can reject these.
    if (partitions.length < this.#context.assignment().length) return;
    // After a RetriableError, the worker would not call `open` again. The next `put` meets the error, if it lasts.
    await this.put([]).catch((error: unknown) => (error instanceof RetriableError ? undefined : Promise.reject(error)));
  }

  /**
   * Takes one step of the state machine above. Errors are translated for the worker, which retries only a
   * RetriableError.
   */
  async put(records: readonly SinkRecord[]): Promise<void> {
    try {
      await this.#track(this.#step(records).catch((error: unknown) => this.#haltDamagedTables(error, records)));
    } catch (cause) {
      const dropsRows = this.#state === "writing" && (records.length > 0 || this.#hasUncommitted);
      if (this.#state === "writing") this.#state = "rewinding";
      this.isRecovering ||= dropsRows && cause instanceof LakeUnavailable;
      if (cause instanceof OffsetMismatch) return this.#onOffsetMismatch();
      if (cause instanceof LakeUnavailable) throw new RetriableError(cause.message, { cause });
      this.#hasFailed ||= !(cause instanceof RetriableError);
      throw cause instanceof TableProblem ? new RecordFailure(cause.message, { cause }) : cause;
    }
  }

  onTruncated({ partition, topic }: TopicPartition, offset: number): void {
    const input = this.#inputs.get(topic)?.[partition];
    if (input === undefined) return;
    input.stored &&= Math.min(input.stored, offset);
    for (const target of this.#targets.values()) target.onTruncated(input, offset);
  }

  /** Called for a record that the worker could not convert. Tables with keys will report that they lack its change. */
  skipped({ offset, partition, topic }: SinkRecord["original"], reason: string): void {
    if (this.#logOrder !== null) this.#skipped.push({ topic, partition, offset, reason });
  }

  /**
   * Returns the offsets that all tables have stored, so that the group's lag is that of the tables. `taken` has the
   * offsets up to which the worker has read. A task that is stopping, or has no worker, commits first.
   */
  async preCommit(taken: ReadonlyMap<TopicPartition, number>): Promise<ReadonlyMap<TopicPartition, number>> {
    const { signal, worker } = this.#context;
    const inputOf = ({ partition, topic }: TopicPartition) => this.#inputs.get(topic)?.[partition];
    // `taken` also covers records that never reached `put`, because a converter refused them or a transform dropped
    // them. Each input moves past these, unless `#logOrder` still holds back records of its partition.
    if (this.#state === "writing")
      for (const [partition, offset] of taken) {
        const input = inputOf(partition);
        if (input !== undefined && !this.#logOrder?.holds(partition)) advanceTo(input, offset);
      }
    if (worker === undefined) await this.#track(this.#commit());
    else if (signal.aborted) await this.close();
    return new Map(
      [...taken].flatMap(([partition, offset]) => {
        const stored = inputOf(partition)?.stored ?? null;
        return stored === null ? [] : [[partition, Math.min(stored, offset)]];
      }),
    );
  }

  /**
   * Called when partitions are taken away. It commits for all partitions, because their rows share files. If a
   * partition's new task has committed first, the table refuses this commit, and the records are read again.
   */
  async close(): Promise<void> {
    this.isRecovering = false;
    if (this.#running.size > 0) return;
    try {
      if (this.#state !== "rewinding") await this.#track(this.#commit());
    } catch (error) {
      this.#context.logger.warn({ error: String(error) }, "the last records were not committed, and are read again");
    }
    this.#state = "rewinding";
  }

  /**
   * Closes the tables. A call that is still running may commit, so its rows, files and indexes must stay until it has
   * ended. `stop` does not wait for that: the tables' offsets fence this task against its successor.
   */
  async stop(): Promise<void> {
    if (this.#running.size === 0) return this.#closeTables();
    void Promise.allSettled(this.#running)
      .then(() => this.#closeTables())
      .catch((error: unknown) => this.#context.logger.warn({ error: String(error) }, "the tables were not closed"));
  }

  #track(call: Promise<void>): Promise<void> {
    this.#running.add(call);
    return call.finally(() => this.#running.delete(call));
  }

  async #step(records: readonly SinkRecord[]): Promise<void> {
    if (this.#state === "committing") await this.#commit();
    if (this.#state === "rewinding") return this.#rewind(records);
    await this.#write(records);
    const isOverdue = [...this.#targets.values()].some(({ sink }) => sink.writer?.isOverdue);
    // An early commit shows soon whether an outage is over.
    const isTrial = this.isRecovering && this.#hasUncommitted;
    if (isOverdue || isTrial || this.#lake.clock.monotonicMs() >= this.#commitDueMs) await this.#commit();
  }

  /** If the error comes from a table that lacks a file, the task rewinds and goes on without it. Others are thrown. */
  async #haltDamagedTables(error: unknown, unread: readonly SinkRecord[]): Promise<void> {
    if (!(error instanceof FileMissing) || this.#context.notices === undefined) throw error;
    const areDamaged = await sideBySide(this.#targets.values(), ({ sink }) => sink.findDamage(error.location));
    if (!areDamaged.includes(true)) throw error;
    this.#state = "rewinding";
    return this.#rewind(unread);
  }

  /** Drops what is not committed, and closes the tables. After a failure, their key indexes are deleted as suspect. */
  async #closeTables(): Promise<void> {
    this.#state = "rewinding";
    try {
      await sideBySide(this.#targets.values(), (one) => one.drop().finally(() => one.sink.close(!this.#hasFailed)));
    } finally {
      this.#lake.close();
    }
  }

  get #allInputs(): Input[] {
    return [...this.#inputs.values()].flat();
  }

  get #hasUncommitted(): boolean {
    return this.#allInputs.some(({ position, stored }) => position !== stored);
  }

  #inputsOf(target: TargetTable): Input[] {
    return this.#tableInputs.of(target, this.#inputs);
  }

  #inputOf({ partition, topic }: TopicPartition): Input {
    const input = this.#inputs.get(topic)?.[partition];
    assert(input !== undefined, "records come only from the partitions that the task has");
    return input;
  }

  /**
   * Drops what is not committed, reads the tables again, and seeks to the first record that any table lacks. `unread`
   * has the records of this `put`, which are not taken.
   */
  async #rewind(unread: readonly SinkRecord[]): Promise<void> {
    const { settings, worker } = this.#context;
    const partitions = this.#context.assignment();
    const groupOffsets = (partitions.length > 0 && (await worker?.committed(partitions))) || [];
    const takesOver = partitions.some(
      ({ partition, topic }, at) => groupOffsets[at] && !this.#inputs.get(topic)?.[partition],
    );
    if ((this.#inputs.size === 0 || takesOver) && settings.get("iceberg.tables.dynamic-enabled"))
      await sideBySide((await this.#lake.writtenTables?.(this.#context.connector)) ?? [], async (name) => {
        if (!this.#targets.has(name) && (await this.#addTarget(name)).isLevelWith(partitions))
          this.#targets.delete(name);
      });
    const targets = [...this.#targets.values()];
    await sideBySide(targets, (target) => target.reset(this.#lake.clock.wallMs()));
    if (!settings.get("iceberg.tables.dynamic-enabled"))
      for (const target of targets) if (target.sink.writer === null) this.#requireAutoCreate(target, TableProblem);
    const described = await describeInputs(worker, partitions);
    const knownNames = [
      ...this.#allInputs.map(({ name }) => name),
      ...targets.flatMap(({ offsets }) => [...offsets.keys()]),
    ];
    const topicsOfTargets = targets.map((target) => this.#tableInputs.topicsOf(target));
    const inputs = new Map<string, Input[]>();
    for (const [at, topicPartition] of partitions.entries()) {
      const { partition, topic } = topicPartition;
      const input = { topic, partition, ...described[at]! };
      // A table without an offset for the partition begins here.
      const defaultStart = isOfRecreatedTopic(topic, input.name, knownNames, input.ancestors)
        ? 0
        : this.#defaultStartOf(input, groupOffsets[at] ?? null, unread);
      const fed = targets.filter((_, number) => topicsOfTargets[number]?.has(topic) ?? true);
      const start = lowest([
        ...fed.map((target) => target.offsetOf(input) ?? defaultStart),
        // With dynamic routing, a record may name a further table without an offset at any time.
        settings.get("iceberg.tables.dynamic-enabled") ? defaultStart : null,
      ]);
      if (start !== null) this.#context.seek(topicPartition, start);
      const ofTopic = inputs.get(topic) ?? [];
      ofTopic[partition] = { ...input, start, stored: start, position: start };
      inputs.set(topic, ofTopic);
    }
    this.#inputs = inputs;
    this.#logOrder?.reset(partitions);
    this.#skipped = [];
    await this.#settle();
    this.#state = "writing";
    // The first commit is due at random after half to all of the interval, so that the tasks' commits rarely conflict.
    this.#commitDueMs = this.#lake.clock.monotonicMs() + withJitter(this.#intervalMs * 0.75, this.#lake.random, 1 / 3);
  }

  /**
   * Where a table begins to read a partition for which it has no offset yet. That is the first of these that is known:
   *
   * 1. the offset that this task has last stored;
   * 2. the group's committed offset;
   * 3. the lowest of the first record that is not taken and the offsets at which the tables once began.
   */
  #defaultStartOf(
    { ancestors, name, partition, topic }: Pick<Input, "ancestors" | "name" | "partition" | "topic">,
    groupOffset: number | null,
    unread: readonly SinkRecord[],
  ): number | null {
    const formerInput = this.#inputs.get(topic)?.[partition];
    const lastStored = formerInput?.name === name ? formerInput.stored : null;
    const known = lastStored ?? groupOffset;
    if (known !== null) return known;
    const isOfPartition = (other: TopicPartition): boolean => other.topic === topic && other.partition === partition;
    return lowest([
      unread.find(({ original }) => isOfPartition(original))?.original.offset,
      // A record that a converter has refused must come again too, or no notice would name it.
      this.#skipped.find(isOfPartition)?.offset,
      ...[...this.#targets.values()].map((target) => target.startOf({ name, ancestors })),
    ]);
  }

  get #intervalMs(): number {
    return this.#context.settings.get("iceberg.control.commit.interval-ms");
  }

  /**
   * Applies the records whose turn has come to their tables. For tables with keys, `#logOrder` holds records back until
   * they are in the order of the database's log. `#skipped` has the records that the worker could not convert, which
   * the tables report as missing.
   */
  async #write(records: readonly SinkRecord[]): Promise<void> {
    // Each partition's first offset is noted before anything is written, so that a failure rewinds all of them.
    for (const { original } of records) {
      const input = this.#inputOf(original);
      moveBackIfReset(input, original.offset);
      input.stored ??= original.offset;
      input.position ??= original.offset;
    }
    const ready = (await this.#logOrder?.next(records)) ?? records.map((record) => ({ record, position: null }));
    // The tables infer column types from these values. Debezium's envelopes have their rows in `after`.
    const samples = (): unknown[] =>
      ready
        .map(({ record }) => parsedValue(record.value))
        .flatMap((value) => [value, (value as { after?: unknown } | null)?.after]);
    const hooksByTable = new Map<TargetTable, TaskHooks>();
    const hooksOf = (target: TargetTable): TaskHooks => {
      const hooks = hooksByTable.get(target) ?? { samples, commit: () => this.#commitTable(target) };
      hooksByTable.set(target, hooks);
      return hooks;
    };
    this.#noteSkipped();
    try {
      for (const positioned of ready) {
        const { record } = positioned;
        const input = this.#inputOf(record.original);
        // The first loop has given each input with records a position.
        if (record.original.offset < input.position!) continue;
        for (const [name, routed] of this.#recordsByTable(positioned, input)) {
          const known = this.#targets.get(name);
          const target = known ?? (await this.#addTarget(name));
          if (known === undefined && !target.isLevelWith(this.#context.assignment())) throw new OffsetMismatch();
          try {
            const work = this.#apply(target, input, routed, hooksOf(target));
            if (work !== null) await work;
          } catch (error) {
            this.#onApplyError(target, input, positioned, error);
          }
        }
        input.position = record.original.offset + 1;
      }
    } finally {
      await this.#refused.stored();
    }
    // A truncate above may have cleared the tables' reports of skipped records. It does not repair the loss of those
    // that came after it, so they are reported again.
    this.#noteSkipped();
    this.#skipped = this.#skipped.filter((one) => this.#logOrder?.holds(one));
    for (const target of this.#targets.values()) if (target.isTouched) await target.announce();
    await this.#limitMemory();
  }

  /** Makes the tables with the most rows in memory write them to files, until all together are within the limit. */
  async #limitMemory(): Promise<void> {
    const writers = [...this.#targets.values()]
      .flatMap(({ sink }) => sink.writer ?? [])
      .sort((one, other) => one.heldBytes - other.heldBytes);
    while (sum(writers, (writer) => writer.heldBytes) > heldBytesMax) await writers.pop()?.write(0);
  }

  /**
   * Returns pairs of a table's name and the record to apply to it. The tables that the record is routed to get the
   * record itself. The topic's other tables get a deletion or a truncate, if the record may take rows out of them.
   */
  #recordsByTable(positioned: PositionedRecord, input: Input): (readonly [string, PositionedRecord])[] {
    const names = this.#tablesOf(positioned.record);
    const changes = names.map((name) => [name, positioned] as const);
    const removal = this.#removalOf(positioned.record);
    if (removal === null) return changes;
    for (const [name, target] of this.#targets)
      if (!names.includes(name) && target.follows(input)) changes.push([name, { ...positioned, record: removal }]);
    return changes;
  }

  /** The names of a record's tables. A record that cannot be routed is refused, and has none. */
  #tablesOf(record: SinkRecord): readonly string[] {
    try {
      return this.#route(record);
    } catch (error) {
      if (!(error instanceof DataError)) throw error;
      this.#refused.add(record, "any table", error);
      return [];
    }
  }

  /**
   * Tells the tables about the records that the worker could not convert. Nobody knows such a record's table, so each
   * that its topic feeds may miss it. A table is not told if its offsets are past the record already.
   */
  #noteSkipped(): void {
    const isRouted = Boolean(this.#context.settings.get("iceberg.tables.route-field"));
    for (const skipped of this.#skipped)
      for (const target of this.#targets.values()) {
        const input = this.#inputOf(skipped);
        if (skipped.offset < (target.offsetOf(input) ?? 0) || (isRouted && !target.follows(input))) continue;
        target.isTouched = true;
        this.#followedTopicOf(target, input)?.onSkipped(skipped);
      }
  }

  /** Null unless the tables have keys. */
  #followedTopicOf(target: TargetTable, input: Input): FollowedTopic | null {
    return this.#logOrder && target.followed(input, () => this.#allInputs);
  }

  /**
   * Applies a record to one table, unless the table has it already. A missing table is created first. Returns a promise
   * only if there is something to wait for.
   */
  #apply(target: TargetTable, input: Input, positioned: PositionedRecord, hooks: TaskHooks): Promise<void> | null {
    const { record } = positioned;
    if (record.original.offset < (target.offsetOf(input) ?? 0)) return null;
    target.isTouched = true;
    this.#tableInputs.onRouted(target, input);
    const change = this.#changeOf(record);
    if (change === null) return null;
    if (target.sink.isHalted) {
      target.sink.damage.heldInputs.add(input.name);
      if (change.operation !== "truncate") {
        this.#followedTopicOf(target, input)?.onHeld(positioned);
        return null;
      }
    }
    if (target.sink.writer === null)
      // Only a write creates the table. A truncate of a missing table is still noted, for the order of later changes.
      return this.#create(target, record, change, hooks).then(async () => {
        if (target.sink.writer !== null) await this.#apply(target, input, positioned, hooks);
        else if (change.operation === "truncate")
          await this.#followedTopicOf(target, input)?.apply(positioned, change, hooks);
      });
    target.newestRecordMs = Math.max(target.newestRecordMs, record.timestamp ?? 0);
    // A table with keys gets its changes through the state that keeps it equal to the source's table.
    const followed = this.#followedTopicOf(target, input);
    return followed === null ? target.sink.apply(record, change, hooks) : followed.apply(positioned, change, hooks);
  }

  /** Creates a missing table if the change writes a row, and then loads it, in case another task has created it. */
  async #create(target: TargetTable, record: SinkRecord, change: Change, hooks: TaskHooks): Promise<void> {
    this.#requireAutoCreate(target, DataError);
    if (change.operation === "write")
      await target.sink.create(record, change, hooks.samples()).catch((error: unknown) => {
        const { settings } = this.#context;
        const followsWholeDatabase =
          settings.get("iceberg.tables.dynamic-enabled") && settings.get("iceberg.tables.follow-source-enabled");
        // A database's new table without a key must not stop its other tables. A DataError refuses only this record,
        // whereas a TableProblem would fail the task.
        throw followsWholeDatabase && record.key === null && error instanceof TableProblem
          ? new DataError(error.message)
          : error;
      });
    await target.reset(this.#lake.clock.wallMs(), { wasMissing: true });
    if (target.sink.writer === null && change.operation === "write")
      throw new LakeUnavailable(`the new table ${target.sink.name} cannot be loaded yet`);
  }

  /** Throws a `Failure` unless the sink may create the missing table. */
  #requireAutoCreate({ sink }: TargetTable, Failure: new (message: string) => Error): void {
    if (!this.#context.settings.get("iceberg.tables.auto-create-enabled"))
      throw new Failure(
        `the table ${sink.name} does not exist; create it, or set iceberg.tables.auto-create-enabled=true`,
      );
  }

  /** Adds a table that a record has named. At the limit, the tables that do not exist are forgotten first. */
  async #addTarget(name: string): Promise<TargetTable> {
    if (this.#targets.size >= tablesMax)
      for (const [other, { sink }] of this.#targets) if (sink.writer === null) this.#targets.delete(other);
    if (this.#targets.size >= tablesMax)
      throw new TableProblem(
        `a task writes at most ${tablesMax} tables; check iceberg.tables.route-field, or add tasks`,
      );
    const target = new TargetTable(new TableSink(name, this.#context, this.#lake), this.#context);
    await target.reset(this.#lake.clock.wallMs());
    this.#targets.set(name, target);
    return target;
  }

  /**
   * Handles an error from applying a record. Only a DataError is the record's fault; all others are thrown again. A
   * table with keys may react by stopping until its source is read again, and then the task continues.
   */
  #onApplyError(target: TargetTable, input: Input, positioned: PositionedRecord, error: unknown): void {
    if (!(error instanceof DataError)) throw error;
    const isStopped = this.#followedTopicOf(target, input)?.onRefused(positioned, error) ?? false;
    // Without `errors.tolerance=all`, refusing the record may fail the task. A stopped table needs the task to go on,
    // because later records repair it.
    if (!isStopped || this.#refused.isTolerant) this.#refused.add(positioned.record, target.sink.name, error);
  }

  /**
   * Commits one table in the middle of a `put`, which is needed before its columns or its key change. The other tables
   * are not committed, because they may already have the present record, which the offsets do not cover yet. Throws
   * an OffsetMismatch, which rewinds the task, if the table has other offsets than expected.
   */
  async #commitTable(target: TargetTable): Promise<void> {
    const { clock } = this.#lake;
    await this.#refused.stored();
    await requireDeclaredColumns(this.#context);
    await target.seal(this.#inputsOf(target), clock.wallMs(), { isForced: true });
    const isCommitted = await target.commit(this.#inputsOf(target), clock.wallMs());
    if (!isCommitted) throw new OffsetMismatch();
    target.isTouched = true;
  }

  #onOffsetMismatch(): void {
    rareBranch("sim-lake", "a task finds other offsets in its table than it expects");
    this.#lake.logger.info({}, "a table has other offsets than this task, which continues at the table's");
  }

  /**
   * Seals the tables' batches unless that is done, commits them, and then starts maintenance. If a topic was created
   * again or a table has other offsets, the task rewinds instead.
   */
  async #commit(): Promise<void> {
    const { clock } = this.#lake;
    const inputs = this.#allInputs;
    const targets = [...this.#targets.values()];
    this.#commitDueMs = clock.monotonicMs() + this.#intervalMs;
    const isOnlyTable = targets.length === 1;
    const seal = (target: TargetTable) => target.seal(this.#inputsOf(target), clock.wallMs(), { isOnlyTable });
    if (this.#state === "writing") await sideBySide(targets, seal, this.#quietTurns.bounds);
    this.#state = "committing";
    await requireDeclaredColumns(this.#context);
    const described = await describeInputs(this.#context.worker, inputs);
    // An input's name includes its topic's id, and so changes if the topic is created again.
    const areSameTopics = described.every(({ name }, at) => name === inputs[at]!.name);
    const due = this.#quietTurns.due(targets, clock.monotonicMs());
    let offsetsMatch = areSameTopics;
    const commit = async (target: TargetTable): Promise<void> => {
      if (!offsetsMatch || (await target.commit(this.#inputsOf(target), clock.wallMs()))) return;
      offsetsMatch = false;
      // A table may ask for this only once, so it must hold even if the commit of another one throws.
      this.#state = "rewinding";
    };
    await sideBySide(due, commit, this.#quietTurns.bounds);
    this.#state = offsetsMatch ? "writing" : "rewinding";
    if (!offsetsMatch) return this.#onOffsetMismatch();
    this.#quietTurns.onLooked(due, clock.monotonicMs());
    // After a slow commit, the next would be due at once, and so each would have only the records of one `put`.
    this.#commitDueMs = Math.max(this.#commitDueMs, clock.monotonicMs() + this.#intervalMs / 2);
    if (this.#hasUncommitted) this.isRecovering = false;
    const held = new Set(targets.flatMap(({ sink }) => [...sink.damage.heldInputs]));
    for (const input of inputs) if (!held.has(input.name)) input.stored = input.position;
    this.#context.requestCommit();
    await this.#settle();
    for (const target of due) {
      if (!target.isMaintainedBy(this.#inputsOf(target))) continue;
      void target.sink.maintenance?.run();
      await target.watchSnapshots();
    }
  }

  /** Makes the notices agree with the tables. Call it when all that the task has taken is committed. */
  async #settle(): Promise<void> {
    const { notices } = this.#context;
    const targets = [...this.#targets.values()];
    for (const target of targets) await target.settle(this.#inputsOf(target));
    if (notices === undefined) return;
    await withdrawRepairedGaps(notices, (topic) =>
      targets.filter((target) => target.follows({ topic })).map((target) => target.repairedGaps(topic)),
    );
  }
}
