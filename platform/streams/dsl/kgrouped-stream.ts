// KGroupedStream: records grouped by key, which an aggregate turns into a table.

import { int64Number } from "@blumfeld/client";
import type { Awaitable } from "../calls/promises.ts";
import type { AggregateStep } from "../operators/index.ts";
import { checkOptions } from "../option-checks.ts";
import type { Plan, PlanNode } from "../plan/plan.ts";
import { Repartition, repartitionNames, type Serdes } from "../plan/streams.ts";
import { type Aggregation, byKey, countSteps, reduceSteps, type Steps } from "./aggregations.ts";
import { CogroupedKStream } from "./cogrouped-kstream.ts";
import { KTable } from "./ktable.ts";
import type { Materialized } from "./options.ts";
import { SessionWindowedKStream } from "./session-windowed-kstream.ts";
import { TimeWindowedKStream } from "./time-windowed-kstream.ts";
import { SessionWindows, type SlidingWindows, type TimeWindows, type UnlimitedWindows } from "./windows.ts";

/** The records of a stream by their keys. Made by `KStream.groupByKey` and `KStream.groupBy`. */
export class KGroupedStream<K, V> {
  /** @internal */
  readonly plan: Plan;
  /** @internal */
  readonly node: PlanNode;
  readonly #name: string | null;
  /** @internal */
  readonly serdes: Serdes;
  /** The repartition topic of the group. If the program has named the group, all its aggregates share this topic. */
  #repartition: Repartition | null = null;

  /** @internal */
  constructor(plan: Plan, node: PlanNode, name: string | null, serdes: Serdes) {
    this.plan = plan;
    this.node = node;
    this.#name = name;
    this.serdes = serdes;
  }

  /** Counts the records of each key. Records whose value is null are left out. */
  count(options: Materialized<K, number> = {}): KTable<K, number> {
    return this.aggregated(byKey, "KSTREAM-AGGREGATE-", options, { ...this.serdes, value: int64Number() }, countSteps);
  }

  /** Combines the values of each key to one of the same type. The first value is taken as it is. */
  reduce(reducer: (aggregate: V, value: V) => Awaitable<V | null>, options: Materialized<K, V> = {}): KTable<K, V> {
    return this.aggregated(byKey, "KSTREAM-REDUCE-", options, this.serdes, reduceSteps(reducer));
  }

  /** Combines the values of each key to one of any type, beginning with what the initializer returns. If the aggregator returns null, the row is deleted. */
  aggregate<R>(
    initializer: () => Awaitable<R>,
    aggregator: (key: K, value: V, aggregate: R) => Awaitable<R | null>,
    options: Materialized<K, R> = {},
  ): KTable<K, R> {
    const steps = { initialize: initializer, add: aggregator as AggregateStep };
    return this.aggregated(byKey, "KSTREAM-AGGREGATE-", options, { ...this.serdes, value: null }, steps);
  }

  /** Groups the records by windows of their times, in addition to their keys. */
  windowedBy(windows: SessionWindows): SessionWindowedKStream<K, V>;
  windowedBy(windows: TimeWindows | SlidingWindows | UnlimitedWindows): TimeWindowedKStream<K, V>;
  windowedBy(
    windows: TimeWindows | SlidingWindows | UnlimitedWindows | SessionWindows,
  ): TimeWindowedKStream<K, V> | SessionWindowedKStream<K, V> {
    if (windows instanceof SessionWindows) return new SessionWindowedKStream(this, windows);
    return new TimeWindowedKStream(this, windows);
  }

  /** Begins an aggregate of several grouped streams, each with an aggregator of its own. `aggregator` is the one for this stream. */
  cogroup<R>(aggregator: (key: K, value: V, aggregate: R) => Awaitable<R | null>): CogroupedKStream<K, R> {
    return new CogroupedKStream<K, R>(this.plan, []).cogroup(this, aggregator);
  }

  /** @internal */
  aggregated<ResultKey, R>(
    aggregation: Aggregation,
    prefix: string,
    options: Materialized<K, R>,
    inherited: Serdes,
    steps: Steps,
  ): KTable<ResultKey, R> {
    const { plan } = this;
    const method = steps === countSteps ? "count" : prefix.includes("REDUCE") ? "reduce" : "aggregate";
    checkOptions(method, options, aggregation.options);
    const store = { ...aggregation.store(plan, prefix, options as never, inherited), accumulates: method !== "reduce" };
    const name = plan.nameOr(options.name, prefix);
    const node = plan.add(aggregation.table(name, this.partitionedByKey(store.name), store, steps));
    const serdes = { key: aggregation.keySerde(store.key), value: store.value };
    return new KTable<ResultKey, R>(plan, node, serdes, options.store ?? null);
  }

  /**
   * Returns the node after which records with equal keys are in one partition. If the keys are new, this is a repartition topic. It is named after the group,
   * or after `name` if the group has no name. @internal
   */
  partitionedByKey(name: string): PlanNode {
    if (!this.node.hasNewKeys) return this.node;
    const names = repartitionNames(this.plan, this.#name ?? name);
    const shared = this.#name === null ? null : this.#repartition;
    this.#repartition = shared ?? new Repartition(names, this.node, { ...this.serdes, isMergeable: true });
    return this.plan.add(this.#repartition);
  }

  /**
   * Whether the group can do without a generated name. True if the program has named the group. Also true if the program has not changed the stream's keys,
   * because the group then needs no repartition topic. @internal
   */
  get hasName(): boolean {
    return this.#name !== null || !this.node.hasNewKeys;
  }
}
