// A topology: what a streams program does with its records, ready to be run.

import type { Serde } from "@blumfeld/client";
import { TopologyError } from "../errors.ts";
import { checkOptions } from "../option-checks.ts";
import type { ProcessorSupplier } from "../processors/api.ts";
import { defineGlobalStore, globalStoreError } from "../processors/global-store.ts";
import { processorNode } from "../processors/processor-node.ts";
import type { StoreBuilder } from "../processors/store-builder.ts";
import type { KafkaStreamsOptions } from "../runtime/options.ts";
import type { StateStore } from "../stores/api.ts";
import { TopologyDefinition } from "./definition.ts";
import { TopologyDescription } from "./describe.ts";
import type { StreamPartitioner, TimestampExtractor, TopicNameExtractor } from "./extractors.ts";
import type { OffsetReset } from "./offset-reset.ts";

/** The serdes of a topic. Default: those of the application. */
export interface TopicSerdes<K, V> {
  readonly key?: Serde<K>;
  readonly value?: Serde<V>;
}

/** How a source reads its topics. */
export interface SourceOptions<K, V> extends TopicSerdes<K, V> {
  /** Determines the time of each record. Default: the record's own timestamp. */
  readonly timestampExtractor?: TimestampExtractor<K, V>;
}

/** How a source reads its topics, and where it begins. */
export interface TopicSourceOptions<K, V> extends SourceOptions<K, V> {
  /** Where a new application begins to read the topics. Default: the application's `autoOffsetReset`. */
  readonly offsetReset?: OffsetReset;
}

export interface SinkOptions<K, V> extends TopicSerdes<K, V> {
  /** Chooses the partition of each record. Default: the key's hash, as in Kafka's producers. */
  readonly partitioner?: StreamPartitioner<K, V>;
}

/** Where a global or a read-only store gets its records, and the names of the two nodes that fill it. */
export interface GlobalSource<K, V> extends SourceOptions<K, V> {
  readonly topic: string;
  readonly sourceName: string;
  readonly processorName: string;
}

/**
 * Made by `StreamsBuilder.build`, or node by node:
 *
 * ```ts
 * const topology = new Topology()
 *   .addSource("orders", "orders", { key: string(), value: json<Order>() })
 *   .addProcessor("check", () => new Checker(), "orders")
 *   .addSink("good", "good-orders", { key: string(), value: json<Order>() }, "check");
 * ```
 *
 * Parents must be added before their children.
 */
export class Topology {
  /** @internal */
  readonly definition: TopologyDefinition;

  constructor(definition: TopologyDefinition = new TopologyDefinition()) {
    this.definition = definition;
  }

  /** Adds a source, which reads one topic, several topics, or all topics that match a pattern. */
  addSource<K, V>(
    name: string,
    topics: string | readonly string[] | RegExp,
    options: TopicSourceOptions<K, V> = {},
  ): this {
    checkOptions("addSource", options, ["key", "value", "timestampExtractor", "offsetReset"]);
    const list = typeof topics === "string" ? [topics] : topics;
    if (Array.isArray(list) && list.length === 0)
      throw new TopologyError(`the source ${name} has no topics: give it one`);
    this.definition.addNode({
      kind: "source",
      name,
      topics: list,
      content: "records",
      ...serdesOf(options),
      timestampExtractor: (options.timestampExtractor as TimestampExtractor<unknown, unknown>) ?? null,
      offsetReset: options.offsetReset,
      acceptsNull: false,
    });
    return this;
  }

  /** Adds a processor, which gets the records of the nodes named in `parents`. */
  addProcessor<KIn, VIn, KOut, VOut>(
    name: string,
    supplier: ProcessorSupplier<KIn, VIn, KOut, VOut>,
    ...parents: readonly string[]
  ): this {
    this.#checkParents(name, parents);
    this.definition.addNode(processorNode(this.definition, name, parents, supplier as never, "free"));
    return this;
  }

  /**
   * Adds a sink, which writes the records of its parents to a topic. If `topic` is a function, each record goes to the topic that the function returns. The
   * topics must exist.
   */
  addSink<K, V>(
    name: string,
    topic: string | TopicNameExtractor<K, V>,
    options: SinkOptions<K, V>,
    ...parents: readonly string[]
  ): this {
    checkOptions("addSink", options, ["key", "value", "partitioner"]);
    this.#checkParents(name, parents);
    this.definition.addNode({
      kind: "sink",
      name,
      parents,
      topic: topic as string | TopicNameExtractor<unknown, unknown>,
      content: "records",
      partitioner: options.partitioner as StreamPartitioner<unknown, unknown> | undefined,
      ...serdesOf(options),
    });
    return this;
  }

