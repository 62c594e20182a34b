// A task: the operators of a topology, or of one of its parts, with their inputs and stores. It decides everything about records and does no IO: whoever runs
// it gives it records and the time, and takes what it writes from the collector. The test driver and a real application run the same task.
//
//   task.add("orders", fetched);
//   while (task.isReady(now)) task.processNext();
//   task.advanceWallClock(now);
//   const offsets = task.flush();     // then wait until the collector's records are written, and commit the offsets
//   task.commit(changelogOffsets);

import type { Serde } from "@blumfeld/client";
import { errorMessage, isPromise, isRecordsFault } from "@blumfeld/core/base";
import { type StateStore as ByteStore, StateDamagedError, StateWriteError } from "@blumfeld/state";
import { outcomeOf } from "../calls/calls.ts";
import { Hold } from "../calls/hold.ts";
import { withOrigin } from "../calls/undefined-results.ts";
import type { Differences } from "../differences.ts";
import { StreamsError } from "../errors.ts";
import {
  connectGraph,
  type DropReason,
  NullKeyError,
  type Operator,
  type OperatorHost,
  type TableState,
  type TableView,
  Timers,
} from "../operators/index.ts";
import { promiseTimeoutOf } from "../options.ts";
import { ProcessorOperator } from "../processors/processor-operator.ts";
import type { ChangelogRecord, RecordContext, StoreContext } from "../stores/context.ts";
import { StoreSerde } from "../stores/formats.ts";
import type { StoreType } from "../stores/options.ts";
import type { RecordCache } from "../stores/record-cache.ts";
import type { NodeDefinition, TopologyDefinition } from "../topology/definition.ts";
import { isGlobal } from "../topology/subtopologies.ts";
import type { PendingWork, TaskContext } from "./context.ts";
import { CurrentRecord } from "./current-record.ts";
import type { DroppedRecords } from "./dropped-records.ts";
import { Fetches, missingSchemaOf } from "./fetching-serdes.ts";
import type { InputRecord, QueueHost } from "./input-queue.ts";
import { InputQueues } from "./input-queues.ts";
import { LeftOutRecords } from "./left-out-records.ts";
import { SourceChangelog } from "./source-changelog.ts";
import { type OwnSerdes, prepareWrites, TaskNodes, type UsedSerdes } from "./task-nodes.ts";
import type { TaskOptions, TaskProgress } from "./task-options.ts";
import { TaskSources } from "./task-sources.ts";
import { type OpenStores, TaskStores } from "./task-stores.ts";

export class Task implements TaskContext, OperatorHost, QueueHost, StoreContext {
  readonly taskId: string;
  readonly partition: number;
  readonly cache: RecordCache | null;
  readonly promiseTimeoutMs: number;
  readonly streamTimers = new Timers();
  readonly wallClockTimers = new Timers();
  readonly sentTimes = new Map<string, number>();
  readonly #topology: TopologyDefinition;
  readonly #options: TaskOptions;
  readonly #nodes: TaskNodes;
  readonly #stores: TaskStores;
  readonly #inputs: InputQueues;
  readonly #sources: TaskSources;
  readonly #leftOut: LeftOutRecords;
  readonly #record = new CurrentRecord();
  readonly #tables = new Map<string, TableState>();
  readonly #operators: readonly Operator[];
  readonly #pending: PendingWork[] = [];
  readonly #ownWrites: (() => Promise<void> | null)[] = [];
  /** How many records the task has processed so far. */
  processedCount = 0;
  surplusDropCount = 0;
  #hasBegun = false;
  #isCommitRequested = false;
  #wallClockTime = 0;
  /** The highest time of all records so far. */
  #streamTime = -1;
  /**
   * The error that ended the task. Each operator calls the next one, so the error also passes through the operators before the one that failed. `onFailure`
   * recognises it by this field, and throws it again.
   */
  #failure: StreamsError | null = null;

