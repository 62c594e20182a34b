// CogroupedKStream: several grouped streams that are aggregated into one table, by key only or also by windows.

import type { Awaitable } from "../calls/promises.ts";
import type { AggregateStep, SessionMerger, Windowed } from "../operators/index.ts";
import { checkOptions } from "../option-checks.ts";
import type { Plan } from "../plan/plan.ts";
import { MergedTable } from "../plan/windowed-tables.ts";
import { type Aggregation, byKey, bySessions, byTimeWindows } from "./aggregations.ts";
import { EmitStrategy } from "./emit-strategy.ts";
import { partNames } from "./joins.ts";
import type { KGroupedStream } from "./kgrouped-stream.ts";
import { KTable } from "./ktable.ts";
import type { Materialized, WindowedMaterialized } from "./options.ts";
import { SessionWindows, type SlidingWindows, type TimeWindows, type UnlimitedWindows } from "./windows.ts";

interface Input {
  readonly group: KGroupedStream<unknown, unknown>;
  readonly add: AggregateStep;
}

/**
 * Several grouped streams that are aggregated into one table. Made by `KGroupedStream.cogroup`. For each key, all these streams update the same row, each with
 * its own aggregator.
 */
export class CogroupedKStream<K, R> {
  readonly #plan: Plan;
  readonly #inputs: readonly Input[];

  /** @internal */
  constructor(plan: Plan, inputs: readonly Input[]) {
    this.#plan = plan;
    this.#inputs = inputs;
  }

  /** Adds a grouped stream. `aggregator` adds each of its values to the row of the value's key. */
  cogroup<V>(
    group: KGroupedStream<K, V>,
    aggregator: (key: K, value: V, aggregate: R) => Awaitable<R | null>,
  ): CogroupedKStream<K, R> {
    const input = { group: group as KGroupedStream<unknown, unknown>, add: aggregator as AggregateStep };
    return new CogroupedKStream(this.#plan, [...this.#inputs, input]);
  }

  /** Makes the table. For each key, the aggregation begins with the value that `initializer` returns. */
  aggregate(initializer: () => Awaitable<R>, options: Materialized<K, R> = {}): KTable<K, R> {
    return this.aggregated(byKey, initializer, options);
  }

  /** Groups the records by windows of their times, in addition to their keys. */
  windowedBy(windows: SessionWindows): SessionWindowedCogroupedKStream<K, R>;
  windowedBy(windows: TimeWindows | SlidingWindows | UnlimitedWindows): TimeWindowedCogroupedKStream<K, R>;
  windowedBy(
    windows: TimeWindows | SlidingWindows | UnlimitedWindows | SessionWindows,
  ): TimeWindowedCogroupedKStream<K, R> | SessionWindowedCogroupedKStream<K, R> {
    const { differences } = this.#plan;
    const strategy = EmitStrategy.onWindowUpdate();
    if (!(windows instanceof SessionWindows))
      return new TimeWindowedCogroupedKStream(this, byTimeWindows(windows, strategy, differences));
    return new SessionWindowedCogroupedKStream(this, (merge) => bySessions(windows, strategy, differences, merge));
  }

  /** @internal */
  aggregated<ResultKey>(
    aggregation: Aggregation,
    initialize: () => Awaitable<R>,
    options: Materialized<K, R>,
  ): KTable<ResultKey, R> {
    checkOptions("aggregate", options, aggregation.options);
    const plan = this.#plan;
    const prefix = "COGROUPKSTREAM-AGGREGATE-";
    const inherited = { ...this.#inputs[0]!.group.serdes, value: null };
    const store = { ...aggregation.store(plan, prefix, options as never, inherited), accumulates: true };
    const parents = this.#partitioned(store.name);
    const partName = partNames(plan, options.name);
    const tables = this.#inputs.map(({ add }, index) => {
      const own = partName(`-cogroup-agg-${index}`, prefix);
      return plan.add(aggregation.table(own, parents[index]!, store, { initialize, add }, index));
    });
    const node = plan.add(new MergedTable(partName("-cogroup-merge", "COGROUPKSTREAM-MERGE-"), tables));
    const serdes = { key: aggregation.keySerde(store.key), value: store.value };
    return new KTable<ResultKey, R>(plan, node, serdes, options.store ?? null);
  }

  #partitioned(storeName: string) {
    let unnamedCount = 0;
    return this.#inputs.map(({ group }) => {
      if (!group.hasName) unnamedCount++;
      // Some of the grouped streams may have no name. The repartition topic of the first of these has the same name as in Kafka Streams, which refuses any
      // further ones. Here, the names of their repartition topics end with a number.
      const isFirst = group.hasName || unnamedCount === 1 || !this.#plan.differences.cogroupsNameTheirInputs;
      return group.partitionedByKey(isFirst ? storeName : `${storeName}-${unnamedCount}`);
    });
  }
}

/** Several grouped streams that are aggregated by key and time window. Made by `CogroupedKStream.windowedBy`. */
export class TimeWindowedCogroupedKStream<K, R> {
  readonly #cogroup: CogroupedKStream<K, R>;
  readonly #aggregation: Aggregation;

  /** @internal */
  constructor(cogroup: CogroupedKStream<K, R>, aggregation: Aggregation) {
    this.#cogroup = cogroup;
    this.#aggregation = aggregation;
  }

  /** Makes the table. For each key and window, the aggregation begins with the value that `initializer` returns. */
  aggregate(initializer: () => Awaitable<R>, options: WindowedMaterialized<K, R> = {}): KTable<Windowed<K>, R> {
    return this.#cogroup.aggregated(this.#aggregation, initializer, options);
  }
}

/** Several grouped streams that are aggregated by key and session. Made by `CogroupedKStream.windowedBy`. */
export class SessionWindowedCogroupedKStream<K, R> {
  readonly #cogroup: CogroupedKStream<K, R>;
  readonly #by: (merge: SessionMerger) => Aggregation;

  /** @internal */
  constructor(cogroup: CogroupedKStream<K, R>, by: (merge: SessionMerger) => Aggregation) {
    this.#cogroup = cogroup;
    this.#by = by;
  }

  /** Makes the table. If a record connects two sessions, `sessionMerger` combines their aggregates. */
  aggregate(
    initializer: () => Awaitable<R>,
    sessionMerger: (key: K, one: R, other: R) => Awaitable<R | null>,
    options: WindowedMaterialized<K, R> = {},
  ): KTable<Windowed<K>, R> {
    return this.#cogroup.aggregated(this.#by(sessionMerger as SessionMerger), initializer, options);
  }
}
