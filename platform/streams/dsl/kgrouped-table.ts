// KGroupedTable: the rows of a table grouped by another key, which an aggregate turns into a new table.

import { int64Number } from "@blumfeld/client";
import type { Calls } from "../calls/calls.ts";
import type { Awaitable } from "../calls/promises.ts";
import { type AggregateStep, AggregateTable } from "../operators/index.ts";
import { checkOptions, materialized } from "../option-checks.ts";
import type { Plan, PlanNode } from "../plan/plan.ts";
import { Repartition, type Serdes } from "../plan/streams.ts";
import { AggregatedTable } from "../plan/tables.ts";
import { KTable } from "./ktable.ts";
import type { Grouped, Materialized } from "./options.ts";
import { tableStore } from "./stores.ts";

/**
 * The rows of a table by another key. Made by `KTable.groupBy`. When a row changes, its old value is subtracted from the old group before the new one is added.
 */
export class KGroupedTable<K, V> {
  /** @internal */
  readonly plan: Plan;
  /** @internal */
  readonly node: PlanNode;
  readonly #name: string | null;
  /** @internal */
  readonly serdes: Serdes;
  /**
   * The repartition topic of this grouped table. If the program has named the topic with `Grouped`, all aggregations of the table share it. Otherwise each
   * aggregation creates a topic of its own.
   */
  #repartition: Repartition | null = null;

  /** @internal */
  constructor(plan: Plan, node: PlanNode, { key, name, value }: Grouped<unknown, unknown>) {
    this.plan = plan;
    this.node = node;
    this.#name = name ?? null;
    this.serdes = { key: key ?? null, value: value ?? null };
  }

  /** Counts the rows of each group. */
  count(options: Materialized<K, number> = {}): KTable<K, number> {
    checkOptions("count", options, materialized);
    return this.#aggregate("KTABLE-AGGREGATE-", options, { ...this.serdes, value: int64Number() }, () => [
      (_key, _value, count) => ((count as number | null) ?? 0) + 1,
      (_key, _value, count) => (count as number) - 1,
    ]);
  }

  /** Combines the values of each group to one of the same type. */
  reduce(
    adder: (aggregate: V, value: V) => Awaitable<V | null>,
    subtractor: (aggregate: V, value: V) => Awaitable<V | null>,
    options: Materialized<K, V> = {},
  ): KTable<K, V> {
    checkOptions("reduce", options, materialized);
    return this.#aggregate("KTABLE-REDUCE-", options, this.serdes, (calls) => {
      const add = calls.of(adder, "the adder", "value");
      const subtract = calls.of(subtractor, "the subtractor", "value");
      return [
        (_key, value, aggregate) => (aggregate === null ? value : add(aggregate as V, value as V)),
        (_key, value, aggregate) => subtract(aggregate as V, value as V),
      ];
    });
  }

  /** Combines the values of each group into one result, which may have another type. Begins with the value that `initializer` returns. */
  aggregate<R>(
    initializer: () => Awaitable<R>,
    adder: (key: K, value: V, aggregate: R) => Awaitable<R | null>,
    subtractor: (key: K, value: V, aggregate: R) => Awaitable<R | null>,
    options: Materialized<K, R> = {},
  ): KTable<K, R> {
    checkOptions("aggregate", options, materialized);
    return this.#aggregate("KTABLE-AGGREGATE-", options, { ...this.serdes, value: null }, (calls) => {
      const initialize = calls.of(() => initializer(), "the initializer");
      const add = calls.of(adder as AggregateStep, "the adder", "value");
      return [
        (key, value, aggregate) => add(key, value, aggregate === null ? initialize() : aggregate),
        calls.of(subtractor as AggregateStep, "the subtractor", "value"),
      ];
    });
  }

  #aggregate<R>(
    prefix: string,
    options: Materialized<K, R>,
    inherited: Serdes,
    stepsOf: (calls: Calls) => readonly [add: AggregateStep, subtract: AggregateStep],
  ): KTable<K, R> {
    const plan = this.plan;
    const store = { ...tableStore(plan, "KTABLE-AGGREGATE-", options as never, inherited), accumulates: true };
    const parent = this.#repartitioned(store.name);
    const name = plan.nameOr(options.name, prefix);
    const node = new AggregatedTable(
      name,
      parent,
      store,
      "retract",
      (state, calls) => new AggregateTable(...stepsOf(calls), state),
    );
    return new KTable(plan, plan.add(node), store, options.store ?? null);
  }

  #repartitioned(storeName: string): PlanNode {
    const topic = `${this.#name ?? storeName}-repartition`;
    const sink = this.plan.newName("KSTREAM-SINK-");
    const source = this.plan.newName("KSTREAM-SOURCE-");
    const shared = this.#name === null ? null : this.#repartition;
    const options = { ...this.serdes, content: "changes" } as const;
    this.#repartition = shared ?? new Repartition({ topic, sink, source, filter: null }, this.node, options);
    return this.plan.add(this.#repartition);
  }
}
