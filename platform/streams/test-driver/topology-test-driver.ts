// Runs a topology without a broker, for tests. Time is virtual: records bring their own times, and the wall clock moves only by `advanceWallClock`.
import type { Disk } from "@blumfeld/core/base";
import { MemoryStore, openDiskStore } from "@blumfeld/state";
import { cacheBytesDefault, type StreamsOptions } from "../options.ts";
import type { StoreBuilder } from "../processors/store-builder.ts";
import type { StateStore } from "../stores/api.ts";
import { openedStore } from "../stores/custom-store.ts";
import { RecordCache } from "../stores/record-cache.ts";
import type { DroppedRecords } from "../task/dropped-records.ts";
import { missingSchemaOf } from "../task/fetching-serdes.ts";
import { globalTaskOptions } from "../task/left-out-records.ts";
import type { EncodedPart } from "../task/sink-operator.ts";
import { Task } from "../task/task.ts";
import type { TaskOptions } from "../task/task-options.ts";
import { UnwrittenRecords } from "../task/unwritten-records.ts";
import type { TopologyDefinition } from "../topology/definition.ts";
import { isGlobal, subtopologiesOf } from "../topology/subtopologies.ts";
import type { Topology } from "../topology/topology.ts";
import { allOf, DriverSchemas, type Missing } from "./driver-schemas.ts";
import { append, DriverTopics, withHeaderLookUp } from "./driver-topics.ts";
import {
  type TestInputOptions,
  TestInputTopic,
  TestOutputTopic,
  type TestTopicOptions,
  type WrittenRecord,
} from "./test-topics.ts";

/** The application's settings. All may be left out. */
export interface TopologyTestDriverOptions extends Partial<StreamsOptions> {
  /** The wall clock's time at the start, in milliseconds since 1970. Default: 0. */
  readonly startTime?: number;
  /** The folder for the stores of the type "disk", which begin empty. Default: all stores are in memory. */
  readonly stateDirectory?: string;
  /** The file system of `stateDirectory`. @internal */
  readonly disk?: Disk;
}

export interface BatchOptions {
  /**
   * Whether what the topology writes to its own topics comes back only at the end, as on a cluster that is slower than the
   * input. Default: it comes back after each record.
   */
  readonly delaysOwnTopics?: boolean;
}

export interface RestartOptions {
  /** Whether the files in `stateDirectory` are lost, as when the task moves to another machine. Default: false. */
  readonly losesFiles?: boolean;
  /** A new version of the program, which gets the offsets and the state of the old one. Its global stores must be the same. */
  readonly topology?: Topology;
}

/** Something that the test has asked for. Returns what it has to wait for, or null when it is done. */
type Step = () => Missing;

/**
 * ```ts
 * const driver = new TopologyTestDriver(topology);
 * const words = driver.createInputTopic("words", { key: string(), value: string() });
 * const counts = driver.createOutputTopic("counts", { key: string(), value: int64Number() });
 * words.pipeInput("a", "hello", 5);
 * counts.readKeyValue(); // { key: "hello", value: 1 }
 * ```
 *
 * The whole topology is one task, and each topic has one partition.
 */
export class TopologyTestDriver {
  #definition: TopologyDefinition;
  readonly #streams: StreamsOptions;
  readonly #files: Pick<TopologyTestDriverOptions, "disk" | "stateDirectory">;
  #task: Task;
  /** Fills the global tables. Null if there are none. */
  readonly #globalTask: Task | null;
  readonly #topics = new DriverTopics();
  #schemas: DriverSchemas;
  readonly #outputs = new Set<TestOutputTopic<unknown, unknown>>();
  /** The records that the task has written since the previous record was processed. */
  #sent: TopicRecord[] = [];
  /** The records that the topology has written for itself, and has not got yet. */
  readonly #returning: TopicRecord[] = [];
  /** The first step waits for `#missing`, and the others wait for the first. */
  readonly #steps: Step[] = [];
  #missing: Missing;
  /** Whether the task has ended for want of a schema, and must be opened again. */
  #mustReopen = false;
  #batch: BatchOptions | null = null;
  /** The records for which the program's partitioner has chosen no partition. */
  readonly #unwritten: UnwrittenRecords;
  /** What the tasks before a restart have dropped. */
  readonly #droppedBefore: DroppedRecords[] = [];
  #now: number;

