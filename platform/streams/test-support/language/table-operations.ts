// The operations on tables in the golden cases (tests whose results were recorded from Kafka Streams), and the options with which any operation stores its
// resulting table.
import { KTable } from "../../dsl/ktable.ts";
import type { Materialized } from "../../dsl/options.ts";
import type { Expression } from "./expressions.ts";
import { type Handler, joinerOf, keyValueFunction, type Operation, predicateOf } from "./operations.ts";
import { groupedOptions } from "./stream-operations.ts";
import { optionalSerde } from "./types.ts";
import { suppressed } from "./window-operations.ts";

const operations: Readonly<Record<string, Handler<KTable<unknown, unknown>>>> = {
  filter: (operation, from) => from.filter(predicateOf(operation.fn), tableOptions(operation)),
  filterNot: (operation, from) => from.filterNot(predicateOf(operation.fn), tableOptions(operation)),
  mapValues(operation, from) {
    const map = keyValueFunction(operation.fn);
    return from.mapValues((value, key) => map(key, value), tableOptions(operation));
  },
  toStream(operation, from) {
    const stream = from.toStream({ name: operation.name });
    return operation.fn === undefined ? stream : stream.selectKey(keyValueFunction(operation.fn));
  },
  join: joinHandler("join"),
  leftJoin: joinHandler("leftJoin"),
  outerJoin: joinHandler("outerJoin"),
  suppress: suppressed,
  groupBy: (operation, from) => from.groupBy(keyValueFunction(operation.fn), groupedOptions(operation)),
};

function joinHandler(kind: "join" | "leftJoin" | "outerJoin"): Handler<KTable<unknown, unknown>> {
  return (operation, from, language) => {
    const other = language.result(operation.with as string);
    const join = (...rest: readonly unknown[]) =>
      (from[kind] as (...all: unknown[]) => unknown).call(from, other, ...rest);
    const options = tableOptions(operation);
    const joiner = joinerOf(operation.fn);
    if (operation.on === undefined || kind === "outerJoin") return join(joiner, options);
    const map = keyValueFunction(operation.on as Expression);
    return join((value: unknown, key: unknown) => map(key, value), joiner, options);
  };
}

export function tableOperations(from: unknown): typeof operations | null {
  return from instanceof KTable ? operations : null;
}

export function tableOptions(operation: Operation): Materialized<never, never> {
  return { ...materialized(operation), name: operation.name };
}

export function materialized({ as }: Operation): Materialized<never, never> {
  if (as === undefined) return {};
  const { caching, key, logging, max, store, supplier, type, value, versioned } = as as Readonly<
    Record<string, string | undefined>
  >;
  return {
    store,
    key: optionalSerde(key) as never,
    value: optionalSerde(value) as never,
    type: supplier === "memory" ? supplier : type === undefined || type === "memory" ? type : "disk",
    entriesMax: max as never,
    caching: caching as never,
    logging: logging as never,
    historyRetentionMs: versioned as never,
  };
}
