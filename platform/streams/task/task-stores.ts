// The stores of a task. Opens them as the topology and the application's settings say, and lets them commit and close together.
import type { TableState } from "../operators/index.ts";
import type { StreamsOptions } from "../options.ts";
import type { StoreContext, TaskStore } from "../stores/context.ts";
import { type CustomStoreHost, TaskCustomStore } from "../stores/custom-store.ts";
import { openStore } from "../stores/open-store.ts";
import type { StoreOptions } from "../stores/options.ts";
import { TaskSessionStore } from "../stores/session-store.ts";
import type { TopologyDefinition } from "../topology/definition.ts";
import type { CurrentRecord } from "./current-record.ts";
import { prepareEntries, storeSerde } from "./stored-bytes.ts";
import { TimestampedTableState, VersionedTableState } from "./table-state.ts";
import { prepareWrites, type TaskNodes } from "./task-nodes.ts";
import { type During, StoredSessions, StoredWindows } from "./window-state.ts";

export type OpenStores = ReadonlyMap<string, TaskStore<unknown, unknown>>;

export class TaskStores {
  readonly #topology: TopologyDefinition;
  readonly #streams: StreamsOptions;
  readonly #nodes: TaskNodes;
  readonly #stores = new Map<string, TaskStore<unknown, unknown>>();

  constructor(topology: TopologyDefinition, streams: StreamsOptions, nodes: TaskNodes) {
    this.#topology = topology;
    this.#streams = streams;
    this.#nodes = nodes;
  }

  /** The open stores, by their names in the topology. */
  get open(): OpenStores {
    return this.#stores;
  }

  /** Opens a store, unless it is open already. */
  add(name: string, context: StoreContext & CustomStoreHost): void {
    if (!this.#stores.has(name)) this.#stores.set(name, this.#opened(name, context));
  }

  /** Lets the serdes of the stores fetch what they need, such as schemas. */
  async prepare(signal?: AbortSignal): Promise<void> {
    const stores = [...this.#stores.values()].flatMap((store) => {
      if (store instanceof TaskCustomStore) return [];
      const serdes = this.#nodes.serdesOf(this.#topology.stores.get(store.name)!);
      return [{ store, topic: this.changelogTopic(store.name), ...serdes }];
    });
    await Promise.all(stores.map(prepareWrites));
    for (const { key, store, value } of stores)
      if (key.prepareRead !== undefined || value.prepareRead !== undefined)
        await prepareEntries(entriesOf(store), signal);
  }

  /** Passes on the updates that the cache has kept back. */
  flush(): void {
    const stores = [...this.#stores.values()];
    // When a store passes on its updates, operators may change another store that was already flushed. So this is repeated until no store has updates.
    do for (const store of stores) store.flush();
    while (stores.some(({ hasUpdates }) => hasUpdates));
    // The program's own stores come last, because the operators may have changed them until now.
    for (const store of stores) if (store instanceof TaskCustomStore) store.own.flush?.();
  }

  /** Makes the stores durable. `changelogOffsets` has, for the name of each store, the offset after the last record in the store's changelog topic. */
  commit(changelogOffsets: ReadonlyMap<string, number>): void {
    for (const [name, store] of this.#stores) store.commit(changelogOffsets.get(name) ?? null);
  }

  async close(): Promise<void> {
    // The program's own stores may throw. The others are closed all the same, because another thread may open their files next.
    const outcomes = await Promise.allSettled([...this.#stores.values()].map((store) => store.close()));
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  }

  /** The name of the topic from which a store is restored. */
  changelogTopic(store: string): string {
    const { sourceTopic } = this.#topology.stores.get(store) ?? {};
    return sourceTopic ?? `${this.#streams.applicationId}-${store}-changelog`;
  }

  /** Returns the table whose rows are in a store. `stores`: the stores of this task, or those of the global tables. */
  tableIn(stores: OpenStores, name: string, record: CurrentRecord): TableState {
    const store = stores.get(name) as never;
    const definition = this.#topology.stores.get(name)!;
    const during: During = (earlier, action) => record.during(earlier, action);
    if (definition.kind === "versioned") return new VersionedTableState(store);
    if (definition.kind === "window") return new StoredWindows(store, definition.windowSizeMs, during);
    if (definition.kind === "session") return new StoredSessions(store, during);
    return new TimestampedTableState(store, record);
  }

  #opened(name: string, context: StoreContext & CustomStoreHost): TaskStore<unknown, unknown> {
    const definition = this.#topology.stores.get(name)!;
    if (definition.kind === "custom") return new TaskCustomStore(definition, context);
    const { defaultStoreFormat, defaultStoreType } = this.#streams;
    const { accumulates: _accumulates, followsDefaultFormat, sourceTopic: _, ...own } = definition;
    const type = own.type ?? defaultStoreType;
    // As in Kafka Streams, `defaultStoreFormat` applies only to stores on disk.
    const hasHeaders = followsDefaultFormat === true && defaultStoreFormat === "headers" && type !== "memory";
    const format = hasHeaders ? { format: "headers" } : {};
    const { key, value } = this.#nodes.serdesOf(own);
    const options = { ...own, key: storeSerde(key), value: storeSerde(value), type, ...format } as StoreOptions<
      unknown,
      unknown
    >;
    return openStore(options, context) as TaskStore<unknown, unknown>;
  }
}

/** Everything that a store has. Going through it makes the store read each key and value that it may read later. */
function entriesOf(store: TaskStore<unknown, unknown>): Iterable<unknown> {
  if (store instanceof TaskSessionStore) return store.fetch(null, null);
  const kinds = store as { all?(): Iterable<unknown>; storedValues?(): Iterable<unknown> };
  return kinds.all?.() ?? kinds.storedValues!();
}
