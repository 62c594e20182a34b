// The stores that a program adds for its processors.

import type { Serde } from "@blumfeld/client";
import { checkedName } from "../names.ts";
import { checkOptions, type OptionName, withSerdes } from "../option-checks.ts";
import type {
  KeyValueStore,
  SessionStore,
  StateStore,
  TimestampedKeyValueStore,
  TimestampedWindowStore,
  VersionedKeyValueStore,
  WindowStore,
} from "../stores/api.ts";
import type { CustomStateStore } from "../stores/custom-store.ts";
import type {
  KeyValueStoreOptions,
  SessionStoreOptions,
  VersionedStoreOptions,
  WindowStoreOptions,
} from "../stores/options.ts";
import type { StoreDefinition } from "../topology/store-definition.ts";

/** Describes a store. Made by `Stores`; each task opens a store of its own. */
export class StoreBuilder<Store extends StateStore> {
  readonly name: string;
  /** @internal */
  readonly definition: StoreDefinition;
  /** This field has no value. It only tells the compiler the type of the store. */
  declare readonly store?: Store;

  /** @internal */
  constructor(definition: StoreDefinition) {
    this.name = definition.name;
    this.definition = definition;
  }
}

/** The serdes may be left out: then they are the application's defaults. */
type With<K, V, Options, Field extends keyof Options> = Pick<Options, Field> & {
  readonly key?: Serde<K>;
  readonly value?: Serde<V>;
};

type Common = "name" | "type" | "caching" | "logging";

export type KeyValueBuilderOptions<K, V> = With<K, V, KeyValueStoreOptions<K, V>, Common | "entriesMax">;
export type WindowBuilderOptions<K, V> = With<
  K,
  V,
  WindowStoreOptions<K, V>,
  Common | "windowSizeMs" | "retentionMs" | "retainDuplicates"
>;
export type SessionBuilderOptions<K, V> = With<K, V, SessionStoreOptions<K, V>, Common | "retentionMs">;
export type VersionedBuilderOptions<K, V> = With<
  K,
  V,
  VersionedStoreOptions<K, V>,
  Exclude<Common, "caching"> | "historyRetentionMs"
>;

/** A store of the program's own class. */
export interface CustomBuilderOptions<Store extends CustomStateStore> {
  readonly name: string;
  /** Makes a new store for each task. */
  readonly create: () => Store;
  /** False: the store has no changelog topic, and is empty at each start. An object: settings of the topic. Default: true. */
  readonly logging?: boolean | Readonly<Record<string, string>>;
  /** The serde of the keys. Needed only to find a key with `KafkaStreams.query`. */
  readonly key?: Serde<never>;
}

/**
 * ```ts
 * const seen = Stores.keyValueStoreBuilder({ name: "seen", key: string(), value: int64Number() });
 * orders.process(() => new Deduplicator(seen), { stores: [seen] });
 * ```
 */
export const Stores = {
  /** A store with one value for each key. With `entriesMax` it keeps only the entries that were used last. */
  keyValueStoreBuilder<K, V>(options: KeyValueBuilderOptions<K, V>): StoreBuilder<KeyValueStore<K, V>> {
    return builderOf("keyValue", options);
  },
  /** One value for each key, with its timestamp: the kind of store that tables have. */
  timestampedKeyValueStoreBuilder<K, V>(
    options: KeyValueBuilderOptions<K, V>,
  ): StoreBuilder<TimestampedKeyValueStore<K, V>> {
    return builderOf("keyValue", options, { format: "timestamped" });
  },
  /** A store that also keeps a key's earlier values, each with the time from which it was valid. */
  versionedKeyValueStoreBuilder<K, V>(
    options: VersionedBuilderOptions<K, V>,
  ): StoreBuilder<VersionedKeyValueStore<K, V>> {
    checkTime(options.name, "historyRetentionMs", options.historyRetentionMs, 0);
    return builderOf("versioned", options);
  },
  /** A store that finds a value by its key and the start of its window. */
  windowStoreBuilder<K, V>(options: WindowBuilderOptions<K, V>): StoreBuilder<WindowStore<K, V>> {
    checkWindows(options);
    return builderOf("window", options);
  },
  /** Values by key and start of a window, with their timestamps: the kind of store that windowed tables have. */
  timestampedWindowStoreBuilder<K, V>(options: WindowBuilderOptions<K, V>): StoreBuilder<TimestampedWindowStore<K, V>> {
    checkWindows(options);
    return builderOf("window", options, { format: "timestamped" });
  },
  /** Values by key, start and end of a session. */
  sessionStoreBuilder<K, V>(options: SessionBuilderOptions<K, V>): StoreBuilder<SessionStore<K, V>> {
    checkTime(options.name, "retentionMs", options.retentionMs, 0);
    return builderOf("session", options);
  },
  /** A store of the program's own class, such as an index. Java's `StoreBuilder`, implemented by the program. */
  customStoreBuilder<Store extends CustomStateStore>(options: CustomBuilderOptions<Store>): StoreBuilder<Store> {
    return builderOf("custom", options);
  },
};

const common = [...withSerdes, "type", "logging", "caching"] as const;

const optionNames = {
  keyValue: [...common, "entriesMax"],
  versioned: [...common, "historyRetentionMs"],
  window: [...common, "windowSizeMs", "retentionMs", "retainDuplicates"],
  session: [...common, "retentionMs"],
  custom: ["name", "create", "logging", "key"],
} as const satisfies Record<string, readonly OptionName[]>;

function builderOf<Store extends StateStore>(
  kind: keyof typeof optionNames,
  options: { readonly name: string },
  fixed = {},
) {
  checkOptions(`the store ${options.name}`, options, optionNames[kind]);
  checkedName(options.name);
  const { key = null, type = "disk", value = null } = options as Readonly<Record<string, unknown>>;
  return new StoreBuilder<Store>({ kind, ...fixed, ...options, key, value, type } as StoreDefinition);
}

function checkWindows<K, V>({ name, retentionMs, windowSizeMs }: WindowBuilderOptions<K, V>): void {
  checkTime(name, "windowSizeMs", windowSizeMs, 0);
  checkTime(name, "retentionMs", retentionMs, windowSizeMs);
}

function checkTime(store: string, option: string, value: number, min: number): void {
  if (Number.isSafeInteger(value) && value >= min) return;
  throw new RangeError(
    `store ${store}: ${option} is ${value}, but must be an integer of at least ${min} (milliseconds)`,
  );
}
