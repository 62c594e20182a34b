// Where the stores of an application are: in which partition a key is, and which instances have the partition. The group tells each instance which partitions
// the others read.
import type { Consumer, StreamsEndpoint, TopicPartitionInput } from "@blumfeld/client";
import { sideBySide } from "@blumfeld/core/base";
import { partitionOfKey } from "@blumfeld/core/protocol";
import { StreamsError } from "../errors.ts";
import type { StreamsOptions } from "../options.ts";
import type { TopologyDefinition } from "../topology/definition.ts";
import { changelogTopic, inputTopics, type TaskPart } from "./group-topology.ts";
import { keyBytes, QueryCodec } from "./query-codec.ts";
import type { TaskParts } from "./task-parts.ts";

/** The address of an instance: its `applicationServer`. */
export interface HostInfo {
  readonly host: string;
  readonly port: number;
}

/** An instance of the application, with the stores and partitions that it has. */
export interface StreamsMetadata extends HostInfo {
  readonly stateStoreNames: readonly string[];
  readonly topicPartitions: readonly TopicPartitionInput[];
  /** The stores of which the instance keeps copies, for its standby tasks. */
  readonly standbyStateStoreNames: readonly string[];
  readonly standbyTopicPartitions: readonly TopicPartitionInput[];
}

/** The instances that have a key. */
export interface KeyQueryMetadata {
  /** The instance that runs the task with this key. Null while the partition moves to another instance, or if the instances have no `applicationServer`. */
  readonly activeHost: HostInfo | null;
  readonly standbyHosts: readonly HostInfo[];
  readonly partition: number;
}

export interface StorePlacesOptions {
  readonly topology: TopologyDefinition;
  readonly parts: TaskParts;
  readonly streams: StreamsOptions;
  /** Used to look up how many partitions the topics have. */
  readonly consumer: Consumer;
}

/** For programs that read topics by a pattern: how old the list of matching topics may be, in milliseconds. */
const topicAgeMsMax = 1000;

export class StorePlaces {
  readonly #options: StorePlacesOptions;
  #endpoints: readonly StreamsEndpoint[] = [];

  constructor(options: StorePlacesOptions) {
    this.#options = options;
  }

  onEndpoints(endpoints: readonly StreamsEndpoint[]): void {
    this.#endpoints = endpoints;
  }

  /** Whether every instance has the whole store. Throws a StreamsError if there is no such store. */
  isGlobal(store: string): boolean {
    if (this.#options.topology.isGlobalStore(store)) return true;
    this.#partOf(store);
    return false;
  }

  /** All instances that have an address. */
  instances(): StreamsMetadata[] {
    return this.#endpoints.map(({ active, host, port, standby }) => ({
      host,
      port,
      stateStoreNames: this.#storesOf(active, true),
      topicPartitions: active,
      standbyStateStoreNames: this.#storesOf(standby, false),
      standbyTopicPartitions: standby,
    }));
  }

  /** The instances that have the store, or a part of it. */
  instancesWith(store: string): StreamsMetadata[] {
    this.isGlobal(store);
    return this.instances().filter(({ standbyStateStoreNames, stateStoreNames }) =>
      [...stateStoreNames, ...standbyStateStoreNames].includes(store),
    );
  }

  async instancesOfKey(store: string, key: unknown, signal: AbortSignal): Promise<KeyQueryMetadata> {
    const partition = await this.partitionOf(store, key, signal);
    const { active, standby } = this.ownersOf(store, partition);
    const placeOf = ({ host, port }: HostInfo) => ({ host, port });
    return {
      activeHost: active[0] === undefined ? null : placeOf(active[0]),
      standbyHosts: standby.map(placeOf),
      partition,
    };
  }

  /** The instances that run the task with this partition of the store, and those that have a copy of its state. */
  ownersOf(store: string, partition: number): { readonly active: HostInfo[]; readonly standby: HostInfo[] } {
    const topics = inputTopics(this.#partOf(store));
    const has = (list: readonly TopicPartitionInput[]) =>
      list.some((each) => each.partition === partition && topics.includes(each.topic));
    return {
      active: this.#endpoints.filter(({ active }) => has(active)),
      standby: this.#endpoints.filter(({ standby }) => has(standby)),
    };
  }

  async partitionCount(store: string, signal: AbortSignal): Promise<number> {
    return this.#partitionCountOf(await this.#topicsOf(store, signal), signal);
  }

  async #partitionCountOf(topics: readonly string[], signal: AbortSignal): Promise<number> {
    const { consumer } = this.#options;
    const known = await sideBySide(topics, (topic) => consumer.partitionsFor(topic, { signal }));
    return Math.max(0, ...known.map(({ length }) => length));
  }

  /** The partition to which Kafka's producers write the key. */
  async partitionOf(store: string, key: unknown, signal: AbortSignal): Promise<number> {
    const { streams, topology } = this.#options;
    const topics = await this.#topicsOf(store, signal);
    const serde = topology.stores.get(store)!.key ?? streams.defaultKeySerde;
    if (serde === undefined)
      throw new StreamsError(`the store ${store} has no serde for keys: give its builder one, or name the partition`);
    return partitionOfKey(await keyBytes(serde, key, topics[0]!), await this.#partitionCountOf(topics, signal));
  }

  /** Null for a store of the program's own class, which has no serdes. */
  codecOf(store: string): QueryCodec | null {
    const { streams, topology } = this.#options;
    const definition = topology.stores.get(store)!;
    const key = definition.key ?? streams.defaultKeySerde;
    const value = definition.value ?? streams.defaultValueSerde;
    if (definition.kind === "custom" || key === undefined || value === undefined) return null;
    return new QueryCodec({ key, value }, definition.sourceTopic ?? changelogTopic(streams.applicationId, store));
  }

  /** The topics that are read now by the tasks that have this store. The list may change, because a source may read topics by a pattern. */
  async #topicsOf(store: string, signal: AbortSignal): Promise<readonly string[]> {
    await this.#options.parts.update(signal, topicAgeMsMax);
    const topics = inputTopics(this.#partOf(store));
    if (topics.length > 0) return topics;
    throw new StreamsError(
      `the store ${store} has no partitions yet, because no topic matches the pattern of its source`,
    );
  }

  #partOf(store: string): TaskPart {
    const part = this.#options.parts.list.find((each) => storesOf(each).has(store));
    if (part === undefined) throw new StreamsError(`there is no store ${store}: name it with { store: "${store}" }`);
    return part;
  }

  /** The stores of the tasks that read these partitions. If `isActive` is true, the result also has the global stores, which every instance has. */
  #storesOf(partitions: readonly TopicPartitionInput[], isActive: boolean): string[] {
    const { parts, topology } = this.#options;
    const topics = new Set(partitions.map(({ topic }) => topic));
    const own = parts.list.filter((part) => inputTopics(part).some((topic) => topics.has(topic))).map(storesOf);
    const shared = isActive ? [...topology.stores.keys()].filter((store) => topology.isGlobalStore(store)) : [];
    return [...new Set([...own.flatMap((names) => [...names]), ...shared])];
  }
}

/** Each read of a store looks its part up. */
const knownStores = new WeakMap<TaskPart, ReadonlySet<string>>();

function storesOf(part: TaskPart): ReadonlySet<string> {
  if (!knownStores.has(part))
    knownStores.set(part, new Set(part.nodes.flatMap((node) => (node.kind === "processor" ? node.stores : []))));
  return knownStores.get(part)!;
}