  constructor(topology: Topology, options: TopologyTestDriverOptions = {}) {
    const { disk, startTime = 0, stateDirectory, ...given } = options;
    const { definition } = topology;
    const streams = { applicationId: "test", ...given };
    this.#definition = definition;
    this.#streams = streams;
    this.#files = { disk, stateDirectory };
    this.#unwritten = new UnwrittenRecords(streams);
    this.#now = startTime;
    const globalNodes = subtopologiesOf(definition).filter(isGlobal).flat();
    const globalOptions = { ...this.#optionsOf("-1_-1", new Map(), true), streams: globalTaskOptions(streams) };
    this.#globalTask = globalNodes.length === 0 ? null : new Task(definition, globalNodes, globalOptions);
    this.#task = this.#newTask(true);
    this.#schemas = new DriverSchemas(definition, streams);
    this.#missing = this.#schemas.missingToWrite(this.#tasks);
    for (const task of this.#tasks) task.begin(startTime);
  }

  /** Creates a topic to which the test writes records. */
  createInputTopic<K, V>(topic: string, options: TestInputOptions<K, V>): TestInputTopic<K, V> {
    return new TestInputTopic(topic, options, (missing, encode) => {
      if (this.#readerOf(topic) === null) throw new Error(`the topology does not read the topic ${topic}`);
      let record: WrittenRecord | undefined;
      this.#take(() => {
        const forWriting = missing();
        if (forWriting !== null) return forWriting;
        record ??= encode();
        return this.#feed({ topic, record });
      });
    });
  }

  /** Returns a topic from which the test reads what the topology has written there. Each record can be read only once. */
  createOutputTopic<K, V>(topic: string, options: TestTopicOptions<K, V>): TestOutputTopic<K, V> {
    const output = new TestOutputTopic(topic, options, () => {
      if (this.#missing !== null && this.#steps.length > 0) throw new Error(waitsForSchema);
      return this.#topics.unread.get(topic) ?? [];
    });
    if (options.key.prepareRead !== undefined || options.value.prepareRead !== undefined) this.#outputs.add(output);
    return output;
  }

  /** The topics to which the topology has written, internal ones included. */
  producedTopicNames(): string[] {
    return [...this.#topics.unread.keys()];
  }

  /** Moves the wall clock on, and runs the timers that become due. */
  advanceWallClock(milliseconds: number): void {
    this.#take(() => {
      this.#now += milliseconds;
      this.#task.advanceWallClock(this.#now);
      this.#commit();
      return null;
    });
  }

  /**
   * Runs `action` with one commit at its end, instead of one after each record. So the cache combines the changes of a
   * row, as it does on a cluster.
   */
  batch(action: () => void, options: BatchOptions = {}): void {
    const setBatch = (batch: BatchOptions | null) => () => {
      this.#batch = batch;
      if (batch === null) this.#commit();
      return null;
    };
    this.#take(setBatch(options));
    action();
    this.#take(setBatch(null));
  }

  /** Waits for promises of the program's functions and for schemas, and processes what follows from them. */
  async settled(): Promise<void> {
    while (this.#missing !== null || this.#tasks.some(({ isWaiting }) => isWaiting)) {
      if (this.#missing !== null) {
        await this.#missing;
        if (this.#mustReopen) await this.#reopen(false);
        this.#missing = null;
      }
      this.#release();
      if (this.#missing === null) await this.#tasks.find(({ isWaiting }) => isWaiting)?.ended();
      this.#release();
    }
    await allOf([...this.#outputs].map((output) => output.missing()));
  }

  /**
   * Closes the task and opens it again, as a restart of the application does. Stores without files are restored from their
   * changelogs. Stores that `getStateStore` has returned before are closed.
   */
  async restart({ losesFiles = false, topology }: RestartOptions = {}): Promise<void> {
    await this.settled();
    this.#commit();
    this.#take(() => null);
    await this.settled();
    this.#droppedBefore.push(...this.#task.droppedRecords());
    if (topology !== undefined) {
      this.#definition = topology.definition;
      this.#schemas = new DriverSchemas(topology.definition, this.#streams);
    }
    await this.#reopen(losesFiles);
  }

  /** The stores, by their names. */
  stores(): ReadonlyMap<string, StateStore> {
    const all = [...(this.#globalTask?.stores ?? []), ...this.#task.stores];
    return new Map(all.map(([name, store]) => [name, openedStore(store)]));
  }

  /** Returns one of the stores. From a builder, the compiler knows the store's type. With a name, you have to state the type yourself. */
  getStateStore<Store extends StateStore>(store: StoreBuilder<Store> | string): Store {
    const name = typeof store === "string" ? store : store.name;
    const found = this.stores().get(name);
    if (found !== undefined) return found as Store;
    throw new Error(`the topology has no store ${name}. Its stores: ${[...this.stores().keys()].join(", ") || "none"}`);
  }

  droppedRecords(): DroppedRecords[] {
    const ofTasks = this.#tasks.flatMap((task) => task.droppedRecords());
    return [...this.#droppedBefore, ...ofTasks, ...this.#unwritten.list()];
  }

  /** Closes the program's processors and the stores. */
  async close(): Promise<void> {
    try {
      await this.#task.close();
    } finally {
      await this.#globalTask?.close();
    }
  }

  get #tasks(): readonly Task[] {
    return this.#globalTask === null ? [this.#task] : [this.#globalTask, this.#task];
  }

  #newTask(isRebuilt: boolean): Task {
    const definition = this.#definition;
    const globalNodes = new Set(subtopologiesOf(definition).filter(isGlobal).flat());
    const nodes = [...definition.nodes.values()].filter((node) => !globalNodes.has(node));
    return new Task(definition, nodes, this.#optionsOf("0_0", this.#globalTask?.stores ?? new Map(), isRebuilt));
  }

  #optionsOf(taskId: string, globalStores: TaskOptions["globalStores"], isRebuilt: boolean): TaskOptions {
    const { cacheBytesMax = cacheBytesDefault } = this.#streams;
    const { disk, stateDirectory } = this.#files;
    return {
      taskId,
      streams: this.#streams,
      collector: {
        send: (topic, key, value, timestamp, headers, partition) => {
          const chosen = typeof partition === "function" ? partition(1) : partition;
          const record = { key: bytesOf(key), value: bytesOf(value), timestamp, headers };
          if (!Array.isArray(chosen)) this.#sent.push({ topic, record });
          else if (chosen.length === 0) this.#onNoPartition(topic, record);
          else for (const _ of chosen) this.#sent.push({ topic, record });
        },
        log: (topic, record) => {
          this.#sent.push({ topic, record });
          this.#topics.log(topic, record);
        },
      },
      // The folder is not that of an application, whose state must not be deleted.
      openBytes: (store, type) =>
        type === "memory" || stateDirectory === undefined
          ? new MemoryStore()
          : openDiskStore(`${stateDirectory}/test+driver/${taskId}/${store}`, { disk, isRebuilt }),
      cache: cacheBytesMax === 0 ? null : new RecordCache(cacheBytesMax),
      globalStores,
    };
  }

  async #reopen(isRebuilt: boolean): Promise<void> {
    await this.#task.close();
    this.#sent = [];
    this.#mustReopen = false;
    this.#task = this.#newTask(isRebuilt);
    this.#task.setWallClock(this.#now);
    this.#topics.restore(this.#task);
    await this.#task.prepare();
    this.#task.begin(this.#now);
  }

  #onNoPartition(topic: string, record: WrittenRecord): void {
    for (const instead of this.#unwritten.onNoPartition({ ...record, topic }))
      this.#sent.push({ topic: instead.topic, record: { ...record, headers: instead.headers ?? [] } });
  }

  /** Takes a step now, or after those that wait. */
  #take(step: Step): void {
    this.#steps.push(step);
    while (this.#missing === null && this.#steps.length > 0) {
      const first = this.#steps.shift()!;
      try {
        this.#missing = first();
        if (this.#missing !== null) this.#steps.unshift(first);
        else this.#missing = this.#processAll();
      } catch (error) {
        // On a cluster, too, a task begins again from its last commit if it finds that it lacks a schema.
        const missing = missingSchemaOf(error);
        if (missing === null || this.#batch !== null) throw error;
        this.#missing = missing.fetched;
        this.#mustReopen = true;
      }
      if (this.#missing !== null && this.#steps[0] !== first) this.#steps.unshift(() => null);
    }
  }

  #release(): void {
    if (this.#missing !== null) return;
    const steps = this.#steps.splice(0);
    this.#take(() => {
      for (const task of this.#tasks) task.release();
      this.#commit();
      return null;
    });
    for (const step of steps) this.#take(step);
  }

  /** Gives a record to the task that reads its topic, unless that has to wait for something. */
  #feed({ record, topic }: TopicRecord): Missing {
    const missing = this.#schemas.missingToRead(topic, withHeaderLookUp(record));
    if (missing === null) this.#readerOf(topic)!.add(topic, [this.#topics.addInput(topic, record)]);
    return missing;
  }

  #processAll(): Missing {
    for (;;) {
      this.#publish();
      while (this.#batch?.delaysOwnTopics !== true && this.#returning.length > 0) {
        const missing = this.#feed(this.#returning[0]!);
        if (missing !== null) return missing;
        this.#returning.shift();
      }
      while (this.#globalTask?.isReady(this.#now)) this.#globalTask.processNext();
      if (!this.#task.isReady(this.#now)) return null;
      this.#task.processNext();
      this.#commit();
    }
  }

  /** Called after each record, so that a test can read the results of that record immediately. */
  #commit(): void {
    if (this.#batch === null) this.#topics.commit(this.#task, this.#task.flush());
  }

  /** Lets the test read the records that the topology has written. If the topology itself reads the topic of such a record, it gets the record too. */
  #publish(): void {
    for (const sent of this.#sent.splice(0)) {
      append(this.#topics.unread, sent.topic, sent.record);
      if (this.#readerOf(sent.topic) !== null) this.#returning.push(sent);
    }
  }

  #readerOf(topic: string): Task | null {
    return this.#tasks.find((task) => task.reads(topic)) ?? null;
  }
}

interface TopicRecord {
  readonly topic: string;
  readonly record: WrittenRecord;
}

const waitsForSchema =
  "the topology waits for a schema: await driver.settled() before you read, or use a registry with a mock:// URL";

function bytesOf(part: EncodedPart): Buffer | null {
  if (part === null || typeof part === "string") return part === null ? null : Buffer.from(part);
  // A copy, because a serde may use its buffer again.
  return Buffer.from(part);
}
