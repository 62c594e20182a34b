// The operations on grouped streams and tables, such as `count` and `reduce`, in the golden cases (tests whose results were recorded from Kafka Streams).
import { KGroupedStream } from "../../dsl/kgrouped-stream.ts";
import { KGroupedTable } from "../../dsl/kgrouped-table.ts";
import { aggregatorOf, initializerOf, reducerOf } from "./functions.ts";
import type { Handler } from "./operations.ts";
import { tableOptions } from "./table-operations.ts";
import { windowed } from "./window-operations.ts";

const ofStreams: Readonly<Record<string, Handler<KGroupedStream<unknown, unknown>>>> = {
  count: (operation, from) => from.count(tableOptions(operation)),
  reduce: (operation, from) => from.reduce(reducerOf(operation.fn), tableOptions(operation)),
  aggregate: (operation, from) =>
    from.aggregate(initializerOf(operation), aggregatorOf(operation.fn), tableOptions(operation)),
  window: windowed,
  cogroup: (operation, from) => from.cogroup(aggregatorOf(operation.fn)),
};

const ofTables: Readonly<Record<string, Handler<KGroupedTable<unknown, unknown>>>> = {
  count: (operation, from) => from.count(tableOptions(operation)),
  reduce: (operation, from) => from.reduce(reducerOf(operation.fn), reducerOf(operation.sub), tableOptions(operation)),
  aggregate: (operation, from) =>
    from.aggregate(
      initializerOf(operation),
      aggregatorOf(operation.fn),
      aggregatorOf(operation.sub),
      tableOptions(operation),
    ),
};

export function groupOperations(from: unknown): Readonly<Record<string, Handler<never>>> | null {
  if (from instanceof KGroupedStream) return ofStreams;
  return from instanceof KGroupedTable ? ofTables : null;
}
