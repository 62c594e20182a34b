// Runs a topology without a broker, for tests. Time is virtual: records bring their own times, and the wall clock moves only by `advanceWallClock`.
import { MemoryStore } from "@blumfeld/state";
import { cacheBytesDefault, type StreamsOptions } from "../options.ts";
import type { StoreBuilder } from "../processors/store-builder.ts";
import type { StateStore } from "../stores/api.ts";
import { openedStore } from "../stores/custom-store.ts";
import { RecordCache } from "../stores/record-cache.ts";
import type { DroppedRecords } from "../task/dropped-records.ts";
import type { InputRecord } from "../task/input-queue.ts";
import { globalTaskOptions } from "../task/left-out-records.ts";
import type { EncodedPart } from "../task/sink-operator.ts";
import { Task } from "../task/task.ts";
import type { TaskOptions } from "../task/task-options.ts";
import { UnwrittenRecords } from "../task/unwritten-records.ts";
import { isGlobal, subtopologiesOf } from "../topology/subtopologies.ts";
import type { Topology } from "../topology/topology.ts";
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
}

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
  readonly #task: Task;
  /** Fills the global tables. Null if there are none. */
  readonly #globalTask: Task | null;
  readonly #written = new Map<string, WrittenRecord[]>();
  readonly #offsets = new Map<string, number>();
  /** The records that the task has written since the previous record was processed. */
  #sent: { readonly topic: string; readonly record: WrittenRecord }[] = [];
  /** The records for which the program's partitioner has chosen no partition. */
  readonly #unwritten: UnwrittenRecords;
  #now: number;

  constructor(topology: Topology, { startTime = 0, ...given }: TopologyTestDriverOptions = {}) {
    const { definition } = topology;
    const streams = { applicationId: "test", ...given };
    const { cacheBytesMax = cacheBytesDefault } = streams;
    this.#unwritten = new UnwrittenRecords(streams);
    this.#now = startTime;
    const options = (taskId: string, globalStores: TaskOptions["globalStores"]): TaskOptions => ({
      taskId,
      streams,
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
        },
      },
      openBytes: () => new MemoryStore(),
      cache: cacheBytesMax === 0 ? null : new RecordCache(cacheBytesMax),
      globalStores,
    });
    const globalNodes = new Set(subtopologiesOf(definition).filter(isGlobal).flat());
    const globalOptions = { ...options("-1_-1", new Map()), streams: globalTaskOptions(streams) };
    this.#globalTask = globalNodes.size === 0 ? null : new Task(definition, globalNodes, globalOptions);
    const nodes = [...definition.nodes.values()].filter((node) => !globalNodes.has(node));
    this.#task = new Task(definition, nodes, options("0_0", this.#globalTask?.stores ?? new Map()));
    this.#globalTask?.begin(startTime);
    this.#task.begin(startTime);
  }

  /** Creates a topic to which the test writes records. */
  createInputTopic<K, V>(topic: string, options: TestInputOptions<K, V>): TestInputTopic<K, V> {
    return new TestInputTopic(topic, options, (record) => this.#pipe(topic, record));
  }

  /** Returns a topic from which the test reads what the topology has written there. Each record can be read only once. */
  createOutputTopic<K, V>(topic: string, options: TestTopicOptions<K, V>): TestOutputTopic<K, V> {
    return new TestOutputTopic(topic, options, () => this.#written.get(topic) ?? []);
  }

  /** The topics to which the topology has written, internal ones included. */
  producedTopicNames(): string[] {
    return [...this.#written.keys()];
  }

  /** Moves the wall clock on, and runs the timers that become due. */
  advanceWallClock(milliseconds: number): void {
    this.#now += milliseconds;
    this.#task.advanceWallClock(this.#now);
    this.#commit();
    this.#processAll();
  }

  /** Waits for the asynchronous functions that are under way, and processes what follows from their results. */
  async settled(): Promise<void> {
    while (this.#task.isWaiting) {
      this.#task.release();
      if (this.#task.isWaiting) await this.#task.ended();
      this.#task.release();
      this.#commit();
      this.#processAll();
    }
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
    const global = this.#globalTask?.droppedRecords() ?? [];
    return [...global, ...this.#task.droppedRecords(), ...this.#unwritten.list()];
  }

  /** Closes the program's processors and the stores. */
  async close(): Promise<void> {
    try {
      await this.#task.close();
    } finally {
      await this.#globalTask?.close();
    }
  }

  #onNoPartition(topic: string, record: WrittenRecord): void {
    for (const instead of this.#unwritten.onNoPartition({ ...record, topic }))
      this.#sent.push({ topic: instead.topic, record: { ...record, headers: instead.headers ?? [] } });
  }

  #pipe(topic: string, record: WrittenRecord): void {
    if (this.#readerOf(topic) === null) throw new Error(`the topology does not read the topic ${topic}`);
    this.#enqueue(topic, record);
    this.#processAll();
  }

  #enqueue(topic: string, { headers, key, timestamp, value }: WrittenRecord): void {
    const offset = this.#offsets.get(topic) ?? 0;
    this.#offsets.set(topic, offset + 1);
    const header = (name: string) => headers.findLast((each) => each.key === name)?.value;
    const record: InputRecord = { topic, partition: 0, offset, timestamp, key, value, headers, header };
    this.#readerOf(topic)!.add(topic, [record]);
  }

  #processAll(): void {
    this.#deliver();
    while (this.#globalTask?.isReady(this.#now)) this.#globalTask.processNext();
    while (this.#task.isReady(this.#now)) {
      this.#task.processNext();
      this.#commit();
      this.#deliver();
    }
  }

  /** Called after each record, so that a test can read the results of that record immediately. */
  #commit(): void {
    this.#task.flush();
    this.#task.commit(new Map());
  }

  /** Lets the test read the records that the topology has written. If the topology itself reads the topic of such a record, it gets the record too. */
  #deliver(): void {
    const sent = this.#sent;
    this.#sent = [];
    for (const { record, topic } of sent) {
      const records = this.#written.get(topic);
      if (records === undefined) this.#written.set(topic, [record]);
      else records.push(record);
      if (this.#readerOf(topic) !== null) this.#enqueue(topic, record);
    }
  }

  #readerOf(topic: string): Task | null {
    return [this.#globalTask, this.#task].find((task) => task?.reads(topic)) ?? null;
  }
}

function bytesOf(part: EncodedPart): Buffer | null {
  if (part === null || typeof part === "string") return part === null ? null : Buffer.from(part);
  // A copy, because a serde may use its buffer again.
  return Buffer.from(part);
}
