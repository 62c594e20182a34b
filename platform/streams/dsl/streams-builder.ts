// StreamsBuilder: creates the streams and tables of a program that uses Kafka Streams' DSL, and builds the topology from them.

import { type DifferencesOption, differencesOf } from "../differences.ts";
import { checkOptions, consumed, materialized } from "../option-checks.ts";
import { checkExplicitNames } from "../plan/explicit-names.ts";
import { type Optimization, Plan } from "../plan/plan.ts";
import { topologyOf } from "../plan/plan-topology.ts";
import { checkStores, ProgramGlobalStore, ProgramStore } from "../plan/processors.ts";
import { type Serdes, StreamSource } from "../plan/streams.ts";
import { TableSource } from "../plan/tables.ts";
import type { ProcessorSupplier } from "../processors/api.ts";
import type { StoreBuilder } from "../processors/store-builder.ts";
import type { StateStore } from "../stores/api.ts";
import type { StoreDefinition } from "../topology/store-definition.ts";
import { Topology } from "../topology/topology.ts";
import { GlobalKTable } from "./global-ktable.ts";
import { KStream } from "./kstream.ts";
import { KTable } from "./ktable.ts";
import type { Consumed, Materialized } from "./options.ts";
import { tableStore } from "./stores.ts";
import type { TypedTopic } from "./topics.ts";

export interface StreamsBuilderOptions {
  /** Switches on or off what this package does differently from Kafka Streams. "none": everything is done as in Kafka Streams. */
  readonly differences?: DifferencesOption;
  /**
   * Whether `build` refuses stores and internal topics that the program has given no name. Their generated names have numbers, which change when the program
   * changes, and the state under the old names is then lost. Kafka's `ensure.explicit.internal.resource.naming`. Default: false.
   */
  readonly ensureExplicitNames?: boolean;
  /**
   * How the topology is changed so that it needs fewer topics and stores. Kafka's `topology.optimization`. Default: "none". If you change this option, an
   * existing application loses its state, because names of topics change.
   *
   * - "reuse.ktable.source.topics": the table of a topic has no changelog, but is restored from the topic itself.
   * - "merge.repartition.topics": aggregates and joins behind one change of keys share a repartition topic.
   * - "single.store.self.join": a join of a stream with itself keeps the records once.
   * - "all": all of these.
   */
  readonly topologyOptimization?: "none" | "all" | Optimization | readonly Optimization[];
}

const optimizationsKnown: readonly Optimization[] = [
  "reuse.ktable.source.topics",
  "merge.repartition.topics",
  "single.store.self.join",
];

function optimizationsOf(
  option: NonNullable<StreamsBuilderOptions["topologyOptimization"]>,
): ReadonlySet<Optimization> {
  if (option === "none") return new Set();
  const chosen = option === "all" ? optimizationsKnown : [option].flat();
  const unknown = chosen.find((each) => !optimizationsKnown.includes(each));
  if (unknown === undefined) return new Set(chosen);
  throw new RangeError(
    `topologyOptimization is ${unknown}: it must be none, all, or a list of ${optimizationsKnown.join(", ")}`,
  );
}

/**
 * Builds a topology from streams and tables:
 *
 * ```ts
 * const builder = new StreamsBuilder();
 * builder
 *   .stream("orders", { key: string(), value: json<Order>() })
 *   .groupBy((_key, order) => order.customer, { key: string() })
 *   .count()
 *   .toStream()
 *   .to("orders-by-customer");
 * const topology = builder.build();
 * ```
 */
export class StreamsBuilder {
  readonly #plan: Plan;
  readonly #ensureExplicitNames: boolean;

  constructor(options: StreamsBuilderOptions = {}) {
    checkOptions("StreamsBuilder", options, ["differences", "ensureExplicitNames", "topologyOptimization"]);
    const { differences, ensureExplicitNames = false, topologyOptimization = "none" } = options;
    this.#plan = new Plan(differencesOf(differences), optimizationsOf(topologyOptimization));
    this.#ensureExplicitNames = ensureExplicitNames;
  }