  /** Adds a store, and connects it to these processors. */
  addStateStore(store: StoreBuilder<StateStore>, ...processors: readonly string[]): this {
    this.definition.addStore(store.definition);
    for (const processor of processors) this.connectProcessorAndStateStores(processor, store.name);
    return this;
  }

  /**
   * Adds a store that every instance has as a whole. The processor keeps it up to date with the records of the topic, where null as a value stands for a
   * deletion. All other processors can read the store.
   */
  addGlobalStore<K, V>(
    store: StoreBuilder<StateStore>,
    { processorName, sourceName, timestampExtractor, topic, ...serdes }: GlobalSource<K, V>,
    supplier: ProcessorSupplier<K, V | null>,
  ): this {
    checkOptions("addGlobalStore", serdes, ["key", "value"]);
    defineGlobalStore(this.definition, {
      store: store.definition,
      sourceName,
      processorName,
      topic,
      ...serdesOf(serdes),
      timestampExtractor: (timestampExtractor as TimestampExtractor<unknown, unknown>) ?? null,
      supplier: supplier as never,
    });
    return this;
  }

  /**
   * Adds a store that holds what a topic has: each task has the keys of its partition. The processor keeps the store up to date with the records, where null as
   * a value stands for a deletion. Processors that are connected to the store must only read it. After a move to another instance, the store is restored from
   * the topic itself, without the processor, so the processor must write the records as they are.
   */
  addReadOnlyStateStore<K, V>(
    store: StoreBuilder<StateStore>,
    { processorName, sourceName, timestampExtractor, topic, ...serdes }: GlobalSource<K, V>,
    supplier: ProcessorSupplier<K, V | null>,
  ): this {
    checkOptions("addReadOnlyStateStore", serdes, ["key", "value"]);
    const { definition } = this;
    definition.addNode({
      kind: "source",
      name: sourceName,
      topics: [topic],
      content: "records",
      ...serdesOf(serdes),
      timestampExtractor: (timestampExtractor as TimestampExtractor<unknown, unknown>) ?? null,
      offsetReset: "earliest",
      acceptsNull: true,
    });
    definition.addStore({ ...store.definition, logging: false, sourceTopic: topic });
    definition.addNode(processorNode(definition, processorName, [sourceName], supplier as never, "free", [store.name]));
    return this;
  }

  /** Lets a processor use stores. Processors that share a store run in the same task. */
  connectProcessorAndStateStores(processor: string, ...stores: readonly string[]): this {
    const { nodes, stores: known } = this.definition;
    const node = nodes.get(processor);
    if (node === undefined)
      throw new TopologyError(`there is no processor ${processor} yet: add it before you connect it`);
    if (node.kind !== "processor")
      throw new TopologyError(`${processor} is a ${node.kind}, and only processors can have stores`);
    if (stores.length === 0) throw new TopologyError(`name the stores that are to be connected to ${processor}`);
    for (const store of stores) {
      if (!known.has(store)) throw new TopologyError(`there is no store ${store} yet: add it with addStateStore`);
      if (this.definition.isGlobalStore(store)) throw globalStoreError(processor, store);
    }
    nodes.set(processor, { ...node, stores: [...new Set([...node.stores, ...stores])] });
    return this;
  }

  /** Returns the topology's nodes, topics and stores. Converted to text, the result reads as in Kafka Streams. */
  describe(): TopologyDescription {
    return new TopologyDescription(this.definition);
  }

  /**
   * Runs the topology in a worker thread of `KafkaStreams`. `options`: those that the topology's module exports. The code is loaded only here, because a
   * topology does not need it otherwise. @internal
   */
  async runInWorker(options: Partial<KafkaStreamsOptions>): Promise<void> {
    const { runWorker } = await import("../runtime/threads/worker-program.ts");
    await runWorker(this, options);
  }

  #checkParents(name: string, parents: readonly string[]): void {
    if (parents.length === 0) throw new TopologyError(`${name} has no parents: name the nodes whose records it gets`);
    for (const parent of parents) {
      const node = this.definition.nodes.get(parent);
      if (parent === name) throw new TopologyError(`${name} cannot be its own parent`);
      if (node === undefined)
        throw new TopologyError(`there is no node ${parent} yet: add it before its child ${name}`);
      if (node.kind === "sink") throw new TopologyError(`${parent} is a sink, so ${name} can get no records from it`);
      if (this.definition.isGlobalNode(parent))
        throw new TopologyError(`${parent} fills a global store, so ${name} can get no records from it`);
      const sendsRecords = node.kind === "source" ? node.content === "records" : node.output.changes === "append";
      if (!sendsRecords)
        throw new TopologyError(`${parent} sends changes of a table, not records: make a stream of it with toStream`);
    }
  }
}

function serdesOf<K, V>({ key, value }: TopicSerdes<K, V>) {
  return { key: (key as Serde<unknown>) ?? null, value: (value as Serde<unknown>) ?? null };
}
