// The operations of golden cases that add stores, or that build a topology node by node instead of with the DSL.
import { type StoreBuilder, Stores } from "../../processors/store-builder.ts";
import type { StateStore } from "../../stores/api.ts";
import { type Handler, type Operation, serdesOf, typesOf } from "./operations.ts";
import { StatementProcessor } from "./statements.ts";

const operations: Readonly<Record<string, Handler<unknown>>> = {
  store(operation, _from, { builder }) {
    builder.addStateStore(storeOf(operation));
  },
  addSource(operation, _from, { topics, topology }) {
    const names = operation.topics as readonly string[];
    for (const name of names) topics.set(name, typesOf(operation));
    topology.addSource(operation.name!, names, serdesOf(operation));
  },
  addProcessor(operation, _from, language) {
    language.topology.addProcessor(
      operation.name!,
      () => new StatementProcessor(operation, language),
      ...parentsOf(operation),
    );
  },
  addSink(operation, _from, { topics, topology }) {
    const topic = operation.topic as string;
    topics.set(topic, typesOf(operation));
    topology.addSink(operation.name!, topic, serdesOf(operation), ...parentsOf(operation));
  },
  addStore(operation, _from, { topology }) {
    topology.addStateStore(storeOf(operation), ...(operation.processors as readonly string[]));
  },
  addGlobalStore(operation, _from, language) {
    const { topics, topology } = language;
    const topic = operation.topic as string;
    topics.set(topic, typesOf(operation));
    const names = { sourceName: operation.source as string, processorName: operation.name! };
    topology.addGlobalStore(storeOf(operation), { topic, ...names, ...serdesOf(operation) }, () => {
      return new StatementProcessor(operation, language);
    });
  },
};

export function topologyOperations(): typeof operations {
  return operations;
}

const parentsOf = ({ parents }: Operation): readonly string[] => parents as readonly string[];

function storeOf(operation: Operation): StoreBuilder<StateStore> {
  const { caching, duplicates, kind = "kv", logging, retention, size, store, type, versioned } = operation;
  const common = {
    ...serdesOf(operation),
    name: store as string,
    type: type === "memory" ? "memory" : "disk",
    logging: logging as boolean | undefined,
  } as const;
  const [retentionMs, windowSizeMs] = [retention, size] as number[] as [number, number];
  const cached = { ...common, caching: caching as boolean | undefined };
  switch (kind) {
    case "kv":
      return Stores.keyValueStoreBuilder(cached);
    case "timestamped":
      return Stores.timestampedKeyValueStoreBuilder(cached);
    case "versioned":
      return Stores.versionedKeyValueStoreBuilder({ ...common, historyRetentionMs: versioned as number });
    case "window":
      return Stores.windowStoreBuilder({ ...cached, retentionMs, windowSizeMs, retainDuplicates: duplicates === true });
    case "session":
      return Stores.sessionStoreBuilder({ ...cached, retentionMs });
    default:
      throw new Error(`there is no kind of store ${kind}`);
  }
}