  /**
   * Reads one or several topics as a stream. Keys may be null. Null as a value is an error, unless the serde is `nullable`: read a compacted topic as a table,
   * or with `nullable(…)`.
   */
  stream<K, V>(topic: TypedTopic<K, V>, options?: Omit<Consumed<K, V>, "key" | "value">): KStream<K | null, V>;
  stream<K = unknown, V = unknown>(
    topics: string | readonly string[] | RegExp,
    options?: Consumed<K, V>,
  ): KStream<K | null, V>;
  stream<K, V>(
    topics: TypedTopic<K, V> | string | readonly string[] | RegExp,
    options: Consumed<K, V> = {},
  ): KStream<K | null, V> {
    checkOptions("stream", options, consumed);
    const typed = isTyped(topics) ? topics : null;
    const names = isTyped(topics) ? [topics.name] : typeof topics === "string" ? [topics] : topics;
    const name = this.#plan.nameOr(options.name, "KSTREAM-SOURCE-");
    const serdes = serdesOf(typed ?? options);
    const source = new StreamSource(
      name,
      names,
      serdes,
      (options.timestampExtractor as never) ?? null,
      options.offsetReset,
    );
    return new KStream(this.#plan, this.#plan.add(source), serdes);
  }

  /** Reads a topic as a table: each record replaces the value of its key, and null deletes it. Records without a key are left out. */
  table<K, V>(
    topic: TypedTopic<K, V>,
    options?: Omit<Consumed<K, V> & Materialized<K, V>, "key" | "value">,
  ): KTable<K, NonNullable<V>>;
  table<K = unknown, V = unknown>(
    topic: string,
    options?: Consumed<K, V> & Materialized<K, V>,
  ): KTable<K, NonNullable<V>>;
  table<K, V>(
    topic: TypedTopic<K, V> | string,
    options: Consumed<K, V> & Materialized<K, V> = {},
  ): KTable<K, NonNullable<V>> {
    const { node, serdes } = this.#tableSource(topic, options, false);
    return new KTable(this.#plan, this.#plan.add(node), serdes, options.store ?? null);
  }

  /**
   * Reads a topic as a table that every instance of the application has as a whole. A stream can be joined with it by any key, and its topic may have any
   * number of partitions.
   */
  globalTable<K, V>(
    topic: TypedTopic<K, V>,
    options?: Omit<Consumed<K, V> & Materialized<K, V>, "key" | "value">,
  ): GlobalKTable<K, NonNullable<V>>;
  globalTable<K = unknown, V = unknown>(
    topic: string,
    options?: Consumed<K, V> & Materialized<K, V>,
  ): GlobalKTable<K, NonNullable<V>>;
  globalTable<K, V>(
    topic: TypedTopic<K, V> | string,
    options: Consumed<K, V> & Materialized<K, V> = {},
  ): GlobalKTable<K, NonNullable<V>> {
    const { node, serdes, store } = this.#tableSource(topic, options, true);
    this.#plan.add(node);
    return new GlobalKTable(store.name, serdes);
  }

  /** Adds a store. The processors that use it name it in their option `stores`. */
  addStateStore(store: StoreBuilder<StateStore>): this {
    this.#plan.add(new ProgramStore(store.definition));
    return this;
  }

  /**
   * Adds a store that every instance of the application has as a whole. The processor keeps it up to date with the records of the topic, where null as a value
   * stands for a deletion. All other processors can read the store.
   */
  addGlobalStore<K, V>(
    store: StoreBuilder<StateStore>,
    topic: string,
    options: Consumed<K, V>,
    supplier: ProcessorSupplier<K, V | null>,
  ): this {
    checkOptions("addGlobalStore", options, consumed);
    const { sourceName, tableName: processorName, timestampExtractor } = this.#sourceNames(options);
    const source = { store: store.definition, topic, sourceName, processorName, timestampExtractor };
    this.#plan.add(new ProgramGlobalStore({ ...source, ...serdesOf(options), supplier: supplier as never }));
    return this;
  }

  /** The topology of everything that was built so far. */
  build(): Topology {
    const topology = topologyOf(this.#plan);
    checkStores(topology);
    if (this.#ensureExplicitNames) checkExplicitNames(topology);
    return new Topology(topology);
  }

  #sourceNames<K, V>({ name, timestampExtractor }: Consumed<K, V>) {
    return {
      sourceName: this.#plan.nameOr(name && `${name}-source`, "KSTREAM-SOURCE-"),
      tableName: this.#plan.nameOr(name, "KTABLE-SOURCE-"),
      timestampExtractor: (timestampExtractor as never) ?? null,
    };
  }

  #tableSource<K, V>(
    topic: TypedTopic<K, V> | string,
    options: Consumed<K, V> & Materialized<K, V>,
    isGlobal: boolean,
  ): { readonly node: TableSource; readonly serdes: Serdes; readonly store: StoreDefinition } {
    checkOptions(isGlobal ? "globalTable" : "table", options, [...new Set([...consumed, ...materialized])]);
    const plan = this.#plan;
    const topicName = typeof topic === "string" ? topic : topic.name;
    const serdes = serdesOf(typeof topic === "string" ? options : topic);
    const own = tableStore(plan, `${topicName}-`, options as never, serdes);
    const ignoresOlder = plan.differences.tablesIgnoreOlderRecords;
    // A table that ignores older records cannot be restored from its source topic, because the topic still has those records.
    const reusesTopic = !ignoresOlder && plan.optimizations.has("reuse.ktable.source.topics");
    const store: StoreDefinition = isGlobal
      ? // A global table is filled from the topic itself at each start, so it needs no changelog topic.
        { ...own, logging: false, caching: false }
      : reusesTopic
        ? { ...own, logging: false, sourceTopic: topicName }
        : own;
    const { sourceName: source, tableName: table, timestampExtractor } = this.#sourceNames(options);
    const isStored = isGlobal || options.store !== undefined;
    const names = { source, table };
    const flags = [isStored, isGlobal, ignoresOlder, options.offsetReset] as const;
    const node = new TableSource(names, topicName, serdes, timestampExtractor, store, ...flags);
    return { node, serdes, store };
  }
}

function isTyped<K, V>(topics: TypedTopic<K, V> | string | readonly string[] | RegExp): topics is TypedTopic<K, V> {
  return typeof topics === "object" && "key" in topics;
}

function serdesOf<K, V>({ key, value }: Pick<Consumed<K, V>, "key" | "value">): Serdes {
  return { key: (key as Serdes["key"]) ?? null, value: (value as Serdes["value"]) ?? null };
}
