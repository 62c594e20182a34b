// The options of the DSL's operations. They stand for Java's classes of the same names: `Consumed.with(keySerde, valueSerde).withName("orders")` is
// `{ key, value, name: "orders" }` here.
//
// Each operation may leave out a serde. It then takes that of the stream before it, as long as the type is the same, and else the application's default.
import type { Serde } from "@blumfeld/client";
import type { BytesStoreSupplier } from "../stores/bytes-store.ts";
import type { StoreType } from "../stores/options.ts";
import type { StreamPartitioner, TimestampExtractor } from "../topology/extractors.ts";
import type { OffsetReset } from "../topology/offset-reset.ts";

/** The same function, compared as a method is. A stream with narrower types then fits where one with wider types is wanted. */
type Bivariant<Call extends (...args: never[]) => unknown> = {
  call(...args: Parameters<Call>): ReturnType<Call>;
}["call"];

export interface Named {
  /** The name of the operation's processor. Default: a name with a number, which changes if an operation is added before this one. */
  readonly name?: string;
}

interface WithSerdes<K, V> {
  readonly key?: Serde<K>;
  readonly value?: Serde<V>;
}

/** How a topic is read. */
export interface Consumed<K, V> extends Named, WithSerdes<K, V> {
  /** Determines the time of each record. Default: the record's own timestamp. */
  readonly timestampExtractor?: TimestampExtractor<K, V>;
  /** Where a new application begins to read the topic. Default: the application's `autoOffsetReset`. Java's `withOffsetResetPolicy`. */
  readonly offsetReset?: OffsetReset;
}

/** How a topic is written. */
export interface Produced<K, V> extends Named, WithSerdes<K, V> {
  /** Chooses the partition of each record. Default: the key's hash, as in Kafka's producers. */
  readonly partitioner?: Bivariant<StreamPartitioner<K, V>>;
}

/** How records are grouped. The name is also that of the repartition topic, if one is needed. */
export interface Grouped<K, V> extends Named, WithSerdes<K, V> {}

/** How a stream is written to a topic and read back. The name is also that of the topic. */
export interface Repartitioned<K, V> extends Named, WithSerdes<K, V> {
  /** The number of the topic's partitions. Default: that of the topics from which the stream comes. */
  readonly partitions?: number;
  /** Chooses the partition of each record. Default: the key's hash. Records with equal keys must come to one partition if they are joined or aggregated. */
  readonly partitioner?: Bivariant<StreamPartitioner<K, V>>;
}

/** How a table is stored. */
export interface Materialized<K, V> extends Named, WithSerdes<K, V> {
  /** The store's name, by which it can be read. */
  readonly store?: string;
  /**
   * Where the table is stored. A function makes an object of the program's own class that keeps the rows: Java's `Materialized.as(supplier)`. Default: the
   * application's default.
   */
  readonly type?: StoreType | BytesStoreSupplier;
  /** Whether the updates of a row between two commits are combined into one, as far as the application's `cacheBytesMax` allows. Default: true. */
  readonly caching?: boolean;
  /** False: the store has no changelog topic, and is empty after a move to another instance. An object: settings of the topic. Default: true. */
  readonly logging?: boolean | Readonly<Record<string, string>>;
  /**
   * How many rows the table keeps at most: those that were used last. It is then always in memory. This option cannot be combined with
   * `historyRetentionMs`. Java's `Stores.lruMap`.
   */
  readonly entriesMax?: number;
  /** How far back from the newest record old versions of each row are kept. A join with a stream can then find the row as it was at a record's time. */
  readonly historyRetentionMs?: number;
}

/** How a table is joined with another one by a foreign key, and how the result is stored. */
export interface ForeignJoined<K, V, KO> extends Materialized<K, V> {
  /**
   * Returns the partition of a key in the other table's topic. Needed if the producers of that topic did not use Kafka's default partitioner, which hashes the
   * key. Java's `TableJoined.withOtherPartitioner`.
   */
  readonly otherPartitioner?: StreamPartitioner<KO, null>;
}

/** How a stream is joined with a table. */
export interface Joined<K, V, VT> extends Named, WithSerdes<K, V> {
  /** The serde of the values of the table that the stream is joined with. */
  readonly otherValue?: Serde<VT>;
  /**
   * How long records wait for late changes of the table, in stream time. They are then joined with the row as it was at their time. The table must keep
   * versions for at least as long. Default: records are joined immediately, with the row as it is now.
   */
  readonly gracePeriodMs?: number;
}

/** How two streams are joined. If the join needs repartition topics, their names contain `name`. */
export interface StreamJoined<K, V, VO> extends Named, WithSerdes<K, V> {
  /** The serde of the other stream's values. */
  readonly otherValue?: Serde<VO>;
  /** The beginning of the names of the stores that keep both streams' records. */
  readonly store?: string;
  /**
   * Where the records of both streams are stored. A function makes an object of the program's own class that keeps them. Default: the application's default.
   */
  readonly type?: StoreType | BytesStoreSupplier;
  /** False: the stores have no changelog topics, and are empty after a move to another instance. An object: settings of the topics. Default: true. */
  readonly logging?: boolean | Readonly<Record<string, string>>;
}

/** How a windowed table is stored. The serde `key` is for the keys of the records, without their windows. */
export interface WindowedMaterialized<K, V> extends Materialized<K, V> {
  /**
   * For how many milliseconds windows can be read. A window is deleted when a window comes that starts this much later. Default: the shortest time that is
   * possible, which is usually the size of the windows plus their grace period.
   */
  readonly retentionMs?: number;
}
