// TimeWindowedKStream: records grouped by key and by time windows, sliding ones included.

import { int64Number } from "@blumfeld/client";
import type { Awaitable } from "../calls/promises.ts";
import type { AggregateStep, Windowed } from "../operators/index.ts";
import { type Aggregation, byTimeWindows, countSteps, reduceSteps } from "./aggregations.ts";
import { EmitStrategy } from "./emit-strategy.ts";
import type { KGroupedStream } from "./kgrouped-stream.ts";
import type { KTable } from "./ktable.ts";
import type { WindowedMaterialized } from "./options.ts";
import { type SlidingWindows, type TimeWindows, UnlimitedWindows } from "./windows.ts";

/** The records of a stream by key and time window. Made by `KGroupedStream.windowedBy`. */
export class TimeWindowedKStream<K, V> {
  readonly #group: KGroupedStream<K, V>;
  readonly #windows: TimeWindows | SlidingWindows | UnlimitedWindows;
  readonly #strategy: EmitStrategy;

  /** @internal */
  constructor(
    group: KGroupedStream<K, V>,
    windows: TimeWindows | SlidingWindows | UnlimitedWindows,
    strategy: EmitStrategy = EmitStrategy.onWindowUpdate(),
  ) {
    if (strategy.final !== null && windows instanceof UnlimitedWindows)
      throw new RangeError("UnlimitedWindows never close, so EmitStrategy.onWindowClose would send nothing");
    this.#group = group;
    this.#windows = windows;
    this.#strategy = strategy;
  }

  /** Chooses when results are sent. Default: `EmitStrategy.onWindowUpdate()`. */
  emitStrategy(strategy: EmitStrategy): TimeWindowedKStream<K, V> {
    return new TimeWindowedKStream(this.#group, this.#windows, strategy);
  }

  /** Counts the records of each key in each window. */
  count(options: WindowedMaterialized<K, number> = {}): KTable<Windowed<K>, number> {
    const inherited = { ...this.#group.serdes, value: int64Number() };
    return this.#group.aggregated(this.#aggregation, "KSTREAM-AGGREGATE-", options, inherited, countSteps);
  }

  /** Combines the values of each key in each window to one of the same type. The first value is taken as it is. */
  reduce(
    reducer: (aggregate: V, value: V) => Awaitable<V | null>,
    options: WindowedMaterialized<K, V> = {},
  ): KTable<Windowed<K>, V> {
    const { serdes } = this.#group;
    return this.#group.aggregated(this.#aggregation, "KSTREAM-REDUCE-", options, serdes, reduceSteps(reducer));
  }

  /** Combines the values of each key in each window into one result, which may have another type. Begins with the value that `initializer` returns. */
  aggregate<R>(
    initializer: () => Awaitable<R>,
    aggregator: (key: K, value: V, aggregate: R) => Awaitable<R | null>,
    options: WindowedMaterialized<K, R> = {},
  ): KTable<Windowed<K>, R> {
    const inherited = { ...this.#group.serdes, value: null };
    const steps = { initialize: initializer, add: aggregator as AggregateStep };
    return this.#group.aggregated(this.#aggregation, "KSTREAM-AGGREGATE-", options, inherited, steps);
  }

  get #aggregation(): Aggregation {
    return byTimeWindows(this.#windows, this.#strategy, this.#group.plan.differences);
  }
}