  /** `nodes`: the nodes of one subtopology, or all nodes of the topology. */
  constructor(topology: TopologyDefinition, nodes: Iterable<NodeDefinition>, options: TaskOptions) {
    const { cache, collector, streams, taskId } = options;
    this.taskId = taskId;
    this.partition = Number(taskId.split("_")[1]);
    this.cache = cache;
    this.promiseTimeoutMs = promiseTimeoutOf(streams);
    this.#topology = topology;
    this.#options = options;
    this.#nodes = new TaskNodes(topology, streams, new Fetches((work) => this.addPendingWork(work)));
    this.#stores = new TaskStores(topology, streams, this.#nodes);
    this.#leftOut = new LeftOutRecords(streams, collector);
    const list = [...nodes];
    // A task for global tables does not wait for records of its other topics (-1), because the order between these topics does not matter.
    this.#inputs = new InputQueues(isGlobal(list) ? -1 : (streams.maxTaskIdleMs ?? 0), options.isBehind);
    this.#sources = new TaskSources({
      topology,
      nodes: this.#nodes,
      inputs: this.#inputs,
      host: this,
      futureMsMax: streams.futureMsMax,
      wallClockTime: () => this.#wallClockTime,
    });
    for (const node of list)
      if (node.kind === "processor") for (const name of node.stores) this.#stores.add(name, this);
    const graph = list.map((node) => this.#nodes.graphNode(node, collector, () => this.record()));
    const operators = connectGraph<TaskContext>(graph, this, this);
    this.#operators = [...operators.values()];
    for (const node of list) if (node.kind === "source") this.#sources.add(node, operators.get(node.name)!);
  }

  get applicationId(): string {
    return this.#options.streams.applicationId;
  }

  /** The open stores, by their names in the topology. */
  get stores(): OpenStores {
    return this.#stores.open;
  }

  get differences(): Differences {
    return this.#topology.differences;
  }

  get isCaughtUp(): boolean {
    return this.#inputs.isCaughtUp;
  }

  get hasRealClock(): boolean {
    return this.#options.hasRealClock === true;
  }

  get globalStores(): OpenStores {
    return this.#options.globalStores;
  }

  get streamTime(): number {
    return this.#streamTime;
  }

  get wallClockTime(): number {
    return this.#wallClockTime;
  }

  /** Whether a processor has asked for a commit since the last `flush`. */
  get isCommitRequested(): boolean {
    return this.#isCommitRequested;
  }

  addPendingWork(work: PendingWork): void {
    this.#pending.push(work);
  }

  /** Whether asynchronous functions of the program are in progress. */
  get isWaiting(): boolean {
    return this.#pending.some(({ isIdle }) => !isIdle);
  }

  /** Resolves when one of the program's asynchronous functions has ended. Then call `release`, which passes on the function's result. */
  async ended(): Promise<void> {
    await Promise.race(this.#pending.filter(({ isIdle }) => !isIdle).map((work) => work.ended()));
  }

  /** Whether the task can take no record until one of the program's asynchronous functions has ended. */
  get isFull(): boolean {
    return this.#pending.some(({ isFull }) => isFull);
  }

  /** Passes the results of the program's asynchronous functions to the next operators. */
  release(): void {
    for (const work of this.#pending) work.release();
    if (this.#failure !== null) throw this.#failure;
  }

  requestCommit(): void {
    this.#isCommitRequested = true;
  }

  /**
   * Tells the task the wall clock's time. The first call also starts the program's processors, so the stores must be restored by then. `isReady` and
   * `advanceWallClock` call this method too.
   */
  begin(now: number): void {
    this.#wallClockTime = now;
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    const hold = new Hold(this);
    for (const operator of this.#operators) {
      const fail = (error: unknown) => {
        throw this.#fail(`${operator.name} could not begin`, this.record(), error);
      };
      try {
        hold.add(operator.begin(), "init", fail);
      } catch (error) {
        fail(error);
      }
    }
  }

  /**
   * Lets the serdes fetch what they need for the task's topics and stores, such as schemas. If something is still missing when a record needs it, the task ends
   * with a MissingSchemaError.
   */
  async prepare(signal?: AbortSignal): Promise<void> {
    await Promise.all([...this.#nodes.sinks.map(prepareWrites), ...this.prepareOwnWrites()]);
    await this.#stores.prepare(signal);
  }

  /** Tells the task the time of the wall clock before it gets its first records. */
  setWallClock(now: number): void {
    this.#wallClockTime = now;
  }

  /** Continues with the times that the task had reached at its last commit. Call this before the task gets its first record. */
  resume({ partitionTimes, sentTimes }: TaskProgress): void {
    for (const [store, time] of sentTimes) this.sentTimes.set(store, time);
    for (const [topic, time] of partitionTimes) {
      const input = this.#sources.inputOf(topic);
      if (input !== undefined) input.partitionTime = time;
      if (time > this.#streamTime) this.#streamTime = time;
    }
  }

  /** Adds an input. This is only needed for topics that match a pattern, because the task knows the others from the beginning. */
  addTopic(topic: string): void {
    this.#sources.inputOf(topic);
  }

  /** Removes an input, because its topic was deleted. The topic's unprocessed records are dropped. */
  removeTopic(topic: string): void {
    this.#inputs.delete(topic);
  }

  /** Whether the task reads this topic. */
  reads(topic: string): boolean {
    return this.#sources.inputOf(topic) !== undefined;
  }

  /** Adds fetched records of a topic, in the order of their offsets. */
  add(topic: string, records: readonly InputRecord[]): void {
    const input = this.#sources.inputOf(topic);
    if (input === undefined) throw new Error(`the task ${this.taskId} does not read the topic ${topic}`);
    if (input.add(records)) this.#inputs.putBack(input);
  }

  /**
   * Tells the task that it has got all records of a topic before this offset. If it has processed them, it commits this
   * offset. Transaction markers and aborted records at the end of a partition then do not count as lag.
   */
  skipTo(topic: string, offset: number): void {
    const input = this.#sources.inputOf(topic);
    if (input?.first === null && offset > Math.max(0, input.nextOffset)) input.nextOffset = offset;
  }

  /** Counts records of a topic that the brokers have deleted before the task got them. */
  onDeleted(topic: string, lastOffset: number, count: number): void {
    const { name } = this.#sources.inputOf(topic)!.source.definition;
    this.#leftOut.addDeleted(name, { topic, partition: this.partition, offset: lastOffset }, count);
  }

  /** How many records of a topic wait to be processed. */
  waitingCount(topic: string): number {
    return this.#sources.inputOf(topic)?.waitingCount ?? 0;
  }

  /** How many records of all topics wait to be processed. */
  get waitingTotal(): number {
    return this.#inputs.waitingTotal;
  }

  /** The highest time of the records of this topic that were processed; -1 before the first. */
  partitionTime(topic: string): number {
    return this.#sources.inputOf(topic)?.partitionTime ?? -1;
  }

  /** Whether any record waits to be processed. */
  get hasRecords(): boolean {
    return this.#inputs.hasRecords;
  }

  /** Whether there is a record that may be processed at this time of the wall clock. */
  isReady(now: number): boolean {
    this.begin(now);
    return !this.isFull && this.#inputs.isReady(now);
  }

  /** Processes the record that comes next, and runs the timers that become due by it. Throws a StreamsError if the task must end. */
  processNext(): void {
    const input = this.#inputs.take();
    if (input === undefined) return;
    this.processedCount++;
    const { first, key, old, source, time, value } = input;
    const { definition, operator } = source;
    this.#record.set(first!, time);
    if (time > this.#streamTime) this.#streamTime = time;
    if (definition.content === "records") operator.onRecord(key, value, time, first!.headers);
    else operator.onChange(key, value, old, time, first!.headers, true);
    this.#runTimers(this.streamTimers, this.#streamTime);
    input.shift();
    if (input.first !== null) this.#inputs.putBack(input);
  }

  /** Runs the timers that are due by the wall clock. */
  advanceWallClock(now: number): void {
    this.begin(now);
    this.#runTimers(this.wallClockTimers, now);
  }

  /** Passes on the updates that the cache has kept back. Returns the offsets to commit, by topic: those of the next records. */
  flush(): Map<string, number> {
    this.#isCommitRequested = false;
    this.#stores.flush();
    return this.#inputs.nextOffsets();
  }

  /** Makes the stores durable. `changelogOffsets` has, for the name of each store, the offset after the last record in the store's changelog topic. */
  commit(changelogOffsets: ReadonlyMap<string, number>): void {
    this.#stores.commit(changelogOffsets);
  }

  async close(): Promise<void> {
    const errors: unknown[] = [];
    for (const operator of this.#hasBegun ? this.#operators : []) {
      try {
        const ended = operator.end();
        const outcome = isPromise(ended) ? await outcomeOf(ended, "close", this.promiseTimeoutMs) : {};
        if ("error" in outcome) throw outcome.error;
      } catch (error) {
        errors.push(this.#fail(`${operator.name} could not be closed`, this.record(), error));
      }
    }
    await this.#stores.close();
    if (errors.length > 0) throw errors[0];
  }

  /** How many records each processor has dropped so far, and why. */
  droppedRecords(): DroppedRecords[] {
    return this.#leftOut.list();
  }

  tableState(storeName: string): TableState {
    const state = this.#tables.get(storeName) ?? this.#stores.tableIn(this.stores, storeName, this.#record);
    this.#tables.set(storeName, state);
    return state;
  }

  globalTable(storeName: string): TableView {
    return this.#stores.tableIn(this.globalStores, storeName, this.#record);
  }

  fullTopicName(topic: string): string {
    return this.#nodes.fullTopicName(topic);
  }

  storeSerde(serde: Serde<unknown>, store: string, topic: string, part: "key" | "value"): StoreSerde<unknown> {
    if (serde.prepareWrite !== undefined) this.#ownWrites.push(() => serde.prepareWrite!(null, { topic, part }));
    return new StoreSerde(serde, store, topic, part);
  }

  /** Lets the serdes of `storeSerde` fetch what they need. */
  prepareOwnWrites(): (Promise<void> | null)[] {
    return this.#ownWrites.map((prepare) => prepare());
  }

  serdesOf(own: OwnSerdes): UsedSerdes {
    return this.#nodes.serdesOf(own);
  }

  during(record: RecordContext, action: () => void, input?: InputRecord | null): void {
    this.#record.during(record, action, input);
  }

  get input(): InputRecord | null {
    return this.#record.input;
  }

  record(): RecordContext {
    return this.#record.context;
  }

  openBytes(store: string, type: StoreType): ByteStore {
    return this.#options.openBytes(store, type);
  }

  changelogTopic(store: string): string {
    return this.#stores.changelogTopic(store);
  }

  /** For a store that has no changelog but is restored from its table's topic: what reads this topic. Null for other stores. */
  sourceChangelog(store: string): SourceChangelog | null {
    const definition = this.#topology.stores.get(store)!;
    const { sourceTopic } = definition;
    if (sourceTopic === undefined) return null;
    const { source } = this.#sources.inputOf(sourceTopic)!;
    return new SourceChangelog(sourceTopic, source, store, this.#nodes.serdesOf(definition));
  }

  log(store: string, record: ChangelogRecord): void {
    this.#options.collector.log(this.changelogTopic(store), record);
  }

  expired(store: string, isCounted: boolean): void {
    this.#leftOut.add(store, isCounted ? "expired" : "expiredInSegment", this.record(), this.#record.input);
  }

  onDropped({ name }: Operator, reason: DropReason): void {
    this.#leftOut.add(name, reason, this.record(), this.#record.input);
  }

  onSurplusDrops(count: number): void {
    this.surplusDropCount += count;
  }

  onFailure(operator: Operator, thrown: unknown, key: unknown, value: unknown): void {
    if (thrown === this.#failure) throw thrown;
    if (thrown instanceof NullKeyError && !(operator instanceof ProcessorOperator))
      return this.onDropped(operator, "nullKey");
    const error = withOrigin(this, thrown);
    const { offset, partition, topic } = this.record();
    const processor = operator.name;
    // The error handler decides only about single records. It is not asked if the task's state is lost, because then no record can be processed, or if a schema
    // is missing, because the record can be processed when the schema has come.
    const isStateLost =
      error instanceof StateWriteError || error instanceof StateDamagedError || missingSchemaOf(error) !== null;
    const { processingErrorHandler, productionErrorHandler = processingErrorHandler } = this.#options.streams;
    const isSink = this.#topology.nodes.get(processor)?.kind === "sink";
    const handler = isSink ? productionErrorHandler : processingErrorHandler;
    if (
      isStateLost ||
      !isRecordsFault(error) ||
      handler?.({ topic, partition, offset, error, processor, key, value }) !== "continue"
    )
      throw this.#fail(`${processor} failed`, this.record(), error);
    this.#leftOut.addDeadLetter(error, this.record(), this.#record.input);
    this.onDropped(operator, "failed");
  }

  onUnreadable(record: InputRecord, error: unknown): void {
    const { key, offset, partition, topic, value } = record;
    const handler = this.#options.streams.deserializationErrorHandler;
    if (missingSchemaOf(error) !== null) throw this.#fail("a record cannot be read yet", record, error);
    if (!isRecordsFault(error) || handler?.({ topic, partition, offset, error, key, value }) !== "continue")
      throw this.#fail("a record cannot be read", record, error);
    this.#leftOut.addDeadLetter(error, record, record);
    this.#leftOut.add(this.#sources.inputOf(topic)!.source.definition.name, "unreadable", record, record);
  }

  onUnusableTime(source: string, record: InputRecord, reason: "negativeTime" | "future"): void {
    this.#leftOut.add(source, reason, record, record);
  }

  #runTimers(timers: Timers, now: number): void {
    this.#record.clear(now);
    try {
      timers.advance(now);
      // A processor may have caught the error of a record that it has sent. That record is not written, so the task ends all the same.
      if (this.#failure !== null) throw this.#failure;
    } catch (error) {
      if (error === this.#failure) throw error;
      throw this.#fail("a timer failed", this.record(), error);
    }
  }

  #fail(
    what: string,
    { offset, partition, topic }: Omit<RecordContext, "timestamp" | "headers">,
    cause: unknown,
  ): StreamsError {
    const reason = errorMessage(cause);
    const place = topic === null ? "" : `, at ${topic}-${partition} offset ${offset}`;
    this.#failure = new StreamsError(`${what} in the task ${this.taskId}${place}: ${reason}`, { cause });
    return this.#failure;
  }
}
