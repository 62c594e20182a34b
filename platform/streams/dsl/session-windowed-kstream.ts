// SessionWindowedKStream: records grouped by key and by sessions.

import { int64Number } from "@blumfeld/client";
import type { Awaitable } from "../calls/promises.ts";
import type { AggregateStep, SessionMerger, Windowed } from "../operators/index.ts";
import { type Aggregation, bySessions, countSteps, reduceSteps } from "./aggregations.ts";
import { EmitStrategy } from "./emit-strategy.ts";
import type { KGroupedStream } from "./kgrouped-stream.ts";
import type { KTable } from "./ktable.ts";
import type { WindowedMaterialized } from "./options.ts";
import type { SessionWindows } from "./windows.ts";

/**
 * The records of a stream by key and session. Made by `KGroupedStream.windowedBy`. When a record changes the bounds of a session, the row with the old bounds
 * is deleted from the resulting table.
 */
export class SessionWindowedKStream<K, V> {
  readonly #group: KGroupedStream<K, V>;
  readonly #windows: SessionWindows;
  readonly #strategy: EmitStrategy;

  /** @internal */
  constructor(
    group: KGroupedStream<K, V>,
    windows: SessionWindows,
    strategy: EmitStrategy = EmitStrategy.onWindowUpdate(),
  ) {
    this.#group = group;
    this.#windows = windows;
    this.#strategy = strategy;
  }

  /** Chooses when results are sent. Default: `EmitStrategy.onWindowUpdate()`. */
  emitStrategy(strategy: EmitStrategy): SessionWindowedKStream<K, V> {
    return new SessionWindowedKStream(this.#group, this.#windows, strategy);
  }

  /** Counts the records of each session. */
  count(options: WindowedMaterialized<K, number> = {}): KTable<Windowed<K>, number> {
    const inherited = { ...this.#group.serdes, value: int64Number() };
    const aggregation = this.#by((_key, one, other) => (one as number) + (other as number));
    return this.#group.aggregated(aggregation, "KSTREAM-AGGREGATE-", options, inherited, countSteps);
  }

  /** Combines the values of each session to one of the same type. The first value is taken as it is. */
  reduce(
    reducer: (aggregate: V, value: V) => Awaitable<V | null>,
    options: WindowedMaterialized<K, V> = {},
  ): KTable<Windowed<K>, V> {
    const steps = reduceSteps(reducer);
    const aggregation = this.#by((key, one, other) => steps.add(key, other, one));
    return this.#group.aggregated(aggregation, "KSTREAM-REDUCE-", options, this.#group.serdes, steps);
  }

  /** Combines the values of each session to one of any type. If a record connects two sessions, `sessionMerger` combines their aggregates. */
  aggregate<R>(
    initializer: () => Awaitable<R>,
    aggregator: (key: K, value: V, aggregate: R) => Awaitable<R | null>,
    sessionMerger: (key: K, one: R, other: R) => Awaitable<R | null>,
    options: WindowedMaterialized<K, R> = {},
  ): KTable<Windowed<K>, R> {
    const inherited = { ...this.#group.serdes, value: null };
    const steps = { initialize: initializer, add: aggregator as AggregateStep };
    const aggregation = this.#by(sessionMerger as SessionMerger);
    return this.#group.aggregated(aggregation, "KSTREAM-AGGREGATE-", options, inherited, steps);
  }

  #by(merge: SessionMerger): Aggregation {
    return bySessions(this.#windows, this.#strategy, this.#group.plan.differences, merge);
  }
}
